//! Runs a whole search, and returns the findings that its text, its JSON document and its page share.

use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::campaigns::{Campaign, RunTable};
use scenarios::format::error::ScenarioError;
use scenarios::format::validated::ValidScenario;

use super::setup::Setup;
use super::{Probe, Region, Search, StabilityMap, Threshold};
use crate::findings::doubts::Doubt;
use crate::findings::failed_checks::FailedChecks;

pub struct Findings {
    pub setup: Setup,
    pub map: StabilityMap,
    pub caveats: CaveatTally,
    /// The reason why a load may be less stable than it seems.
    pub doubt: Option<Doubt>,
    pub(super) checks: FailedChecks,
}

/// The runs of a search.
pub struct Trials {
    /// The scenarios, in the order of the search. They are the candidates of `runs`.
    pub probes: Vec<Probe>,
    pub runs: RunTable,
    /// Scenario, seed and message of each run that panicked.
    pub panics: Vec<(ValidScenario, u64, String)>,
}

impl Setup {
    /// Runs the search. If the campaign is interrupted, the findings cover the finished runs. A search that ends with an
    /// error has its trials too.
    pub fn run(&self, campaign: &mut Campaign<'_>) -> (Result<Findings, ScenarioError>, Trials) {
        let mut search = Search::new(self, campaign);
        let map = search.run();
        let trials = search.into_trials();
        (map.map(|map| Findings::new(self.clone(), map, &trials)), trials)
    }
}

impl Findings {
    /// Returns whether the search ran to its end, and found the region of every load.
    #[must_use]
    pub fn is_as_expected(&self) -> bool {
        !self.map.stopped
            && self.doubt.is_none()
            && self.map.regions.iter().all(|(_, region)| *region != Region::Unknown)
    }

    fn new(setup: Setup, mut map: StabilityMap, trials: &Trials) -> Findings {
        let labels: Vec<String> = trials.probes.iter().map(|probe| probe.settings.join(" ")).collect();
        let caveats = trials.runs.caveats(|probe| Some(labels.get(probe)?)).without_checks();
        let checks = FailedChecks::of(labels, &trials.runs).without_undecided();
        map.conclusions.extend(checks.sentences("trials"));
        let is_overloaded = !map.columns.is_empty()
            && map.columns.iter().all(|column| column.threshold == Threshold::Overloaded);
        let doubt =
            is_overloaded.then_some(Doubt::Overloaded).or_else(|| Doubt::of_assumptions(&trials.runs));
        map.conclusions.splice(..0, doubt.as_ref().map(Doubt::sentence));
        Findings { setup, map, caveats, doubt, checks }
    }
}
