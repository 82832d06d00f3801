//! Serialization of checks in scenario files, both built-in checks and those that other crates register.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::Describe;
use sim_core::types::describe::Shape;

use super::registry::Entry;
use super::{CheckSpec, registry};
use crate::syntax::{Node, ParseError, raise, read_by, tree_of};

/// Name of the enum as which checks are serialized, with one variant per check.
const ENUM: &str = "CheckSpec";

impl CheckSpec {
    fn read(node: &Node) -> Result<CheckSpec, ParseError> {
        if let Some(custom) = registry::read_custom_check(node) {
            return custom.map(CheckSpec::Own);
        }
        let known = [CheckSpec::variants(), registry::custom_checks().names()].concat();
        let custom = "to register a custom check, call `squall::add!(MyCheck)` in its model's `extend`";
        registry::known_name(node, ENUM, &known, custom)?;
        read_by(node, |text| CheckSpec::deserialize(text))
    }
}

// `remote = "Self"` makes serde derive inherent functions for the built-in checks. These trait impls delegate to those
// functions.
impl Serialize for CheckSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            CheckSpec::Own(custom) if custom.settings().as_deref() == Some("()") => {
                serializer.serialize_unit_variant(ENUM, 0, custom.name)
            }
            CheckSpec::Own(custom) => {
                serializer.serialize_newtype_variant(ENUM, 0, custom.name, &*custom.check)
            }
            built_in => CheckSpec::serialize(built_in, serializer),
        }
    }
}

impl Describe for CheckSpec {
    const SHAPE: Shape = Shape::Named(|| {
        let mut all = CheckSpec::DERIVED.description().expect("an enum");
        let custom = registry::custom_checks();
        all.members.to_mut().retain(|built_in| custom.find(built_in.name).is_none());
        all.members.to_mut().extend(custom.entries.iter().map(Entry::variant));
        all
    });
}

impl<'de> Deserialize<'de> for CheckSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<CheckSpec, D::Error> {
        CheckSpec::read(&tree_of(deserializer)?).map_err(raise)
    }
}
