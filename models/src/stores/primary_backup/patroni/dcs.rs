//! The distributed configuration store (DCS): one node that stands for an etcd cluster and holds Patroni's keys.
//!
//! As with etcd's v2 API, a key expires at a time on the wall clock, so a restart of the DCS does not renew it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{Disk, Node, Peer, Reply, Request, SimDuration, SyncId, SyncResult, Time};

use super::Ctx;
use super::message::{CallId, DcsRequest, Message, Timer};
use crate::kit::lease::Lock;
use crate::kit::wal::codec::{Reader, Writer};
use crate::kit::wal::{Journal, peek};

/// Interval at which etcd deletes expired keys.
const EXPIRY_INTERVAL: SimDuration = SimDuration::ms(500);

/// The keys of one Patroni cluster.
#[derive(Clone, Debug, Default, PartialEq, Hash)]
pub struct Keys {
    pub(super) leader: Option<Peer>,
    leader_until: Time,
    /// Number of changes of the leader key.
    pub(super) revision: u64,
    /// Number of the latest promotion, which is the epoch of its log entries.
    pub(super) epoch: u64,
    /// The log position that a leader last stored.
    pub(super) position: u64,
    /// The sync key: the primary that wrote it, and then its synchronous standbys.
    pub(super) sync: Vec<Peer>,
    pub(super) sync_version: u64,
    /// The failsafe key: all members at the leader's last refresh.
    pub(super) failsafe: Vec<Peer>,
    /// Each member key's expiry, and whether the member may be a synchronous standby.
    pub(super) members: BTreeMap<Peer, (Time, bool)>,
}

impl Keys {
    pub(super) fn standbys(&self) -> &[Peer] {
        self.sync.get(1..).unwrap_or_default()
    }

    pub(super) fn lock(&self) -> Lock {
        Lock { token: self.epoch, holder: self.leader, report: self.position }
    }

    /// Returns the keys on a disk, or `None` if it has none, as with a database's disk.
    pub(super) fn on_disk(disk: &Disk) -> Option<Keys> {
        let mut keys = None;
        peek(disk, |record| keys = Keys::read(record));
        keys
    }

    /// Encodes a record. It starts with 0, unlike a log entry, which starts with its index.
    fn write(&self, out: &mut Vec<u8>) {
        let number = |peer: &Peer| peer.index() as u64;
        let mut numbers =
            vec![0, self.leader_until.0, self.revision, self.epoch, self.position, self.sync_version];
        for list in [self.leader.as_slice(), &self.sync, &self.failsafe] {
            numbers.push(list.len() as u64);
            numbers.extend(list.iter().map(number));
        }
        for (member, (until, flag)) in &self.members {
            numbers.extend([number(member), until.0, u64::from(*flag)]);
        }
        let mut writer = Writer(out);
        numbers.into_iter().for_each(|number| writer.number(number));
    }

    fn read(record: &[u8]) -> Option<Keys> {
        let peer = |reader: &mut Reader<'_>| Some(Peer::node(reader.number()?.try_into().ok()?));
        let list =
            |reader: &mut Reader<'_>| (0..reader.count()?).map(|_| peer(reader)).collect::<Option<Vec<_>>>();
        let reader = &mut Reader(record.strip_prefix(&[0])?);
        let mut keys = Keys {
            leader_until: Time(reader.number()?),
            revision: reader.number()?,
            epoch: reader.number()?,
            position: reader.number()?,
            sync_version: reader.number()?,
            leader: list(reader)?.pop(),
            sync: list(reader)?,
            failsafe: list(reader)?,
            members: BTreeMap::new(),
        };
        while !reader.is_empty() {
            keys.members.insert(peer(reader)?, (Time(reader.number()?), reader.number()? == 1));
        }
        Some(keys)
    }

