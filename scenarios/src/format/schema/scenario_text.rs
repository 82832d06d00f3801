//! Reads, writes and describes a [`Scenario`]. Its description also has the short forms, which are expanded before serde
//! reads the text.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::Describe;
use sim_core::types::describe::Shape;

use super::Scenario;
use super::load::LOAD;

// `remote = "Self"` makes the derive macros write inherent items, to which these traits delegate.
impl Serialize for Scenario {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Scenario::serialize(self, serializer)
    }
}

impl<'de> Deserialize<'de> for Scenario {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Scenario, D::Error> {
        Scenario::deserialize(deserializer)
    }
}

impl Describe for Scenario {
    const SHAPE: Shape = Shape::Named(|| {
        let mut description = Scenario::DERIVED.description().expect("a struct has a description");
        let members = description.members.to_mut();
        let position = |name| members.iter().position(|member| member.name == name).expect("a field");
        let (network, clients) = (position("network"), position("clients"));
        members[network].has_default = true;
        members.insert(clients + 1, LOAD);
        description
    });
}
