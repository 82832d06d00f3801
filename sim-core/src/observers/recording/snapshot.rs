//! Snapshots of a node's state for display: a few named fields that the model reports after each step.

use std::fmt::{self, Display, Write};
use std::hash::Hash;

use super::facts::Fact;
use super::parts::{PartId, Parts};
use crate::env::clock::Clock;
use crate::env::fingerprint::content_hash;
use crate::records::terminology::conventions;
use crate::records::terminology::conventions::COMMITTED;
use crate::types::time::Time;
use crate::types::value::Key;

/// Maximum length of a field's value in bytes. Longer values are truncated.
const VALUE_MAX: usize = 160;

/// The displayable state of one node at one moment. Models fill it after every step, so keep the fields small and cheap
/// to format.
#[derive(Clone, Debug, Default)]
pub struct StateSnapshot {
    keys: Vec<Option<Key>>,
    is_detailed: bool,
    entries: Vec<u64>,
    agreements: Vec<(&'static str, String)>,
    pub(super) now: Time,
    pub(super) clock: Clock,
    pub(super) fields: Vec<Field>,
    wants_facts: bool,
    is_short_run: bool,
    pub(super) facts: Vec<Fact>,
    compacted: u64,
    /// The parts of the node's previous snapshot, if a recorder has them.
    pub(super) parts: Option<Parts>,
    /// The part that the model is filling.
    part: Option<PartId>,
}

/// One field of a [`StateSnapshot`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Field {
    pub name: &'static str,
    /// The item's name in a field with several items, else empty.
    pub item: String,
    /// The item's index, in a field with numbered items.
    pub index: Option<u64>,
    /// The displayed value. A committed log entry ends with a check mark.
    pub value: String,
    /// The term of a log entry.
    pub term: Option<u64>,
    /// Whether the value is a committed log entry.
    pub is_committed: bool,
    /// Whether the player stops when this field changes.
    pub is_headline: bool,
    /// The length of `value` without the check mark.
    content_bytes: usize,
    pub(super) part: Option<PartId>,
}

/// The position and state of a log entry, for [`StateSnapshot::log_entry`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogEntry {
    index: u64,
    is_committed: bool,
    term: Option<u64>,
    name: Option<String>,
}

impl Field {
    /// The value without the check mark, so that an entry is equal before and after its commit.
    #[must_use]
    pub fn content(&self) -> &str {
        self.value.get(..self.content_bytes).unwrap_or(&self.value)
    }

    /// The content without the term with which a model may begin a log entry.
    #[must_use]
    pub fn content_without_term(&self) -> &str {
        self.term.map_or(self.content(), |term| conventions::without_term(self.content(), term))
    }
}

impl LogEntry {
    /// The entry at an index.
    #[must_use]
    pub fn new(index: u64, is_committed: bool) -> LogEntry {
        LogEntry { index, is_committed, term: None, name: None }
    }

    /// Sets the entry's term. Use it only in a protocol with Raft's log matching property, because the player assumes
    /// that logs with the same term at an index also agree on all earlier entries.
    #[must_use]
    pub fn term(self, term: u64) -> LogEntry {
        LogEntry { term: Some(term), ..self }
    }

    /// Sets the name that people see in place of the index.
    #[must_use]
    pub fn named(self, name: impl Display) -> LogEntry {
        LogEntry { name: Some(name.to_string()), ..self }
    }
}

impl StateSnapshot {
    /// The text for a field that normally names a node, such as a vote, but currently names none. Failure explanations
    /// treat such a field as absent.
    #[doc(hidden)]
    pub const NOBODY: &str = "nobody";
    /// The text for an object that has no value. Failure explanations treat such an object as absent.
    #[doc(hidden)]
    pub const NO_VALUE: &str = "–";

    /// Creates an empty snapshot. `keys` selects the objects that a key-value store should report.
    #[must_use]
    #[doc(hidden)]
    pub fn new(keys: Vec<Option<Key>>) -> StateSnapshot {
        StateSnapshot { keys, ..StateSnapshot::default() }
    }

    /// Turns this into a detailed snapshot, which costs more to fill. It keeps the values passed to `agreement`, and
    /// asks the model to report the log entries at the indexes `entries`, however old they are.
    #[must_use]
    #[doc(hidden)]
    pub fn detailed(self, entries: Vec<u64>) -> StateSnapshot {
        StateSnapshot { is_detailed: true, entries, ..self }
    }

