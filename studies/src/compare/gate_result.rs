//! The result of evaluating one regression gate for one candidate.

use checks::stats::paired::Difference;
use sim_core::types::number::{difference_with_interval, rounded_to};

/// The result of evaluating one gate for one candidate.
#[derive(Clone, Debug, PartialEq)]
pub struct GateResult {
    /// The gate as the user wrote it.
    pub gate: String,
    /// The candidate's label.
    pub candidate: String,
    /// True if the candidate passes the gate.
    pub passes: bool,
    /// True if the result is conclusive: the 95% confidence interval of the difference excludes the bound.
    pub is_sure: bool,
    /// Number of seeds for which the baseline has the metric but the candidate does not, or has it only for the
    /// work that it finished.
    pub lacks: u64,
    /// Number of seeds for which only the candidate has the metric. These do not count as regressions.
    pub gains: u64,
    /// Candidate − baseline, over the seeds for which both have the metric.
    pub difference: Difference,
    /// The baseline's mean over the seeds for which both have the metric.
    pub baseline: f64,
}

impl GateResult {
    /// Formats the result as a sentence.
    #[must_use]
    pub fn summary(&self) -> String {
        let verdict = if self.passes { "passes" } else { "FAILS" };
        let GateResult { gate, candidate, lacks, gains, difference, baseline, .. } = self;
        if *lacks > 0 {
            return format!(
                "gate {gate}: {candidate} {verdict}: {lacks} runs lack the metric, were cut short or left work undone"
            );
        }
        if difference.worlds == 0 {
            let reason = match gains {
                0 => "nothing to compare, because no whole run has the metric".to_string(),
                _ => format!("{gains} runs have the metric, and none of the baseline's"),
            };
            return format!("gate {gate}: {candidate} {verdict}: {reason}");
        }
        let share = match baseline {
            0.0 => String::new(),
            _ => format!("{:+.2}%, ", 100.0 * difference.mean / baseline),
        };
        let doubt = if self.is_sure { "" } else { "; the interval includes the bound: add seeds to be sure" };
        format!(
            "gate {gate}: {candidate} {verdict}: {share}{} against {} ({} runs{doubt})",
            difference_with_interval(difference.mean, difference.ci95, difference.worlds),
            rounded_to(*baseline, difference.ci95),
            difference.worlds
        )
    }
}
