//! Reproduces the results of Bailis et al., "Probabilistically Bounded Staleness" (VLDB'12) with library scenarios: the
//! SSD and DISK table, k-staleness and availability.
//!
//! The paper's visibility times come from a sweep that stops at the first step with few stale reads, so they are 4 to
//! 15% below the stated quantile. These tests measure the quantile itself.

use checks::stats::summary::percentile;
use scenarios::runner::{RunOptions, run};
use sim_core::Call;

/// Returns the p99.9 read latency, write latency and visibility time in ms, and the share of immediately consistent
/// reads, pooled over the seeds.
fn figures(name: &str, r: u32, w: u32, seeds: u64) -> [f64; 4] {
    let set = [format!("model.Quorum.r=Replicas({r})"), format!("model.Quorum.w=Replicas({w})")];
    let loaded = scenarios::resolve::load(name, &set).expect("a scenario of the library");
    let (mut reads, mut writes, mut late) = (Vec::new(), Vec::new(), Vec::new());
    for seed in 1..=seeds {
        let record = run(&loaded, seed, &RunOptions { unchecked: true }).record;
        for entry in record.history.entries.iter().filter(|entry| entry.is_ok()) {
            let took = entry.completed.since(entry.invoked).0 as i64;
            if entry.operation.call == Call::Read { reads.push(took) } else { writes.push(took) }
        }
        late.extend(record.measures["visibility_ns"].iter().map(|measure| measure.value));
    }
    let at_once = late.iter().filter(|ns| **ns == 0).count() as f64 / late.len() as f64;
    let p999 = |values: &mut Vec<i64>| {
        values.sort_unstable();
        percentile(values, 0.999).expect("some") as f64 / 1e6
    };
    [p999(&mut reads), p999(&mut writes), p999(&mut late), at_once]
}

fn near(what: &str, ours: f64, theirs: f64, tolerance: f64) {
    println!("{what}: ours {ours:.4}, published {theirs}");
    assert!((ours / theirs - 1.0).abs() <= tolerance, "{what}: {ours} against {theirs}");
}

/// Asserts that the visibility time is between 5% below and 20% above the published value. It is 0 for overlapping
/// quorums.
fn visible(what: &str, ours: f64, published: f64) {
    println!("{what} visibility: ours {ours:.3}, published {published}");
    assert!(
        ours >= published * 0.95 && ours <= published * 1.2 + 0.001,
        "{what}: {ours} against {published}"
    );
}

#[test]
#[ignore = "a published figure over many seeds; the release check runs it"]
fn pbs_ssd() {
    let rows = [
        (1, 1, 0.66, 0.66, 1.85),
        (1, 2, 0.66, 1.63, 1.79),
        (2, 1, 1.63, 0.65, 0.0),
        (2, 2, 1.62, 1.64, 0.0),
    ];
    for (r, w, read, write, t) in rows {
        let ours = figures("quorum/pbs-ssd", r, w, 12);
        let what = format!("SSD R={r} W={w}");
        near(&format!("{what} read"), ours[0], read, 0.04);
        near(&format!("{what} write"), ours[1], write, 0.04);
        visible(&what, ours[2], t);
        if (r, w) == (1, 1) {
            near(&format!("{what} at once"), ours[3], 0.973, 0.01);
        }
    }
}

#[test]
#[ignore = "a published figure over many seeds; the release check runs it"]
fn pbs_disk() {
    let rows = [
        (1, 1, 0.66, 10.99, 45.5),
        (1, 2, 0.65, 20.97, 43.3),
        (2, 1, 1.63, 10.9, 13.6),
        (2, 2, 1.64, 20.96, 0.0),
    ];
    for (r, w, read, write, t) in rows {
        let ours = figures("quorum/pbs-disk", r, w, 12);
        let what = format!("DISK R={r} W={w}");
        near(&format!("{what} read"), ours[0], read, 0.04);
        near(&format!("{what} write"), ours[1], write, 0.04);
        visible(&what, ours[2], t);
        if (r, w) == (1, 1) {
            assert!((ours[3] - 0.436).abs() <= 0.01, "{what} at once: {}", ours[3]);
        }
    }
}

#[test]
fn k_staleness_of_partial_quorums() {
    for (r, expected) in [("One", [1.0 / 3.0, 0.556, 0.704]), ("Replicas(2)", [0.667, 0.889, 0.963])] {
        let loaded =
            scenarios::resolve::load("quorum/k-staleness", &[format!("model.Quorum.r={r}")]).expect("loads");
        let metrics = run(&loaded, 1, &RunOptions { unchecked: true }).metrics;
        for (k, theirs) in (1..=3).zip(expected) {
            let ours = metrics[&format!("within_{k}_versions")];
            println!("R={r} k={k}: ours {ours:.4}, closed form {theirs}");
            assert!((ours - theirs).abs() < 0.015, "R={r} k={k}: {ours} against {theirs}");
        }
    }
}

