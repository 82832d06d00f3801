//! Buffering of messages and timers while an instance is paused (`pauses`).
//!
//! During a stop-the-world pause, the process reads no messages, and its work and timeouts do not advance. These events
//! are buffered in arrival order. Activity outside the process continues: the OS accepts connections and so passes TCP
//! probes, and deployments and the kubelet proceed.

use sim_core::{Peer, Time};

use crate::services::messages::Message;
use crate::services::runtime::timers::Wake;
use crate::services::settings::Probe;

/// An event that is buffered until a paused instance resumes.
#[derive(Debug)]
pub(crate) enum BufferedEvent {
    /// A message with its arrival time and sender.
    Message(Time, Peer, Message),
    /// An expired timer.
    Wake(Wake),
}

/// Returns whether a paused instance must buffer this message. `probe` is the service's kind of health check.
pub(crate) fn buffers_message(message: &Message, probe: Probe) -> bool {
    match message {
        Message::Connect { .. } | Message::Scale { .. } => false,
        Message::Probe { .. } => probe == Probe::Readiness,
        _ => true,
    }
}

/// Returns whether a paused instance must buffer this timer. Metric windows belong to the simulator and are never
/// buffered.
pub(crate) fn buffers_timer(wake: &Wake) -> bool {
    match wake {
        Wake::Kubelet { duty, .. } => duty.needs_process(),
        Wake::Pause
        | Wake::Window
        | Wake::Deploy { .. }
        | Wake::Stage { .. }
        | Wake::Unused
        | Wake::Machines { .. } => false,
        _ => true,
    }
}
