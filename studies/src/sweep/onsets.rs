//! The result of `sweep --threshold`, as sentences and as JSON.

use checks::metric::failure_rate::FailureRate;
use scenarios::campaigns::RunTable;
use scenarios::campaigns::failures::Failures;
use scenarios::runner::replay::command;
use serde::Serialize;

use super::Plan;
use super::threshold::Onset;
use crate::findings::failed_checks::FailuresEntry;

pub struct Thresholds {
    /// The failure rate of the checks, and the words for them.
    metric: String,
    subject: String,
    pub onsets: Vec<Onset>,
    /// The failures of each point.
    failures: Vec<Failures>,
}

/// An onset in a document.
#[derive(Clone, Debug, Serialize)]
pub struct OnsetEntry {
    pub metric: String,
    pub setting: String,
    pub passes: Option<SideEntry>,
    pub fails: Option<SideEntry>,
    pub command: Option<String>,
}

#[derive(Clone, Debug, Serialize)]
pub struct SideEntry {
    pub value: String,
    #[serde(flatten)]
    pub failures: FailuresEntry,
}

impl Thresholds {
    pub(super) fn new(
        checks: FailureRate<'_>,
        onsets: Vec<Onset>,
        plan: &Plan,
        runs: &RunTable,
    ) -> Thresholds {
        let failures = Failures::of(runs, checks, plan.points.len());
        Thresholds { metric: checks.metric(), subject: checks.subject(), onsets, failures }
    }

    /// Returns whether values without a verdict leave a threshold open.
    pub(super) fn is_unknown(&self) -> bool {
        let is_open = |onset: &Onset| onset.passes.is_none() || onset.fails.is_none();
        self.onsets.is_empty()
            || self.onsets.iter().any(is_open) && self.failures.iter().any(|own| own.rate.runs == 0)
    }

    pub fn sentences(&self, plan: &Plan) -> Vec<String> {
        let check = &self.subject;
        if self.onsets.is_empty() {
            return vec![format!("{check} has no verdict in any run, so its threshold is unknown")];
        }
        let label = |point: usize| &plan.candidates[point].label;
        let rate = |point: usize| self.failures[point].rate;
        let others = |point: usize| -> String {
            let all = plan.parameters.iter().zip(&plan.points[point].values).skip(1);
            all.map(|(parameter, value)| format!(", with {}={value}", parameter.path)).collect()
        };
        let line = |point: usize| {
            (0..plan.points.len()).filter(move |other| others(*other) == others(point)).map(rate)
        };
        let has_gaps = |point: usize| line(point).any(|rate| rate.runs == 0);
        let sentence = |onset: &Onset| {
            Some(match (onset.passes, onset.fails) {
                (Some(passes), Some(fails)) => format!(
                    "{check} begins to fail between {} and {}: in {} at the first, and in {} at the second, as with seed {}",
                    label(passes),
                    label(fails),
                    rate(passes),
                    rate(fails),
                    self.failures[fails].first_seed?
                ),
                (Some(point), None) => {
                    let weakest = line(point).filter(|rate| rate.runs > 0).min_by_key(|rate| rate.runs)?;
                    let (answer, place) = if has_gaps(point) {
                        ("the threshold is unknown", "some values have no verdict; at each of the others")
                    } else {
                        ("no threshold in this range", "at each value")
                    };
                    format!(
                        "{answer}{}: {place}, {check} fails in {weakest}; a failure may lie between these values",
                        others(point)
                    )
                }
                (None, point) => {
                    let point = point?;
                    let answer = if has_gaps(point) {
                        format!(
                            "the threshold is unknown: some values have no verdict; {check} fails at all others"
                        )
                    } else {
                        format!("no threshold in this range: {check} fails at every value")
                    };
                    format!("{answer}, even with {} in {}", label(point), rate(point))
                }
            })
        };
        self.onsets.iter().filter_map(sentence).collect()
    }

    /// Returns the command that repeats a run on the failing side.
    pub fn command(&self, plan: &Plan, onset: &Onset) -> Option<String> {
        let loaded = &plan.candidates[onset.fails?].loaded;
        Some(command("run", &loaded.name, &loaded.overrides, self.failures[onset.fails?].first_seed))
    }

    pub(super) fn entries(&self, plan: &Plan) -> Vec<OnsetEntry> {
        let side = |point: usize| SideEntry {
            value: plan.points[point].values[0].clone(),
            failures: FailuresEntry::of(&plan.candidates[point].label, self.failures[point]),
        };
        let entry = |onset: &Onset| OnsetEntry {
            metric: self.metric.clone(),
            setting: plan.parameters[0].path.clone(),
            passes: onset.passes.map(side),
            fails: onset.fails.map(side),
            command: self.command(plan, onset),
        };
        self.onsets.iter().map(entry).collect()
    }
}
