//! Monitors this process's memory against system limits (Linux only).
//!
//! A run's own memory limit is deterministic, but counts only the engine's data. Nodes and clients use additional heap,
//! and the machine may be small. A failed allocation aborts the process without a result, so runs are stopped before
//! that happens.

use std::fs::read_to_string;

use sim_core::types::number::rough_bytes;

use crate::cli::error_document::{self, ErrorDetails};
use crate::terminal::progress_format::clear;

/// How close the process is to a memory limit.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum MemoryPressure {
    /// Enough memory is left, or usage is unknown.
    Enough,
    /// Memory is low, so a run must be stopped.
    Scarce,
    /// Memory is nearly exhausted, so the process must exit. The fields are the bytes in use and the limit in bytes.
    Gone(f64, f64),
}

/// Compares the process's memory usage with the system's limits.
pub struct MemoryGauge(Vec<MemoryLimit>);

/// One system memory limit.
struct MemoryLimit {
    /// The field of `/proc/self/status` that this limit applies to.
    field: &'static str,
    most: f64,
    /// Fractions of the limit at which to stop a run, and at which to exit.
    thresholds: [f64; 2],
    /// Usage in bytes at the previous poll.
    last_used: f64,
}

/// Fractions of the address space limit at which to stop a run and at which to exit. They are lower than those for
/// resident memory, because a growing `Vec` reserves twice its size at once, while only written pages become resident.
const ADDRESSES: [f64; 2] = [0.6, 0.9];
const MEMORY: [f64; 2] = [0.85, 0.95];

impl MemoryGauge {
    /// Reads the memory limits of the process, its cgroup and the machine.
    ///
    /// According to `proc(5)`, `/proc/self/limits` is in bytes, while `/proc/meminfo` and `/proc/self/status` are in
    /// kB. According to Linux's `cgroup-v2.rst`, `memory.max` holds a number of bytes or the word `max`.
    pub fn new() -> MemoryGauge {
        let read = |path: &str| read_to_string(path).unwrap_or_default();
        let addresses = number_after(&read("/proc/self/limits"), "Max address space");
        let machine = number_after(&read("/proc/meminfo"), "MemTotal:").map(|kilobytes| kilobytes * 1024.0);
        let cgroups = read("/proc/self/cgroup");
        let path = cgroups.lines().find_map(|line| line.strip_prefix("0::")).unwrap_or("/");
        let group = number_after(&read(&format!("/sys/fs/cgroup{path}/memory.max")), "");
        let bounds =
            [("VmSize:", addresses, ADDRESSES), ("VmRSS:", machine, MEMORY), ("VmRSS:", group, MEMORY)];
        let bound = |(field, max, shares)| {
            Some(MemoryLimit { field, most: max?, thresholds: shares, last_used: 0.0 })
        };
        MemoryGauge(bounds.into_iter().filter_map(bound).collect())
    }

    /// Returns the current memory pressure. Reports pressure only while usage is growing, because the allocator often
    /// retains freed memory.
    pub fn poll(&mut self) -> MemoryPressure {
        if self.0.is_empty() {
            return MemoryPressure::Enough;
        }
        self.classify(&read_to_string("/proc/self/status").unwrap_or_default())
    }

    fn classify(&mut self, status: &str) -> MemoryPressure {
        let mut pressure = MemoryPressure::Enough;
        for bound in &mut self.0 {
            let used = number_after(status, bound.field).unwrap_or(0.0) * 1024.0;
            let grows = used > std::mem::replace(&mut bound.last_used, used);
            let [scarce, gone] = bound.thresholds.map(|share| grows && used > share * bound.most);
            if gone {
                return MemoryPressure::Gone(used, bound.most);
            }
            if scarce {
                pressure = MemoryPressure::Scarce;
            }
        }
        pressure
    }
}

/// Returns the process's resident memory in bytes, if available.
pub fn resident_bytes() -> Option<f64> {
    Some(number_after(&read_to_string("/proc/self/status").ok()?, "VmRSS:")? * 1024.0)
}

/// Prints an out-of-memory message and exits with code 2, before a failed allocation can abort the process.
pub fn exit_out_of_memory(terminal: bool, used: f64, max: f64) -> ! {
    clear(terminal);
    let text = format!(
        "out of memory: {} of {} in use; use fewer nodes or clients, a shorter run, or fewer parallel runs",
        rough_bytes(used),
        rough_bytes(max)
    );
    say!("squall: {text}");
    ErrorDetails::plain(&text).record();
    error_document::print();
    std::process::exit(2)
}

/// Parses the first number on the line that starts with `name`.
fn number_after(text: &str, name: &str) -> Option<f64> {
    text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::{ADDRESSES, MemoryGauge, MemoryLimit, MemoryPressure, number_after};

    #[test]
    fn a_limit_is_the_number_after_its_name() {
        let limits = "Max open files  1024  4096  files\nMax address space   unlimited  unlimited  bytes\n";
        assert_eq!(
            (number_after(limits, "Max open files"), number_after(limits, "Max address space")),
            (Some(1024.0), None)
        );
        assert_eq!(
            (number_after("max\n", ""), number_after("4096\n", ""), number_after("", "VmSize:")),
            (None, Some(4096.0), None)
        );
    }

    #[test]
    fn only_a_process_that_grows_runs_short() {
        let max = 1000.0 * 1024.0;
        let mut gauge = MemoryGauge(vec![MemoryLimit {
            field: "VmSize:",
            most: max,
            thresholds: ADDRESSES,
            last_used: 0.0,
        }]);
        let mut judge = |kilobytes: u32| gauge.classify(&format!("VmPeak: 9 kB\nVmSize:\t {kilobytes} kB\n"));
        assert_eq!(
            [500, 700, 700, 650].map(&mut judge),
            [MemoryPressure::Enough, MemoryPressure::Scarce, MemoryPressure::Enough, MemoryPressure::Enough]
        );
        assert_eq!(judge(950), MemoryPressure::Gone(950.0 * 1024.0, max));
    }

    #[test]
    fn a_small_process_has_room() {
        assert_eq!(MemoryGauge::new().poll(), MemoryPressure::Enough);
    }
}
