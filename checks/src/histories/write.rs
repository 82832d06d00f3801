//! Writes a history as Jepsen EDN or JSON lines, which other tools can read and Squall reads back unchanged.
//!
//! A keyed operation has a `:key`, and its value is the pair `[key value]`, as in `jepsen.independent`. A
//! compare-and-set that returned false is a `:fail` with `:error :mismatch`. Extra fields (`:answer`, `:attempts`,
//! `:node`) carry what Jepsen's format cannot express.
//!
//! A history does not record when an operation with an unknown outcome ended, so those completions come last. They
//! still get an index and a time: if the first event has an index, `jepsen.history` looks up all events by index.

use std::io::{self, Write};

use sim_core::{Answer, Call, Entry, History, Key, MicroOp, Operation, Outcome, Time, Value};

use super::header::{CUT, CUT_EDN, HEADER_EDN, HEADER_JSON, MARK};
use super::keys::KeyNames;
use super::{calls, event};

/// The output syntax.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    Edn,
    Json,
}

/// A writer for one event's line.
struct EventWriter<'a, W> {
    out: &'a mut W,
    style: Style,
    names: &'a KeyNames,
    first: bool,
}

/// Writes a history as Jepsen EDN. If the run ended early, `cut` gives the reason to record in the header.
///
/// # Errors
/// If writing to `out` fails.
pub fn write_jepsen_edn(
    history: &History,
    names: &KeyNames,
    cut: Option<&str>,
    out: &mut impl Write,
) -> io::Result<()> {
    out.write_all(HEADER_EDN.as_bytes())?;
    if let Some(reason) = cut {
        writeln!(out, "{CUT_EDN}{}", reason.replace('\n', " "))?;
    }
    write_events(history, names, Style::Edn, out)
}

/// Writes a history as JSON lines. If the run ended early, `cut` gives the reason to record in the header.
///
/// # Errors
/// If writing to `out` fails.
pub fn write_json_lines(
    history: &History,
    names: &KeyNames,
    cut: Option<&str>,
    out: &mut impl Write,
) -> io::Result<()> {
    match cut {
        None => out.write_all(HEADER_JSON.as_bytes())?,
        Some(reason) => {
            let mut line = EventWriter { out: &mut *out, style: Style::Json, names, first: true };
            line.out.write_all(b"{")?;
            line.name(MARK)?;
            line.out.write_all(b"1")?;
            line.name(CUT)?;
            line.text(reason)?;
            line.out.write_all(b"}\n")?;
        }
    }
    write_events(history, names, Style::Json, out)
}

/// Writes all invocations and completions in history order.
fn write_events(history: &History, names: &KeyNames, style: Style, out: &mut impl Write) -> io::Result<()> {
    let mut order: Vec<(u64, bool, usize)> = Vec::with_capacity(2 * history.entries.len());
    for (index, entry) in history.entries.iter().enumerate() {
        order.push((entry.invoked_index, false, index));
        order.push((entry.completed_index, true, index));
    }
    order.sort();
    let known = order.iter().rev().find(|(position, ..)| *position != u64::MAX);
    let mut free = known.map_or(0, |(position, ..)| position + 1);
    let times = history.entries.iter().flat_map(|entry| [entry.invoked, entry.completed]);
    let last = times.filter(|time| *time != Time::NEVER).max().unwrap_or(Time::ZERO);
    for (position, is_end, index) in order {
        let entry = &history.entries[index];
        let mut line = EventWriter { out: &mut *out, style, names, first: true };
        line.out.write_all(b"{")?;
        if position == u64::MAX {
            line.end(entry, free, last)?;
            free += 1;
        } else if is_end {
            line.end(entry, position, entry.completed)?
        } else {
            line.invocation(entry)?
        }
        line.out.write_all(b"}\n")?;
    }
    Ok(())
}

