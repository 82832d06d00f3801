//! A byte-level parser for EDN values.
//!
//! It covers the subset that histories use. It also accepts tags, characters, ratios and values discarded with `#_`.

use sim_core::Value;

use super::decimal::Decimal;
use super::scan::{ParseError, Scanner, parse_integer, text_of};
use super::typo::{SINGLE_QUOTES, check_word};
use super::value::Datum;

/// Parses a single EDN value, such as the argument of `--initial`.
///
/// # Errors
/// A message that describes the syntax error.
pub fn read_value(text: &str) -> Result<Value, String> {
    let mut scanner = Scanner::new(text.as_bytes());
    skip_space(&mut scanner).map_err(|fault| fault.reason)?;
    let datum = datum(&mut scanner).map_err(|fault| fault.reason)?;
    skip_space(&mut scanner).map_err(|fault| fault.reason)?;
    if scanner.peek().is_some() {
        return Err(scanner.expected("nothing after the value").reason);
    }
    Ok(datum.into_value())
}

/// Parses one value directly into a history `Value`.
#[inline]
pub(crate) fn value(scanner: &mut Scanner<'_>) -> Result<Value, ParseError> {
    if let Some(number) = number(scanner) {
        return Ok(Value::Int(number));
    }
    match scanner.peek() {
        Some(b'[') => {
            scanner.enter()?;
            if let Some(items) = scanner.integer_list(b' ', number) {
                scanner.depth -= 1;
                return Ok(Value::List(items));
            }
            scanner.at += 1;
            let mut items = Vec::new();
            loop {
                skip_space(scanner)?;
                if scanner.eat(b']') {
                    scanner.depth -= 1;
                    return Ok(Value::List(items));
                }
                items.push(value(scanner)?);
            }
        }
        Some(b'"') => string(scanner).map(Value::Text),
        _ => Ok(datum(scanner)?.into_value()),
    }
}

/// Parses an integer of up to 18 digits. Consumes nothing if there is none.
#[inline]
pub(crate) fn number(scanner: &mut Scanner<'_>) -> Option<i64> {
    let rest = &scanner.bytes[scanner.at..];
    let (sign, digits) = match rest {
        [b'-', digits @ ..] => (1, digits),
        digits => (0, digits),
    };
    let mut number: u64 = 0;
    let mut length = 0;
    let end = loop {
        match digits.get(length) {
            Some(digit @ b'0'..=b'9') => {
                number = number.wrapping_mul(10).wrapping_add(u64::from(digit - b'0'))
            }
            other => break other,
        }
        length += 1;
    };
    if length == 0 || length > 18 || end.is_some_and(|&byte| is_word(byte)) {
        return None;
    }
    scanner.at += sign + length;
    // Eighteen digits always fit in an `i64`.
    let number = number as i64;
    Some(if sign == 1 { -number } else { number })
}

/// Consumes `word` if it is the next whole token, and returns whether it was.
#[inline]
pub(crate) fn eat_word<const LENGTH: usize>(scanner: &mut Scanner<'_>, word: &[u8; LENGTH]) -> bool {
    let rest = &scanner.bytes[scanner.at..];
    let here = rest.first_chunk() == Some(word) && !rest.get(LENGTH).is_some_and(|&byte| is_word(byte));
    scanner.at += if here { LENGTH } else { 0 };
    here
}

/// Parses one value of any kind.
pub(crate) fn datum(scanner: &mut Scanner<'_>) -> Result<Datum, ParseError> {
    if let Some(number) = number(scanner) {
        return Ok(Datum::Int(number));
    }
    scanner.enter()?;
    let datum = datum_here(scanner);
    scanner.depth -= 1;
    datum
}

fn datum_here(scanner: &mut Scanner<'_>) -> Result<Datum, ParseError> {
    match scanner.peek() {
        None => Err(scanner.expected("a value")),
        Some(b'"') => string(scanner).map(Datum::Text),
        Some(b'[') => list(scanner, b']').map(Datum::List),
        Some(b'(') => list(scanner, b')').map(Datum::List),
        Some(b'{') => map(scanner),
        Some(b'#') => dispatch(scanner),
        Some(b'\\') => {
            scanner.at += 1;
            let start = scanner.at;
            scanner.at = (start + 1).min(scanner.bytes.len());
            scanner.take_while(is_word);
            Ok(Datum::Text(text_of(&scanner.bytes[start..scanner.at]).into()))
        }
        Some(b'\'') => {
            let start = scanner.at;
            scanner.at += 1;
            let quoted = datum(scanner)?;
            // A Clojure quote has only a leading `'`. A trailing quote suggests a single-quoted string, which EDN
            // lacks.
            match scanner.bytes[scanner.at - 1] {
                b'\'' => Err(ParseError::new(start, SINGLE_QUOTES)),
                _ => Ok(quoted),
            }
        }
        Some(b':') => {
            scanner.at += 1;
            let name = scanner.take_while(is_word);
            check_word(name, scanner.at - name.len())?;
            Ok(Datum::Word(text_of(name).into()))
        }
        Some(_) => word(scanner),
    }
}

