//! Maps the keys of a history file to numbers, and back to names for messages.
//!
//! Strings and keywords are numbered in order of appearance. Non-negative integers keep their value.

use sim_core::{Key, Peer};

use super::syntax::value::Datum;
use super::unknown_fields::UnknownFields;
use crate::intern::Table;

/// While a file is parsed, named keys get provisional numbers from this one up, so that they cannot collide with the
/// file's integer keys.
const NAMED_KEY_BASE: u64 = 1 << 63;

/// The display names of a history's keys and, for a simulated run, of its clients.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyNames {
    names: Table<Box<str>, ()>,
    base: u64,
    /// Number of clients in a simulated run; 0 for a file. Process p belongs to client p modulo this number.
    clients: u32,
}

/// Assigns numbers to key names while a file is parsed.
#[derive(Debug, Default)]
pub(crate) struct KeyTable {
    names: Table<Box<str>, ()>,
    numbered: bool,
    /// Collects the unrecognized event fields, if the caller requested them.
    pub(crate) unread: Option<UnknownFields>,
}

impl KeyNames {
    /// Returns the names for a simulated run with `clients` clients. Keys are named `x0`, `x1` and so on.
    #[must_use]
    pub fn of_run(clients: usize) -> KeyNames {
        KeyNames { clients: clients as u32, ..KeyNames::default() }
    }

    /// Returns the client that ran this process, or `None` for a history from a file.
    #[must_use]
    pub fn client(&self, process: u32) -> Option<Peer> {
        process.checked_rem(self.clients).map(Peer::client)
    }

    /// Returns a key's display name: its text in the file, or else its number. In a simulated run, the form is `x0`.
    #[must_use]
    pub fn name(&self, key: Key) -> String {
        let sign = if self.clients == 0 { "" } else { "x" };
        self.text(key).map_or_else(|| format!("{sign}{key}"), str::to_owned)
    }

    /// Returns the key's text, or `None` for an integer key.
    #[must_use]
    pub fn text(&self, key: Key) -> Option<&str> {
        let index = usize::try_from(key.0.checked_sub(self.base)?).ok()?;
        self.names.get_index(index).map(|(name, ())| &**name)
    }

    /// Returns whether every key is an integer.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.names.is_empty()
    }
}

impl KeyTable {
    /// Returns the key for an integer, or `None` if the integer is too large.
    pub(crate) fn number(&mut self, n: u64) -> Option<Key> {
        self.numbered = true;
        (n < NAMED_KEY_BASE).then_some(Key(n))
    }

    /// Returns the key for a name, assigning the next number on first use.
    pub(crate) fn named(&mut self, name: &str) -> Key {
        let index = match self.names.get_index_of(name) {
            Some(index) => index,
            None => self.names.insert_full(name.into(), ()).0,
        };
        Key(NAMED_KEY_BASE + index as u64)
    }

    /// Returns the final names, and the offset to subtract from the provisional numbers of named keys.
    pub(crate) fn finish(self) -> (KeyNames, u64) {
        let shift = if self.numbered { 0 } else { NAMED_KEY_BASE };
        let base = NAMED_KEY_BASE - shift;
        (KeyNames { names: self.names, base, clients: 0 }, shift)
    }
}

/// Converts a provisional key number to its final number.
pub(crate) fn final_key(key: Key, shift: u64) -> Key {
    if key.0 >= NAMED_KEY_BASE { Key(key.0 - shift) } else { key }
}

impl Datum {
    /// Converts the value to a key. Returns `None` for nil, booleans and maps.
    pub(crate) fn key(&self, keys: &mut KeyTable) -> Option<Key> {
        match self {
            Datum::Int(n) => match u64::try_from(*n) {
                Ok(n) => keys.number(n),
                Err(_) => Some(keys.named(&n.to_string())),
            },
            Datum::Text(text) | Datum::Word(text) => Some(keys.named(text)),
            Datum::List(_) | Datum::Set(_) => Some(keys.named(&self.clone().into_value().to_string())),
            Datum::Nil | Datum::Bool(_) | Datum::Map(_) => None,
        }
    }
}
