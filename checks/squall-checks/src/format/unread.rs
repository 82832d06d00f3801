//! Finds ignored event fields that distinguish operations, and so may be a key or client under an unknown name.

use sim_core::lists::CollectVec as _;

use super::datum::Datum;
use crate::intern::Table;

/// The event fields that the parser ignored, with their distinct values.
#[derive(Debug, Default)]
pub(super) struct Unread {
    fields: Table<Box<str>, Field>,
}

/// The number of events that have a field, and the field's distinct values.
#[derive(Debug, Default)]
struct Field {
    events: usize,
    values: Table<Box<str>, ()>,
}

impl Unread {
    /// Records one occurrence of an ignored field.
    pub(super) fn see(&mut self, name: &str, value: &Datum) {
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
    pub(super) fn telling(self) -> Vec<String> {
        let tells = |field: &Field| field.values.len() > 1 && 2 * field.values.len() <= field.events;
        self.fields.into_iter().filter(|(_, field)| tells(field)).map(|(name, _)| name.into()).collect_vec()
    }
}