impl<W: Write> EventWriter<'_, W> {
    fn invocation(&mut self, entry: &Entry) -> io::Result<()> {
        self.head(entry, "invoke", entry.invoked_index, entry.invoked.0)?;
        match &entry.operation.call {
            Call::Txn(steps) => self.steps(steps, false),
            call => self.argument(&entry.operation, &calls::argument(call)),
        }
    }

    fn end(&mut self, entry: &Entry, position: u64, time: Time) -> io::Result<()> {
        let call = &entry.operation.call;
        let refused = matches!((call, entry.value()), (Call::Cas { .. }, Some(Value::Bool(false))));
        let kind = if refused { "fail" } else { entry.outcome.word() };
        self.head(entry, kind, position, time.0)?;
        match &entry.outcome {
            Outcome::Ok(Answer::Txn(steps)) => self.steps(steps, true)?,
            Outcome::Ok(Answer::Value(answer)) => {
                let reported = calls::completion_value(call, answer);
                self.argument(&entry.operation, &reported)?;
                if refused {
                    self.name("error")?;
                    self.word("mismatch")?;
                } else if calls::answer(call, reported) != *answer {
                    self.name("answer")?;
                    self.value(answer)?;
                }
            }
            Outcome::Failed(reason) | Outcome::Unknown(reason) => {
                match call {
                    Call::Txn(steps) => self.steps(steps, false)?,
                    call => self.argument(&entry.operation, &calls::argument(call))?,
                }
                self.name("error")?;
                self.word(event::reason_word(*reason))?;
            }
        }
        if entry.attempts > 0 {
            self.name("attempts")?;
            write!(self.out, "{}", entry.attempts)?;
        }
        if let Some(peer) = entry.answered_by {
            self.name("node")?;
            self.text(&peer.to_string())?;
        }
        Ok(())
    }

    fn head(&mut self, entry: &Entry, kind: &str, position: u64, time: u64) -> io::Result<()> {
        self.name("index")?;
        write!(self.out, "{position}")?;
        self.name("time")?;
        write!(self.out, "{time}")?;
        self.name("process")?;
        write!(self.out, "{}", entry.process)?;
        self.name("type")?;
        self.word(kind)?;
        self.name("f")?;
        self.word(entry.operation.call.name())?;
        if let Some(key) = entry.operation.key {
            self.name("key")?;
            self.key(key)?;
        }
        Ok(())
    }

    fn argument(&mut self, operation: &Operation, value: &Value) -> io::Result<()> {
        self.name("value")?;
        let Some(key) = operation.key else { return self.value(value) };
        self.out.write_all(b"[")?;
        self.key(key)?;
        self.gap()?;
        self.value(value)?;
        self.out.write_all(b"]")
    }

    /// Writes a transaction's steps. In a completion, a read with an unknown result is written as Knossos' `read`
    /// instead of `r`, because an `r` of nil means that the key was empty.
    fn steps(&mut self, steps: &[MicroOp], ended: bool) -> io::Result<()> {
        self.name("value")?;
        self.out.write_all(b"[")?;
        for (index, step) in steps.iter().enumerate() {
            if index > 0 {
                self.gap()?;
            }
            let (name, key, value) = match step {
                MicroOp::Append(key, value) => ("append", key, Some(value)),
                MicroOp::Write(key, value) => ("w", key, Some(value)),
                MicroOp::Read(key, None) if ended => ("read", key, Some(&Value::Nil)),
                MicroOp::Read(key, None) => ("r", key, Some(&Value::Nil)),
                MicroOp::Read(key, Some(value)) => ("r", key, Some(value)),
            };
            self.out.write_all(b"[")?;
            self.word(name)?;
            self.gap()?;
            self.key(*key)?;
            if let Some(value) = value {
                self.gap()?;
                self.value(value)?;
            }
            self.out.write_all(b"]")?;
        }
        self.out.write_all(b"]")
    }

    fn gap(&mut self) -> io::Result<()> {
        self.out.write_all(if self.style == Style::Edn { b" " } else { b"," })
    }

    /// Writes a separator, if needed, and the name of the next field.
    fn name(&mut self, name: &str) -> io::Result<()> {
        let comma = if self.first { "" } else { "," };
        self.first = false;
        match self.style {
            Style::Edn if comma.is_empty() => write!(self.out, ":{name} "),
            Style::Edn => write!(self.out, ", :{name} "),
            Style::Json => write!(self.out, "{comma}\"{name}\":"),
        }
    }

    /// Writes a keyword in EDN, or a string in JSON.
    fn word(&mut self, word: &str) -> io::Result<()> {
        match self.style {
            Style::Edn => write!(self.out, ":{word}"),
            Style::Json => write!(self.out, "\"{word}\""),
        }
    }

    fn key(&mut self, key: Key) -> io::Result<()> {
        match self.names.text(key) {
            Some(name) => self.text(name),
            None => write!(self.out, "{key}"),
        }
    }

    fn value(&mut self, value: &Value) -> io::Result<()> {
        match value {
            Value::Nil => self.out.write_all(if self.style == Style::Edn { b"nil" } else { b"null" }),
            Value::Bool(b) => write!(self.out, "{b}"),
            Value::Int(n) => write!(self.out, "{n}"),
            Value::Text(text) => self.text(text),
            Value::List(items) => {
                self.out.write_all(b"[")?;
                for (index, item) in items.iter().enumerate() {
                    if index > 0 {
                        self.gap()?;
                    }
                    self.value(item)?;
                }
                self.out.write_all(b"]")
            }
        }
    }

    /// Writes a quoted string. Both formats use the same escapes.
    fn text(&mut self, text: &str) -> io::Result<()> {
        self.out.write_all(b"\"")?;
        for c in text.chars() {
            match c {
                '"' => self.out.write_all(b"\\\"")?,
                '\\' => self.out.write_all(b"\\\\")?,
                '\n' => self.out.write_all(b"\\n")?,
                '\t' => self.out.write_all(b"\\t")?,
                '\r' => self.out.write_all(b"\\r")?,
                c if c < ' ' => write!(self.out, "\\u{:04x}", c as u32)?,
                c => write!(self.out, "{c}")?,
            }
        }
        self.out.write_all(b"\"")
    }
}
