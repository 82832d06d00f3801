//! Converts requirements to scenario checks, and tests finished runs against them.
//!
//! A run stores its metrics and its linearizability verdict. All other requirements are bounds on metrics, so a changed
//! requirement can be evaluated without new runs. The audit's metrics (see `audit`) are tested separately.

use std::ops::RangeInclusive;

use scenarios::campaigns::RunSummary;
use scenarios::format::schema::CheckSpec;
use sim_core::SimDuration;

use super::Architecture;
use super::requirements_file::{BasicRequirements, Consistency};

/// A kind of requirement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// The consistency level of reads.
    Consistency,
    /// The ability to serve the load without failures.
    Load,
    /// Read latency without failures.
    Reads,
    /// Write latency without failures.
    Writes,
    /// Time without service.
    Downtime,
    /// Loss of acknowledged writes.
    Loss,
}

impl Subject {
    /// All kinds, in the order in which results list them.
    pub const ALL: [Subject; 6] = [
        Subject::Consistency,
        Subject::Load,
        Subject::Reads,
        Subject::Writes,
        Subject::Downtime,
        Subject::Loss,
    ];

    /// Returns the name of the requirements file's field for this requirement. `Load` depends on both `reads` and
    /// `writes`, and returns `reads`.
    #[must_use]
    pub fn field(self) -> &'static str {
        match self {
            Subject::Consistency => "consistency",
            Subject::Load => "reads",
            Subject::Reads => "read_p99",
            Subject::Writes => "write_p99",
            Subject::Downtime => "downtime",
            Subject::Loss => "data_loss",
        }
    }
}

/// The share of operations that must succeed in the load test.
pub(super) const SERVED: f64 = 0.95;

/// Names of the metrics that the load test contributes to a candidate's results.
pub(super) struct MetricNames {
    pub(super) mean: &'static str,
    pub(super) reads: &'static str,
    pub(super) writes: &'static str,
    pub(super) served: &'static str,
}

pub(super) const OUTAGE: &str = "outage_client_ms_longest";
pub(super) const LOST: &str = "lost_writes";
pub(super) const LOSS_WINDOW: &str = "recovery_point_ms";
const SESSION_ANOMALIES: &str = "session_anomalies";

/// Names of the metrics that the audit adds to a candidate's results.
pub(super) mod audited {
    pub(in crate::advise) const SERVED: &str = "audit_availability";
    pub(in crate::advise) const READS: &str = "audit_read_ms_p99";
    pub(in crate::advise) const WRITES: &str = "audit_write_ms_p99";
    pub(in crate::advise) const OPERATIONS: &str = "audit_operations";
    /// The audited `Consistency`, stored as its discriminant.
    pub(in crate::advise) const CONSISTENCY: &str = "audit_consistency";
    pub(in crate::advise) const OUTAGE: &str = "audit_outage_ms";
    /// Number of planned faults that were never injected.
    pub(in crate::advise) const MISSING_FAULTS: &str = "audit_missing_faults";
    pub(in crate::advise) const LOST: &str = "audit_lost_writes";
    pub(in crate::advise) const STRETCH: &str = "audit_recovery_point_ms";
    pub(in crate::advise) const UNREAD_KEYS: &str = "audit_unread_keys";
    /// The metrics that the run with final reads measures.
    pub(in crate::advise) const OF_FINAL_READS: [&str; 7] =
        [OPERATIONS, CONSISTENCY, OUTAGE, MISSING_FAULTS, LOST, STRETCH, UNREAD_KEYS];
}

impl MetricNames {
    /// The metric names as the load test reports them, without a phase suffix.
    pub(super) const WHOLE_RUN: MetricNames = MetricNames {
        mean: "latency_ms_mean",
        reads: "latency_read_ms_p99",
        writes: "latency_write_ms_p99",
        served: "availability",
    };

    pub(super) fn of(needs: &BasicRequirements) -> MetricNames {
        if needs.survives.is_empty() {
            return MetricNames::WHOLE_RUN;
        }
        MetricNames {
            mean: "latency_ms_mean_before",
            reads: "latency_read_ms_p99_before",
            writes: "latency_write_ms_p99_before",
            served: "availability_before",
        }
    }

