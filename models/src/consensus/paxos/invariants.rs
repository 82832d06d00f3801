//! The safety requirement of §2.1, checked at every step: only a single value is chosen in each instance.

use std::ops::ControlFlow;

use sim_core::engine::observer::Step;
use sim_core::{Involved, Observer, Violation};

use super::message::format_value;
use super::server::Server;
use crate::kit::agreement::Agreement;

/// Checks that all servers learn the same value in each instance.
#[derive(Clone, Debug, Default)]
pub struct Invariants(Agreement);

impl Observer<Server> for Invariants {
    const NODES_ONLY: bool = true;
    fn involved(&self) -> Option<Involved> {
        self.0.involved()
    }

    fn after(&mut self, step: &Step<'_, Server>) -> ControlFlow<Violation> {
        let Some(server) = step.states.get(step.node) else { return ControlFlow::Continue(()) };
        self.0.compare(
            (step.at, step.node),
            server.chosen,
            |instance| Some(server.votes.get(instance)?.value.as_ref()),
            |instance, value| format!("{} in instance {instance}", format_value(&value.cloned())),
        )
    }
}
