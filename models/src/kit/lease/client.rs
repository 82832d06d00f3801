//! The client side of a leased lock: acquiring, refreshing, watching and releasing it.
//!
//! The client measures a lease from the time it sent the request, on its own clock. The service measures from the time
//! the request arrived, so the client's lease expires first.
//!
//! With several independent services, a client holds the lock once a majority has granted it (Redlock, from Redis's
//! documentation on distributed locks). These services send no notifications, so the client polls.

use std::collections::BTreeSet;

use sim_core::{Context, Peer, SimDuration, Time};

use super::{Lock, Message, Timer, Token};

/// Lease timing that the client and the service agree on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LeaseConfig {
    /// Time to live of a lease.
    pub ttl: SimDuration,
    /// Interval between refreshes. An unanswered request is retried after a tenth of this interval.
    pub refresh: SimDuration,
    /// Safety margin for clock drift: the holder stops using the lease this long before it expires.
    pub margin: SimDuration,
}

impl LeaseConfig {
    /// Returns the time after which an unanswered request is retried.
    fn retry_interval(&self) -> SimDuration {
        SimDuration(self.refresh.0 / 10)
    }
}

/// The effect of a message from the lock service on this client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseEvent {
    /// No relevant change.
    Nothing,
    /// This node has acquired the lock.
    Gained,
    /// This node has lost the lock.
    Lost,
    /// The lock is free, so this node may request it.
    Free,
}

/// A node's client for the lock service.
#[derive(Clone, Debug)]
pub struct LeaseClient {
    services: Vec<Peer>,
    /// The latest grant's token and request time, and the services that have granted it.
    votes: (Token, Time, BTreeSet<Peer>),
    config: LeaseConfig,
    lock: Lock,
    /// Expiry of the lease on the local clock; `None` unless this node holds the lock.
    until: Option<Time>,
    /// Send time of the oldest unanswered request.
    pending_since: Option<Time>,
}

impl LeaseClient {
    /// Creates a client of a single lock service.
    #[must_use]
    pub fn new(service: Peer, terms: LeaseConfig) -> LeaseClient {
        LeaseClient::with_quorum(vec![service], terms, 0)
    }

    /// Creates a client that needs grants from a majority of `services`. `token` is the initial known token, so the
    /// first grant has `token + 1`.
    #[must_use]
    pub fn with_quorum(services: Vec<Peer>, terms: LeaseConfig, token: Token) -> LeaseClient {
        let lock = Lock { token, ..Lock::default() };
        let votes = (0, Time::ZERO, BTreeSet::new());
        LeaseClient { services, votes, config: terms, lock, until: None, pending_since: None }
    }

    /// Returns the last known state of the lock.
    #[must_use]
    pub fn lock(&self) -> Lock {
        self.lock
    }

    /// Returns the token of the latest known grant.
    #[must_use]
    pub fn token(&self) -> Token {
        self.lock.token
    }

    /// Replaces the known state of the lock with a state learned elsewhere.
    pub fn adopt(&mut self, lock: Lock) {
        self.lock = lock;
    }

    /// Returns whether this node believes that it holds the lock, even if the lease has expired.
    #[must_use]
    pub fn is_holder(&self) -> bool {
        self.until.is_some()
    }

    /// Returns whether this node holds the lock and the lease has not expired on the local clock.
    #[must_use]
    pub fn is_held(&self, now: Time) -> bool {
        self.until.is_some_and(|until| now < until)
    }

    /// Returns the expiry of the lease on the local clock.
    #[must_use]
    pub fn until(&self) -> Option<Time> {
        self.until
    }

    /// Returns whether an acquire or refresh request is unanswered.
    #[must_use]
    pub fn has_pending_request(&self) -> bool {
        self.pending_since.is_some()
    }

    /// Returns the time since the oldest unanswered request was sent, or zero if there is none.
    #[must_use]
    pub fn unanswered_for(&self, now: Time) -> SimDuration {
        self.pending_since.map_or(SimDuration::ZERO, |asked| now.since(asked))
    }

    /// Requests the lock.
    pub fn acquire<M: From<Message>, T: From<Timer>>(&mut self, ctx: &mut Context<'_, M, T>) {
        let sent = ctx.now();
        self.pending_since = Some(sent);
        self.send_request(Message::Acquire { after: self.lock.token, sent }, ctx);
    }

    /// Refreshes the lease, and stores `report` at the service.
    pub fn refresh<M: From<Message>, T: From<Timer>>(&mut self, report: u64, ctx: &mut Context<'_, M, T>) {
        let sent = ctx.now();
        self.pending_since.get_or_insert(sent);
        self.send_request(Message::Refresh { token: self.lock.token, sent, report }, ctx);
    }

    /// Requests the state of the lock. Abandons any current lease or pending acquire request.
    pub fn watch<M: From<Message>, T: From<Timer>>(&mut self, ctx: &mut Context<'_, M, T>) {
        self.drop_lease();
        self.send_request(Message::Watch, ctx);
    }

