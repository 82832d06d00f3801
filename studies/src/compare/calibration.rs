//! Statistical calibration tests for comparisons. They run the production stopping rule and significance tests on
//! synthetic data with known differences.
//!
//! Confidence intervals must cover the true difference in 93% to 97% of trials. With equal candidates, at most 5% of
//! trials may report any difference on any metric.

use std::collections::BTreeMap;
use std::ops::Range;

use scenarios::campaigns::seeds::SeedShard;
use scenarios::resolve::load;
use scenarios::runner::parallel::par_map;
use sim_core::{Distribution, Rng, SimDuration};

use super::dominance::MARGIN;
use super::{Candidate, Comparison, Metric, Plan, RunKey, RunSummary, RunTable};
use crate::looks::Looks;

/// Distribution of a candidate's synthetic noise, which is added to a component that all candidates share.
#[derive(Clone, Copy, Debug)]
enum Shape {
    /// Skewed noise on top of a skewed load, typical of latencies.
    Skewed,
    /// Constant except for a rare event, typical of lost writes.
    Rare,
    /// Uniform, with no tail.
    Uniform,
    /// Heavy-tailed, with occasional extreme outliers.
    HeavyTailed,
    /// Skewed for all candidates except the baseline, so that the paired differences are skewed too.
    Lopsided,
}

impl Shape {
    fn shared(self, rng: &mut Rng) -> f64 {
        exponential(rng, 100)
    }

    fn noise(self, candidate: usize, rng: &mut Rng) -> f64 {
        match self {
            // Both distributions have mean 20, so the true difference is zero.
            Shape::Lopsided if candidate == 0 => 19.5 + rng.unit(),
            Shape::Lopsided => exponential(rng, 20),
            Shape::Skewed => exponential(rng, 20),
            Shape::Rare => f64::from(u8::from(rng.unit() < 0.1)),
            Shape::Uniform => rng.unit(),
            Shape::HeavyTailed => exponential(rng, 1) / rng.unit().max(1e-9),
        }
    }
}

fn exponential(rng: &mut Rng, mean_ms: u64) -> f64 {
    Distribution::Exponential { mean: SimDuration::ms(mean_ms) }.sample(rng).as_ms_f64()
}

/// Parameters of a synthetic comparison that a test repeats many times.
#[derive(Clone, Copy, Debug)]
struct Trial {
    shape: Shape,
    candidates: usize,
    metrics: usize,
    first_stage: u64,
    precision: Option<f64>,
    /// True difference from the baseline, added to every other candidate.
    gain: f64,
}

/// Aggregate results over all repetitions of a trial.
#[derive(Debug, Default)]
struct Tally {
    /// Repetitions in which the confidence interval of the first candidate-baseline difference covered the true
    /// difference.
    covered: u64,
    /// Repetitions that reported a significant difference for any pair.
    different: u64,
    /// Mean number of seeds per repetition.
    worlds: f64,
}

impl Trial {
    /// Builds the plan for this trial. Its scenario is a placeholder that never runs.
    fn plan(self) -> Plan {
        let loaded = load("solo/restart", &[]).expect("in the library");
        let candidate = |i: usize| Candidate { label: i.to_string(), loaded: loaded.clone() };
        Plan {
            candidates: (0..self.candidates).map(candidate).collect(),
            baseline: 0,
            metrics: (0..self.metrics).map(|m| Metric::known(&m.to_string())).collect(),
            bounds: Vec::new(),
            seeds: 0..self.first_stage,
            precision: self.precision,
            seeds_max: 2_000,
            looks: Looks::default(),
            part: SeedShard::WHOLE,
            margin: MARGIN,
            typed_names: Default::default(),
        }
    }

