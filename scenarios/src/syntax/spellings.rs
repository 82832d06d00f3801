//! Translates a product's spelling of a value into Squall's, for the fields that declare a [`Spelling`].
//!
//! The translation happens in the tree, so types, hashes and conversions see only Squall's spelling.

use sim_core::SimDuration;
use sim_core::types::describe::{Member, Shape, Spelling};
use sim_core::types::quantity::cores;

use crate::syntax::parse;
use crate::syntax::tree::{Kind, Node};

/// Returns the product's spelling that a field accepts. Its name may state the unit, as `linger_ms` does.
#[must_use]
pub fn spelling_of(field: &Member) -> Option<Spelling> {
    let has_unit = field.name.ends_with("_ms") || field.name.ends_with("_milliseconds");
    let is_in_ms = has_unit && matches!(field.shape, Shape::Plain("u32", _));
    field.spelling.or(is_in_ms.then_some(Spelling::Milliseconds))
}

/// Returns the value of `field` in Squall's spelling, if `node` has it in the product's.
pub(crate) fn translate(node: &Node, field: &Member) -> Option<Kind> {
    let spelling = spelling_of(field)?;
    let node = match &node.kind {
        Kind::Tuple(Some(name), items) if name.text == "Some" && items.len() == 1 => &items[0],
        _ => node,
    };
    let text = node.scalar()?;
    match spelling {
        Spelling::Milliseconds | Spelling::Seconds if matches!(field.shape, Shape::Plain("u32", _)) => {
            let (ns, unit) = (
                text.parse::<SimDuration>().ok()?.0,
                if spelling == Spelling::Seconds { 1_000_000_000 } else { 1_000_000 },
            );
            ns.is_multiple_of(unit).then(|| Kind::Number((ns / unit).to_string()))
        }
        Spelling::Milliseconds => duration(text, "ms"),
        Spelling::Seconds => duration(text, "s"),
        Spelling::WholePercent if text.parse::<f64>().ok()? < 1.0 => None,
        Spelling::Percent | Spelling::WholePercent => {
            text.parse::<f64>().is_ok().then(|| Kind::Text(format!("{text}%")))
        }
        Spelling::Cores if matches!(node.kind, Kind::Number(_)) => None,
        Spelling::Cores => Some(Kind::Number(cores(text)?.to_string())),
        Spelling::OnOff if text.parse::<bool>().is_ok() => None,
        Spelling::OnOff => switch(text).map(|is_on| Kind::Word(is_on.to_string())),
        Spelling::Words => Some(list(text, node, field.shape.item())),
    }
}

/// Reads the value of a switch.
pub(crate) fn switch(word: &str) -> Option<bool> {
    match word {
        "true" | "on" | "yes" => Some(true),
        "false" | "off" | "no" => Some(false),
        _ => None,
    }
}

/// Gives a bare number the product's `unit`.
fn duration(number: &str, unit: &str) -> Option<Kind> {
    let text = format!("{number}{unit}");
    let is_bare = number.ends_with(|last: char| last.is_ascii_digit());
    (is_bare && text.parse::<SimDuration>().is_ok()).then_some(Kind::Text(text))
}

/// Splits `text` at spaces. If the list's items are pairs, two words make one item.
fn list(text: &str, whole: &Node, item: Shape) -> Kind {
    let node = |kind| Node { span: whole.span, kind };
    let words: Vec<Node> = text.split_ascii_whitespace().map(|word| node(parse::bare(word))).collect();
    Kind::List(match item {
        Shape::Tuple([_, _]) => words.chunks(2).map(|pair| node(Kind::Tuple(None, pair.to_vec()))).collect(),
        _ => words,
    })
}
