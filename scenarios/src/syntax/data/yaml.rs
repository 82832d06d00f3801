//! Parses YAML 1.2, and with it JSON, into a tree of maps, lists and scalars, with aliases and merge keys resolved.

use std::collections::BTreeMap;

use granit_parser::{ErrorKind, Event, Parser, ScalarStyle, ScanError, Span, StrInput, Tag};
use indexmap::IndexMap;

use crate::syntax::error::ParseError;
use crate::syntax::parse::{self, DEPTH_MAX};
use crate::syntax::tree::{Kind, Node, SourceSpan};

/// Limit on what all aliases together may copy, where a value counts 1 and each byte of a scalar 1.
const COPIED_MAX: usize = 2_000_000;

type Parsed<T> = Result<T, ParseError>;

/// Parses the only document of a text.
pub(super) fn parse(text: &str) -> Parsed<Node> {
    let mut reader = Reader { text, events: Parser::new_from_str(text), anchors: BTreeMap::new(), copied: 0 };
    json_error(text).map_or_else(|| reader.document(), Err)
}

struct Reader<'a> {
    text: &'a str,
    events: Parser<'a, StrInput<'a>>,
    /// The complete values that have anchors.
    anchors: BTreeMap<usize, Node>,
    copied: usize,
}

fn range(start: usize, end: usize) -> SourceSpan {
    SourceSpan { source: 0, start, end }
}

fn place(span: Span) -> SourceSpan {
    span.byte_range().map_or(range(0, 0), |bytes| range(bytes.start, bytes.end))
}

impl<'a> Reader<'a> {
    fn next(&mut self) -> Parsed<(Event<'a>, Span)> {
        let event = self.events.next().ok_or_else(|| ParseError::new("the text ends too early"))?;
        event.map_err(|error| syntax_error(&error))
    }

    fn document(&mut self) -> Parsed<Node> {
        let mut root = None;
        loop {
            let (event, span) = self.next()?;
            if matches!(event, Event::StreamEnd { .. }) {
                return root.ok_or_else(|| ParseError::new("this file is empty").at(range(0, 0)));
            }
            // A closing `---` begins an empty document.
            if !event.is_node() || event.scalar().is_some_and(|(_, style)| is_omitted(style)) {
                continue;
            }
            if root.is_some() {
                let problem = ParseError::new("a second document begins here").at(place(span));
                return Err(problem.help("put each document in a file of its own"));
            }
            root = Some(self.value(event, span, 1)?);
        }
    }

    /// Reads the value that begins with `event`.
    fn value(&mut self, event: Event<'a>, span: Span, depth: usize) -> Parsed<Node> {
        let mut here = place(span);
        if depth > DEPTH_MAX {
            return Err(too_deep(here));
        }
        if let Some(anchor) = event.alias_id() {
            return self.copy(anchor, here, depth);
        }
        if let Some(tag) = event.tag().filter(|tag| tag.core_suffix().is_none()) {
            let problem = ParseError::new(format!("unknown tag `{}`", tag.original()));
            let help = format!("write the name as a key: `{}: …`", tag.suffix());
            return Err(problem.at(span.tag_span().map_or(here, place)).help(help));
        }
        let kind = match event.scalar() {
            Some((text, style)) => scalar(text, style, event.tag()),
            None if matches!(event, Event::SequenceStart { .. }) => Kind::List(self.items(&mut here, depth)?),
            None => Kind::Map(self.entries(&mut here, depth)?),
        };
        let node = Node { span: here, kind };
        self.anchors.extend(event.anchor_id().map(|anchor| (anchor, node.clone())));
        Ok(node)
    }

    /// Reads the next value of a list or a mapping, if it has one, and extends `whole` over it.
    fn inner(&mut self, whole: &mut SourceSpan, depth: usize) -> Parsed<Option<Node>> {
        let (event, span) = self.next()?;
        let end = place(span).end;
        if !event.is_node() {
            // The end of a block has no text, and is found only at the next key.
            whole.end = if span.is_empty() { whole.end } else { end };
            return Ok(None);
        }
        let node = self.value(event, span, depth + 1)?;
        whole.end = end.max(node.span.end);
        Ok(Some(node))
    }

    fn items(&mut self, whole: &mut SourceSpan, depth: usize) -> Parsed<Vec<Node>> {
        let mut items = Vec::new();
        let within = |index: usize| move |problem: ParseError| problem.within(format!("[{index}]"));
        while let Some(item) = self.inner(whole, depth).map_err(within(items.len()))? {
            items.push(item);
        }
        Ok(items)
    }

    /// Reads a mapping. Its own keys win over merged ones, and an earlier merged mapping wins over a later one.
    fn entries(&mut self, whole: &mut SourceSpan, depth: usize) -> Parsed<Vec<(Node, Node)>> {
        let mut entries: IndexMap<String, (Node, Node)> = IndexMap::new();
        let mut written: BTreeMap<String, SourceSpan> = BTreeMap::new();
        while let Some(key) = self.inner(whole, depth)? {
            let name = name_of(&key)?;
            if let Some(first) = written.insert(name.clone(), key.span) {
                return Err(parse::duplicate_error(self.text, "key", &format!("`{name}`"), key.span, first));
            }
            let value = self.inner(whole, depth).map_err(|problem| problem.within(&name))?;
            let Some(mut value) = value else { break };
            if matches!(&value.kind, Kind::Word(word) if word.is_empty()) {
                value.span = key.span;
            }
            if name != "<<" {
                entries.insert(name, (key, value));
                continue;
            }
            for (key, value) in merged(value, key.span)? {
                entries.entry(name_of(&key)?).or_insert((key, value));
            }
        }
        Ok(entries.into_values().collect())
    }