    /// Applies a member's request. A key that it writes expires at `until`.
    fn apply(&mut self, from: Peer, request: DcsRequest, until: Time) {
        let is_leader = self.leader == Some(from);
        match request {
            DcsRequest::Claim { epoch, is_primary, position } if is_leader || self.leader.is_none() => {
                if !is_primary || epoch != self.epoch {
                    self.epoch = self.epoch.max(epoch) + 1;
                }
                if is_leader {
                    self.position = position;
                    self.failsafe = self.members.keys().copied().filter(|member| *member != from).collect();
                    self.failsafe.push(from);
                }
                (self.leader, self.leader_until, self.revision) = (Some(from), until, self.revision + 1);
            }
            DcsRequest::Release { position } if is_leader => {
                self.position = self.position.max(position);
                (self.leader, self.revision) = (None, self.revision + 1);
            }
            DcsRequest::Sync { version, standbys } if version == self.sync_version => {
                (self.sync, self.sync_version) = ([vec![from], standbys].concat(), version + 1);
            }
            DcsRequest::Touch { may_be_synchronous } => {
                self.members.insert(from, (until, may_be_synchronous));
            }
            _ => {}
        }
    }
}

/// The sender of a request, and the request's identifier.
type Caller = (Peer, CallId);

/// The DCS node.
#[derive(Debug)]
pub struct Dcs {
    ttl: SimDuration,
    /// The keys with all writes, durable or not.
    keys: Arc<Keys>,
    /// The durable keys. Reads and watches see these, and do not wait for the disk.
    pub(super) visible: Arc<Keys>,
    /// The on-disk log, with the writes that wait for it: their results, and the requests to answer.
    journal: Journal<(Arc<Keys>, Option<Caller>)>,
    watchers: BTreeSet<Peer>,
}

impl Node for Dcs {
    type Config = SimDuration;
    type Message = Message;
    type Timer = Timer;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(ttl: &SimDuration, ctx: &mut Ctx<'_>) -> Dcs {
        let mut keys = None;
        let journal = Journal::open(ctx, |record| keys = Keys::read(record));
        ctx.arm(Timer::Expiry, EXPIRY_INTERVAL);
        let keys = Arc::new(keys.unwrap_or_default());
        Dcs { ttl: *ttl, visible: keys.clone(), keys, journal, watchers: BTreeSet::new() }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Dcs(id, _) if ctx.fails() => ctx.send(from, Message::DcsReply(id, None)),
            Message::Dcs(id, DcsRequest::Read) => {
                ctx.send(from, Message::DcsReply(id, Some(self.visible.clone())))
            }
            Message::Dcs(id, request) => {
                ctx.send(from, Message::Accepted(id));
                let mut keys = Keys::clone(&self.keys);
                keys.apply(from, request, ctx.wall() + self.ttl);
                self.store(keys, Some((from, id)), ctx);
            }
            Message::Watch(revision) if revision < self.visible.revision => {
                ctx.send(from, Message::Changed(self.visible.revision));
            }
            Message::Watch(_) => drop(self.watchers.insert(from)),
            _ => {}
        }
    }

    fn on_timer(&mut self, _: Timer, ctx: &mut Ctx<'_>) {
        ctx.arm(Timer::Expiry, EXPIRY_INTERVAL);
        let (mut keys, now) = (Keys::clone(&self.keys), ctx.wall());
        keys.members.retain(|_, (until, _)| now < *until);
        if keys.leader.is_some() && now >= keys.leader_until {
            ctx.mark("leader key expired");
            (keys.leader, keys.revision) = (None, keys.revision + 1);
        }
        if keys != *self.keys {
            self.store(keys, None, ctx);
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        ctx.reply(request.id, Reply::Redirect(self.keys.leader.or(Some(Peer::node(0)))));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            self.publish(ctx);
        }
    }

    fn reply_while_paused(message: &Message) -> Option<Message> {
        if let Message::Dcs(id, _) = message { Some(Message::Accepted(*id)) } else { None }
    }
}

impl Dcs {
    fn store(&mut self, keys: Keys, caller: Option<Caller>, ctx: &mut Ctx<'_>) {
        self.journal.append(ctx, |out| keys.write(out));
        self.keys = Arc::new(keys);
        self.journal.wait((self.keys.clone(), caller), ctx);
    }

    /// Makes the durable writes visible, answers their requests, and notifies the watchers of the leader key.
    fn publish(&mut self, ctx: &mut Ctx<'_>) {
        while let Some((keys, caller)) = self.journal.released() {
            if keys.revision != self.visible.revision {
                for watcher in std::mem::take(&mut self.watchers) {
                    ctx.send(watcher, Message::Changed(keys.revision));
                }
            }
            if let Some((member, id)) = caller {
                ctx.send(member, Message::DcsReply(id, Some(keys.clone())));
            }
            self.visible = keys;
        }
    }
}
