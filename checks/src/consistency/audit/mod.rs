//! Checks of a run's audit trail, for systems whose replies carry no values, such as a graph of services.
//!
//! A failure in such a system does not say how far the request got, so every operation that did not succeed has an
//! unknown outcome. A request that a node or a queue still holds at the end is late, not lost. All checks take time
//! linear in the number of facts.

mod consumed;
mod durable;
mod effects;
pub mod failures;
mod own_writes;
mod versions;

use std::cell::LazyCell;

use sim_core::records::Record;
use sim_core::records::audit::{Contract, Fact, FactKind, Obligations, RecordedFact, Subject, request_id};
use sim_core::{Call, Entry, Peer, SimDuration, Time};

use crate::consistency::weak::agreement::healed;
use crate::intern::Table;
use crate::verdict::{self, DetailedVerdict, Verdict, Witness, nothing_to_check};

/// A run's facts, indexed by request, with the contract that they must satisfy.
pub struct Trail<'r> {
    record: &'r Record,
    contract: &'r Contract,
    /// The facts of each request, in the order in which they occurred.
    facts: Table<u64, Vec<RecordedFact>>,
    /// The clients' operations by request, in the order of their invocation.
    operations: Table<u64, Operation<'r>>,
    /// End of the last fault.
    healed: Time,
}

/// A client's operation with its obligations.
#[derive(Clone, Copy)]
struct Operation<'r> {
    request: u64,
    /// Index in the history.
    index: usize,
    entry: &'r Entry,
    owes: &'r Obligations,
}

impl Operation<'_> {
    /// Returns the key that the request's steps use. An operation without a key has one of its own.
    fn key(&self) -> u64 {
        self.entry.operation.key.map_or(self.request, |key| key.0)
    }

    /// Returns the time of the completion, or of the invocation if the operation never completed.
    fn ended(&self) -> Time {
        if self.entry.completed == Time::NEVER { self.entry.invoked } else { self.entry.completed }
    }
}

