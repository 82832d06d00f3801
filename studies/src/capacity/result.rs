//! The result of a study of capacity.

use models::interface::planning::Unknown;
use scenarios::runner::Outcome;
use scenarios::runner::caveats::Caveat;
use serde::{Deserialize, Serialize};
use sim_core::SimDuration;

use super::{Demand, Study};

/// The highest loads that meet an objective, in operations per second.
#[derive(Clone, Debug)]
pub struct Capacity {
    pub scenario: String,
    /// The conditions that a trial has to meet.
    pub objective: Vec<String>,
    /// The conditions that a light load misses.
    pub light_misses: Vec<String>,
    /// The misses of a light load that only single entry points, timeouts or degraded replies show. They limit no capacity.
    pub exemptions: Vec<String>,
    /// The scenario's own mean load.
    pub load: f64,
    /// Whether that load is steady and open-loop, as that of the trials is.
    pub is_steady: bool,
    /// The number of the scenario's faults, which the trials leave out.
    pub faults: usize,
    /// The names of the scenario's checks that the trials leave out.
    pub other_checks: Vec<String>,
    /// Whether the short trials hold an autoscaler at its maximum.
    pub has_autoscaler: bool,
    /// Whether the trials have cut a burst.
    pub has_bursts: bool,
    pub may_hide_bursts: bool,
    /// The lengths of a short trial at the healthy capacity, of a long run, and of that run's warm-up.
    pub trial: SimDuration,
    pub long_run: SimDuration,
    pub warm_up: SimDuration,
    /// The length that a long run should have.
    pub horizon: SimDuration,
    /// The number of a trial's operations, if they are too few to show a growing queue.
    pub few_operations: Option<f64>,
    pub seeds: u64,
    pub unknowns: Vec<Unknown>,
    /// The healthy system, and then each failure.
    pub days: Vec<DayCapacity>,
    /// `None` unless it was tried.
    pub stall: Option<Stall>,
    /// The healthy system under a rising load.
    pub curve: Vec<LoadPoint>,
    pub stopped: bool,
    /// The failures that a stopped study has not finished.
    pub untried: Vec<String>,
}

/// A short pause of the healthy system.
#[derive(Clone, Debug, Serialize)]
pub struct Stall {
    /// The group that pauses, or `None` for all nodes.
    pub of: Option<String>,
    pub seconds: f64,
    pub recovery_seconds: f64,
    /// The highest load that was tried.
    pub tried: f64,
    /// The highest load at which the system recovers, unless it does at `tried`.
    pub capacity: Option<f64>,
}

/// One trial of the healthy system.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LoadPoint {
    pub load: f64,
    pub availability: f64,
    pub latency_ms_p50: Option<f64>,
    pub latency_ms_p99: Option<f64>,
}

/// The capacity in one state of the system.
#[derive(Clone, Debug, Serialize)]
pub struct DayCapacity {
    pub name: String,
    /// `healthy`, `instance`, `removed`, `zone`, `slow` or `failover`.
    pub kind: &'static str,
    /// The median over the seeds, lowered until long runs hold. `None` if no load meets the objective.
    pub capacity: Option<f64>,
    /// The median's interval. It has no upper end if the highest load that can be tried meets the objective.
    pub low: f64,
    pub high: Option<f64>,
    /// The load at which long runs have met the objective.
    pub confirmed: Option<f64>,
    /// The capacity in short trials, if long runs disagree with it.
    pub briefly: Option<f64>,
    /// The way in which the next higher load misses the objective.
    pub miss: Option<String>,
    /// The resource of which twice as much raises the capacity.
    pub bottleneck: Option<Demand>,
    /// The resource that the hand calculation finds busiest.
    pub by_hand: Option<Demand>,
    /// The capacity with one seed and each unknown number at its tight end, and the busiest resource then.
    pub least: Option<f64>,
    pub tightest: Option<Demand>,
    /// The same at the loose ends. Each is `None` if the scenario has these values.
    pub most: Option<f64>,
    /// The limit of a run that kept higher loads from being tried.
    pub limit: Option<String>,
    /// The seed of the median, and the caveats of its trial.
    pub seed: u64,
    #[serde(skip)]
    pub caveats: Vec<Caveat>,
}

impl Capacity {
    pub(super) fn of(study: &Study) -> Capacity {
        Capacity {
            scenario: study.loaded.name.clone(),
            objective: Vec::new(),
            light_misses: Vec::new(),
            exemptions: Vec::new(),
            load: 0.0,
            is_steady: true,
            other_checks: Vec::new(),
            has_autoscaler: false,
            has_bursts: false,
            may_hide_bursts: false,
            faults: study.loaded.scenario.faults.len(),
            trial: SimDuration::ZERO,
            long_run: SimDuration::ZERO,
            warm_up: SimDuration::ZERO,
            horizon: SimDuration::ZERO,
            few_operations: None,
            seeds: study.seeds.end - study.seeds.start,
            unknowns: study.loaded.scenario.model.unknowns(),
            days: Vec::new(),
            stall: None,
            curve: Vec::new(),
            stopped: false,
            untried: Vec::new(),
        }
    }

    /// Returns whether the study ran to its end, and knows the highest load that meets the objective without a failure.
    #[must_use]
    pub fn is_as_expected(&self) -> bool {
        let is_known = |healthy: &DayCapacity| {
            // If work takes time, the highest load that is tried is a sound lower bound.
            let is_tested = healthy.high.is_some() || healthy.limit.is_none() && healthy.by_hand.is_some();
            healthy.capacity.is_some() && healthy.doubt().is_none() && is_tested
        };
        !self.stopped && self.few_operations.is_none() && self.days.first().is_some_and(is_known)
    }
}

impl LoadPoint {
    pub(super) fn of(load: f64, run: &Outcome) -> LoadPoint {
        let metric = |name: &str| run.metrics.get(name).copied().filter(|value| value.is_finite());
        LoadPoint {
            load,
            availability: metric("availability").unwrap_or(0.0),
            latency_ms_p50: metric("latency_ms_p50"),
            latency_ms_p99: metric("latency_ms_p99"),
        }
    }
}

impl DayCapacity {
    /// Returns the least and the greatest capacity that the unknown numbers allow, if they differ by over a tenth.
    #[must_use]
    pub fn doubt(&self) -> Option<(f64, f64)> {
        let usual = self.capacity.unwrap_or(0.0);
        // An autoscaler on the CPU adds fewer instances at the loose ends.
        let ends = || self.least.into_iter().chain(self.most);
        let (least, most) = (ends().fold(usual, f64::min), ends().fold(usual, f64::max));
        (least < 0.9 * most).then_some((least, most))
    }

    /// Returns the capacity that no unknown number puts in doubt.
    #[must_use]
    pub fn certain(&self) -> f64 {
        self.doubt().map(|(least, _)| least).or(self.capacity).unwrap_or(0.0)
    }
}
