//! A parser for two whitespace-separated text formats with one event per line.
//!
//! Jepsen's history.txt is the output of `jepsen.util/prn-op`: `4  :invoke  :cas  [2 4]`, with any error after the
//! value. The log of Jepsen's first etcd test, `INFO  jepsen.util - 4  :invoke :cas  [2 4]`, has the error in place of
//! the value.

use super::edn;
use super::edn_events::payload;
use super::scan::{ParseError, Scanner};
use super::value::Datum;
use crate::histories::Format;
use crate::histories::calls::{Function, Payload};
use crate::histories::event::{ErrorCause, Event, Kind, Process};
use crate::histories::keys::KeyTable;
use crate::histories::pairing::HistoryBuilder;

/// Parses all events of a text log and passes them to `assembly`.
pub(crate) fn read_events(bytes: &[u8], assembly: &mut HistoryBuilder) -> Result<(), ParseError> {
    let mut at = 0;
    for line in bytes.split(|&byte| byte == b'\n') {
        let is_jepsen = assembly.dialect.format == Format::JepsenText;
        let read = event(line, at, is_jepsen.then_some(&mut assembly.keys));
        if let Some(mut event) = read.map_err(|reason| ParseError::new(at, reason))? {
            assembly.event(&mut event)?;
        }
        at += line.len() + 1;
    }
    Ok(())
}

/// Parses one line, returning `None` if it is blank. `keys` is `Some` for Jepsen's history.txt and `None` for the etcd
/// log.
fn event(line: &[u8], at: usize, keys: Option<&mut KeyTable>) -> Result<Option<Event>, String> {
    let mut scanner = Scanner::new(line);
    let mut process = None;
    let kind = loop {
        match word(&mut scanner) {
            b"" if line.iter().all(u8::is_ascii_whitespace) => return Ok(None),
            b"" => {
                return Err(
                    "expected an event: process, :invoke, :ok, :fail or :info, function, value".to_owned()
                );
            }
            [b':', name @ ..] if let Some(kind) = Kind::named(name) => break kind,
            other => process = Some(other),
        }
    };
    let mut event = Event::at(at);
    event.kind = Some(kind);
    event.process = match process {
        Some(b":nemesis") => Process::Nemesis,
        Some(number) => match super::scan::parse_integer(number) {
            Some(process) => Process::numbered(process)?,
            None => {
                let found = super::scan::text_of(number);
                return Err(format!("expected the number of a process, or :nemesis, found \"{found}\""));
            }
        },
        None => return Err("expected the number of a process before the event's type".to_owned()),
    };
    if event.process == Process::Nemesis {
        return Ok(Some(event));
    }
    match word(&mut scanner) {
        [b':', name @ ..] => {
            let function =
                Function::known(name).unwrap_or_else(|| Function::named(&super::scan::text_of(name)));
            event.function = Some(function);
        }
        _ => return Err("expected a function such as :read after the event's type".to_owned()),
    }
    space(&mut scanner);
    if let Some(keys) = keys {
        if scanner.peek().is_some() {
            event.payload = payload(&mut scanner, keys).map_err(|fault| fault.reason)?;
        }
        event.error = error(&mut scanner, kind)?;
        return Ok(Some(event));
    }
    let value =
        if scanner.peek().is_none() { Datum::Nil } else { edn::datum(&mut scanner).map_err(|f| f.reason)? };
    match value {
        Datum::Word(word) => event.error = Some(ErrorCause::named(&word)),
        value => (event.payload, event.error) = (Payload::Plain(value), error(&mut scanner, kind)?),
    }
    Ok(Some(event))
}

/// Parses the optional error at the end of a line: a keyword, a vector that starts with one, or plain words. Rejects
/// anything else, which is probably part of a reformatted value.
fn error(scanner: &mut Scanner<'_>, kind: Kind) -> Result<Option<ErrorCause>, String> {
    let token = word(scanner).trim_ascii_start();
    let is_error = match token.first() {
        None | Some(b':' | b'[') => true,
        Some(first) => matches!(kind, Kind::Fail | Kind::Info) && first.is_ascii_alphabetic(),
    };
    if !is_error {
        let found = super::scan::text_of(token);
        return Err(format!("expected the end of the line after the value, found \"{found}\""));
    }
    let token = token.strip_prefix(b"[").unwrap_or(token);
    let token = token.strip_prefix(b":").unwrap_or(token);
    Ok(std::str::from_utf8(token).ok().filter(|token| !token.is_empty()).map(ErrorCause::named))
}

fn space(scanner: &mut Scanner<'_>) {
    scanner.take_while(|byte| byte.is_ascii_whitespace());
}

fn word<'a>(scanner: &mut Scanner<'a>) -> &'a [u8] {
    space(scanner);
    scanner.take_while(|byte| !byte.is_ascii_whitespace())
}
