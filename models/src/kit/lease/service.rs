//! The lock service: one node that grants the lock and frees it when the lease expires.
//!
//! The service makes each state durable before it reports that state. Otherwise, after a restart, clients could know a
//! newer token than the service does, and would ignore the service forever. A restart renews the current lease for a
//! full time to live, as a new etcd leader does.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;

use sim_core::{Context, Node, Peer, Reply, Request, SyncId, SyncResult, Time};

use super::{GrantConfig, Lock, Message, Rule, Timer, Token};
use crate::kit::wal::Journal;
use crate::kit::wal::codec::{Reader, Writer};

/// The lock service, for a model with messages `M` and timers `T`. It redirects client requests to the lock holder, or
/// to node 0 if there is none.
pub struct Service<M, T> {
    grants: GrantConfig,
    lock: Lock,
    /// Expiry of the lease on the wall clock.
    until: Time,
    /// The on-disk log, with the replies that wait for it to be durable.
    journal: Journal<(Peer, Message)>,
    watchers: BTreeSet<Peer>,
    model: PhantomData<fn() -> (M, T)>,
}

impl<M, T> Service<M, T> {
    /// Returns the current state of the lock.
    #[must_use]
    pub fn lock(&self) -> Lock {
        self.lock
    }
}

/// Decodes the lock from a disk record, or returns `None` for any other record.
pub(crate) fn decode_lock(record: &[u8]) -> Option<Lock> {
    let mut reader = Reader(record);
    let (token, holder) = (reader.number()?, reader.number()?);
    let holder = holder.checked_sub(1).and_then(|index| u32::try_from(index).ok()).map(Peer::node);
    reader.is_empty().then_some(Lock { token, holder, report: 0 })
}

impl<M, T> Node for Service<M, T>
where
    M: Clone + Debug + Hash + From<Message>,
    Message: TryFrom<M>,
    T: Copy + Eq + Debug + Hash + From<Timer>,
{
    type Config = GrantConfig;
    type Message = M;
    type Timer = T;

    fn boot(grants: &GrantConfig, ctx: &mut Context<'_, M, T>) -> Service<M, T> {
        let mut lock = Lock::default();
        let journal = Journal::open(ctx, |record| lock = decode_lock(record).unwrap_or(lock));
        if lock.holder.is_some() {
            ctx.arm(Timer::Expiry.into(), grants.ttl);
        }
        let until = ctx.wall() + grants.ttl;
        Service { grants: *grants, lock, until, journal, watchers: BTreeSet::new(), model: PhantomData }
    }

    fn on_message(&mut self, from: Peer, message: M, ctx: &mut Context<'_, M, T>) {
        let Ok(message) = Message::try_from(message) else { return };
        let rule = self.grants.rule;
        if rule == Rule::Independent && self.lock.holder.is_some() && ctx.wall() >= self.until {
            self.on_timer(Timer::Expiry.into(), ctx);
        }
        match message {
            Message::Acquire { after, sent } if self.allows(from, after) => {
                // An independent server derives the token from the requester's token, instead of counting grants
                // itself.
                let latest = if rule == Rule::Independent { after } else { self.lock.token };
                self.lock = Lock { token: latest + 1, holder: Some(from), ..self.lock };
                self.persist(ctx);
                self.grant(from, sent, ctx);
            }
            Message::Refresh { token, sent, report } if self.is_held_by(from, token) => {
                self.lock.report = report;
                self.grant(from, sent, ctx);
            }
            Message::Refresh { token, sent, .. } if rule == Rule::Put => {
                self.journal.wait((from, Message::Granted { token, sent }), ctx);
                self.send_released(ctx);
            }
            Message::Release { token } if self.is_held_by(from, token) => self.free_lock(ctx),
            Message::Acquire { .. } | Message::Refresh { .. } | Message::Watch => {
                if rule != Rule::Independent {
                    self.watchers.insert(from);
                }
                self.journal.wait((from, Message::State(self.lock)), ctx);
                self.send_released(ctx);
            }
            Message::Release { .. } | Message::Granted { .. } | Message::State(_) => {}
        }
    }

    fn on_timer(&mut self, _: T, ctx: &mut Context<'_, M, T>) {
        ctx.mark("lease expired");
        self.free_lock(ctx);
    }

    fn on_request(&mut self, request: Request, ctx: &mut Context<'_, M, T>) {
        ctx.reply(request.id, Reply::Redirect(self.lock.holder.or(Some(Peer::node(0)))));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Context<'_, M, T>) {
        if self.journal.synced(sync, result, ctx) {
            self.send_released(ctx);
        }
    }
}

impl<M: From<Message>, T: From<Timer>> Service<M, T> {
    fn allows(&self, node: Peer, after: Token) -> bool {
        match self.grants.rule {
            Rule::Compare => self.lock.is_free_for(node) && after == self.lock.token,
            // Reject even the current holder: otherwise a delayed request could overwrite a newer grant.
            Rule::Independent => self.lock.holder.is_none(),
            Rule::Put => true,
        }
    }

    fn is_held_by(&self, node: Peer, token: u64) -> bool {
        self.lock.holder == Some(node) && self.lock.token == token
    }

    fn persist(&mut self, ctx: &mut Context<'_, M, T>) {
        let Lock { token, holder, .. } = self.lock;
        self.journal.append(ctx, |out| {
            let mut writer = Writer(out);
            writer.number(token);
            writer.number(holder.map_or(0, |holder| holder.index() as u64 + 1));
        });
    }

    /// Restarts the lease's time to live, and sends `Granted` once the grant is durable.
    fn grant(&mut self, holder: Peer, sent: Time, ctx: &mut Context<'_, M, T>) {
        assert_eq!(self.lock.holder, Some(holder));
        ctx.arm(Timer::Expiry.into(), self.grants.ttl);
        self.until = ctx.wall() + self.grants.ttl;
        self.journal.wait((holder, Message::Granted { token: self.lock.token, sent }), ctx);
        self.send_released(ctx);
    }

    fn send_released(&mut self, ctx: &mut Context<'_, M, T>) {
        while let Some((to, message)) = self.journal.released() {
            ctx.send(to, message.into());
        }
    }

    fn free_lock(&mut self, ctx: &mut Context<'_, M, T>) {
        ctx.disarm(Timer::Expiry.into());
        self.lock.holder = None;
        self.persist(ctx);
        for watcher in &self.watchers {
            self.journal.wait((*watcher, Message::State(self.lock)), ctx);
        }
        self.send_released(ctx);
    }
}
