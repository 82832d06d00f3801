//! YAML and JSON, which have mappings, lists and scalars where RON has records, variants and tuples.
//!
//! `yaml` parses both into a tree of such plain data. `read` follows a `Shape` to turn that into the tree that the same
//! file gives in RON, with the positions of the YAML. `write` is the way back.

pub(super) mod read;
pub mod write;
mod yaml;

use sim_core::types::describe::{Member, Shape};

use crate::syntax::aliases::choice_named;
use crate::syntax::error::ParseError;
use crate::syntax::tree::Node;

/// Parses a YAML or JSON document into the tree of a value of the given shape.
pub(super) fn document(text: &str, shape: Shape) -> Result<Node, ParseError> {
    read::document(yaml::parse(text)?, shape)
}

/// Returns whether a shape has named fields.
pub fn has_fields(shape: Shape) -> bool {
    match shape {
        Shape::Fields(_) => true,
        Shape::Named(describe) => !describe().is_enum,
        _ => false,
    }
}

/// Returns the variant `name` of an enum. A struct may be abridged to the variant of one of its fields.
fn variant(shape: Shape, name: &str) -> Option<Member> {
    let of_enum = |shape: Shape| Member::find(&shape.description().filter(|own| own.is_enum)?.members, name);
    let own = shape.description().filter(|own| own.is_enum).and_then(|own| choice_named(&own.members, name));
    own.or_else(|| shape.members().iter().find_map(|field| of_enum(field.shape)))
}
