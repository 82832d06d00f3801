//! The manifest that records which shard of which job an output directory contains.

use std::ops::Range;

use scenarios::campaigns::seeds::SeedShard;
use scenarios::format::build_id::build;
use scenarios::format::validated::ValidScenario;
use serde::{Deserialize, Serialize};
use studies::compare::dominance::MARGIN;
use studies::{compare, sweep};

/// File name of the manifest in a shard's directory.
pub const MANIFEST: &str = "shard.json";

/// Identifies a shard and the job that it belongs to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Manifest {
    /// Version of the manifest format.
    pub schema: u32,
    /// Build id of the program: its version and a hash of its sources.
    pub version: String,
    /// This shard's index and the total number of shards.
    pub part: SeedShard,
    /// The job that this shard belongs to.
    pub job: Job,
}

/// An exploration, comparison, sweep or hunt that can be split into shards.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Job {
    /// Scenario names or paths, as the user gave them.
    pub scenarios: Vec<String>,
    /// Hash of each candidate's scenario, so that a merge on another machine can verify that it uses the same
    /// scenarios.
    pub hashes: Vec<String>,
    /// Overrides applied to all scenarios.
    pub overrides: Vec<String>,
    /// Seed range of the whole job, across all shards.
    pub seeds: Range<u64>,
    /// Comparison settings, if the job is a comparison.
    pub comparison: Option<ComparisonJob>,
    /// Sweep settings, if the job is a sweep.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sweep: Option<sweep::Spec>,
    /// True if the job is a hunt.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hunt: bool,
}

/// The settings specific to a comparison job.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ComparisonJob {
    /// The fields that are varied, with their values.
    pub vary: Vec<(String, Vec<String>)>,
    /// Metrics to compare.
    pub metrics: Vec<String>,
    /// Bounds that the recommended candidate must satisfy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub bounds: Vec<String>,
    /// Index of the baseline candidate.
    pub baseline: usize,
    /// Target precision, if seeds are added until it is reached. The job's `seeds` are then only the initial ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub precision: Option<f64>,
    /// Maximum number of seeds to use to reach `precision`.
    pub seeds_max: u64,
    /// Fraction by which a smaller or cheaper candidate may trail the best and still be recommended, if different from
    /// the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub margin: Option<f64>,
}

impl Job {
    /// Describes the varied fields and the first candidates' hashes, for messages.
    pub(super) fn varied(&self) -> String {
        let of_comparison = self.comparison.iter().flat_map(|study| &study.vary);
        let compared = of_comparison.map(|(path, values)| format!("{path}={}", values.join(",")));
        let swept = self.sweep.iter().flat_map(|study| study.parameters.clone());
        let words: Vec<String> = compared.chain(swept).collect();
        let hashes = self.hashes.iter().take(2).cloned().collect::<Vec<_>>().join(", ");
        if words.is_empty() { hashes } else { format!("{} ({hashes}, …)", words.join(" ")) }
    }
}

impl Manifest {
    /// Creates the manifest for a shard of an exploration.
    #[must_use]
    pub fn of_exploration(
        scenario: &str,
        loaded: &ValidScenario,
        seeds: Range<u64>,
        part: SeedShard,
    ) -> Manifest {
        let job = Job {
            scenarios: vec![scenario.to_string()],
            hashes: vec![loaded.hash.clone()],
            overrides: loaded.overrides.clone(),
            seeds,
            comparison: None,
            sweep: None,
            hunt: false,
        };
        Manifest { schema: 1, version: build().into(), part, job }
    }

    #[must_use]
    pub fn of_hunt(scenario: &str, loaded: &ValidScenario, seeds: Range<u64>, part: SeedShard) -> Manifest {
        let explored = Manifest::of_exploration(scenario, loaded, seeds, part);
        Manifest { job: Job { hunt: true, ..explored.job }, ..explored }
    }

    /// Creates the manifest for a shard of a comparison.
    #[must_use]
    pub fn of_comparison(study: &compare::study::Study) -> Manifest {
        let compare::study::Study { scenarios, overrides, vary, plan, .. } = study;
        let comparison = ComparisonJob {
            vary: vary.iter().map(|field| (field.path.clone(), field.values.clone())).collect(),
            metrics: plan.metrics.iter().map(|metric| metric.text.clone()).collect(),
            bounds: plan.bounds.iter().map(|bound| bound.text.clone()).collect(),
            baseline: plan.baseline,
            precision: plan.precision,
            seeds_max: plan.seeds_max,
            margin: Some(plan.margin).filter(|margin| *margin != MARGIN),
        };
        let job = Job {
            scenarios: scenarios.clone(),
            hashes: plan.candidates.iter().map(|candidate| candidate.loaded.hash.clone()).collect(),
            overrides: overrides.clone(),
            seeds: plan.seeds.clone(),
            comparison: Some(comparison),
            sweep: None,
            hunt: false,
        };
        Manifest { schema: 1, version: build().into(), part: plan.part, job }
    }

    /// Creates the manifest for a shard of a sweep.
    #[must_use]
    pub fn of_sweep(study: &sweep::study::Study) -> Manifest {
        let sweep::study::Study { overrides, plan, .. } = study;
        let job = Job {
            scenarios: vec![plan.scenario.clone()],
            hashes: plan.candidates.iter().map(|candidate| candidate.loaded.hash.clone()).collect(),
            overrides: overrides.clone(),
            seeds: plan.seeds.clone(),
            comparison: None,
            sweep: Some(plan.spec.clone()),
            hunt: false,
        };
        Manifest { schema: 1, version: build().into(), part: plan.part, job }
    }

    /// Serializes the manifest as JSON.
    #[must_use]
    pub fn to_text(&self) -> String {
        // Serialization cannot fail: the manifest has only strings and numbers.
        format!("{}\n", serde_json::to_string_pretty(self).unwrap_or_default())
    }
}
