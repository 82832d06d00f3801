//! Serialization of checks in scenario files, both built-in checks and those that other crates register.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::describe::{Describe, Shape};

use super::registry::Entry;
use super::{CheckSpec, registry};
use crate::text::{Node, Problem, raise, read_by, tree_of};

/// Name of the enum as which checks are serialized, with one variant per check.
const ENUM: &str = "CheckSpec";

impl CheckSpec {
    fn read(node: &Node) -> Result<CheckSpec, Problem> {
        if let Some(own) = registry::read_own_check(node) {
            return own.map(CheckSpec::Own);
        }
        let known = [CheckSpec::variants(), registry::own_checks().names()].concat();
        let own = "to register a custom check, call `squall::add!(MyCheck)` in its model's `extend`";
        registry::named(node, ENUM, &known, own)?;
        read_by(node, |text| CheckSpec::deserialize(text))
    }
}

// `remote = "Self"` makes serde derive inherent functions for the built-in checks. These trait impls delegate to them.
impl Serialize for CheckSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            CheckSpec::Own(own) if own.settings().as_deref() == Some("()") => {
                serializer.serialize_unit_variant(ENUM, 0, own.name)
            }
            CheckSpec::Own(own) => serializer.serialize_newtype_variant(ENUM, 0, own.name, &*own.check),
            built_in => CheckSpec::serialize(built_in, serializer),
        }
    }
}

impl Describe for CheckSpec {
    const SHAPE: Shape = Shape::Named(|| {
        let mut all = CheckSpec::DERIVED.description().expect("an enum");
        all.members.to_mut().extend(registry::own_checks().entries.iter().map(Entry::variant));
        all
    });
}

impl<'de> Deserialize<'de> for CheckSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<CheckSpec, D::Error> {
        CheckSpec::read(&tree_of(deserializer)?).map_err(raise)
    }
}
