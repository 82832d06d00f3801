//! The connections to an instance that closes idle ones, as HTTP servers do after their keep-alive time.
//!
//! The caller learns of it by a message. What it sent before that message came is refused: the machine answers with a reset.

use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;
use sim_core::time::Time;

use super::{Env, Server};
use crate::service::message::Message;
use crate::service::timers::Wake;

/// A connection by its caller and the caller's edge.
type Name = (Peer, u16);

/// Those that stand.
#[derive(Default)]
pub(super) struct Connections(SortedMap<Name, Open>);

struct Open {
    /// Calls inside.
    calls: u32,
    /// When the last of them ended.
    idle_since: Time,
    /// Whether a timer looks after it.
    is_watched: bool,
}

impl Server {
    /// A caller wants a connection.
    pub(in crate::service) fn connect(&mut self, from: Peer, edge: u16, env: &mut Env<'_, '_>) {
        let ok = self.accepts();
        if ok && env.spec.keep_alive.is_some() {
            self.connections
                .0
                .insert((from, edge), Open { calls: 0, idle_since: env.ctx.now(), is_watched: false });
            self.watch((from, edge), env);
        }
        env.ctx.send(from, Message::Connected { edge, ok });
    }

    /// A call comes over a connection: whether it still stands.
    pub(super) fn comes_over(&mut self, name: Name, env: &mut Env<'_, '_>) -> bool {
        if env.spec.keep_alive.is_none() {
            return true;
        }
        let Some(open) = self.connections.0.get_mut(&name) else {
            env.ctx.mark("connection reset");
            return false;
        };
        open.calls += 1;
        true
    }

    /// A call over a connection has ended.
    pub(super) fn leaves(&mut self, name: Name, env: &mut Env<'_, '_>) {
        if env.spec.keep_alive.is_none() {
            return;
        }
        if let Some(open) = self.connections.0.get_mut(&name) {
            (open.calls, open.idle_since) = (open.calls.saturating_sub(1), env.ctx.now());
            self.watch(name, env);
        }
    }

    /// Looks after a connection that is idle.
    fn watch(&mut self, name: Name, env: &mut Env<'_, '_>) {
        let (Some(keep), Some(open)) = (env.spec.keep_alive, self.connections.0.get_mut(&name)) else {
            return;
        };
        if open.calls == 0 && !std::mem::replace(&mut open.is_watched, true) {
            env.timers.at(open.idle_since + keep, Wake::Idle { caller: name.0, edge: name.1 });
        }
    }

    /// A connection is closed if it was idle for as long as it may be.
    pub(in crate::service) fn idle(&mut self, name: Name, env: &mut Env<'_, '_>) {
        let (Some(keep), Some(open)) = (env.spec.keep_alive, self.connections.0.get_mut(&name)) else {
            return;
        };
        open.is_watched = false;
        if open.calls == 0 && env.ctx.now() >= open.idle_since + keep {
            self.connections.0.remove(&name);
            env.ctx.mark("connection closed");
            return env.ctx.send(name.0, Message::Closed { edge: name.1 });
        }
        self.watch(name, env);
    }

    /// The process goes, and its connections with it.
    pub(super) fn disconnect(&mut self) {
        self.connections.0.clear();
    }
}
