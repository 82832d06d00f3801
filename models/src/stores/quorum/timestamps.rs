//! Timestamps for last-write-wins: the coordinator's wall clock, a hybrid logical clock (Kulkarni et al., "Logical
//! Physical Clocks", OPODIS 2014), or commit wait (Corbett et al., "Spanner", OSDI 2012, §4.1.2).

use std::sync::Arc;

use sim_core::{Reply, RequestId, Token, Value};

use super::message::Timer;
use super::node::{Ctx, QuorumNode};
use super::versions::{Cell, Versions};

impl QuorumNode {
    /// Returns the timestamp for a new write.
    pub(super) fn next_timestamp(&mut self, ctx: &Ctx<'_>) -> u64 {
        let wall = ctx.wall().0;
        match self.shared.quorum.versions {
            // The new timestamp must exceed every timestamp that this node has seen, even if its wall clock is behind.
            Versions::HybridClocks => {
                self.latest_stamp = wall.max(self.latest_stamp + 1);
                self.latest_stamp
            }
            // Upper bound on true time, like Spanner's `TT.now().latest`.
            Versions::CommitWait => (ctx.wall() + ctx.uncertainty()).0,
            _ => wall,
        }
    }

    /// Advances the hybrid logical clock to the newest timestamp in `cell`.
    pub(super) fn observe_timestamps(&mut self, cell: &Cell) {
        if self.shared.quorum.versions == Versions::HybridClocks {
            let stamps = cell.0.iter().map(|version| version.stamp.at);
            self.latest_stamp = stamps.fold(self.latest_stamp, u64::max);
        }
    }

    /// Advances the hybrid logical clock to the timestamp in a client's session token.
    pub(super) fn observe_session(&mut self, token: Option<&Token>) {
        let stamp = token.and_then(|bytes| Some(u64::from_le_bytes(bytes.as_ref().try_into().ok()?)));
        self.latest_stamp = stamp.map_or(self.latest_stamp, |stamp| stamp.max(self.latest_stamp));
    }

    /// Returns a session token containing the current hybrid logical clock value.
    pub(super) fn session_stamp(&self) -> Token {
        Arc::from(self.latest_stamp.to_le_bytes())
    }

    /// Delays a write's reply until its timestamp is certainly in the past, so that any later write gets a higher
    /// timestamp.
    pub(super) fn start_commit_wait(&self, id: RequestId, merged: &Cell, ctx: &mut Ctx<'_>) {
        let at = merged.0.iter().map(|version| version.stamp.at).max().unwrap_or(0);
        let wait = sim_core::Time(at + ctx.uncertainty().0).since(ctx.wall());
        ctx.arm(Timer::Committed(id), wait);
    }

    pub(super) fn on_commit_wait_done(&self, id: RequestId, ctx: &mut Ctx<'_>) {
        ctx.reply(id, Reply::value(Value::Nil));
    }
}
