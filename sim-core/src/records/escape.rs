//! The escapes of async code from the simulation.

use std::fmt;

use serde::{Deserialize, Serialize};

/// An action of a node's code that the simulation does not cover.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Escape {
    pub node: String,
    /// The kind of escape, such as `real write`.
    pub name: String,
    /// The action and its replacement, in the model's words. It follows the node's name.
    pub finding: String,
}

impl fmt::Display for Escape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.node, self.finding)
    }
}