impl<'r> Trail<'r> {
    /// Indexes the audit trail of a run.
    #[must_use]
    pub fn new(record: &'r Record, contract: &'r Contract) -> Trail<'r> {
        let mut facts: Table<u64, Vec<RecordedFact>> = Table::default();
        // Work without a request, such as a probe, has no obligations. Findings in the final state may concern all.
        let counts = |found: &RecordedFact| found.fact.request != Fact::NONE || found.node == Peer::ENGINE;
        record
            .audit_trail
            .iter()
            .copied()
            .filter(counts)
            .for_each(|found| facts.entry(found.fact.request).or_default().push(found));
        let (mut serials, mut operations) = (Table::<u32, u32>::default(), Table::default());
        for (index, entry) in record.history.entries.iter().enumerate() {
            let serial = serials.entry(entry.process).or_default();
            *serial += 1;
            let request = request_id(entry.process, *serial);
            let method = if let Call::Invoke { method, .. } = entry.operation.call { method } else { 0 };
            if let Some(owes) = contract.operations.get(method as usize) {
                operations.insert(request, Operation { request, index, entry, owes });
            }
        }
        Trail { record, contract, facts, operations, healed: healed(record) }
    }

    /// Returns the facts of a request.
    fn of(&self, request: u64) -> &[RecordedFact] {
        self.facts.get(&request).map_or(&[], Vec::as_slice)
    }

    /// Returns a request's facts of one kind about one subject.
    fn find(&self, request: u64, kind: FactKind, subject: Subject) -> impl Iterator<Item = &RecordedFact> {
        self.of(request).iter().filter(move |found| found.fact.kind == kind && found.fact.subject == subject)
    }

    /// Returns whether the run went on for `after` since the time `since` and since the last fault.
    fn is_due(&self, since: Time, after: SimDuration) -> bool {
        since.max(self.healed) + after <= self.record.ended
    }

    /// Returns whether work for the request may remain at the end.
    fn is_pending(&self, request: u64) -> bool {
        let mut facts = self.of(request).iter().chain(self.of(Fact::NONE));
        facts.any(|found| matches!(found.fact.kind, FactKind::Queued | FactKind::InProgress))
    }

    /// Returns how often an effect of the request is in force at the end.
    fn applications(&self, request: u64, effect: &str) -> usize {
        let (facts, subject) = (self.of(request), LazyCell::new(|| Subject::named(effect)));
        let count =
            |kind| facts.iter().filter(|own| own.fact.kind == kind && own.fact.subject == *subject).count();
        count(FactKind::Applied).saturating_sub(count(FactKind::Undone))
    }

    /// Names a request, as in `shop/checkout of key 7 (begun at 1.2s)`.
    fn describe(&self, request: u64) -> String {
        let Some(Operation { entry, owes, .. }) = self.operations.get(&request) else {
            return "an item of a periodic job".into();
        };
        let key = entry.operation.key.map_or_else(String::new, |key| format!(" of key {key}"));
        format!("{}{key} (begun at {})", owes.name, entry.invoked)
    }

    /// Tells, in order, the outcome of a request and its facts that `keep` selects.
    fn story(&self, request: u64, keep: impl Fn(&Fact) -> bool) -> Vec<String> {
        let facts = self.of(request).iter().filter(|found| keep(&found.fact));
        let mut lines: Vec<(Time, String)> =
            facts.filter_map(|found| Some((found.at, self.tell(found)?))).collect();
        if lines.len() > STORY_LINES_MAX {
            let rest = lines.split_off(STORY_LINES_MAX);
            lines.push((rest[0].0, format!("{} more events follow", rest.len())));
        }
        if let Some(Operation { entry, .. }) = self.operations.get(&request) {
            let outcome = if entry.is_ok() { "succeeded" } else { "failed" };
            let line = match entry.completed {
                Time::NEVER => (entry.invoked, "the operation began, and its client got no reply".into()),
                at => (at, format!("the client learnt that the operation {outcome}")),
            };
            lines.insert(lines.partition_point(|(at, _)| *at <= line.0), line);
        }
        lines.into_iter().map(|(at, line)| format!("At {at}, {line}.")).collect()
    }

    /// Puts an event into words. Returns `None` for facts that add nothing to a story.
    fn tell(&self, found: &RecordedFact) -> Option<String> {
        let Fact { kind, subject, detail, .. } = found.fact;
        let Contract { effects, stores, subscriptions, .. } = self.contract;
        let topics = subscriptions.iter().map(|terms| &terms.topic);
        let name = effects.iter().chain(stores).chain(topics).find(|name| Subject::named(name) == subject)?;
        let subscription = || {
            let terms = subscriptions.iter().find(|terms| terms.topic == *name && terms.index == detail);
            terms.map(|terms| &terms.name)
        };
        let event = match kind {
            FactKind::Applied => format!("applied \"{name}\""),
            FactKind::Undone => format!("undid \"{name}\""),
            FactKind::NothingToUndo => format!("found no \"{name}\" to undo"),
            FactKind::WriteStored => "acknowledged the write".into(),
            FactKind::Published => format!("confirmed the message to {name}"),
            FactKind::Handled => format!("handled the message from {name} for {}", subscription()?),
            FactKind::DeadLettered => {
                format!("gave up on the message for {}: a dead letter", subscription()?)
            }
            _ => return None,
        };
        Some(format!("{} {event}", self.record.name_of(found.node)))
    }

    /// Returns a failed verdict whose witness shows the operations of `requests`, the offending one last.
    fn fail(&self, anomaly: &str, headline: String, story: Vec<String>, requests: &[u64]) -> DetailedVerdict {
        let entries =
            requests.iter().filter_map(|request| Some(self.operations.get(request)?.index)).collect();
        let witness = Witness { anomaly: anomaly.into(), headline, story, entries, ..Witness::default() };
        verdict::told(Verdict::Fail(Box::new(witness)), "")
    }
}

/// Maximum number of events in the story of one request.
const STORY_LINES_MAX: usize = 12;

/// Returns the verdict for a run without evidence.
fn nothing(missing: &str) -> DetailedVerdict {
    verdict::unknown(nothing_to_check(missing))
}

/// Returns the verdict for a run that ended before anything was due.
fn too_short(what: &str, after: SimDuration) -> DetailedVerdict {
    nothing(&format!(
        "the run ended less than {after} after the first {what} or the last fault; raise `run.drain`, and end every fault"
    ))
}

/// Returns the verdict for a run whose only shortcomings are requests that are still under way.
fn late(count: usize, after: SimDuration) -> DetailedVerdict {
    verdict::unknown(format!(
        "late: {} still under way more than {after} after the reply. Raise `run.drain`, and give every call a `Timeout`",
        inflected(count, "operation is", "operations are")
    ))
}

/// Formats a count with the singular or the plural.
fn inflected(count: usize, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}
