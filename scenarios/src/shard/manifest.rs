//! The manifest of a shard: which part of which job it did.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use sim_core::lists::CollectVec as _;

use crate::campaign::part::Part;
use crate::compare::file::sources;
use crate::compare::size::MARGIN;
use crate::compare::{Comparison, Plan, Vary};
use crate::load::Loaded;
use crate::plain::{file_argument, quoted};
use crate::sweep;
use crate::version::{build, program};

/// The manifest's file in a shard's folder.
pub const MANIFEST: &str = "shard.json";

/// What a shard did.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Manifest {
    /// The form of this file.
    pub schema: u32,
    /// The build of the program: its version and a hash of its sources.
    pub version: String,
    /// Which part.
    pub part: Part,
    /// The job of which it is a part.
    pub job: Job,
}

/// A job that can be done in parts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Job {
    /// The scenarios as they were named.
    pub scenarios: Vec<String>,
    /// The hash of each candidate: a merge on another machine must find the same scenarios.
    pub hashes: Vec<String>,
    /// Overrides in all of them.
    pub overrides: Vec<String>,
    /// All seeds of the job, those of the other parts included.
    pub seeds: Range<u64>,
    /// What makes it a comparison; absent for an exploration.
    pub comparison: Option<ComparisonJob>,
    /// What makes it a sweep; absent for anything else.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sweep: Option<sweep::Spec>,
    /// Whether it is a hunt.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hunt: bool,
}

/// What a comparison is besides.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ComparisonJob {
    /// The fields that are varied, with their values.
    pub vary: Vec<(String, Vec<String>)>,
    /// The metrics that matter.
    pub metrics: Vec<String>,
    /// Bounds that the choice must keep.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub bounds: Vec<String>,
    /// The baseline's place.
    pub baseline: usize,
    /// The precision at which it stops by itself; the seeds are those of the first stage then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub precision: Option<f64>,
    /// Where seeds stop being added.
    pub seeds_max: u64,
    /// The margin of indifference, if it is not the usual one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub margin: Option<f64>,
}

impl Job {
    /// What is varied, in words, with the candidates' hashes.
    pub(super) fn varied(&self) -> String {
        let of_comparison = self.comparison.iter().flat_map(|own| &own.vary);
        let compared = of_comparison.map(|(path, values)| format!("{path}={}", values.join(",")));
        let swept = self.sweep.iter().flat_map(|own| own.parameters.clone());
        let words: Vec<String> = compared.chain(swept).collect_vec();
        let hashes = self.hashes.iter().take(2).cloned().collect_vec().join(", ");
        if words.is_empty() { hashes } else { format!("{} ({hashes}, …)", words.join(" ")) }
    }

    /// What a comparison is called: by the only name that was given, else by its scenarios.
    fn title(&self, plan: &Plan) -> String {
        if let [only] = self.scenarios.as_slice() {
            return only.clone();
        }
        let mut names: Vec<&str> = plan.candidates.iter().map(|own| own.loaded.name.as_str()).collect_vec();
        names.dedup();
        names.join(" and ")
    }

