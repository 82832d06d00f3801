//! Checks in scenario files: the built-in ones, and those that other crates add to the registry.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::describe::{Describe, Shape};

use super::registry::Entry;
use super::{CheckSpec, registry};
use crate::text::{Node, Problem, raise, read_by, tree_of};

/// As enums with a variant for each check.
const ENUM: &str = "CheckSpec";

impl CheckSpec {
    fn read(node: &Node) -> Result<CheckSpec, Problem> {
        if let Some(own) = registry::read_own_check(node) {
            return own.map(CheckSpec::Own);
        }
        let known = [CheckSpec::variants(), registry::own_checks().names()].concat();
        let own = "a check of your own is known once its model's `extend` has `squall::add!(MyCheck)`";
        registry::named(node, ENUM, &known, own)?;
        read_by(node, |text| CheckSpec::deserialize(text))
    }
}

// serde derives functions of the same names for the built-in checks (`remote = "Self"`), and these call them.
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
