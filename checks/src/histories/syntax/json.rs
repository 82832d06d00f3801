//! A parser for JSON histories with the fields of Jepsen's events: one object per line, or arrays of objects.
//!
//! An event looks like `{"process":0,"type":"invoke","f":"write","value":5}`. A transaction's value looks like
//! `[["append",3,1],["r",4,null]]`. Fractions and numbers beyond 64 bits become text, so they support no arithmetic.
//! Nested arrays of events are not supported.

use std::borrow::Cow;

use sim_core::{Key, MicroOp, Value};

use super::decimal::Decimal;
use super::edn::unicode;
use super::scan::{ParseError, Scanner, parse_integer, text_of};
use super::value::Datum;
use crate::histories::calls::{Function, Payload};
use crate::histories::event::{Event, Field, KeyField, Kind, Process};
use crate::histories::header::MARK;
use crate::histories::keys::KeyTable;
use crate::histories::method::is_kafka_txn;
use crate::histories::pairing::HistoryBuilder;

/// Parses all events of a JSON file and passes them to `assembly`.
pub(crate) fn read_events(bytes: &[u8], assembly: &mut HistoryBuilder) -> Result<(), ParseError> {
    let mut scanner = Scanner::new(bytes);
    loop {
        skip_space(&mut scanner);
        match scanner.peek() {
            None => return Ok(()),
            Some(b'[') => array(&mut scanner, assembly)?,
            Some(_) => object(&mut scanner, assembly)?,
        }
    }
}

/// Returns whether the first object is Squall's header. Whitespace and an enclosing array are allowed.
pub(crate) fn is_native(bytes: &[u8]) -> bool {
    header_members(bytes).is_some()
}

/// Returns the members of Squall's header object, if the file starts with one.
pub(crate) fn header_members(bytes: &[u8]) -> Option<Vec<(Datum, Datum)>> {
    let mut scanner = Scanner::new(bytes);
    skip_space(&mut scanner);
    if scanner.eat(b'[') {
        skip_space(&mut scanner);
    }
    let mark = matches!(scanner.peek(), Some(b'{')).then(|| datum(&mut scanner).ok()).flatten();
    let Some(Datum::Map(members)) = mark else { return None };
    // Accept the version as a string too, because spreadsheets and scripts often quote numbers.
    let is_one = |version: &Datum| *version == Datum::Int(1) || version.text() == Some("1");
    members.iter().any(|(name, version)| name.text() == Some(MARK) && is_one(version)).then_some(members)
}

/// Parses an array of events.
fn array(scanner: &mut Scanner<'_>, assembly: &mut HistoryBuilder) -> Result<(), ParseError> {
    let start = scanner.at;
    let read = members(scanner, b']', |scanner| object(scanner, assembly));
    match read {
        Err(fault) if fault.at >= scanner.bytes.len() => {
            let (line, _) = files::line_and_column(scanner.bytes, start);
            let reason = format!("{}: the array that begins on line {line} is not closed", fault.reason);
            Err(ParseError::new(fault.at, reason))
        }
        read => read,
    }
}

/// Parses one event object and passes it to `assembly`.
fn object(scanner: &mut Scanner<'_>, assembly: &mut HistoryBuilder) -> Result<(), ParseError> {
    if scanner.peek() != Some(b'{') {
        return Err(scanner.expected("an object {…} with an event"));
    }
    match event(scanner, &mut assembly.keys)? {
        Some(mut event) => assembly.event(&mut event),
        None => Ok(()),
    }
}

