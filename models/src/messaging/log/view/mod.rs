//! Text and JSON views of the partitioned log's nodes.

pub(super) mod convergence;

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde_json::{Value as Json, json};
use sim_core::observers::recording::StateSnapshot;
use sim_core::{Disk, Peer};

use super::Member;
use super::broker::{Broker, Replica};
use super::controller::Controller;
use super::groups::config::ConsumerGroup;
use super::groups::consumer::Consumer;
use super::groups::coordinator::Group;
use super::metadata::{Metadata, Partition};
use super::storage::RecoveredReplica;
use crate::interface::DiskView;
use crate::kit::wal::peek;

fn name(peer: Option<Peer>) -> String {
    peer.map_or_else(|| StateSnapshot::NOBODY.to_string(), |peer| peer.to_string())
}

/// Formats a list of nodes: `n0 n1 n2`.
fn names(peers: &[Peer]) -> String {
    peers.iter().map(Peer::to_string).collect::<Vec<_>>().join(" ")
}

fn role(replica: &Replica) -> String {
    let Replica { leader, epoch, leading, .. } = replica;
    match leading {
        Some(_) => format!("leads in epoch {epoch}"),
        None => format!("follows {} in epoch {epoch}", name(*leader)),
    }
}

/// Describes each partition's leader and in-sync replicas, one per line.
fn partitions(metadata: &Metadata) -> String {
    let line = |(partition, number): (&Partition, u32)| {
        let Partition { leader, epoch, isr, .. } = partition;
        format!("  partition {number}: led by {} in epoch {epoch}, in sync {}", name(*leader), names(isr))
    };
    metadata.partitions.iter().zip(0..).map(line).collect::<Vec<_>>().join("\n")
}

/// Iterates over a consumer's partitions, each with the offset of the next record.
fn positions(consumer: &Consumer) -> impl Iterator<Item = (u32, u64)> {
    consumer.fetcher.positions()
}

/// Describes each consumer group's generation and assignment, one per line.
fn groups(controller: &Controller) -> String {
    let names = controller.shared.settings.groups.iter().map(|config| &config.name);
    let line = |(group, name): (&Group, &String)| {
        let members = group.members.iter().map(|((node, _), member)| {
            let partitions: Vec<String> = member.partitions.iter().map(u32::to_string).collect();
            format!(", {node} has [{}]", partitions.join(" "))
        });
        let members: String = members.collect();
        format!("\n  {name} in generation {}{members}", group.generation)
    };
    controller.groups.iter().zip(names).map(line).collect()
}

/// Describes a node's state in a few lines of text.
pub(super) fn text(node: &Member) -> String {
    match node {
        Member::Controller(controller) => partitions(controller.metadata()) + &groups(controller),
        Member::View(view) => {
            let (version, positions) = view.state();
            let list = positions.map(|(partition, next)| format!(", partition {partition} at {next}"));
            format!("  version {version} of the read model{}", list.collect::<String>())
        }
        Member::Consumer(consumer) => {
            let list =
                positions(consumer).map(|(partition, next)| format!("partition {partition} at {next}"));
            let list = list.collect::<Vec<_>>().join(", ");
            let list = if list.is_empty() { "no partitions" } else { &list };
            format!("  generation {}: {list}", consumer.generation)
        }
        Member::Application(application) => {
            let waiting: usize = application.lanes.iter().map(|lane| lane.len()).sum();
            format!("  {waiting} records without an acknowledgement")
        }
        Member::Broker(Broker { replicas, .. }) => {
            let mut text = String::new();
            if replicas.is_empty() {
                text.push_str("  no replicas");
            }
            for (number, replica) in replicas {
                let (role, end, committed) = (role(replica), replica.log.end(), replica.high_watermark);
                let gap = if text.is_empty() { "" } else { "\n" };
                write!(
                    text,
                    "{gap}  partition {number}: {role}, log up to {end}, high watermark {committed}"
                )
                .expect("a string");
                for (peer, follower) in replica.leading.iter().flat_map(|leading| &leading.followers) {
                    write!(text, ", {peer} has {}", follower.end).expect("a string");
                }
            }
            text
        }
    }
}