/// Parses a number, `nil`, `true`, `false`, or any other bare word.
fn word(scanner: &mut Scanner<'_>) -> Result<Datum, ParseError> {
    let word = scanner.take_while(is_word);
    check_word(word, scanner.at - word.len())?;
    match word {
        b"" => Err(scanner.expected("a value")),
        b"nil" => Ok(Datum::Nil),
        b"true" => Ok(Datum::Bool(true)),
        b"false" => Ok(Datum::Bool(false)),
        [b'0'..=b'9' | b'-' | b'+', ..] => {
            let digits = word.strip_suffix(b"N").unwrap_or(word);
            match parse_integer(digits) {
                Some(number) => Ok(Datum::Int(number)),
                None => Ok(Datum::Word(other_number(digits).unwrap_or_else(|| text_of(word)).into())),
            }
        }
        _ => Ok(Datum::Word(text_of(word).into())),
    }
}

/// Returns the canonical text of a fractional or oversized number. Keeps `1.0` distinct from `1`, as EDN does.
fn other_number(digits: &[u8]) -> Option<String> {
    let digits = digits.strip_suffix(b"M").unwrap_or(digits);
    let text = Decimal::parse(digits)?.to_string();
    let inexact = digits.iter().any(|byte| matches!(byte, b'.' | b'e' | b'E'));
    let whole = !text.contains(['.', 'e']);
    Some(if inexact && whole { format!("{text}.0") } else { text })
}

/// Parses a form that starts with `#`, such as a set, a namespaced map or a tagged value.
fn dispatch(scanner: &mut Scanner<'_>) -> Result<Datum, ParseError> {
    scanner.at += 1;
    match scanner.peek() {
        Some(b'{') => list(scanner, b'}').map(Datum::Set),
        Some(b'[') => list(scanner, b']').map(Datum::List),
        Some(b'#') => {
            scanner.at += 1;
            word(scanner)
        }
        Some(b':') => {
            scanner.at -= 1;
            let namespace = namespace(scanner)?;
            Ok(qualified(map(scanner)?, &namespace))
        }
        Some(_) => {
            scanner.take_while(is_word);
            skip_space(scanner)?;
            datum(scanner)
        }
        None => Err(scanner.expected("a set or a tagged value")),
    }
}

/// Parses the `#:name` prefix of a namespaced map, stopping at the opening brace.
pub(crate) fn namespace(scanner: &mut Scanner<'_>) -> Result<String, ParseError> {
    let start = scanner.at;
    scanner.at += 2;
    let name = scanner.take_while(is_word);
    if name.is_empty() || name.contains(&b':') || name.contains(&b'/') {
        scanner.at = start;
        return Err(scanner.expected("a namespace and a map, such as #:jepsen{…}"));
    }
    skip_space(scanner)?;
    match scanner.peek() {
        Some(b'{') => Ok(text_of(name)),
        _ => Err(scanner.expected(&format!("the map {{…}} of the namespace #:{}", text_of(name)))),
    }
}

/// Applies a namespace to a map's unqualified keys: `#:a{:x 1, :_/y 2}` is `{:a/x 1, :y 2}`.
fn qualified(map: Datum, namespace: &str) -> Datum {
    let Datum::Map(mut pairs) = map else { return map };
    for (key, _) in &mut pairs {
        let Datum::Word(name) = key else { continue };
        if let Some(bare) = name.strip_prefix("_/") {
            *name = bare.into();
        } else if !name.contains('/') && Decimal::parse(name.as_bytes()).is_none() {
            *name = format!("{namespace}/{name}").into();
        }
    }
    Datum::Map(pairs)
}

fn list(scanner: &mut Scanner<'_>, close: u8) -> Result<Vec<Datum>, ParseError> {
    let start = scanner.at;
    scanner.at += 1;
    let mut items = Vec::new();
    loop {
        skip_space(scanner)?;
        if scanner.eat(close) {
            return Ok(items);
        }
        if scanner.peek().is_none() {
            return Err(ParseError::new(start, format!("this list is not closed by {}", close as char)));
        }
        items.push(datum(scanner)?);
    }
}

fn map(scanner: &mut Scanner<'_>) -> Result<Datum, ParseError> {
    let start = scanner.at;
    let mut items = list(scanner, b'}')?.into_iter();
    let mut pairs = Vec::new();
    while let Some(key) = items.next() {
        let Some(value) = items.next() else {
            return Err(ParseError::new(start, "this map has a key without a value"));
        };
        pairs.push((key, value));
    }
    Ok(Datum::Map(pairs))
}

