//! Consistency levels, as in Cassandra: the number of replicas that must respond to an operation.
//!
//! The engine picks a level by weight and sends it with the request, and the model interprets it. The scenario loader
//! rejects levels for models without replicas.

use std::hint::cold_path;

use serde::{Deserialize, Serialize};

use crate::env::random::Rng;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::value::Call;

/// Consistency level: the replicas that must respond to an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum ConsistencyLevel {
    /// One replica.
    One,
    /// The given number of replicas.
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

/// Weighted consistency levels of a client group. With an empty list, the model's configured level applies.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
#[describe(alias = "Levels")]
pub struct ConsistencyLevels {
    /// Levels of read-only operations: (level, weight).
    #[serde(default)]
    pub reads: Vec<(ConsistencyLevel, f64)>,
    /// Levels of all other operations: (level, weight).
    #[serde(default)]
    pub writes: Vec<(ConsistencyLevel, f64)>,
}

impl ConsistencyLevels {
    /// Returns true if no read or write level is set.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.reads.is_empty() && self.writes.is_empty()
    }

    /// Iterates over the read levels and the write levels.
    pub fn all(&self) -> impl Iterator<Item = ConsistencyLevel> {
        self.reads.iter().chain(&self.writes).map(|(level, _)| *level)
    }

    /// Validates the weights.
    ///
    /// # Errors
    /// Fails if a weight is negative or not finite, or if all weights of a list are 0.
    pub fn validate(&self) -> Result<(), ConfigError> {
        for (name, list) in [("reads", &self.reads), ("writes", &self.writes)] {
            if list.iter().any(|(_, weight)| !(weight.is_finite() && *weight >= 0.0)) {
                return Err(ConfigError::new(name, "a weight is a finite number, 0 or more"));
            }
            let total: f64 = list.iter().map(|(_, weight)| weight).sum();
            let is_valid = total.is_finite() && total > 0.0;
            if !list.is_empty() && !is_valid {
                return Err(ConfigError::new(name, "at least one level needs a weight above 0"));
            }
        }
        Ok(())
    }

    /// Picks an operation's level by weight. This is the operation's last random draw, so configuring levels does not
    /// change its other draws.
    #[inline]
    pub(crate) fn draw(&self, call: &Call, rng: &mut Rng) -> Option<ConsistencyLevel> {
        let list = if call.is_read_only() { &self.reads } else { &self.writes };
        if list.is_empty() {
            rng.skip(1);
            return None;
        }
        cold_path();
        let total: f64 = list.iter().map(|(_, weight)| weight).sum();
        let mut left = rng.unit() * total;
        let drawn = list.iter().find(|(_, weight)| {
            left -= weight;
            left < 0.0
        });
        drawn.or(list.last()).map(|(level, _)| *level)
    }
}
