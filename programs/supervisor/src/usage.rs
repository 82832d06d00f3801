//! The real resources of processes. Only Linux reports CPU time and memory; elsewhere they read as zero.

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

/// Each program takes up to ten of Squall's descriptors, so many nodes on many threads exceed the usual soft limit.
#[cfg(unix)]
pub(crate) fn raise_descriptor_limit() {
    use nix::sys::resource::{Resource, getrlimit, setrlimit};

    /// macOS may reject more, although its hard limit is infinite; see its setrlimit(2).
    const OPEN_MAX: nix::libc::rlim_t = 10_240;
    if let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE) {
        let raise = |limit| setrlimit(Resource::RLIMIT_NOFILE, limit, hard);
        let _ = raise(hard).or_else(|_| raise(soft.max(OPEN_MAX)));
    }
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
