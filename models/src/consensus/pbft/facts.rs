//! A PBFT replica's facts for the consensus diagram.

use sim_core::records::debug_format::humanize;
use sim_core::{Answer, Peer};

use super::agreement::Slot;
use super::byzantine::Lie;
use super::config::ByzantineBehavior;
use super::message::Value;
use super::replica::Replica;
use crate::consensus::diagram::{label, tallied};
use crate::interface::StateView;
use crate::interface::facts::{Byzantine, ElectionTimer, Falsehood, ReplicatedEntry, ReplicatedLog, Tally};

pub(super) fn show(replica: &Replica, view: &mut StateView<'_>) {
    let newest = replica.slots.iter().rev().find(|(_, slot)| held(slot).is_some());
    let last = newest.map_or(0, |(sequence, _)| sequence).max(replica.executed);
    view.show(&ReplicatedLog::new(last, replica.executed).compacted(replica.checkpoints.stable));
    for sequence in ReplicatedLog::shown(last) {
        let Some(slot) = replica.slots.get(sequence) else { continue };
        if let Some(value) = held(slot) {
            let term = slot.accepted.as_ref().map_or(replica.view, |proposal| proposal.view);
            view.show(&ReplicatedEntry::new(sequence, term, name(value)));
        }
    }
    for sequence in tallied(replica.executed, last) {
        if let Some(tally) = replica.slots.get(sequence).and_then(|slot| tally(replica, slot)) {
            view.show(&tally.for_entry(sequence));
        }
    }
    if replica.is_changing && replica.shared.primary(replica.view) == replica.me {
        let count = replica.changes.values().filter(|vote| vote.view == replica.view).count();
        view.show(&Tally::new(
            "VIEW-CHANGEs",
            count,
            replica.shared.quorum,
            replica.shared.replica_count as usize,
        ));
    }
    if let Some(deadline) = replica.view_deadline {
        view.show(&ElectionTimer::new(view, deadline));
    }
    if let Some(behavior) = replica.shared.lie(replica.me) {
        view.show(&Byzantine::new(match behavior {
            ByzantineBehavior::Silence => "sends nothing",
            ByzantineBehavior::WrongAnswers => "gives wrong answers",
            ByzantineBehavior::Equivocation => "tells different replicas different things",
        }));
    }
    for (receiver, lie) in &replica.lies {
        view.show(&falsehood(*receiver, lie));
    }
}

fn held(slot: &Slot) -> Option<&Value> {
    slot.decided.as_ref().or(slot.accepted.as_ref().map(|proposal| &proposal.value))
}

fn name(value: &Value) -> String {
    label(value.as_ref().map(|request| &request.command))
}

/// Counts the votes of the phase that a slot is in.
fn tally(replica: &Replica, slot: &Slot) -> Option<Tally> {
    let (view, quorum, replicas) =
        (replica.view, replica.shared.quorum, replica.shared.replica_count as usize);
    let vote = (view, slot.accepted_in(view)?.digest);
    if slot.prepared_in(view).is_some() {
        return Some(Tally::new("COMMITs", slot.commits.voters(vote).count(), quorum, replicas));
    }
    let backups = slot.prepares.voters(vote).filter(|voter| *voter != replica.shared.primary(view));
    Some(Tally::new("PREPAREs", backups.count(), quorum - 1, replicas - 1))
}

fn falsehood(receiver: Peer, lie: &Lie) -> Falsehood {
    match lie {
        Lie::Proposal { sequence, claim, truth } => {
            Falsehood::new(receiver, name(claim), name(truth)).for_entry(*sequence)
        }
        Lie::Vote { sequence, truth } => {
            Falsehood::new(receiver, "another request", name(truth)).for_entry(*sequence)
        }
        Lie::Answer { claim, truth } => Falsehood::new(receiver, result(claim), result(truth)),
    }
}

pub(super) fn result(answer: &Answer) -> String {
    match answer {
        Answer::Value(value) => value.to_string(),
        steps @ Answer::Txn(_) => humanize(steps),
    }
}
