//! The kinds of system that a hunt tells apart, by what their models declare.

use scenarios::format::schema::Scenario;
use sim_core::{Distribution, SimDuration};

/// Packets that only open, acknowledge or close a connection.
const BARE_PACKETS: [&str; 6] = ["syn", "syn-ack", "ack", "fin", "reset", "unreachable"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum System {
    StateMachines,
    Async,
    Programs,
    Servers,
}

impl System {
    pub(super) fn of(scenario: &Scenario) -> System {
        match scenario.model.external() {
            Some(model) if model.has_servers() => System::Servers,
            Some(_) => System::Programs,
            None if scenario.model.runtime().is_some() => System::Async,
            None => System::StateMachines,
        }
    }

    /// Returns whether each run must start processes.
    pub(super) fn is_costly(self) -> bool {
        matches!(self, System::Programs | System::Servers)
    }

    /// Returns whether a node shows only its earliest timer, so that its timeouts may be unknown.
    pub(super) fn hides_timers(self) -> bool {
        self != System::StateMachines
    }

    pub(super) fn has_sockets(self) -> bool {
        matches!(self, System::Async | System::Servers)
    }

    /// Returns whether a message of this kind says nothing about the application.
    pub(super) fn is_bare(self, kind: &str) -> bool {
        self.has_sockets() && BARE_PACKETS.contains(&kind)
    }

    /// Returns whether a message of this kind is a part of a TCP stream.
    pub(super) fn is_stream(self, kind: &str) -> bool {
        self.has_sockets() && kind == "data"
    }
}

/// Returns the time before which a hunt adds no fault. Servers first form their cluster.
pub(super) fn faults_from(scenario: &Scenario) -> SimDuration {
    if let Some((_, from)) = scenario.model.faults_from() {
        return from;
    }
    let first_client = scenario.clients.iter().map(|group| group.start).min();
    first_client
        .filter(|start| System::of(scenario) == System::Servers && *start < scenario.run.duration)
        .unwrap_or_default()
}

/// Returns whether a run lasts as long as its test, whatever the length of its fault phase.
pub(super) fn ends_by_itself(scenario: &Scenario) -> bool {
    System::of(scenario) == System::Async && scenario.clients.is_empty() && scenario.run.stop.is_some()
}

/// Returns the usual time in which a message travels and its receiver syncs.
pub(super) fn hop(scenario: &Scenario) -> SimDuration {
    let network = &scenario.network;
    let link = network.topology.as_ref().map_or(&network.link, |topology| &topology.between_regions);
    let mean = |delay: &Distribution| delay.mean().unwrap_or_else(|| delay.least());
    mean(&link.latency).saturating_add(mean(&scenario.cluster.disk.sync))
}
