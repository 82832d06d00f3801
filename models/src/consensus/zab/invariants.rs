//! Zab's agreement and total order invariants, checked after every step: all servers deliver the same transactions in
//! the same order.

use std::ops::ControlFlow;

use sim_core::engine::observer::Step;
use sim_core::{Involved, Observer, Time, Violation};

use super::message::describe_entry;
use super::server::Server;
use crate::kit::agreement::Agreement;

/// The transactions delivered so far, against which each new delivery is compared.
#[derive(Clone, Debug, Default)]
pub struct Invariants(Agreement);

impl Observer<Server> for Invariants {
    const NODES_ONLY: bool = true;
    fn involved(&self) -> Option<Involved> {
        self.0.involved()
    }

    fn after(&mut self, step: &Step<'_, Server>) -> ControlFlow<Violation> {
        let Some(server) = step.states.get(step.node) else { return ControlFlow::Continue(()) };
        self.compare(step.at, server)
    }
}

impl Invariants {
    /// Compares a server's new deliveries with those of all servers so far.
    pub(super) fn compare(&mut self, at: Time, server: &Server) -> ControlFlow<Violation> {
        self.0.compare(
            (at, server.me),
            server.delivered,
            |index| server.log.get(index),
            |index, entry| format!("{} as transaction {index}", describe_entry(entry)),
        )
    }
}
