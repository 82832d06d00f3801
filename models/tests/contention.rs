//! Reproduces the AWS study "Exponential Backoff and Jitter".

use models::coordination::contention::{Contention, ContentionNode};
use sim_core::engine::WorldConfig;
use sim_core::policy::backoff::{Backoff, Jitter};
use sim_core::{Distribution, LinkConfig, SimDuration, Time, World};

/// Returns the mean completion time in ms and the mean number of calls for ten contenders, over 1,000 seeds.
fn study(backoff: Backoff) -> (f64, f64) {
    let (mut time, mut calls) = (0.0, 0.0);
    let runs = 1000;
    for seed in 0..runs {
        let leg = Distribution::FoldedNormal { mean: SimDuration::ms(10), deviation: SimDuration::ms(2) };
        let link = LinkConfig::with_latency(leg);
        let mut config = WorldConfig::new(seed, 11, Contention { backoff }, link, Vec::new());
        config.run_for(SimDuration::secs(100));
        let mut world: World<ContentionNode> = World::create(config).expect("a sound world");
        assert!(world.run(Time::ZERO + SimDuration::secs(100), &mut ()).is_continue());
        let record = world.into_record();
        assert_eq!(record.marks["accepted"], 10);
        calls += record.marks["write"] as f64;
        time += record.measures["done us"].iter().map(|m| m.value).max().unwrap_or(0) as f64 / 1000.0;
    }
    (time / runs as f64, calls / runs as f64)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn jitter_does_what_the_study_says() {
    // The study waits base·2ⁿ with n counted from 1, so its base of 5 ms gives a first wait of 10 ms. Only decorrelated
    // jitter starts from 5 ms.
    let exponential = |jitter| Backoff::Exponential {
        base: SimDuration::ms(10),
        cap: SimDuration::ms(2000),
        jitter,
        factor: None,
    };
    let decorrelated = Backoff::Exponential {
        base: SimDuration::ms(5),
        cap: SimDuration::ms(2000),
        jitter: Jitter::Decorrelated,
        factor: None,
    };
    for (name, backoff, ms, calls, tolerance) in [
        ("exponential", exponential(Jitter::None), 3418.0, 51.0, 0.12),
        ("decorrelated", decorrelated, 431.0, 38.0, 0.08),
        ("equal", exponential(Jitter::Equal), 703.0, 42.0, 0.08),
        ("full", exponential(Jitter::Full), 460.0, 39.0, 0.08),
        ("none", Backoff::None, 381.0, 51.0, 0.08),
    ] {
        let (time, count) = study(backoff);
        println!("{name}: {time:.0} ms ({ms}), {count:.1} calls ({calls})");
        assert!((time / ms - 1.0).abs() < tolerance, "{name}: {time} ms, {ms} published");
        assert!((count / calls - 1.0).abs() < 0.03, "{name}: {count} calls, {calls} published");
    }
}