    pub(super) fn all(&self) -> [&'static str; 4] {
        [self.mean, self.reads, self.writes, self.served]
    }
}

pub(super) fn up_to(metric: &str, max: SimDuration) -> CheckSpec {
    CheckSpec::Metric(metric.into(), 0.0, max.as_ms_f64())
}

fn none(metric: &str) -> CheckSpec {
    CheckSpec::Metric(metric.into(), 0.0, 0.0)
}

/// Returns true if the requirements let this architecture lose its latest writes. Never true for a single server:
/// losing its disk loses all writes, not just the latest, even if a short run hides the difference.
fn may_lose(needs: &BasicRequirements, architecture: &Architecture) -> bool {
    needs.data_loss > SimDuration::ZERO && !needs.survives.is_empty() && architecture.is_replicated()
}

/// Returns the check for one requirement on a candidate, or `None` if nothing is required.
pub(super) fn check(
    needs: &BasicRequirements,
    subject: Subject,
    architecture: &Architecture,
    names: &MetricNames,
) -> Option<CheckSpec> {
    match subject {
        Subject::Consistency => match needs.consistency {
            Consistency::Linearizable => Some(CheckSpec::Linearizable),
            Consistency::Session => Some(none(SESSION_ANOMALIES)),
            Consistency::Eventual => None,
        },
        Subject::Load => Some(CheckSpec::Metric(names.served.into(), SERVED, 1.0)),
        Subject::Reads => Some(up_to(names.reads, needs.read_p99?)),
        Subject::Writes => Some(up_to(names.writes, needs.write_p99?)),
        Subject::Downtime => Some(up_to(OUTAGE, needs.downtime)),
        Subject::Loss if may_lose(needs, architecture) => Some(up_to(LOSS_WINDOW, needs.data_loss)),
        Subject::Loss => Some(none(LOST)),
    }
}

/// Returns true if the audit of a run contradicts a requirement. Returns false for a run that was not audited.
pub(super) fn is_refuted(
    needs: &BasicRequirements,
    subject: Subject,
    architecture: &Architecture,
    summary: &RunSummary,
) -> bool {
    let exceeds =
        |name: &str, limit: SimDuration| summary.value(name).is_some_and(|value| value > limit.as_ms_f64());
    let has_any = |name: &str| exceeds(name, SimDuration::ZERO);
    match subject {
        Subject::Consistency => audited_consistency(summary).is_some_and(|found| found < needs.consistency),
        Subject::Load => summary.value(audited::SERVED).is_some_and(|share| share < SERVED),
        Subject::Reads => needs.read_p99.is_some_and(|limit| exceeds(audited::READS, limit)),
        Subject::Writes => needs.write_p99.is_some_and(|limit| exceeds(audited::WRITES, limit)),
        Subject::Downtime => exceeds(audited::OUTAGE, needs.downtime) || has_any(audited::MISSING_FAULTS),
        Subject::Loss if has_any(audited::UNREAD_KEYS) => true,
        Subject::Loss if may_lose(needs, architecture) => exceeds(audited::STRETCH, needs.data_loss),
        Subject::Loss => has_any(audited::LOST),
    }
}

/// Returns the consistency level that the audit found, if the run was audited.
pub(super) fn audited_consistency(summary: &RunSummary) -> Option<Consistency> {
    let found = summary.value(audited::CONSISTENCY)?;
    let all = [Consistency::Eventual, Consistency::Session, Consistency::Linearizable];
    all.into_iter().find(|level| f64::from(*level as u8) == found)
}

/// Returns true if a run passes a check. A missing metric counts as a failure.
pub(super) fn is_met(summary: &RunSummary, check: &CheckSpec) -> bool {
    match check {
        CheckSpec::Metric(name, min, max) => {
            let bounds: RangeInclusive<f64> = *min..=*max;
            summary.value(name).is_some_and(|value| bounds.contains(&value))
        }
        _ => summary.verdict == "pass",
    }
}

/// Returns the strongest consistency level that a run satisfied.
pub(super) fn consistency(summary: &RunSummary) -> Consistency {
    match summary.value(SESSION_ANOMALIES) {
        _ if summary.verdict == "pass" => Consistency::Linearizable,
        Some(0.0) => Consistency::Session,
        _ => Consistency::Eventual,
    }
}
