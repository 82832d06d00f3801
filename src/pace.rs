//! Monitors a single run from another thread, printing a cost estimate and, on a terminal, progress to standard error.
//!
//! It also enforces the wall-clock limit. A run that finishes within the limit has the same result on every machine.

use std::io::IsTerminal;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use scenarios::Loaded;
use scenarios::limits::{self, Pulse};
use scenarios::sim_core::number::{rough_count, rough_duration};
use scenarios::time::Time;

use crate::estimate::Estimate;
use crate::meter::{self, PAUSE, PREFIX, clear, now};
use crate::room::{self, Gauge, Room};

/// External conditions that stop a run early.
#[derive(Clone, Copy, Default)]
pub struct Ends {
    /// Wall-clock time limit.
    pub longest: Option<Duration>,
    /// The run stops when this flag is set, for example by Ctrl-C.
    pub stop: Option<&'static AtomicBool>,
}

impl Ends {
    fn are_reached(self, took: Duration) -> bool {
        self.longest.is_some_and(|longest| took >= longest)
            || self.stop.is_some_and(|stop| stop.load(Ordering::Relaxed))
    }
}

/// Calls `work` with a progress handle, while another thread reports progress and enforces `ends`.
pub fn follow<T>(loaded: &Loaded, ends: Ends, work: impl FnOnce(&Arc<Pulse>) -> T) -> T {
    let pulse = Arc::new(Pulse::default());
    let (ended, end) = channel::<()>();
    std::thread::scope(|scope| {
        let seen = &pulse;
        scope.spawn(move || {
            watch(loaded, ends, seen, &|| end.recv_timeout(PAUSE) == Err(RecvTimeoutError::Timeout));
        });
        let result = work(&pulse);
        drop(ended);
        result
    })
}

fn watch(loaded: &Loaded, ends: Ends, pulse: &Pulse, goes_on: &dyn Fn() -> bool) {
    let (started, terminal) = (now(), std::io::stderr().is_terminal());
    let end = Time::ZERO + loaded.scenario.run.schedule().end_at;
    let (mut announced, mut gauge) = (false, Gauge::new());
    while goes_on() {
        let took = started.elapsed();
        if ends.are_reached(took) {
            pulse.stop();
        }
        match gauge.look() {
            Room::Enough => {}
            Room::Scarce => pulse.run_short(),
            Room::Gone(taken, most) => room::give_up(terminal, taken, most),
        }
        let (events, at, bytes) = pulse.read();
        let share = at.0 as f64 / end.0.max(1) as f64;
        if took < PREFIX || share <= 0.0 {
            continue;
        }
        let whole = Estimate {
            events: events as f64 / share,
            bytes: bytes as f64 / share,
            seconds: took.as_secs_f64() / share,
        };
        if !announced && whole.is_told(terminal) {
            announced = true;
            clear(terminal);
            say!("squall: {}{}", whole.words(), beyond(loaded, whole.events));
        }
        if terminal {
            let left = rough_duration(whole.seconds - took.as_secs_f64());
            let line = format!("{at} of {end} simulated, {} events, {left} left", rough_count(events as f64));
            meter::show(&line);
        }
    }
    clear(terminal);
}

/// Returns a warning if the estimated number of `events` exceeds the run's event limit, otherwise an empty string.
fn beyond(loaded: &Loaded, events: f64) -> String {
    let limit = limits::of(&loaded.scenario).events as f64;
    if events <= limit || loaded.scenario.run.stop.is_some() {
        return String::new();
    }
    format!("; it will stop at the limit of {} events, raise it with --max-events", rough_count(limit))
}
