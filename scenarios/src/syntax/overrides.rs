//! Applies `path=value` overrides to the syntax tree before deserialization, so that errors can point into the
//! override's text. `path+=value` appends to a list.

use sim_core::types::describe::Shape;

use crate::syntax::aliases::{standardize_change, target_shape};
use crate::syntax::error::{ParseError, nearest};
use crate::syntax::path::{self, Segment, Step};
use crate::syntax::tree::{Kind, Name, Node, SourceSpan};
use crate::syntax::{data, distributions, parse};

/// Sentinel index that means "append to the list".
const APPEND: usize = usize::MAX;

/// Applies one override. Adds the field if it is missing. An index one past the end of a list appends to the list. The
/// tree must use standard names, and aliases in the override are replaced with them.
pub(crate) fn apply(root: &mut Node, shape: Shape, line: &str, source: u32) -> Result<(), ParseError> {
    apply_below(root, shape, (&[], 0), line, source)
}

/// Like `apply`, for a line whose text before the offset `from` stands for the path `above`.
pub(super) fn apply_below(
    root: &mut Node,
    shape: Shape,
    (above, from): (&[Step], usize),
    line: &str,
    source: u32,
) -> Result<(), ParseError> {
    let path = insert(root, shape, (above, from), line, source)?;
    standardize_change(root, shape, &path, source)
}

/// Puts the override's value into the tree, and returns its path.
fn insert(
    root: &mut Node,
    shape: Shape,
    (above, from): (&[Step], usize),
    line: &str,
    source: u32,
) -> Result<Vec<Segment>, ParseError> {
    let span = |start: usize, end: usize| SourceSpan { source, start, end };
    let Some(equals) = line.find('=') else {
        let problem = ParseError::new("expected `path=value`").at(span(0, line.len()));
        return Err(problem.help(match line.contains(':') {
            _ if line.ends_with('-') => {
                "put an override with `->` in quotes, or the shell takes `>` for a redirection"
            }
            true => "an override takes `=`, not `:`, as in `cluster.nodes=7`",
            false => "as in `cluster.nodes=7` or `faults[0].duration=5s`",
        }));
    };
    let adds = line[..equals].ends_with('+');
    let end = equals - usize::from(adds);
    let own = if from == end && !above.is_empty() { Ok(Vec::new()) } else { path::parse(&line[from..end]) };
    let own = own.map_err(|(at, reason)| ParseError::new(reason).at(span(from + at, end)))?;
    let own = own.into_iter().map(|part| Segment { start: from + part.start, end: from + part.end, ..part });
    let above = above.iter().map(|step| Segment { step: step.clone(), start: 0, end: from });
    let mut segments: Vec<Segment> = above.chain(own).collect();
    let target = target_shape(&mut segments, Some(root), shape).unwrap_or(Shape::NOTHING);
    let value = value(line, source, equals + 1).and_then(|value| match (&value.kind, target) {
        _ if !is_json(&line[equals + 1..]) => Ok(value),
        (Kind::Map(_), Shape::List(item)) if adds => data::read::value(value, *item),
        _ => data::read::value(value, target),
    });
    let value = value.map_err(|problem| problem.within(line[..end].trim()))?;
    if !adds {
        let mut value = value;
        if let Some(distribution) = distributions::with_mean_at(root, shape, &mut segments) {
            segments.pop();
            value = distributions::scaled(&distribution, &value)?;
        }
        put(root, &segments, 0, value, source, line)?;
        return Ok(segments);
    }
    let start = segments.last().map_or(0, |segment| segment.start);
    segments.push(Segment { step: Step::Index(APPEND), start, end });
    let items = match value.kind {
        Kind::List(items) => items,
        _ => vec![value],
    };
    items.into_iter().try_for_each(|item| put(root, &segments, 0, item, source, line))?;
    Ok(segments)
}

