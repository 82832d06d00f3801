//! Tests the benefit of paired comparisons on three library scenarios. Compares the paired confidence interval with the
//! one from the same number of runs on independent seeds.

use std::sync::atomic::AtomicBool;

use checks::stats::{half_width, mean_variance};
use scenarios::campaigns::Campaign;
use scenarios::campaigns::seeds::SeedShard;
use studies::compare::dominance::MARGIN;
use studies::compare::{MetricComparison, Plan, Source, candidates};
use studies::looks::Looks;
use studies::options::metric::Metric;

const WORLDS: u64 = 12;

/// A comparison of two candidates by one metric.
struct Case {
    scenario: &'static str,
    overrides: &'static [&'static str],
    vary: &'static str,
    metric: &'static str,
    /// Minimum factor by which pairing must narrow the interval.
    narrower: f64,
}

const CASES: [Case; 3] = [
    Case {
        scenario: "raft/healthy",
        overrides: &[],
        vary: "model.Raft.heartbeat=50ms,100ms",
        metric: "messages",
        narrower: 10.0,
    },
    Case {
        scenario: "service/m-m-1",
        overrides: &["run.duration=60s"],
        vary: "clients[0].load.Open.rate=70/s,72/s",
        metric: "latency_ms_mean",
        narrower: 3.0,
    },
    Case {
        scenario: "service/hedging-tail",
        overrides: &["run.duration=20s"],
        vary: "network.link.latency=250us,500us",
        metric: "latency_ms_p99",
        narrower: 1.3,
    },
];

impl Case {
    fn run(&self, seeds: std::ops::Range<u64>) -> MetricComparison {
        let overrides: Vec<String> = self.overrides.iter().map(|text| (*text).to_string()).collect();
        let vary = [self.vary.parse().expect("a field with values")];
        let plan = Plan {
            candidates: candidates(&[Source::named(self.scenario)], &overrides, &vary).expect("sound"),
            baseline: 0,
            metrics: vec![Metric::known(self.metric)],
            bounds: Vec::new(),
            seeds,
            precision: None,
            seeds_max: 0,
            looks: Looks::default(),
            part: SeedShard::WHOLE,
            margin: MARGIN,
            typed_names: Default::default(),
        };
        let (found, _) = plan.run(&mut Campaign::new(0, &(), &AtomicBool::new(false)));
        found.metrics[self.metric].clone()
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn common_random_numbers_narrow_the_interval() {
    for case in &CASES {
        let (same, fresh) = (case.run(1..WORLDS + 1), case.run(WORLDS + 1..2 * WORLDS + 1));
        let paired = same.differences[1].ci95;
        // With independent seeds, the two variances add and nothing cancels.
        let variance = mean_variance(&same.values[0]).1 + mean_variance(&fresh.values[1]).1;
        let unpaired = half_width(variance, WORLDS as usize);
        let reported = same.differences[1].ci95_unpaired;
        println!("{}: paired ± {paired}, on other seeds ± {unpaired}, told ± {reported}", case.scenario);
        assert!(unpaired > case.narrower * paired, "{}: {paired} {unpaired}", case.scenario);
        assert!(
            (0.4..2.5).contains(&(reported / unpaired)),
            "{}: what results tell of unpaired seeds is what they give: {reported} {unpaired}",
            case.scenario
        );
    }
}