    fn fill(self, known: &mut RunTable, rng: &mut Rng, seeds: Range<u64>) {
        for seed in seeds {
            let shared: Vec<f64> = (0..self.metrics).map(|_| self.shape.shared(rng)).collect();
            for candidate in 0..self.candidates {
                let gain = if candidate == 0 { 0.0 } else { self.gain };
                let value = |m: usize| (m.to_string(), shared[m] + self.shape.noise(candidate, rng) + gain);
                let metrics = BTreeMap::from_iter((0..self.metrics).map(value)).into();
                let (fingerprint, verdict) = (String::new(), "pass".into());
                let world =
                    RunSummary { fingerprint, verdict, as_expected: true, metrics, ..RunSummary::default() };
                known.add(vec![(RunKey { seed, candidate }, world)]);
            }
        }
    }

    fn once(self, plan: &Plan, rng: &mut Rng) -> (Comparison, u64) {
        let mut known = RunTable::default();
        self.fill(&mut known, rng, plan.seeds.clone());
        let until = plan.until(&known);
        self.fill(&mut known, rng, plan.seeds.end..until);
        (super::analyze::judge(plan, &known, until, false), until)
    }

    fn repeat(self, repetitions: u64, key: u64) -> Tally {
        let (plan, mut tally) = (self.plan(), Tally::default());
        let once = |repetition| self.once(&plan, &mut Rng::from_key(key + repetition));
        let all: Vec<u64> = (0..repetitions).collect();
        for (found, worlds) in par_map(&all, |repetition| once(*repetition)) {
            let first = &found.metrics["0"].differences[1];
            tally.covered += u64::from((first.mean - self.gain).abs() <= first.ci95);
            let different = |c: usize| found.metrics.values().any(|metric| metric.is_different(c));
            tally.different += u64::from((1..self.candidates).any(different));
            tally.worlds += worlds as f64 / repetitions as f64;
        }
        tally
    }
}

const PAIR: Trial =
    Trial { shape: Shape::Skewed, candidates: 2, metrics: 1, first_stage: 40, precision: None, gain: 0.0 };

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn intervals_cover_a_known_difference_with_and_without_the_stopping_rule() {
    let lopsided = Trial { shape: Shape::Lopsided, first_stage: 100, gain: 8.0, ..PAIR };
    for (trial, key) in [
        (Trial { gain: 8.0, ..PAIR }, 1_000_000),
        (Trial { gain: 8.0, precision: Some(0.05), ..PAIR }, 2_000_000),
        (lopsided, 3_000_000),
        (Trial { precision: Some(0.02), ..lopsided }, 4_000_000),
    ] {
        let tally = trial.repeat(1_000, key);
        println!("{trial:?}: {tally:?}");
        assert!((930..=970).contains(&tally.covered), "{trial:?}: {tally:?}");
        let more = 1.2 * trial.first_stage as f64;
        assert!(trial.precision.is_none() || tally.worlds > more, "it never had to go on: {tally:?}");
    }
}

/// The limit is 5% plus two standard errors of the count. The book's "Comparing policies" chapter lists the measured
/// rates.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn equal_candidates_are_called_different_in_at_most_one_of_twenty() {
    let several = Trial { candidates: 4, metrics: 3, ..PAIR };
    let trials = [
        (PAIR, 2_000),
        (Trial { precision: Some(0.05), ..PAIR }, 1_000),
        (Trial { first_stage: 10, shape: Shape::Uniform, ..PAIR }, 2_000),
        (Trial { shape: Shape::Rare, ..PAIR }, 2_000),
        (Trial { shape: Shape::HeavyTailed, ..PAIR }, 2_000),
        (several, 1_000),
        (Trial { shape: Shape::Uniform, precision: Some(0.0008), ..several }, 500),
    ];
    for (i, (trial, repetitions)) in trials.into_iter().enumerate() {
        let tally = trial.repeat(repetitions, 3_000_000 * (i as u64 + 1));
        println!(
            "{trial:?}: {:.2}% of {repetitions}, {tally:?}",
            100.0 * tally.different as f64 / repetitions as f64
        );
        let n = repetitions as f64;
        let bound = 0.05 * n + 2.0 * libm::sqrt(0.05 * 0.95 * n);
        assert!((tally.different as f64) <= bound, "{trial:?}: {tally:?} of {repetitions}");
    }
}