/// Parses one object into an event. Returns `None` for Squall's header.
fn event(scanner: &mut Scanner<'_>, keys: &mut KeyTable) -> Result<Option<Event>, ParseError> {
    let start = scanner.at;
    let mut event = Event::at(start);
    let mut header = false;
    scanner.depth = 1;
    members(scanner, b'}', |scanner| {
        let name = name(scanner)?;
        let field = Field::named(name.as_bytes());
        match field {
            Some(Field::Value) => event.payload = payload(scanner, event.function.as_ref(), keys)?,
            Some(field) if try_fast_field(&mut event, field, scanner, keys) => {}
            Some(field) => {
                let value = datum(scanner)?;
                event.set(field, value, keys).map_err(|reason| ParseError::new(start, reason))?;
            }
            None => {
                header |= name == MARK;
                let value = datum(scanner)?;
                if let Some(unread) = &mut keys.unread {
                    unread.observe(&name, &value);
                }
            }
        }
        Ok(())
    })?;
    scanner.depth = 0;
    if header {
        return Ok(None);
    }
    if let (None | Some(Function::Txn), Payload::Plain(value)) = (&event.function, &event.payload)
        && !matches!(value, Datum::Nil)
        && !is_kafka_txn(value)
        && !matches!(value, Datum::List(items) if items.is_empty())
    {
        let Some(steps) = steps(value, keys) else {
            let reason = match event.function {
                None => "expected a field `f` with the operation, such as \"read\" or \"write\"",
                Some(_) => "expected steps such as [\"append\",3,1], [\"w\",3,1] or [\"r\",3,null]",
            };
            return Err(ParseError::new(start, reason));
        };
        event.payload = Payload::Steps(steps);
    }
    Ok(Some(event))
}

/// Parses a member's name, and consumes the colon and whitespace after it.
#[inline]
fn name<'a>(scanner: &mut Scanner<'a>) -> Result<Cow<'a, str>, ParseError> {
    if scanner.peek() != Some(b'"') {
        return Err(scanner.expected("a member's name in quotes"));
    }
    let name = text(scanner)?;
    skip_space(scanner);
    if !scanner.eat(b':') {
        return Err(scanner.expected("a colon behind the member's name"));
    }
    skip_space(scanner);
    Ok(name)
}

/// Fast path: parses a field's value into `event` if the value has its usual form. Otherwise returns `false` and
/// consumes nothing.
#[inline]
fn try_fast_field(event: &mut Event, field: Field, scanner: &mut Scanner<'_>, keys: &mut KeyTable) -> bool {
    let start = scanner.at;
    let done = match field {
        Field::Process => match number(scanner).and_then(|n| u32::try_from(n).ok()) {
            Some(process) => {
                event.process = Process::Client(process);
                true
            }
            None => false,
        },
        Field::Type | Field::Function | Field::Key => match quoted(scanner) {
            Some(word) if field == Field::Type => {
                event.kind = Kind::named(word.as_bytes()).or(event.kind);
                Kind::named(word.as_bytes()).is_some()
            }
            Some(word) if field == Field::Function => {
                event.function = Some(Function::named(word));
                true
            }
            Some(word) => {
                (event.key, event.key_from) = (KeyField::By(keys.named(word)), None);
                true
            }
            None => false,
        },
        _ => false,
    };
    if !done {
        scanner.at = start;
    }
    done
}

/// Parses the `"value"` field. If an earlier `"f"` field named a transaction, parses the value directly into
/// transaction steps.
#[inline]
fn payload(
    scanner: &mut Scanner<'_>,
    function: Option<&Function>,
    keys: &mut KeyTable,
) -> Result<Payload, ParseError> {
    let start = scanner.at;
    if function == Some(&Function::Txn) {
        match try_fast_steps(scanner, keys) {
            Some(steps) => return Ok(Payload::Steps(steps)),
            // Rewind and parse the field as a generic value. That parser reports any syntax error.
            None => (scanner.at, scanner.depth) = (start, 1),
        }
    } else if scanner.eat(b'[') {
        if let Some(first) = number(scanner)
            && scanner.eat(b',')
            && let Some(second) = number(scanner)
            && scanner.eat(b']')
            && function.is_some()
        {
            return Ok(Payload::Pair(first, second));
        }
        scanner.at = start;
    }
    datum(scanner).map(Payload::Plain)
}

