//! A streaming parser for the events of an EDN history: a sequence of maps, optionally inside vectors or lists.
//!
//! For speed on large files, it builds no syntax tree. Fields go directly into the event, and transaction steps
//! directly into [`MicroOp`]s.

use sim_core::{Key, MicroOp, Value};

use super::edn::{datum, eat_word, is_word, namespace, number, skip_space, value};
use super::edn_fast_path::parse_register_event;
use super::scan::{DEPTH_MAX, PackedLiteral, ParseError, Scanner, text_of};
use super::typo::check_word;
use super::value::Datum;
use crate::histories::calls::{Function, Payload};
use crate::histories::event::{Event, Field, KeyField, Kind, Process};
use crate::histories::keys::KeyTable;
use crate::histories::pairing::HistoryBuilder;

/// Parses all events of an EDN file and passes them to `assembly`.
pub(crate) fn read_events(bytes: &[u8], assembly: &mut HistoryBuilder) -> Result<(), ParseError> {
    let mut scanner = Scanner::new(bytes);
    let mut open: Vec<u8> = Vec::new();
    loop {
        skip_space(&mut scanner)?;
        match scanner.peek() {
            None if open.is_empty() => return Ok(()),
            None => return Err(scanner.expected("the end of the vector of events")),
            Some(b'{') => {
                if let Some((event, length)) = parse_register_event(bytes, scanner.at) {
                    scanner.at += length;
                    if !assembly.try_fast_path(event) {
                        assembly.event(&mut event.into_event())?;
                    }
                    continue;
                }
                let mut event = Event::at(scanner.at);
                parse_event(&mut event, &mut scanner, &mut assembly.keys)?;
                assembly.event(&mut event)?;
            }
            Some(b'[') if open.len() < DEPTH_MAX => {
                open.push(b']');
                scanner.at += 1;
            }
            Some(b'(') if open.len() < DEPTH_MAX => {
                open.push(b')');
                scanner.at += 1;
            }
            Some(byte) if open.last() == Some(&byte) => {
                open.pop();
                scanner.at += 1;
            }
            // Skip a namespace prefix, as in `#:jepsen{…}`. The map that follows is the event.
            Some(b'#') if scanner.ahead(1) == Some(b':') => drop(namespace(&mut scanner)?),
            // Skip a record tag, as in `#jepsen.history.Op{…}`. The map that follows is the event.
            Some(b'#') if scanner.ahead(1).is_some_and(|byte| byte.is_ascii_alphabetic()) => {
                scanner.take_while(is_word);
            }
            Some(_) => return Err(scanner.expected("a map {…} with an event")),
        }
    }
}

/// Parses the map at the scanner's position into `event`.
#[inline]
fn parse_event(event: &mut Event, scanner: &mut Scanner<'_>, keys: &mut KeyTable) -> Result<(), ParseError> {
    scanner.at += 1;
    loop {
        skip_space(scanner)?;
        let start = scanner.at;
        if !scanner.eat(b':') {
            return match scanner.eat(b'}') {
                true => Ok(()),
                false => Err(scanner.expected("a keyword such as :process, or the map's end }")),
            };
        }
        let field = field(scanner);
        skip_space(scanner)?;
        match field {
            Some(Field::Value) => event.payload = payload(scanner, keys)?,
            Some(field) if try_fast_field(event, field, scanner, keys) => {}
            Some(field) => {
                let value = datum(scanner)?;
                event.set(field, value, keys).map_err(|reason| ParseError::new(start, reason))?;
            }
            None => {
                let name = Scanner::new(&scanner.bytes[start + 1..]).take_while(is_word);
                check_word(name, start + 1)?;
                let value = datum(scanner)?;
                if let Some(unread) = &mut keys.unread {
                    unread.observe(&text_of(name), &value);
                }
            }
        }
    }
}

/// Parses a field's keyword after its colon. Returns `None` for an unknown field.
#[inline]
fn field(scanner: &mut Scanner<'_>) -> Option<Field> {
    const USUAL: [(PackedLiteral, Field); 7] = [
        (PackedLiteral::new(b"process "), Field::Process),
        (PackedLiteral::new(b"type "), Field::Type),
        (PackedLiteral::new(b"f "), Field::Function),
        (PackedLiteral::new(b"value "), Field::Value),
        (PackedLiteral::new(b"time "), Field::Time),
        (PackedLiteral::new(b"index "), Field::Index),
        (PackedLiteral::new(b"key "), Field::Key),
    ];
    match match_prefix(scanner.peek_u64(), &USUAL) {
        Some((length, field)) => {
            scanner.at += length;
            Some(field)
        }
        // In a namespaced map, `:_/f` means plain `:f`.
        None => {
            let name = scanner.take_while(is_word);
            Field::named(name.strip_prefix(b"_/").unwrap_or(name))
        }
    }
}

