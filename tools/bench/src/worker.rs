//! Starts worker processes, and has their timing helpers. Each worker takes one measurement and prints it as a line of
//! JSON.

use std::path::PathBuf;
use std::process::Command;
use std::time::Instant;

use serde::{Deserialize, Serialize};

use crate::child;
use crate::jobs::Sample;
use crate::plan::Case;

/// The result of one worker process.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct Measured {
    /// The amount of work in the workload's unit: events, runs, simulated seconds or user requests.
    pub events: u64,
    /// CPU time used, or wall time if the workload ran on all cores.
    pub seconds: f64,
    /// Peak resident memory of the process.
    #[serde(default)]
    pub peak_kib: u64,
    /// The answers, if the workload is a job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sample: Option<Sample>,
}

impl Measured {
    /// Creates a measurement with the process's peak memory so far.
    #[must_use]
    pub fn new(events: u64, seconds: f64) -> Measured {
        Measured { events, seconds, peak_kib: peak_kib(), sample: None }
    }

    /// Returns events (or runs) per second.
    #[must_use]
    pub fn rate(&self) -> f64 {
        self.events as f64 / self.seconds
    }
}

/// Runs one worker process and parses its measurement. A job also needs its first seed.
///
/// # Errors
/// Fails if the worker fails or prints no measurement.
pub fn start(
    command: &[PathBuf],
    case: Case,
    seconds: f64,
    first_seed: Option<u64>,
) -> Result<Measured, String> {
    let (program, first) = command.split_first().ok_or("no command")?;
    let mut command = Command::new(program);
    command.args(first).args([case.workload, &case.size.to_string(), &seconds.to_string()]);
    let finished = child::run(command.args(first_seed.map(|seed| seed.to_string())))?;
    let line = finished.stdout.lines().next_back().unwrap_or("");
    let measured = serde_json::from_str::<Measured>(line).ok().filter(|_| finished.status.success());
    let measured = measured.ok_or_else(|| finished.complaint())?;
    if measured.seconds > 0.0 { Ok(measured) } else { Err("it took no time that can be measured".into()) }
}

/// Returns this process's peak resident memory, or 0 if the OS does not report it.
#[must_use]
pub fn peak_kib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    line.and_then(|line| line.split_whitespace().next()?.parse().ok()).unwrap_or(0)
}

/// Returns the main thread's CPU time in seconds, which is reliable on a shared machine. Falls back to wall time since
/// `start` if the OS does not report it.
#[must_use]
pub fn cpu_s(start: Instant) -> f64 {
    let text = std::fs::read_to_string("/proc/self/schedstat").unwrap_or_default();
    let ns = text.split_whitespace().next().and_then(|ns| ns.parse::<f64>().ok());
    ns.map_or_else(|| start.elapsed().as_secs_f64(), |ns| ns / 1e9)
}

/// A measurement schedule: a warm-up, then slices of simulated time until the wall-time budget is spent.
#[derive(Clone, Copy, Debug)]
pub struct Slices {
    /// Simulated nanoseconds before anything is measured.
    pub warm_up_ns: u64,
    /// Simulated nanoseconds of each slice.
    pub slice_ns: u64,
}

impl Slices {
    /// Returns the schedule for workload H, whose timers average one second. A slice covers at least 10,000 events.
    #[must_use]
    pub fn hold(pending: u32) -> Slices {
        let slice_ns = 1_000_000_000 * 10_000 / u64::from(pending);
        let slice_ns = slice_ns.clamp(50_000_000, 10_000_000_000);
        Slices { warm_up_ns: slice_ns.max(1_000_000_000), slice_ns }
    }

    /// Returns the schedule for workload P, whose latencies average 5.5 ms. A slice covers at least 10,000 events.
    #[must_use]
    pub fn ping(nodes: u32) -> Slices {
        let slice_ns = 5_500_000 * 10_000 / u64::from(nodes);
        Slices { warm_up_ns: 20_000_000, slice_ns: slice_ns.max(1_000_000) }
    }

    /// Runs slices for `budget_s` seconds. `advance` simulates the given nanoseconds and returns the number of events.
    pub fn measure(self, budget_s: f64, mut advance: impl FnMut(u64) -> u64) -> Measured {
        advance(self.warm_up_ns);
        let (start, mut events) = (Instant::now(), 0);
        let cpu = cpu_s(start);
        loop {
            events += advance(self.slice_ns);
            if start.elapsed().as_secs_f64() >= budget_s {
                return Measured::new(events, cpu_s(start) - cpu);
            }
        }
    }
}

/// Calls `world` with successive seeds for `budget_s` seconds. Each call returns its number of deliveries, which must
/// be 5,000.
pub fn worlds(budget_s: f64, mut world: impl FnMut(u64) -> u64) -> Measured {
    assert_eq!(world(u64::MAX), 5_000);
    let (start, mut done) = (Instant::now(), 0);
    let cpu = cpu_s(start);
    loop {
        assert_eq!(world(done), 5_000);
        done += 1;
        if start.elapsed().as_secs_f64() >= budget_s {
            return Measured::new(done, cpu_s(start) - cpu);
        }
    }
}
