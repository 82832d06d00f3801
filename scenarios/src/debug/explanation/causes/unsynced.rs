//! The fact that a node crashed before a write was durable, after it had answered the message that caused the write.

use sim_core::__private::{Fault, ProcessEvent};
use sim_core::{Crash, SyncResult};

use super::{proof, question_of};
use crate::debug::explanation::explainer::Explainer;
use crate::debug::explanation::index::{Event, Line, RunIndex};
use crate::debug::explanation::steps::{self, at, names, quoted};
use crate::debug::explanation::trials::Trial;

/// Maximum number of injections to test one by one.
const TESTED_MAX: usize = 6;

/// An answer that depends on a write that a crash then lost.
struct EarlyAnswer<'a> {
    /// Index of the crash among the record's faults.
    injection: usize,
    crash: &'a Line,
    /// The handler that wrote.
    write: &'a Line,
    answer: &'a Line,
    has_pending_sync: bool,
    /// 2 if the answer acknowledges the missed write, 1 if it led to that or is from the node of the violation, else 0.
    relevance: u8,
}

impl<'a> Explainer<'a> {
    /// Returns the crashes that faults caused before the failure, latest first, each with its index in the record.
    pub(in crate::debug::explanation) fn crashes(&self) -> Vec<(usize, &'a Line)> {
        let crashes =
            self.past().iter().rev().filter(|line| line.event == Event::Life(ProcessEvent::Crashed));
        let with_injection = crashes.filter_map(|line| {
            let injection = (0..self.record.faults.len()).rfind(|index| {
                let fault = &self.record.faults[*index];
                fault.at <= line.at
                    && matches!(self.trials.planned(*index), Some(Fault::Crash(_) | Fault::Restart))
                    && self.targets(*index, &line.who)
            })?;
            Some((injection, line))
        });
        with_injection.collect()
    }

    pub(super) fn add_unsynced_answer(&mut self) {
        let crashes = self.crashes().into_iter().filter(|(injection, _)| self.loses_unsynced(*injection));
        let mut found: Vec<EarlyAnswer<'a>> = crashes.filter_map(|crash| self.early_answer(crash)).collect();
        found.sort_by_key(|early| u8::MAX - early.relevance);
        let Some((needed, mut proof)) = self.needed_answer(&found) else { return };
        let series: Vec<&EarlyAnswer<'a>> =
            std::iter::successors(Some(needed), |later| self.previous_loss(later, &found)).collect();
        let early = series[series.len() - 1];
        if series.len() > 1 {
            let times: Vec<String> = series.iter().rev().skip(1).map(|later| at(later.crash.at)).collect();
            proof = format!(" It loses such a write again at {}.{proof}", names(&times));
        }
        let others = found
            .iter()
            .filter(|other| other.injection == early.injection && other.crash.id != early.crash.id);
        let mut others: Vec<&str> = others.map(|other| other.crash.who.as_str()).collect();
        others.sort_unstable();
        let also = if others.is_empty() {
            String::new()
        } else {
            format!(" The same happens to {}.", names(&others))
        };
        let asked = question_of(self.run, early.answer);
        let evidence: Vec<&Line> = asked.into_iter().chain(self.run.arrival(early.answer)).collect();
        self.add_mechanism(early.crash, format!("{}{also}{proof}", self.describe(early)), &evidence);
        self.told_faults.extend([early.injection, needed.injection]);
    }

