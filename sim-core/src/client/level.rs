//! Consistency levels, as in Cassandra: the number of replicas that must respond to an operation.
//!
//! The engine draws the level where a client mixes several, and sends it with the request. The model interprets it. The
//! loader rejects levels for models without replicas.

use serde::{Deserialize, Serialize};

use crate::describe::Describe;
use crate::random::Rng;
use crate::value::Call;

/// Consistency level: the replicas that must respond to an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Level {
    /// One replica.
    One,
    /// This many replicas.
    Replicas(u32),
    /// A majority of all replicas.
    Quorum,
    /// All replicas.
    All,
    /// One replica in the coordinator's region.
    LocalOne,
    /// A majority of the replicas in the coordinator's region.
    LocalQuorum,
    /// A majority of the replicas in each region.
    EachQuorum,
}

/// Consistency levels of a client group, with weights. An empty list selects the model's own level.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Levels {
    /// Levels of read-only operations: (level, weight).
    #[serde(default)]
    pub reads: Vec<(Level, f64)>,
    /// Levels of all other operations: (level, weight).
    #[serde(default)]
    pub writes: Vec<(Level, f64)>,
}

impl Levels {
    /// Whether both lists are empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.reads.is_empty() && self.writes.is_empty()
    }

    /// All levels in both lists.
    pub fn all(&self) -> impl Iterator<Item = Level> {
        self.reads.iter().chain(&self.writes).map(|(level, _)| *level)
    }

    /// Checks the weights.
    ///
    /// # Errors
    /// The invalid weight, and why it is invalid.
    pub fn validate(&self) -> Result<(), String> {
        for (name, list) in [("reads", &self.reads), ("writes", &self.writes)] {
            if list.iter().any(|(_, weight)| !(weight.is_finite() && *weight >= 0.0)) {
                return Err(format!("{name}: a weight is a finite number, 0 or more"));
            }
            let total: f64 = list.iter().map(|(_, weight)| weight).sum();
            let sound = total.is_finite() && total > 0.0;
            if !list.is_empty() && !sound {
                return Err(format!("{name}: at least one level needs a weight above 0"));
            }
        }
        Ok(())
    }

    /// Draws the level of an operation. This is the last draw in the operation's block, so it moves no other.
    pub(crate) fn draw(&self, call: &Call, rng: &mut Rng) -> Option<Level> {
        let list = if call.is_read_only() { &self.reads } else { &self.writes };
        let total: f64 = list.iter().map(|(_, weight)| weight).sum();
        let mut left = rng.unit() * total;
        let drawn = list.iter().find(|(_, weight)| {
            left -= weight;
            left < 0.0
        });
        drawn.or(list.last()).map(|(level, _)| *level)
    }
}
