//! Maps a field path to its source span, for validation errors that are found after parsing.

use sim_core::describe::Shape;

use crate::text::aliases::standard_path;
use crate::text::path::{self, Segment, Step};
use crate::text::problem::{Problem, nearest};
use crate::text::tree::{Kind, Node, Place};

/// Builds a located error for the field at `path`. A `field: ` prefix in `message` extends the path. If the message
/// quotes a name, the error points to that name in the source.
pub(crate) fn problem(root: &Node, shape: Shape, path: &str, message: &str, names: &[String]) -> Problem {
    let mut path = standard_path(path, Some(root), shape);
    let mut message = message;
    // Engine messages start with one or more `field: ` prefixes.
    while let Some((field, rest)) = message.split_once(": ") {
        if field.is_empty() || !field.chars().all(|c| c.is_ascii_alphanumeric() || c == '_') {
            break;
        }
        let longer = if path.is_empty() { field.to_string() } else { format!("{path}.{field}") };
        let longer = standard_path(&longer, Some(root), shape);
        let known = find(root, &longer).1 || field.starts_with(|c: char| c.is_ascii_lowercase());
        if !known {
            break;
        }
        (path, message) = (longer, rest);
    }
    let (node, _) = find(root, &path);
    let quoted = message.split('"').nth(1);
    let culprit = quoted.and_then(|name| text_place(node, name));
    let mut problem = Problem::new(message).at(culprit.unwrap_or(whole(node)));
    if !path.is_empty() {
        problem = problem.within(path);
    }
    // Suggest a correction only if the quoted name is unknown.
    let stranger = quoted.filter(|name| names.iter().all(|known| known != name));
    match stranger.and_then(|name| nearest(name, names.iter().map(String::as_str))) {
        Some(near) => problem.help(format!("did you mean \"{near}\"?")),
        None => problem,
    }
}

/// Returns the span to underline: all of a short value, or just the start of a long value.
fn whole(node: &Node) -> Place {
    if node.place.end - node.place.start <= 60 { node.place } else { node.head() }
}

/// Returns the node at `path`, or its deepest existing ancestor, and whether the full path was found.
fn find<'a>(root: &'a Node, path: &str) -> (&'a Node, bool) {
    let Ok(segments) = path::parse(path) else { return (root, path.is_empty()) };
    let mut node = root;
    for segment in &segments {
        match step(node, segment) {
            Some(next) => node = next,
            None => return (node, false),
        }
    }
    (node, true)
}

/// Follows one path segment: a field, a variant name or an index. Looks through `Some(…)` and other single-value
/// wrappers.
pub(crate) fn step<'a>(node: &'a Node, segment: &Segment) -> Option<&'a Node> {
    match (&segment.step, &node.kind) {
        (Step::Name(name), _) if node.field(name).is_some() => node.field(name),
        (Step::Name(name), Kind::Tuple(Some(own), items)) if *name == own.text => {
            Some(if let [only] = items.as_slice() { only } else { node })
        }
        (Step::Name(name), Kind::Record(Some(own), _)) if *name == own.text => Some(node),
        (Step::Name(name), Kind::Word(own)) if name == own => Some(node),
        (Step::Index(index), Kind::List(items)) => items.get(*index),
        (Step::Index(index), Kind::Tuple(_, items)) if items.len() > 1 => items.get(*index),
        (_, Kind::Tuple(Some(_), items)) if items.len() == 1 => step(&items[0], segment),
        (Step::Index(index), Kind::Tuple(_, items)) => items.get(*index),
        _ => None,
    }
}

/// Returns the span of the first string or word equal to `wanted` under `node`.
fn text_place(node: &Node, wanted: &str) -> Option<Place> {
    match &node.kind {
        Kind::Text(text) | Kind::Word(text) => (text == wanted).then_some(node.place),
        Kind::List(items) | Kind::Tuple(_, items) => items.iter().find_map(|item| text_place(item, wanted)),
        Kind::Record(_, fields) => fields.iter().find_map(|(_, value)| text_place(value, wanted)),
        Kind::Map(entries) => entries
            .iter()
            .find_map(|(key, value)| text_place(key, wanted).or_else(|| text_place(value, wanted))),
        _ => None,
    }
}