/// Fast path for a non-empty list of well-formed transaction steps without escapes.
fn try_fast_steps(scanner: &mut Scanner<'_>, keys: &mut KeyTable) -> Option<Vec<MicroOp>> {
    let mut steps = Vec::new();
    let next = |scanner: &mut Scanner<'_>, byte: u8| {
        skip_space(scanner);
        let here = scanner.eat(byte);
        skip_space(scanner);
        here
    };
    if !next(scanner, b'[') {
        return None;
    }
    loop {
        if !next(scanner, b'[') {
            return None;
        }
        let name = quoted(scanner)?;
        if !next(scanner, b',') {
            return None;
        }
        let key = match quoted(scanner) {
            Some(name) => keys.named(name),
            None => keys.number(u64::try_from(number(scanner)?).ok()?)?,
        };
        let value = if next(scanner, b',') { Some(value(scanner)?) } else { None };
        if !next(scanner, b']') {
            return None;
        }
        steps.push(micro(name, key, value)?);
        if !next(scanner, b',') {
            return next(scanner, b']').then_some(steps);
        }
    }
}

/// Parses the value of a transaction step, typically an integer, null or a list.
fn value(scanner: &mut Scanner<'_>) -> Option<Value> {
    if let Some(number) = number(scanner) {
        return Some(Value::Int(number));
    }
    if scanner.peek() != Some(b'[') {
        return datum(scanner).ok().map(Datum::into_value);
    }
    scanner.enter().ok()?;
    if let Some(items) = scanner.integer_list(b',', number) {
        scanner.depth -= 1;
        return Some(Value::List(items));
    }
    let mut items = Vec::new();
    members(scanner, b']', |scanner| {
        items.push(value(scanner).ok_or_else(|| scanner.expected("a value"))?);
        Ok(())
    })
    .ok()?;
    scanner.depth -= 1;
    Some(Value::List(items))
}

/// Builds a transaction step from its name, key and value.
fn micro(name: &str, key: Key, value: Option<Value>) -> Option<MicroOp> {
    match name {
        "append" => Some(MicroOp::Append(key, value?)),
        "w" | "write" => Some(MicroOp::Write(key, value?)),
        "r" => Some(MicroOp::Read(key, Some(value.unwrap_or_default()))),
        "read" => Some(MicroOp::Read(key, value.filter(|value| *value != Value::Nil))),
        _ => None,
    }
}

/// Converts a parsed list into transaction steps. Returns `None` unless every item is a step.
fn steps(value: &Datum, keys: &mut KeyTable) -> Option<Vec<MicroOp>> {
    let Datum::List(items) = value else { return None };
    if items.is_empty() || !items.iter().all(|item| matches!(item, Datum::List(step) if is_step(step))) {
        return None;
    }
    let step = |item: &Datum| {
        let Datum::List(parts) = item else { return None };
        let key = parts.get(1)?.key(keys)?;
        let value = parts.get(2).cloned().map(Datum::into_value);
        micro(parts.first()?.text()?, key, value)
    };
    items.iter().map(step).collect()
}

fn is_step(parts: &[Datum]) -> bool {
    (2..=3).contains(&parts.len())
        && matches!(&parts[0], Datum::Text(name) if matches!(&**name, "append" | "w" | "write" | "r" | "read"))
}

fn skip_space(scanner: &mut Scanner<'_>) {
    scanner.take_while(|byte| matches!(byte, b' ' | b'\t' | b'\n' | b'\r'));
}

/// Parses an integer of up to 18 digits. Consumes nothing if there is none.
#[inline]
fn number(scanner: &mut Scanner<'_>) -> Option<i64> {
    let start = scanner.at;
    let number = super::edn::number(scanner)?;
    // EDN and JSON have different delimiters, so check that the number also ends here in JSON.
    if matches!(scanner.peek(), None | Some(b',' | b']' | b'}' | b' ' | b'\n' | b'\r' | b'\t')) {
        return Some(number);
    }
    scanner.at = start;
    None
}

fn datum(scanner: &mut Scanner<'_>) -> Result<Datum, ParseError> {
    scanner.enter()?;
    let datum = datum_here(scanner);
    scanner.depth -= 1;
    datum
}

