//! The per-run summary that `compare`, `sweep` and `metastable` store, and a table of these summaries by seed and
//! candidate.

use std::collections::BTreeMap;

use checks::metric;
use checks::metric::failure_rate::FailureRate;
use checks::metric::on_request::MARK_PREFIX;
use checks::metric::served::{Aspect, Served};
use checks::verdict::Verdict;
use serde::{Deserialize, Serialize};

use super::Summarize;
use super::caveat_tally::CaveatTally;
use super::metric_values::MetricValues;
use crate::format::check_name;
use crate::format::limits::CHECK;
use crate::runner::Outcome;
use crate::runner::caveats::Caveat;

/// Identifies a run by seed and candidate. Sorts by seed first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RunKey {
    pub seed: u64,
    /// Index of the candidate: one side of a comparison, or one point of a sweep.
    pub candidate: usize,
}

/// The summary of one run that a comparison stores.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RunSummary {
    pub fingerprint: String,
    /// The worst verdict of any check, or `panic`.
    pub verdict: String,
    /// True if the run matched the scenario's expectation.
    pub as_expected: bool,
    /// The checks that lack evidence, if nothing else keeps the run from being as expected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub untested: Vec<String>,
    /// The run's metrics. All values are finite.
    pub metrics: MetricValues,
    /// The panic message, if the run panicked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub panic: Option<String>,
    /// If the run hit a limit, a message that names the limit and how to raise it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "check_name::read_list")]
    pub failed_checks: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "check_name::read_list")]
    pub passed_checks: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "check_name::read_list")]
    pub undecided_checks: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub caveats: Vec<Caveat>,
    /// The metrics that unfinished work leaves without an upper bound.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unbounded: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub served: Vec<Served>,
}

/// The share of its work that a run may leave unfinished, unless it is overloaded or a compared metric depends on it.
const UNFINISHED_MAX: f64 = 0.01;

impl RunSummary {
    pub fn has_policy_error(&self) -> bool {
        self.caveats.iter().any(Caveat::is_policy_error)
    }

    /// Returns whether the run differs from its expectation by more than a lack of evidence.
    pub fn is_unexpected(&self) -> bool {
        !self.as_expected && self.untested.is_empty()
    }

