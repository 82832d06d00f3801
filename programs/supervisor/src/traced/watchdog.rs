//! Enforces the limits on CPU and memory, ends calls that block in the kernel, and interrupts threads that may spin.
//!
//! The tracer sleeps while a thread runs, so one background thread samples all programs. It cannot change a run
//! that stays within its limits.

use std::collections::BTreeMap;
use std::io;
use std::os::fd::OwnedFd;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicI32, AtomicU32, AtomicU64};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use rustix::process::{Signal, pidfd_send_signal};
use syscalls::Sysno;

use super::tracee::Tracee;
use crate::command::Limits;
use crate::step::End;
use crate::usage;

const INTERVAL: Duration = Duration::from_millis(50);
/// The time between two looks at the running threads: usually, and after an interruption was of use.
const GLANCES: (Duration, Duration) = (Duration::from_millis(10), Duration::from_millis(1));
/// A call that sleeps in the kernel for this many samples will never return, since no other thread runs.
const ASLEEP_SAMPLES_MAX: u32 = 30;
/// An estimate of the tracer's own CPU time for each `work`. Without it, a loop of system calls would end much later.
const STOP_COST_NS: u64 = 8_000;

/// The programs to sample, or `None` while the background thread is not running.
static WATCHES: Mutex<Option<Vec<Weak<Watch>>>> = Mutex::new(None);

/// The number of quick glances that are left.
static HASTE: AtomicU32 = AtomicU32::new(0);

pub(super) struct Watch {
    limits: Limits,
    /// The real id of the running thread, or 0 between steps.
    running: AtomicI32,
    stops: AtomicU64,
    /// Increases whenever the program becomes idle.
    period: AtomicU64,
    /// The multiple of the CPU limit that applies in this period.
    factor: AtomicU32,
    record: Mutex<Record>,
    burst: Mutex<Burst>,
}

/// The run of a thread from one stop to the next.
#[derive(Default)]
struct Burst {
    /// The thread's process, and the CPU time after which to interrupt it.
    order: Option<(Tracee, Duration)>,
    /// The CPU time of that process when the watchdog first saw the burst.
    seen_at: Option<Duration>,
    interruption: Option<Activity>,
}

/// The state in which the watchdog found a thread that it interrupted.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Activity {
    Computing,
    AsleepInWrite,
}

#[derive(Default)]
struct Record {
    processes: BTreeMap<Tracee, Arc<OwnedFd>>,
    /// The CPU time of the processes that have ended.
    ended: Duration,
    /// The last sample's period, and the cost at the first sample within it.
    baseline: Option<(u64, Duration)>,
    /// The cost at the last sample, and the number of samples that have found it unchanged and the thread asleep.
    asleep: (Duration, u32),
    verdict: Option<End>,
}

impl Watch {
    pub(super) fn start(limits: Limits) -> io::Result<Arc<Watch>> {
        let (running, stops, period, record) = Default::default();
        let watch = Arc::new(Watch {
            limits,
            running,
            stops,
            period,
            factor: AtomicU32::new(Limits::START_FACTOR),
            burst: Mutex::default(),
            record,
        });
        let mut watches = lock(&WATCHES);
        if watches.is_none() {
            std::thread::Builder::new().name("watchdog".into()).spawn(sample_all)?;
        }
        watches.get_or_insert_default().push(Arc::downgrade(&watch));
        Ok(watch)
    }

    pub(super) fn add(&self, leader: Tracee, pidfd: Arc<OwnedFd>) {
        lock(&self.record).processes.insert(leader, pidfd);
    }

    /// Stops watching a process. Call this before reaping it, while its CPU time is still there.
    pub(super) fn remove(&self, leader: Tracee) {
        let mut record = lock(&self.record);
        if record.processes.remove(&leader).is_some() {
            record.ended += usage::cpu_time(leader.id());
        }
    }

    pub(super) fn work(&self, tracee: Tracee) {
        self.running.store(tracee.id(), Relaxed);
        self.stops.fetch_add(1, Relaxed);
    }

    /// Lets the watchdog send SIGSTOP to the running thread of `process`. Only the tracer sees that signal.
    pub(super) fn allow_interruption(&self, process: Tracee, after: Duration) {
        lock(&self.burst).order = Some((process, after));
    }

    /// Returns nothing unless the watchdog has sent the signal.
    pub(super) fn end_interruptions(&self) -> Option<Activity> {
        std::mem::take(&mut *lock(&self.burst)).interruption
    }

    pub(super) fn expect_interruptions(&self) {
        HASTE.store(100, Relaxed);
    }

