//! The names of keys: text and keywords are numbered in the order they appear, and keep their name for messages.
//!
//! Whole numbers from 0 name themselves.

use sim_core::peer::Peer;
use sim_core::value::Key;

use super::datum::Datum;
use super::unread::Unread;
use crate::intern::Table;

/// From here on count the numbers of named keys while it is not known whether the file has numbered ones too.
const NAMED: u64 = 1 << 63;

/// Which name a key had in its file; of a simulated run, how its keys and clients are called.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyNames {
    names: Table<Box<str>, ()>,
    base: u64,
    /// How many clients a run has; 0 for a file. Their processes take turns.
    clients: u32,
}

/// Gives numbers to names while a file is read.
#[derive(Debug, Default)]
pub(super) struct KeyTable {
    names: Table<Box<str>, ()>,
    numbered: bool,
    /// The fields that nothing reads, if somebody asked for them.
    pub(super) unread: Option<Unread>,
}

impl KeyNames {
    /// For a run with so many clients. Its keys are called `x0`, `x1` and so on, as everywhere in Squall.
    #[must_use]
    pub fn of_run(clients: usize) -> KeyNames {
        KeyNames { clients: clients as u32, ..KeyNames::default() }
    }

    /// The client of a run that was this process; `None` in a file.
    #[must_use]
    pub fn client(&self, process: u32) -> Option<Peer> {
        process.checked_rem(self.clients).map(Peer::client)
    }

    /// The key's name: its text where it had one, else its number; `x0` in a run.
    #[must_use]
    pub fn name(&self, key: Key) -> String {
        let sign = if self.clients == 0 { "" } else { "x" };
        self.text(key).map_or_else(|| format!("{sign}{key}"), str::to_owned)
    }

    /// The key's text, if it had one.
    #[must_use]
    pub fn text(&self, key: Key) -> Option<&str> {
        let index = usize::try_from(key.0.checked_sub(self.base)?).ok()?;
        self.names.get_index(index).map(|(name, ())| &**name)
    }

    /// Whether every key is a number.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.names.is_empty()
    }
}

impl KeyTable {
    /// The key that is this number.
    pub(super) fn number(&mut self, n: u64) -> Option<Key> {
        self.numbered = true;
        (n < NAMED).then_some(Key(n))
    }

    /// The key of this name.
    pub(super) fn named(&mut self, name: &str) -> Key {
        let index = match self.names.get_index_of(name) {
            Some(index) => index,
            None => self.names.insert_full(name.into(), ()).0,
        };
        Key(NAMED + index as u64)
    }

    /// The names, and how much to take off each named key's number now that the whole file is known.
    pub(super) fn finish(self) -> (KeyNames, u64) {
        let shift = if self.numbered { 0 } else { NAMED };
        let base = NAMED - shift;
        (KeyNames { names: self.names, base, clients: 0 }, shift)
    }
}

/// The number that a key has once the whole file is known.
pub(super) fn settled(key: Key, shift: u64) -> Key {
    if key.0 >= NAMED { Key(key.0 - shift) } else { key }
}

impl Datum {
    /// The key it names, if it can name one.
    pub(super) fn key(&self, keys: &mut KeyTable) -> Option<Key> {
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
