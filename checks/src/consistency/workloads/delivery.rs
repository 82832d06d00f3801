//! Checks append-only logs for lost, duplicated and reordered records, using reads of the whole log.
//!
//! An acknowledged record is lost if the last read lacks it. It is also lost if any read lacks it but contains a record
//! that was sent after the acknowledgement. Each record must appear once, in an order consistent with real time. Of any
//! two reads, one must be a prefix of the other. Reads may be stale, as a consumer's are, so this is weaker than
//! linearizability. The rules follow Jepsen's Kafka checks, and take time linear in the data read.

use sim_core::records::Record;
use sim_core::{Call, Entry, History, Key, SimDuration, Time, Value};

use crate::consistency::weak::agreement::healed;
use crate::histories::key_names::{NamedHistory, format_instant};
use crate::intern::Table;
use crate::verdict::{Verdict, Witness, WitnessEdge, nothing_to_check};

/// The appends and successful reads of one log, as history indexes.
#[derive(Default)]
pub(super) struct Log<'h> {
    pub(super) appends: Table<&'h Value, usize>,
    pub(super) reads: Vec<usize>,
}

pub(super) type Logs<'h> = Table<Option<Key>, Log<'h>>;

/// An anomaly in a log: its name, a headline, and the involved operations, each with a phrase for the explanation.
pub(super) struct LogAnomaly(
    pub(super) &'static str,
    pub(super) String,
    pub(super) Vec<(usize, &'static str)>,
);

/// Checks a run's logs. A pass requires a read after the last fault, because earlier reads cannot show what that fault
/// lost.
#[must_use]
pub fn check_run(record: &Record, settle: SimDuration, clients: Option<u32>) -> Verdict {
    after_faults(check(&record.history, settle, clients), record, settle)
}

/// Downgrades a pass to unknown unless some log was read at least `settle` after the last fault.
pub(super) fn after_faults(verdict: Verdict, record: &Record, settle: SimDuration) -> Verdict {
    let healed = healed(record) + settle;
    let is_late =
        |entry: &Entry| entry.operation.call == Call::Read && entry.is_ok() && entry.invoked >= healed;
    if verdict != Verdict::Pass || record.history.entries.iter().any(is_late) {
        return verdict;
    }
    Verdict::Unknown(nothing_to_check(&format!("no log was read {settle} after the last fault ended")))
}

/// Checks a history of `Append` and `Read`. Reads that begin at least `settle` after a log's last append count as
/// final. If `clients` is set, process p belongs to client `p % clients`, and each client's records must appear in send
/// order, acknowledged or not.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, settle: SimDuration, clients: Option<u32>) -> Verdict {
    judge_named(history.into(), settle, clients)
}

fn judge_named(named: NamedHistory<'_>, settle: SimDuration, clients: Option<u32>) -> Verdict {
    let history = named.history;
    let logs = match logs(history) {
        Ok(logs) => logs,
        Err(reason) => return Verdict::Unknown(reason),
    };
    let lost =
        logs.values().filter_map(|log| log.missing(history, settle)).map(|missing| missing.len()).sum();
    let mut judged = false;
    for (key, log) in &logs {
        match log.judge(history, settle, clients, lost) {
            Ok(is_judged) => judged |= is_judged,
            Err(found) => return Verdict::Fail(Box::new(witness(&named, *key, found))),
        }
    }
    if judged {
        return Verdict::Pass;
    }
    Verdict::Unknown(nothing_to_check(&format!(
        "no log with acknowledged records was read {settle} after its last append; keep reading for longer, or shorten the deadline"
    )))
}

/// Groups the operations by log. Returns an error if a value was appended twice to one log.
pub(super) fn logs(history: &History) -> Result<Logs<'_>, String> {
    let mut logs = Logs::default();
    for (i, entry) in history.entries.iter().enumerate() {
        let log = logs.entry(entry.operation.key).or_default();
        match &entry.operation.call {
            Call::Append(value) => {
                if let Some(other) = log.appends.insert(value, i) {
                    let reason = "this check requires unique values";
                    return Err(format!("{value} was appended by operations {other} and {i}; {reason}"));
                }
            }
            Call::Read if entry.is_ok() => log.reads.push(i),
            _ => {}
        }
    }
    Ok(logs)
}

