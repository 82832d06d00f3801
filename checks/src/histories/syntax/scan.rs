//! A byte scanner and error type shared by the history parsers.
//!
//! The scanner does not count lines. An error stores its byte offset, and the line is computed when the error is
//! reported.

use sim_core::Value;

/// A parse error with its byte offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ParseError {
    pub(crate) at: usize,
    pub(crate) reason: String,
}

/// A cursor over a file's bytes.
#[derive(Clone, Debug)]
pub(crate) struct Scanner<'a> {
    pub(crate) bytes: &'a [u8],
    pub(crate) at: usize,
    /// The current nesting depth.
    pub(crate) depth: usize,
    /// Scratch buffer for an integer list whose length is not known yet.
    numbers: Vec<i64>,
}

/// Maximum nesting depth of lists and maps.
pub(crate) const DEPTH_MAX: usize = 64;

impl ParseError {
    pub(crate) fn new(at: usize, reason: impl Into<String>) -> ParseError {
        ParseError { at, reason: reason.into() }
    }
}

impl<'a> Scanner<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Scanner<'a> {
        Scanner { bytes, at: 0, depth: 0, numbers: Vec::new() }
    }

    /// Increments the nesting depth, or fails at the limit. The caller must decrement `depth` afterwards.
    pub(crate) fn enter(&mut self) -> Result<(), ParseError> {
        if self.depth >= DEPTH_MAX {
            return Err(ParseError::new(self.at, "nested deeper than a history can be"));
        }
        self.depth += 1;
        Ok(())
    }

    /// Returns the next byte without consuming it.
    #[inline]
    pub(crate) fn peek(&self) -> Option<u8> {
        self.bytes.get(self.at).copied()
    }

    /// Returns the byte at the given distance ahead without consuming anything.
    #[inline]
    pub(crate) fn ahead(&self, distance: usize) -> Option<u8> {
        self.bytes.get(self.at.checked_add(distance)?).copied()
    }

    /// Returns the next eight bytes as a little-endian word, padded with zeros at the end of the input.
    #[inline]
    pub(crate) fn peek_u64(&self) -> u64 {
        let rest = &self.bytes[self.at..];
        match rest.first_chunk() {
            Some(eight) => u64::from_le_bytes(*eight),
            None => rest.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte)),
        }
    }

    /// Consumes the next byte if it equals `byte`, and returns whether it did.
    #[inline]
    pub(crate) fn eat(&mut self, byte: u8) -> bool {
        let here = self.peek() == Some(byte);
        self.at += usize::from(here);
        here
    }

    /// Consumes and returns bytes while they satisfy `wanted`.
    #[inline]
    pub(crate) fn take_while(&mut self, wanted: impl Fn(u8) -> bool) -> &'a [u8] {
        let rest = &self.bytes[self.at..];
        let length = rest.iter().position(|&byte| !wanted(byte)).unwrap_or(rest.len());
        self.at += length;
        &rest[..length]
    }

    /// Fast path: parses a list of integers, each separated from the next by exactly one `gap` byte. Consumes nothing
    /// if the input has another form.
    ///
    /// The result has no spare capacity, because allocation dominates the cost of reading a large history.
    #[inline]
    pub(crate) fn integer_list(
        &mut self,
        gap: u8,
        number: impl Fn(&mut Scanner<'a>) -> Option<i64>,
    ) -> Option<Vec<Value>> {
        let start = self.at;
        if !self.eat(b'[') {
            return None;
        }
        self.numbers.clear();
        while let Some(found) = number(self) {
            self.numbers.push(found);
            if !self.eat(gap) {
                break;
            }
        }
        if self.bytes[self.at - 1] != gap && self.eat(b']') {
            return Some(self.numbers.iter().copied().map(Value::Int).collect::<Vec<_>>());
        }
        self.at = start;
        None
    }

    /// Returns a short excerpt of the upcoming input for an error message.
    pub(crate) fn excerpt(&self) -> String {
        if self.at >= self.bytes.len() {
            return "the end of the file, as if its last line were cut off".to_owned();
        }
        let rest = &self.bytes[self.at..self.bytes.len().min(self.at + 24)];
        let line = rest.split(|&byte| byte == b'\n').next().unwrap_or(rest);
        if line.is_empty() {
            "the end of the line".to_owned()
        } else {
            format!("\"{}\"", String::from_utf8_lossy(line))
        }
    }

    /// Returns an "expected …, found …" error at the current position.
    pub(crate) fn expected(&self, what: &str) -> ParseError {
        ParseError::new(self.at, format!("expected {what}, found {}", self.excerpt()))
    }
}

/// A literal of up to eight bytes, packed for fast comparison with [`Scanner::peek_u64`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct PackedLiteral {
    word: u64,
    mask: u64,
    pub(crate) length: usize,
}

impl PackedLiteral {
    pub(crate) const fn new(text: &[u8]) -> PackedLiteral {
        let (mut word, mut mask, mut at) = (0, 0, text.len());
        while at > 0 {
            at -= 1;
            word = word << 8 | text[at] as u64;
            mask = mask << 8 | 0xff;
        }
        PackedLiteral { word, mask, length: text.len() }
    }

    /// Returns whether the eight packed bytes start with this literal.
    #[inline]
    pub(crate) const fn is_prefix_of(self, eight: u64) -> bool {
        eight & self.mask == self.word
    }
}

/// Parses a signed integer. Returns `None` if the text is not an integer or overflows.
#[inline]
pub(crate) fn parse_integer(text: &[u8]) -> Option<i64> {
    let (negative, digits) = match text {
        [b'-', digits @ ..] => (true, digits),
        [b'+', digits @ ..] => (false, digits),
        digits => (false, digits),
    };
    if digits.is_empty() {
        return None;
    }
    let mut number: i64 = 0;
    for &digit in digits {
        if !digit.is_ascii_digit() {
            return None;
        }
        let digit = i64::from(digit - b'0');
        number = number.checked_mul(10)?;
        number = if negative { number.checked_sub(digit)? } else { number.checked_add(digit)? };
    }
    Some(number)
}

/// Decodes bytes as UTF-8, replacing invalid sequences.
pub(crate) fn text_of(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
