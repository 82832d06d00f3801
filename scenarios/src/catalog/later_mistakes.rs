//! Finds the mistakes of a file that its first one hides, so that a command can report them together.

use std::ops::Range;

use sim_core::types::describe::Shape;

use crate::format::error::ScenarioError;
use crate::format::validated::ValidScenario;
use crate::syntax::{Diagnostic, Document, Kind, Node};

/// Most mistakes of one file that are reported.
const MISTAKES_MAX: usize = 10;

/// Returns the mistakes of the scenario file `text` after `first`. It corrects or blanks each in turn, and reads the text again.
#[must_use]
pub fn after(first: &Diagnostic, text: &str) -> Vec<Diagnostic> {
    let (mut patched, mut found, mut last) = (text.to_string(), Vec::<Diagnostic>::new(), first.clone());
    let mut has_blanks = false;
    for _ in 0..3 * MISTAKES_MAX {
        let Some(at) = offset(&patched, &last) else { break };
        match last
            .correction
            .as_ref()
            .and_then(|own| Some((own, at + patched[at..].find(&own.typed).filter(|skip| *skip <= 1)?)))
        {
            Some((own, at)) => patched.replace_range(at..at + own.typed.len(), &own.meant),
            None => {
                let Some(part) = part_at(&patched, &first.file, at) else { break };
                has_blanks = true;
                blank(&mut patched, part);
                if Document::parse(&patched, &first.file, Shape::NOTHING, &[]).is_err() {
                    break;
                }
            }
        }
        let Err(ScenarioError::Invalid(next)) = ValidScenario::parse(&first.file, &patched, &[]) else {
            break;
        };
        // A value that is gone may be missed elsewhere.
        let is_knock_on = has_blanks && !next.is_local;
        if next.file != first.file || found.len() + 1 == MISTAKES_MAX {
            break;
        }
        if !is_knock_on {
            found.push(in_original(&next, text));
        }
        last = *next;
    }
    found
}

fn offset(text: &str, mistake: &Diagnostic) -> Option<usize> {
    let start: usize = text.split_inclusive('\n').take(mistake.line - 1).map(str::len).sum();
    Some(start + text[start..].char_indices().nth(mistake.column - 1)?.0)
}

/// Shows a mistake in the line as the user wrote it.
fn in_original(mistake: &Diagnostic, text: &str) -> Diagnostic {
    let line = text.lines().nth(mistake.line - 1).unwrap_or_default();
    let marked: String = mistake.text.chars().skip(mistake.column - 1).take(mistake.width).collect();
    let columns = line.match_indices(&marked).map(|(at, _)| line[..at].chars().count() + 1);
    let column = columns.min_by_key(|column| column.abs_diff(mistake.column)).unwrap_or(mistake.column);
    Diagnostic { text: line.into(), column, ..mistake.clone() }
}

/// Returns the innermost field or item at an offset. Returns `None` for the model, on which all else depends.
fn part_at(text: &str, name: &str, at: usize) -> Option<Range<usize>> {
    let document = Document::parse(text, name, Shape::NOTHING, &[]).ok()?;
    let (mut node, mut found) = (document.root(), None);
    loop {
        let parts: Vec<(usize, &Node)> = match &node.kind {
            Kind::Record(_, fields) => fields.iter().map(|(name, value)| (name.span.start, value)).collect(),
            Kind::Map(entries) => entries.iter().map(|(key, value)| (key.span.start, value)).collect(),
            Kind::List(items) | Kind::Tuple(_, items) => {
                items.iter().map(|item| (item.span.start, item)).collect()
            }
            _ => Vec::new(),
        };
        let Some((start, value)) =
            parts.into_iter().find(|(start, value)| (*start..value.span.end).contains(&at))
        else {
            break;
        };
        (node, found) = (value, Some(start..value.span.end));
    }
    found.filter(|_| document.root().field("model").is_none_or(|model| model.span != node.span))
}

/// Replaces a part, with its dash or its comma, by spaces. All lines keep their numbers.
fn blank(text: &mut String, part: Range<usize>) {
    let (before, after) =
        (text[..part.start].trim_end_matches(' '), text[part.end..].trim_start_matches(' '));
    let is_item = before.ends_with('-') && !text[part.clone()].contains(": ");
    let start = if is_item { before.len() - 1 } else { part.start };
    let end = if after.starts_with(',') { text.len() - after.len() + 1 } else { part.end };
    let spaces: String = text[start..end].chars().map(|c| if c == '\n' { c } else { ' ' }).collect();
    text.replace_range(start..end, &spaces);
}
