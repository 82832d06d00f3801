//! Walks through JSON of any size with a window in memory.
//!
//! `serde_json` reads a slice several times as fast as a stream. The cursor therefore steps through the large lists and
//! objects itself, and gives `serde_json` each value within them.

use std::fmt::Display;
use std::io::Read;

use serde::de::{DeserializeSeed, IgnoredAny};
use serde_json::error::Category;

use crate::error::ImportError;

/// Least number of bytes that the window has ahead, which is the limit for a value that is not a container of spans.
const AHEAD: usize = 1 << 24;

const CUT_OFF: &str = "the JSON ends too early; the file is cut off";

pub(super) struct Cursor<'a> {
    file: &'a str,
    /// `None` at the end of the input.
    source: Option<&'a mut dyn Read>,
    window: Vec<u8>,
    at: usize,
    /// Zero-based line and column at which the window begins.
    origin: (usize, usize),
    /// Number of bytes before the window.
    passed: usize,
}

impl<'a> Cursor<'a> {
    pub(super) fn new(file: &'a str, source: &'a mut dyn Read) -> Cursor<'a> {
        Cursor { file, source: Some(source), window: Vec::new(), at: 0, origin: (0, 0), passed: 0 }
    }

    /// Skips white space and returns the next byte, or `None` at the end.
    #[inline]
    pub(super) fn peek(&mut self) -> Result<Option<u8>, ImportError> {
        loop {
            self.at += self.window[self.at..].iter().take_while(|byte| byte.is_ascii_whitespace()).count();
            if self.window.len() - self.at >= AHEAD || self.source.is_none() {
                return Ok(self.window.get(self.at).copied());
            }
            self.refill()?;
        }
    }

    #[cold]
    fn refill(&mut self) -> Result<(), ImportError> {
        self.origin = self.position(self.at);
        self.passed += self.at;
        self.window.drain(..std::mem::take(&mut self.at));
        let read = self.source.as_mut().map(|source| source.take(AHEAD as u64).read_to_end(&mut self.window));
        let damaged = |cause| {
            ImportError::in_file(
                self.file,
                format!("this file is cut off or damaged ({cause}); get it again"),
            )
        };
        if read.transpose().map_err(damaged)? != Some(AHEAD) {
            self.source = None;
        }
        Ok(())
    }

    pub(super) fn offset(&self) -> usize {
        self.passed + self.at
    }

    /// Moves to the line after the one that has the byte at `offset`, or after the window's first if that byte is gone.
    /// Returns false if there is no such line.
    pub(super) fn skip_line(&mut self, offset: usize) -> Result<bool, ImportError> {
        self.at = offset.saturating_sub(self.passed).min(self.window.len());
        let end = self.window[self.at..].iter().position(|byte| *byte == b'\n');
        self.at = end.map_or(self.window.len(), |end| self.at + end + 1);
        Ok(self.peek()?.is_some())
    }

    /// Skips `expected` if it is the next byte, and returns whether it was.
    pub(super) fn skip(&mut self, expected: u8) -> Result<bool, ImportError> {
        let is_next = self.peek()? == Some(expected);
        self.at += usize::from(is_next);
        Ok(is_next)
    }

    /// Returns whether another item comes before `close`, and skips the comma before it.
    pub(super) fn has_item(&mut self, close: u8, is_first: bool) -> Result<bool, ImportError> {
        if self.skip(close)? {
            return Ok(false);
        }
        match is_first || self.skip(b',')? {
            true => Ok(true),
            false => Err(self.expected(format!("`,` or `{}`", char::from(close)))),
        }
    }

    /// Reads the next value.
    pub(super) fn parse<T, S: for<'de> DeserializeSeed<'de, Value = T>>(
        &mut self,
        seed: S,
    ) -> Result<T, ImportError> {
        self.peek()?;
        let mut json = serde_json::Deserializer::from_slice(&self.window[self.at..]);
        let value = seed.deserialize(&mut json).map_err(|error| self.located(&error))?;
        self.at += json.into_iter::<IgnoredAny>().byte_offset();
        Ok(value)
    }

    pub(super) fn expected(&self, what: impl Display) -> ImportError {
        if self.at == self.window.len() { self.cut_off() } else { self.error(format!("expected {what}")) }
    }

    /// Returns an error at the cursor.
    pub(super) fn error(&self, reason: impl Display) -> ImportError {
        let (line, column) = self.position(self.at);
        ImportError::at(self.file, line + 1, format!("column {}: {reason}", column + 1))
    }

    fn cut_off(&self) -> ImportError {
        ImportError::at(self.file, self.position(self.window.len()).0 + 1, CUT_OFF)
    }

    fn located(&self, error: &serde_json::Error) -> ImportError {
        let (text, (line, column)) = (error.to_string(), self.position(self.at));
        let cause =
            match text.trim_end_matches(&format!(" at line {} column {}", error.line(), error.column())) {
                _ if error.classify() == Category::Eof && self.source.is_none() => return self.cut_off(),
                _ if error.classify() == Category::Eof => {
                    return self.error("this value is larger than 16 MB");
                }
                "invalid unicode code point" => "this is not UTF-8; save the file as UTF-8",
                cause => cause,
            };
        let column = error.column().max(1) + if error.line() <= 1 { column } else { 0 };
        ImportError::at(self.file, line + error.line().max(1), format!("column {column}: {cause}"))
    }

    /// Returns the zero-based line and column of an index in the window.
    fn position(&self, index: usize) -> (usize, usize) {
        let before = &self.window[..index];
        // Counting in bytes lets the compiler use vector instructions.
        let count =
            |part: &[u8]| part.iter().fold(0u8, |count, byte| count.wrapping_add(u8::from(*byte == b'\n')));
        let lines: usize = before.chunks(128).map(|part| usize::from(count(part))).sum();
        match lines {
            0 => (self.origin.0, self.origin.1 + index),
            _ => (self.origin.0 + lines, before.iter().rev().take_while(|byte| **byte != b'\n').count()),
        }
    }
}
