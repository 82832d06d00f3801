//! The parts that the studies' JSON documents share. A field's name is its key.

use std::ops::Range;

use checks::stats::summary::Summary;
use models::interface::planning::Unknown;
use scenarios::campaigns::caveat_tally::CaveatTally;
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::intervals;

/// The version of the documents' format.
pub(crate) const SCHEMA: u32 = 1;

/// Encodes a document, with its keys in alphabetical order.
#[must_use]
pub fn to_json(document: &impl Serialize) -> Value {
    serde_json::to_value(document).expect("the keys of a document are strings")
}

/// The first and the last seed of a study.
#[derive(Clone, Debug, Serialize)]
pub struct SeedSpan {
    pub first: Option<u64>,
    pub last: Option<u64>,
}

/// The statistics of a metric over the runs of one candidate.
#[derive(Clone, Debug, Serialize)]
pub struct SummaryEntry {
    pub runs: u64,
    pub mean: f64,
    /// `None` with fewer than two runs.
    pub ci95: Option<f64>,
    /// Only a failure rate has this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interval: Option<[f64; 2]>,
    pub min: f64,
    pub p50: f64,
    pub p90: f64,
    pub p99: f64,
    pub max: f64,
}

/// A number of which only a range is known.
#[derive(Clone, Debug, Serialize)]
pub struct UnknownEntry {
    pub name: String,
    pub path: String,
    pub value: f64,
    pub tight: f64,
    pub loose: f64,
    pub measurement: &'static str,
}

impl SeedSpan {
    pub(crate) fn of(seeds: &Range<u64>) -> SeedSpan {
        SeedSpan { first: Some(seeds.start), last: Some(seeds.end.saturating_sub(1)) }
    }
}

impl SummaryEntry {
    pub(crate) fn of(metric: &str, summary: &Summary) -> SummaryEntry {
        let Summary { runs, mean, ci95, min, p50, p90, p99, max } = *summary;
        let interval = intervals::proportion(metric, summary).map(|rate| rate.interval());
        SummaryEntry { runs, mean, ci95: (runs > 1).then_some(ci95), interval, min, p50, p90, p99, max }
    }
}

impl UnknownEntry {
    pub(crate) fn of(number: &Unknown) -> UnknownEntry {
        let Unknown { name, path, value, tight, loose, measurement, .. } = number.clone();
        UnknownEntry { name, path, value, tight, loose, measurement }
    }
}

/// Writes caveats as every command prints them, and not as a log stores them.
pub(crate) fn caveats<S: Serializer>(tally: &CaveatTally, serializer: S) -> Result<S::Ok, S::Error> {
    tally.to_json().serialize(serializer)
}