/// One row of expected results: R, W, read latency, write latency, visibility time, and the share of reads that are
/// consistent immediately after a write. Each pair is a value and its relative tolerance. Values come from the paper's
/// table and a 150,000-trial Monte Carlo simulation of its model.
type Row = (u32, u32, (f64, f64), (f64, f64), (f64, f64), f64);

fn fit(name: &str, seeds: u64, rows: &[Row]) {
    for (r, w, read, write, visible, at_once) in rows {
        let ours = figures(name, *r, *w, seeds);
        let what = format!("{name} R={r} W={w}");
        near(&format!("{what} read"), ours[0], read.0, read.1);
        near(&format!("{what} write"), ours[1], write.0, write.1);
        if visible.0 > 0.0 {
            near(&format!("{what} visibility"), ours[2], visible.0, visible.1);
        } else {
            assert!(ours[2] < 1.0, "{what} visibility: {}", ours[2]);
        }
        println!("{what} at once: ours {:.4}, expected {at_once}", ours[3]);
        assert!((ours[3] - at_once).abs() <= 0.01, "{what} at once: {}", ours[3]);
    }
}

#[test]
#[ignore = "a published figure over many seeds; the release check runs it"]
fn pbs_wan() {
    // Each replica is in its own region, and the reader's and writer's regions are drawn independently. The p99.9 write
    // latency varies by 4 ms between seeds (measured over 30). Twenty seeds reduce that to 0.9 ms, a third of the
    // tolerance.
    fit(
        "quorum/pbs-wan",
        20,
        &[
            (1, 1, (3.4, 0.05), (55.12, 0.05), (116.5, 0.05), 0.3337),
            (1, 2, (3.4, 0.05), (167.64, 0.02), (0.0, 0.0), 0.9995),
            (2, 1, (151.3, 0.01), (54.5, 0.05), (30.6, 0.15), 0.8594),
            (2, 2, (151.31, 0.01), (167.5, 0.02), (0.0, 0.0), 1.0),
        ],
    );
}

#[test]
#[ignore = "a published figure over many seeds; the release check runs it"]
fn pbs_ymmr() {
    // The Pareto and exponential tails have means of hundreds of milliseconds, so even 80,000 samples leave an error of
    // a few percent.
    fit(
        "quorum/pbs-ymmr",
        6,
        &[
            (1, 1, (5.6, 0.06), (11.0, 0.08), (1_440.0, 0.1), 0.888),
            (1, 2, (5.6, 0.06), (430.0, 0.1), (1_430.0, 0.1), 0.917),
            (2, 1, (33.0, 0.12), (11.0, 0.08), (225.0, 0.15), 0.9905),
            (2, 2, (33.0, 0.12), (430.0, 0.1), (0.0, 0.0), 1.0),
        ],
    );
}

/// Returns the number of failed reads and the total number of reads.
fn unavailable(set: &[&str], seeds: u64) -> (f64, f64) {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = scenarios::resolve::load("quorum/availability", &set).expect("loads");
    let (mut ok, mut all) = (0, 0);
    for seed in 1..=seeds {
        let history = run(&loaded, seed, &RunOptions { unchecked: true }).record.history;
        ok += history.counts().0;
        all += history.entries.len();
    }
    (all as f64 - ok as f64, all as f64)
}

#[test]
#[ignore = "a published figure over many seeds; the release check runs it"]
fn availability_of_majorities() {
    const FIVE: [&str; 2] = ["model.Quorum.n=5", "model.Quorum.members=Some(5)"];
    const NINETY: &str = "network.topology.between_regions.loss=5.131670%";
    // At 90% node availability, failures are common and match the closed form closely. With five replicas at 99%, only
    // a few occur.
    let rows: [(&[&str], u64, f64); 4] = [
        (&[], 4, 0.999_702),
        (&[NINETY], 1, 0.972),
        (&[FIVE[0], FIVE[1], NINETY], 1, 0.991_44),
        (&FIVE, 6, 0.999_990_15),
    ];
    for (set, seeds, theirs) in rows {
        let (failed, all) = unavailable(set, seeds);
        let expected = all * (1.0 - theirs);
        println!("{set:?}: unavailable {failed} of {all}, expected {expected:.1}");
        assert!((failed - expected).abs() <= 3.0 * expected.sqrt(), "{set:?}: {failed} against {expected}");
    }
}
