//! Regression gates: limits on how much worse than the baseline a candidate may be, for scripts that check the exit
//! code.
//!
//! A gate bounds the mean difference over the seeds in which both candidates have the metric. Passing depends only on
//! that mean. Candidates that behave identically differ by exactly zero in paired runs, so noise cannot fail a gate.
//! The result also reports whether the 95% confidence interval excludes the bound.

use std::str::FromStr;

use checks::metric::descriptor::Better;
use checks::metric::direction::better;
use checks::metric::failure_rate::FailureRate;
use checks::stats::paired::Difference;
use sim_core::types::number::{percent_trimmed, trimmed};

use super::comparison::Comparison;
pub use super::gate_result::GateResult;
use super::undone::Undone;
use super::{RunKey, RunTable, safety_gate, service_gate};
use crate::intervals;
use crate::options::goal::Requirement;

/// A limit on how much worse than the baseline a candidate may be on one metric.
#[derive(Clone, Debug, PartialEq)]
pub struct Gate {
    /// Name of the metric.
    pub metric: String,
    /// True if the bound is an upper bound, false if it is a lower bound.
    is_upper_bound: bool,
    /// Bound on candidate − baseline, in the metric's unit or, if `relative`, as a fraction of the baseline's mean.
    bound: f64,
    relative: bool,
    /// The gate as the user wrote it.
    pub text: String,
}

impl FromStr for Gate {
    type Err = String;

    /// Parses a gate such as `latency_ms_p99<=+5%`, `latency_ms_p99<=+3ms` or `availability>=-0.001`.
    fn from_str(text: &str) -> Result<Gate, String> {
        let wrong = || {
            format!(
                "expected how much worse than the baseline a candidate may be, such as latency_ms_p99<=+5% or \
                 throughput_per_s>=-2%; found \"{text}\""
            )
        };
        let at = text.find(['<', '>']).ok_or_else(wrong)?;
        let (metric, rest) = (text[..at].trim(), &text[at..]);
        let (below, bound) = match (rest.strip_prefix("<="), rest.strip_prefix(">=")) {
            (Some(bound), _) => (true, bound.trim()),
            (_, Some(bound)) => (false, bound.trim()),
            _ => return Err(format!("{}; a gate must use <= or >=", wrong())),
        };
        if metric.is_empty() || bound.is_empty() {
            return Err(wrong());
        }
        let (sign, size) = match (bound.strip_prefix('+'), bound.strip_prefix('-')) {
            (Some(size), _) => (1.0, size),
            (_, Some(size)) => (-1.0, size),
            _ if bound.starts_with('0') && bound.trim_matches(['0', '.', '%']).is_empty() => (1.0, bound),
            _ => {
                return Err(format!(
                    "a gate bounds the difference from the baseline, with a sign: {metric}{}{}{bound}; a bound on the value \
                     itself is --require '{text}'",
                    &rest[..2],
                    if below { '+' } else { '-' }
                ));
            }
        };
        if size.starts_with(['+', '-']) {
            return Err(wrong());
        }
        let forbids = match better(metric) {
            Better::More if below => Some(("more", ">=-")),
            Better::Less if !below => Some(("less", "<=+")),
            _ => None,
        };
        if let Some((way, instead)) = forbids {
            return Err(format!(
                "for {metric}, {way} is better, so {text} would reject an improvement; write {metric}{instead}{size}"
            ));
        }
        let read = Requirement::parse(&format!("{metric}<={size}")).map_err(|error| error.message(wrong))?;
        let (metric, relative) = (metric.to_string(), size.ends_with('%'));
        Ok(Gate {
            metric,
            is_upper_bound: below,
            bound: sign * read.bound,
            relative,
            text: text.trim().to_string(),
        })
    }
}

impl Gate {
    /// Evaluates this gate for every candidate except the baseline.
    #[must_use]
    pub fn judge(&self, found: &Comparison, runs: &RunTable) -> Vec<GateResult> {
        let others = (0..found.labels.len()).filter(|candidate| *candidate != found.baseline);
        others.map(|candidate| self.evaluate(found, runs, candidate)).collect()
    }

    /// Returns the loss that the gate allows from this mean of the baseline. A gate that requires a gain allows none.
    pub(super) fn allowance(&self, baseline: f64) -> f64 {
        let loss = if self.is_upper_bound { self.bound } else { -self.bound };
        loss.max(0.0) * if self.relative { baseline } else { 1.0 }
    }

    /// Formats that loss as a gate states it, without the sign.
    pub(super) fn slack(&self) -> String {
        if self.relative { percent_trimmed(self.allowance(1.0), 6) } else { trimmed(self.allowance(1.0), 6) }
    }

    /// Returns whether a candidate's run may pass only because of unfinished work. It may leave as much as the baseline's,
    /// unless that leaves the metric without an upper bound.
    fn rests_on_undone_work(&self, found: &Comparison, runs: &RunTable, candidate: usize, seed: u64) -> bool {
        let [own, base] = [candidate, found.baseline].map(|candidate| runs.get(RunKey { seed, candidate }));
        let of_baseline = |seed: &u64| runs.get(RunKey { seed: *seed, candidate: found.baseline });
        // A few stragglers decide nothing if the baseline has some too.
        let shares_stragglers =
            || found.seeds.iter().filter_map(of_baseline).any(|run| run.unbounded.contains(&self.metric));
        own.zip(base).is_some_and(|(own, base)| {
            own.is_behind(std::slice::from_ref(&self.metric))
                && (own.is_behind(&[]) || !shares_stragglers())
                && own.fingerprint != base.fingerprint
                && (own.unfinished_share() > base.unfinished_share() || own.unbounded.contains(&self.metric))
        })
    }

