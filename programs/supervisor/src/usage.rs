//! The real CPU time and memory of processes. Only Linux reports them; elsewhere they read as zero.

use std::fs;
use std::time::Duration;

/// Returns the CPU time of all threads of a process, or zero if it is gone.
#[cfg(target_os = "linux")]
pub(crate) fn cpu_time(pid: i32) -> Duration {
    let clock = nix::time::clock_getcpuclockid(nix::unistd::Pid::from_raw(pid));
    clock.and_then(nix::time::clock_gettime).map_or(Duration::ZERO, Duration::from)
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn cpu_time(_pid: i32) -> Duration {
    Duration::ZERO
}

pub(crate) fn resident_bytes(pid: i32) -> u64 {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let kibibytes = field(&status, "VmRSS:").and_then(|text| text.parse::<u64>().ok());
    kibibytes.unwrap_or(0) * 1024
}

/// Returns the first word after `name` in a file of `/proc` that has one field a line.
pub(crate) fn field<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()
}

/// Returns `root` and its descendants.
pub(crate) fn tree(root: i32) -> Vec<i32> {
    let mut found = vec![root];
    let mut next = 0;
    while let Some(pid) = found.get(next) {
        for task in fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten() {
            let children = fs::read_to_string(task.path().join("children")).unwrap_or_default();
            found.extend(children.split_whitespace().filter_map(|child| child.parse::<i32>().ok()));
        }
        next += 1;
    }
    found
}
