//! Parser for scenario files, with source positions: RON, and in `data` YAML and JSON.
//!
//! Text is parsed into a syntax tree in which every value has a span. Overrides are applied to the tree, and typed
//! values are deserialized from it. An error at any stage can therefore point to its source.
//!
//! The language is RON 0.12 with three extensions. Quantities need no quotes (`150ms`, `10%`, `50/s`). `Some(…)` may be
//! omitted. A bare quantity means `Fixed(quantity)` where that variant exists. Unlike RON, it rejects duplicate fields
//! and keys, `NaN` and `inf`. `print` serializes values back to text.

mod aliases;
pub mod comment;
pub mod data;
mod de;
mod diagnostic;
pub(crate) mod distributions;
mod edit;
mod error;
mod foreign_syntax;
mod locate;
mod notation;
pub(crate) mod old_percentages;
mod outline;
mod overrides;
mod parse;
mod path;
mod print;
mod spellings;
mod tree;
pub(crate) mod variants;
pub mod write;

pub use crate::synonyms::letters;
pub(crate) use aliases::{choice_named, standardize_tree, without_aliases};
pub use de::{raise, read_at, read_by, read_variant, tree_of, variant_name};
pub use diagnostic::Diagnostic;
pub use error::{Correction, ParseError, kind_of, lowercase_words, nearest};
pub(crate) use notation::is_data;
pub(crate) use outline::Item;
pub use path::{Step, keyed, path_steps};
pub(crate) use path::{path_text, steps_of};
pub(crate) use print::brief;
pub use spellings::spelling_of;
pub(crate) use spellings::{switch, translate};
pub use tree::{Kind, Name, Node, Source, SourceSpan};
pub(crate) use variants::variants;

use std::borrow::Cow;

use diagnostic::OVERRIDE;
use serde::de::DeserializeOwned;
use sim_core::types::describe::Shape;

/// Deserializes a value from a syntax node. Returns `None` on any error.
pub fn read_node<T: DeserializeOwned>(node: &Node) -> Option<T> {
    de::read_at(node).ok()
}

/// A syntax tree with its overrides applied and its aliases replaced by standard names, ready to be deserialized.
#[derive(Clone, Debug)]
pub struct Document {
    sources: Vec<Source>,
    root: Node,
    shape: Shape,
    /// The generated parts of the tree, most specific first.
    generated: Vec<Generated>,
    /// Whether the tree was edited other than by an override. A generated part may still have aliases.
    is_edited: bool,
}

/// A part of a tree that derives from another field, whose path errors should name.
#[derive(Clone, Debug)]
struct Generated {
    path: String,
    origin: String,
    origin_span: SourceSpan,
}

impl Document {
    /// Parses `text` and applies `path=value` overrides. `origin` names the file in error messages, and `shape`
    /// describes the type that the text will be deserialized to.
    pub fn parse(
        text: &str,
        origin: &str,
        shape: Shape,
        overrides: &[String],
    ) -> Result<Document, Box<Diagnostic>> {
        Document::parse_labeled(text, origin, shape, overrides.iter().map(|line| (OVERRIDE, line.as_str())))
    }

