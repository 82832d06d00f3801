//! Replaces the aliases of fields and variants by their standard names, in the trees and paths that users write.
//!
//! Each function follows the [`Shape`] of the value, because an alias means different things in different types:
//! `least` stands for `min` in a concurrency limit, and for `minimum_calls` in a circuit breaker.

use sim_core::Describe as _;
use sim_core::clients::ConsistencyLevels;
use sim_core::types::describe::{Description, Member, Shape};

use crate::synonyms::{CHOICES, MODELS, letters};
use crate::syntax::data::has_fields;
use crate::syntax::error::ParseError;
use crate::syntax::path::{self, Segment, Step};
use crate::syntax::tree::{Kind, Name, Node};
use crate::syntax::{distributions, locate, spellings};

/// Gives all fields and variants in a tree their standard names, and translates products' spellings of values. Leaves
/// unknown names for the deserializer to reject.
///
/// # Errors
/// A record sets the same field under two names.
pub(crate) fn standardize_tree(root: &mut Node, shape: Shape) -> Result<(), ParseError> {
    Renamer::default().value(root, shape)
}

/// Like `standardize_tree`, for a tree that was standard until the override `source` set the value at `path`.
pub(super) fn standardize_change(
    root: &mut Node,
    shape: Shape,
    path: &[Segment],
    source: u32,
) -> Result<(), ParseError> {
    Renamer { change: Some(Change { path, source }) }.value(root, shape)
}

/// Replaces the aliases in a field path that a user wrote.
pub(crate) fn without_aliases(text: &str, shape: Shape) -> String {
    let mut standard = text.to_string();
    let Ok(written) = path::parse(text) else { return standard };
    let mut segments = written.clone();
    standardize_segments(&mut segments, None, shape);
    // From the end, so that the earlier positions stay valid.
    for (segment, written) in segments.iter().zip(&written).rev() {
        if let Step::Name(name) = &segment.step
            && segment != written
            && !text[segment.start..].starts_with('[')
        {
            standard.replace_range(segment.start..segment.end, name);
        }
    }
    standard
}

/// Gives the steps of a path their standard names, up to the first unknown step. Returns the shape of the value that
/// the known steps lead to.
pub(super) fn standardize_segments(segments: &mut [Segment], node: Option<&Node>, shape: Shape) -> Shape {
    target_shape(segments, node, shape).unwrap_or_else(|known| known)
}

/// Like `standardize_segments`, but the shape is an error if a step is unknown.
pub(super) fn target_shape(
    segments: &mut [Segment],
    mut node: Option<&Node>,
    mut shape: Shape,
) -> Result<Shape, Shape> {
    for segment in segments {
        let next = descend(&mut segment.step, node, shape).ok_or(shape)?;
        (node, shape) = (node.and_then(|node| locate::step(node, segment)), next);
    }
    Ok(shape)
}

/// Renames one path step to its standard name, and returns the shape that it leads to.
pub(super) fn descend(step: &mut Step, node: Option<&Node>, shape: Shape) -> Option<Shape> {
    match (&mut *step, shape) {
        (_, Shape::Optional(inner)) => {
            let is_wrapped = node.is_some_and(|node| node.name() == Some("Some"));
            return descend(step, if is_wrapped { node.and_then(content) } else { node }, *inner);
        }
        (Step::Index(_), Shape::List(item)) => return Some(*item),
        (Step::Index(index), Shape::Tuple(parts)) => return parts.get(*index).copied(),
        (Step::Name(_), Shape::Map([_, value])) => return Some(*value),
        (Step::Name(name), _) => {
            if let Some(member) = shape.member(name) {
                *name = member.name.to_string();
                return Some(member.shape);
            }
        }
        (Step::Index(_), _) => {}
    }
    // The path omits a variant name here, so take it from the tree and look inside that variant.
    let variant = shape.member(node?.name()?)?;
    descend(step, content(node?), variant.shape)
}

/// Returns the variant with this name or alias, or else the only one with the same letters, or else the one that the glossary
/// names.
pub(crate) fn choice_named(variants: &[Member], name: &str) -> Option<Member> {
    // `None` may be the absent value of an optional choice.
    let may_differ = name != "None" && name.contains(char::is_alphabetic) && !name.starts_with('-');
    Member::find(variants, name).or_else(|| {
        let wanted = may_differ.then(|| letters(name))?;
        let mut found = variants
            .iter()
            .filter(|own| own.aliases.iter().chain([&own.name]).any(|own| letters(own) == wanted));
        let own = found.next().filter(|_| found.next().is_none()).copied();
        let plural =
            || variants.iter().find(|own| letters(own.name).strip_suffix('s') == Some(&wanted)).copied();
        let model = |name: &str| {
            variants.iter().find(|own| letters(own.name) == name && has_fields(own.shape)).copied()
        };
        own.or_else(plural)
            .or_else(|| CHOICES.meanings_of(name).find_map(|name| Member::find(variants, name)))
            .or_else(|| MODELS.meanings_of(name).find_map(model))
    })
}

