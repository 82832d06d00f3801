//! Notices an instance that gets more requests than its capacity is known for.

use sim_core::Time;

use crate::interface::PAST_RECORDED_LOAD;
use crate::services::messages::Ctx;
use crate::services::plan::names::intern;

/// Factor by which the load may exceed the recorded one.
const SLACK: f64 = 1.2;

/// Number of requests beyond that at which the mark is recorded. Poisson arrivals at the recorded rate get there about
/// once in a hundred million requests.
const EXCESS_MAX: f64 = 50.0;

/// A leaky bucket of requests.
#[derive(Clone, Debug, Default)]
pub(in crate::services) struct LoadWatch {
    excess: f64,
    since: Time,
}

impl LoadWatch {
    /// Adds the requests of a window. `known` is the recorded rate per second.
    pub(in crate::services) fn add(&mut self, requests: u64, known: f64, service: &str, ctx: &mut Ctx<'_>) {
        let seconds = ctx.now().since(std::mem::replace(&mut self.since, ctx.now())).as_secs_f64();
        self.excess = (self.excess + requests as f64 - SLACK * known * seconds).max(0.0);
        if self.excess > EXCESS_MAX || (known == 0.0 && requests > 0) {
            self.excess = 0.0;
            ctx.mark(intern(&format!("{PAST_RECORDED_LOAD}{service}")));
        }
    }
}
