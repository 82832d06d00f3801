//! A fault in one line: `VERB [WHOM] [AMOUNT] [at T] [every T] [for T]`, as in `pause follower at 4s for 800ms`.

mod cast;
mod read;
mod surges;
#[cfg(all(test, feature = "consensus", feature = "messaging", feature = "services"))]
mod tests;
mod verbs;
mod whom;
mod write;

use std::cell::LazyCell;

use super::path_of;
use crate::format::presets;
use crate::syntax::write::{on_one_line, tree};
use crate::syntax::{Diagnostic, Document, Kind, Node, ParseError};
use cast::Cast;
pub(crate) use read::{duration_for, with_time};
pub(super) use surges::expand as expand_surges;
pub(crate) use surges::{is_surge, with_factor};
pub use verbs::{VERBS, Verb};
pub use write::FaultLines;
pub(crate) use write::Part;
pub(super) use write::{contract, long_form as long_text};

/// Replaces each line among the faults by its long form, and each target in words by its own.
pub(super) fn expand(document: &mut Document) -> Result<(), Box<Diagnostic>> {
    let root = document.root();
    let cast = LazyCell::new(|| Cast::of_tree(root));
    let mut expanded = Vec::new();
    for (index, item) in root.field("faults").map_or(&[][..], Node::items).iter().enumerate() {
        let locate =
            |problem: ParseError| document.report(problem.within(format!("[{index}]")).within("faults"));
        expanded.extend(long_form(item, &cast).map_err(locate)?.map(|node| (index, node)));
    }
    for (index, node) in expanded {
        if let Some(Node { kind: Kind::List(items), .. }) = document.root_mut().field_mut("faults") {
            items[index] = node;
        }
    }
    Ok(())
}

/// Returns whether a text begins with a verb, unlike a plan's name or a long form.
pub(crate) fn is_line(text: &str) -> bool {
    verbs::find(&Vec::from_iter(text.split_whitespace())).is_some() || is_surge(text)
}

/// Returns `None` for an item that has the long form.
fn long_form(item: &Node, cast: &LazyCell<Cast, impl FnOnce() -> Cast>) -> Result<Option<Node>, ParseError> {
    match item.as_text().filter(|text| presets::lines(text).is_none()) {
        Some(name) if let Some(plan) = presets::find(name) => Ok(Some(Node::built(&plan.word(), item.span))),
        Some(line) if is_surge(line) => Ok(None),
        Some(line) => {
            let fault = read::line(line, cast).map_err(|problem| problem.at(item.span))?;
            Ok(Some(Node::of(&fault, item.span)))
        }
        None if matches!(item.kind, Kind::Record(None, _))
            && item.field("when").is_none()
            && item.field("at").is_some() =>
        {
            Err(ParseError::new("a fault is one line")
                .at(item.head())
                .help("write `crash leader at 5s for 2s`"))
        }
        None => {
            let is_words =
                |target: &&Node| target.scalar().is_some_and(|text| !text.starts_with(char::is_uppercase));
            let Some(target) = item.field("target").filter(is_words) else { return Ok(None) };
            let words: Vec<&str> = target.scalar().unwrap_or_default().split_whitespace().collect();
            let found =
                whom::read(&words, cast).map_err(|problem| problem.at(target.span).within("target"))?;
            let mut item = item.clone();
            item.set("target", Node::of(&found.unwrap_or_default(), target.span));
            Ok(Some(item))
        }
    }
}

/// Applies an override of the faults. Its lines need no quotes, and commas separate them.
pub(super) fn apply(document: &mut Document, line: &str) -> Result<(), Box<Diagnostic>> {
    let value = line.split_once('=').map_or("", |(_, value)| value.trim());
    let inside = value.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(value);
    let is_list = matches!(path_of(line), "faults" | "faults+");
    let is_ron = inside.contains(['(', '{', '"']) || value.starts_with('[') && tree(value).is_some();
    let mut lines: Vec<String> = Vec::new();
    for part in inside.split(',').map(str::trim) {
        // A comma may also stand between nodes.
        let is_new = is_line(part) || presets::find(part).is_some();
        match lines.last_mut().filter(|_| !is_new) {
            Some(last) => *last = format!("{last},{part}"),
            None => lines.push(part.into()),
        }
    }
    let is_one = path_of(line) == "faults+" && lines.len() == 1 && !value.contains([',', '[']);
    if !is_list || is_ron || is_one || value.is_empty() || value == "null" {
        document.apply(line)?;
    } else {
        let span = document.root().span;
        let items = lines.iter().map(|line| Node::text(line, span)).collect();
        document.apply(&format!(
            "{}={}",
            path_of(line),
            on_one_line(&Node { span, kind: Kind::List(items) })
        ))?;
    }
    expand(document)
}
