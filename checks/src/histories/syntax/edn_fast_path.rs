//! Fast-path parser for register events in the exact layout that Knossos and most register tests use:
//! `{:process 4, :type :invoke, :f :cas, :value [2 4]}`.

use super::value::Datum;
use crate::histories::calls::{Function, Payload};
use crate::histories::event::{Event, Kind, Process};

/// A register event in compact form, parsed without allocation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RegisterEvent {
    /// Byte offset of the event in the file.
    pub(crate) at: usize,
    pub(crate) process: u32,
    pub(crate) kind: Kind,
    pub(crate) op: RegisterOp,
    pub(crate) value: RegisterValue,
}

/// The `:f` field of a register event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RegisterOp {
    Read,
    Write,
    Cas,
}

/// The `:value` field of a register event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RegisterValue {
    Nil,
    Int(i64),
    Pair(i64, i64),
}

impl RegisterEvent {
    /// Converts to a general event, for the slow path.
    pub(crate) fn into_event(self) -> Event {
        Event {
            process: Process::Client(self.process),
            kind: Some(self.kind),
            function: Some(match self.op {
                RegisterOp::Read => Function::Read,
                RegisterOp::Write => Function::Write,
                RegisterOp::Cas => Function::Cas,
            }),
            payload: match self.value {
                RegisterValue::Nil => Payload::Plain(Datum::Nil),
                RegisterValue::Int(number) => Payload::Plain(Datum::Int(number)),
                RegisterValue::Pair(first, second) => Payload::Pair(first, second),
            },
            ..Event::at(self.at)
        }
    }
}

/// Parses a register event in the standard layout at offset `at`. Returns the event and its length in bytes.
#[inline]
pub(crate) fn parse_register_event(bytes: &[u8], at: usize) -> Option<(RegisterEvent, usize)> {
    let whole = &bytes[at..];
    let (process, rest) = number(strip_prefix(whole, b"{:process ")?)?;
    let process = u32::try_from(process).ok()?;
    let rest = strip_prefix(rest, b", :type :")?;
    let (kind, rest) = match rest.first()? {
        b'o' => (Kind::Ok, strip_prefix(rest, b"ok, :f :")?),
        b'f' => (Kind::Fail, strip_prefix(rest, b"fail, :f :")?),
        _ => match strip_prefix(rest, b"invoke, :f :") {
            Some(rest) => (Kind::Invoke, rest),
            None => (Kind::Info, strip_prefix(rest, b"info, :f :")?),
        },
    };
    let (op, rest) = match rest.first()? {
        b'r' => (RegisterOp::Read, strip_prefix(rest, b"read, :value ")?),
        b'w' => (RegisterOp::Write, strip_prefix(rest, b"write, :value ")?),
        _ => (RegisterOp::Cas, strip_prefix(rest, b"cas, :value ")?),
    };
    let (value, rest) = match rest.first()? {
        b'n' => (RegisterValue::Nil, strip_prefix(rest, b"nil")?),
        b'[' => {
            let (first, rest) = number(&rest[1..])?;
            let (second, rest) = number(strip_prefix(rest, b" ")?)?;
            (RegisterValue::Pair(first, second), strip_prefix(rest, b"]")?)
        }
        _ => {
            let (number, rest) = number(rest)?;
            (RegisterValue::Int(number), rest)
        }
    };
    let rest = strip_prefix(rest, b"}")?;
    Some((RegisterEvent { at, process, kind, op, value }, whole.len() - rest.len()))
}

/// Returns the bytes after the prefix `text`, or `None` if they do not start with it.
#[inline(always)]
fn strip_prefix<'b, const LENGTH: usize>(bytes: &'b [u8], text: &[u8; LENGTH]) -> Option<&'b [u8]> {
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
