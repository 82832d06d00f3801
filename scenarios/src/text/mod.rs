//! Scenario text: RON with positions. A text becomes a tree in which every value knows where it stands, overrides are
//! put into the tree, and typed values are read from it; so whatever is wrong, at whatever stage, can be shown in
//! place.
//!
//! The language is RON 0.12 with three liberties: quantities may stand without quotes (`150ms`, `10%`, `50/s`),
//! `Some(…)` may be left out, and a bare quantity where a variant `Fixed` is possible means `Fixed(quantity)`. What RON
//! lets pass is refused: duplicate fields and keys, `NaN`, `inf`. `brief` is the way back.

mod aliases;
mod brief;
mod de;
mod diagnostic;
mod former;
mod locate;
mod parse;
mod path;
mod problem;
mod set;
mod tree;
mod typo;
mod variants;
pub(crate) mod write;

pub(crate) use aliases::{standard_path, standard_text};
pub(crate) use brief::brief;
pub(crate) use de::{raise, read_by, read_variant, tree_of, variant_name};
pub use diagnostic::Diagnostic;
pub(crate) use former::with_former_names;
pub(crate) use problem::{Problem, nearest};
pub(crate) use tree::{Kind, Name, Node, Place, Source};
pub(crate) use variants::variants;

use serde::de::DeserializeOwned;
use sim_core::describe::Shape;

/// Reads a typed value from part of a tree, if it is one.
pub(crate) fn read_node<T: DeserializeOwned>(node: &Node) -> Option<T> {
    de::read(node).ok()
}

/// A text with its overrides applied, ready to be read. Its tree has the standard names of fields and variants.
#[derive(Debug)]
pub(crate) struct Document {
    sources: Vec<Source>,
    root: Node,
    shape: Shape,
}

impl Document {
    /// Parses a text and puts overrides (`path=value`) into it. `origin` is the file as messages name it, and
    /// `shape` describes its type.
    pub(crate) fn parse(
        text: &str,
        origin: &str,
        shape: Shape,
        overrides: &[String],
    ) -> Result<Document, Box<Diagnostic>> {
        Document::amended(text, origin, shape, overrides.iter().map(|line| ("--set", line.as_str())))
    }

    /// The same with lines `path=value` from several sources, each with the name that messages call it.
    pub(crate) fn amended<'l>(
        text: &str,
        origin: &str,
        shape: Shape,
        lines: impl Iterator<Item = (&'l str, &'l str)>,
    ) -> Result<Document, Box<Diagnostic>> {
        let mut sources = vec![Source { label: origin.to_string(), text: text.to_string() }];
        let show = |problem: Problem, sources: &[Source]| Diagnostic::new(problem, sources);
        let mut root = parse::document(text, 0).map_err(|problem| show(problem, &sources))?;
        aliases::standardize_tree(&mut root, shape).map_err(|problem| show(problem, &sources))?;
        for (label, line) in lines {
            sources.push(Source { label: label.into(), text: line.into() });
            let source = (sources.len() - 1) as u32;
            set::apply(&mut root, shape, line, source).map_err(|problem| show(problem, &sources))?;
        }
        Ok(Document { sources, root, shape })
    }

    /// Puts other items in place of those that only name them, such as `Swarm()` in a list of faults. `find` has their text.
    pub(crate) fn expand(
        mut self,
        field: &str,
        find: impl Fn(&str) -> Option<&'static str>,
    ) -> Result<Document, Box<Diagnostic>> {
        let Kind::Record(_, fields) = &mut self.root.kind else { return Ok(self) };
        let list = fields.iter_mut().find(|(name, _)| name.text == field).map(|(_, list)| list);
        let Some(Node { kind: Kind::List(items), .. }) = list else { return Ok(self) };
        let mut expanded = Vec::new();
        for item in items.drain(..) {
            let name = match &item.kind {
                Kind::Word(name) => Some(name.as_str()),
                Kind::Tuple(Some(name), fields) if fields.is_empty() => Some(name.text.as_str()),
                _ => None,
            };
            let Some(text) = name.and_then(&find) else {
                expanded.push(item);
                continue;
            };
            let text = format!("[{text}]");
            let found = parse::value_from(&text, self.sources.len() as u32, 0);
            self.sources.push(Source { label: "a fault plan".into(), text });
            match found.map_err(|problem| Diagnostic::new(problem, &self.sources))?.kind {
                Kind::List(own) => expanded.extend(own),
                _ => expanded.push(item),
            }
        }
        *items = expanded;
        Ok(self)
    }

    /// Reads the typed value.
    pub(crate) fn read<T: DeserializeOwned>(&self) -> Result<T, Box<Diagnostic>> {
        de::read(&self.root).map_err(|problem| {
            let shape = aliases::standardize_segments(&mut problem.segments(), Some(&self.root), self.shape);
            Diagnostic::new(problem.with_standard_names(shape), &self.sources)
        })
    }

    /// Shows something that is wrong with the field of this path, or as near to it as the text goes. `names` are those
    /// that could have been meant.
    pub(crate) fn wrong(&self, path: &str, message: &str, names: &[String]) -> Box<Diagnostic> {
        Diagnostic::new(locate::problem(&self.root, self.shape, path, message, names), &self.sources)
    }

    /// The tree.
    pub(crate) fn root(&self) -> &Node {
        &self.root
    }

    /// Part of the document as one of its own.
    pub(crate) fn field(&self, name: &str) -> Option<Document> {
        let root = self.root.field(name)?.clone();
        let shape = self.shape.member(name).map_or(Shape::NOTHING, |field| field.shape);
        Some(Document { sources: self.sources.clone(), root, shape })
    }
}
