//! The result of a study of capacity.

use models::__private::Unknown;
use serde::Serialize;
use sim_core::SimDuration;

use super::{CapacityPlan, Demand};
use crate::runner::caveats::Caveat;

/// The highest loads that meet an objective, in operations per second.
#[derive(Clone, Debug)]
pub struct Capacity {
    pub scenario: String,
    /// The conditions that a trial has to meet.
    pub objective: Vec<String>,
    /// The conditions that a light load misses.
    pub light_misses: Vec<String>,
    /// The scenario's own mean load.
    pub load: f64,
    /// Whether that load is steady and open-loop, as that of the trials is.
    pub is_steady: bool,
    /// The number of the scenario's faults, which the trials leave out.
    pub faults: usize,
    /// The names of the scenario's checks that the trials leave out.
    pub other_checks: Vec<String>,
    /// Whether the trials hold an autoscaler at its maximum.
    pub has_autoscaler: bool,
    /// The length of a trial at the healthy capacity, and of its warm-up.
    pub trial: SimDuration,
    pub warm_up: SimDuration,
    /// The number of its operations, if they are too few to show a growing queue.
    pub few_operations: Option<f64>,
    pub seeds: u64,
    pub unknowns: Vec<Unknown>,
    /// The healthy system, and then each failure.
    pub days: Vec<DayCapacity>,
    pub stopped: bool,
}

/// The capacity in one state of the system.
#[derive(Clone, Debug, Serialize)]
pub struct DayCapacity {
    pub name: String,
    /// `healthy`, `instance`, `removed`, `zone`, `slow` or `failover`.
    pub kind: &'static str,
    /// The median over the seeds, or `None` if no load meets the objective.
    pub capacity: Option<f64>,
    /// The median's interval. It has no upper end if the highest load that can be tried meets the objective.
    pub low: f64,
    pub high: Option<f64>,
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
    pub(super) fn of(plan: &CapacityPlan<'_>) -> Capacity {
        Capacity {
            scenario: plan.loaded.name.clone(),
            objective: Vec::new(),
            light_misses: Vec::new(),
            load: 0.0,
            is_steady: true,
            other_checks: Vec::new(),
            has_autoscaler: false,
            faults: plan.loaded.scenario.faults.len(),
            trial: SimDuration::ZERO,
            warm_up: SimDuration::ZERO,
            few_operations: None,
            seeds: plan.seeds.end - plan.seeds.start,
            unknowns: plan.loaded.scenario.model.unknowns(),
            days: Vec::new(),
            stopped: false,
        }
    }
}

impl DayCapacity {
    /// Returns the least and the greatest capacity that the unknown numbers allow, if they differ by over a tenth.
    #[must_use]
    pub fn doubt(&self) -> Option<(f64, f64)> {
        let usual = self.capacity.unwrap_or(0.0);
        let (least, most) = (self.least.unwrap_or(usual).min(usual), self.most.unwrap_or(usual).max(usual));
        (least < 0.9 * most).then_some((least, most))
    }

    /// Returns the capacity that no unknown number puts in doubt.
    #[must_use]
    pub fn certain(&self) -> f64 {
        self.doubt().map(|(least, _)| least).or(self.capacity).unwrap_or(0.0)
    }
}
