//! Fast-path parser for register events in the exact layout that Knossos and most register tests use:
//! `{:process 4, :type :invoke, :f :cas, :value [2 4]}`.

use super::calls::{Function, Payload};
use super::datum::Datum;
use super::event::{Event, Kind, Process};

/// A register event in compact form, parsed without allocation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Usual {
    /// Byte offset of the event in the file.
    pub(super) at: usize,
    pub(super) process: u32,
    pub(super) kind: Kind,
    pub(super) deed: Deed,
    pub(super) told: Told,
}

/// The `:f` field of a register event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Deed {
    Read,
    Write,
    Cas,
}

/// The `:value` field of a register event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Told {
    Nil,
    Int(i64),
    Pair(i64, i64),
}

impl Usual {
    /// Converts to a general event, for the slow path.
    pub(super) fn into_event(self) -> Event {
        Event {
            process: Process::Client(self.process),
            kind: Some(self.kind),
            function: Some(match self.deed {
                Deed::Read => Function::Read,
                Deed::Write => Function::Write,
                Deed::Cas => Function::Cas,
            }),
            payload: match self.told {
                Told::Nil => Payload::Plain(Datum::Nil),
                Told::Int(number) => Payload::Plain(Datum::Int(number)),
                Told::Pair(first, second) => Payload::Pair(first, second),
            },
            ..Event::at(self.at)
        }
    }
}

/// Parses a register event in the standard layout at offset `at`. Returns the event and its length in bytes.
#[inline]
pub(super) fn usual(bytes: &[u8], at: usize) -> Option<(Usual, usize)> {
    let whole = &bytes[at..];
    let (process, rest) = number(behind(whole, b"{:process ")?)?;
    let process = u32::try_from(process).ok()?;
    let rest = behind(rest, b", :type :")?;
    let (kind, rest) = match rest.first()? {
        b'o' => (Kind::Ok, behind(rest, b"ok, :f :")?),
        b'f' => (Kind::Fail, behind(rest, b"fail, :f :")?),
        _ => match behind(rest, b"invoke, :f :") {
            Some(rest) => (Kind::Invoke, rest),
            None => (Kind::Info, behind(rest, b"info, :f :")?),
        },
    };
    let (deed, rest) = match rest.first()? {
        b'r' => (Deed::Read, behind(rest, b"read, :value ")?),
        b'w' => (Deed::Write, behind(rest, b"write, :value ")?),
        _ => (Deed::Cas, behind(rest, b"cas, :value ")?),
    };
    let (told, rest) = match rest.first()? {
        b'n' => (Told::Nil, behind(rest, b"nil")?),
        b'[' => {
            let (first, rest) = number(&rest[1..])?;
            let (second, rest) = number(behind(rest, b" ")?)?;
            (Told::Pair(first, second), behind(rest, b"]")?)
        }
        _ => {
            let (number, rest) = number(rest)?;
            (Told::Int(number), rest)
        }
    };
    let rest = behind(rest, b"}")?;
    Some((Usual { at, process, kind, deed, told }, whole.len() - rest.len()))
}

/// Returns the bytes after the prefix `text`, or `None` if they do not start with it.
#[inline(always)]
fn behind<'b, const LENGTH: usize>(bytes: &'b [u8], text: &[u8; LENGTH]) -> Option<&'b [u8]> {
    let (begin, rest) = bytes.split_first_chunk()?;
    (begin == text).then_some(rest)
}

/// Parses a number of at most nine digits, and returns it with the remaining bytes.
#[inline(always)]
fn number(bytes: &[u8]) -> Option<(i64, &[u8])> {
    let mut number = 0;
    let mut length = 0;
    while let Some(digit @ b'0'..=b'9') = bytes.get(length) {
        if length == 9 {
            return None;
        }
        number = number * 10 + i64::from(digit - b'0');
        length += 1;
    }
    (length > 0).then(|| (number, &bytes[length..]))
}