/// Returns whether a shape has fields, and none is required.
fn has_defaults(shape: Shape) -> bool {
    has_fields(shape) && shape.members().iter().all(Member::is_optional)
}

fn is_of_levels(description: &Description) -> bool {
    ConsistencyLevels::SHAPE.description().is_some_and(|own| description.is_same(&own))
}

/// Returns the consistency levels of clients that read and write at one level.
fn one_level(level: Node) -> Node {
    let span = level.span;
    let pair = Node { span, kind: Kind::Tuple(None, vec![level, Node::built("1", span)]) };
    let mut levels = Node::built("()", span);
    for kind in ["reads", "writes"] {
        levels.set(kind, Node { span, kind: Kind::List(vec![pair.clone()]) });
    }
    levels
}

/// The single value in a node's brackets.
fn content(node: &Node) -> Option<&Node> {
    match &node.kind {
        Kind::Tuple(_, items) if items.len() == 1 => items.first(),
        _ => None,
    }
}

/// Replaces an alias of the struct before its brackets.
fn standardize_struct_name(name: Option<&mut Name>, of: &Description) {
    if let Some(name) = name.filter(|name| of.aliases.contains(&name.text.as_str())) {
        name.text = of.name.to_string();
    }
}

/// A walk through a tree that replaces aliases.
#[derive(Default)]
struct Renamer<'a> {
    /// Limits the walk to the items of lists and maps that one override may have changed.
    change: Option<Change<'a>>,
}

struct Change<'a> {
    path: &'a [Segment],
    source: u32,
}

impl Change<'_> {
    /// Returns the indexes of the items that the override has passed through or appended.
    fn indexes(&self, items: &[Node]) -> Vec<usize> {
        let appended = items.iter().rev().take_while(|item| item.span.source == self.source).count();
        let earlier = items.len() - appended;
        let passed = self.path.iter().filter_map(|segment| match segment.step {
            Step::Index(index) if index < earlier => Some(index),
            _ => None,
        });
        passed.chain(earlier..items.len()).collect()
    }

    /// Returns whether the override has passed through or added an entry of a map.
    fn touches(&self, key: &Node, value: &Node) -> bool {
        let is_key =
            |segment: &Segment| matches!(&segment.step, Step::Name(name) if key.scalar() == Some(name));
        value.span.source == self.source || self.path.iter().any(is_key)
    }
}

