//! Finds event fields that the parser ignores but whose values differ between operations. Such a field may be a key or
//! a client under a name that the parser does not know.

use super::syntax::value::Datum;
use crate::intern::Table;

/// The event fields that the parser ignored, with their distinct values.
#[derive(Debug, Default)]
pub(crate) struct UnknownFields {
    fields: Table<Box<str>, Field>,
}

/// The number of events that have a field, and the field's distinct values.
#[derive(Debug, Default)]
struct Field {
    events: usize,
    values: Table<Box<str>, ()>,
}

impl UnknownFields {
    /// Records one occurrence of an ignored field.
    pub(crate) fn observe(&mut self, name: &str, value: &Datum) {
        let text = match value {
            Datum::Int(number) => number.to_string().into(),
            Datum::Text(text) | Datum::Word(text) => text.clone(),
            _ => return,
        };
        let field = self.fields.entry(name.into()).or_default();
        field.events += 1;
        field.values.insert(text, ());
    }

    /// Returns the names of the fields that may identify a key or client. Such a field has several distinct values, and
    /// each value occurs at least twice on average, as it would on an invocation and its completion.
    pub(crate) fn distinguishing(self) -> Vec<String> {
        let distinguishes = |field: &Field| field.values.len() > 1 && 2 * field.values.len() <= field.events;
        self.fields
            .into_iter()
            .filter(|(_, field)| distinguishes(field))
            .map(|(name, _)| name.into())
            .collect()
    }
}
