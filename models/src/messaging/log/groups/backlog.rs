//! Computes the backlog of records that consumer groups have not processed yet.

use std::collections::BTreeSet;

use sim_core::Peer;

use super::consumer::Consumer;
use crate::messaging::log::Member;
use crate::messaging::log::replica::Log;

/// Returns the value of each unprocessed record, paired with a member of the group that must process it. Returns `None`
/// if there are no consumer groups. All nodes must be up.
pub(in crate::messaging::log) fn unprocessed(nodes: &[(Peer, &Member)]) -> Option<Vec<(Peer, i64)>> {
    let controller = nodes
        .iter()
        .find_map(|(_, node)| if let Member::Controller(item) = node { Some(item) } else { None })?;
    let settings = &controller.shared.settings;
    let of_group = |group: usize| {
        let (members, first) = (members(nodes, group), settings.groups[group].topic * settings.partitions);
        let mut values: BTreeSet<i64> = members.iter().flat_map(|(_, member)| member.fetched()).collect();
        for partition in first..first + settings.partitions {
            // Start at the earliest position of any member, or else at the group's committed offset.
            let positions = members.iter().flat_map(|(_, member)| member.fetcher.positions());
            let positions = positions.filter(|(item, _)| *item == partition).map(|(_, position)| position);
            let committed = controller.groups[group].offsets.get(&partition).copied();
            let from = positions.min().or(committed).unwrap_or(0);
            let entries = log(nodes, partition).into_iter().flat_map(Log::entries);
            values.extend(
                entries.filter(|entry| entry.end() > from).flat_map(|entry| entry.values(from..u64::MAX)),
            );
        }
        values
    };
    let mut backlog = Vec::new();
    for (group, config) in settings.groups.iter().enumerate().filter(|(_, config)| config.output.is_none()) {
        // If another group writes to this group's topic, that group's backlog counts for this group too.
        let (mut values, mut topics) = (of_group(group), vec![config.topic]);
        let mut upstream: Vec<usize> = (0..settings.groups.len()).collect();
        while let Some(topic) = topics.pop() {
            for writer in upstream.extract_if(.., |other| settings.groups[*other].output == Some(topic)) {
                values.append(&mut of_group(writer));
                topics.push(settings.groups[writer].topic);
            }
        }
        let Some((member, _)) = members(nodes, group).first().copied() else { continue };
        backlog.extend(values.into_iter().map(|value| (member, value)));
    }
    (!settings.groups.is_empty()).then_some(backlog)
}

fn members<'n>(nodes: &[(Peer, &'n Member)], group: usize) -> Vec<(Peer, &'n Consumer)> {
    let member = |(peer, node): &(Peer, &'n Member)| match node {
        Member::Consumer(consumer) if consumer.group == group => Some((*peer, consumer)),
        _ => None,
    };
    nodes.iter().filter_map(member).collect()
}

/// Returns the log of a partition's leader, or of its most advanced replica if there is no leader.
fn log<'n>(nodes: &[(Peer, &'n Member)], partition: u32) -> Option<&'n Log> {
    let replicas = nodes.iter().filter_map(|(_, node)| match node {
        Member::Broker(broker) => broker.replicas.get(&partition),
        _ => None,
    });
    let best = replicas
        .max_by_key(|own| (own.leading.is_some().then_some(own.epoch), own.log.last_epoch(), own.log.end()));
    best.map(|replica| &replica.log)
}
