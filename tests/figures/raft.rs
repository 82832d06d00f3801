//! Reproduces published results on Raft elections with library scenarios that state every parameter.

use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};

/// Returns the value of `metric` for each seed, skipping runs that lack it.
fn samples(name: &str, overrides: &[String], metric: &str, seeds: u64) -> Vec<f64> {
    let loaded = load(name, overrides).unwrap_or_else(|error| panic!("{error}"));
    let runs = 1..=seeds;
    runs.filter_map(|seed| run(&loaded, seed, &RunOptions::default()).metrics.get(metric).copied()).collect()
}

/// Returns P(split vote) = P(Bin(s, l) ≥ s − ⌊n/2⌋), where s of n servers are up and l is the latency divided by the
/// timeout range.
fn split(n: u64, s: u64, l: f64) -> f64 {
    let choose = |k: u64| (1..=k).fold(1.0, |product, i| product * (s - k + i) as f64 / i as f64);
    let power = |x: f64, k: u64| (0..k).fold(1.0, |product, _| product * x);
    (s - n / 2..=s).map(|k| choose(k) * power(l, k) * power(1.0 - l, s - k)).sum()
}

/// Chapter 9 of the dissertation: the share of first elections that elect no leader.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn split_votes_are_as_frequent_as_the_closed_form_says() {
    const SEEDS: u64 = 2_000;
    for (n, s, l_percent, published) in [
        (5, 5, 5, 0.0012),
        (5, 5, 10, 0.0086),
        (5, 5, 20, 0.0579),
        (5, 4, 1, 0.0006),
        (5, 4, 5, 0.0140),
        (5, 4, 10, 0.0523),
        (5, 4, 20, 0.1808),
        (5, 3, 1, 0.0297),
        (5, 3, 5, 0.1426),
        (5, 3, 10, 0.2710),
        (5, 3, 20, 0.4880),
        (9, 5, 10, 0.4095),
        (9, 5, 20, 0.6723),
    ] {
        let theory = split(n, s, f64::from(l_percent) / 100.0);
        assert!((theory - published).abs() < 1e-4, "the closed form for {n}, {s}, {l_percent}%: {theory}");
        let mut overrides = vec![
            format!("cluster.nodes={n}"),
            format!("network.link.latency=Fixed(\"{}ms\")", 10 * l_percent),
        ];
        let down: Vec<String> = (s..n).map(|node| format!("\"n{node}\"")).collect();
        overrides.push(if down.is_empty() {
            "faults=[]".to_string()
        } else {
            format!("faults[0].target=Nodes([{}])", down.join(","))
        });
        let epochs = samples("raft/wan-elections", &overrides, "leader_first_epoch", SEEDS);
        assert_eq!(epochs.len() as u64, SEEDS, "every run finds a leader");
        let found = epochs.iter().filter(|epoch| **epoch > 1.0).count() as f64 / SEEDS as f64;
        let error = (theory * (1.0 - theory) / SEEDS as f64).sqrt();
        assert!((found - theory).abs() <= 3.0 * error, "n {n}, s {s}, l {l_percent}%: {found}, not {theory}");
    }
}

/// On average, the earliest of s timeouts fires 1/(s + 1) of the way into the range. A leader is elected one round trip
/// later, unless the vote splits.
#[test]
fn the_earliest_time_out_is_where_it_should_be() {
    let overrides = ["faults=[]".to_string(), "network.link.latency=Fixed(\"1ms\")".to_string()];
    let times = samples("raft/wan-elections", &overrides, "leader_first_ms", 2_000);
    let mean = times.iter().sum::<f64>() / times.len() as f64;
    // The minimum of five uniform draws has a standard deviation of 0.141 of the range. Allow three standard errors
    // over 2,000 runs.
    let theory = 1_000.0 + 1_000.0 / 6.0 + 2.0;
    assert!((mean - theory).abs() <= 3.0 * 141.0 / 2_000_f64.sqrt(), "{mean}, not {theory}");
}

