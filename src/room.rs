//! Monitors this process's memory against system limits (Linux only).
//!
//! A run's own memory limit is deterministic, but counts only the engine's data. Nodes and clients use additional heap,
//! and the machine may be small. A failed allocation aborts the process without a result, so runs are stopped before
//! that happens.

use std::fs::read_to_string;

use scenarios::sim_core::lists::CollectVec as _;
use scenarios::sim_core::number::rough_bytes;

use crate::meter::clear;

/// How close the process is to a memory limit.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Room {
    /// Enough memory is left, or usage is unknown.
    Enough,
    /// Memory is low, so a run must be stopped.
    Scarce,
    /// Memory is nearly exhausted, so the process must exit. Contains the bytes in use and the limit.
    Gone(f64, f64),
}

/// Compares the process's memory usage with the system's limits.
pub struct Gauge(Vec<Bound>);

/// One system memory limit.
struct Bound {
    /// The field of `/proc/self/status` that this limit applies to.
    field: &'static str,
    most: f64,
    /// Fractions of the limit at which to stop a run, and at which to exit.
    shares: [f64; 2],
    /// Usage in bytes at the previous poll.
    seen: f64,
}

/// Thresholds for address space (`ADDRESSES`) and resident memory (`MEMORY`). The former are lower because a growing
/// `Vec` reserves twice its size at once, while only written pages become resident.
const ADDRESSES: [f64; 2] = [0.6, 0.9];
const MEMORY: [f64; 2] = [0.85, 0.95];

impl Gauge {
    /// Reads the memory limits of the process, its cgroup and the machine.
    ///
    /// `proc(5)`: `limits` is in bytes, `meminfo` and `status` in kB. Linux's `cgroup-v2.rst`: `memory.max` is in
    /// bytes, or `max`.
    pub fn new() -> Gauge {
        let read = |path: &str| read_to_string(path).unwrap_or_default();
        let addresses = word(&read("/proc/self/limits"), "Max address space");
        let machine = word(&read("/proc/meminfo"), "MemTotal:").map(|kilobytes| kilobytes * 1024.0);
        let own = read("/proc/self/cgroup");
        let path = own.lines().find_map(|line| line.strip_prefix("0::")).unwrap_or("/");
        let group = word(&read(&format!("/sys/fs/cgroup{path}/memory.max")), "");
        let bounds =
            [("VmSize:", addresses, ADDRESSES), ("VmRSS:", machine, MEMORY), ("VmRSS:", group, MEMORY)];
        let bound = |(field, most, shares)| Some(Bound { field, most: most?, shares, seen: 0.0 });
        Gauge(bounds.into_iter().filter_map(bound).collect_vec())
    }

    /// Returns the current memory pressure. Reports pressure only while usage is growing, because the allocator often
    /// retains freed memory.
    pub fn look(&mut self) -> Room {
        if self.0.is_empty() {
            return Room::Enough;
        }
        self.judge(&read_to_string("/proc/self/status").unwrap_or_default())
    }

    fn judge(&mut self, status: &str) -> Room {
        let mut room = Room::Enough;
        for bound in &mut self.0 {
            let taken = word(status, bound.field).unwrap_or(0.0) * 1024.0;
            let grows = taken > std::mem::replace(&mut bound.seen, taken);
            let [scarce, gone] = bound.shares.map(|share| grows && taken > share * bound.most);
            if gone {
                return Room::Gone(taken, bound.most);
            }
            if scarce {
                room = Room::Scarce;
            }
        }
        room
    }
}

/// Returns the process's resident memory in bytes, if available.
pub fn taken() -> Option<f64> {
    Some(word(&read_to_string("/proc/self/status").ok()?, "VmRSS:")? * 1024.0)
}

/// Prints an out-of-memory message and exits with code 2, before a failed allocation can abort the process.
pub fn give_up(terminal: bool, taken: f64, most: f64) -> ! {
    clear(terminal);
    say!(
        "squall: out of memory: {} of {} in use; use fewer nodes or clients, a shorter run, or fewer parallel runs",
        rough_bytes(taken),
        rough_bytes(most)
    );
    std::process::exit(2)
}

/// Parses the first number on the line that starts with `name`.
fn word(text: &str, name: &str) -> Option<f64> {
    text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::{ADDRESSES, Bound, Gauge, Room, word};

    #[test]
    fn a_limit_is_the_number_after_its_name() {
        let limits = "Max open files  1024  4096  files\nMax address space   unlimited  unlimited  bytes\n";
        assert_eq!((word(limits, "Max open files"), word(limits, "Max address space")), (Some(1024.0), None));
        assert_eq!((word("max\n", ""), word("4096\n", ""), word("", "VmSize:")), (None, Some(4096.0), None));
    }

    #[test]
    fn only_a_process_that_grows_runs_short() {
        let most = 1000.0 * 1024.0;
        let mut gauge = Gauge(vec![Bound { field: "VmSize:", most, shares: ADDRESSES, seen: 0.0 }]);
        let mut judge = |kilobytes: u32| gauge.judge(&format!("VmPeak: 9 kB\nVmSize:\t {kilobytes} kB\n"));
        assert_eq!(
            [500, 700, 700, 650].map(&mut judge),
            [Room::Enough, Room::Scarce, Room::Enough, Room::Enough]
        );
        assert_eq!(judge(950), Room::Gone(950.0 * 1024.0, most));
    }

    #[test]
    fn a_small_process_has_room() {
        assert_eq!(Gauge::new().look(), Room::Enough);
    }
}
