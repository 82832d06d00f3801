//! The findings of a search, as `metastable --json` prints them.

use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::format::build_id::VERSION;
use serde::Serialize;

use super::size::SizeThreshold;
use super::{Column, Findings, Region, Threshold, Value};
use crate::document::{SCHEMA, SeedSpan};
use crate::findings::failed_checks::FailedCheckEntry;

#[derive(Clone, Debug, Serialize)]
pub struct Document {
    pub schema: u32,
    pub version: &'static str,
    pub scenario: String,
    pub trigger: TriggerEntry,
    /// The path of the load, if it varies.
    pub load: Option<String>,
    pub recovered: String,
    pub durations_ns: DurationsEntry,
    pub seeds: SeedSpan,
    pub regions: Vec<RegionEntry>,
    pub thresholds: Vec<ThresholdEntry>,
    pub least_sizes: Vec<SizeThreshold>,
    pub failed_checks: Vec<FailedCheckEntry>,
    pub conclusions: Vec<String>,
    #[serde(serialize_with = "crate::document::caveats")]
    pub caveats: CaveatTally,
    pub stopped: bool,
}

/// The index of the fault, and the paths of its duration and its size.
#[derive(Clone, Debug, Serialize)]
pub struct TriggerEntry {
    pub fault: usize,
    pub duration: String,
    pub size: Option<String>,
}

#[derive(Clone, Debug, Serialize)]
pub struct DurationsEntry {
    pub shortest: f64,
    pub longest: f64,
}

#[derive(Clone, Debug, Serialize)]
pub struct RegionEntry {
    pub load: Option<String>,
    pub region: Region,
}

#[derive(Clone, Debug, Serialize)]
pub struct ThresholdEntry {
    pub load: Option<String>,
    pub size: Option<String>,
    pub threshold: Threshold,
    pub unwell_share: f64,
}

impl Findings {
    #[must_use]
    pub fn document(&self) -> Document {
        let Findings { setup, map, caveats, checks, .. } = self;
        let text = |value: &Option<Value>| value.as_ref().map(|(_, text)| text.clone());
        let path = |varied: &Option<(String, Vec<Value>)>| varied.as_ref().map(|(path, _)| path.clone());
        let threshold = |column: &Column| ThresholdEntry {
            load: text(&column.load),
            size: text(&column.size),
            threshold: column.threshold,
            unwell_share: column.unwell_share,
        };
        Document {
            schema: SCHEMA,
            version: VERSION,
            scenario: setup.scenario.clone(),
            trigger: TriggerEntry {
                fault: setup.fault,
                duration: setup.duration_path.clone(),
                size: path(&setup.size),
            },
            load: path(&setup.load),
            recovered: setup.recovered.text.clone(),
            durations_ns: DurationsEntry { shortest: setup.duration.low, longest: setup.duration.high },
            seeds: SeedSpan::of(&setup.seeds),
            regions: map
                .regions
                .iter()
                .map(|(load, region)| RegionEntry { load: text(load), region: *region })
                .collect(),
            thresholds: map.columns.iter().map(threshold).collect(),
            least_sizes: map.least_sizes.clone(),
            failed_checks: checks.entries(),
            conclusions: map.conclusions.clone(),
            caveats: caveats.clone(),
            stopped: map.stopped,
        }
    }
}
