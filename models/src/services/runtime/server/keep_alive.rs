//! Server-side keep-alive: an instance closes idle connections, as HTTP servers do.
//!
//! The instance notifies the caller with a message. Calls sent before that message arrives are refused with a
//! connection reset.

use std::collections::BTreeMap;

use sim_core::{Peer, Time};

use super::{Env, Server};
use crate::services::messages::Message;
use crate::services::runtime::timers::Wake;

/// Identifies a connection: (caller, the caller's edge).
type ConnectionKey = (Peer, u16);

/// The open connections to an instance.
#[derive(Default)]
pub(super) struct Connections(BTreeMap<ConnectionKey, OpenConnection>);

struct OpenConnection {
    /// Number of calls in progress on the connection.
    calls: u32,
    /// Time at which the last call ended.
    idle_since: Time,
    /// Whether the idle timer is set.
    has_idle_timer: bool,
}

impl Server {
    /// Handles a caller's request to open a connection.
    pub(in crate::services) fn connect(&mut self, from: Peer, edge: u16, env: &mut Env<'_, '_>) {
        let ok = self.accepts();
        if ok && env.spec.keep_alive.is_some() {
            self.connections.0.insert(
                (from, edge),
                OpenConnection { calls: 0, idle_since: env.ctx.now(), has_idle_timer: false },
            );
            self.arm_keep_alive((from, edge), env);
        }
        env.ctx.send(from, Message::Connected { edge, ok });
    }

    /// Counts a new call on a connection. Returns `false` if the connection has been closed.
    #[inline]
    pub(super) fn acquire_connection(&mut self, name: ConnectionKey, env: &mut Env<'_, '_>) -> bool {
        env.spec.keep_alive.is_none() || self.count_call(name, env)
    }

    #[inline(never)]
    fn count_call(&mut self, name: ConnectionKey, env: &mut Env<'_, '_>) -> bool {
        let Some(open) = self.connections.0.get_mut(&name) else {
            env.ctx.mark("connection reset");
            return false;
        };
        open.calls += 1;
        true
    }

    /// Records that a call on a connection has ended.
    #[inline]
    pub(super) fn release_connection(&mut self, name: ConnectionKey, env: &mut Env<'_, '_>) {
        if env.spec.keep_alive.is_some() {
            self.uncount_call(name, env);
        }
    }

    #[inline(never)]
    fn uncount_call(&mut self, name: ConnectionKey, env: &mut Env<'_, '_>) {
        if let Some(open) = self.connections.0.get_mut(&name) {
            (open.calls, open.idle_since) = (open.calls.saturating_sub(1), env.ctx.now());
            self.arm_keep_alive(name, env);
        }
    }

    /// Sets the idle timer if the connection has no calls.
    fn arm_keep_alive(&mut self, name: ConnectionKey, env: &mut Env<'_, '_>) {
        let (Some(keep), Some(open)) = (env.spec.keep_alive, self.connections.0.get_mut(&name)) else {
            return;
        };
        if open.calls == 0 && !std::mem::replace(&mut open.has_idle_timer, true) {
            env.timers.at(open.idle_since + keep, Wake::Idle { caller: name.0, edge: name.1 });
        }
    }

    /// Closes the connection if it has been idle for the keep-alive time.
    pub(in crate::services) fn close_if_idle(&mut self, name: ConnectionKey, env: &mut Env<'_, '_>) {
        let (Some(keep), Some(open)) = (env.spec.keep_alive, self.connections.0.get_mut(&name)) else {
            return;
        };
        open.has_idle_timer = false;
        if open.calls == 0 && env.ctx.now() >= open.idle_since + keep {
            self.connections.0.remove(&name);
            env.ctx.mark("connection closed");
            return env.ctx.send(name.0, Message::Closed { edge: name.1 });
        }
        self.arm_keep_alive(name, env);
    }

    /// Drops all connections when the process exits.
    pub(super) fn disconnect(&mut self) {
        self.connections.0.clear();
    }
}
