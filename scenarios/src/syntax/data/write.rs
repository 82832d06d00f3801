//! Turns the tree of a typed value into the plain data of YAML and JSON.

use std::collections::BTreeSet;

use serde::{Serialize, Serializer};
use serde_json::Value;
use sim_core::types::describe::Shape;

use super::{has_fields, variant};
use crate::syntax::de::parse_integer;
use crate::syntax::tree::{Kind, Node};

/// A value of YAML or JSON. A mapping has scalars as keys, and keeps their order.
#[derive(Clone, Debug, PartialEq)]
pub enum Data {
    /// Null, a boolean, a number or a string.
    Scalar(Value),
    List(Vec<Data>),
    Mapping(Vec<(Value, Data)>),
}

impl Data {
    /// Converts a tree that is valid for `shape`.
    pub fn of(node: &Node, shape: Shape) -> Data {
        match (&node.kind, shape) {
            (Kind::Word(word), Shape::Optional(_)) if word == "None" => Data::Scalar(().into()),
            (Kind::Tuple(Some(name), items), Shape::Optional(inner))
                if name.text == "Some" && items.len() == 1 =>
            {
                Data::of(&items[0], *inner)
            }
            (_, Shape::Optional(inner)) => Data::of(node, *inner),
            (Kind::Word(word), _) => {
                Data::Scalar(word.parse::<bool>().map_or(word.as_str().into(), Into::into))
            }
            (Kind::Text(text) | Kind::Quantity(text), _) => Data::Scalar(text.as_str().into()),
            (Kind::Number(text), _) => Data::Scalar(number(text)),
            (Kind::List(items), Shape::List(item)) => list(items, *item),
            (Kind::List(items), _) => list(items, shape),
            (Kind::Map(entries), _) => {
                let values = if let Shape::Map([_, values]) = shape { *values } else { Shape::NOTHING };
                let entry = |(key, value): &(Node, Node)| (key.as_segment().into(), Data::of(value, values));
                Data::Mapping(entries.iter().map(entry).collect())
            }
            // The value of a short form has no shape.
            (Kind::Tuple(Some(name), _) | Kind::Record(Some(name), _), Shape::Tuple([])) => match &*name.text
            {
                "Some" => content(node, shape),
                name => named(node, name, shape),
            },
            (Kind::Tuple(None, items), Shape::Tuple([])) if items.len() > 1 => list(items, shape),
            (Kind::Tuple(name, _) | Kind::Record(name, _), _) => {
                // Any other name is that of a struct, or of a preset.
                match name.as_ref().and_then(|name| variant(shape, &name.text)) {
                    Some(variant) => named(node, variant.name, variant.shape),
                    None => match node.name().filter(|name| is_preset(node, name, shape)) {
                        Some(name) => Data::Scalar(name.into()),
                        None => content(node, shape),
                    },
                }
            }
        }
    }

    fn is_scalar(&self) -> bool {
        matches!(self, Data::Scalar(_))
    }
}

fn number(text: &str) -> Value {
    let whole = parse_integer(text).and_then(serde_json::Number::from_i128);
    whole.map_or_else(|| text.replace('_', "").parse::<f64>().ok().into(), Into::into)
}

fn is_preset(node: &Node, name: &str, shape: Shape) -> bool {
    let is_own = shape.description().is_some_and(|own| own.is_named(name));
    !is_own && matches!(&node.kind, Kind::Tuple(_, items) if items.is_empty())
}

/// Pairs that begin with distinct names become one mapping, and each other pair with a long second part its own.
fn list(items: &[Node], shape: Shape) -> Data {
    let items: Vec<Data> = items.iter().map(|item| Data::of(item, shape)).collect();
    let as_entry = |item: &Data| match item {
        Data::List(pair) if matches!(shape, Shape::Tuple([_, _])) => match &pair[..] {
            [Data::Scalar(key), value] if !key.is_null() => Some((key.clone(), value.clone())),
            _ => None,
        },
        _ => None,
    };
    let entries = items.iter().map(as_entry).collect::<Option<Vec<_>>>();
    let Some(entries) = entries.filter(|entries| !entries.is_empty()) else { return Data::List(items) };
    let names =
        entries.iter().filter_map(|(key, _)| key.as_str().filter(|key| key.starts_with(char::is_alphabetic)));
    if BTreeSet::from_iter(names).len() == entries.len() {
        Data::Mapping(entries)
    } else if entries.iter().all(|(_, value)| value.is_scalar()) {
        Data::List(items)
    } else {
        Data::List(entries.into_iter().map(|entry| Data::Mapping(vec![entry])).collect())
    }
}

/// Converts what a record or a tuple has in its brackets.
fn content(node: &Node, shape: Shape) -> Data {
    match (&node.kind, shape) {
        (Kind::Record(_, fields), _) => {
            let shape_of = |name| shape.member(name).map_or(Shape::NOTHING, |field| field.shape);
            let fields = fields
                .iter()
                .map(|(name, value)| (name.text.as_str().into(), Data::of(value, shape_of(&name.text))));
            Data::Mapping(fields.collect())
        }
        (Kind::Tuple(_, items), Shape::Tuple(parts)) if !items.is_empty() && items.len() == parts.len() => {
            Data::List(items.iter().zip(parts).map(|(item, part)| Data::of(item, *part)).collect())
        }
        (Kind::Tuple(_, items), _) if items.len() == 1 => Data::of(&items[0], shape),
        (Kind::Tuple(_, items), _) if !items.is_empty() => list(items, Shape::NOTHING),
        _ => Data::Mapping(Vec::new()),
    }
}

/// Converts a variant. One without settings is its name alone, and `Fixed` is its amount alone.
fn named(node: &Node, name: &str, shape: Shape) -> Data {
    let content = content(node, shape);
    let may_be_bare = has_fields(shape) || matches!(shape, Shape::Tuple([]));
    if may_be_bare && content == Data::Mapping(Vec::new()) {
        Data::Scalar(name.into())
    } else if name == "Fixed" && matches!(shape, Shape::Plain(own, _) if !matches!(own, "String" | "bool")) {
        content
    } else {
        Data::Mapping(vec![(name.into(), content)])
    }
}

impl Serialize for Data {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        /// Longest list of scalars that YAML has on one line.
        const FLOW_MAX: usize = 8;
        let is_short = |item: &Data| match item {
            Data::Scalar(Value::String(text)) => text.len() <= 24,
            _ => item.is_scalar(),
        };
        match self {
            Data::Scalar(Value::String(text)) if text.starts_with('\n') => {
                serde_saphyr::LitStr(text).serialize(serializer)
            }
            Data::Scalar(scalar) => scalar.serialize(serializer),
            Data::List(items) if items.len() <= FLOW_MAX && items.iter().all(is_short) => {
                serde_saphyr::FlowSeq(items).serialize(serializer)
            }
            Data::List(items) => items.serialize(serializer),
            Data::Mapping(entries) => serializer.collect_map(entries.iter().map(|(key, value)| (key, value))),
        }
    }
}