/// The records that a read returned.
fn items(entry: &Entry) -> &[Value] {
    if let Some(Value::List(items)) = entry.value() { items } else { &[] }
}

impl<'h> Log<'h> {
    /// Checks one log. Returns `Ok(false)` if there is no anomaly, but also no read late enough to show a loss. `lost`
    /// is the total of lost records over all logs, for the headline.
    fn judge(
        &self,
        history: &'h History,
        settle: SimDuration,
        clients: Option<u32>,
        lost: usize,
    ) -> Result<bool, LogAnomaly> {
        let entries = &history.entries;
        let length = |read: &usize| items(&entries[*read]).len();
        let Some(longest) = self.reads.iter().copied().max_by_key(length) else { return Ok(false) };
        let appends = self.appended(history, longest)?;
        let missing = self.missing(history, settle);
        if let Some((value, append)) = missing.as_ref().and_then(|missing| missing.first()) {
            return Err(self.lost(history, value, *append, lost));
        }
        self.check_no_gaps(history, longest, &appends)?;
        self.check_order(history, longest, &appends, clients)?;
        let seen = items(&entries[longest]);
        for read in &self.reads {
            if let Some(index) = items(&entries[*read]).iter().zip(seen).position(|(one, other)| one != other)
            {
                let values = (&items(&entries[*read])[index], &seen[index]);
                let headline = format!(
                    "two reads found different records at the same offset: {} and {}",
                    values.0, values.1
                );
                return Err(LogAnomaly(
                    "diverging reads",
                    headline,
                    vec![(*read, "found the first"), (longest, "found the second")],
                ));
            }
        }
        Ok(missing.is_some())
    }

    /// Returns the history index of the append of each record in a read. Fails on a phantom or duplicate record.
    pub(super) fn appended(&self, history: &'h History, read: usize) -> Result<Vec<usize>, LogAnomaly> {
        let mut distinct: Table<&Value, ()> = Table::default();
        let mut appends = Vec::new();
        for value in items(&history.entries[read]) {
            match self.appends.get(value).filter(|append| !history.entries[**append].is_failed()) {
                None => {
                    let headline = format!("{value} was read, and nobody appended it");
                    return Err(LogAnomaly("phantom record", headline, vec![(read, "read it")]));
                }
                Some(append) if distinct.insert(value, ()).is_some() => {
                    let story = vec![(*append, "appended it"), (read, "read it twice")];
                    return Err(LogAnomaly(
                        "duplicated record",
                        format!("{value} is in the log twice"),
                        story,
                    ));
                }
                Some(append) => appends.push(*append),
            }
        }
        Ok(appends)
    }

    fn last_read(&self, history: &'h History) -> Option<usize> {
        self.reads.iter().copied().max_by_key(|read| history.entries[*read].invoked_index)
    }

    /// Returns the acknowledged appends that the last read lacks. Returns `None` if that read began too early or
    /// nothing was acknowledged.
    fn missing(&self, history: &'h History, settle: SimDuration) -> Option<Vec<(&'h Value, usize)>> {
        let entries = &history.entries;
        let ends =
            self.appends.values().map(|append| entries[*append].completed).filter(|end| *end != Time::NEVER);
        let (quiet, last) = (ends.max()?, &entries[self.last_read(history)?]);
        let mut acknowledged = self.appends.iter().filter(|(_, append)| entries[**append].is_ok()).peekable();
        acknowledged.peek()?;
        let present: Table<&Value, ()> = items(last).iter().map(|value| (value, ())).collect();
        let missing = acknowledged
            .map(|(value, append)| (*value, *append))
            .filter(|(value, _)| !present.contains_key(value));
        (last.invoked >= quiet + settle).then(|| missing.collect::<Vec<_>>())
    }

