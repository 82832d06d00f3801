//! Follows the value of one operation from message to message, and decides whether it is lost, repeated,
//! reordered or late.

use std::collections::BTreeSet;

use checks::verdict::Verdict;
use sim_core::__private::FactKind;
use sim_core::{Time, Value};

use super::log::{Cargo, What};
use super::story::{Part, Story, times};
use super::subject::{BACKLOG, DONE, samples, value_of};
use super::trail::Trail;
use crate::runner::verdicts::CheckResult;

/// Maximum number of a value's hops that a story lists.
const HOPS_MAX: usize = 5;

/// The way of one operation's value through the system.
pub(super) struct Journey {
    pub(super) trail: Trail,
    /// The words by which sentences refer to the value.
    pub(super) name: String,
    pub(super) value: Value,
    /// The messages that carry the value, or that first pass on its position in a log.
    pub(super) sends: Vec<usize>,
    /// The sends by which consumers confirm its position, until one arrives.
    pub(super) confirmations: Vec<usize>,
    /// The requests and messages that bring the value to a node.
    pub(super) arrivals: Vec<usize>,
    /// The measures by which consumers report that they have finished its work.
    pub(super) done: Vec<usize>,
}

impl Story<'_> {
    pub(super) fn journey(&self, operation: usize) -> Option<Journey> {
        let (log, entry) = (self.log, &self.log.record.history.entries[operation]);
        let (trail, value) = (self.trail(operation)?, value_of(self.scenario, log.record, operation)?);
        let own = self.cargo_for(operation);
        // Consumers refer to a record by its position, which the acknowledgement of its batch reports.
        let stored = trail.chain.iter().flat_map(|link| log.cargo_of(*link)).find_map(|cargo| match cargo {
            Cargo::Stored(index, batch) => {
                Some((index, entry.value().and_then(Value::as_int).map_or(batch, i64::cast_unsigned)))
            }
            _ => None,
        });
        let is_own = |cargo: Cargo| match (cargo, stored) {
            (Cargo::Passed(index, from, until), Some((own, position))) => {
                index == own && (from..until).contains(&position)
            }
            _ => Some(cargo) == own,
        };
        let mut arrivals = trail.select(log, &|event| event.what == What::Request);
        let (mut sends, mut confirmations) = (Vec::new(), Vec::<usize>::new());
        let mut stores = BTreeSet::new();
        for &(send, cargo) in
            log.cargo.iter().filter(|(send, cargo)| *send > trail.events[0] && is_own(*cargo))
        {
            if log[send].who == log[send].peer || sends.last() == Some(&send) {
                continue;
            }
            if Some(cargo) == own {
                stores.insert(log.group(log[send].peer));
            }
            if Some(cargo) == own || stores.contains(&log.group(log[send].who)) {
                arrivals.extend(log.arrival(send));
                sends.push(send);
            // Each later commit of a consumer covers the record again.
            } else if confirmations.iter().all(|other| log.arrival(*other).is_none()) {
                confirmations.push(send);
                sends.push(send);
            }
        }
        let arrivals = BTreeSet::from_iter(arrivals).into_iter().collect();
        let done = log.select(log.after(trail.events[0]), &|event| {
            event.what == What::Measure && DONE.contains(&event.name) && Some(event.number) == value.as_int()
        });
        let name = if self.scenario.model.get().constants().values {
            value.to_string()
        } else {
            self.call(operation)
        };
        Some(Journey { trail, name, value, sends, confirmations, arrivals, done })
    }

    /// Adds the story of the value that a witness is about. Returns the interval in which faults matter.
    pub(super) fn tell_journey(&mut self, witness: &[usize], failed: &CheckResult) -> (Time, Time) {
        let (log, entries) = (self.log, &self.log.record.history.entries);
        let (reads, writes): (Vec<usize>, Vec<usize>) =
            witness.iter().partition(|index| entries[**index].operation.call.is_read_only());
        let writes = if writes.is_empty() { self.writer_of_duplicate(&reads) } else { writes };
        let Some(journey) = writes.iter().min().and_then(|first| self.journey(*first)) else {
            reads.iter().for_each(|read| self.tell_outcome(*read, None));
            self.tell_trends(&log.between(self.subject.onset, Time::NEVER));
            return (Time::ZERO, Time::NEVER);
        };
        let entry = &entries[journey.trail.operation];
        let is_waiting =
            samples(log.record, BACKLOG).iter().any(|job| Some(job.value) == journey.value.as_int());
        let mut relevant = (entry.invoked, Time::NEVER);
        let is_audited = !self.scenario.model.get().constants().values;
        if let (Verdict::Fail(witness), true) = (&failed.verdict, is_audited) {
            let text = format!("the record of {}: {}", journey.name, witness.story.join(" "));
            self.add(Part::Cause, journey.trail.events[0], text.trim_end_matches('.').into(), &[]);
        }
        if let Some(later) =
            writes.iter().max().filter(|_| writes.len() > 1).and_then(|last| self.journey(*last))
        {
            self.tell_overtaking(&journey, &later);
            self.tell_outcome(later.trail.operation, None);
            relevant.1 = journey.arrivals.last().map_or(Time::NEVER, |last| log[*last].at);
        } else if self.effects_of(&journey, &reads) > 1 {
            relevant.1 = self.tell_repeats(&journey);
        } else if is_waiting {
            self.tell_trends(&log.between(self.subject.onset, Time::NEVER));
            relevant.0 = Time::ZERO;
        } else {
            relevant.1 = self.tell_loss(&journey);
        }
        self.tell_outcome(journey.trail.operation, None);
        reads.iter().rev().take(2).for_each(|read| self.tell_outcome(*read, Some(&journey.value)));
        self.tell_hops(&journey);
        relevant
    }

    /// Returns the operation that wrote the first value that a read returned twice.
    fn writer_of_duplicate(&self, reads: &[usize]) -> Vec<usize> {
        let entries = &self.log.record.history.entries;
        let writer = |read: &usize| {
            let Some(Value::List(items)) = entries[*read].value() else { return None };
            let mut seen = sim_core::__private::FxIndexSet::default();
            let duplicate = items.iter().find(|item| !seen.insert((*item).clone()))?;
            entries.iter().position(|entry| entry.operation.call.value() == Some(duplicate))
        };
        reads.iter().find_map(writer).into_iter().collect()
    }

    /// Returns how often a value has taken effect in one place.
    fn effects_of(&self, journey: &Journey, reads: &[usize]) -> usize {
        let (log, record) = (self.log, self.log.record);
        let in_read = |read: &usize| match record.history.entries[*read].value() {
            Some(Value::List(items)) => items.iter().filter(|item| **item == journey.value).count(),
            _ => 0,
        };
        let is_own = |request: u64| Some(request.cast_signed()) == journey.value.as_int();
        let facts = record.audit_trail.iter().copied().map(|found| found.fact);
        let facts: Vec<_> = facts
            .filter(|fact| is_own(fact.request) && matches!(fact.kind, FactKind::Applied | FactKind::Handled))
            .collect();
        let audited = facts.iter().map(|fact| facts.iter().filter(|other| *other == fact).count());
        let handled = log.tally(&journey.done, &|done| (log.group(log[done].who), 0, ""));
        let handled = handled.iter().map(|tally| tally.count as usize).filter(|_| reads.is_empty());
        reads.iter().map(in_read).chain(audited).chain(handled).max().unwrap_or(0)
    }

    pub(super) fn tell_outcome(&mut self, operation: usize, value: Option<&Value>) {
        if let Some((end, text)) = self.outcome(operation, value) {
            self.add(Part::Event, end, text, &[end]);
        }
    }

    pub(super) fn tell_hops(&mut self, journey: &Journey) {
        let (record, operations) = (self.log.record, self.log.record.history.entries.len() as u64);
        let is_unusual = |mark: &str| record.marks.get(mark).is_some_and(|count| count * 10 < operations * 8);
        self.tell_sends(&journey.sends, HOPS_MAX, &is_unusual);
    }

    /// Adds at most `count` sentences on messages. Those of one hop and fate share a sentence. `is_shown` selects the
    /// marks that it mentions of the first receiver.
    pub(super) fn tell_sends(&mut self, sends: &[usize], count: usize, is_shown: &dyn Fn(&str) -> bool) {
        let log = self.log;
        let key = |send: usize| {
            // The copies of a broadcast count as one hop, even if they go to several groups.
            let copies = log.cause(send).map_or_else(Vec::new, |handler| log.effects(handler, What::Send));
            let (from, to, kind) =
                log.hop(copies.into_iter().find(|copy| log.text(*copy) == log.text(send)).unwrap_or(send));
            (from, to << 1 | u32::from(log.arrival(send).is_some()), kind)
        };
        for tally in log.tally(sends, &key).iter().take(count) {
            let mut text = format!(
                "{} {} to {}",
                self.they(&tally.whos, "send"),
                self.quote(tally.first),
                self.names(&tally.peers)
            );
            if tally.count as usize > tally.whos.len().max(tally.peers.len()) {
                text += &format!(", {} until {}", times(tally.count), self.at(tally.last));
            }
            text += &self.loss(tally.first);
            let mut marks =
                log.arrival(tally.first).map_or_else(Vec::new, |arrival| log.effects(arrival, What::Mark));
            marks.retain(|mark| is_shown(log[*mark].name));
            if !marks.is_empty() {
                text += &format!("; {} reports {}", self.peer(tally.first), self.quote_names(&marks));
            }
            self.add(Part::Detail, tally.first, text, log.result(tally.first).as_slice());
        }
    }

    /// Returns whether a mark occurs for fewer than a tenth of the operations.
    pub(super) fn is_rare(&self, mark: &str) -> bool {
        let record = self.log.record;
        let count = record.marks.get(mark).copied().unwrap_or(0);
        count <= (record.history.entries.len() as u64 / 10).max(5)
            && !self.log.terminology.is_election_mark(mark)
    }
}
