//! The lock from the point of view of a node that wants it, or has it.
//!
//! A lease counts from the moment at which the node asked for it, on the node's own clock. The service counts from the
//! moment at which the question arrived, so the holder's lease ends first.
//!
//! With several independent services, a node has the lock once a majority of them have granted it: Redlock, by Redis's
//! documentation on distributed locks. They tell nobody of each other's grants, so such a node asks again and again.

use sim_core::node::Context;
use sim_core::peer::Peer;
use sim_core::sorted::SortedSet;
use sim_core::time::{Span, Time};

use super::{Lock, Message, Timer, Token};

/// Lengths that both sides agree on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Terms {
    /// Time to live of a lease.
    pub ttl: Span,
    /// Interval between two refreshes. A question without an answer is repeated after a tenth of it.
    pub refresh: Span,
    /// End of the lease that its holder does not use, for clocks that run at different rates.
    pub margin: Span,
}

impl Terms {
    /// Time after which a question without an answer is repeated.
    fn again(&self) -> Span {
        Span(self.refresh.0 / 10)
    }
}

/// What a message of the service changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum News {
    /// Nothing that matters to this node.
    Nothing,
    /// The node holds the lock from now on.
    Gained,
    /// The node held the lock, and does no more.
    Lost,
    /// The node may ask for the lock.
    Free,
}

/// The state of a node's claim to the lock.
#[derive(Clone, Debug)]
pub struct Claim {
    services: Vec<Peer>,
    /// Services that have granted what the node asked for last, with that grant's number and time.
    votes: (Token, Time, SortedSet<Peer>),
    terms: Terms,
    lock: Lock,
    /// End of its lease, on its own clock, while it holds the lock.
    until: Option<Time>,
    /// Time of the first question without an answer.
    asked: Option<Time>,
}

impl Claim {
    /// No claim yet.
    #[must_use]
    pub fn new(service: Peer, terms: Terms) -> Claim {
        Claim::among(vec![service], terms, 0)
    }

    /// No claim yet, to a lock that a majority of these services grant. The first grant follows the token.
    #[must_use]
    pub fn among(services: Vec<Peer>, terms: Terms, token: Token) -> Claim {
        let lock = Lock { token, ..Lock::default() };
        let votes = (0, Time::ZERO, SortedSet::new());
        Claim { services, votes, terms, lock, until: None, asked: None }
    }

    /// The lock, as far as this node knows.
    #[must_use]
    pub fn lock(&self) -> Lock {
        self.lock
    }

    /// Token of the latest grant that it knows.
    #[must_use]
    pub fn token(&self) -> Token {
        self.lock.token
    }

    /// Takes over what others decided about the lock.
    pub fn adopt(&mut self, lock: Lock) {
        self.lock = lock;
    }

    /// Whether it has the lock as far as it knows, whatever the time.
    #[must_use]
    pub fn is_holder(&self) -> bool {
        self.until.is_some()
    }

    /// Whether it has the lock, and the lease has not ended by its own clock.
    #[must_use]
    pub fn is_held(&self, now: Time) -> bool {
        self.until.is_some_and(|until| now < until)
    }

    /// End of its lease, on its own clock.
    #[must_use]
    pub fn until(&self) -> Option<Time> {
        self.until
    }

    /// Whether it waits for an answer.
    #[must_use]
    pub fn is_asking(&self) -> bool {
        self.asked.is_some()
    }

    /// Time since its first question without an answer.
    #[must_use]
    pub fn silence(&self, now: Time) -> Span {
        self.asked.map_or(Span::ZERO, |asked| now.since(asked))
    }

    /// Asks for the lock.
    pub fn acquire<M: From<Message>, T: From<Timer>>(&mut self, ctx: &mut Context<'_, M, T>) {
        let sent = ctx.now();
        self.asked = Some(sent);
        self.ask(Message::Acquire { after: self.lock.token, sent }, ctx);
    }

    /// Refreshes the lease, and leaves a number with the service.
    pub fn refresh<M: From<Message>, T: From<Timer>>(&mut self, report: u64, ctx: &mut Context<'_, M, T>) {
        let sent = ctx.now();
        self.asked.get_or_insert(sent);
        self.ask(Message::Refresh { token: self.lock.token, sent, report }, ctx);
    }

    /// Asks for the state of the lock. A question for the lock itself is taken to be lost.
    pub fn watch<M: From<Message>, T: From<Timer>>(&mut self, ctx: &mut Context<'_, M, T>) {
        self.drop_lease();
        self.ask(Message::Watch, ctx);
    }

