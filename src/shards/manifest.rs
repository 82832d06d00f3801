//! The manifest that records which shard of which job an output directory contains.

use std::ops::Range;

use scenarios::campaigns::seeds::SeedShard;
use scenarios::format::build_id::{build, program};
use scenarios::format::escape::{file_argument, quoted};
use scenarios::format::validated::ValidScenario;
use serde::{Deserialize, Serialize};
use studies::compare::dominance::MARGIN;
use studies::compare::file::sources;
use studies::compare::{Comparison, Plan, Vary};
use studies::sweep;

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

    /// Returns a comparison's title: the name that the user gave, if there is only one, or else the names of the
    /// compared scenarios.
    fn title(&self, plan: &Plan) -> String {
        if let [only] = self.scenarios.as_slice() {
            return only.clone();
        }
        let mut names: Vec<&str> =
            plan.candidates.iter().map(|candidate| candidate.loaded.name.as_str()).collect();
        names.dedup();
        names.join(" and ")
    }

    /// Returns the command line that reruns the comparison on one machine. Omits options that the comparison file
    /// already sets.
    fn command(&self, comparison: &ComparisonJob, plan: &Plan) -> String {
        let defaults = sources(&self.scenarios).map(|(_, settings)| settings).unwrap_or_default();
        let files = self.scenarios.iter().map(|name| format!(" {}", file_argument(name)));
        let mut words: Vec<String> = Vec::new();
        let mut option = |name: &str, value: String| words.extend([name.to_string(), value]);
        for line in &self.overrides {
            option("--set", line.clone());
        }
        for (path, values) in &comparison.vary {
            option("--vary", format!("{path}={}", values.join(",")));
        }
        if comparison.metrics != defaults.metrics.iter().map(|metric| metric.text.clone()).collect::<Vec<_>>()
        {
            option("--metric", comparison.metrics.join(","));
        }
        if comparison.bounds != defaults.bounds.iter().map(|bound| bound.text.clone()).collect::<Vec<_>>() {
            comparison.bounds.iter().for_each(|bound| option("--require", bound.clone()));
        }
        let label = |index: usize| plan.candidates[index].label.clone();
        if defaults.baseline.unwrap_or_else(|| label(0)) != label(comparison.baseline) {
            option("--baseline", label(comparison.baseline));
        }
        if comparison.precision != defaults.precision {
            option("--precision", format!("{}%", 100.0 * comparison.precision.unwrap_or(0.0)));
        }
        if comparison.margin.unwrap_or(MARGIN) != defaults.margin.unwrap_or(MARGIN) {
            option("--margin", format!("{}%", 100.0 * comparison.margin.unwrap_or(MARGIN)));
        }
        if self.seeds != (1..defaults.seeds.unwrap_or(100) + 1) {
            option("--seeds", format!("{}..{}", self.seeds.start, self.seeds.end));
        }
        let options = words.iter().map(|word| format!(" {}", quoted(word)));
        format!("{} compare{}", program(), files.chain(options).collect::<String>())
    }
}

impl Manifest {
    /// Fills in a finished comparison's title and the command line that reproduces it.
    #[must_use]
    pub fn name_comparison(&self, plan: &Plan, found: Comparison) -> Comparison {
        let command = self.job.comparison.as_ref().map(|job| self.job.command(job, plan));
        Comparison { title: self.job.title(plan), command: command.unwrap_or_default(), ..found }
    }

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
    pub fn of_comparison(scenarios: &[String], overrides: &[String], vary: &[Vary], plan: &Plan) -> Manifest {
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
            scenarios: scenarios.to_vec(),
            hashes: plan.candidates.iter().map(|candidate| candidate.loaded.hash.clone()).collect(),
            overrides: overrides.to_vec(),
            seeds: plan.seeds.clone(),
            comparison: Some(comparison),
            sweep: None,
            hunt: false,
        };
        Manifest { schema: 1, version: build().into(), part: plan.part, job }
    }

    /// Creates the manifest for a shard of a sweep.
    #[must_use]
    pub fn of_sweep(overrides: &[String], plan: &sweep::Plan) -> Manifest {
        let job = Job {
            scenarios: vec![plan.scenario.clone()],
            hashes: plan.candidates.iter().map(|candidate| candidate.loaded.hash.clone()).collect(),
            overrides: overrides.to_vec(),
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