    pub(super) fn with_facts(self) -> StateSnapshot {
        StateSnapshot { wants_facts: true, ..self }
    }

    /// Whether the snapshot keeps facts for the player's diagrams. A model can skip computing them if it does not.
    #[must_use]
    #[doc(hidden)]
    pub fn wants_facts(&self) -> bool {
        self.wants_facts
    }

    /// Sets the value of [`StateSnapshot::is_short_run`].
    #[doc(hidden)]
    #[must_use]
    pub fn of_short_run(self, is_short_run: bool) -> StateSnapshot {
        StateSnapshot { is_short_run, ..self }
    }

    /// Whether the run has so few events and operations that a diagram can follow single requests.
    #[must_use]
    #[doc(hidden)]
    pub fn is_short_run(&self) -> bool {
        self.is_short_run
    }

    /// Adds a fact as JSON. Models call `StateView::show`.
    #[doc(hidden)]
    pub fn fact(&mut self, kind: &'static str, key: String, json: String) {
        self.facts.push(Fact { kind, key, json, part: self.part });
    }

    /// Calls `fill`, unless the node's previous snapshot had a part with the same `inputs`. A recording then keeps that
    /// part's fields and facts. They must depend on nothing but `inputs`, which begin with a name for the part.
    #[doc(hidden)]
    pub fn part(&mut self, inputs: impl Hash, fill: impl FnOnce(&mut StateSnapshot)) {
        let outer = self.part;
        if self.parts.is_none() || outer.is_some() || self.begin_part(content_hash(&inputs)) {
            fill(self);
            self.part = outer;
        }
    }

    /// Returns whether the part with this hash is new.
    #[inline]
    fn begin_part(&mut self, hash: u64) -> bool {
        self.part = self.parts.as_mut().and_then(|parts| parts.show(hash));
        self.part.is_some()
    }

    /// Returns the indexes of the log entries that the model should report.
    #[must_use]
    pub fn entries(&self) -> &[u64] {
        &self.entries
    }

    /// Returns the keys of the objects that the model should report.
    #[must_use]
    pub fn keys(&self) -> &[Option<Key>] {
        &self.keys
    }

    /// Returns the true simulation time of the snapshot.
    #[must_use]
    pub fn now(&self) -> Time {
        self.now
    }

    /// Returns the true time at which the node's monotonic clock reaches `reading`, at its current rate. Only a
    /// snapshot that [wants facts](Self::wants_facts) knows the node's clock.
    #[doc(hidden)]
    #[must_use]
    pub fn when(&self, reading: Time) -> Time {
        self.clock.when(self.now, reading)
    }

    /// Adds a single-valued field, such as `commit`.
    pub fn put(&mut self, name: &'static str, value: impl Display) {
        self.add(name, String::new(), value, false);
    }

    /// Adds a single-valued field whose changes are key events in a replay, such as a server's vote.
    pub fn headline(&mut self, name: &'static str, value: impl Display) {
        self.add(name, String::new(), value, true);
    }

    /// Adds a value on which all nodes should agree, such as the membership. Ignored unless the snapshot is detailed.
    pub fn agreement(&mut self, name: &'static str, value: impl Display) {
        if self.is_detailed {
            self.agreements.push((name, value.to_string()));
        }
    }