    fn ask<M: From<Message>, T: From<Timer>>(&self, message: Message, ctx: &mut Context<'_, M, T>) {
        self.services.iter().for_each(|service| ctx.send(*service, message.clone().into()));
        ctx.arm(Timer::Tick.into(), self.terms.again());
    }

    /// Gives the lock back.
    pub fn release<M: From<Message>, T>(&mut self, ctx: &mut Context<'_, M, T>) {
        let message = Message::Release { token: self.lock.token };
        self.services.iter().for_each(|service| ctx.send(*service, message.clone().into()));
        self.drop_lease();
        self.lock.holder = None;
    }

    /// Gives back what a minority of the services has granted. The next question has another number.
    pub fn withdraw<M: From<Message>, T>(&mut self, ctx: &mut Context<'_, M, T>) {
        self.lock.token += 1;
        self.release(ctx);
    }

    /// Whether a message counts. Of several services, only the grant that completes a majority does.
    pub fn is_decided(&mut self, from: Peer, message: &Message) -> bool {
        if self.services.len() == 1 {
            return true;
        }
        let &Message::Granted { token, sent } = message else { return false };
        if (token, sent) > (self.votes.0, self.votes.1) {
            self.votes = (token, sent, SortedSet::new());
        }
        let is_latest = (token, sent) == (self.votes.0, self.votes.1);
        is_latest && self.votes.2.insert(from) && self.votes.2.len() == self.services.len() / 2 + 1
    }

    /// Uses the lease no more, without a word to the service.
    pub fn drop_lease(&mut self) {
        (self.until, self.asked) = (None, None);
    }

    /// Takes in a message of the service.
    pub fn hear<M, T: From<Timer>>(&mut self, message: &Message, ctx: &mut Context<'_, M, T>) -> News {
        match *message {
            Message::Granted { token, sent } => {
                let extends = self.until.is_some() && token == self.lock.token;
                let gains = self.until.is_none() && token > self.lock.token && self.asked == Some(sent);
                if !extends && !gains {
                    return News::Nothing;
                }
                let until = sent + Span(self.terms.ttl.0.saturating_sub(self.terms.margin.0));
                self.lock = Lock { token, holder: Some(ctx.me()), ..self.lock };
                (self.until, self.asked) = (self.until.max(Some(until)), None);
                ctx.arm(Timer::Tick.into(), self.terms.refresh);
                if gains { News::Gained } else { News::Nothing }
            }
            Message::State(lock) if lock.age() >= self.lock.age() => self.learn(lock, ctx),
            _ => News::Nothing,
        }
    }

    fn learn<M, T: From<Timer>>(&mut self, lock: Lock, ctx: &mut Context<'_, M, T>) -> News {
        assert!(lock.age() >= self.lock.age());
        let is_new = lock.age() > self.lock.age();
        self.lock = lock;
        if self.until.is_some() {
            if !is_new {
                return News::Nothing;
            }
            self.drop_lease();
            return News::Lost;
        }
        if is_new {
            self.asked = None;
        }
        let is_free = lock.is_free_for(ctx.me());
        // The service tells its watchers when the lock is free. The next question is in case that message is lost.
        ctx.arm(Timer::Tick.into(), if is_free { self.terms.again() } else { self.terms.refresh });
        if is_free && self.asked.is_none() { News::Free } else { News::Nothing }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::peer::Peer;
    use sim_core::time::{Span, Time};

    use super::{Claim, Terms};
    use crate::lease::{Lock, Message};

    #[test]
    fn a_majority_of_independent_services_decides_once() {
        let terms = Terms { ttl: Span::secs(30), refresh: Span::secs(10), margin: Span::secs(1) };
        let mut claim = Claim::among((0..5).map(Peer::node).collect(), terms, 0);
        let mut grants = |from: u32, token: u64, sent: u64| {
            let sent = Time::ZERO + Span::secs(sent);
            claim.is_decided(Peer::node(from), &Message::Granted { token, sent })
        };
        // The service 1 repeats itself, and the service 3 is late with an earlier grant.
        let found = [(0, 2, 5), (1, 2, 5), (1, 2, 5), (3, 1, 4), (2, 2, 5), (4, 2, 5), (0, 2, 6)];
        let found = found.map(|(from, token, sent)| grants(from, token, sent));
        assert_eq!(found, [false, false, false, false, true, false, false]);
        assert!(!claim.is_decided(Peer::node(0), &Message::State(Lock::default())));
        assert!(Claim::new(Peer::node(0), terms).is_decided(Peer::node(0), &Message::State(Lock::default())));
    }
}
