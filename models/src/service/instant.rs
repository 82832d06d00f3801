//! Detects service graphs in which no work takes time. With zero-latency links, a closed-loop client would then run
//! forever at one instant.
//!
//! Not detected: calls that end before their work because of a rejection, a cache hit or a fault. Such a run ends at
//! the engine's limit on events per instant.

use sim_core::random::distribution::Distribution;
use sim_core::time::Span;

use super::config::{Service, ServiceSpec, Step};

impl Service {
    /// Returns whether any service has a step that takes time.
    #[must_use]
    pub fn takes_time(&self) -> bool {
        let steps = |spec: &ServiceSpec| works(&spec.steps) || spec.routes.values().any(|steps| works(steps));
        self.services.values().any(steps)
    }
}

fn works(steps: &[Step]) -> bool {
    let takes = |time: &Distribution| time.mean().is_none_or(|mean| mean > Span::ZERO);
    steps.iter().any(|step| match step {
        Step::Work(time) => takes(time),
        Step::Refresh(inner) | Step::Maybe(_, inner) | Step::Cached { miss: inner, .. } => works(inner),
        Step::Flag { on, off, .. } => works(on) && works(off),
        _ => false,
    })
}