/// Parses a quoted string.
pub(crate) fn string(scanner: &mut Scanner<'_>) -> Result<Box<str>, ParseError> {
    let start = scanner.at;
    scanner.at += 1;
    let plain = scanner.take_while(|byte| byte != b'"' && byte != b'\\');
    if scanner.eat(b'"') {
        return Ok(std::str::from_utf8(plain).map_or_else(|_| text_of(plain).into(), Into::into));
    }
    let mut text = plain.to_vec();
    loop {
        text.extend_from_slice(scanner.take_while(|byte| byte != b'"' && byte != b'\\'));
        if scanner.eat(b'"') {
            return Ok(String::from_utf8(text).unwrap_or_else(|error| text_of(error.as_bytes())).into());
        }
        scanner.at += 1;
        let escaped =
            scanner.peek().ok_or_else(|| ParseError::new(start, "this string is not closed by a quote"))?;
        scanner.at += 1;
        match escaped {
            b'n' => text.push(b'\n'),
            b't' => text.push(b'\t'),
            b'r' => text.push(b'\r'),
            b'u' => {
                let mut buffer = [0; 4];
                let code = unicode(scanner)?;
                text.extend_from_slice(code.encode_utf8(&mut buffer).as_bytes());
            }
            other => text.push(other),
        }
    }
}

/// Parses the four hexadecimal digits of a `\u` escape, and the next escape if they form a surrogate pair.
pub(crate) fn unicode(scanner: &mut Scanner<'_>) -> Result<char, ParseError> {
    let first = hex(scanner)?;
    if (0xD800..0xDC00).contains(&first) && scanner.peek() == Some(b'\\') && scanner.ahead(1) == Some(b'u') {
        scanner.at += 2;
        let second = hex(scanner)?;
        let code = 0x10000 + ((first - 0xD800) << 10) + (second.wrapping_sub(0xDC00) & 0x3FF);
        return Ok(char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER));
    }
    Ok(char::from_u32(first).unwrap_or(char::REPLACEMENT_CHARACTER))
}

fn hex(scanner: &mut Scanner<'_>) -> Result<u32, ParseError> {
    let mut code = 0;
    for _ in 0..4 {
        let digit = scanner.peek().and_then(|byte| (byte as char).to_digit(16));
        let Some(digit) = digit else { return Err(scanner.expected("four hexadecimal digits")) };
        code = code * 16 + digit;
        scanner.at += 1;
    }
    Ok(code)
}

/// Skips whitespace, commas, comments and discarded values.
#[inline]
pub(crate) fn skip_space(scanner: &mut Scanner<'_>) -> Result<(), ParseError> {
    loop {
        match scanner.peek() {
            Some(b' ' | b'\t' | b'\n' | b'\r' | b',' | 0x0c) => scanner.at += 1,
            Some(b';' | b'#') => match skip_comment(scanner)? {
                true => {}
                false => return Ok(()),
            },
            _ => return Ok(()),
        }
    }
}

/// Skips one comment or discarded value, and returns whether there was one.
#[cold]
fn skip_comment(scanner: &mut Scanner<'_>) -> Result<bool, ParseError> {
    match (scanner.peek(), scanner.ahead(1)) {
        (Some(b'#'), Some(b'_')) => {
            scanner.at += 2;
            discard(scanner)?;
        }
        (Some(b';'), _) | (Some(b'#'), Some(b'!')) => drop(scanner.take_while(|byte| byte != b'\n')),
        _ => return Ok(false),
    }
    Ok(true)
}

/// Skips the value after `#_`. Stacked discards (`#_ #_`) are rejected, because histories do not need them.
fn discard(scanner: &mut Scanner<'_>) -> Result<(), ParseError> {
    while matches!(scanner.peek(), Some(b' ' | b'\t' | b'\n' | b'\r' | b',')) {
        scanner.at += 1;
    }
    if scanner.peek() == Some(b'#') && scanner.ahead(1) == Some(b'_') {
        return Err(ParseError::new(scanner.at, "stacked discards (#_ #_) are not supported"));
    }
    datum(scanner).map(drop)
}

/// Returns whether a byte can be part of a keyword, symbol or number.
#[inline]
pub(crate) fn is_word(byte: u8) -> bool {
    WORD[usize::from(byte)]
}

/// Lookup table for `is_word`, indexed by byte.
static WORD: [bool; 256] = {
    let mut word = [true; 256];
    let others = b" \t\n\r,\x0c\";()[]{}\\";
    let mut index = 0;
    while index < others.len() {
        word[others[index] as usize] = false;
        index += 1;
    }
    word
};
