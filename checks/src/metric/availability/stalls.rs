//! Finds the times in which a node could serve nobody as a leader, because it is paused or reaches no majority.
//!
//! Unless the leader reports its [`Quorum`], the majority is that of its peers: the nodes of its service that ever lead,
//! follow or campaign. Some leaders need no majority, such as an asynchronous primary. A leader that still acknowledges
//! updates has therefore not stalled.
//! Where no peer ever campaigns, a stall also needs evidence: a request for an update, or a new leader.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::faults::Fault;
use sim_core::records::terminology::Roles;
use sim_core::records::{Injection, ProcessEvent, Record};
use sim_core::{Entry, Measure, PartitionShape, Peer, RoleClass, Time};

use crate::metric::services::service_of;

/// The measure with which a leader reports its [`Quorum`]. Two others name the voters at the same instant.
const VOTERS_NEEDED: &str = "quorum_voters_needed";

/// The start or the end of a node's stall.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct StallChange {
    pub(super) at: Time,
    pub(super) node: Peer,
    pub(super) is_stalled: bool,
}

/// Returns the stalls of the nodes that ever have a role of the class `leading`, in order of time. A fault that heals at
/// the last instant of the run ends no stall.
pub(super) fn changes(record: &Record, roles: &Roles, leading: RoleClass) -> Vec<StallChange> {
    let events = events(record);
    if events.is_empty() {
        return Vec::new();
    }
    // Each node that leads, follows or campaigns, and whether it ever does the last.
    let (mut claims, mut voters) = (Vec::new(), BTreeMap::<Peer, bool>::new());
    for status in &record.statuses {
        let class = roles.class_of(&status.role);
        if class == leading {
            claims.push((status.at, status.node));
        }
        if class == leading || class == RoleClass::Follower || class.is_in_election() {
            *voters.entry(status.node).or_default() |= class.is_in_election();
        }
    }
    let mut changes: Vec<StallChange> = Vec::new();
    for node in claims.iter().map(|(_, node)| *node).collect::<BTreeSet<Peer>>() {
        let service = service_of(record, node);
        let peers: Vec<Peer> =
            voters.keys().copied().filter(|peer| service_of(record, *peer) == service).collect();
        let holds_elections = peers.iter().any(|peer| voters[peer]);
        for (cause, from, until) in hindrances(record, &events, node, &peers) {
            let later = claims[claims.partition_point(|(at, _)| *at <= from)..].iter();
            let mut rivals = later.take_while(|(at, _)| *at < until).filter(|(_, other)| *other != node);
            let replaced = rivals.find(|(_, other)| peers.contains(other)).map(|(at, _)| *at);
            // A proxy in front of the peers replies for this node until another one leads.
            let is_served = |entry: &Entry| match entry.answered_by.filter(|_| entry.is_ok()) {
                Some(by) if by == node => entry.completed < until,
                Some(by) => !peers.contains(&by) && entry.completed < replaced.unwrap_or(until),
                None => false,
            };
            let updates =
                || invoked(record, from, until).filter(|entry| !entry.operation.call.is_read_only());
            // A leader that serves every request has not stalled either.
            let is_idle = || holds_elections && !invoked(record, from, until).any(is_served);
            let has_evidence = || replaced.is_some() || updates().next().is_some() || is_idle();
            if cause == Hindrance::NoMajority && (!has_evidence() || updates().any(is_served)) {
                continue;
            }
            // A stall that follows another one at once continues it.
            if changes.pop_if(|last| *last == StallChange { at: from, node, is_stalled: false }).is_none() {
                changes.push(StallChange { at: from, node, is_stalled: true });
            }
            changes.extend((until < record.ended).then_some(StallChange {
                at: until,
                node,
                is_stalled: false,
            }));
        }
    }
    changes.sort_unstable();
    changes
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Hindrance {
    Pause,
    NoMajority,
}

/// A change in the nodes that a node can reach.
#[derive(Clone, Copy)]
enum Event {
    Life(Peer, ProcessEvent),
    /// The fault with this index starts to block messages.
    Cut(usize),
    Mend(usize),
    /// A leader reports the voters that it needs.
    Report,
}

/// The voters that a leader must reach to commit.
struct Quorum {
    since: Time,
    voters: BTreeSet<Peer>,
    needed: usize,
    /// The voters that a joint change replaces. The leader needs a majority of them too.
    outgoing: BTreeSet<Peer>,
}

impl Quorum {
    /// Returns a majority of `peers`, and then the quorums that `node` has reported.
    fn all_of(record: &Record, node: Peer, peers: &[Peer]) -> Vec<Quorum> {
        let reported = samples(record, VOTERS_NEEDED).iter().filter(|one| one.node == node).map(|needed| {
            let members = |name: &str| {
                let all = samples(record, name);
                let since = all[all.partition_point(|one| one.at < needed.at)..].iter();
                let own = since.take_while(|one| one.at == needed.at).filter(|one| one.node == node);
                own.map(|one| Peer::node(one.value as u32)).collect()
            };
            let (voters, outgoing) = (members("quorum_voter"), members("quorum_outgoing_voter"));
            Quorum { since: needed.at, voters, needed: needed.value as usize, outgoing }
        });
        let majority = Quorum {
            since: Time::ZERO,
            voters: peers.iter().copied().collect(),
            needed: peers.len() / 2 + 1,
            outgoing: BTreeSet::new(),
        };
        std::iter::once(majority).chain(reported).collect()
    }

    fn is_met(&self, is_reached: &dyn Fn(Peer) -> bool) -> bool {
        let count = |voters: &BTreeSet<Peer>| voters.iter().filter(|voter| is_reached(**voter)).count();
        count(&self.voters) >= self.needed
            && (self.outgoing.is_empty() || 2 * count(&self.outgoing) > self.outgoing.len())
    }
}

fn samples<'r>(record: &'r Record, name: &str) -> &'r [Measure] {
    record.measures.get(name).map_or(&[], Vec::as_slice)
}

