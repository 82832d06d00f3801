//! Finds ignored event fields that distinguish operations, and so may be a key or client under an unknown name.

use super::syntax::value::Datum;
use crate::consistency::intern::Table;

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

    /// Returns the fields with several distinct values that occur at least twice on average, as they would on an
    /// invocation and its completion.
    pub(crate) fn distinguishing(self) -> Vec<String> {
        let distinguishes = |field: &Field| field.values.len() > 1 && 2 * field.values.len() <= field.events;
        self.fields
            .into_iter()
            .filter(|(_, field)| distinguishes(field))
            .map(|(name, _)| name.into())
            .collect()
    }
}
