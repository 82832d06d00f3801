//! Monitors a single run from another thread, printing a cost estimate and, on a terminal, progress to standard error.
//!
//! It also enforces the wall-clock limit. A run that finishes within the limit has the same result on every machine.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use scenarios::format::limits;
use scenarios::format::validated::ValidScenario;
use sim_core::Time;
use sim_core::engine::limits::ProgressHandle;
use sim_core::types::number::{rough_count, rough_duration};

use crate::cli::memory_guard::{self, MemoryGauge, MemoryPressure};
use crate::terminal::estimate::{Estimate, has_grounds};
use crate::terminal::progress_format::{
    ESTIMATE_AFTER, REFRESH_INTERVAL, Update, clear, has_line, is_json, now,
};

/// External conditions that stop a run early.
#[derive(Clone, Copy, Default)]
pub struct StopConditions {
    /// Wall-clock time limit.
    pub longest: Option<Duration>,
    /// The run stops when this flag is set, for example by Ctrl-C.
    pub stop: Option<&'static AtomicBool>,
}

impl StopConditions {
    fn are_reached(self, took: Duration) -> bool {
        self.longest.is_some_and(|longest| took >= longest)
            || self.stop.is_some_and(|stop| stop.load(Ordering::Relaxed))
    }
}

/// Calls `work` with a progress handle. Meanwhile, another thread reports progress and stops the run if one of the
/// `StopConditions` is met.
pub fn with_progress<T>(
    loaded: &ValidScenario,
    ends: StopConditions,
    work: impl FnOnce(&Arc<ProgressHandle>) -> T,
) -> T {
    let pulse = Arc::new(ProgressHandle::default());
    let (ended, end) = channel::<()>();
    std::thread::scope(|scope| {
        let seen = &pulse;
        scope.spawn(move || {
            watch(loaded, ends, seen, &|| {
                end.recv_timeout(REFRESH_INTERVAL) == Err(RecvTimeoutError::Timeout)
            });
        });
        let result = work(&pulse);
        drop(ended);
        result
    })
}

fn watch(
    loaded: &ValidScenario,
    ends: StopConditions,
    pulse: &ProgressHandle,
    is_running: &dyn Fn() -> bool,
) {
    let (started, terminal) = (now(), has_line());
    let end = Time::ZERO + loaded.scenario.run.schedule().end_at;
    let (mut announced, mut gauge) = (false, MemoryGauge::new());
    while is_running() {
        let took = started.elapsed();
        if ends.are_reached(took) {
            pulse.stop();
        }
        match gauge.poll() {
            MemoryPressure::Enough => {}
            MemoryPressure::Scarce => pulse.stop_for_low_memory(),
            MemoryPressure::Gone(taken, limit) => memory_guard::exit_out_of_memory(terminal, taken, limit),
        }
        let (events, at, bytes) = pulse.read();
        let share = at.0 as f64 / end.0.max(1) as f64;
        if took < ESTIMATE_AFTER || share <= 0.0 {
            continue;
        }
        let whole = Estimate {
            events: events as f64 / share,
            bytes: bytes as f64 / share,
            seconds: took.as_secs_f64() / share,
        };
        let is_known = has_grounds(share, took);
        if is_known && !announced && whole.should_print(terminal) {
            announced = true;
            clear(terminal);
            say!(
                "squall: {}, at the pace so far{}",
                whole.describe(),
                event_limit_warning(loaded, whole.events)
            );
        }
        if terminal || is_json() {
            let left = rough_duration(whole.seconds - took.as_secs_f64());
            let left = if is_known { format!(", {left} left") } else { String::new() };
            let line = format!("{at} of {end} simulated, {} events{left}", rough_count(events as f64));
            let [done, total] = [at, end].map(|time| time.0 / 1_000_000);
            Update { done, total: Some(total), unit: "simulated ms", text: &line }.show();
        }
    }
    clear(terminal);
}

/// Returns a warning if the estimated number of `events` exceeds the run's event limit, otherwise an empty string.
fn event_limit_warning(loaded: &ValidScenario, events: f64) -> String {
    let limit = limits::of(&loaded.scenario).events as f64;
    if events <= limit || loaded.scenario.run.stop.is_some() {
        return String::new();
    }
    format!("; it will stop at the limit of {} events, raise it with --max-events", rough_count(limit))
}
