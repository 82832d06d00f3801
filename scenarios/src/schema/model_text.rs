//! Models in scenario files: the registry supplies their names and readers.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::describe::{Describe, Description, Shape};

use super::model::{ENUM, ModelSpec};
use super::registry::{self, Entry};
use crate::text::{raise, tree_of};

impl ModelSpec {
    /// The type of the settings, as a test names it: `squall::models::raft::Raft`, `store::Store`.
    #[must_use]
    pub fn type_path(&self) -> String {
        let path = registry::models().find(self.name()).map_or("", |entry| entry.settings);
        match path.strip_prefix("models::") {
            // Where settings have a module of their own, the model's module has their type too.
            Some(rest) => format!("squall::models::{}", rest.replace("::config::", "::")),
            None => path.to_string(),
        }
    }
}

/// Two models are equal if files say the same of them.
impl PartialEq for ModelSpec {
    fn eq(&self, other: &ModelSpec) -> bool {
        let text = |own: &ModelSpec| ron::ser::to_string(own).ok();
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
    /// Only scenario text holds models: each reads its own settings from the tree, so that no reader is compiled for others.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ModelSpec, D::Error> {
        registry::read_model(&tree_of(deserializer)?).map_err(raise)
    }
}
