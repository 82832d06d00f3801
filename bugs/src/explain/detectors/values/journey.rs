//! The way of one operation's value through the system.

use sim_core::Value;
use sim_core::records::audit::{Fact, FactKind};

use crate::explain::index::{Event, Index, Line, Lines, group_by};
use crate::explain::subject::{DONE, samples};
use crate::explain::trail::Trail;

/// The measure in which a record lists the values that still wait at the end of the run.
const BACKLOG: &str = "backlog_at_end";
/// Maximum number of lines between a reply and its arrival.
const FLIGHT_MAX: usize = 10_000;

pub struct Journey<'a> {
    pub trail: &'a Trail<'a>,
    value: &'a Value,
    /// The messages that carry the value, or that first pass on its position in a log.
    pub sends: Lines<'a>,
    /// The sends by which consumers confirm its position, until one arrives.
    pub confirmations: Lines<'a>,
    /// The requests and messages that bring the value to a node.
    pub arrivals: Lines<'a>,
    /// The measures by which consumers report that they have finished its work.
    pub done: Lines<'a>,
}

impl<'a> Journey<'a> {
    pub fn of(run: &'a Index<'a>, trail: &'a Trail<'a>) -> Option<Journey<'a>> {
        let value = trail.value.as_ref()?;
        // Consumers refer to a record by its position, which the acknowledgement of its batch reports.
        let offset =
            trail.entry.value().and_then(Value::as_int).map(i64::cast_unsigned).filter(|_| run.has_values());
        let stored = trail.chain.iter().find_map(|link| run.stored.get(&link.id));
        let covering = run.ranges.iter().filter(|(_, log, range)| {
            stored.is_some_and(|(own, batch)| log == own && range.contains(&offset.unwrap_or(*batch)))
        });
        let covering = covering.filter_map(|(id, ..)| run.line(*id));
        let mut sends = trail.carriers.clone();
        let mut confirmations = Lines::new();
        for sent in covering.filter(|sent| sent.is_send() && *sent > trail.lines[0]) {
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
        let done = run.after(trail.lines[0]).iter().filter(is_done).collect();
        Some(Journey { trail, value, sends, confirmations, arrivals, done })
    }

    pub fn operation(&self) -> usize {
        self.trail.operation
    }

    fn is_request(&self, request: u64) -> bool {
        *self.value == Value::Int(request.cast_signed())
    }

    /// Returns how often the value has taken effect in one place.
    pub fn effects(&self, run: &Index<'_>, reads: &[&Trail<'_>]) -> usize {
        let in_read = |read: &&Trail<'_>| match read.entry.value() {
            Some(Value::List(items)) => items.iter().filter(|item| *item == self.value).count(),
            _ => 0,
        };
        let mut facts = Vec::from_iter(run.record.audit_trail.iter().map(|found| found.fact));
        facts.retain(|fact| {
            self.is_request(fact.request) && matches!(fact.kind, FactKind::Applied | FactKind::Handled)
        });
        let audited = facts.iter().map(|fact| facts.iter().filter(|other| *other == fact).count());
        let handled = group_by(&self.done, &|done| done.who.group).into_iter().map(|group| group.len());
        reads
            .iter()
            .map(in_read)
            .chain(audited)
            .chain(handled.filter(|_| reads.is_empty()))
            .max()
            .unwrap_or(0)
    }

    /// Returns whether the value is among the jobs that wait at the end of the run.
    pub fn is_in_backlog(&self, run: &Index<'_>) -> bool {
        samples(run.record, BACKLOG).iter().any(|job| *self.value == Value::Int(job.value))
    }

    /// Returns whether the audit trail has the value in a queue at the end, or a queue of unknown requests.
    pub fn is_queued(&self, run: &Index<'_>) -> bool {
        let mut queued = run.record.audit_trail.iter().filter(|found| found.fact.kind == FactKind::Queued);
        queued.any(|found| found.fact.request == Fact::NONE || self.is_request(found.fact.request))
    }

    /// Returns the marks that nodes report as they get the replies to the value's calls.
    pub fn marks_on_replies(&self, run: &'a Index<'a>) -> Lines<'a> {
        let calls = self.sends.iter().filter(|sent| sent.is_call());
        let ends = calls.filter_map(|call| run.answer(call).or(run.loss(call)));
        let arrival = |end: &'a Line| {
            run.after(end)
                .iter()
                .take(FLIGHT_MAX)
                .find(|line| line.is_arrival() && run.cause(line) == Some(end))
        };
        ends.filter_map(arrival).filter_map(|reply| run.marks(reply).pop()).collect()
    }
}