    fn evaluate(&self, found: &Comparison, runs: &RunTable, candidate: usize) -> GateResult {
        let value = |seed: u64, candidate| {
            // Ignore runs that hit a limit: their metrics are incomplete.
            let whole = runs.get(RunKey { seed, candidate }).filter(|world| world.limit.is_none());
            whole.and_then(|world| world.value(&self.metric))
        };
        let has_policy_error = |seed: u64| {
            let pair = [candidate, found.baseline].map(|candidate| runs.get(RunKey { seed, candidate }));
            pair.into_iter().flatten().any(|run| run.has_policy_error())
        };
        let (mut values, mut base, mut lacks, mut gains) = (Vec::new(), Vec::new(), 0, 0);
        for &seed in &found.seeds {
            match (value(seed, candidate), value(seed, found.baseline)) {
                (Some(a), Some(b)) => {
                    values.push(a);
                    base.push(b);
                }
                (None, Some(_)) => lacks += 1,
                _ if has_policy_error(seed) => lacks += 1,
                (Some(_), None) => gains += 1,
                (None, None) => {}
            }
        }
        // Compute how far each run exceeds the bound. A relative bound uses the baseline's value for the same seed, so
        // the interval includes the baseline's sampling error.
        let allowed = |base: f64| base + if self.relative { self.bound * base } else { self.bound };
        let sign = if self.is_upper_bound { 1.0 } else { -1.0 };
        let beyond: Vec<f64> = values.iter().zip(&base).map(|(a, b)| sign * (a - allowed(*b))).collect();
        let difference = intervals::of_difference(&self.metric, Difference::of(&values, &base));
        let mut excess = Difference::of(&beyond, &vec![0.0; beyond.len()]);
        if FailureRate::of_metric(&self.metric).is_some() {
            excess.ci95 = excess.ci95.max(difference.ci95);
        }
        let baseline = base.iter().sum::<f64>() / (base.len() as f64).max(1.0);
        // Tolerate floating-point rounding error.
        let epsilon = 1e-9 * baseline.abs();
        if excess.mean <= epsilon {
            lacks += found
                .seeds
                .iter()
                .filter(|seed| self.rests_on_undone_work(found, runs, candidate, **seed))
                .count() as u64;
            let metrics: Vec<String> = found.metrics.keys().cloned().collect();
            let undone = |candidate| Undone::of(runs, found.seeds.iter().copied(), candidate, &metrics);
            let alone = std::slice::from_ref(&self.metric);
            let reach = |candidate| Undone::of(runs, found.seeds.iter().copied(), candidate, alone);
            if undone(candidate).loses_more_than(&undone(found.baseline))
                || reach(candidate).misses_more_than(&reach(found.baseline))
            {
                lacks = found.seeds.len() as u64;
            }
        }
        GateResult {
            gate: self.text.clone(),
            candidate: found.labels[candidate].clone(),
            passes: lacks == 0 && (gains > 0 || !values.is_empty()) && excess.mean <= epsilon,
            is_sure: lacks > 0
                || values.is_empty()
                || excess.worlds > 1 && (excess.mean.abs() > excess.ci95 || excess.ci95 == 0.0),
            lacks,
            gains,
            difference,
            baseline,
        }
    }
}

impl Comparison {
    /// Evaluates `gates` and adds their results to the comparison and its conclusions. A candidate also fails if it
    /// unexpectedly breaks a safety check that the baseline keeps, or if a total hides a loss beyond its gate.
    #[must_use]
    pub fn gated(mut self, gates: &[Gate], runs: &RunTable) -> Comparison {
        self.passages = gates.iter().flat_map(|gate| gate.judge(&self, runs)).collect();
        if !gates.is_empty() {
            self.passages.extend(service_gate::broken(&self, runs, gates));
            self.passages.extend(safety_gate::broken(&self, runs));
        }
        self.conclusions.extend(self.passages.iter().map(GateResult::summary));
        self
    }
}

#[cfg(test)]
mod tests {
    use super::Gate;

    fn read(text: &str) -> (bool, f64, bool) {
        let gate: Gate = text.parse().unwrap_or_else(|reason| panic!("{text}: {reason}"));
        (gate.is_upper_bound, gate.bound, gate.relative)
    }

    #[test]
    fn gates_are_signed_differences() {
        assert_eq!(read("latency_ms_p99<=+5%"), (true, 0.05, true));
        assert_eq!(read("latency_ms_p99 <= +3ms"), (true, 3.0, false));
        assert_eq!(read("latency_ms_p99<=-10%"), (true, -0.1, true));
        assert_eq!(read("availability>=-0.001"), (false, -0.001, false));
        assert_eq!(read("messages<=0%"), (true, 0.0, true));
    }

    #[test]
    fn a_bad_gate_says_what_to_type() {
        for (text, says) in [
            ("latency_ms_p99", "such as latency_ms_p99<=+5%"),
            ("latency_ms_p99<+5%", "a gate must use <= or >="),
            ("latency_ms_p99<=5%", "latency_ms_p99<=+5%; a bound on the value itself is --require"),
            ("latency_ms_p99<=++5%", "expected how much worse"),
            ("latency_ms_p99<=+5/s", "expected how much worse"),
            ("availability<=+3ms", "write availability>=-3ms"),
            ("availability>=-3ms", "not a duration"),
            ("throughput_per_s<=+5%", "write throughput_per_s>=-5%"),
            ("<=+5%", "expected how much worse"),
        ] {
            let reason = text.parse::<Gate>().expect_err(text);
            assert!(reason.contains(says), "{text}: {reason}");
        }
    }
}