    /// Returns true if a check failed, even if the scenario expects that.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        self.verdict == "fail"
    }

    /// Returns the verdict and the metrics alone, for a study that judges the run anew.
    #[must_use]
    pub fn without_checks(&self) -> RunSummary {
        RunSummary {
            fingerprint: self.fingerprint.clone(),
            verdict: self.verdict.clone(),
            as_expected: self.as_expected,
            metrics: self.metrics.clone(),
            panic: self.panic.clone(),
            limit: self.limit.clone(),
            ..RunSummary::default()
        }
    }

    /// Returns a metric's value. That of a failure rate is 1 or 0. A mark that never occurred counts as 0, unless the run
    /// panicked. An error rate is 1 − availability.
    pub fn value(&self, metric: &str) -> Option<f64> {
        if let Some(checks) = FailureRate::of_metric(metric) {
            return self.fails(checks).map(f64::from);
        }
        let none = (metric.starts_with(MARK_PREFIX) && !self.metrics.is_empty()).then_some(0.0);
        let stored = value_of(metric, |name| self.metrics.get(name));
        stored.or(none).or_else(|| served_value(&self.served, metric))
    }

    /// Returns one measure of the service at an entry point, or of all operations.
    pub fn aspect(&self, entry_point: Option<&str>, aspect: Aspect) -> Option<f64> {
        Some(self.served_at(entry_point)?.get(aspect))
    }

    pub fn served_at(&self, entry_point: Option<&str>) -> Option<&Served> {
        self.served.iter().find(|served| served.entry_point.as_deref() == entry_point)
    }

    pub fn has_blocked_clients(&self) -> bool {
        self.caveats.iter().any(|caveat| matches!(caveat, Caveat::ClientsBlocked { .. }))
    }

    /// Returns whether one of the checks failed, or `None` if that is undecided.
    pub fn fails(&self, checks: FailureRate<'_>) -> Option<bool> {
        let is_among = |names: &[String]| names.iter().any(|name| checks.counts(name));
        let has_failed = is_among(&self.failed_checks);
        // A scenario may expect a check to have no verdict.
        let is_open = is_among(&self.undecided_checks) && !self.as_expected;
        (has_failed || is_among(&self.passed_checks) && !is_open).then_some(has_failed)
    }

    pub fn is_overloaded(&self) -> bool {
        self.caveats.iter().any(Caveat::is_overload)
    }

    /// Returns the largest share of the operations, or of a subscription's messages, that is unfinished.
    pub fn unfinished_share(&self) -> f64 {
        let share = |caveat: &Caveat| match caveat {
            Caveat::UnfinishedWork { open, total, .. } => *open as f64 / *total as f64,
            _ => 0.0,
        };
        self.caveats.iter().map(share).fold(0.0, f64::max)
    }

    /// Returns whether `metrics` may look good only because the run left work unfinished.
    pub fn is_behind(&self, metrics: &[String]) -> bool {
        self.is_overloaded()
            || self.has_blocked_clients()
            || self.unfinished_share() > UNFINISHED_MAX
            || metrics.iter().any(|name| self.is_unbounded(name) && metric::reach_of(name).is_none())
    }

    fn is_unbounded(&self, name: &str) -> bool {
        self.unbounded.iter().any(|unbounded| unbounded == name)
    }

    /// Returns whether `name` times an event that never ended, such as a failover, and not just a few stragglers.
    pub fn is_unended(&self, name: &str) -> bool {
        self.is_unbounded(name)
            && metric::reach_of(name).is_none()
            && metric::kind(name).is_some_and(|kind| !kind.has_stragglers())
    }

    /// Returns the share of the live nodes that the time `name` leaves out, because the news never reached them.
    pub fn unreached_share(&self, name: &str) -> f64 {
        let share =
            self.is_unbounded(name).then(|| metric::unreached_share(name, &|reach| self.value(reach)));
        share.flatten().unwrap_or(0.0)
    }
}

/// Prefix of the error-rate metrics. Each is derived from the `AVAILABILITY` metric with the same suffix.
pub const ERROR_RATE: &str = "error_rate";
pub const AVAILABILITY: &str = "availability";

/// Returns a metric that is `stored`, or an error rate that follows from one.
pub fn value_of(metric: &str, stored: impl Fn(&str) -> Option<f64>) -> Option<f64> {
    let availability = || stored(&format!("{AVAILABILITY}{}", metric.strip_prefix(ERROR_RATE)?));
    stored(metric).or_else(|| Some(1.0 - availability()?))
}

/// Returns a metric that only studies measure.
pub fn served_value(served: &[Served], metric: &str) -> Option<f64> {
    served.iter().find_map(|served| served.value(metric))
}

/// Returns the names of the metrics that have no upper bound.
pub(crate) fn unbounded_metrics(outcome: &Outcome) -> Vec<String> {
    let unbounded = outcome.upper_bounds.iter().filter(|(_, upper)| upper.is_infinite());
    unbounded.map(|(name, _)| name.clone()).collect()
}

impl Summarize for RunSummary {
    const IS_FOR_STUDY: bool = true;

    fn of(mut outcome: Outcome) -> RunSummary {
        let names = |has: fn(&Verdict) -> bool| {
            outcome
                .checks
                .iter()
                .filter(|check| has(&check.verdict))
                .map(|check| check.name.clone())
                .collect()
        };
        let verdict = outcome.verdict().to_string();
        let failed_checks = names(Verdict::is_fail);
        let passed_checks = names(|verdict| *verdict == Verdict::Pass);
        let undecided_checks = names(|verdict| matches!(verdict, Verdict::Unknown(_)));
        let unbounded = unbounded_metrics(&outcome);
        let served = if outcome.metrics.is_empty() { Vec::new() } else { Served::of(&outcome.record) };
        let caveats = std::mem::take(&mut outcome.caveats);
        let marks =
            outcome.record.marks.iter().map(|(name, count)| (format!("{MARK_PREFIX}{name}"), *count as f64));
        let metrics = outcome.metrics.iter().filter(|(_, v)| v.is_finite()).map(|(k, v)| (k.clone(), *v));
        let limit = outcome.checks.iter().find(|check| check.name == CHECK).map(|check| check.detail.clone());
        RunSummary {
            fingerprint: outcome.record.fingerprint.to_string(),
            verdict,
            as_expected: outcome.as_expected,
            untested: outcome.untested.clone(),
            metrics: BTreeMap::from_iter(metrics.chain(marks)).into(),
            panic: None,
            limit,
            failed_checks,
            passed_checks,
            undecided_checks,
            caveats,
            unbounded,
            served,
        }
    }