fn events(record: &Record) -> Vec<(Time, Event)> {
    if record.faults.is_empty() {
        return Vec::new();
    }
    let mut events: Vec<(Time, Event)> =
        record.lives.iter().map(|change| (change.at, Event::Life(change.node, change.life))).collect();
    for (index, fault) in record.faults.iter().enumerate().filter(|(_, fault)| blocks_all_messages(fault)) {
        events.push((fault.at, Event::Cut(index)));
        events.extend(fault.until.map(|until| (until, Event::Mend(index))));
    }
    events.extend(samples(record, VOTERS_NEEDED).iter().map(|one| (one.at, Event::Report)));
    events.sort_by_key(|(at, _)| *at);
    events
}

fn blocks_all_messages(injection: &Injection) -> bool {
    match injection.planned() {
        Some(Fault::Partition { share, message_kind: None, .. } | Fault::Loss(share)) => share.get() >= 1.0,
        _ => false,
    }
}

/// Returns whether the fault with this index keeps two nodes from exchanging messages.
fn separates(record: &Record, index: usize, pair: [Peer; 2]) -> bool {
    let injection = &record.faults[index];
    let [is_one_target, is_other_target] = pair.map(|node| injection.targets.contains(&node));
    match injection.planned() {
        Some(Fault::Loss(_)) => is_one_target || is_other_target,
        Some(Fault::Partition { shape: PartitionShape::Outbound | PartitionShape::Inbound, .. }) => {
            is_one_target != is_other_target
        }
        _ => record.parted.binary_search_by_key(&index, |parted| parted.fault).is_ok_and(|found| {
            let groups = &record.parted[found].groups;
            let [one, other] = pair.map(|node| groups.iter().position(|group| group.contains(&node)));
            one.zip(other).is_some_and(|(one, other)| one != other)
        }),
    }
}

/// Returns the intervals in which `node` is paused, or is up and reaches no quorum.
fn hindrances(
    record: &Record,
    events: &[(Time, Event)],
    node: Peer,
    peers: &[Peer],
) -> Vec<(Hindrance, Time, Time)> {
    let (mut lives, mut cuts) = (BTreeMap::new(), Vec::new());
    let (mut found, mut since) = (Vec::new(), None::<(Hindrance, Time)>);
    let quorums = Quorum::all_of(record, node, peers);
    for instant in events.chunk_by(|one, other| one.0 == other.0) {
        let now = instant[0].0;
        for (_, event) in instant {
            match *event {
                Event::Life(peer, life) => _ = lives.insert(peer, life),
                Event::Cut(index) => cuts.push(index),
                Event::Mend(index) => cuts.retain(|cut| *cut != index),
                Event::Report => {}
            }
        }
        let is_running =
            |peer: Peer| matches!(lives.get(&peer), None | Some(ProcessEvent::Up | ProcessEvent::Resumed));
        let is_reached = |peer: Peer| {
            peer == node || is_running(peer) && !cuts.iter().any(|cut| separates(record, *cut, [node, peer]))
        };
        let hindrance = if lives.get(&node) == Some(&ProcessEvent::Paused) {
            Some(Hindrance::Pause)
        } else {
            let quorum = &quorums[quorums.partition_point(|quorum| quorum.since <= now) - 1];
            let is_cut_off = is_running(node) && !quorum.is_met(&is_reached);
            is_cut_off.then_some(Hindrance::NoMajority)
        };
        if hindrance != since.map(|(cause, _)| cause) {
            found.extend(since.map(|(cause, from)| (cause, from, now)));
            since = hindrance.map(|cause| (cause, now));
        }
    }
    found.extend(since.map(|(cause, from)| (cause, from, record.ended)));
    found
}

/// Returns the operations that were invoked within an interval.
fn invoked(record: &Record, from: Time, until: Time) -> impl Iterator<Item = &Entry> {
    let entries = &record.history.entries;
    let later = entries[entries.partition_point(|entry| entry.invoked <= from)..].iter();
    later.take_while(move |entry| entry.invoked < until)
}
