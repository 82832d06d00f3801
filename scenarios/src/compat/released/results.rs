//! The released results of one run.

use super::{Capsule, Scenario, ValidScenario};
use crate::explain::inspect::InspectedNode;
use crate::runner::caveats::Caveat;
use crate::runner::verdicts;
use crate::runner::verdicts::CheckResult;
use crate::search::shrink::Size;
use checks::Metrics;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sim_core::__private::compat::{Frozen, frozen_enum, frozen_struct};
use sim_core::{Injection, Record, Time};
use std::fmt;
use std::str::FromStr;

/// The result of a run: its record, check results and metrics.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// Everything recorded during the run.
    pub record: Record,
    /// Result of each check, in scenario order.
    pub checks: Vec<CheckResult>,
    /// The metrics, by name.
    pub metrics: Metrics,
    /// True if the verdicts match what the scenario expects of a single run.
    pub as_expected: bool,
}

/// The facts for which [`Outcome`] has no fields. Its record keeps them as JSON, in the name of an empty measure.
#[derive(Default, PartialEq, Serialize, Deserialize)]
struct Doubts {
    caveats: Vec<Caveat>,
    /// The bits of each bound, because JSON has no infinity.
    upper_bounds: Vec<(String, u64)>,
}

impl Doubts {
    fn of(record: &Record) -> Doubts {
        let text = record.measures.keys().find_map(|name| name.strip_prefix(Record::DOUBTS));
        text.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
    }
}

#[doc(hidden)]
impl From<crate::runner::Outcome> for Outcome {
    fn from(outcome: crate::runner::Outcome) -> Outcome {
        let crate::runner::Outcome { record, checks, metrics, as_expected, upper_bounds, caveats } = outcome;
        let upper_bounds = upper_bounds.into_iter().map(|(name, max)| (name, max.to_bits())).collect();
        let doubts = Doubts { caveats, upper_bounds };
        let mut record = Record::from(record);
        if doubts != Doubts::default() {
            let text = serde_json::to_string(&doubts).expect("caveats are JSON");
            record.measures.insert(format!("{}{text}", Record::DOUBTS), Vec::new());
        }
        Outcome { record, checks, metrics, as_expected }
    }
}

impl Frozen for Outcome {
    type Living = crate::runner::Outcome;

    fn thaw(&self) -> Self::Living {
        let Outcome { record, checks, metrics, as_expected } = self.clone();
        let Doubts { caveats, upper_bounds } = Doubts::of(&record);
        let upper_bounds =
            upper_bounds.into_iter().map(|(name, bits)| (name, f64::from_bits(bits))).collect();
        Self::Living { record: record.into(), checks, metrics, as_expected, upper_bounds, caveats }
    }

    fn freeze(living: &Self::Living) -> Outcome {
        living.clone().into()
    }
}

impl Outcome {
    /// Returns the worst verdict of any check: `pass`, `fail` or `unknown`.
    #[must_use]
    pub fn verdict(&self) -> &'static str {
        verdicts::worst_verdict(&self.checks)
    }

    /// Returns the reasons to doubt the verdicts and the metrics, one sentence each.
    #[must_use]
    pub fn caveats(&self) -> Vec<String> {
        Doubts::of(&self.record).caveats.iter().map(ToString::to_string).collect()
    }

    /// Returns the `invoked_index` of the offending operation, which is the last of the operations that demonstrate a
    /// failed check.
    #[must_use]
    pub fn blamed(&self) -> Option<u64> {
        self.thaw().blamed()
    }

    /// Lists all keys that violate linearizability, if there are several. The witness shows only one key.
    #[must_use]
    pub fn violated_keys(&self, loaded: &ValidScenario) -> Option<String> {
        self.thaw().violated_keys(&loaded.thaw())
    }

    /// Returns a message for each of the scenario's `changes` that never took effect, usually because the scenario was
    /// edited after the change was recorded.
    #[must_use]
    pub fn unapplied(&self, loaded: &ValidScenario) -> Vec<String> {
        self.thaw().unapplied(&loaded.thaw())
    }

    /// Returns a message for each fault that was never injected.
    #[must_use]
    pub fn idle_faults(&self, loaded: &ValidScenario) -> Vec<String> {
        self.thaw().idle_faults(&loaded.thaw())
    }

    /// Returns the marks named by `Sometimes` checks that did not occur in this run.
    #[must_use]
    pub fn never_fired(&self) -> Vec<&str> {
        crate::runner::never_fired(&self.checks)
    }

    /// Returns the JSON document that `run --json` prints.
    #[must_use]
    pub fn to_json(&self) -> Value {
        self.thaw().to_json()
    }

    /// Returns a note if this run passed a check that the scenario expects most seeds to fail.
    #[must_use]
    pub fn rare_pass_note(&self, loaded: &ValidScenario) -> Option<String> {
        self.thaw().rare_pass_note(&loaded.thaw())
    }
}

