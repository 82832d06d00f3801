//! The findings of `advise`, and their JSON document.

use scenarios::campaigns::RunTable;
use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::format::build_id::VERSION;
use serde::Serialize;

use super::result::Change;
use super::summary::consistency_name;
use super::{Advice, Requirements, Study, Verification};
use crate::document::SCHEMA;

pub struct Findings {
    /// The study, with only the candidates that ran.
    pub study: Study,
    pub advice: Advice,
    pub runs: RunTable,
    /// The candidates that cost as much as the recommended one, and are about as fast.
    pub ties: Vec<usize>,
    pub verifications: Vec<Verification>,
    pub caveats: CaveatTally,
}

/// The findings, as `advise --json` prints them.
#[derive(Clone, Debug, Serialize)]
pub struct Document {
    pub schema: u32,
    pub version: &'static str,
    pub requirements: Requirements,
    pub assumptions: Vec<String>,
    pub worlds: usize,
    pub recommended: Option<String>,
    pub tied: Vec<String>,
    pub candidates: Vec<CandidateEntry>,
    pub changes: Vec<ChangeEntry>,
    /// The audit of the recommended candidate.
    pub verification: Option<Verification>,
    /// The audits that have rejected a candidate.
    pub refuted: Vec<Verification>,
    #[serde(serialize_with = "crate::document::caveats")]
    pub caveats: CaveatTally,
    pub stopped: bool,
}

#[derive(Clone, Debug, Serialize)]
pub struct CandidateEntry {
    pub label: String,
    pub architecture: String,
    pub about: String,
    pub products: Vec<String>,
    pub nodes: u32,
    pub read_ms_p99: Option<f64>,
    pub write_ms_p99: Option<f64>,
    pub outage_ms_longest: Option<f64>,
    pub lost_writes: Option<f64>,
    pub recovery_point_ms: Option<f64>,
    pub consistency: &'static str,
    pub cost_per_hour: Option<f64>,
    pub fits: bool,
    pub reasons: Vec<String>,
}

/// A requirement that would change the recommendation.
#[derive(Clone, Debug, Serialize)]
pub struct ChangeEntry {
    pub field: &'static str,
    pub value: String,
    pub relaxes: bool,
    pub recommended: Option<String>,
}

impl Findings {
    /// `advice` is that of `study` for these runs.
    #[must_use]
    pub fn new(study: Study, advice: Advice, runs: RunTable) -> Findings {
        let verifications =
            (0..advice.labels.len()).filter_map(|candidate| study.verification(candidate, &runs)).collect();
        // The recommendation rests on its own runs. Without one, all runs count.
        let label = |candidate: usize| {
            advice.choice.is_none_or(|choice| choice == candidate).then(|| advice.labels[candidate].as_str())
        };
        let caveats = runs.caveats(label).without_faults();
        let ties = study.ties(&advice, &runs);
        Findings { study, advice, runs, ties, verifications, caveats }
    }

    /// Returns the audit of the recommended candidate, unless it is unfinished.
    #[must_use]
    pub fn verification(&self) -> Option<&Verification> {
        let label = &self.advice.labels[self.advice.choice?];
        self.verifications.iter().find(|entry| entry.candidate == *label)
    }

    #[must_use]
    pub fn document(&self) -> Document {
        let Findings { study, advice, .. } = self;
        let label = |index: usize| advice.labels[index].clone();
        let change = |change: &Change| ChangeEntry {
            field: change.subject.field(),
            value: change.value.clone(),
            relaxes: change.relaxes,
            recommended: change.choice.map(label),
        };
        Document {
            schema: SCHEMA,
            version: VERSION,
            requirements: study.requirements(),
            assumptions: study.assumptions(),
            worlds: advice.comparison.seeds.len(),
            recommended: advice.choice.map(label),
            tied: self.ties.iter().copied().map(label).collect(),
            candidates: (0..advice.labels.len()).map(|index| self.candidate(index)).collect(),
            changes: advice.changes.iter().map(change).collect(),
            verification: self.verification().cloned(),
            refuted: self.verifications.iter().filter(|entry| !entry.holds).cloned().collect(),
            caveats: self.caveats.clone(),
            stopped: advice.stopped,
        }
    }

    fn candidate(&self, index: usize) -> CandidateEntry {
        let evidence = &self.advice.evidence[index];
        let (architecture, nodes) = &self.study.designs[index];
        CandidateEntry {
            label: self.advice.labels[index].clone(),
            architecture: architecture.name.clone(),
            about: architecture.about.clone(),
            products: architecture.products.clone(),
            nodes: *nodes,
            read_ms_p99: evidence.latency_ms[0],
            write_ms_p99: evidence.latency_ms[1],
            outage_ms_longest: evidence.outage_ms,
            lost_writes: evidence.lost,
            recovery_point_ms: evidence.stretch_ms,
            consistency: consistency_name(evidence.consistency),
            cost_per_hour: evidence.cost,
            fits: evidence.misses.is_empty(),
            reasons: self.advice.reasons_against(&self.study, index),
        }
    }
}
