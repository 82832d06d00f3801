//! Recursive-descent parser from RON text to a syntax tree. Rejects ambiguous input: duplicate fields or keys, and
//! named fields mixed with positional values.

use crate::syntax::error::ParseError;
use crate::syntax::foreign_syntax;
use crate::syntax::tree::{Kind, Name, Node, SourceSpan};

/// Maximum nesting depth. Deeper input is rejected to avoid a stack overflow.
pub(super) const DEPTH_MAX: usize = 64;

type Parsed<T> = Result<T, ParseError>;

/// Parses a complete document.
pub(crate) fn document(text: &str, source: u32) -> Parsed<Node> {
    let mut parser = Parser { text, at: 0, source, depth: 0, last_text: None };
    parser.extensions()?;
    let root = parser.value()?;
    parser.skip_whitespace()?;
    if parser.at < text.len() {
        return Err(parser.unexpected("the end of the text").help("the value before this is complete"));
    }
    Ok(root)
}

/// Parses a single value that extends from byte offset `start` to the end of `text`.
pub(crate) fn value_from(text: &str, source: u32, start: usize) -> Parsed<Node> {
    let mut parser = Parser { text, at: start, source, depth: 0, last_text: None };
    let value = parser.value()?;
    parser.skip_whitespace()?;
    if parser.at < text.len() { Err(parser.unexpected("the end of the value")) } else { Ok(value) }
}

/// Classifies text without quotes as a word, a number or a quantity, if all of it is one, and else as a string.
pub(super) fn bare(text: &str) -> Kind {
    let is_token = !text.starts_with(['(', '[', '{', '"', '\'']);
    let token = is_token.then(|| value_from(text, 0, 0).ok()).flatten();
    token.filter(|node| node.scalar() == Some(text)).map_or_else(|| Kind::Text(text.into()), |node| node.kind)
}

pub(super) fn duplicate_error(
    text: &str,
    what: &str,
    name: &str,
    second: SourceSpan,
    first: SourceSpan,
) -> ParseError {
    let line = text[..first.start].matches('\n').count() + 1;
    let problem = ParseError::new(format!("{what} {name} is given twice")).at(second);
    problem.help(format!("the first is in line {line}; keep one"))
}

struct Parser<'a> {
    text: &'a str,
    at: usize,
    source: u32,
    depth: usize,
    /// Span of the most recent string. An error right after it suggests a missing or mistyped closing quote.
    last_text: Option<SourceSpan>,
}

fn is_word_start(c: char) -> bool {
    c.is_alphabetic() || c == '_'
}

fn is_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

