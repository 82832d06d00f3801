//! Reports the progress of a campaign on standard error. Prints a cost estimate and, on a terminal, also the number of
//! finished runs, their rate and the time left. If memory runs low, stops the run that uses the most memory.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use scenarios::campaigns::Progress;
use scenarios::format::validated::ValidScenario;
use sim_core::Time;
use sim_core::engine::limits::ProgressHandle;
use sim_core::types::number::short;

use crate::cli::memory_guard::{self, MemoryGauge, MemoryPressure};
use crate::cli::signals::{self, quietly};
use crate::terminal::estimate::{Estimate, has_grounds};
use crate::terminal::progress_format::{self, ESTIMATE_AFTER, Update, clear, has_line, is_json, now};

/// Counts a campaign's runs and periodically prints progress.
pub struct ProgressMeter {
    what: &'static str,
    total: AtomicU64,
    done: AtomicU64,
    failed: AtomicU64,
    /// Total events of all finished runs.
    events: AtomicU64,
    running: Mutex<Vec<ActiveRun>>,
    started: Instant,
    /// Time of the latest update, or `None` if nobody reads updates.
    shown: Option<Mutex<Instant>>,
}

/// A run in progress. The weak handle expires when the run ends.
struct ActiveRun {
    end: Time,
    pulse: Weak<ProgressHandle>,
}

const REDRAW_INTERVAL: Duration = Duration::from_millis(200);

impl ProgressMeter {
    /// Creates a meter with no planned runs. `what` is the plural noun in its messages, such as "runs".
    pub fn new(what: &'static str) -> ProgressMeter {
        let now = now();
        let shown = (has_line() || is_json()).then(|| Mutex::new(now));
        ProgressMeter {
            what,
            total: AtomicU64::new(0),
            done: AtomicU64::new(0),
            failed: AtomicU64::new(0),
            events: AtomicU64::new(0),
            running: Mutex::default(),
            started: now,
            shown,
        }
    }

    /// Calls `work` with panic messages suppressed, while another thread monitors progress and memory.
    pub fn follow<T>(&self, work: impl FnOnce() -> T) -> T {
        let (_waiting, (ended, end)) = (signals::waiting(), channel::<()>());
        let result = std::thread::scope(|scope| {
            scope.spawn(move || {
                self.watch(&|| {
                    end.recv_timeout(progress_format::REFRESH_INTERVAL) == Err(RecvTimeoutError::Timeout)
                })
            });
            let result = quietly(work);
            drop(ended);
            result
        });
        self.end();
        result
    }

    /// Prints an early result above the progress line.
    pub fn announce(&self, result: &str) {
        clear(has_line());
        say!("squall: {result}");
    }

    fn watch(&self, is_running: &dyn Fn() -> bool) {
        let (terminal, mut announced, mut gauge) = (has_line(), false, MemoryGauge::new());
        while is_running() {
            if signals::is_stopped() {
                self.running().iter().for_each(|(_, pulse)| pulse.stop());
            }
            match gauge.poll() {
                MemoryPressure::Enough => {}
                MemoryPressure::Scarce => self.stop_largest_run(),
                MemoryPressure::Gone(taken, limit) => {
                    memory_guard::exit_out_of_memory(terminal, taken, limit)
                }
            }
            if announced || self.started.elapsed() < ESTIMATE_AFTER {
                continue;
            }
            let total = self.total.load(Ordering::Relaxed);
            if let Some(whole) = self.estimate(total).filter(|whole| whole.should_print(terminal)) {
                announced = true;
                clear(terminal);
                say!("squall: {} for {total} {}, at the pace so far", whole.describe(), self.what);
            }
        }
    }

    /// Returns the simulated end time and progress handle of each active run.
    fn running(&self) -> Vec<(Time, Arc<ProgressHandle>)> {
        let mut running = self.running.lock().unwrap_or_else(PoisonError::into_inner);
        running.retain(|run| run.pulse.strong_count() > 0);
        running.iter().filter_map(|run| Some((run.end, run.pulse.upgrade()?))).collect()
    }

    /// Stops the run that uses the most memory, unless a run is already stopping.
    fn stop_largest_run(&self) {
        let running = self.running();
        if running.iter().any(|(_, pulse)| pulse.is_low_on_memory()) {
            return;
        }
        if let Some((_, pulse)) = running.iter().max_by_key(|(_, pulse)| pulse.read().2) {
            pulse.stop_for_low_memory();
        }
    }

    /// Extrapolates the cost of `total` runs from the finished runs and the progress of the active ones.
    fn estimate(&self, total: u64) -> Option<Estimate> {
        let mut work = self.done.load(Ordering::Relaxed) as f64;
        let mut furthest = work;
        let (mut events, mut bytes) = (self.events.load(Ordering::Relaxed) as f64, 0.0);
        for (end, pulse) in self.running() {
            let (run_events, at, weight) = pulse.read();
            let share = at.0 as f64 / end.0.max(1) as f64;
            if share > 0.0 {
                work += share;
                furthest = furthest.max(share);
                events += run_events as f64;
                bytes += weight as f64 / share;
            }
        }
        let times = total as f64 / work;
        let seconds = self.started.elapsed().as_secs_f64() * times;
        has_grounds(furthest, self.started.elapsed()).then_some(Estimate {
            events: events * times,
            bytes,
            seconds,
        })
    }

    /// Counts a finished run and refreshes the progress line.
    fn tick(&self, failed: bool) {
        let done = self.done.fetch_add(1, Ordering::Relaxed) + 1;
        let bad = self.failed.fetch_add(u64::from(failed), Ordering::Relaxed) + u64::from(failed);
        let Some(Ok(mut last)) = self.shown.as_ref().map(Mutex::lock) else { return };
        if last.elapsed() < REDRAW_INTERVAL {
            return;
        }
        *last = now();
        let rate = done as f64 / self.started.elapsed().as_secs_f64().max(1e-9);
        let total = self.total.load(Ordering::Relaxed).max(done);
        let left = (total - done) as f64 / rate;
        let line = format!("{done}/{total} {}, {bad} failed, {}/s, {left:.0} s left", self.what, short(rate));
        Update { done, total: Some(total), unit: self.what, text: &line }.show();
    }

    /// Clears the progress line and prints the total time.
    fn end(&self) {
        let done = self.done.load(Ordering::Relaxed);
        let took = self.started.elapsed().as_secs_f64();
        clear(has_line());
        let text = format!("{done} {} in {took:.2} s ({}/s)", self.what, short(done as f64 / took.max(1e-9)));
        let total = Some(self.total.load(Ordering::Relaxed).max(done));
        Update { done, total, unit: self.what, text: &text }.emit_json();
        say!("squall: {text}");
    }
}

impl Progress for ProgressMeter {
    fn planned(&self, runs: u64) {
        self.total.fetch_add(runs, Ordering::Relaxed);
    }
    fn run_began(&self, loaded: &ValidScenario, pulse: &Arc<ProgressHandle>) {
        let end = Time::ZERO + loaded.scenario.run.schedule().end_at;
        let mut running = self.running.lock().unwrap_or_else(PoisonError::into_inner);
        running.retain(|run| run.pulse.strong_count() > 0);
        running.push(ActiveRun { end, pulse: Arc::downgrade(pulse) });
    }
    fn ended(&self, is_failure: bool, events: u64) {
        self.events.fetch_add(events, Ordering::Relaxed);
        self.tick(is_failure);
    }
}