/// Returns whether a value is an object, a list or null in JSON, in which programs state values more easily.
fn is_json(value: &str) -> bool {
    let value = value.trim();
    value == "null"
        || value.starts_with(['{', '[']) && serde_json::from_str::<serde::de::IgnoredAny>(value).is_ok()
}

/// Parses an override's value as RON, falling back to an unquoted string (`raft/healthy`).
pub(super) fn value(line: &str, source: u32, start: usize) -> Result<Node, ParseError> {
    let text = line[start..].trim();
    let plain = !text.is_empty() && !text.contains(['(', ')', '[', ']', '{', '}', '"', ',', '\'']);
    match parse::value_from(line, source, start) {
        Err(_) if plain => Ok(Node {
            span: SourceSpan { source, start, end: line.len() },
            kind: Kind::Text(text.to_string()),
        }),
        parsed => parsed,
    }
}

fn put(
    node: &mut Node,
    segments: &[Segment],
    depth: usize,
    value: Node,
    source: u32,
    line: &str,
) -> Result<(), ParseError> {
    let Some(segment) = segments.get(depth) else {
        *node = value;
        return Ok(());
    };
    match &segment.step {
        Step::Index(index) => put_item(node, *index, segments, depth, value, source, line),
        // A plain value is the short form of a fixed distribution.
        Step::Name(name) if name == "Fixed" && matches!(node.kind, Kind::Text(_) | Kind::Quantity(_)) => {
            put(node, segments, depth + 1, value, source, line)
        }
        Step::Name(name) => put_field(node, name, segments, depth, value, source, line),
    }
}

/// Applies the rest of the path to the list or tuple item at `index`.
fn put_item(
    node: &mut Node,
    index: usize,
    segments: &[Segment],
    depth: usize,
    value: Node,
    source: u32,
    line: &str,
) -> Result<(), ParseError> {
    let segment = &segments[depth];
    let span = SourceSpan { source, start: segment.start, end: segment.end };
    let refuse = |message: String| ParseError::new(message).at(span).within(line[..segment.end].to_string());
    match &mut node.kind {
        Kind::List(items) => {
            let count = items.len();
            let index = if index == APPEND { count } else { index };
            if index > count || (index == count && depth + 1 < segments.len()) {
                let range =
                    if count == 0 { "it is empty".into() } else { format!("it has 0 to {}", count - 1) };
                return Err(refuse(format!("there is no item {index} here; {range}")));
            }
            if index == count {
                items.push(value);
                return Ok(());
            }
            put(&mut items[index], segments, depth + 1, value, source, line)
        }
        Kind::Tuple(_, items) if index < items.len() && items.len() > 1 => {
            put(&mut items[index], segments, depth + 1, value, source, line)
        }
        Kind::Tuple(Some(_), items) if items.len() == 1 => {
            put(&mut items[0], segments, depth, value, source, line)
        }
        // This is the placeholder for a newly added field. Turn it into a list.
        Kind::Tuple(None, items) if items.is_empty() => {
            node.kind = Kind::List(Vec::new());
            put_item(node, index, segments, depth, value, source, line)
        }
        _ => Err(refuse(format!("[{index}] requires a list, but this is {}", node.describe()))),
    }
}

