//! Serialization of models in scenario files, using the names and parsers in the registry.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::Describe;
use sim_core::types::describe::{Description, Shape};

use super::model::{ENUM, ModelSpec};
use super::registry;
use super::registry::Entry;
use crate::syntax::{raise, tree_of};

impl ModelSpec {
    /// Returns the Rust path by which a test can name the settings type, such as `squall::models::Raft` or
    /// `store::Store`.
    #[must_use]
    pub fn type_path(&self) -> String {
        let path = registry::models().find(self.name()).map_or("", |entry| entry.settings);
        match path.strip_prefix("models::") {
            Some(rest) => format!("squall::models::{}", rest.rsplit("::").next().unwrap_or(rest)),
            None => path.to_string(),
        }
    }
}

/// Two models are equal if their names and serialized settings are equal.
impl PartialEq for ModelSpec {
    fn eq(&self, other: &ModelSpec) -> bool {
        let text = |spec: &ModelSpec| ron::ser::to_string(spec).ok();
        self.name() == other.name() && text(self) == text(other)
    }
}

impl Serialize for ModelSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let position = registry::models().names().iter().position(|name| *name == self.name());
        serializer.serialize_newtype_variant(ENUM, position.unwrap_or(0) as u32, self.name(), self.get())
    }
}

impl Describe for ModelSpec {
    const SHAPE: Shape = Shape::Named(|| Description {
        members: registry::models().entries.iter().map(Entry::variant).collect(),
        ..Description::new(ENUM, "The model and its settings.", true, &[])
    });
}

impl<'de> Deserialize<'de> for ModelSpec {
    /// Deserializes via the scenario syntax tree, since only scenario files contain models. This avoids compiling each
    /// model's parser for other deserializers.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ModelSpec, D::Error> {
        registry::read_model(&tree_of(deserializer)?).map_err(raise)
    }
}
