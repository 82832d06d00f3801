//! The findings of a sweep, as `sweep --json` prints them.

use indexmap::IndexMap;
use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::format::build_id::VERSION;
use serde::Serialize;

use super::Findings;
use super::analyze::{PointResult, Sensitivity};
use super::onsets::OnsetEntry;
use crate::document::{SCHEMA, SeedSpan, SummaryEntry};
use crate::findings::curves::CurveEntry;
use crate::findings::failed_checks::FailedCheckEntry;
use crate::findings::saved_run::SavedRunEntry;

#[derive(Clone, Debug, Serialize)]
pub struct Document {
    pub schema: u32,
    pub version: &'static str,
    pub scenario: String,
    pub design: &'static str,
    pub parameters: Vec<String>,
    pub seeds: SeedSpan,
    pub points: Vec<PointEntry>,
    pub best: Option<String>,
    pub confirmed: Option<ConfirmationEntry>,
    pub front: Vec<String>,
    pub sensitivity: IndexMap<String, Sensitivity>,
    pub curves: Vec<CurveEntry>,
    pub failed_checks: Vec<FailedCheckEntry>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub thresholds: Option<Vec<OnsetEntry>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub saved_run: Option<SavedRunEntry>,
    /// `pass`, `fail` or `unknown`.
    pub verdict: &'static str,
    /// The reason why the answer is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubt: Option<String>,
    pub conclusions: Vec<String>,
    #[serde(serialize_with = "crate::document::caveats")]
    pub caveats: CaveatTally,
    pub stopped: bool,
}

#[derive(Clone, Debug, Serialize)]
pub struct PointEntry {
    pub label: String,
    pub values: Vec<String>,
    pub coordinates: Vec<f64>,
    pub worlds: u64,
    pub metrics: IndexMap<String, SummaryEntry>,
    pub breaks: Vec<String>,
    pub unexpected: u64,
    pub failed: u64,
}

/// The difference of the best point from the runner-up, on new seeds.
#[derive(Clone, Debug, Serialize)]
pub struct ConfirmationEntry {
    pub against: String,
    pub difference: f64,
    pub ci95: f64,
    pub p_value: f64,
    pub worlds: u64,
}

impl Findings {
    #[must_use]
    pub fn document(&self) -> Document {
        let Findings { plan, result, .. } = self;
        let label = |index: usize| result.points[index].label.clone();
        let confirmed = result.confirmed.map(|(other, difference)| ConfirmationEntry {
            against: label(other),
            difference: difference.mean,
            ci95: difference.ci95,
            p_value: difference.p_value,
            worlds: difference.worlds,
        });
        Document {
            schema: SCHEMA,
            version: VERSION,
            scenario: plan.scenario.clone(),
            design: if plan.spec.latin.is_some() { "latin hypercube" } else { "grid" },
            parameters: plan.parameters.iter().map(|parameter| parameter.path.clone()).collect(),
            seeds: SeedSpan::of(&plan.seeds),
            points: result.points.iter().map(point).collect(),
            best: result.best.map(label),
            confirmed,
            front: result.front.iter().copied().map(label).collect(),
            sensitivity: result.sensitivity.clone(),
            curves: self.curves.all.iter().map(CurveEntry::of).collect(),
            failed_checks: self.checks.entries(),
            thresholds: self.thresholds.as_ref().map(|found| found.entries(plan)),
            saved_run: self.saved_run.as_ref().map(|run| run.entry(None)),
            verdict: self.verdict().name(),
            doubt: self.doubt.as_ref().map(ToString::to_string),
            conclusions: self.conclusions(),
            caveats: self.caveats.clone(),
            stopped: result.stopped,
        }
    }
}

fn point(result: &PointResult) -> PointEntry {
    let PointResult { label, values, coordinates, worlds, metrics, breaks, unexpected, failed } =
        result.clone();
    let metrics =
        metrics.iter().map(|(name, summary)| (name.clone(), SummaryEntry::of(name, summary))).collect();
    PointEntry { label, values, coordinates, worlds, metrics, breaks, unexpected, failed }
}