    pub(super) fn stops(&self) -> u64 {
        self.stops.load(Relaxed)
    }

    pub(super) fn rest(&self) {
        self.running.store(0, Relaxed);
    }

    pub(super) fn renew_limit(&self, factor: u32) {
        self.factor.store(factor, Relaxed);
        self.period.fetch_add(1, Relaxed);
    }

    /// Returns the reason why the watchdog killed the program, if it did.
    pub(super) fn verdict(&self) -> Option<End> {
        lock(&self.record).verdict.clone()
    }

    pub(super) fn cpu_time(&self) -> Duration {
        lock(&self.record).cpu_time()
    }

    /// Interrupts a thread that has computed for long, or that waits for room in its log.
    fn glance(&self) {
        let mut burst = lock(&self.burst);
        let Some((process, after)) = burst.order.filter(|_| burst.interruption.is_none()) else { return };
        let now = usage::cpu_time(process.id());
        let Some(seen_at) = burst.seen_at else { return burst.seen_at = Some(now) };
        let activity = match sleeping_call(self.running.load(Relaxed)) {
            Some(Sysno::write) => Activity::AsleepInWrite,
            _ if now.saturating_sub(seen_at) >= after => Activity::Computing,
            _ => return,
        };
        if let Some(pidfd) = lock(&self.record).processes.get(&process) {
            burst.interruption = pidfd_send_signal(pidfd, Signal::STOP).is_ok().then_some(activity);
        }
    }

    fn sample(&self) {
        let mut record = lock(&self.record);
        if record.verdict.is_none() && !record.processes.is_empty() {
            record.verdict = self.judge(&mut record);
        }
        if record.verdict.is_some() {
            for pidfd in record.processes.values() {
                let _ = pidfd_send_signal(pidfd, Signal::KILL);
            }
        }
    }

    fn judge(&self, record: &mut Record) -> Option<End> {
        let resident: u64 = record.processes.keys().map(|leader| usage::resident_bytes(leader.id())).sum();
        if resident > self.limits.memory {
            return Some(End::Memory);
        }
        let cost = record.cpu_time() + Duration::from_nanos(self.stops.load(Relaxed) * STOP_COST_NS);
        let period = self.period.load(Relaxed);
        match record.baseline {
            Some((seen, baseline)) if seen == period => {
                if cost.saturating_sub(baseline) > self.limits.cpu.saturating_mul(self.factor.load(Relaxed)) {
                    return Some(End::Cpu);
                }
            }
            _ => record.baseline = Some((period, cost)),
        }
        let call = if cost == record.asleep.0 { sleeping_call(self.running.load(Relaxed)) } else { None };
        record.asleep = (cost, if call.is_some() { record.asleep.1 + 1 } else { 0 });
        let call = call.filter(|_| record.asleep.1 >= ASLEEP_SAMPLES_MAX)?;
        Some(End::Unsupported { call: format!("{call} (blocking)") })
    }
}

impl Record {
    fn cpu_time(&self) -> Duration {
        self.ended + self.processes.keys().map(|leader| usage::cpu_time(leader.id())).sum::<Duration>()
    }
}

fn sample_all() {
    let mut waited = Duration::ZERO;
    loop {
        let is_hasty = HASTE.try_update(Relaxed, Relaxed, |left| left.checked_sub(1)).is_ok();
        let pause = if is_hasty { GLANCES.1 } else { GLANCES.0 };
        std::thread::sleep(pause);
        waited += pause;
        let mut registry = lock(&WATCHES);
        let watches: Vec<Arc<Watch>> = registry.iter().flatten().filter_map(Weak::upgrade).collect();
        if watches.is_empty() {
            *registry = None;
            return;
        }
        *registry = Some(watches.iter().map(Arc::downgrade).collect());
        drop(registry);
        watches.iter().for_each(|watch| watch.glance());
        if waited >= INTERVAL {
            waited = Duration::ZERO;
            watches.iter().for_each(|watch| watch.sample());
        }
    }
}

/// Returns the call in which a thread sleeps. Waiting for a disk or for a CPU is not sleeping.
fn sleeping_call(thread: i32) -> Option<Sysno> {
    let status = std::fs::read_to_string(format!("/proc/{thread}/status")).ok()?;
    if usage::field(&status, "State:")? != "S" {
        return None;
    }
    let call = std::fs::read_to_string(format!("/proc/{thread}/syscall")).ok()?;
    Sysno::new(call.split(' ').next()?.parse().ok()?)
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
