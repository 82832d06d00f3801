//! Regression gates: limits on how much worse than the baseline a candidate may be, for scripts that check the exit
//! code.
//!
//! A gate bounds the mean difference over the seeds in which both candidates have the metric. It passes or fails only if
//! the whole interval of that mean is on one side of the bound, by the rule of [`crate::looks`].

use std::str::FromStr;

use checks::metric::descriptor::Better;
use checks::metric::direction::better;
use checks::metric::failure_rate::FailureRate;
use checks::stats::paired::{Difference, LEVEL};
use checks::stats::permutation_test::sign_test;
use scenarios::campaigns::run_summary::AVAILABILITY;
use scenarios::metrics::requirement;
use sim_core::types::number::{percent_trimmed, trimmed};

use super::comparison::Comparison;
pub use super::gate_result::GateResult;
use super::undone::Undone;
use super::{RunKey, RunTable, safety_gate, service_gate};
use crate::findings::doubts::Doubt;
use crate::looks::{Decision, GATE_SEEDS_MIN, Sample};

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
                "expected how much worse than the baseline a candidate may be, such as p99<=+5% or \
                 throughput>=-2%; found \"{text}\""
            )
        };
        let (metric, comparison, bound) = requirement::parts(text).ok_or_else(wrong)?;
        if !comparison.ends_with('=') {
            return Err(format!("{}; a gate must use <= or >=", wrong()));
        }
        let below = comparison == "<=";
        if metric.is_empty() || bound.is_empty() {
            return Err(wrong());
        }
        let (sign, size) = match (bound.strip_prefix('+'), bound.strip_prefix('-')) {
            (Some(size), _) => (1.0, size),
            (_, Some(size)) => (-1.0, size),
            _ if bound.starts_with('0') && bound.trim_matches(['0', '.', '%']).is_empty() => (1.0, bound),
            _ => {
                return Err(format!(
                    "a gate bounds the difference from the baseline, with a sign: {metric}{comparison}{}{bound}; a bound on the value \
                     itself is --require '{text}'",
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
        // A percentage is of the baseline's mean, whatever the metric's unit.
        let relative = size.ends_with('%');
        let size = requirement::value(if relative { "" } else { metric }, size)?.ok_or_else(wrong)?;
        Ok(Gate {
            metric: metric.into(),
            is_upper_bound: below,
            bound: sign * size,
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

    /// Returns the reason why no run can fail this gate, or none can pass it. The metric must have its full name.
    pub(super) fn vacuity(&self) -> Option<String> {
        let Gate { metric, text, .. } = self;
        let greatest = requirement::greatest(metric)?;
        let (is_beyond, limit) = match self.relative {
            true => (self.bound < -1.0 || self.bound == -1.0 && !self.is_upper_bound, "100%"),
            false => (self.bound.abs() >= greatest, "1"),
        };
        let verb = if (self.bound > 0.0) == self.is_upper_bound { "fail" } else { "pass" };
        let range = if self.relative { "is never negative" } else { "is a share from 0 to 1" };
        let hint =
            requirement::in_percent(text, self.bound).unwrap_or(format!("write a difference below {limit}"));
        is_beyond.then(|| format!("no run can {verb} the gate {text}, because {metric} {range}; {hint}"))
    }

    /// Returns the loss that the gate allows from this mean of the baseline. A gate that requires a gain allows none.
    pub(super) fn allowance(&self, baseline: f64) -> f64 {
        let loss = if self.is_upper_bound { self.bound } else { -self.bound };
        loss.max(0.0) * if self.relative { baseline } else { 1.0 }
    }

    /// Returns whether a result's mean hints at a failure.
    pub(super) fn is_beyond(&self, result: &GateResult) -> bool {
        result.lacks > 0
            || self.excess(&[result.baseline + result.difference.mean], &[result.baseline])[0] > 0.0
    }

    /// Formats that loss as a gate states it, without the sign.
    pub(super) fn slack(&self) -> String {
        if self.relative { percent_trimmed(self.allowance(1.0), 6) } else { trimmed(self.allowance(1.0), 6) }
    }

    /// Returns whether a candidate's run may pass only because of unfinished work. It may leave as much as the baseline's,
    /// unless that leaves the metric without an upper bound.
    fn rests_on_undone_work(&self, found: &Comparison, runs: &RunTable, pair: [usize; 2], seed: u64) -> bool {
        let [own, base] = pair.map(|candidate| runs.get(RunKey { seed, candidate }));
        let of_baseline = |seed: &u64| runs.get(RunKey { seed: *seed, candidate: pair[1] });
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

    /// Returns the values of a candidate and of its rival. Runs that hit a limit have none.
    fn values(&self, runs: &RunTable, pair: [usize; 2], seed: u64) -> [Option<f64>; 2] {
        pair.map(|candidate| {
            let whole = runs.get(RunKey { seed, candidate }).filter(|run| run.limit.is_none());
            whole?.value(&self.metric).filter(|value| value.is_finite())
        })
    }

    /// Counts the seeds in which the first of a pair lacks its rival's metric. With `counts_undone`, it includes those in
    /// which undone work may flatter it.
    fn lacks(&self, found: &Comparison, runs: &RunTable, pair: [usize; 2], counts_undone: bool) -> u64 {
        let undone =
            |metrics: &[String]| pair.map(|own| Undone::of(runs, found.seeds.iter().copied(), own, metrics));
        let [own, rival] = undone(&Vec::from_iter(found.metrics.keys().cloned()));
        let [own_reach, rival_reach] = undone(std::slice::from_ref(&self.metric));
        if counts_undone && (own.loses_more_than(&rival) || own_reach.misses_more_than(&rival_reach)) {
            return found.seeds.len() as u64;
        }
        let lacks = |&&seed: &&u64| {
            let mut both = pair.into_iter().filter_map(|candidate| runs.get(RunKey { seed, candidate }));
            matches!(self.values(runs, pair, seed), [None, Some(_)])
                || both.any(|run| run.has_policy_error())
                || counts_undone && self.rests_on_undone_work(found, runs, pair, seed)
        };
        found.seeds.iter().filter(lacks).count() as u64
    }

    /// Counts the seeds in which the baseline lacks the metric and serves fewer operations, as after a repair.
    fn gains(&self, found: &Comparison, runs: &RunTable, pair: [usize; 2]) -> u64 {
        let is_gain = |&&seed: &&u64| {
            let [own, base] = pair.map(|candidate| runs.value(RunKey { seed, candidate }, AVAILABILITY));
            let is_whole =
                runs.get(RunKey { seed, candidate: pair[1] }).is_some_and(|run| run.limit.is_none());
            is_whole && matches!(self.values(runs, pair, seed), [Some(_), None]) && own > base
        };
        found.seeds.iter().filter(is_gain).count() as u64
    }

    /// Returns how far each run exceeds the bound. A relative bound uses the baseline's value for the same seed, so the
    /// interval includes the baseline's sampling error.
    fn excess(&self, values: &[f64], base: &[f64]) -> Vec<f64> {
        let allowed = |base: f64| if self.relative { self.bound * base.abs() } else { self.bound };
        let sign = if self.is_upper_bound { 1.0 } else { -1.0 };
        values.iter().zip(base).map(|(own, base)| sign * (own - base - allowed(*base))).collect()
    }

    fn evaluate(&self, found: &Comparison, runs: &RunTable, candidate: usize) -> GateResult {
        let pair = [candidate, found.baseline];
        let both = found.seeds.iter().map(|&seed| self.values(runs, pair, seed));
        let (values, base): (Vec<f64>, Vec<f64>) = both.filter_map(|[own, base]| own.zip(base)).unzip();
        let baseline = base.iter().sum::<f64>() / (base.len() as f64).max(1.0);
        let gains = self.gains(found, runs, pair);
        // One scenario has the same run for every seed, so no further seed can differ.
        let is_same = found.scenarios[candidate].2 == found.scenarios[found.baseline].2 && values == base;
        let (mut by_interval, ci95) = found.looks.decide(Sample {
            excess: &self.excess(&values, &base),
            // Tolerate floating-point rounding error.
            tolerance: 1e-9 * baseline.abs(),
            is_rate: FailureRate::of_metric(&self.metric).is_some() && !self.relative && !is_same,
            seeds_min: if is_same { 1 } else { GATE_SEEDS_MIN.saturating_sub(gains) },
        });
        if values.is_empty() && gains < GATE_SEEDS_MIN {
            by_interval = Decision::Undecided;
        }
        let [lacks, of_baseline] = [pair, [found.baseline, candidate]]
            .map(|pair| self.lacks(found, runs, pair, by_interval != Decision::Fails));
        let is_beyond_chance = lacks == found.seeds.len() as u64 || sign_test(lacks, of_baseline) < LEVEL;
        let lacks_more =
            lacks > of_baseline && is_beyond_chance || lacks > 0 && runs.policy_error().is_some();
        // The baseline's undone work does not make the candidate's values any more reliable.
        let is_flattered = || lacks > self.lacks(found, runs, pair, false);
        let decision = match by_interval {
            _ if lacks_more => Decision::Fails,
            Decision::Passes if lacks > of_baseline || is_flattered() => Decision::Undecided,
            decision => decision,
        };
        let ci95 = if values == base && self.relative { 0.0 } else { ci95 };
        let mut result = GateResult {
            gate: self.text.clone(),
            candidate: found.labels[candidate].clone(),
            decision,
            by_interval,
            doubt: None,
            lacks: if by_interval == Decision::Fails && !lacks_more { 0 } else { lacks },
            gains,
            difference: Difference { ci95, ..Difference::of(&values, &base) },
            baseline,
        };
        let is_cut = runs.limited().any(|(key, _)| pair.contains(&key.candidate));
        if decision != Decision::Fails && (found.stopped || is_cut) {
            let stopped = "the comparison was stopped; run the command again";
            result.decision = Decision::Undecided;
            result.doubt = Some(if is_cut { Doubt::CutShort.to_string() } else { stopped.into() });
        }
        result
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
    fn a_gate_must_be_able_to_fail_and_to_pass() {
        let vacuity = |text: &str| text.parse::<Gate>().expect(text).vacuity().unwrap_or_default();
        for (text, says) in [
            ("availability>=-2", "no run can fail the gate availability>=-2"),
            ("error_rate<=+1", "did you mean 'error_rate<=+1%'?"),
            ("throughput_per_s>=-100%", "no run can fail"),
            ("availability>=+5", "no run can pass"),
            ("latency_ms_p99<=-150%", "no run can pass"),
        ] {
            assert!(vacuity(text).contains(says), "{text}: {}", vacuity(text));
        }
        for text in ["availability>=-0.5", "error_rate<=+200%", "latency_ms_p99<=+5", "lost_writes<=-100%"] {
            assert_eq!(vacuity(text), "");
        }
    }

    #[test]
    fn a_bad_gate_says_what_to_type() {
        for (text, says) in [
            ("latency_ms_p99", "such as p99<=+5%"),
            ("latency_ms_p99<+5%", "a gate must use <= or >="),
            ("latency_ms_p99<=5%", "latency_ms_p99<=+5%; a bound on the value itself is --require"),
            ("latency_ms_p99<=++5%", "expected how much worse"),
            ("latency_ms_p99<=+5/s", "not a rate"),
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
