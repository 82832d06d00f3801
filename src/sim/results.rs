//! The results of one seed and of many.

use std::fmt;

use scenarios::explore;
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;

/// The result of [`Sim::run`](super::Sim::run).
pub struct Run {
    scenario: Scenario,
    outcome: Outcome,
    caveats: Vec<String>,
}

/// The result of [`Sim::explore`](super::Sim::explore).
pub struct Exploration {
    explored: explore::Exploration,
    caveats: Vec<String>,
}

impl Run {
    pub(super) fn of(loaded: &ValidScenario, outcome: Outcome) -> Run {
        Run {
            caveats: outcome.caveat_sentences(&loaded.scenario),
            scenario: loaded.scenario.clone(),
            outcome,
        }
    }

    /// Returns whether the verdicts are those that the scenario expects.
    #[must_use]
    pub fn as_expected(&self) -> bool {
        self.outcome.as_expected
    }

    /// Returns the worst verdict of any check: `pass`, `fail` or `unknown`.
    #[must_use]
    pub fn verdict(&self) -> &str {
        self.outcome.verdict()
    }

    /// Returns the name, the verdict and the reason of each check.
    pub fn checks(&self) -> impl Iterator<Item = (&str, &str, &str)> {
        self.outcome
            .checks
            .iter()
            .map(|check| (check.name.as_str(), check.verdict.word(), check.detail.as_str()))
    }

    /// Returns a metric, such as `write_p99`, if the run has it. `squall list metrics` has the words. The counters of
    /// services and `agreed_ms` require an entry in the scenario's `metrics`.
    #[must_use]
    pub fn metric(&self, name: &str) -> Option<f64> {
        let words = self.scenario.metric_words().with_seen(self.outcome.metrics.keys().cloned().collect());
        self.outcome.metric(&self.scenario, &words.resolve(name).ok()?)
    }

    /// Returns the facts that limit the verdicts and the metrics.
    #[must_use]
    pub fn caveats(&self) -> &[String] {
        &self.caveats
    }

    /// Returns the document of `squall run --json`.
    #[must_use]
    pub fn to_json(&self) -> String {
        self.outcome.to_json().to_string()
    }
}

impl Exploration {
    pub(crate) fn of(loaded: &ValidScenario, explored: explore::Exploration) -> Exploration {
        Exploration { caveats: crate::testing::caveats(loaded, &explored), explored }
    }

    /// Returns whether the verdicts are those that the scenario expects.
    #[must_use]
    pub fn as_expected(&self) -> bool {
        self.explored.as_expected
    }

    /// Returns `fail` if a seed fails, `pass` if enough seeds have evidence, and otherwise `unknown`.
    #[must_use]
    pub fn verdict(&self) -> &str {
        self.explored.verdict()
    }

    /// Returns the seeds that fail a check.
    #[must_use]
    pub fn failing_seeds(&self) -> Vec<u64> {
        self.explored.runs.notable().filter(|run| run.is_failure()).map(|run| run.seed).collect()
    }

    /// Returns the mean of a metric, if any run has it.
    #[must_use]
    pub fn mean(&self, metric: &str) -> Option<f64> {
        Some(self.explored.metrics.get(metric)?.mean)
    }

    /// Returns the facts that limit the verdicts and the metrics.
    #[must_use]
    pub fn caveats(&self) -> &[String] {
        &self.caveats
    }

    /// Returns the document of `squall explore --json`.
    #[must_use]
    pub fn to_json(&self) -> String {
        self.explored.to_json().to_string()
    }
}

impl fmt::Debug for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_json())
    }
}

impl fmt::Debug for Exploration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_json())
    }
}