    fn send_request<M: From<Message>, T: From<Timer>>(&self, message: Message, ctx: &mut Context<'_, M, T>) {
        self.services.iter().for_each(|service| ctx.send(*service, message.clone().into()));
        ctx.arm(Timer::Tick.into(), self.config.retry_interval());
    }

    /// Releases the lock.
    pub fn release<M: From<Message>, T>(&mut self, ctx: &mut Context<'_, M, T>) {
        let message = Message::Release { token: self.lock.token };
        self.services.iter().for_each(|service| ctx.send(*service, message.clone().into()));
        self.drop_lease();
        self.lock.holder = None;
    }

    /// Releases grants that did not reach a majority. The next request uses a new token.
    pub fn withdraw<M: From<Message>, T>(&mut self, ctx: &mut Context<'_, M, T>) {
        self.lock.token += 1;
        self.release(ctx);
    }

    /// Returns whether the caller should handle this message. Always true with one service. With several, counts the
    /// grants, and is true only for the grant that completes a majority.
    pub fn is_decided(&mut self, from: Peer, message: &Message) -> bool {
        if self.services.len() == 1 {
            return true;
        }
        let &Message::Granted { token, sent } = message else { return false };
        if (token, sent) > (self.votes.0, self.votes.1) {
            self.votes = (token, sent, BTreeSet::new());
        }
        let is_latest = (token, sent) == (self.votes.0, self.votes.1);
        is_latest && self.votes.2.insert(from) && self.votes.2.len() == self.services.len() / 2 + 1
    }

    /// Stops using the lease without notifying the service.
    pub fn drop_lease(&mut self) {
        (self.until, self.pending_since) = (None, None);
    }

    /// Handles a message from the lock service, and returns its effect on this client.
    pub fn on_message<M, T: From<Timer>>(
        &mut self,
        message: &Message,
        ctx: &mut Context<'_, M, T>,
    ) -> LeaseEvent {
        match *message {
            Message::Granted { token, sent } => {
                let extends = self.until.is_some() && token == self.lock.token;
                let gains =
                    self.until.is_none() && token > self.lock.token && self.pending_since == Some(sent);
                if !extends && !gains {
                    return LeaseEvent::Nothing;
                }
                let until = sent + SimDuration(self.config.ttl.0.saturating_sub(self.config.margin.0));
                self.lock = Lock { token, holder: Some(ctx.me()), ..self.lock };
                (self.until, self.pending_since) = (self.until.max(Some(until)), None);
                ctx.arm(Timer::Tick.into(), self.config.refresh);
                if gains { LeaseEvent::Gained } else { LeaseEvent::Nothing }
            }
            Message::State(lock) if lock.version() >= self.lock.version() => self.on_state(lock, ctx),
            _ => LeaseEvent::Nothing,
        }
    }

    fn on_state<M, T: From<Timer>>(&mut self, lock: Lock, ctx: &mut Context<'_, M, T>) -> LeaseEvent {
        assert!(lock.version() >= self.lock.version());
        let is_new = lock.version() > self.lock.version();
        self.lock = lock;
        if self.until.is_some() {
            if !is_new {
                return LeaseEvent::Nothing;
            }
            self.drop_lease();
            return LeaseEvent::Lost;
        }
        if is_new {
            self.pending_since = None;
        }
        let is_free = lock.is_free_for(ctx.me());
        // The service notifies watchers when the lock is free. Poll as well, in case that message is lost.
        ctx.arm(Timer::Tick.into(), if is_free { self.config.retry_interval() } else { self.config.refresh });
        if is_free && self.pending_since.is_none() { LeaseEvent::Free } else { LeaseEvent::Nothing }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Peer, SimDuration, Time};

    use super::{LeaseClient, LeaseConfig};
    use crate::kit::lease::{Lock, Message};

    #[test]
    fn a_majority_of_independent_services_decides_once() {
        let terms = LeaseConfig {
            ttl: SimDuration::secs(30),
            refresh: SimDuration::secs(10),
            margin: SimDuration::secs(1),
        };
        let mut claim = LeaseClient::with_quorum((0..5).map(Peer::node).collect(), terms, 0);
        let mut grants = |from: u32, token: u64, sent: u64| {
            let sent = Time::ZERO + SimDuration::secs(sent);
            claim.is_decided(Peer::node(from), &Message::Granted { token, sent })
        };
        // Lock server 1 sends a duplicate grant, and server 3 sends a stale one.
        let found = [(0, 2, 5), (1, 2, 5), (1, 2, 5), (3, 1, 4), (2, 2, 5), (4, 2, 5), (0, 2, 6)];
        let found = found.map(|(from, token, sent)| grants(from, token, sent));
        assert_eq!(found, [false, false, false, false, true, false, false]);
        assert!(!claim.is_decided(Peer::node(0), &Message::State(Lock::default())));
        assert!(
            LeaseClient::new(Peer::node(0), terms)
                .is_decided(Peer::node(0), &Message::State(Lock::default()))
        );
    }
}
