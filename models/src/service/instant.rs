//! Whether a graph of services has work that takes time: who asks again as soon as it is answered, over links that take none,
//! would else go round at one instant for ever.
//!
//! Not covered: calls that end before their work (turned away, cached, cut short by a fault). A run in which nothing
//! else happens ends at the engine's limit of events at one instant.

use sim_core::random::distribution::Distribution;
use sim_core::time::Span;

use super::config::{Service, ServiceSpec, Step};

impl Service {
    /// Whether any work takes time.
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
