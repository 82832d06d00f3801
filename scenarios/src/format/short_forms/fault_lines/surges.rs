//! The line `surge 3x at 5s for 10s`, which stands among the faults and lowers to a curve of each client's load.

use std::ops::Range;

use sim_core::SimDuration;

use super::read::{default_start, times_in};
use crate::format::short_forms::bounds::outline;
use crate::format::short_forms::surge;
use crate::synonyms::{FAULTS, letters};
use crate::syntax::{Diagnostic, Document, Kind, Node, ParseError};

/// Returns the number of words that name a surge at the beginning of a line.
fn verb_length(words: &[&str]) -> Option<usize> {
    let is_verb = |typed: String| FAULTS.meanings_of(&letters(&typed)).any(|verb| verb == surge::VERB);
    [2, 1].into_iter().find(|length| words.get(..*length).is_some_and(|verb| is_verb(verb.concat())))
}

pub(crate) fn is_surge(line: &str) -> bool {
    verb_length(&Vec::from_iter(line.split_whitespace())).is_some()
}

fn factor(word: &str) -> Option<f64> {
    word.strip_suffix('x')?.parse().ok().filter(|factor| (0.0..=1e6).contains(factor))
}

/// Returns the line of a surge with another factor.
pub(crate) fn with_factor(line: &str, amount: &str) -> String {
    let words = line.split_whitespace().map(|word| factor(word).map_or(word, |_| amount));
    Vec::from_iter(words).join(" ")
}

/// Removes each surge from the faults, and changes the load.
pub(in super::super) fn expand(document: &mut Document) -> Result<(), Box<Diagnostic>> {
    let is_meant = |item: &Node| item.as_text().is_some_and(is_surge);
    while let Some(index) =
        document.root().field("faults").and_then(|all| all.items().iter().position(is_meant))
    {
        let Some(Node { kind: Kind::List(items), .. }) = document.root_mut().field_mut("faults") else {
            break;
        };
        let item = items.remove(index);
        // The deserializer reports a malformed part.
        let Some(scenario) = outline(document.root()) else { continue };
        let found = match surge::is_possible(&scenario) {
            true => read(item.as_text().unwrap_or_default(), scenario.run.duration),
            false => Err(ParseError::new("a surge needs clients with a rate; set `load`")),
        };
        let (during, factor) =
            found.map_err(|wrong| document.report(wrong.at(item.span).within("faults")))?;
        surge::overrides(&scenario, during, factor).iter().try_for_each(|line| document.apply(line))?;
    }
    Ok(())
}

fn read(line: &str, duration: SimDuration) -> Result<(Range<SimDuration>, f64), ParseError> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let length = verb_length(&words).unwrap_or(1);
    let (end, times) = times_in(&words, length)?;
    let is_filler = |word: &&str| ["load", "clients", "users", "traffic", "to", "by"].contains(word);
    let rest: Vec<&str> = words[length..end].iter().copied().filter(|word| !is_filler(word)).collect();
    let (Some(factor), [_], None) = (rest.first().and_then(|word| factor(word)), &rest[..], &times.every)
    else {
        let problem = ParseError::new("a surge multiplies the load of all clients, once");
        return Err(problem.help("write `surge 3x at 5s for 10s`"));
    };
    let start = times.at.unwrap_or(default_start(duration));
    let end = match (times.duration, times.until) {
        (None, until) => until.unwrap_or(duration),
        (Some(sim_core::Distribution::Fixed(length)), None) => start.saturating_add(length),
        _ => return Err(ParseError::new("a surge has one fixed end; write `for 10s`")),
    };
    if start >= end.min(duration) {
        return Err(ParseError::new(format!(
            "a surge at {start} needs a later end, within the run of {duration}"
        )));
    }
    Ok((start..end, factor))
}
