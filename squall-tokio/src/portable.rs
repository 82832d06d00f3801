//! Stands in for `platform` where the C library's functions stay as they are. Only tokio follows the seed then: its
//! clock is paused, and since it does not reveal its next timer, a node wakes every millisecond.

use std::time::Duration;

use sim_core::Rng;
use tokio::runtime::Builder;

/// The resolution of tokio's timers.
const TICK: Duration = Duration::from_millis(1);

#[derive(Clone, Copy)]
pub(crate) struct Ambient {
    monotonic: u64,
}

impl Ambient {
    pub(crate) fn new(_: &mut Rng, now: u64) -> Ambient {
        Ambient { monotonic: now }
    }

    pub(crate) fn set_time(&mut self, monotonic: u64, _: u64) -> u64 {
        monotonic - std::mem::replace(&mut self.monotonic, monotonic)
    }

    pub(crate) fn fork(&mut self) -> Ambient {
        *self
    }

    pub(crate) fn enter<R>(&mut self, work: impl FnOnce() -> R) -> R {
        work()
    }
}

pub(crate) fn adopt(_: Option<Ambient>) {}

/// Waking the step before tokio parks keeps it from advancing its clock by itself.
pub(crate) fn watch_parks(builder: &mut Builder, on_idle: fn(Duration)) {
    builder.start_paused(true).on_thread_park(move || on_idle(TICK));
}

pub(crate) async fn catch_up(elapsed: Duration) {
    tokio::time::advance(elapsed).await;
}

pub(crate) fn isolate(run: &mut dyn FnMut()) {
    run();
}
