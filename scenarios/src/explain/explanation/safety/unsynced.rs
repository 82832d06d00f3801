//! A node crashes before a write is durable, after it has answered the message that caused the write.

use checks::__private::findings::Kind;
use sim_core::__private::Fault;
use sim_core::{Crash, SyncResult};

use super::question_of;
use crate::explain::explanation::index::{Event, Index, Line, whos};
use crate::explain::explanation::phrases::{at, names, they};
use crate::explain::explanation::story::Story;
use crate::explain::explanation::trail::Trail;
use crate::explain::explanation::trials::Tested;

/// Maximum number of crashes to test one by one.
const TESTED_MAX: usize = 6;

/// An answer that depends on a write that a crash then lost.
#[derive(Clone, Copy)]
struct EarlyAnswer<'a> {
    injection: usize,
    crash: &'a Line,
    /// The handler that wrote.
    write: &'a Line,
    answer: &'a Line,
    pending_sync: Option<&'a Line>,
    /// 2 if the answer acknowledges the missed write, 1 if it led to that or is from the node of the violation, else 0.
    relevance: u8,
}

impl<'a> Story<'a> {
    pub(super) fn add_unsynced_answer(&mut self) -> Option<()> {
        let crashes = self.crashes().into_iter().filter(|(_, crash)| self.loses_unsynced(crash));
        let mut found: Vec<EarlyAnswer<'a>> = crashes.filter_map(|crash| self.early_answer(crash)).collect();
        found.sort_by_key(|early| u8::MAX - early.relevance);
        let (needed, tested) = self.needed_answer(&found)?;
        let mut series =
            Vec::from_iter(std::iter::successors(Some(needed), |later| self.previous_loss(later, &found)));
        let EarlyAnswer { injection, crash, write, answer, pending_sync, .. } = series.pop()?;
        let state = if pending_sync.is_some() { "a sync pending" } else { "a write that it never synced" };
        let trail = answer.operation.and_then(|operation| Trail::of(self.run, operation as usize));
        let said =
            trail.map_or_else(|| format!("sent {answer}"), |trail| format!("acknowledged {}", trail.call));
        let wrote = if write.is_arrival() { format!("on {write}") } else { format!("at {}", at(write.at)) };
        let text = format!(
            "{} with {state}, after it has {said} to {} at {}",
            self.goes_down(crash),
            answer.peer,
            at(answer.at)
        );
        self.told_faults.extend([injection, needed.injection]);
        let draft = self.cause(Kind::UnsyncedWrite, text, &[crash, answer, write]);
        draft.and(format!(". What it wrote {wrote} is not durable yet"), pending_sync.as_slice());
        let mut others = Vec::from_iter(
            found.iter().filter(|other| other.injection == injection).map(|other| other.crash),
        );
        others.retain(|other| *other != crash);
        if !others.is_empty() {
            draft.and(format!(". {} unsynced writes too", they(&whos(&others), "lose")), &others);
        }
        let later = Vec::from_iter(series.iter().rev().map(|later| later.crash));
        if !later.is_empty() {
            let times = names(later.iter().map(|crash| at(crash.at)));
            draft.and(format!(". {} loses such a write again at {times}", crash.who), &later);
        }
        draft.proven(&tested);
        Some(())
    }

    /// Returns the node's previous early answer of the same kind, unless a write for such a message became durable in
    /// between. The node has then made no progress since that earlier crash.
    fn previous_loss(&self, later: &EarlyAnswer<'a>, found: &[EarlyAnswer<'a>]) -> Option<EarlyAnswer<'a>> {
        let key = |early: &EarlyAnswer<'_>| (early.crash.who.id, early.write.name, early.answer.name);
        let earlier = found.iter().filter(|early| key(early) == key(later) && early.crash < later.crash);
        let previous = earlier.max_by_key(|early| early.crash.id).filter(|_| later.write.is_arrival())?;
        let mut has_written = false;
        for line in
            self.run.between(previous.crash, later.crash).iter().filter(|line| line.who == later.crash.who)
        {
            match line.event {
                Event::Boot => has_written = false,
                Event::Synced(SyncResult::Durable) if has_written => return None,
                _ => has_written |= line.writes && line.name == later.write.name,
            }
        }
        Some(*previous)
    }

    /// Returns the first answer whose lost write the failure needs.
    fn needed_answer(&self, found: &[EarlyAnswer<'a>]) -> Option<(EarlyAnswer<'a>, Tested)> {
        let (first, keeping) = (*found.first()?, &Fault::Crash(Crash::KeepAll));
        let with_all = Some(self.instead(None, first.crash.at, keeping)).filter(|tested| !tested.fails())?;
        let suspects = found
            .iter()
            .take(TESTED_MAX)
            .filter(|early| early.relevance == first.relevance || first.relevance < 2);
        let mut alone =
            suspects.map(|early| (*early, self.instead(Some(early.injection), early.crash.at, keeping)));
        // A change to all crashes shifts the whole run, so it proves little unless the failure is robust.
        let is_robust =
            || first.pending_sync.is_some() && self.trials.is_likely_after(self.record.faults[0].at);
        alone
            .find(|(_, tested)| tested.cures())
            .or_else(|| (first.relevance > 0 || is_robust()).then_some((first, with_all)))
    }

    /// Returns the most relevant answer that a node gave about a write that this crash lost.
    fn early_answer(&self, (injection, crash): (usize, &'a Line)) -> Option<EarlyAnswer<'a>> {
        let (run, is_own) = (self.run, |line: &&Line| line.who == crash.who);
        let durable = run.before(crash).iter().rev().filter(is_own).find_map(|line| match line.event {
            Event::Synced(SyncResult::Durable) => run.cause(line),
            _ => (line.event == Event::Boot).then_some(line),
        })?;
        let own = Vec::from_iter(run.between(durable, crash)[1..].iter().filter(is_own));
        let writes = Vec::from_iter(own.iter().copied().filter(|line| line.writes));
        let (first, pending_sync) = (
            *writes.first()?,
            own.iter().copied().find(|line| line.event == Event::Sync && run.fate(line).is_none()),
        );
        let is_violator =
            self.record.violation.as_ref().is_some_and(|violation| violation.node == crash.who.id);
        let acknowledgement =
            self.witness(self.subject.missed).and_then(|write| write.request.zip(write.reply));
        let early = Vec::from_iter(own.iter().copied().filter(|line| *line > first).filter_map(|answer| {
            let (arrival, asked) = (
                run.arrival(answer)?,
                question_of(run, answer).or_else(|| batched_question(run, answer, durable))?,
            );
            // The write is part of the question's handler, or of a later one that handles a batch.
            let is_for =
                |write: &&&Line| **write == asked || (asked..answer).contains(*write) && !is_question(write);
            let relevance = acknowledgement.map_or(u8::from(is_violator), |(request, reply)| {
                if answer == reply { 2 } else { u8::from(asked > request && arrival < reply) }
            });
            Some(EarlyAnswer {
                injection,
                crash,
                write: writes.iter().find(is_for)?,
                answer,
                pending_sync,
                relevance,
            })
        }));
        // Later answers of a kind repeat what the first one promised.
        let best = *early.iter().max_by_key(|early| early.relevance)?;
        early
            .into_iter()
            .find(|early| (early.relevance, early.answer.name) == (best.relevance, best.answer.name))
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