/// Finds the literal in `texts` with which the eight bytes packed in `eight` start. Returns the literal's length and
/// its associated value.
#[inline(always)]
fn match_prefix<T: Copy, const COUNT: usize>(
    eight: u64,
    texts: &[(PackedLiteral, T); COUNT],
) -> Option<(usize, T)> {
    texts.iter().find(|(text, _)| text.is_prefix_of(eight)).map(|(text, meaning)| (text.length, *meaning))
}

/// Fast path: parses a field's value into `event` if the value has its usual form. Otherwise returns `false` and
/// consumes nothing.
#[inline]
fn try_fast_field(event: &mut Event, field: Field, scanner: &mut Scanner<'_>, keys: &mut KeyTable) -> bool {
    match field {
        Field::Type => {
            const KINDS: [(PackedLiteral, Kind); 4] = [
                (PackedLiteral::new(b":invoke"), Kind::Invoke),
                (PackedLiteral::new(b":ok"), Kind::Ok),
                (PackedLiteral::new(b":fail"), Kind::Fail),
                (PackedLiteral::new(b":info"), Kind::Info),
            ];
            let Some(kind) = keyword(scanner, &KINDS) else { return false };
            event.kind = Some(kind);
        }
        Field::Process => {
            let start = scanner.at;
            let process = number(scanner).and_then(|number| u32::try_from(number).ok());
            let Some(process) = process else {
                scanner.at = start;
                return false;
            };
            event.process = Process::Client(process);
        }
        Field::Function => {
            const FUNCTIONS: [(PackedLiteral, u8); 4] = [
                (PackedLiteral::new(b":read"), 0),
                (PackedLiteral::new(b":write"), 1),
                (PackedLiteral::new(b":cas"), 2),
                (PackedLiteral::new(b":txn"), 3),
            ];
            event.function = match keyword(scanner, &FUNCTIONS) {
                Some(0) => Some(Function::Read),
                Some(1) => Some(Function::Write),
                Some(2) => Some(Function::Cas),
                Some(_) => Some(Function::Txn),
                None => match function(scanner) {
                    None => return false,
                    known => known,
                },
            };
        }
        Field::Key => {
            let Some(key) = quoted(scanner) else { return false };
            (event.key, event.key_from) = (KeyField::By(keys.named(key)), None);
        }
        Field::Time | Field::Index | Field::Attempts => {
            let start = scanner.at;
            let count = number(scanner).and_then(|number| u64::try_from(number).ok());
            match (field, count) {
                (Field::Time, Some(_)) => event.time = count,
                (Field::Index, Some(_)) => event.index = count,
                (_, Some(attempts)) if u32::try_from(attempts).is_ok() => event.attempts = attempts as u32,
                _ => {
                    scanner.at = start;
                    return false;
                }
            }
        }
        _ => return false,
    }
    true
}

/// If the next keyword is in `words`, consumes it and returns the value paired with it.
#[inline(always)]
fn keyword<T: Copy, const COUNT: usize>(
    scanner: &mut Scanner<'_>,
    words: &[(PackedLiteral, T); COUNT],
) -> Option<T> {
    let (length, meaning) = match_prefix(scanner.peek_u64(), words)?;
    if scanner.ahead(length).is_some_and(is_word) {
        return None;
    }
    scanner.at += length;
    Some(meaning)
}

/// Parses a known function keyword. Otherwise returns `None` and consumes nothing.
fn function(scanner: &mut Scanner<'_>) -> Option<Function> {
    let start = scanner.at;
    if !scanner.eat(b':') {
        return None;
    }
    let known = Function::known(scanner.take_while(is_word));
    if known.is_none() {
        scanner.at = start;
    }
    known
}

/// Parses a quoted string without escapes. Otherwise returns `None` and consumes nothing.
#[inline]
fn quoted<'a>(scanner: &mut Scanner<'a>) -> Option<&'a str> {
    let start = scanner.at;
    if scanner.eat(b'"') {
        let text = scanner.take_while(|byte| byte != b'"' && byte != b'\\');
        if scanner.eat(b'"')
            && let Ok(text) = std::str::from_utf8(text)
        {
            return Some(text);
        }
    }
    scanner.at = start;
    None
}

/// Parses the `:value` field.
#[inline]
pub(crate) fn payload(scanner: &mut Scanner<'_>, keys: &mut KeyTable) -> Result<Payload, ParseError> {
    if eat_word(scanner, b"nil") {
        return Ok(Payload::Plain(Datum::Nil));
    }
    if let Some((first, second)) = pair(scanner) {
        return Ok(Payload::Pair(first, second));
    }
    Ok(match steps(scanner, keys)? {
        Some(steps) => Payload::Steps(steps),
        None => Payload::Plain(datum(scanner)?),
    })
}