    /// Returns this node's view of the values on which all nodes should agree.
    #[must_use]
    #[doc(hidden)]
    pub fn agreements(&self) -> &[(&'static str, String)] {
        &self.agreements
    }

    /// Adds one item of a multi-valued field, such as the state of `n2` in `members`.
    pub fn item(&mut self, name: &'static str, item: impl Display, value: impl Display) {
        let field = self.add(name, item.to_string(), value, false);
        // A model that uses `item` instead of `indexed` or `log_entry` writes the index, term and commit mark as text,
        // so parse them.
        field.index = conventions::index_of(&field.item);
        let (content, term) = conventions::log_entry(&field.value);
        (field.content_bytes, field.term) = (content.len(), term);
        field.is_committed = field.content_bytes < field.value.len();
    }

    /// Adds one numbered item of a field, such as the `high watermark` of partition 2.
    #[doc(hidden)]
    pub fn indexed(&mut self, name: &'static str, index: u64, value: impl Display) {
        self.add(name, index.to_string(), value, false).index = Some(index);
    }

    /// Adds an entry of a log.
    pub fn log_entry(&mut self, name: &'static str, entry: LogEntry, content: impl Display) {
        let field = self.add(name, entry.name.unwrap_or_else(|| entry.index.to_string()), content, false);
        (field.index, field.term, field.is_committed) = (Some(entry.index), entry.term, entry.is_committed);
        if entry.is_committed {
            field.value.push_str(COMMITTED);
        }
    }

    /// Notes that the log's entries up to `index` are absent because the node has compacted them.
    #[doc(hidden)]
    pub fn set_compacted(&mut self, index: u64) {
        self.compacted = index;
    }

    /// Returns whether the node has compacted the entry at `index`.
    #[must_use]
    #[doc(hidden)]
    pub fn has_compacted(&self, index: u64) -> bool {
        (1..=self.compacted).contains(&index)
    }

    /// Adds the value of a stored object.
    pub fn object(&mut self, key: Option<Key>, value: impl Display) {
        let item = key.map_or_else(|| "object".to_string(), |key| format!("x{key}"));
        self.add("value", item, value, false);
    }

    /// Iterates over the fields in order as (name, item, value). The item is empty for a single-valued field.
    #[doc(hidden)]
    pub fn fields(&self) -> impl Iterator<Item = (&'static str, &str, &str)> {
        self.fields.iter().map(|field| (field.name, field.item.as_str(), field.value.as_str()))
    }

    /// The fields in their order.
    #[must_use]
    #[doc(hidden)]
    pub fn as_slice(&self) -> &[Field] {
        &self.fields
    }

    /// Iterates over the names of the fields added with `headline`, in order.
    #[doc(hidden)]
    pub fn headlines(&self) -> impl Iterator<Item = &'static str> {
        self.fields.iter().filter(|field| field.is_headline).map(|field| field.name)
    }

    fn add(
        &mut self,
        name: &'static str,
        item: String,
        value: impl Display,
        is_headline: bool,
    ) -> &mut Field {
        let mut text = TruncatingWriter(String::with_capacity(32));
        // An error only means that the value was truncated.
        let _ = write!(text, "{value}");
        let (content_bytes, last) = (text.0.len(), self.fields.len());
        let part = self.part;
        self.fields.push(Field {
            name,
            item,
            value: text.0,
            is_headline,
            content_bytes,
            part,
            ..Field::default()
        });
        &mut self.fields[last]
    }
}

/// A string writer that truncates at [`VALUE_MAX`] bytes and then appends an ellipsis.
struct TruncatingWriter(String);

impl Write for TruncatingWriter {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if self.0.len() + text.len() <= VALUE_MAX {
            self.0.push_str(text);
            return Ok(());
        }
        let fits = |end: &usize| self.0.len() + end <= VALUE_MAX;
        let end = text.char_indices().map(|(at, _)| at).take_while(fits).last().unwrap_or(0);
        self.0.push_str(&text[..end]);
        self.0.push('…');
        Err(fmt::Error)
    }
}

#[cfg(test)]
mod tests {
    use super::{LogEntry, StateSnapshot, VALUE_MAX};

    #[test]
    fn a_log_entry_is_committed_whatever_its_text() {
        let mut snapshot = StateSnapshot::default();
        snapshot.log_entry("log", LogEntry::new(7, false), "t9 done ✓");
        snapshot.log_entry("log", LogEntry::new(8, true).term(2).named("2/8"), "é".repeat(VALUE_MAX));
        let [open, committed] = snapshot.as_slice() else { panic!("two fields") };
        assert_eq!((open.is_committed, open.term, open.content()), (false, None, "t9 done ✓"));
        assert_eq!((committed.is_committed, committed.index, committed.term), (true, Some(8), Some(2)));
        assert_eq!(committed.value, format!("{} ✓", committed.content()));
    }

    #[test]
    fn an_item_in_the_conventional_form_is_a_log_entry() {
        let (mut typed, mut conventional) = (StateSnapshot::default(), StateSnapshot::default());
        typed.log_entry("log", LogEntry::new(7, true).term(2), "t2 empty");
        conventional.item("log", 7, "t2 empty ✓");
        assert_eq!(typed.as_slice(), conventional.as_slice());
    }

    #[test]
    fn long_values_are_cut_at_a_character() {
        let mut snapshot = StateSnapshot::default();
        snapshot.put("text", "é".repeat(VALUE_MAX));
        snapshot.put("short", "é");
        let value = &snapshot.fields[0].value;
        assert!(value.ends_with("é…") && value.len() <= VALUE_MAX + "…".len(), "{value}");
        assert_eq!(snapshot.fields[1].value, "é");
    }
}