impl<'a> Parser<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }
    fn peek(&self) -> Option<char> {
        self.rest().chars().next()
    }
    fn span_from(&self, start: usize) -> SourceSpan {
        SourceSpan { source: self.source, start, end: self.at }
    }
    fn here(&self) -> SourceSpan {
        let width = self.peek().map_or(0, char::len_utf8);
        SourceSpan { source: self.source, start: self.at, end: self.at + width }
    }

    /// Builds an "expected X, found Y" error at the current position, with a hint for common mistakes.
    fn unexpected(&self, expected: &str) -> ParseError {
        let found = match self.peek() {
            None => "the end of the text".to_string(),
            Some(_) => {
                let word: String = self.rest().chars().take_while(|c| is_word(*c)).take(40).collect();
                let shown = if word.is_empty() { self.rest().chars().take(1).collect() } else { word };
                format!("`{shown}`")
            }
        };
        let problem = ParseError::new(format!("expected {expected}, found {found}")).at(self.here());
        if let Some(help) = foreign_syntax::hint(self.rest()) {
            return problem.help(help);
        }
        let Some(span) = self.last_text.filter(|span| span.end <= self.at) else { return problem };
        let (string, gap) = (&self.text[span.start..span.end], &self.text[span.end..self.at]);
        if let Some(mistyped) = self.mistyped_end(span.start, string).filter(|_| gap.is_empty()) {
            mistyped
        } else if string.contains('\n') && gap.lines().count() < 2 {
            let line = self.text[..span.start].matches('\n').count() + 1;
            problem.help(format!(
                "the text that begins in line {line} ends just before this; is its closing quote missing?"
            ))
        } else {
            problem
        }
    }

    /// Returns an error if `string`, at offset `start`, was probably meant to end at a typographic quote.
    fn mistyped_end(&self, start: usize, string: &str) -> Option<ParseError> {
        let at = start + foreign_syntax::smart_quote(string)?;
        Some(ParseError::new("this does not close the text").at(SourceSpan {
            source: self.source,
            start: at,
            end: at,
        }))
    }

    /// Skips whitespace and comments.
    fn skip_whitespace(&mut self) -> Parsed<()> {
        loop {
            let trimmed = self.rest().trim_start_matches(['\u{feff}', ' ', '\t', '\r', '\n']);
            self.at = self.text.len() - trimmed.len();
            if trimmed.starts_with("//") {
                self.at += trimmed.find('\n').unwrap_or(trimmed.len());
            } else if trimmed.starts_with("/*") {
                self.block_comment()?;
            } else {
                return Ok(());
            }
        }
    }

    fn block_comment(&mut self) -> Parsed<()> {
        let start = self.at;
        let mut open = 0;
        while self.at < self.text.len() {
            if self.rest().starts_with("/*") {
                open += 1;
                self.at += 2;
            } else if self.rest().starts_with("*/") {
                open -= 1;
                self.at += 2;
                if open == 0 {
                    return Ok(());
                }
            } else {
                self.at += self.peek().map_or(1, char::len_utf8);
            }
        }
        let span = SourceSpan { source: self.source, start, end: start + 2 };
        Err(ParseError::new("this comment is not closed").at(span).help("close it with */"))
    }

    /// Skips `#![enable(…)]` attributes. The extensions that they enable are always on.
    fn extensions(&mut self) -> Parsed<()> {
        self.skip_whitespace()?;
        while self.rest().starts_with("#![") {
            match self.rest().find(']') {
                Some(end) => self.at += end + 1,
                None => return Err(ParseError::new("this attribute is not closed").at(self.here())),
            }
            self.skip_whitespace()?;
        }
        Ok(())
    }

    fn eat(&mut self, c: char) -> bool {
        let is = self.peek() == Some(c);
        if is {
            self.at += c.len_utf8();
        }
        is
    }

    fn value(&mut self) -> Parsed<Node> {
        self.skip_whitespace()?;
        let start = self.at;
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(ParseError::new("values are nested too deeply here").at(self.here()));
        }
        let kind = match self.peek() {
            Some('[') => self.list()?,
            Some('{') => self.map()?,
            Some('(') => self.parenthesized(None)?,
            Some('"') => Kind::Text(self.string()?),
            Some('\'') => Kind::Text(self.character()?),
            Some('r') if self.rest().starts_with("r\"") || self.rest().starts_with("r#\"") => {
                Kind::Text(self.raw_string()?)
            }
            Some(c) if c.is_ascii_digit() || "+-.".contains(c) => self.number()?,
            Some(c) if is_word_start(c) => {
                let name = self.word()?;
                self.skip_whitespace()?;
                if self.peek() == Some('(') {
                    self.parenthesized(Some(name))?
                } else {
                    self.at = name.span.end;
                    Kind::Word(name.text)
                }
            }
            _ => return Err(self.unexpected("a value")),
        };
        self.depth -= 1;
        Ok(Node { span: self.span_from(start), kind })
    }

    fn word(&mut self) -> Parsed<Name> {
        let start = self.at;
        if self.rest().starts_with("r#") {
            self.at += 2;
        }
        let word_at = self.at;
        let length: usize = self.rest().chars().take_while(|c| is_word(*c)).map(char::len_utf8).sum();
        if length == 0 || !self.peek().is_some_and(is_word_start) {
            return Err(self.unexpected("a name"));
        }
        self.at += length;
        Ok(Name { text: self.text[word_at..self.at].to_string(), span: self.span_from(start) })
    }

    /// Parses comma-separated items from the opening bracket through `close`.
    fn items<T>(&mut self, close: char, item: impl Fn(&mut Self, usize) -> Parsed<T>) -> Parsed<Vec<T>> {
        let open = self.here();
        self.at += 1;
        let mut items = Vec::new();
        loop {
            self.skip_whitespace()?;
            if self.eat(close) {
                return Ok(items);
            }
            if self.peek().is_none() {
                let bracket = &self.text[open.start..open.end];
                return Err(ParseError::new(format!("this `{bracket}` is not closed")).at(open));
            }
            let index = items.len();
            items.push(item(self, index)?);
            self.skip_whitespace()?;
            if !self.eat(',') && self.peek() != Some(close) && self.peek().is_some() {
                return Err(self.unexpected(&format!("`,` or `{close}`")));
            }
        }
    }

    /// Parses one item of a list or tuple, adding its index to any error's path.
    fn indexed(&mut self, index: usize) -> Parsed<Node> {
        self.value().map_err(|problem| problem.within(format!("[{index}]")))
    }

    fn list(&mut self) -> Parsed<Kind> {
        self.items(']', Self::indexed).map(Kind::List)
    }

    fn map(&mut self) -> Parsed<Kind> {
        let entry = |parser: &mut Self, _| {
            let key = parser.value()?;
            parser.skip_whitespace()?;
            if !parser.eat(':') {
                return Err(parser.unexpected("`:` and a value after the key"));
            }
            Ok((key, parser.value()?))
        };
        let entries: Vec<(Node, Node)> = self.items('}', entry)?;
        for (i, (key, _)) in entries.iter().enumerate() {
            if let Some((first, _)) = entries[..i].iter().find(|(other, _)| other.same_value(key)) {
                return Err(duplicate_error(self.text, "key", &key.describe(), key.span, first.span));
            }
        }
        Ok(Kind::Map(entries))
    }

    /// Parses `( … )` as a record if it starts with `name:`, and otherwise as a tuple.
    fn parenthesized(&mut self, name: Option<Name>) -> Parsed<Kind> {
        let start = self.at;
        self.at += 1;
        self.skip_whitespace()?;
        let fields = self.peek().is_some_and(is_word_start) && {
            let word = self.word();
            self.skip_whitespace()?;
            word.is_ok() && self.peek() == Some(':')
        };
        self.at = start;
        if !fields {
            return Ok(Kind::Tuple(name, self.items(')', Self::indexed)?));
        }
        let field = |parser: &mut Self, _| {
            let name = parser
                .word()
                .map_err(|problem| problem.or_help("each value here needs a name: `name: value`"))?;
            parser.skip_whitespace()?;
            if !parser.eat(':') {
                return Err(parser.unexpected(&format!("`:` and a value after `{}`", name.text)));
            }
            let value = parser.value().map_err(|problem| problem.within(&name.text))?;
            Ok((name, value))
        };
        let fields: Vec<(Name, Node)> = self.items(')', field)?;
        for (i, (name, _)) in fields.iter().enumerate() {
            if let Some((first, _)) = fields[..i].iter().find(|(other, _)| other.text == name.text) {
                let shown = format!("`{}`", name.text);
                return Err(duplicate_error(self.text, "field", &shown, name.span, first.span));
            }
        }
        Ok(Kind::Record(name, fields))
    }

    /// Parses a number, optionally followed directly by a unit.
    fn number(&mut self) -> Parsed<Kind> {
        let start = self.at;
        if self.peek().is_some_and(|c| "+-".contains(c)) {
            self.at += 1;
        }
        while let Some(c) = self.peek() {
            let next = self.rest()[c.len_utf8()..].chars().next();
            let so_far = &self.text[start..self.at];
            let exponent = so_far.ends_with(['e', 'E'])
                && so_far[..so_far.len() - 1].chars().all(|c| c.is_ascii_digit() || "+-._".contains(c));
            let belongs = is_word(c)
                || c == '.'
                || c == '%'
                || (c == '/' && next.is_some_and(char::is_alphabetic))
                || ("+-".contains(c) && exponent);
            if !belongs {
                break;
            }
            self.at += c.len_utf8();
        }
        let text = &self.text[start..self.at];
        if matches!(text, "-inf" | "+inf" | "-NaN" | "+NaN") {
            return Ok(Kind::Word(text.to_string()));
        }
        let digits = text.trim_start_matches(['+', '-']).replace('_', "");
        if !digits.starts_with(|c: char| c.is_ascii_digit() || c == '.') {
            let span = SourceSpan { source: self.source, start, end: self.at.max(start + 1) };
            return Err(ParseError::new(format!("expected a number, found `{text}`")).at(span));
        }
        let radix = digits.len() > 2 && ["0x", "0b", "0o"].contains(&digits.get(..2).unwrap_or(""));
        let plain = radix || digits.parse::<f64>().is_ok();
        Ok(if plain { Kind::Number(text.to_string()) } else { Kind::Quantity(text.to_string()) })
    }

    fn unclosed(&self, start: usize) -> ParseError {
        let span = SourceSpan { source: self.source, start, end: start + 1 };
        self.mistyped_end(start, &self.text[start..]).unwrap_or_else(|| {
            ParseError::new("this text is not closed").at(span).help("close it with a quotation mark")
        })
    }

    fn string(&mut self) -> Parsed<String> {
        let start = self.at;
        self.at += 1;
        let mut text = String::new();
        loop {
            let Some(c) = self.peek() else { return Err(self.unclosed(start)) };
            self.at += c.len_utf8();
            match c {
                '"' => {
                    self.last_text = Some(self.span_from(start));
                    return Ok(text);
                }
                '\\' => text.extend(self.escape()?),
                c => text.push(c),
            }
        }
    }

    fn escape(&mut self) -> Parsed<Option<char>> {
        let start = self.at - 1;
        let c = self.peek();
        self.at += c.map_or(0, char::len_utf8);
        let plain = match c {
            Some('n') => '\n',
            Some('t') => '\t',
            Some('r') => '\r',
            Some('0') => '\0',
            Some(c @ ('\\' | '"' | '\'')) => c,
            Some('\n') => {
                let trimmed = self.rest().trim_start();
                self.at = self.text.len() - trimmed.len();
                return Ok(None);
            }
            Some('x') => self.code(start, 2)?,
            Some('u') if self.eat('{') => {
                let length = self.rest().find('}').unwrap_or(0);
                let c = self.code(start, length)?;
                self.eat('}');
                c
            }
            Some('u') => self.code(start, 4)?,
            _ => return Err(ParseError::new("unknown escape sequence").at(self.span_from(start))),
        };
        Ok(Some(plain))
    }

    fn code(&mut self, start: usize, length: usize) -> Parsed<char> {
        let digits = self.rest().get(..length).unwrap_or("");
        let c = u32::from_str_radix(digits, 16).ok().and_then(char::from_u32);
        self.at += digits.len();
        c.ok_or_else(|| {
            ParseError::new("this escape sequence is not a valid character").at(self.span_from(start))
        })
    }

    fn character(&mut self) -> Parsed<String> {
        let start = self.at;
        self.at += 1;
        let c = self.peek().ok_or_else(|| self.unclosed(start))?;
        self.at += c.len_utf8();
        let text = if c == '\\' { self.escape()?.into_iter().collect() } else { c.to_string() };
        if self.eat('\'') {
            return Ok(text);
        }
        let span = SourceSpan { source: self.source, start, end: start + 1 };
        Err(ParseError::new("expected a value, found `'`").at(span).help(foreign_syntax::SINGLE_QUOTES))
    }

    fn raw_string(&mut self) -> Parsed<String> {
        let start = self.at;
        self.at += 1;
        let hashes = self.rest().chars().take_while(|c| *c == '#').count();
        self.at += hashes + 1;
        let close = format!("\"{}", "#".repeat(hashes));
        let length = self.rest().find(&close).ok_or_else(|| self.unclosed(start))?;
        let text = self.rest()[..length].to_string();
        self.at += length + close.len();
        Ok(text)
    }
}