impl Renamer<'_> {
    fn value(&self, node: &mut Node, shape: Shape) -> Result<(), ParseError> {
        match (shape, &mut node.kind) {
            (Shape::Optional(inner), Kind::Tuple(Some(name), items))
                if name.text == "Some" && items.len() == 1 =>
            {
                self.value(&mut items[0], *inner)
            }
            (Shape::Optional(inner), Kind::Word(word))
                if let Some(is_on) = spellings::switch(word).filter(|_| has_defaults(*inner)) =>
            {
                *node = Node::built(if is_on { "()" } else { "None" }, node.span);
                Ok(())
            }
            (Shape::Optional(inner), _) => self.value(node, *inner),
            (Shape::List(item), Kind::List(items)) => self.items(items, |_| Some(*item)),
            (Shape::Tuple(parts), Kind::Tuple(_, items)) => {
                self.items(items, |index| parts.get(index).copied())
            }
            (Shape::Map([_, shape]), Kind::Map(entries)) => {
                for (key, value) in entries {
                    if self.change.as_ref().is_none_or(|change| change.touches(key, value)) {
                        self.value(value, *shape).map_err(|problem| problem.within(key.as_segment()))?;
                    }
                }
                Ok(())
            }
            (Shape::Fields(members), Kind::Record(_, fields)) => self.fields(fields, members),
            (Shape::Named(describe), kind) => match (describe(), kind) {
                (description, Kind::Text(_)) if distributions::is_distribution(&description) => {
                    distributions::expand(node);
                    Ok(())
                }
                (description, _) if distributions::is_backoff(&description) => {
                    distributions::expand_backoff(node);
                    self.variant(node, &description.members)
                }
                (description, Kind::Word(level) | Kind::Text(level)) if is_of_levels(&description) => {
                    *node = one_level(Node { kind: Kind::Word(level.clone()), span: node.span });
                    Renamer::default().value(node, shape)
                }
                (description, _) if description.is_enum => self.variant(node, &description.members),
                (description, Kind::Record(name, fields)) => {
                    standardize_struct_name(name.as_mut(), &description);
                    self.fields(fields, &description.members)
                }
                (description, Kind::Tuple(name, _)) => {
                    standardize_struct_name(name.as_mut(), &description);
                    Ok(())
                }
                // An entry of `load` may be a list of what its shape describes.
                (_, Kind::List(items)) => self.items(items, |_| Some(shape)),
                _ => Ok(()),
            },
            _ => Ok(()),
        }
    }

    fn items(&self, items: &mut [Node], shape_at: impl Fn(usize) -> Option<Shape>) -> Result<(), ParseError> {
        let indexes = match &self.change {
            Some(change) => change.indexes(items),
            None => (0..items.len()).collect(),
        };
        for index in indexes {
            let Some(shape) = shape_at(index) else { continue };
            self.value(&mut items[index], shape).map_err(|problem| problem.within(format!("[{index}]")))?;
        }
        Ok(())
    }

    fn fields(&self, fields: &mut [(Name, Node)], members: &[Member]) -> Result<(), ParseError> {
        let mut seen: Vec<(&str, String)> = Vec::new();
        for (name, value) in fields {
            let Some(member) = Member::find(members, &name.text) else { continue };
            if let Some((_, first)) = seen.iter().find(|(standard, _)| *standard == member.name) {
                let problem =
                    ParseError::new(format!("`{first}` and `{}` are two names of one field", name.text));
                let help = format!("keep only `{}`", member.name);
                return Err(problem.at(name.span).within(member.name).help(help));
            }
            seen.push((member.name, name.text.clone()));
            member.name.clone_into(&mut name.text);
            if let Some(kind) = spellings::translate(value, &member) {
                value.kind = kind;
            }
            self.value(value, member.shape).map_err(|problem| problem.within(member.name))?;
        }
        Ok(())
    }

    fn variant(&self, node: &mut Node, variants: &[Member]) -> Result<(), ParseError> {
        // A product's name for a variant may be a number, or need quotes: `1`, `"when-synced"`.
        if let Kind::Number(text) | Kind::Quantity(text) | Kind::Text(text) = &node.kind
            && choice_named(variants, text).is_some_and(|variant| variant.name != text)
        {
            node.kind = Kind::Word(text.clone());
        }
        let name = match &mut node.kind {
            Kind::Word(word) => word,
            Kind::Tuple(Some(name), _) | Kind::Record(Some(name), _) => &mut name.text,
            _ => return Ok(()),
        };
        let Some(variant) = choice_named(variants, name) else { return Ok(()) };
        variant.name.clone_into(name);
        if matches!(node.kind, Kind::Word(_)) && has_defaults(variant.shape) {
            *node = node.with_brackets();
        }
        let renamed = match &mut node.kind {
            Kind::Tuple(_, items) if items.len() == 1 => self.value(&mut items[0], variant.shape),
            // A variant can contain a struct's fields or a tuple's items directly, without a second pair of brackets.
            Kind::Record(_, fields) => self.fields(fields, &variant.shape.members()),
            _ if matches!(variant.shape, Shape::Tuple(_)) => self.value(node, variant.shape),
            _ => Ok(()),
        };
        renamed.map_err(|problem| problem.within(variant.name))
    }
}

#[cfg(all(test, feature = "services"))]
mod tests {
    use super::standardize_tree;
    use crate::format::schema::FILE_SHAPE;
    use crate::syntax::Document;
    use crate::syntax::write::on_one_line;

    #[test]
    fn an_override_leaves_nothing_for_a_walk_of_the_whole_tree() {
        let text = r#"(model: Service(services: {"a": (steps: []), "b": (steps: [])}), faults: [(), ()])"#;
        let mut document = Document::parse(text, "a.ron", FILE_SHAPE, &[]).expect("a tree");
        // Each line has the alias `lasts` or `chance`.
        for line in [
            "faults[0]=(lasts: 1s)",
            "faults+=[(lasts: 2s), (lasts: 3s)]",
            "model.services.c=(steps: [Call(chance: 1%)])",
            "model.services.a.steps+=Call(chance: 2%)",
            "model.services.c.steps[0].Call=(chance: 3%)",
        ] {
            document.apply(line).unwrap_or_else(|why| panic!("{why}"));
            let mut whole = document.root().clone();
            standardize_tree(&mut whole, FILE_SHAPE).expect(line);
            let found = on_one_line(document.root());
            assert_eq!(found, on_one_line(&whole), "{line}");
            assert!(!found.contains("lasts") && !found.contains("chance"), "{found}");
        }
    }
}
