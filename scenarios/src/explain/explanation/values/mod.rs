//! Follows the value of one operation from message to message, and finds where it is lost, repeated, reordered or late.

mod lost;
mod repeated;
pub(super) mod routes;
mod slow;

use sim_core::__private::{Fact, FactKind};
use sim_core::{Time, Value};

use crate::explain::explanation::index::{Event, Line, grouped};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::subject::{DONE, samples};
use crate::explain::explanation::trail::Trail;

/// Maximum number of a value's hops that a story lists.
const HOPS_MAX: usize = 5;
/// The measure in which a record lists the values that still wait at the end of the run.
const BACKLOG: &str = "backlog_at_end";

/// The way of one operation's value through the system.
struct Journey<'a> {
    trail: &'a Trail<'a>,
    /// The words by which sentences refer to the value.
    name: String,
    /// The messages that carry the value, or that first pass on its position in a log.
    sends: Vec<&'a Line>,
    /// The sends by which consumers confirm its position, until one arrives.
    confirmations: Vec<&'a Line>,
    /// The requests and messages that bring the value to a node.
    arrivals: Vec<&'a Line>,
    /// The measures by which consumers report that they have finished its work.
    done: Vec<&'a Line>,
}

impl<'a> Story<'a> {
    fn journey(&self, trail: &'a Trail<'a>) -> Option<Journey<'a>> {
        let (run, value) = (self.run, trail.value.as_ref()?);
        let has_values = run.scenario.model.get().constants().values;
        // Consumers refer to a record by its position, which the acknowledgement of its batch reports.
        let offset =
            trail.entry.value().and_then(Value::as_int).map(i64::cast_unsigned).filter(|_| has_values);
        let stored = trail.chain.iter().find_map(|link| run.stored.get(&link.id));
        let covering = run.ranges.iter().filter(|(_, log, range)| {
            stored.is_some_and(|(own, batch)| log == own && range.contains(&offset.unwrap_or(*batch)))
        });
        let (mut sends, mut confirmations) = (trail.carriers.clone(), Vec::<&Line>::new());
        for sent in covering
            .filter_map(|(id, ..)| run.line(*id))
            .filter(|sent| sent.is_send() && *sent > trail.lines[0])
        {
            if trail.carriers.iter().any(|carrier| carrier.peer.group == sent.who.group) {
                sends.push(sent);
            // Each later commit of a consumer covers the record again.
            } else if confirmations.iter().all(|other| run.arrival(other).is_none()) {
                confirmations.push(sent);
            }
        }
        let mut arrivals = trail.select(Line::is_request);
        arrivals.extend(sends.iter().filter_map(|sent| run.arrival(sent)));
        sends.extend(&confirmations);
        for lines in [&mut sends, &mut arrivals] {
            lines.sort_by_key(|line| line.id);
            lines.dedup();
        }
        let is_done = |line: &&Line| {
            Some(line.event) == value.as_int().map(Event::Measure) && DONE.contains(&line.name)
        };
        let name = if has_values { value.to_string() } else { trail.call.clone() };
        Some(Journey {
            trail,
            name,
            sends,
            confirmations,
            arrivals,
            done: run.after(trail.lines[0]).iter().filter(is_done).collect(),
        })
    }

    /// Adds the story of the value that a witness is about.
    pub fn add_journey(&mut self) {
        let (reads, writes): (Vec<&Trail<'a>>, Vec<_>) =
            self.witnesses.iter().partition(|trail| trail.is_read());
        let unhealthy = self.run.during(self.subject.since, Time::NEVER);
        let value = writes.first().and_then(|write| write.value.as_ref());
        for trail in writes.iter().take(2).chain(reads.iter().rev().take(2)) {
            self.add_outcome(Rank::Key, trail, value);
        }
        let Some(journey) = writes.first().and_then(|first| self.journey(first)) else {
            return self.add_metric(None, unhealthy);
        };
        let is_queued = |fact: Fact| {
            fact.kind == FactKind::Queued
                && (fact.request == Fact::NONE || Some(&Value::Int(fact.request.cast_signed())) == value)
        };
        if let Some(later) = writes[1..].last().and_then(|last| self.journey(last)) {
            self.add_overtaking(&journey, &later);
        } else if self.effects_of(&journey, &reads) > 1 {
            self.add_repeats(&journey);
        } else if samples(self.record, BACKLOG).iter().any(|job| Some(&Value::Int(job.value)) == value) {
            self.add_metric(None, unhealthy);
        } else if self.record.audit_trail.iter().any(|found| is_queued(found.fact)) {
            self.add_slow_work();
        } else {
            self.add_loss(&journey);
        }
        self.add_sends(Rank::Event, &journey.sends, HOPS_MAX);
        // The nodes that get the replies to its calls may report what they make of them.
        let run = self.run;
        let ends = journey
            .sends
            .iter()
            .filter(|sent| sent.is_call())
            .filter_map(|call| run.answer(call).or(run.loss(call)));
        let replies = ends.filter_map(|end| {
            run.after(end).iter().take(10_000).find(|line| line.is_arrival() && run.cause(line) == Some(end))
        });
        let marks = Vec::from_iter(
            replies.filter_map(|reply| run.marks(reply).pop()).filter(|mark| !self.cites(&[mark])),
        );
        grouped(&marks, &|mark| mark.name)
            .iter()
            .take(3)
            .for_each(|same| _ = self.add_report(Rank::Key, same[0]));
    }

    /// Adds the ways of the requests that the audit trail shows to have lost or missed a write.
    pub fn add_requests(&mut self) {
        if let [write] = self.witnesses
            && let Some(journey) = self.journey(write)
        {
            self.add_loss(&journey);
        }
        for trail in self.witnesses.iter().rev().take(3) {
            self.add_outcome(Rank::Key, trail, None);

            self.add_sends(Rank::Event, &trail.select(Line::is_call), HOPS_MAX - 1);
            self.add_sends(
                Rank::Detail,
                &Vec::from_iter(trail.carriers.iter().copied().filter(|sent| !sent.is_call())),
                2,
            );
        }
    }

    /// Returns how often a value has taken effect in one place.
    fn effects_of(&self, journey: &Journey<'a>, reads: &[&Trail<'a>]) -> usize {
        let value = journey.trail.value.as_ref();
        let in_read = |read: &&Trail<'_>| match read.entry.value() {
            Some(Value::List(items)) => items.iter().filter(|item| Some(*item) == value).count(),
            _ => 0,
        };
        let mut facts = Vec::from_iter(self.record.audit_trail.iter().map(|found| found.fact));
        facts.retain(|fact| {
            Some(&Value::Int(fact.request.cast_signed())) == value
                && matches!(fact.kind, FactKind::Applied | FactKind::Handled)
        });
        let audited = facts.iter().map(|fact| facts.iter().filter(|other| *other == fact).count());
        let handled = grouped(&journey.done, &|done| done.who.group).into_iter().map(|group| group.len());
        reads
            .iter()
            .map(in_read)
            .chain(audited)
            .chain(handled.filter(|_| reads.is_empty()))
            .max()
            .unwrap_or(0)
    }
}
