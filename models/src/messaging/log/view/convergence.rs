//! Compares the replicas of each partition.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::{Key, Peer, Value};

use crate::interface::runnable::HaveSpread;
use crate::interface::{ReplicaState, Replicas};
use crate::messaging::log::Member;
use crate::messaging::log::batch::Entry;
use crate::messaging::log::broker::Broker;
use crate::messaging::log::replica::Log;

/// Returns whether two logs are equal, ignoring any prefix that either has removed or compacted. Replicas usually share
/// batches, so it compares pointers first.
fn are_equal<'l>(one: &'l Log, other: &'l Log) -> bool {
    let starts = [one.start(), one.compacted(), other.start(), other.compacted()];
    let whole = starts.into_iter().max().unwrap_or(0);
    let rest = |log: &'l Log| log.entries().iter().skip_while(move |entry| entry.offset < whole);
    let same = |(one, other): (&Entry, &Entry)| {
        one.epoch == other.epoch && (Arc::ptr_eq(&one.batch, &other.batch) || one.batch == other.batch)
    };
    one.end() == other.end() && rest(one).zip(rest(other)).all(same)
}

/// Compares the replicas of each partition. Where all replicas agree, the result lists the partition number as a key
/// and the log end offset as its value.
pub(in crate::messaging::log) fn compare(nodes: &[(Peer, &Member)]) -> Replicas {
    let brokers = brokers(nodes, |member| member);
    let mut found = Replicas::default();
    let Some((_, first)) = brokers.first() else { return found };
    let settings = &first.shared.settings;
    found.states = brokers.iter().map(|(peer, _)| (*peer, ReplicaState { behind: 0, versions: 1 })).collect();
    for number in 0..settings.all_partitions() {
        let replicas = || {
            brokers
                .iter()
                .enumerate()
                .filter_map(|(at, (_, member))| Some((at, member.replicas.get(&number)?)))
        };
        let Some((_, newest)) = replicas().max_by_key(|(_, member)| reach(&member.log)) else {
            continue;
        };
        let behind: Vec<usize> =
            replicas().filter(|(_, member)| !are_equal(&member.log, &newest.log)).map(|(at, _)| at).collect();
        behind.iter().for_each(|at| found.states[*at].1.behind += 1);
        if behind.is_empty() && replicas().count() == settings.replication_factor as usize {
            let end = i64::try_from(newest.log.end()).unwrap_or(i64::MAX);
            let values = if end == 0 { Vec::new() } else { vec![Value::Int(end)] };
            found.agreed.push((Some(Key(u64::from(number))), values));
        } else {
            found.unsettled += 1;
        }
    }
    found
}

/// See `ModelHooks::writes`.
pub(in crate::messaging::log) fn writes<N: 'static>(
    nodes: &[(Peer, &N)],
    member: fn(&N) -> &Member,
) -> HaveSpread<N> {
    let mut earlier: BTreeMap<u32, (u64, u64)> = BTreeMap::new();
    for (number, replica) in brokers(nodes, member).iter().flat_map(|(_, broker)| &broker.replicas) {
        let furthest = earlier.entry(*number).or_default();
        *furthest = reach(&replica.log).max(*furthest);
    }
    Box::new(move |nodes| {
        let brokers = brokers(nodes, member);
        let Some((_, first)) = brokers.first() else { return false };
        earlier.iter().all(|(number, furthest)| {
            let replicas = brokers.iter().filter_map(|(_, broker)| broker.replicas.get(number));
            let complete = replicas.filter(|replica| reach(&replica.log) >= *furthest).count();
            complete == first.shared.settings.replication_factor as usize
        })
    })
}

/// Returns the last leader epoch and the end of a log. One with a later epoch has all that survived of an earlier one.
fn reach(log: &Log) -> (u64, u64) {
    (log.last_epoch(), log.end())
}

fn brokers<'n, N>(nodes: &[(Peer, &'n N)], member: fn(&N) -> &Member) -> Vec<(Peer, &'n Broker)> {
    let broker = |&(peer, node): &(Peer, &'n N)| match member(node) {
        Member::Broker(broker) => Some((peer, broker)),
        _ => None,
    };
    nodes.iter().filter_map(broker).collect()
}
