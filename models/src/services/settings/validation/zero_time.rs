//! Detects service graphs in which no work takes time. With zero-latency links, a closed-loop client would then run
//! forever at one instant.
//!
//! The check misses graphs whose calls all end before reaching their work, because of a rejection, a cache hit or a
//! fault. Such a run ends at the engine's limit on events per instant.

use sim_core::{Distribution, SimDuration};

use crate::services::settings::{Service, ServiceSpec, Step};

impl Service {
    /// Returns whether any service has a step, or any database a query, that takes time.
    #[must_use]
    pub fn takes_time(&self) -> bool {
        let steps = |spec: &ServiceSpec| {
            steps_take_time(&spec.steps) || spec.routes.values().any(|steps| steps_take_time(steps))
        };
        let mut queries = self.stores.values().flat_map(|store| store.query_time.values());
        self.services.values().any(steps) || queries.any(takes)
    }
}

fn takes(time: &Distribution) -> bool {
    time.mean().is_none_or(|mean| mean > SimDuration::ZERO)
}

fn steps_take_time(steps: &[Step]) -> bool {
    steps.iter().any(|step| match step {
        Step::Work(time) | Step::Wait(time) | Step::Io(time) => takes(time),
        Step::OneOf(choices) => choices.iter().any(|(weight, steps)| *weight > 0.0 && steps_take_time(steps)),
        Step::Repeat { times, steps } => times.mean() > 0.0 && steps_take_time(steps),
        Step::Parallel(branches) => branches.iter().any(|steps| steps_take_time(steps)),
        Step::ForKeys { steps, .. }
        | Step::Try { steps, .. }
        | Step::Lease { steps, .. }
        | Step::Hold { steps, .. }
        | Step::Lock { steps, .. } => steps_take_time(steps),
        Step::Saga(stages) => stages.iter().any(|stage| steps_take_time(&stage.steps)),
        Step::Refresh(inner) | Step::Maybe(_, inner) | Step::Cached { on_miss: inner, .. } => {
            steps_take_time(inner)
        }
        Step::Flag { on, off, .. } => steps_take_time(on) && steps_take_time(off),
        _ => step.edges().iter().filter_map(|edge| edge.delay.as_ref()).any(takes),
    })
}
