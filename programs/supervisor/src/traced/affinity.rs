//! Keeps the tracer and the running thread on one CPU during a step. They only ever take turns, and waking another CPU
//! for each turn costs more than the rest of a stop. Failures only cost speed.

use rustix::thread::{CpuSet, Pid, sched_getaffinity, sched_getcpu, sched_setaffinity};

use super::state::Thread;

/// One step in this many runs without a pin, so that the kernel can move the tracer to an idle CPU.
const FREE_STEP_INTERVAL: u64 = 128;

/// Dropping this frees the tracer again.
pub(super) struct Pin {
    cpu: usize,
    before: CpuSet,
}

impl Pin {
    pub(super) fn for_step(number: u64) -> Option<Pin> {
        if number.is_multiple_of(FREE_STEP_INTERVAL) {
            return None;
        }
        let pin = Pin { cpu: sched_getcpu(), before: sched_getaffinity(None).ok()? };
        sched_setaffinity(None, &pin.set()).ok()?;
        Some(pin)
    }

    pub(super) fn attract(&self, thread: &mut Thread) {
        if thread.cpu.replace(self.cpu) != Some(self.cpu) {
            let _ = sched_setaffinity(Pid::from_raw(thread.tracee.id()), &self.set());
        }
    }

    fn set(&self) -> CpuSet {
        let mut set = CpuSet::new();
        set.set(self.cpu);
        set
    }
}

/// Lets a thread that computes for long use any of Squall's CPUs.
pub(super) fn release(thread: i32) {
    if let (Some(thread), Ok(all)) = (Pid::from_raw(thread), sched_getaffinity(None)) {
        let _ = sched_setaffinity(Some(thread), &all);
    }
}

impl Drop for Pin {
    fn drop(&mut self) {
        let _ = sched_setaffinity(None, &self.before);
    }
}
