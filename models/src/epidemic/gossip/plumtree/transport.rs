//! The interface through which a Plumtree node sends messages and sets timers. The engine's context implements it for a
//! standalone node. A model that embeds Plumtree implements it to attach its own content to payloads.

use sim_core::{Context, Peer, Rng, SimDuration, Time};

use super::message::{Message, Timer};

/// The environment of a Plumtree node: identity, clock, randomness, messaging and timers.
pub trait Transport {
    /// Returns this node's ID.
    fn me(&self) -> Peer;
    /// Returns the time on this node's monotonic clock.
    fn now(&self) -> Time;
    /// Returns this node's random number generator.
    fn rng(&mut self) -> &mut Rng;
    /// Sends a Plumtree message.
    fn send(&mut self, to: Peer, message: Message);
    /// Sets a Plumtree timer.
    fn arm(&mut self, timer: Timer, after: SimDuration);
    /// Cancels a Plumtree timer.
    fn disarm(&mut self, timer: Timer);
    /// Counts an occurrence of the named event.
    fn mark(&mut self, name: &'static str);
    /// Records a sample of the named measure.
    fn measure(&mut self, name: &'static str, value: i64);
}

impl Transport for Context<'_, Message, Timer> {
    fn me(&self) -> Peer {
        self.me()
    }
    fn now(&self) -> Time {
        self.now()
    }
    fn rng(&mut self) -> &mut Rng {
        self.rng()
    }
    fn send(&mut self, to: Peer, message: Message) {
        self.send(to, message);
    }
    fn arm(&mut self, timer: Timer, after: SimDuration) {
        self.arm(timer, after);
    }
    fn disarm(&mut self, timer: Timer) {
        self.disarm(timer);
    }
    fn mark(&mut self, name: &'static str) {
        self.mark(name);
    }
    fn measure(&mut self, name: &'static str, value: i64) {
        self.measure(name, value);
    }
}