    /// Returns the node's previous early answer of the same kind, unless a write for such a message became durable in
    /// between. The node has then made no progress since that earlier crash.
    fn previous_loss<'f>(
        &self,
        later: &EarlyAnswer<'a>,
        found: &'f [EarlyAnswer<'a>],
    ) -> Option<&'f EarlyAnswer<'a>> {
        let (node, kind) = (&later.crash.who, later.write.kind()?);
        let is_alike = |early: &&EarlyAnswer<'_>| {
            early.crash.who == *node
                && early.write.kind() == Some(kind)
                && early.answer.kind() == later.answer.kind()
        };
        let earlier = found.iter().filter(is_alike).filter(|early| early.crash.id < later.crash.id);
        let previous = earlier.max_by_key(|early| early.crash.id)?;
        let mut has_written = false;
        for line in
            self.run.between(previous.crash.id, later.crash.id).iter().filter(|line| line.who == *node)
        {
            match line.event {
                Event::Boot => has_written = false,
                Event::Synced(SyncResult::Durable) if has_written => return None,
                _ => has_written |= line.writes && line.kind() == Some(kind),
            }
        }
        Some(previous)
    }

    fn loses_unsynced(&self, injection: usize) -> bool {
        matches!(
            self.trials.planned(injection),
            Some(Fault::Crash(Crash::LoseUnsynced | Crash::Torn) | Fault::Restart)
        )
    }

    /// Returns the first answer whose lost write the failure needs, with the sentence about its trial.
    fn needed_answer<'f>(&self, found: &'f [EarlyAnswer<'a>]) -> Option<(&'f EarlyAnswer<'a>, String)> {
        let (trials, first) = (self.trials, found.first()?);
        let keeping = |injections: &[usize], early: &EarlyAnswer<'_>| {
            trials.with(early.crash.at, &|scenario| {
                trials.replace(scenario, injections, &Fault::Crash(Crash::KeepAll))
            })
        };
        let all: Vec<usize> =
            (0..self.record.faults.len()).filter(|index| self.loses_unsynced(*index)).collect();
        let with_all = keeping(&all, first);
        if with_all == Trial::Cures {
            let mut tested: Vec<usize> = Vec::new();
            for early in found.iter().filter(|early| trials.is_separate(early.injection)) {
                // If the most relevant crash is not the only one to cause a failure, no other needs a test.
                if tested.len() >= TESTED_MAX || early.relevance < first.relevance && first.relevance > 1 {
                    break;
                }
                if !tested.contains(&early.injection)
                    && (all.len() == 1 || keeping(&[early.injection], early) == Trial::Cures)
                {
                    let which = if self.previous_loss(early, found).is_some() {
                        "the last of these crashes"
                    } else {
                        "this crash"
                    };
                    return Some((early, proof(with_all, &format!("If {which} keeps unsynced writes"))?));
                }
                tested.push(early.injection);
            }
        }
        // A change to all crashes shifts the whole run, so it proves little unless the failure is robust.
        let proof = proof(with_all, "If crashes keep unsynced writes")?;
        let start = self.record.faults[*all.first()?].at;
        (first.relevance > 0 || first.has_pending_sync && trials.is_likely_after(start))
            .then_some((first, proof))
    }

    fn describe(&self, early: &EarlyAnswer<'_>) -> String {
        let EarlyAnswer { crash, write, answer, .. } = early;
        let state =
            if early.has_pending_sync { "with a sync pending" } else { "with a write that it never synced" };
        let completed = self.run.fate(answer).and_then(|end| end.operation);
        let entry = self.record.history.entries.iter().find(|entry| Some(entry.invoked_index) == completed);
        let said = match entry {
            Some(entry) => format!("acknowledged {}", steps::call(self.record, entry)),
            None => format!("sent {}", quoted(&answer.text)),
        };
        let wrote = if write.is_arrival() {
            format!("on {}", quoted(&write.text))
        } else {
            format!("at {}", at(write.at))
        };
        format!(
            "{} crashes at {} {state}, after it has {said} to {} at {}. What it wrote {wrote} is not durable yet.",
            crash.who,
            at(crash.at),
            answer.peer,
            at(answer.at)
        )
    }

    /// Returns the most relevant answer that a node gave about a write that this crash lost.
    fn early_answer(&self, (injection, crash): (usize, &'a Line)) -> Option<EarlyAnswer<'a>> {
        let run = self.run;
        let since = durable_until(run, crash);
        let own = || run.between(since, crash.id).iter().filter(|line| line.who == crash.who);
        let writes: Vec<&Line> = own().filter(|line| line.writes).collect();
        let first = writes.first()?;
        let has_pending_sync = own().any(|line| line.event == Event::Sync);
        let is_violator = self
            .record
            .violation
            .as_ref()
            .is_some_and(|violation| self.record.name_of(violation.node) == crash.who);
        let acknowledgement =
            self.handling(self.subject.missed).and_then(|write| Some((write.request?, write.reply?)));
        let answers = own().filter(|line| line.id > first.id && run.arrival(line).is_some());
        let early = answers.filter_map(|answer| {
            let asked = question_of(run, answer).or_else(|| batched_question(run, answer, since))?;
            // The write is part of the question's handler, or of a later one that handles a batch.
            let is_for = |write: &&&Line| {
                write.id == asked.id || (asked.id..answer.id).contains(&write.id) && !is_question(write)
            };
            let write = *writes.iter().find(is_for)?;
            let relevance = acknowledgement.map_or(u8::from(is_violator), |(request, reply)| {
                let led_to_it =
                    asked.id > request.id && run.arrival(answer).is_some_and(|arrival| arrival.id < reply.id);
                if answer.id == reply.id { 2 } else { u8::from(led_to_it) }
            });
            Some(EarlyAnswer { injection, crash, write, answer, has_pending_sync, relevance })
        });
        let mut early: Vec<EarlyAnswer<'a>> = early.collect();
        // Later answers of a kind repeat what the first one promised.
        let (relevance, kind) = early
            .iter()
            .max_by_key(|early| early.relevance)
            .map(|last| (last.relevance, last.answer.kind()))?;
        early.retain(|early| early.relevance == relevance && early.answer.kind() == kind);
        early.into_iter().next()
    }
}

fn is_question(line: &Line) -> bool {
    matches!(line.event, Event::Message(_) | Event::Request { .. })
}

/// For a message that a node sends in the timer or sync handler of a write: returns the latest message from its receiver,
/// unless a write has covered that. A node that handles messages in batches answers this way.
fn batched_question<'a>(run: &'a RunIndex, answer: &'a Line, since: u64) -> Option<&'a Line> {
    let step = run.cause(answer).filter(|step| step.writes && !is_question(step) && answer.is_send())?;
    if run.effects(step).any(|other| other.is_send() && other.peer != answer.peer) {
        return None;
    }
    let earlier = run.between(since, step.id).iter().rev().filter(|line| line.who == answer.who);
    earlier.take_while(|line| !line.writes).find(|line| line.is_arrival() && line.peer == answer.peer)
}

/// Returns the id of the first line whose writes are not durable at a crash.
fn durable_until(run: &RunIndex, crash: &Line) -> u64 {
    let own = run.between(0, crash.id).iter().rev().filter(|line| line.who == crash.who);
    let mut ends = own.filter_map(|line| match line.event {
        Event::Synced(SyncResult::Durable) => Some(line.cause.unwrap_or(line.id) + 1),
        Event::Boot => Some(line.id),
        _ => None,
    });
    ends.next().unwrap_or(0)
}
