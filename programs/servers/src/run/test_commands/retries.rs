//! The attempts of an application's `check`. Its workers may still be busy when the load ends, so an early failure proves nothing.

use sim_core::SimDuration;

use super::schedule::Test;

const FIRST_PAUSE: SimDuration = SimDuration::secs(1);

pub(super) struct Retries {
    test: Test,
    deadline: SimDuration,
    /// The time at which the last attempt begins.
    last_at: u64,
    /// It doubles, because each start of a command is costly.
    pause: u64,
    /// The time of the next attempt, or at which the one in progress is late.
    wake_at: u64,
    has_begun_last: bool,
}

impl Retries {
    /// The first attempt begins `now`.
    pub(super) fn new(test: Test, now: u64, deadline: SimDuration) -> Retries {
        let last_at = now.saturating_add(deadline.0);
        Retries { test, deadline, last_at, pause: FIRST_PAUSE.0, wake_at: last_at, has_begun_last: false }
    }

    pub(super) fn wake_at(&self) -> u64 {
        self.wake_at
    }

    pub(super) fn begin_attempt(&mut self, now: u64) -> Test {
        self.wake_at = now.saturating_add(self.deadline.0);
        self.has_begun_last = now >= self.last_at;
        self.test
    }

    /// Follows a failed attempt. Returns whether there is another.
    pub(super) fn plan_another(&mut self, now: u64) -> bool {
        self.wake_at = now.saturating_add(self.pause).min(self.last_at);
        self.pause = self.pause.saturating_mul(2);
        !self.has_begun_last
    }
}
