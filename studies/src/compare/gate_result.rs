//! The result of evaluating one regression gate for one candidate.

use checks::stats::paired::Difference;
use sim_core::types::number::{counted, difference_with_interval, rounded_to};

use crate::looks::{Decision, GATE_SEEDS_MIN};

/// The result of evaluating one gate for one candidate.
#[derive(Clone, Debug, PartialEq)]
pub struct GateResult {
    /// The gate as the user wrote it.
    pub gate: String,
    /// The candidate's label.
    pub candidate: String,
    pub decision: Decision,
    /// The decision by the seeds for which both have the metric, without the others and without any doubt.
    pub(crate) by_interval: Decision,
    /// The reason why a pass by the interval does not count.
    pub(crate) doubt: Option<String>,
    /// Number of seeds for which the baseline has the metric but the candidate does not, or has it only for the
    /// work that it finished.
    pub lacks: u64,
    /// Number of seeds for which only the candidate has the metric, because it serves more operations.
    pub gains: u64,
    /// Candidate − baseline, over the seeds for which both have the metric. Its interval holds over all looks.
    pub difference: Difference,
    /// The baseline's mean over the seeds for which both have the metric.
    pub baseline: f64,
}

impl GateResult {
    /// Returns the result of a gate that Squall has added.
    pub(super) fn added(
        gate: String,
        candidate: &str,
        decision: Decision,
        difference: Difference,
    ) -> GateResult {
        GateResult {
            gate,
            candidate: candidate.into(),
            decision,
            by_interval: decision,
            doubt: None,
            lacks: 0,
            gains: 0,
            difference,
            baseline: 0.0,
        }
    }

    #[must_use]
    pub fn passes(&self) -> bool {
        self.decision == Decision::Passes
    }

    /// Takes back a pass.
    pub(super) fn cast_doubt(&mut self, doubt: &str) {
        if self.passes() {
            self.decision = Decision::Undecided;
            self.doubt = Some(doubt.into());
        }
    }

    /// Formats the result as a sentence.
    #[must_use]
    pub fn summary(&self) -> String {
        let verdict = match self.decision {
            Decision::Passes => "passes",
            Decision::Fails => "FAILS",
            Decision::Undecided => "is UNDECIDED",
        };
        format!("gate {}: {} {verdict}: {}", self.gate, self.candidate, self.reason())
    }

    fn reason(&self) -> String {
        let GateResult { decision, lacks, gains, difference, baseline, .. } = *self;
        let is_undecided = decision == Decision::Undecided;
        if let Some(doubt) = &self.doubt {
            return doubt.clone();
        }
        if lacks > 0 && !self.passes() {
            let remedy = "; chance can explain that. Raise run.drain or run.limits, lower the load, or gate another metric";
            let remedy = if is_undecided { remedy } else { "" };
            return format!("{lacks} runs lack the metric, were cut short or left work undone{remedy}");
        }
        if difference.worlds == 0 {
            return match gains {
                0 => "no seed has the metric for both candidates; gate one that both have".into(),
                _ => format!("{gains} runs have the metric, and none of the baseline's"),
            };
        }
        let share = match baseline {
            0.0 => String::new(),
            _ => format!("{:+.2}%, ", 100.0 * difference.mean / baseline),
        };
        let remedy = match difference.worlds {
            _ if !is_undecided => String::new(),
            ..GATE_SEEDS_MIN => {
                format!("; a pass needs {GATE_SEEDS_MIN} runs with the metric. Raise --seeds-max")
            }
            runs => format!(
                "; the interval includes the bound. Use --seeds-max {}, a longer run.duration or a wider gate",
                runs.saturating_mul(10)
            ),
        };
        format!(
            "{share}{} against {} ({}){remedy}",
            difference_with_interval(difference.mean, difference.ci95, difference.worlds),
            rounded_to(baseline, difference.ci95),
            counted(difference.worlds, "run")
        )
    }
}