/// Applies the rest of the path to the field, map entry or variant called `name`.
fn put_field(
    node: &mut Node,
    name: &str,
    segments: &[Segment],
    depth: usize,
    value: Node,
    source: u32,
    line: &str,
) -> Result<(), ParseError> {
    let segment = &segments[depth];
    let span = SourceSpan { source, start: segment.start, end: segment.end };
    let refuse = |message: String| ParseError::new(message).at(span).within(line[..segment.end].to_string());
    match &mut node.kind {
        Kind::Record(tag, fields) => {
            if let Some((_, field)) = fields.iter_mut().find(|(field, _)| field.text == name) {
                return put(field, segments, depth + 1, value, source, line);
            }
            if tag.as_ref().is_some_and(|tag| tag.text == name) {
                return put_in_variant(node, segments, depth, value, source, line);
            }
            if let Some(tag) = tag
                && name.starts_with(char::is_uppercase)
            {
                return Err(refuse(format!("here is `{}(…)`, not `{name}`", tag.text)));
            }
            let mut field = Node { span, kind: Kind::Tuple(None, Vec::new()) };
            // The field did not exist, so a misspelled name is the likeliest cause of an error.
            put(&mut field, segments, depth + 1, value, source, line)
                .map_err(|problem| misnamed(name, fields, &refuse).unwrap_or(problem))?;
            fields.push((Name { text: name.to_string(), span }, field));
            Ok(())
        }
        Kind::Map(entries) => {
            let is = |key: &Node| matches!(&key.kind, Kind::Text(text) | Kind::Word(text) if text == name);
            if let Some((_, entry)) = entries.iter_mut().find(|(key, _)| is(key)) {
                return put(entry, segments, depth + 1, value, source, line);
            }
            let mut entry = Node { span, kind: Kind::Tuple(None, Vec::new()) };
            put(&mut entry, segments, depth + 1, value, source, line)?;
            entries.push((Node { span, kind: Kind::Text(name.to_string()) }, entry));
            Ok(())
        }
        Kind::Tuple(Some(tag), items) if name == tag.text || items.len() == 1 => {
            let own_name = name == tag.text;
            match items.as_mut_slice() {
                [only] => put(only, segments, depth + usize::from(own_name), value, source, line),
                _ => put_in_variant(node, segments, depth, value, source, line),
            }
        }
        Kind::Tuple(None, items) if items.is_empty() && name.starts_with(char::is_uppercase) => {
            // The node is an empty placeholder. A capitalized name can only be a variant, so create that variant.
            let tag = Name { text: name.to_string(), span };
            *node = Node { span, kind: Kind::Tuple(Some(tag), Vec::new()) };
            put_in_variant(node, segments, depth, value, source, line)
        }
        Kind::Tuple(tag, items) if items.is_empty() => {
            let mut field = Node { span, kind: Kind::Tuple(None, Vec::new()) };
            put(&mut field, segments, depth + 1, value, source, line)?;
            node.kind = Kind::Record(tag.take(), vec![(Name { text: name.to_string(), span }, field)]);
            Ok(())
        }
        Kind::Word(tag) if name == tag => {
            let name = Name { text: tag.clone(), span: node.span };
            node.kind = Kind::Tuple(Some(name), Vec::new());
            put_in_variant(node, segments, depth, value, source, line)
        }
        _ => Err(refuse(format!("there is no `{name}` here, but {}", node.describe()))),
    }
}

/// Returns an unknown-field error if `name` looks like a misspelling of an existing field.
fn misnamed(
    name: &str,
    fields: &[(Name, Node)],
    refuse: &dyn Fn(String) -> ParseError,
) -> Option<ParseError> {
    let near = nearest(name, fields.iter().map(|(field, _)| field.text.as_str()))?;
    Some(refuse(format!("there is no `{name}` here")).correcting(name, near))
}

/// Applies the rest of the path inside a variant. If the path ends here, replaces the variant's content.
fn put_in_variant(
    node: &mut Node,
    segments: &[Segment],
    depth: usize,
    value: Node,
    source: u32,
    line: &str,
) -> Result<(), ParseError> {
    if depth + 1 < segments.len() {
        return put(node, segments, depth + 1, value, source, line);
    }
    let name = match &mut node.kind {
        Kind::Tuple(name, _) | Kind::Record(name, _) => name.take(),
        _ => None,
    };
    *node = match value.kind {
        Kind::Record(None, fields) => Node { span: value.span, kind: Kind::Record(name, fields) },
        Kind::Tuple(None, items) if items.len() != 1 => {
            Node { span: value.span, kind: Kind::Tuple(name, items) }
        }
        _ => Node { span: value.span, kind: Kind::Tuple(name, vec![value]) },
    };
    Ok(())
}
