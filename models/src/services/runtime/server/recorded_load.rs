//! Notices an instance that gets more requests than its capacity is known for.

use sim_core::SimDuration;

use crate::interface::PAST_RECORDED_LOAD;
use crate::services::messages::Ctx;
use crate::services::plan::names::intern;

/// Factor by which the load may exceed the recorded one.
const SLACK: f64 = 1.2;

/// Number of requests beyond that at which the mark is recorded. Poisson arrivals at the recorded rate get there about
/// once in a hundred million requests.
const EXCESS_MAX: f64 = 50.0;

/// A leaky bucket of requests. It leaks once a second, since a recorded rate says nothing of shorter bursts.
#[derive(Clone, Debug, Default)]
pub(super) struct LoadWatch {
    requests: f64,
    second: u64,
    has_marked: bool,
}

impl LoadWatch {
    /// Adds a request. `known` is the recorded rate per second.
    pub(super) fn add(&mut self, known: f64, service: &str, ctx: &mut Ctx<'_>) {
        let (second, allowed) = (ctx.now().0 / SimDuration::secs(1).0, SLACK * known);
        let seconds = second - std::mem::replace(&mut self.second, second);
        self.requests = (self.requests - allowed * seconds as f64).max(0.0) + 1.0;
        if !self.has_marked && (known == 0.0 || self.requests > allowed + EXCESS_MAX) {
            self.has_marked = true;
            ctx.mark(intern(&format!("{PAST_RECORDED_LOAD}{service}")));
        }
    }
}