    /// Like `parse`, but each override comes with a label that names its source in error messages.
    pub(crate) fn parse_labeled<'l>(
        text: &str,
        origin: &str,
        shape: Shape,
        lines: impl Iterator<Item = (&'l str, &'l str)>,
    ) -> Result<Document, Box<Diagnostic>> {
        let sources = vec![Source { label: origin.to_string(), text: text.to_string() }];
        let root = if is_data(text, origin) { data::document(text, shape) } else { parse::document(text, 0) };
        let mut root = root.map_err(|problem| Diagnostic::new(problem, &sources))?;
        aliases::standardize_tree(&mut root, shape).map_err(|problem| Diagnostic::new(problem, &sources))?;
        let mut document = Document { sources, root, shape, generated: Vec::new(), is_edited: false };
        for (label, line) in lines {
            document.apply_labeled(label, line)?;
        }
        Ok(document)
    }

    /// Applies one more `path=value` override.
    pub(crate) fn apply(&mut self, line: &str) -> Result<(), Box<Diagnostic>> {
        self.standardize_edits()?;
        self.apply_labeled(OVERRIDE, line)
    }

    /// Applies an override below each of `paths`, for which its text before the offset `from` stands.
    pub(crate) fn apply_below(
        &mut self,
        paths: &[Vec<Step>],
        line: &str,
        from: usize,
    ) -> Result<(), Box<Diagnostic>> {
        self.standardize_edits()?;
        self.sources.push(Source { label: OVERRIDE.into(), text: line.into() });
        let source = self.last_override().source;
        let apply =
            |path: &Vec<Step>| overrides::apply_below(&mut self.root, self.shape, (path, from), line, source);
        paths.iter().try_for_each(apply).map_err(|problem| self.report(problem))
    }

    /// Builds the diagnostic for an override that cannot be applied. `problem` gets the span of its text.
    pub(crate) fn refuse(
        &mut self,
        line: &str,
        problem: impl FnOnce(SourceSpan) -> ParseError,
    ) -> Box<Diagnostic> {
        self.sources.push(Source { label: OVERRIDE.into(), text: line.into() });
        self.report(problem(self.last_override()))
    }

    /// Parses the value of an override, without applying it.
    pub(crate) fn value_of(&mut self, line: &str) -> Result<Node, Box<Diagnostic>> {
        self.sources.push(Source { label: OVERRIDE.into(), text: line.into() });
        let start = line.find('=').map_or(line.len(), |equals| equals + 1);
        overrides::value(line, self.last_override().source, start).map_err(|problem| self.report(problem))
    }

    /// Returns a value whose shape the file's type does not tell, as it is in a field with that shape.
    pub(crate) fn shaped(&self, node: Node, shape: Shape) -> Result<Node, ParseError> {
        let Source { label, text } = &self.sources[0];
        let mut node = if is_data(text, label) { data::read::value(node, shape)? } else { node };
        aliases::standardize_tree(&mut node, shape)?;
        Ok(node)
    }

    pub(crate) fn standardize_edits(&mut self) -> Result<(), Box<Diagnostic>> {
        if self.is_edited {
            aliases::standardize_tree(&mut self.root, self.shape).map_err(|problem| self.report(problem))?;
            self.is_edited = false;
        }
        Ok(())
    }

    fn apply_labeled(&mut self, label: &str, line: &str) -> Result<(), Box<Diagnostic>> {
        self.sources.push(Source { label: label.into(), text: line.into() });
        let source = self.last_override().source;
        overrides::apply(&mut self.root, self.shape, line, source).map_err(|problem| self.report(problem))
    }

    /// Returns the span of the latest override.
    pub(crate) fn last_override(&self) -> SourceSpan {
        let source = self.sources.len() - 1;
        SourceSpan { source: source as u32, start: 0, end: self.sources[source].text.len() }
    }

    /// Makes errors at or below the generated `path` name the field `origin`, whose text is at `origin_span`.
    pub(crate) fn rename_in_errors(&mut self, path: String, origin: &str, origin_span: SourceSpan) {
        self.generated.push(Generated { path, origin: origin.to_string(), origin_span });
    }

    /// Builds the diagnostic for an error in this document.
    pub(crate) fn report(&self, problem: ParseError) -> Box<Diagnostic> {
        let span = problem.0.span;
        let mut diagnostic = Diagnostic::new(problem, &self.sources);
        // An override that addresses the generated part itself keeps its own path.
        let is_in = |part: &&Generated| {
            span.is_some_and(|span| {
                let line = &self.sources[span.source as usize].text;
                part.origin_span.contains(span) || span.source > 0 && line.starts_with(&part.origin)
            })
        };
        let renamed = self.generated.iter().filter(is_in).find_map(|part| {
            let rest = diagnostic.path.strip_prefix(&part.path)?;
            (rest.is_empty() || rest.starts_with(['.', '['])).then(|| format!("{}{rest}", part.origin))
        });
        if let Some(path) = renamed {
            diagnostic.path = path;
        }
        diagnostic
    }

    /// Expands preset names in the list `field`, such as `Swarm()` in `faults`. `find` returns the text of a preset's
    /// items.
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
                Kind::List(inner) => expanded.extend(inner),
                _ => expanded.push(item),
            }
        }
        *items = expanded;
        self.is_edited = true;
        Ok(self)
    }

    pub fn read<T: DeserializeOwned>(&self) -> Result<T, Box<Diagnostic>> {
        de::read_at(&self.root).map_err(|problem| {
            let shape_at = |path: &mut [_]| aliases::standardize_segments(path, Some(&self.root), self.shape);
            let mut path = problem.segments();
            let shape = shape_at(&mut path);
            let problem = problem.with_missing_unit(
                self.root.at(&Vec::from_iter(path.iter().map(|own| own.step.clone()))),
                shape,
            );
            path.pop();
            self.report(problem.with_unit(shape_at(&mut path)).with_standard_names(shape))
        })
    }

    /// Builds a diagnostic for the field at `path`, or for its nearest ancestor in the text. `names` supplies "did you
    /// mean" suggestions.
    pub fn error_at(&self, path: &str, message: &str, names: &[String]) -> Box<Diagnostic> {
        let diagnostic = self.report(locate::problem(self, path, message, names));
        Box::new(Diagnostic { is_local: false, ..*diagnostic })
    }

    /// Rejects a top-level field that the document's shape lacks, for a document that is read in parts. `others` are
    /// further names to offer.
    pub(crate) fn reject_unknown_fields(
        &self,
        others: &dyn Fn() -> Vec<&'static str>,
    ) -> Result<(), Box<Diagnostic>> {
        let Kind::Record(_, fields) = &self.root.kind else { return Ok(()) };
        let members = self.shape.members();
        let is_known = |name: &Name| members.iter().any(|member| member.name == name.text);
        let Some((name, _)) = fields.iter().find(|(name, _)| !is_known(name)) else { return Ok(()) };
        let own = members.iter().flat_map(|own| own.aliases.iter().copied().chain([own.name]));
        let known: Vec<&str> = own.chain(others()).collect();
        let problem = ParseError::unknown("field", &name.text, &known).at(name.span).within(&name.text);
        Err(Diagnostic::new(problem.with_standard_names(self.shape), &self.sources))
    }

    /// Keeps only the top-level fields that `part` has.
    pub(crate) fn with_fields_of(mut self, part: Shape) -> Document {
        if let Kind::Record(name, fields) = &mut self.root.kind {
            fields.retain(|(field, _)| part.member(&field.text).is_some());
            // The text may name the whole type, which a part of another name would reject.
            let type_name = |shape: Shape| shape.description().map(|of| of.name);
            name.take_if(|_| type_name(part) != type_name(self.shape));
        }
        self
    }

    /// Returns the source text of the value at `path`.
    pub(crate) fn text_at(&self, path: &str) -> Option<&str> {
        let span = path::parse(path).ok()?.iter().try_fold(&self.root, locate::step)?.span;
        self.sources[span.source as usize].text.get(span.start..span.end)
    }

    /// Removes the field, the entry or the item at `path`, if it exists.
    pub(crate) fn remove(&mut self, path: &str) {
        let node = path::parse(path).ok().and_then(|path| path.iter().try_fold(&self.root, locate::step));
        if let Some(span) = node.map(|node| node.span) {
            self.root.remove_part(span);
        }
    }

    /// Returns the comment at the top of the file, without its markers.
    pub fn opening_comment(&self) -> String {
        let Source { label, text } = &self.sources[0];
        if is_data(text, label) { comment::of_data(text) } else { comment::opening(text.lines(), "//") }
    }

    /// Returns a valid file as RON: its own text, or a translation with the opening comment.
    pub fn to_ron(&self) -> Cow<'_, str> {
        let Source { label, text } = &self.sources[0];
        if !is_data(text, label) {
            return text.into();
        }
        let mut root = self.root.clone();
        write::quote_quantities(&mut root);
        format!("{}{}\n", comment::marked(&self.opening_comment(), "//"), write::pretty_print(&root, 0, 0))
            .into()
    }

    pub fn root(&self) -> &Node {
        &self.root
    }

    pub(crate) fn root_mut(&mut self) -> &mut Node {
        self.is_edited = true;
        &mut self.root
    }

    /// Returns a top-level field as a separate document.
    pub(crate) fn field(&self, name: &str) -> Option<Document> {
        let root = self.root.field(name)?.clone();
        let shape = self.shape.member(name).map_or(Shape::NOTHING, |field| field.shape);
        Some(Document {
            sources: self.sources.clone(),
            root,
            shape,
            generated: Vec::new(),
            is_edited: self.is_edited,
        })
    }
}