frozen_struct! {
    #[derive(Clone, Debug)]
    PartialRun = crate::runner::PartialRun {
        pub loaded: ValidScenario as frozen,
        pub outcome: Outcome as frozen,
    }
}

frozen_struct! {
    /// The result of shrinking a failing run.
    #[derive(Clone, Debug)]
    Shrunk = crate::search::shrink::Shrunk {
        /// The smallest failing run found.
        pub capsule: Capsule as frozen,
        /// Outcome of the shrunk run.
        pub outcome: Outcome as frozen,
        /// Name of the check that fails in both the original and the shrunk run.
        pub check: String,
        /// Size of the original run.
        pub before: Size,
        /// Size of the shrunk run.
        pub after: Size,
        /// Number of latency factors in `LATENCIES` under which the shrunk run still fails. 0 if shrinking was
        /// interrupted.
        pub survived: usize,
        /// Number of runs that shrinking took.
        pub runs: u64,
        /// True if shrinking was interrupted before it finished.
        pub is_stopped: bool,
    }
}

/// A report of the shrinker: the step that it begins, or a smaller scenario that still fails.
#[derive(Clone, Copy, Debug)]
pub enum ShrinkProgress<'a> {
    Step(usize),
    Smaller(&'a Scenario),
}

frozen_struct! {
    #[derive(Clone, Debug)]
    Inspection = crate::explain::inspect::Inspection {
        pub scenario: String,
        pub seed: u64,
        pub at: Time,
        pub events: u64,
        pub faults: Vec<Injection> as frozen,
        pub nodes: Vec<InspectedNode>,
    }
}

impl Inspection {
    #[must_use]
    pub fn json(&self) -> Value {
        self.thaw().json()
    }
}

impl fmt::Display for Inspection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.thaw().fmt(f)
    }
}

frozen_enum! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    Format = crate::exports::Format {
        Perfetto,
        Otlp,
        Shiviz,
        Mermaid,
        Itf,
        Prometheus,
        Csv,
        Jepsen,
    }
}

impl Format {
    pub const ALL: [(&'static str, Format); 8] = [
        ("perfetto", Format::Perfetto),
        ("otlp", Format::Otlp),
        ("shiviz", Format::Shiviz),
        ("mermaid", Format::Mermaid),
        ("itf", Format::Itf),
        ("prometheus", Format::Prometheus),
        ("csv", Format::Csv),
        ("jepsen", Format::Jepsen),
    ];
}

impl FromStr for Format {
    type Err = String;

    fn from_str(name: &str) -> Result<Format, String> {
        Format::freeze_whole(&name.parse()?).ok_or_else(|| format!("the released type `Format` lacks {name}"))
    }
}

frozen_enum! {
    /// The way in which the run of a capsule fails.
    #[derive(Clone, Debug)]
    Failure = crate::search::regressions::Failure {
        Check(value: Box<Outcome> as frozen),
        Panic,
    }
}

frozen_struct! {
    #[derive(Clone, Debug)]
    Failing = crate::search::regressions::Failing {
        pub name: String,
        pub capsule: Capsule as frozen,
        pub failure: Failure as frozen,
    }
}

impl Failing {
    #[must_use]
    pub fn check(&self) -> Option<&CheckResult> {
        let Failure::Check(outcome) = &self.failure else { return None };
        crate::search::regressions::failed_check(&outcome.checks, self.capsule.check.as_deref())
    }

    #[must_use]
    pub fn is_like(&self, name: &str, anomaly: &str) -> bool {
        self.thaw().is_like(name, anomaly)
    }
}

frozen_struct! {
    #[derive(Clone, Debug, Default)]
    ReplayResult = crate::search::regressions::ReplayResult {
        pub failing: Vec<Failing> as frozen,
        pub stale: Vec<(String, Vec<String>)>,
    }
}
