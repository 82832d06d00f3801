//! A node crashes before a write is durable, after it has answered the message that caused the write.

use sim_core::SyncResult;

use super::question_of;
use crate::explain::candidate::Candidate;
use crate::explain::case::{Case, Outage};
use crate::explain::findings::{Crash, EarlyAnswer};
use crate::explain::index::{Event, Index, Line};
use crate::explain::trials::{Crashes, Experiment};

/// Maximum number of crashes to test one by one.
const TESTED_MAX: usize = 6;

/// How closely the trace ties an answer to the failure, the closest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Tie {
    /// It acknowledges the missed write.
    Acknowledgement,
    /// It leads to that, or is from the node of the violation.
    Near,
    None,
}

#[derive(Clone, Copy)]
struct Suspect<'a> {
    injection: usize,
    early: EarlyAnswer<'a>,
    tie: Tie,
}

/// Alternatives: each early answer whose lost write the failure may need alone, and then the likeliest among all.
pub fn early_answers<'a>(case: &Case<'a>) -> Vec<Candidate<'a>> {
    let crashes = case.crashes().into_iter().filter(|outage| case.loses_unsynced(outage.down));
    let mut all = Vec::from_iter(crashes.filter_map(|outage| early_answer(case, outage)));
    all.sort_by_key(|suspect| suspect.tie);
    let Some(first) = all.first() else { return Vec::new() };
    let is_rival = |suspect: &&Suspect<'_>| first.tie != Tie::Acknowledgement || suspect.tie == first.tie;
    let alone = |suspect: &Suspect<'a>| {
        candidate(case.run, suspect, &all).needing(Experiment::Keeping(Crashes::Of(suspect.injection)))
    };
    let mut found = Vec::from_iter(all.iter().take(TESTED_MAX).filter(is_rival).map(alone));
    let together = candidate(case.run, first, &all);
    let keeping = Experiment::Keeping(Crashes::All);
    found.push(if first.tie == Tie::None {
        together.needing(keeping)
    } else {
        together.unless_refuted(keeping)
    });
    found
}

/// Begins with the first crash of a series in which the node loses the same write again and again.
fn candidate<'a>(run: &Index<'_>, needed: &Suspect<'a>, all: &[Suspect<'a>]) -> Candidate<'a> {
    let mut series =
        Vec::from_iter(std::iter::successors(Some(*needed), |later| previous_loss(run, later, all)));
    let first = series.pop().unwrap_or(*needed);
    let later = series.iter().rev().map(|suspect| suspect.early.down).collect();
    let downs = all.iter().filter(|other| other.injection == first.injection).map(|other| other.early.down);
    let others = downs.filter(|down| *down != first.early.down).collect();
    Candidate::cause(Crash::Unsynced { early: first.early, others, later })
        .resting_on([first.injection, needed.injection])
        .decided_in(first.early.answer)
}

/// Returns the node's previous early answer of the same kind, unless a write for such a message became durable in
/// between. The node has then made no progress since that earlier crash.
fn previous_loss<'a>(run: &Index<'_>, later: &Suspect<'a>, all: &[Suspect<'a>]) -> Option<Suspect<'a>> {
    let later = &later.early;
    let key = |early: &EarlyAnswer<'_>| (early.down.who.id, early.write.name, early.answer.name);
    let earlier = all.iter().filter(|other| key(&other.early) == key(later) && other.early.down < later.down);
    let previous = earlier.max_by_key(|other| other.early.down.id).filter(|_| later.write.is_arrival())?;
    let mut has_written = false;
    for line in run.between(previous.early.down, later.down).iter().filter(|line| line.who == later.down.who)
    {
        match line.event {
            Event::Boot => has_written = false,
            Event::Synced(SyncResult::Durable) if has_written => return None,
            _ => has_written |= line.writes && line.name == later.write.name,
        }
    }
    Some(*previous)
}

/// Returns the most relevant answer that a node gave about a write that this crash lost.
fn early_answer<'a>(case: &Case<'a>, Outage { injection, down }: Outage<'a>) -> Option<Suspect<'a>> {
    let run = case.run;
    let is_own = |line: &&Line| line.who == down.who;
    let durable = run.before(down).iter().rev().filter(is_own).find_map(|line| match line.event {
        Event::Synced(SyncResult::Durable) => run.cause(line),
        _ => (line.event == Event::Boot).then_some(line),
    })?;
    let own = Vec::from_iter(run.between(durable, down)[1..].iter().filter(is_own));
    let writes = Vec::from_iter(own.iter().copied().filter(|line| line.writes));
    let first_write = *writes.first()?;
    let pending_sync = own.iter().copied().find(|line| line.event == Event::Sync && run.fate(line).is_none());
    let suspect = |answer: &'a Line| {
        let arrival = run.arrival(answer)?;
        let asked = question_of(run, answer).or_else(|| batched_question(run, answer, durable))?;
        // The write is part of the question's handler, or of a later one that handles a batch.
        let is_for =
            |write: &&Line| *write == asked || (asked..answer).contains(write) && !is_question(write);
        let later = writes[writes.partition_point(|write| *write < asked)..].iter().copied();
        let write = later.take_while(|write| *write < answer).find(is_for)?;
        let early = EarlyAnswer { down, write, answer, pending_sync };
        Some(Suspect { injection, early, tie: tie(case, asked, answer, arrival) })
    };
    let suspects = Vec::from_iter(own.iter().copied().filter(|line| *line > first_write).filter_map(suspect));
    // Later answers of a kind repeat what the first one promised.
    let best = *suspects.iter().rev().min_by_key(|suspect| suspect.tie)?;
    suspects.into_iter().find(|own| own.tie == best.tie && own.early.answer.name == best.early.answer.name)
}

fn tie(case: &Case<'_>, asked: &Line, answer: &Line, arrival: &Line) -> Tie {
    let is_violator = case.record.violation.as_ref().is_some_and(|violation| violation.node == answer.who.id);
    match case.missed().and_then(|write| write.request.zip(write.reply)) {
        Some((_, reply)) if answer == reply => Tie::Acknowledgement,
        Some((request, reply)) if asked > request && arrival < reply => Tie::Near,
        None if is_violator => Tie::Near,
        _ => Tie::None,
    }
}

fn is_question(line: &Line) -> bool {
    matches!(line.event, Event::Message { .. } | Event::Request { .. })
}

/// For a message that a node sends in the timer or sync handler of a write: returns the latest message from its receiver,
/// unless a write has covered that. A node that handles messages in batches answers this way.
fn batched_question<'a>(run: &'a Index<'_>, answer: &'a Line, since: &Line) -> Option<&'a Line> {
    let step = run.cause(answer).filter(|step| step.writes && !is_question(step) && answer.is_send())?;
    let is_broadcast = run.effects(step).any(|other| other.is_send() && other.peer != answer.peer);
    let earlier = run.between(since, step).iter().rev().skip(1).filter(|line| line.who == answer.who);
    earlier
        .take_while(|line| !line.writes && !is_broadcast)
        .find(|line| line.is_arrival() && line.peer == answer.peer)
}
