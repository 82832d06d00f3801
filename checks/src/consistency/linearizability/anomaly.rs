//! Classifies a minimized linearizability violation as a well-known anomaly, such as a stale read, and summarizes it in
//! one sentence.

use sim_core::{Call, Entry, Value};

use super::Model;
use super::explain::Explainer;
use super::spec::Op;

/// An anomaly's name and its one-sentence headline.
type Diagnosis = (String, String);

fn diagnosis(anomaly: &str, headline: String) -> Option<Diagnosis> {
    Some((anomaly.to_owned(), headline))
}

/// Returns whether `a` completed before `b` was invoked.
fn before(a: &Op<'_>, b: &Op<'_>) -> bool {
    a.returned < b.invoked
}

impl Explainer<'_> {
    /// Returns the anomaly's name and a one-sentence headline.
    pub(super) fn classify(&self) -> Diagnosis {
        self.known_anomaly().unwrap_or_else(|| {
            let object = self.object();
            let words: Vec<String> = (0..self.deeds.len())
                .map(|index| format!("{} {}", self.process(index), self.describe_action(index)))
                .collect();
            let all = if words.len() > 4 { format!("{} operations", words.len()) } else { words.join("; ") };
            let headline = format!("no order of these operations on {object} gives their answers: {all}");
            ("not linearizable".to_owned(), headline)
        })
    }

    fn known_anomaly(&self) -> Option<Diagnosis> {
        if self.is_too_long() {
            return None;
        }
        self.unwritten_value().or_else(|| self.taken_twice()).or_else(|| match self.model {
            Model::Queue | Model::Stack | Model::PriorityQueue => self.overtaken(),
            Model::Mutex => self.held_twice(),
            _ => self.siblings().or_else(|| self.old_read()).or_else(|| self.lost_update()),
        })
    }

    fn process(&self, index: usize) -> String {
        self.options.names.process_label(self.entry(index).process)
    }

    /// Returns the elements that a queue or stack starts with.
    fn initial_elements(&self) -> &[Value] {
        match (self.model, &self.options.initial) {
            (Model::Queue | Model::Stack | Model::PriorityQueue, Value::List(elements)) => elements,
            _ => &[],
        }
    }

    /// Detects a read of a value that no write explains: the value was never written, all its writes failed, or it was
    /// written only after the read.
    fn unwritten_value(&self) -> Option<Diagnosis> {
        let object = self.object();
        for (index, op) in self.deeds.iter().enumerate().rev() {
            let Some(seen) = op.observed_value() else { continue };
            if *seen == self.options.initial || self.initial_elements().contains(seen) {
                continue;
            }
            let verb = if matches!(op.call, Call::Dequeue | Call::Pop) { "took" } else { "saw" };
            let what = format!("{} {verb} {seen} in {object}", self.process(index));
            let mut writers =
                self.history.entries.iter().filter(|entry| self.is_writer(entry, op, seen)).peekable();
            let Some(first) = writers.peek() else {
                let other = self.written_alike(seen).map_or_else(String::new, |value| {
                    format!("; {value} was written, which is another value")
                });
                return diagnosis("phantom value", format!("{what}, which nobody ever put there{other}"));
            };
            let (who, failed) = (self.options.names.process_label(first.process), first.is_failed());
            if writers.clone().all(Entry::is_failed) {
                return diagnosis(
                    "aborted value",
                    format!("{what}, though {who} was told that putting it there failed"),
                );
            }
            if !failed && writers.all(|entry| entry.invoked_index > op.returned) {
                return diagnosis(
                    "value from the future",
                    format!("{what} before {who} began to put it there"),
                );
            }
        }
        None
    }

    /// Finds a written value that differs from `seen` only in type, such as `1` and `"1"`.
    fn written_alike(&self, seen: &Value) -> Option<&Value> {
        let plain = |value: &Value| match value {
            Value::Text(text) => text.to_string(),
            value => value.to_string(),
        };
        let mut written = self.history.entries.iter().filter_map(|entry| match &entry.operation.call {
            Call::Write(value) if entry.operation.key == self.key => Some(value),
            _ => None,
        });
        written.find(|value| *value != seen && plain(value) == plain(seen))
    }

    /// Returns whether `entry` writes the value `seen` to the object that `op` read.
    pub(super) fn is_writer(&self, entry: &Entry, op: &Op<'_>, seen: &Value) -> bool {
        let same = self.key.is_none() || entry.operation.key == self.key;
        let call = &entry.operation.call;
        same && call != op.call && (Op { call, answer: None, ..*op }).produces(seen)
    }

    /// Detects a value that was added once but removed twice.
    fn taken_twice(&self) -> Option<Diagnosis> {
        let takes = |op: &Op<'_>| matches!(op.call, Call::Dequeue | Call::Pop);
        for (index, op) in self.deeds.iter().enumerate().filter(|(_, op)| takes(op)) {
            let Some(seen) = op.observed_value() else { continue };
            let other = (0..index)
                .find(|&other| takes(&self.deeds[other]) && self.deeds[other].observed_value() == Some(seen));
            let initial = self.initial_elements().iter().filter(|element| *element == seen).count();
            let brought = initial + self.deeds.iter().filter(|other| other.produces(seen)).count();
            if let (Some(other), 0 | 1) = (other, brought) {
                let (a, b, object) = (self.process(other), self.process(index), self.object());
                return diagnosis(
                    "taken twice",
                    format!("{a} and {b} both took {seen} from {object}, which was put there once"),
                );
            }
        }
        None
    }

    /// Detects a dequeue or pop that skipped a value which should have come first, or that wrongly found the container
    /// empty.
    fn overtaken(&self) -> Option<Diagnosis> {
        let object = self.object();
        for (index, op) in self.deeds.iter().enumerate().rev() {
            if !matches!(op.call, Call::Dequeue | Call::Pop) || op.value().is_none() {
                continue;
            }
            let taken = op.observed_value();
            let waiting = self.deeds.iter().filter_map(|put| {
                let (Call::Enqueue(value) | Call::Push(value)) = put.call else { return None };
                let mut takers = self.deeds.iter().filter(|other| other.observed_value() == Some(value));
                let waits = before(put, op) && takers.all(|taker| taker.invoked > op.returned);
                (waits && Some(value) != taken).then_some(value)
            });
            // Each pending removal may have taken one of the waiting values.
            let lost =
                self.deeds.iter().filter(|other| other.is_pending_take() && !before(op, other)).count();
            let waiting: Vec<&Value> = waiting.take(lost + 1).collect();
            let there = match waiting.as_slice() {
                values if values.len() <= lost => continue,
                [value] => value.to_string(),
                [first, second] => format!("{first} or {second}"),
                values => format!("one of {} other values", values.len()),
            };
            let process = self.process(index);
            return match taken {
                None => {
                    diagnosis("lost value", format!("{process} found {object} empty while {there} was in it"))
                }
                Some(taken) => diagnosis(
                    "out of order",
                    format!("{process} took {taken} from {object} while {there} was in it and came first"),
                ),
            };
        }
        None
    }

    /// Detects a lock that was acquired while another process held it.
    fn held_twice(&self) -> Option<Diagnosis> {
        let is_taken = |op: &Op<'_>| *op.call == Call::Acquire && op.is_required() && !op.is_observation();
        let last = self.deeds.iter().rposition(is_taken)?;
        let holder = self.deeds[..last].iter().rposition(is_taken)?;
        let (from, until) = (self.deeds[holder].returned, self.deeds[last].returned);
        // Only a release by the holder counts.
        let is_release = |entry: &Entry| {
            entry.operation.call == Call::Release
                && entry.operation.key == self.key
                && entry.process == self.entry(holder).process
                && (from..until).contains(&entry.invoked_index)
        };
        if self.history.entries.iter().any(is_release) {
            return None;
        }
        let (a, b, object) = (self.process(holder), self.process(last), self.object());
        diagnosis(
            "lock held twice",
            format!("{a} and {b} both acquired {object}, and nobody released it between"),
        )
    }

    /// Detects a read that returned a list of conflicting values (siblings), although only single values were written.
    fn siblings(&self) -> Option<Diagnosis> {
        if !matches!(self.model, Model::Register | Model::KeyValue) {
            return None;
        }
        let whole = |entry: &Entry| match &entry.operation.call {
            Call::Read | Call::Delete => true,
            Call::Write(value) => !matches!(value, Value::List(_)),
            Call::Cas { to, .. } => !matches!(to, Value::List(_)),
            _ => false,
        };
        if matches!(self.options.initial, Value::List(_)) || !self.history.entries.iter().all(whole) {
            return None;
        }
        let several = |op: &Op<'_>| matches!(op.value(), Some(Value::List(_)));
        let index = self.deeds.iter().position(several)?;
        let (process, object) = (self.process(index), self.object());
        let seen = self.deeds[index].value()?;
        let what = format!(
            "{process} read {seen} from {object}: siblings, where one object holds one value at a time"
        );
        diagnosis("siblings", what)
    }

    /// Detects a read that returned an overwritten value, or that missed a completed addition. The read is stale only if
    /// the write that it missed had completed. If only an earlier read shows that write, it is a new/old inversion.
    fn old_read(&self) -> Option<Diagnosis> {
        let object = self.object();
        for (index, reader) in self.deeds.iter().enumerate().rev() {
            let (Call::Read, Some(seen)) = (reader.call, reader.value()) else { continue };
            let process = self.process(index);
            for (other, op) in self.deeds.iter().enumerate().filter(|(_, op)| before(op, reader)) {
                let who = self.process(other);
                let lacks = match (op.call, seen) {
                    (Call::Append(part), _) if !op.produces(seen) => Some(part),
                    (Call::Insert(element), Value::List(items)) if !items.contains(element) => Some(element),
                    _ => None,
                };
                if let Some(part) = lacks {
                    let what = format!(
                        "{process} read {seen} from {object}, without the {part} that {who} had added"
                    );
                    return diagnosis("stale read", what);
                }
                let Some(value) = value_after(op).filter(|value| *value != seen) else { continue };
                let is_read = *op.call == Call::Read;
                if !is_read && (self.is_newer(seen, op) || self.is_only_evidence(reader, seen, op)) {
                    continue;
                }
                if is_read && self.may_be_restored(op, value, seen) {
                    let what = format!(
                        "{who} read {value} from {object} after it was overwritten; if an unfinished operation \
                         restored it, the later read of {seen} by {process} is stale instead"
                    );
                    return diagnosis("new/old inversion", what);
                }
                let verb = if is_read { "read" } else { "written" };
                let what = format!("{process} read {seen} from {object} after {who} had {verb} {value}");
                let is_stale = !is_read || self.was_written_before(op, value, reader);
                return diagnosis(if is_stale { "stale read" } else { "new/old inversion" }, what);
            }
        }
        None
    }

    /// Returns whether a read may be right, because a successful write of `seen` can follow `change`. The witness then
    /// has it to show the order of the two, and a later operation is the wrong one.
    fn is_only_evidence(&self, reader: &Op<'_>, seen: &Value, change: &Op<'_>) -> bool {
        let explains = |entry: &Entry| {
            entry.is_ok()
                && entry.value() != Some(&Value::Bool(false))
                && entry.completed_index > change.invoked
                && entry.invoked_index < reader.returned
                && self.is_writer(entry, reader, seen)
        };
        self.deeds.iter().any(|op| op.is_required() && op.returned > reader.returned)
            && self.history.entries.iter().any(explains)
    }

    /// Returns whether only operations that began after `change` had ended can have stored `value`.
    fn is_newer(&self, value: &Value, change: &Op<'_>) -> bool {
        let is_source = |entry: &&Entry| !entry.is_failed() && self.is_writer(entry, change, value);
        let mut sources = self.history.entries.iter().filter(is_source).peekable();
        ![&self.options.initial, &Value::Nil].contains(&value)
            && sources.peek().is_some()
            && sources.all(|entry| entry.invoked_index > change.returned)
    }

    /// Returns whether `newer` had overwritten the `value` that `read` returned, so that only an operation with an
    /// unknown outcome explains the read.
    fn may_be_restored(&self, read: &Op<'_>, value: &Value, newer: &Value) -> bool {
        let has_written = |entry: &Entry, value: &Value| {
            let is_refused = entry.is_failed() || entry.value() == Some(&Value::Bool(false));
            !is_refused && entry.invoked_index < read.returned && self.is_writer(entry, read, value)
        };
        let entries = &self.history.entries;
        let mut writers = entries.iter().filter(|entry| has_written(entry, value));
        let completed = writers.clone().filter(|entry| entry.is_ok());
        let Some(last_end) = completed.map(|entry| entry.completed_index).max() else { return false };
        let overwrites = |entry: &Entry| {
            has_written(entry, newer)
                && last_end < entry.invoked_index
                && entry.completed_index < read.invoked
        };
        !writers.all(Entry::is_ok) && entries.iter().any(overwrites)
    }

    /// Returns whether the write of the `value` that `earlier` read had completed before `later` began, whichever write
    /// it was. Uses the history, because shrinking discards the completions that the violation does not need.
    fn was_written_before(&self, earlier: &Op<'_>, value: &Value, later: &Op<'_>) -> bool {
        let is_source = |entry: &&Entry| {
            !entry.is_failed()
                && entry.invoked_index < earlier.returned
                && self.is_writer(entry, earlier, value)
        };
        let mut sources = self.history.entries.iter().filter(is_source).peekable();
        sources.peek().is_some()
            && sources.all(|entry| entry.is_ok() && entry.completed_index < later.invoked)
    }

    /// Detects two successful compare-and-sets from the same value.
    fn lost_update(&self) -> Option<Diagnosis> {
        let did = |op: &&Op<'_>| matches!((op.call, op.value()), (Call::Cas { .. }, Some(Value::Bool(true))));
        let mut changes = self.deeds.iter().filter(did).filter_map(|op| match op.call {
            Call::Cas { from, .. } => Some((self.history.entries[op.entry].process, from)),
            _ => None,
        });
        let (first, second) = (changes.next()?, changes.next()?);
        if first.1 != second.1 {
            return None;
        }
        let (object, who) = (self.object(), |process| self.options.names.process_label(process));
        diagnosis(
            "lost update",
            format!("{} and {} both changed {object} from {}", who(first.0), who(second.0), first.1),
        )
    }
}

/// Returns the object's value right after this operation, if the operation determines it.
fn value_after<'a>(op: &Op<'a>) -> Option<&'a Value> {
    match op.call {
        Call::Write(value) => Some(value),
        Call::Cas { to, .. } if op.value() == Some(&Value::Bool(true)) => Some(to),
        Call::Read => op.value(),
        _ => None,
    }
}