    fn copy(&mut self, anchor: usize, here: SourceSpan, depth: usize) -> Parsed<Node> {
        let endless = || ParseError::new("this alias is inside the value that it names").at(here);
        let node = self.anchors.get(&anchor).ok_or_else(endless)?;
        let (size, height) = extent(node);
        self.copied += size;
        if depth + height > DEPTH_MAX + 1 {
            return Err(too_deep(here));
        }
        if self.copied > COPIED_MAX {
            let problem = ParseError::new("the aliases expand to too much here").at(here);
            return Err(
                problem.help(format!("all aliases together may repeat {} MB", COPIED_MAX / 1_000_000))
            );
        }
        Ok(node.clone())
    }
}

fn too_deep(here: SourceSpan) -> ParseError {
    ParseError::new("values are nested too deeply here").at(here)
}

fn is_omitted(style: ScalarStyle) -> bool {
    matches!(style, ScalarStyle::Plain { implicit: true, .. })
}

/// Keeps the scalar's text, because its field decides whether `no` or `1.10` is text.
fn scalar(text: &str, style: ScalarStyle, tag: Option<&Tag>) -> Kind {
    let is_plain = matches!(style, ScalarStyle::Plain { .. });
    match text {
        _ if !is_plain || tag.is_some_and(|tag| tag.is_yaml_core_schema_tag("str")) => {
            Kind::Text(text.into())
        }
        _ if is_omitted(style) => Kind::Word(String::new()),
        "~" => Kind::Word(text.into()),
        _ => parse::bare(text),
    }
}

fn name_of(key: &Node) -> Parsed<String> {
    let problem = || ParseError::new(format!("expected a name as the key, found {}", key.describe()));
    key.scalar().map(String::from).ok_or_else(|| problem().at(key.head()))
}

/// Returns the entries of the mapping, or of the list of mappings, after a merge key.
fn merged(value: Node, key: SourceSpan) -> Parsed<Vec<(Node, Node)>> {
    let sources = if let Kind::List(items) = value.kind { items } else { vec![value] };
    let mut all = Vec::new();
    for source in sources {
        let Kind::Map(entries) = source.kind else {
            return Err(ParseError::new("`<<` merges only mappings").at(key).help("as in `<<: *defaults`"));
        };
        all.extend(entries);
    }
    Ok(all)
}

/// Returns a value's size, as [`COPIED_MAX`] counts it, and its levels of nesting.
fn extent(node: &Node) -> (usize, usize) {
    let add = |(size, height): (usize, usize), child: &Node| {
        let (own_size, own_height) = extent(child);
        (size + own_size, height.max(own_height + 1))
    };
    match &node.kind {
        Kind::List(items) => items.iter().fold((1, 1), add),
        Kind::Map(entries) => entries.iter().flat_map(|(key, value)| [key, value]).fold((1, 1), add),
        _ => (1 + node.scalar().map_or(0, str::len), 1),
    }
}

fn syntax_error(error: &ScanError) -> ParseError {
    let at = error.marker().byte_offset().unwrap_or(0);
    let problem = ParseError::new(error.info()).at(range(at, at + 1));
    problem.help(match error.kind() {
        ErrorKind::RecursionLimitExceeded => return too_deep(range(at, at + 1)),
        ErrorKind::TabNotAllowed
        | ErrorKind::TabInBlockIndentation
        | ErrorKind::TabAtBlockScalarStart
        | ErrorKind::TabInIndentation
        | ErrorKind::TabInPlainScalar => "YAML indents with spaces; replace the tabs",
        ErrorKind::UnknownAnchor => "`*name` needs a value marked `&name` above it",
        ErrorKind::MappingValueNotAllowed => {
            "give each key a line of its own, in the column of its neighbours; nest on one line as `a: {b: 1}`; \
             put text with `: ` in quotes"
        }
        ErrorKind::SimpleKeyExpected => "a key needs `:` and a space, and a comment begins with `#`",
        ErrorKind::UnknownQuotedScalarEscape | ErrorKind::InvalidQuotedScalarHexEscape => {
            "put text with `\\` in single quotes"
        }
        ErrorKind::UnexpectedCharacter { character: '`' } => "remove the backticks, which belong to Markdown",
        _ => "check the indentation, brackets and quotes up to here",
    })
}

/// Returns the syntax error of a text that begins as JSON. YAML would join a comment or a line without its comma to the
/// next key.
fn json_error(text: &str) -> Option<ParseError> {
    let start = text.trim_start();
    let is_json = start.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with(['"', '/']));
    if !is_json && !start.starts_with("//") {
        return None;
    }
    let error = serde_json::from_str::<serde::de::IgnoredAny>(text).err()?;
    let line_start: usize = text.split_inclusive('\n').take(error.line() - 1).map(str::len).sum();
    let at = text.floor_char_boundary(line_start + error.column().saturating_sub(1));
    let problem = if text[at..].starts_with('/') {
        ParseError::new("only RON has such comments")
            .help("YAML has `#`, and JSON a key `\"$comment\"` at its top")
    } else {
        let position = format!(" at line {} column {}", error.line(), error.column());
        ParseError::new(format!("invalid JSON: {}", error.to_string().trim_end_matches(&position)))
    };
    Some(problem.at(range(at, at + 1)))
}