/// Describes a node's state as JSON.
pub(super) fn object(node: &Member) -> Json {
    match node {
        Member::Controller(controller) => {
            let mut object = of_metadata(controller.metadata());
            if !controller.groups.is_empty() {
                let group = |(group, config): (&Group, &ConsumerGroup)| {
                    json!({
                        "name": config.name,
                        "generation": group.generation,
                        "members": group.members.len(),
                        "offsets": group.offsets,
                    })
                };
                let groups = controller.groups.iter().zip(&controller.shared.settings.groups);
                object["groups"] = groups.map(group).collect::<Vec<_>>().into();
            }
            object
        }
        Member::View(view) => {
            let (version, positions) = view.state();
            let position = |(partition, next)| json!({ "partition": partition, "next": next });
            json!({ "version": version, "partitions": positions.map(position).collect::<Vec<_>>() })
        }
        Member::Consumer(consumer) => {
            let position = |(partition, next)| json!({ "partition": partition, "next": next });
            let partitions: Vec<Json> = positions(consumer).map(position).collect();
            json!({ "generation": consumer.generation, "partitions": partitions })
        }
        Member::Application(application) => {
            json!({ "unacknowledged": application.lanes.iter().map(|lane| lane.len()).sum::<usize>() })
        }
        Member::Broker(broker) => {
            let replica = |(number, replica): (&u32, &Replica)| {
                json!({
                    "partition": number,
                    "leader": replica.leader.map(|leader| leader.to_string()),
                    "epoch": replica.epoch,
                    "end": replica.log.end(),
                    "high_watermark": replica.high_watermark,
                })
            };
            json!({ "replicas": broker.replicas.iter().map(replica).collect::<Vec<_>>() })
        }
    }
}

fn of_metadata(metadata: &Metadata) -> Json {
    let partition = |(partition, number): (&Partition, u32)| {
        json!({
            "partition": number,
            "leader": partition.leader.map(|leader| leader.to_string()),
            "epoch": partition.epoch,
            "in_sync": partition.isr.iter().map(Peer::to_string).collect::<Vec<_>>(),
        })
    };
    json!({ "partitions": metadata.partitions.iter().zip(0..).map(partition).collect::<Vec<_>>() })
}

/// Fills in the state snapshot that is recorded after each of a node's steps.
pub(super) fn glance(node: &Member, snapshot: &mut StateSnapshot) {
    match node {
        Member::Controller(controller) => {
            for (partition, number) in controller.metadata().partitions.iter().zip(0..) {
                snapshot.indexed("leader", number, name(partition.leader));
                snapshot.indexed("in sync", number, names(&partition.isr));
            }
        }
        Member::View(view) => {
            let (version, positions) = view.state();
            snapshot.put("version", version);
            positions.for_each(|(partition, next)| snapshot.indexed("next", u64::from(partition), next));
        }
        Member::Consumer(consumer) => {
            snapshot.put("generation", consumer.generation);
            positions(consumer)
                .for_each(|(partition, next)| snapshot.indexed("next", u64::from(partition), next));
        }
        Member::Application(application) => {
            snapshot.put("unacknowledged", application.lanes.iter().map(|lane| lane.len()).sum::<usize>());
        }
        Member::Broker(broker) => {
            for (number, replica) in &broker.replicas {
                snapshot.indexed("role", u64::from(*number), role(replica));
                snapshot.indexed("log", u64::from(*number), replica.log.end());
                snapshot.indexed("high watermark", u64::from(*number), replica.high_watermark);
            }
        }
    }
}

/// Describes the disk contents from which a crashed node would recover.
pub(super) fn on_disk(disk: &Disk) -> DiskView {
    let (mut latest, mut replicas) = (None, BTreeMap::new());
    let is_sound = peek(disk, |record| match Metadata::read(record) {
        Some(metadata) => latest = Some(metadata),
        None => RecoveredReplica::replay(record, |number| Some(replicas.entry(number).or_default())),
    });
    if !is_sound {
        let text = "  on its disk: refused, something that was durable is damaged".to_string();
        return DiskView { text, json: json!({ "state": "refused" }) };
    }
    if let Some(metadata) = latest {
        return DiskView {
            text: format!("  on its disk:\n{}", partitions(&metadata)),
            json: of_metadata(&metadata),
        };
    }
    let ends =
        replicas.iter().map(|(number, restored): (&u32, &RecoveredReplica)| (*number, restored.log.end()));
    let ends: Vec<(u32, u64)> = ends.filter(|(_, end)| *end > 0).collect();
    let line = |(number, end): &(u32, u64)| format!("  on its disk: partition {number} up to {end}");
    let text = if ends.is_empty() {
        "  on its disk: nothing".into()
    } else {
        ends.iter().map(line).collect::<Vec<_>>().join("\n")
    };
    let json: Vec<_> = ends.iter().map(|(number, end)| json!({ "partition": number, "end": end })).collect();
    DiskView { text, json: json!({ "replicas": json }) }
}
