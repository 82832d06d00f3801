//! Counts the CPU time of a command with all its descendants, including orphans such as the backends of a killed server.

#[cfg(target_os = "linux")]
pub use linux::run_until;

#[cfg(not(target_os = "linux"))]
pub fn run_until(_: &mut std::process::Command, _: impl FnMut(f64) -> bool) -> anyhow::Result<f64> {
    anyhow::bail!("this measurement requires Linux")
}

#[cfg(target_os = "linux")]
mod linux {
    use std::process::Command;
    use std::time::Duration;
    use std::{fs, thread};

    use anyhow::Result;
    use nix::sys::prctl::set_child_subreaper;
    use nix::sys::signal::{Signal, kill};
    use nix::sys::wait::{WaitPidFlag, waitpid};
    use nix::unistd::Pid;

    use crate::project::cpu_seconds_of_children;

    /// The unit of times in `/proc`.
    const TICKS_PER_SECOND: f64 = 100.0;

    /// Runs the command, and interrupts it once `is_enough` is true of its CPU seconds. Returns those at its end.
    /// No other child of this process may run meanwhile.
    pub fn run_until(command: &mut Command, mut is_enough: impl FnMut(f64) -> bool) -> Result<f64> {
        set_child_subreaper(true)?;
        reap();
        let before = cpu_seconds_of_children()?;
        let child = Pid::from_raw(command.spawn()?.id().try_into()?);
        let mut is_interrupted = false;
        while !reap().contains(&child) {
            let own = seconds_so_far(child)?;
            if !is_interrupted && is_enough(own + cpu_seconds_of_children()? - before) {
                kill(child, Signal::SIGTERM)?;
                is_interrupted = true;
            }
            thread::sleep(Duration::from_millis(100));
        }
        Ok(cpu_seconds_of_children()? - before)
    }

    /// Sums fields 14 to 17 of `/proc/PID/stat`: the times of a process, and of the children that it has waited for.
    fn seconds_so_far(process: Pid) -> Result<f64> {
        let stat = fs::read_to_string(format!("/proc/{process}/stat"))?;
        let fields = stat.rsplit(") ").next().unwrap_or_default().split(' ').skip(11).take(4);
        Ok(fields.map(str::parse::<f64>).sum::<Result<f64, _>>()? / TICKS_PER_SECOND)
    }

    /// Returns the children and adopted orphans that have ended.
    fn reap() -> Vec<Pid> {
        std::iter::from_fn(|| waitpid(None, Some(WaitPidFlag::WNOHANG)).ok()?.pid()).collect()
    }
}
