//! State for clients with a policy stack: nested layers, such as timeouts, retries and hedging, that each operation
//! passes through. `engine/clients/middleware.rs` executes the actions that the layers request.

use crate::policy::{Layer, PolicyActions, Stack, Token};
use crate::types::value::{Call, Key};

/// The policy stack of one client, and a buffer for the actions that it requests.
pub(crate) struct Layers {
    pub(crate) stack: Stack,
    pub(crate) acts: PolicyActions,
}

impl Layers {
    /// Builds the policy stack. Returns `None` if `layers` is empty.
    pub(crate) fn new(layers: &[Layer]) -> Option<Box<Layers>> {
        let fresh = || Box::new(Layers { stack: Stack::of(layers), acts: PolicyActions::default() });
        (!layers.is_empty()).then(fresh)
    }
}

/// The handles (tokens) by which the client's policy stack identifies one operation and each of its attempts.
#[derive(Default)]
pub(crate) struct OperationTokens {
    /// Token of the whole operation.
    pub(crate) root: Option<Token>,
    /// Token of each attempt, with the attempt's number.
    attempts: Vec<(u32, Token)>,
    /// Number of times that the layers have been called for this operation. Each call gets its own random numbers.
    pub(crate) events_handled: u32,
}

impl OperationTokens {
    /// Registers an attempt that was sent, and forgets the attempts that the layers no longer wait for.
    pub(crate) fn sent(&mut self, number: u32, token: Token, stack: &Stack) {
        self.attempts.retain(|(_, token)| stack.is_live(*token));
        self.attempts.push((number, token));
    }

    pub(crate) fn attempt(&self, number: u32) -> Option<Token> {
        self.attempts.iter().find(|(sent_number, _)| *sent_number == number).map(|(_, token)| *token)
    }

    /// Returns true if the policy stack is still waiting for an attempt of this operation.
    pub(crate) fn awaits(&self, stack: &Stack) -> bool {
        self.attempts.iter().any(|(_, token)| stack.is_live(*token))
    }
}

/// Packs a process and its operation's serial number into the tag that identifies the operation in the policy stack.
pub(crate) fn tag(process: u32, serial: u32) -> u64 {
    (u64::from(process) << 32) | u64::from(serial)
}

/// Unpacks a tag into the process and the operation's serial number.
pub(crate) fn untag(tag: u64) -> (u32, u32) {
    ((tag >> 32) as u32, tag as u32)
}

/// Returns the key for request coalescing. Plain reads of the same key share it; every other operation gets a unique
/// key.
pub(crate) fn coalescing_key(call: &Call, key: Option<Key>, plain: bool, tag: u64) -> u64 {
    match call {
        Call::Read if plain => key.map_or(0, |key| key.0) << 1,
        _ => (tag << 1) | 1,
    }
}
