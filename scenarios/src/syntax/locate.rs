//! Maps a field path to its source span, for validation errors that are found after parsing.

use crate::syntax::Document;
use crate::syntax::error::{ParseError, nearest};
use crate::syntax::path::{self, Segment, Step};
use crate::syntax::tree::{Kind, Node, Source, SourceSpan};

/// Builds an error that points to the field at `path` in the source. If `message` quotes a name that the field
/// contains, the error points to that name.
pub(crate) fn problem(document: &Document, path: &str, message: &str, names: &[String]) -> ParseError {
    let Document { ref root, ref sources, .. } = *document;
    let node = find(root, path);
    let quoted = message.split('"').nth(1);
    let culprit = quoted.and_then(|name| find_text(node, name).or_else(|| find_within(node, name, sources)));
    let mut problem = ParseError::new(message).at(culprit.unwrap_or(highlight_span(node)));
    if !path.is_empty() {
        problem = problem.within(path);
    }
    // Suggest a correction only if the quoted name is unknown.
    let unknown_name = quoted.filter(|name| names.iter().all(|known| known != name));
    match unknown_name.and_then(|name| Some((name, nearest(name, names.iter().map(String::as_str))?))) {
        Some((name, near)) => problem.correcting(name, near).help(format!("did you mean \"{near}\"?")),
        None => problem,
    }
}

/// Returns the span to underline: all of a short value, or just the start of a long value.
fn highlight_span(node: &Node) -> SourceSpan {
    if node.span.end - node.span.start <= 60 { node.span } else { node.head() }
}

/// Returns the node at `path`, or its deepest existing ancestor.
fn find<'a>(root: &'a Node, path: &str) -> &'a Node {
    let Ok(segments) = path::parse(path) else { return root };
    let mut node = root;
    for segment in &segments {
        match step(node, segment) {
            Some(next) => node = next,
            None => break,
        }
    }
    node
}

/// Follows one path segment: a field, a variant name or an index. Looks through `Some(…)` and other single-value
/// wrappers.
pub(crate) fn step<'a>(node: &'a Node, segment: &Segment) -> Option<&'a Node> {
    match (&segment.step, &node.kind) {
        (Step::Name(name), _) if node.field(name).is_some() => node.field(name),
        (Step::Name(name), Kind::Tuple(Some(actual), items)) if *name == actual.text => {
            Some(if let [only] = items.as_slice() { only } else { node })
        }
        (Step::Name(name), Kind::Record(Some(actual), _)) if *name == actual.text => Some(node),
        (Step::Name(name), Kind::Word(actual)) if name == actual => Some(node),
        (Step::Index(index), Kind::List(items)) => items.get(*index),
        (Step::Index(index), Kind::Tuple(_, items)) if items.len() > 1 => items.get(*index),
        (_, Kind::Tuple(Some(_), items)) if items.len() == 1 => step(&items[0], segment),
        (Step::Index(index), Kind::Tuple(_, items)) => items.get(*index),
        _ => None,
    }
}

/// Returns the span of the first string or word equal to `wanted` under `node`.
fn find_text(node: &Node, wanted: &str) -> Option<SourceSpan> {
    match &node.kind {
        Kind::Text(text) | Kind::Word(text) => (text == wanted).then_some(node.span),
        Kind::List(items) | Kind::Tuple(_, items) => items.iter().find_map(|item| find_text(item, wanted)),
        Kind::Record(_, fields) => fields.iter().find_map(|(_, value)| find_text(value, wanted)),
        Kind::Map(entries) => entries
            .iter()
            .find_map(|(key, value)| find_text(key, wanted).or_else(|| find_text(value, wanted))),
        _ => None,
    }
}

/// Returns the span of `wanted` within a string that has an assignment. The end of the string comes first, then whole words.
fn find_within(node: &Node, wanted: &str, sources: &[Source]) -> Option<SourceSpan> {
    let text = node.as_text().filter(|text| text.contains('='))?;
    let written = sources.get(node.span.source as usize)?.text.get(node.span.start..node.span.end)?;
    let is_letter = |letter: char| letter.is_alphanumeric() || letter == '_';
    let is_word = |at: &usize| {
        !written[..*at].ends_with(is_letter) && !written[at + wanted.len()..].starts_with(is_letter)
    };
    let mut places = written.match_indices(wanted).map(|(at, _)| at);
    let offset = if text.ends_with(wanted) {
        places.last()
    } else {
        places.find(is_word).or_else(|| written.find(wanted))
    };
    let start = node.span.start + offset?;
    Some(SourceSpan { start, end: start + wanted.len(), ..node.span })
}
