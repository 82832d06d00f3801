//! Fields of events that nothing reads, and that yet tell operations apart: perhaps a name of the key or of the client.

use sim_core::lists::CollectVec as _;

use super::datum::Datum;
use crate::intern::Table;

/// The fields that were passed over, with each of their values.
#[derive(Debug, Default)]
pub(super) struct Unread {
    fields: Table<Box<str>, Field>,
}

/// How many events have a field, and its values.
#[derive(Debug, Default)]
struct Field {
    events: usize,
    values: Table<Box<str>, ()>,
}

impl Unread {
    /// One event has this field.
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

    /// Those that have several values, each in several events, as an invocation and its end have the same.
    pub(super) fn telling(self) -> Vec<String> {
        let tells = |field: &Field| field.values.len() > 1 && 2 * field.values.len() <= field.events;
        self.fields.into_iter().filter(|(_, field)| tells(field)).map(|(name, _)| name.into()).collect_vec()
    }
}