/// Parses a pair of integers such as `[1 2]`. Otherwise returns `None` and consumes nothing.
#[inline]
fn pair(scanner: &mut Scanner<'_>) -> Option<(i64, i64)> {
    let start = scanner.at;
    if !matches!((scanner.peek(), scanner.ahead(1)), (Some(b'['), Some(b'0'..=b'9' | b'-'))) {
        return None;
    }
    scanner.at += 1;
    if let Some(first) = number(scanner)
        && scanner.eat(b' ')
        && let Some(second) = number(scanner)
        && scanner.eat(b']')
    {
        return Some((first, second));
    }
    scanner.at = start;
    None
}

/// Parses transaction steps: a list of lists that each start with a keyword. Returns `None` and consumes nothing if the
/// input has another form.
fn steps(scanner: &mut Scanner<'_>, keys: &mut KeyTable) -> Result<Option<Vec<MicroOp>>, ParseError> {
    let start = scanner.at;
    let Some(close) = open_bracket(scanner) else { return Ok(None) };
    let mut found = Vec::new();
    loop {
        skip_space(scanner)?;
        if scanner.eat(close) {
            break;
        }
        let Some(step_close) = open_bracket(scanner) else { break };
        skip_space(scanner)?;
        if scanner.peek() != Some(b':') {
            break;
        }
        let eight = scanner.peek_u64();
        if found.is_empty()
            && (PackedLiteral::new(b":send").is_prefix_of(eight)
                || PackedLiteral::new(b":poll").is_prefix_of(eight))
        {
            break;
        }
        found.push(step(scanner, step_close, keys)?);
    }
    // The list is empty or does not hold steps. Rewind, so that it is parsed as a generic value.
    if found.is_empty() || scanner.bytes[scanner.at - 1] != close {
        scanner.at = start;
        return Ok(None);
    }
    Ok(Some(found))
}

/// Consumes an opening bracket and returns the matching closing bracket.
fn open_bracket(scanner: &mut Scanner<'_>) -> Option<u8> {
    let close = match scanner.peek()? {
        b'[' => b']',
        b'(' => b')',
        _ => return None,
    };
    scanner.at += 1;
    Some(close)
}

/// Parses one step after its opening bracket, such as `:append 3 1]`.
fn step(scanner: &mut Scanner<'_>, close: u8, keys: &mut KeyTable) -> Result<MicroOp, ParseError> {
    let start = scanner.at;
    scanner.at += 1;
    let name = scanner.take_while(is_word);
    skip_space(scanner)?;
    let key = step_key(scanner, keys)?;
    skip_space(scanner)?;
    let value = if scanner.peek() == Some(close) { None } else { Some(value(scanner)?) };
    skip_space(scanner)?;
    if !scanner.eat(close) {
        return Err(scanner.expected("the end of the step [:f key value]"));
    }
    let lacks_value = value.is_none();
    MicroOp::named(name, key, value).ok_or_else(|| {
        let called = String::from_utf8_lossy(name);
        let is_known = lacks_value && MicroOp::named(name, key, Some(Value::Nil)).is_some();
        let reason = match is_known {
            true => format!("this :{called} has no value; expected a step [:{called} key value]"),
            false => format!("no step is called :{called}; there are :r, :w, :append"),
        };
        ParseError::new(start, reason)
    })
}

fn step_key(scanner: &mut Scanner<'_>, keys: &mut KeyTable) -> Result<Key, ParseError> {
    let start = scanner.at;
    if scanner.peek() == Some(b':') {
        scanner.at += 1;
        let name = scanner.take_while(is_word);
        check_word(name, start + 1)?;
        return match std::str::from_utf8(name) {
            Ok(name) => Ok(keys.named(name)),
            Err(_) => Ok(keys.named(&text_of(name))),
        };
    }
    if let Some(key) = quoted(scanner) {
        return Ok(keys.named(key));
    }
    let key = datum(scanner)?;
    key.key(keys).ok_or_else(|| ParseError::new(start, "expected a key: a number, a keyword or a string"))
}

/// Construction of a transaction step from its name in a history file.
trait FromStepName: Sized {
    fn named(name: &[u8], key: Key, value: Option<Value>) -> Option<Self>;
}

impl FromStepName for MicroOp {
    fn named(name: &[u8], key: Key, value: Option<Value>) -> Option<MicroOp> {
        match name {
            b"append" => Some(MicroOp::Append(key, value?)),
            b"w" | b"write" => Some(MicroOp::Write(key, value?)),
            // As in Elle, `[:r x]` and `[:r x nil]` both mean that the key was empty.
            b"r" => Some(MicroOp::Read(key, Some(value.unwrap_or_default()))),
            // In Knossos' multi-register, a read of nil has an unknown result. The dialect decides that later.
            b"read" => Some(MicroOp::Read(key, value.filter(|value| *value != Value::Nil))),
            _ => None,
        }
    }
}
