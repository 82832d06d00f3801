//! A syntax tree as plain data, for the player. The player then finds values by path, and parses no text.

use serde::Serialize;
use sim_core::types::describe::Shape;

use crate::syntax::aliases::{descend, standardize_segments};
use crate::syntax::path::{self, Segment, Step};
use crate::syntax::tree::{Kind, Node};
use crate::syntax::write::on_one_line;
use crate::syntax::{Document, locate};

/// A value in a scenario, with standard names and without `Some(…)`.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(crate) struct Item {
    /// The value as RON. The content of a variant with several fields repeats the variant's name.
    text: String,
    /// A word, a number, a quantity or a string, without quotes. `None` for any other value.
    scalar: Option<String>,
    /// The items of a list, the fields of a record or the entries of a map. A variant has its content under its name.
    parts: Vec<(Step, Item)>,
}

/// A value in a document.
pub(crate) struct Location<'a> {
    /// The path from the root, with the name of every variant.
    pub(crate) path: Vec<Step>,
    node: &'a Node,
    shape: Shape,
    /// Whether `path` ends with the node's own name, as it does for the fields of `Retry(attempts: 3)`.
    is_content: bool,
}

impl Document {
    /// Finds the value at a path, which may have aliases and omit the names of variants.
    pub(crate) fn locate(&self, path: &str) -> Option<Location<'_>> {
        let mut segments = path::parse(path).ok()?;
        standardize_segments(&mut segments, Some(&self.root), self.shape);
        let mut location =
            Location { path: Vec::new(), node: &self.root, shape: self.shape, is_content: false };
        for Segment { step, .. } in segments {
            while let Some(variant) = location.variant().filter(|variant| *variant != step) {
                location = location.part(variant)?;
            }
            location = location.part(step)?;
        }
        Some(location)
    }
}

impl<'a> Location<'a> {
    pub(crate) fn item(&self) -> Item {
        let part = |step: Step| Some((step.clone(), self.part(step)?.item()));
        Item {
            text: on_one_line(self.node),
            scalar: self.node.scalar().map(String::from),
            parts: self.steps().into_iter().filter_map(part).collect(),
        }
    }

    /// Returns the length of a list, and 0 for any other value.
    pub(crate) fn len(&self) -> usize {
        self.node.items().len()
    }

    fn steps(&self) -> Vec<Step> {
        if let Some(variant) = self.variant() {
            return vec![variant];
        }
        match &self.node.kind {
            Kind::List(items) | Kind::Tuple(_, items) => (0..items.len()).map(Step::Index).collect(),
            Kind::Record(_, fields) => fields.iter().map(|(name, _)| Step::Name(name.text.clone())).collect(),
            Kind::Map(entries) => entries.iter().map(|(key, _)| Step::Name(key.as_segment())).collect(),
            Kind::Word(_) | Kind::Number(_) | Kind::Quantity(_) | Kind::Text(_) => Vec::new(),
        }
    }

    /// Returns the name before the node's brackets, unless it is only the name of a struct.
    fn variant(&self) -> Option<Step> {
        let (Kind::Tuple(Some(name), _) | Kind::Record(Some(name), _)) = &self.node.kind else { return None };
        let is_struct = self.shape.description().is_some_and(|description| !description.is_enum);
        (!self.is_content && !is_struct).then(|| Step::Name(name.text.clone()))
    }

    fn part(&self, step: Step) -> Option<Location<'a>> {
        let mut segment = Segment { step, start: 0, end: 0 };
        let found = locate::step(self.node, &segment)?;
        let shape = descend(&mut segment.step, Some(self.node), self.shape).unwrap_or(Shape::NOTHING);
        Some(Location {
            path: [self.path.as_slice(), &[segment.step]].concat(),
            node: if found.name() == Some("Some") { found.unwrapped() } else { found },
            shape,
            is_content: std::ptr::eq(found, self.node),
        })
    }
}
