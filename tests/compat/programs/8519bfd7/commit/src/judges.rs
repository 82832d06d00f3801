//! A custom check for decision latency and a custom metric for aborts. Two-phase commit blocks: a participant that has
//! voted can only wait for the coordinator.

use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// Checks that participants learn each decision within a time limit.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Decided {
    /// Maximum time from the start of a transaction until a participant learns the decision.
    pub within: SimDuration,
}

impl Check for Decided {
    const NAME: &'static str = "Decided";
    const SUMMARY: &'static str = "participants learn each decision in time";
    // Not a safety property: a fault can delay a decision for as long as it lasts.
    const SAFETY: bool = false;

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let waits = run.record.measures.get("decided_after_ns").into_iter().flatten();
        let Some(longest) = waits.map(|wait| SimDuration(wait.value as u64)).max() else {
            return verdict::unknown("nothing to check: no participant learned a decision");
        };
        let line = format!("the last participant knew a decision after {longest} (limit: {})", self.within);
        if longest <= self.within { verdict::pass(line) } else { verdict::fail("blocked", line, vec![]) }
    }
}

/// The metric set that reports the share of aborted transactions.
pub struct Aborts;

impl MetricSet for Aborts {
    const METRICS: &'static [MetricDescriptor] =
        &[MetricDescriptor::less("aborted_share", "share of transactions that the coordinator aborted")];

    fn measure(record: &Record, _: &Phases, metrics: &mut Metrics) {
        let all = &record.history.entries;
        let aborted = all.iter().filter(|entry| entry.outcome == Outcome::Failed(Reason::Aborted)).count();
        if !all.is_empty() {
            metrics.insert("aborted_share".into(), aborted as f64 / all.len() as f64);
        }
    }
}
