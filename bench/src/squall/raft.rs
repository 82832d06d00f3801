//! Workload R: the built-in scenario `raft/healthy`, run the same way as by `squall explore`. The scenario has five
//! servers with disks, 50 ms heartbeats and 1,000 operations per second. The measured time includes invariant checks at
//! every step, the linearizability check and metrics.

use std::time::Instant;

use scenarios::runner::run;
use scenarios::{RunOptions, ValidScenario};

use crate::worker::{Measured, cpu_s};

/// Loads `raft/healthy` with `keys` keys. With 100 keys, the scenario's 10 clients are kept. Otherwise 50 clients share
/// the same total rate.
///
/// # Errors
/// Fails if the scenario is invalid.
pub fn scenario(keys: u32) -> Result<ValidScenario, String> {
    let more = [
        format!("clients[0].mix.keys={keys}"),
        "clients[0].count=50".into(),
        "clients[0].load.rate=20/s".into(),
    ];
    let overrides: &[String] = if keys == 100 { &[] } else { &more };
    scenarios::load("raft/healthy", overrides).map_err(|error| error.to_string())
}

/// Performs one run with all checks. Returns the simulated seconds and the number of events.
///
/// # Panics
/// If a check does not pass.
#[must_use]
pub fn simulate(loaded: &ValidScenario, seed: u64) -> (f64, u64) {
    let outcome = run(loaded, seed, &RunOptions::default());
    assert_eq!((outcome.verdict(), outcome.as_expected), ("pass", true), "seed {seed}");
    (outcome.record.ended.0 as f64 / 1e9, outcome.record.events)
}

/// Measures workload R (Raft) in simulated seconds.
///
/// # Errors
/// Fails if [`scenario`] fails.
pub fn measure(keys: u32, budget_s: f64) -> Result<Measured, String> {
    let loaded = scenario(keys)?;
    // Tune the allocator as `squall explore` does.
    scenarios::runner::malloc_warmup::keep_freed();
    let _ = simulate(&loaded, u64::MAX);
    let (start, mut simulated_s, mut seed) = (Instant::now(), 0.0, 1);
    let cpu = cpu_s(start);
    while simulated_s == 0.0 || start.elapsed().as_secs_f64() < budget_s {
        simulated_s += simulate(&loaded, seed).0;
        seed += 1;
    }
    Ok(Measured::new(simulated_s as u64, cpu_s(start) - cpu))
}