    /// The command that does a comparison again on one machine. What its file says stands there only.
    fn command(&self, comparison: &ComparisonJob, plan: &Plan) -> String {
        let own = sources(&self.scenarios).map(|(_, settings)| settings).unwrap_or_default();
        let files = self.scenarios.iter().map(|name| format!(" {}", file_argument(name)));
        let mut words: Vec<String> = Vec::new();
        let mut option = |name: &str, value: String| words.extend([name.to_string(), value]);
        for line in &self.overrides {
            option("--set", line.clone());
        }
        for (path, values) in &comparison.vary {
            option("--vary", format!("{path}={}", values.join(",")));
        }
        if comparison.metrics != own.metrics.iter().map(|metric| metric.text.clone()).collect_vec() {
            option("--metric", comparison.metrics.join(","));
        }
        if comparison.bounds != own.bounds.iter().map(|bound| bound.text.clone()).collect_vec() {
            comparison.bounds.iter().for_each(|bound| option("--require", bound.clone()));
        }
        let label = |place: usize| plan.candidates[place].label.clone();
        if own.baseline.unwrap_or_else(|| label(0)) != label(comparison.baseline) {
            option("--baseline", label(comparison.baseline));
        }
        if comparison.precision != own.precision {
            option("--precision", format!("{}%", 100.0 * comparison.precision.unwrap_or(0.0)));
        }
        if comparison.margin.unwrap_or(MARGIN) != own.margin.unwrap_or(MARGIN) {
            option("--margin", format!("{}%", 100.0 * comparison.margin.unwrap_or(MARGIN)));
        }
        if self.seeds != (1..own.seeds.unwrap_or(100) + 1) {
            option("--seeds", format!("{}..{}", self.seeds.start, self.seeds.end));
        }
        let options = words.iter().map(|word| format!(" {}", quoted(word)));
        format!("{} compare{}", program(), files.chain(options).collect::<String>())
    }
}

impl Manifest {
    /// A finished comparison with its name and the command that does it again.
    #[must_use]
    pub fn named(&self, plan: &Plan, found: Comparison) -> Comparison {
        let command = self.job.comparison.as_ref().map(|own| self.job.command(own, plan));
        Comparison { title: self.job.title(plan), command: command.unwrap_or_default(), ..found }
    }

    /// The manifest of an exploration's part.
    #[must_use]
    pub fn explore(scenario: &str, loaded: &Loaded, seeds: Range<u64>, part: Part) -> Manifest {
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

    /// The manifest of a hunt's part.
    #[must_use]
    pub fn hunt(scenario: &str, loaded: &Loaded, seeds: Range<u64>, part: Part) -> Manifest {
        let explored = Manifest::explore(scenario, loaded, seeds, part);
        Manifest { job: Job { hunt: true, ..explored.job }, ..explored }
    }

    /// The manifest of a comparison's part.
    #[must_use]
    pub fn compare(scenarios: &[String], overrides: &[String], vary: &[Vary], plan: &Plan) -> Manifest {
        let comparison = ComparisonJob {
            vary: vary.iter().map(|field| (field.path.clone(), field.values.clone())).collect_vec(),
            metrics: plan.metrics.iter().map(|metric| metric.text.clone()).collect_vec(),
            bounds: plan.bounds.iter().map(|bound| bound.text.clone()).collect_vec(),
            baseline: plan.baseline,
            precision: plan.precision,
            seeds_max: plan.seeds_max,
            margin: Some(plan.margin).filter(|margin| *margin != MARGIN),
        };
        let job = Job {
            scenarios: scenarios.to_vec(),
            hashes: plan.candidates.iter().map(|candidate| candidate.loaded.hash.clone()).collect_vec(),
            overrides: overrides.to_vec(),
            seeds: plan.seeds.clone(),
            comparison: Some(comparison),
            sweep: None,
            hunt: false,
        };
        Manifest { schema: 1, version: build().into(), part: plan.part, job }
    }

    /// The manifest of a sweep's part.
    #[must_use]
    pub fn sweep(overrides: &[String], plan: &sweep::Plan) -> Manifest {
        let job = Job {
            scenarios: vec![plan.scenario.clone()],
            hashes: plan.candidates.iter().map(|candidate| candidate.loaded.hash.clone()).collect_vec(),
            overrides: overrides.to_vec(),
            seeds: plan.seeds.clone(),
            comparison: None,
            sweep: Some(plan.spec.clone()),
            hunt: false,
        };
        Manifest { schema: 1, version: build().into(), part: plan.part, job }
    }

    /// The manifest as a file's text.
    #[must_use]
    pub fn to_text(&self) -> String {
        // Strings and numbers can always be written.
        format!("{}\n", serde_json::to_string_pretty(self).unwrap_or_default())
    }
}