    /// Builds the anomaly for an acknowledged record that the last read lacks.
    fn lost(&self, history: &'h History, value: &Value, append: usize, count: usize) -> LogAnomaly {
        let headline = match count {
            1 => format!("the acknowledged record {value} is lost"),
            _ => format!("{count} acknowledged records are lost, among them {value}"),
        };
        let saw = self.reads.iter().find(|read| items(&history.entries[**read]).contains(value));
        let mut story = vec![(append, "appended it and was acknowledged")];
        story.extend(saw.map(|read| (*read, "read it")));
        story.extend(self.last_read(history).map(|read| (read, "is the last read and lacks it")));
        LogAnomaly("lost record", headline, story)
    }

    /// Fails if a read skips a record that was acknowledged before another record in the read was sent.
    fn check_no_gaps(&self, history: &'h History, read: usize, appends: &[usize]) -> Result<(), LogAnomaly> {
        let entries = &history.entries;
        let Some(newest) = appends.iter().copied().max_by_key(|append| entries[*append].invoked_index) else {
            return Ok(());
        };
        let present: Table<usize, ()> = appends.iter().map(|append| (*append, ())).collect();
        let passed = self.appends.iter().find(|(_, append)| {
            let entry = &entries[**append];
            entry.is_ok()
                && entry.completed_index < entries[newest].invoked_index
                && !present.contains_key(*append)
        });
        let Some((value, append)) = passed else { return Ok(()) };
        let story = vec![
            (*append, "appended it and was acknowledged"),
            (newest, "began after that"),
            (read, "read the later record without the earlier one"),
        ];
        Err(LogAnomaly(
            "lost record",
            format!("the log goes on without the acknowledged record {value}"),
            story,
        ))
    }

    /// Fails if a record A appears after a record B that should follow it: B was sent after A was acknowledged, or the
    /// same client sent B after A.
    pub(super) fn check_order(
        &self,
        history: &'h History,
        read: usize,
        appends: &[usize],
        clients: Option<u32>,
    ) -> Result<(), LogAnomaly> {
        let entries = &history.entries;
        let wrong = |before: usize, behind: usize, reason| {
            let Call::Append(value) = &entries[behind].operation.call else { return Ok(()) };
            let story =
                vec![(behind, reason), (before, "began after that"), (read, "read the later record first")];
            Err(LogAnomaly(
                "reordered records",
                format!("{value} is in the log behind a record that was sent later"),
                story,
            ))
        };
        let mut first: Option<usize> = None;
        for append in appends.iter().rev().copied() {
            if let Some(behind) =
                first.filter(|candidate| entries[*candidate].completed_index < entries[append].invoked_index)
            {
                wrong(append, behind, "appended a record and was acknowledged")?;
            }
            first =
                first.into_iter().chain([append]).min_by_key(|candidate| entries[*candidate].completed_index);
        }
        let Some(clients) = clients else { return Ok(()) };
        let mut latest: Table<u32, usize> = Table::default();
        for append in appends.iter().copied() {
            let before = latest.insert(entries[append].process % clients.max(1), append);
            if let Some(before) =
                before.filter(|candidate| entries[*candidate].invoked_index > entries[append].invoked_index)
            {
                wrong(before, append, "sent a record")?;
            }
        }
        Ok(())
    }
}

pub(super) fn witness(
    named: &NamedHistory<'_>,
    key: Option<Key>,
    LogAnomaly(anomaly, headline, steps): LogAnomaly,
) -> Witness {
    let history = named.history;
    let log = key.map_or_else(|| "the log".to_string(), |key| format!("log {}", named.key_label(key)));
    let line = |(i, what): &(usize, &str)| {
        let Entry { process, invoked, invoked_index, .. } = history.entries[*i];
        format!(
            "Operation {i} (process {process}, begun at {}) {what}.",
            format_instant(invoked, invoked_index)
        )
    };
    let edge =
        |pair: &[(usize, &str)]| WitnessEdge { from: pair[0].0, to: pair[1].0, why: "realtime".to_string() };
    Witness {
        anomaly: anomaly.to_string(),
        headline: format!("{headline} ({log})"),
        story: steps.iter().map(line).collect(),
        entries: steps.iter().map(|(i, _)| *i).collect(),
        edges: steps.windows(2).map(edge).collect(),
    }
}