fn datum_here(scanner: &mut Scanner<'_>) -> Result<Datum, ParseError> {
    match scanner.peek() {
        Some(b'"') => text(scanner).map(|text| Datum::Text(text.into())),
        Some(b'[') => {
            let mut items = Vec::new();
            members(scanner, b']', |scanner| {
                items.push(datum(scanner)?);
                Ok(())
            })?;
            Ok(Datum::List(items))
        }
        Some(b'{') => {
            let mut pairs = Vec::new();
            members(scanner, b'}', |scanner| {
                let name = name(scanner)?;
                pairs.push((Datum::Text(name.into()), datum(scanner)?));
                Ok(())
            })?;
            Ok(Datum::Map(pairs))
        }
        _ => scalar(scanner),
    }
}

/// Parses a bracketed, comma-separated sequence, calling `member` for each item.
fn members(
    scanner: &mut Scanner<'_>,
    close: u8,
    mut member: impl FnMut(&mut Scanner<'_>) -> Result<(), ParseError>,
) -> Result<(), ParseError> {
    scanner.at += 1;
    skip_space(scanner);
    if scanner.eat(close) {
        return Ok(());
    }
    loop {
        member(scanner)?;
        skip_space(scanner);
        if scanner.eat(close) {
            return Ok(());
        }
        if !scanner.eat(b',') {
            return Err(scanner.expected(&format!("a comma or {}", close as char)));
        }
        skip_space(scanner);
    }
}

fn scalar(scanner: &mut Scanner<'_>) -> Result<Datum, ParseError> {
    let start = scanner.at;
    let word = scanner.take_while(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'+' | b'.'));
    match word {
        b"null" => Ok(Datum::Nil),
        b"true" => Ok(Datum::Bool(true)),
        b"false" => Ok(Datum::Bool(false)),
        [b'0'..=b'9' | b'-', ..] => match parse_integer(word) {
            Some(number) => Ok(Datum::Int(number)),
            // JSON has a single number type, so 1.0 equals 1.
            None => match Decimal::parse(word).map(|number| number.to_string()) {
                Some(number) => Ok(match parse_integer(number.as_bytes()) {
                    Some(whole) => Datum::Int(whole),
                    None => Datum::Text(number.into()),
                }),
                None => Err(ParseError::new(start, format!("expected a number, found {}", text_of(word)))),
            },
        },
        _ => {
            scanner.at = start;
            Err(scanner.expected("a value"))
        }
    }
}

/// Parses a quoted string without escapes. Otherwise returns `None` and consumes nothing.
#[inline]
fn quoted<'a>(scanner: &mut Scanner<'a>) -> Option<&'a str> {
    let start = scanner.at;
    if scanner.eat(b'"') {
        let text = scanner.take_while(|byte| byte != b'"' && byte != b'\\' && byte != b'\n');
        if scanner.eat(b'"')
            && let Ok(text) = std::str::from_utf8(text)
        {
            return Some(text);
        }
    }
    scanner.at = start;
    None
}

/// Parses a quoted string, decoding escapes.
fn text<'a>(scanner: &mut Scanner<'a>) -> Result<Cow<'a, str>, ParseError> {
    if let Some(text) = quoted(scanner) {
        return Ok(Cow::Borrowed(text));
    }
    let start = scanner.at;
    scanner.at += 1;
    let mut text = Vec::new();
    loop {
        text.extend_from_slice(scanner.take_while(|byte| byte != b'"' && byte != b'\\' && byte != b'\n'));
        if scanner.eat(b'"') {
            let text = String::from_utf8(text).unwrap_or_else(|error| text_of(error.as_bytes()));
            return Ok(Cow::Owned(text));
        }
        let escaped = match (scanner.peek(), scanner.ahead(1)) {
            (Some(b'\\'), Some(escaped)) => escaped,
            _ => return Err(ParseError::new(start, "this string is not closed by a quote")),
        };
        scanner.at += 2;
        match escaped {
            b'n' => text.push(b'\n'),
            b't' => text.push(b'\t'),
            b'r' => text.push(b'\r'),
            b'b' => text.push(8),
            b'f' => text.push(12),
            b'u' => {
                let mut buffer = [0; 4];
                text.extend_from_slice(unicode(scanner)?.encode_utf8(&mut buffer).as_bytes());
            }
            b'"' | b'\\' | b'/' => text.push(escaped),
            _ => return Err(ParseError::new(scanner.at - 2, "there is no such escape in JSON")),
        }
    }
}