/// Reproduces both plots of figure 16 in the Raft paper: mean, median and p99 downtime in ms. The expected values are
/// read from the dissertation's version of the figure (`leaderelection/benchmarks-*.svg` in its sources), whose medians
/// and maxima match the text. All timeout ranges use the same network and disk settings.
#[test]
#[ignore = "a published figure over many seeds; the release check runs it"]
fn downtime_after_a_leader_crash_is_that_of_figure_16() {
    const SEEDS: u64 = 4_000;
    let mut complaints = Vec::new();
    for (min, max, published) in [
        (150, 155, [345.0, 287.0, 1_224.0]),
        (150, 175, [164.0, 141.0, 463.0]),
        (150, 200, [156.0, 146.0, 345.0]),
        (150, 300, [181.0, 171.0, 405.0]),
        (12, 24, [34.7, 30.0, 86.8]),
        (25, 50, [47.9, 43.0, 118.0]),
        (50, 100, [71.4, 66.7, 168.0]),
        (100, 200, [125.5, 120.1, 272.8]),
    ] {
        let mut gaps = samples("raft/lan-elections", &range(min, max), "failover_ms_mean", SEEDS);
        // With the shortest timeouts, a leader may be deposed before its planned crash, which ends the run.
        assert!(gaps.len() as u64 >= SEEDS * 99 / 100, "{} runs replace a leader that crashed", gaps.len());
        gaps.sort_by(f64::total_cmp);
        let at = |share: f64| gaps[((gaps.len() - 1) as f64 * share) as usize];
        let (mean, median) = (gaps.iter().sum::<f64>() / gaps.len() as f64, at(0.5));
        println!("{min}-{max}: [{mean:.0}, {median:.0}, {:.0}] beside {published:.0?}", at(0.99));
        for (found, published, within) in [(mean, published[0], 0.07), (median, published[1], 0.1)] {
            if (found - published).abs() > within * published {
                complaints.push(format!("{min}-{max} ms: {found:.0}, published {published:.0}"));
            }
        }
        // The paper ran 1,000 trials per row, so 1% of them (ten) exceed its p99. Check that the same share of our runs
        // exceeds it, within three standard errors. Comparing the p99 directly is unreliable: each split vote adds a
        // timeout, so a few trials can shift it by 100 ms.
        let above = gaps.iter().filter(|gap| **gap > published[2]).count() as f64 / gaps.len() as f64;
        if (1_000.0 * above - 10.0).abs() > 3.0 * (1_000.0 * above * (1.0 - above)).sqrt() {
            complaints.push(format!("{min}-{max} ms: {above:.3} take longer than {}", published[2]));
        }
    }
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}

/// Checks the narrow timeout ranges of figure 16, where less randomness means longer downtime. A run that elects no
/// leader within 2,000 s counts as 2,000 s.
#[test]
#[ignore = "a published figure over many seeds; the release check runs it"]
fn narrower_ranges_take_longer() {
    let mean = |min_ms: u32, max_us: u32| {
        let mut overrides = range(min_ms, min_ms);
        overrides[0] = format!("model.Raft.election_timeout=Uniform(min:\"{min_ms}ms\",max:\"{max_us}us\")");
        let gaps = samples("raft/lan-elections", &overrides, "failover_ms_mean", 200);
        let unfinished = 200 - gaps.len();
        (gaps.iter().sum::<f64>() + 2e6 * unfinished as f64) / 200.0
    };
    let means = [150_000, 151_000, 155_000, 175_000].map(|max_us| mean(150, max_us));
    println!("150-150, 150-151, 150-155, 150-175: {means:.0?}");
    assert!(means[0] > 5_000.0, "seconds to minutes: {means:?}");
    assert!(means.is_sorted_by(|wider, narrower| wider > narrower), "{means:?}");
}

/// Returns the overrides for one row of figure 16. The leader crashes at a random point in a heartbeat interval, which
/// is half the minimum timeout.
fn range(min: u32, max: u32) -> Vec<String> {
    let heartbeat_us = min * 500;
    vec![
        format!("model.Raft.election_timeout=Uniform(min:\"{min}ms\",max:\"{max}ms\")"),
        format!("model.Raft.heartbeat=\"{heartbeat_us}us\""),
        format!(
            "faults[1].when=Every(gap:Uniform(min:\"2s\",max:\"{}us\"),until:\"2100ms\")",
            2_000_000 + heartbeat_us
        ),
    ]
}