    fn panicked(message: String) -> RunSummary {
        RunSummary { verdict: "panic".into(), panic: Some(message), ..RunSummary::default() }
    }

    fn is_failure(&self) -> bool {
        self.is_unexpected()
    }
}

/// Summaries of finished runs, ordered by seed and candidate regardless of completion order.
#[derive(Clone, Debug, Default)]
pub struct RunTable {
    pub(super) table: BTreeMap<RunKey, RunSummary>,
    /// For each candidate of a comparison, the safety checks that its scenario expects to hold.
    pub promises: Vec<Vec<String>>,
}

impl RunTable {
    pub fn with_promises(promises: Vec<Vec<String>>) -> RunTable {
        RunTable { table: BTreeMap::new(), promises }
    }

    #[must_use]
    pub fn contains(&self, key: RunKey) -> bool {
        self.table.contains_key(&key)
    }

    #[must_use]
    pub fn get(&self, key: RunKey) -> Option<&RunSummary> {
        self.table.get(&key)
    }

    pub fn add(&mut self, more: Vec<(RunKey, RunSummary)>) {
        self.table.extend(more);
    }

    /// Iterates over the runs, each with the names of its failed checks.
    pub fn iter(&self) -> impl Iterator<Item = (RunKey, &RunSummary, &[String])> + Clone {
        self.table.iter().map(|(key, run)| (*key, run, run.failed_checks.as_slice()))
    }

    /// Returns the highest seed in the table plus one, or 0 if the table is empty.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.table.last_key_value().map_or(0, |(key, _)| key.seed.saturating_add(1))
    }

    /// Counts the caveats of the runs whose candidate has a label.
    pub fn caveats<'l>(&self, label: impl Fn(usize) -> Option<&'l str>) -> CaveatTally {
        let mut tally = CaveatTally::default();
        for (key, run) in &self.table {
            label(key.candidate).inspect(|label| tally.add(key.seed, Some(label), &run.caveats));
        }
        tally
    }

    /// Returns the runs that panicked, each with its message.
    pub fn panics(&self) -> impl Iterator<Item = (RunKey, &str)> {
        self.iter().filter_map(|(key, summary, _)| Some((key, summary.panic.as_deref()?)))
    }

    /// Returns the message of the first run that a custom policy has ended.
    #[must_use]
    pub fn policy_error(&self) -> Option<&str> {
        let has_error = |key: RunKey| self.get(key).is_some_and(RunSummary::has_policy_error);
        self.limited().find(|(key, _)| has_error(*key)).map(|(_, reason)| reason)
    }

    /// Returns the runs that hit a limit, each with its message.
    pub fn limited(&self) -> impl Iterator<Item = (RunKey, &str)> {
        self.iter().filter_map(|(key, summary, _)| Some((key, summary.limit.as_deref()?)))
    }

    /// Returns one run's value of `metric`, which may be a failure rate.
    #[must_use]
    pub fn value(&self, key: RunKey, metric: &str) -> Option<f64> {
        self.get(key)?.value(metric)
    }

    /// Returns a candidate's value of `metric` for each seed, or `None` if any run lacks it.
    #[must_use]
    pub fn values(&self, seeds: &[u64], candidate: usize, metric: &str) -> Option<Vec<f64>> {
        seeds.iter().map(|&seed| self.value(RunKey { seed, candidate }, metric)).collect()
    }
}
