//! The field `load` of a scenario file: traffic by entry point. `format::short_forms` turns it into client groups.

use serde::{Deserialize, Serialize};
use sim_core::clients::load::Arrivals;
use sim_core::clients::workload::KeyDistribution;
use sim_core::types::describe::Shape;
use sim_core::{Describe, FailureRules, Load, Rate, SimDuration};

use super::FILE_SHAPE;

/// Requests to one entry point of a service graph. A rate alone, `"170/s"`, or a pattern alone, `Curve(…)`, stands for
/// traffic with only that field. A list states several kinds of traffic for one entry point.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Traffic {
    /// Arrival rate of requests, which do not wait for earlier replies. Either this or `pattern` is required.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate: Option<Rate>,
    /// Spacing of the arrivals at `rate`. Default: `Poisson`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub arrivals: Option<Arrivals>,
    /// Arrival pattern other than a constant rate: a curve, a closed loop or recorded times. Replaces `rate`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pattern: Option<Load>,
    /// Number of clients, each with the whole `rate` or `pattern`. Default: 1.
    #[serde(default = "one")]
    pub count: u32,
    /// Number of keys, for caches, shards and databases. Default: 0, which gives each request a key of its own.
    #[serde(default)]
    pub keys: u64,
    /// Key distribution. Default: `Uniform`.
    #[serde(default)]
    pub key_distribution: KeyDistribution,
    /// Time of the first requests. Default: 0.
    #[serde(default)]
    pub start: SimDuration,
    /// Time from which no new requests arrive. Default: the start of `run.drain`.
    #[serde(default)]
    pub stop: Option<SimDuration>,
    /// Time after which a client stops waiting, whatever the policies in `users.calls` do. Default: never.
    #[serde(default)]
    pub timeout: Option<SimDuration>,
    /// Rules for the clients' kinds of failure, and for late replies. Default: all kinds are treated alike.
    #[serde(default, skip_serializing_if = "FailureRules::is_default")]
    pub failures: FailureRules,
    /// Topology zone from which the requests come. Default: the zone of the user node, if it has one.
    #[serde(default)]
    pub zone: Option<String>,
}

fn one() -> u32 {
    1
}

/// Returns whether the model with this name has entry points, which it declares with the setting `users.calls`.
pub(crate) fn has_entry_points(model: &str) -> bool {
    let member = |shape: Shape, name| Some(shape.member(name)?.shape);
    ["model", model, "users", "calls"].into_iter().try_fold(FILE_SHAPE, member).is_some()
}
