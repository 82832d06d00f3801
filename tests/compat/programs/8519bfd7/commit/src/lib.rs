//! Two-phase commit. The coordinator (n0) asks all other nodes to prepare a write. It commits if all vote yes, and logs
//! its decision before announcing it. A participant that receives no decision queries the coordinator.

mod atomicity;
mod judges;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// Two-phase commit between a coordinator and all other nodes.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Commit {
    /// Timeout after which the coordinator aborts and an in-doubt participant queries the coordinator.
    pub timeout: SimDuration,
    /// Deliberate bug: the coordinator announces its decision before it is on disk. Default: false.
    #[serde(default)]
    pub early_announcement: bool,
}

const COORDINATOR: Peer = Peer::node(0);
/// The coordinator's file of committed transactions, 8 bytes each.
const LOG: u32 = 0;

pub type Txn = u64;

#[derive(Clone, Debug, Hash)]
pub enum Message {
    Prepare(Txn, Option<Key>),
    Vote(Txn, bool),
    Decide(Txn, bool),
    Ask(Txn),
}

/// The coordinator's state for an undecided transaction.
struct Open {
    request: RequestId,
    votes: BTreeSet<Peer>,
    /// The sync that makes the decision durable.
    sync: Option<SyncId>,
}

pub struct Site {
    settings: (u32, Commit),
    open: BTreeMap<Txn, Open>,
    committed: BTreeSet<Txn>,
    /// The key that each prepared transaction has locked on this participant.
    prepared: BTreeMap<Txn, Option<Key>>,
    /// The last decision applied on this node: the transaction and whether it committed.
    pub decided: Option<(Txn, bool)>,
}

type Ctx<'a> = Context<'a, Message, Txn>;

impl Node for Site {
    type Config = (u32, Commit);
    type Message = Message;
    type Timer = Txn;

    fn boot(settings: &(u32, Commit), ctx: &mut Ctx<'_>) -> Site {
        if ctx.me() == COORDINATOR {
            ctx.status("coordinator", 0);
        }
        let number = |bytes: &[u8]| Txn::from_le_bytes(std::array::from_fn(|i| bytes[i]));
        let committed = ctx.read(LOG).chunks_exact(8).map(number).collect();
        Site {
            settings: settings.clone(),
            open: BTreeMap::new(),
            committed,
            prepared: BTreeMap::new(),
            decided: None,
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let txn = ctx.now().0;
        self.announce(Message::Prepare(txn, request.operation.key), ctx);
        ctx.arm(txn, self.settings.1.timeout);
        self.open.insert(txn, Open { request: request.id, votes: BTreeSet::new(), sync: None });
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Prepare(txn, key) => {
                let is_free = self.prepared.values().all(|held| *held != key);
                if is_free {
                    self.prepared.insert(txn, key);
                    ctx.arm(txn, self.settings.1.timeout);
                }
                ctx.send(from, Message::Vote(txn, is_free));
            }
            Message::Vote(txn, false) => self.abort(txn, ctx),
            Message::Vote(txn, true) => {
                let Some(open) = self.open.get_mut(&txn) else { return };
                open.votes.insert(from);
                if open.votes.len() as u32 == self.settings.0 - 1 {
                    ctx.append(LOG, &txn.to_le_bytes());
                    open.sync = Some(ctx.sync());
                    if self.settings.1.early_announcement {
                        self.commit(txn, ctx);
                    }
                }
            }
            Message::Decide(txn, commit) => {
                if self.prepared.remove(&txn).is_some() {
                    self.decided = Some((txn, commit));
                    ctx.measure("decided_after_ns", (ctx.now().0 - txn) as i64);
                }
            }
            Message::Ask(txn) if !self.open.contains_key(&txn) => {
                ctx.send(from, Message::Decide(txn, self.committed.contains(&txn)));
            }
            Message::Ask(_) => {}
        }
    }

    fn on_timer(&mut self, txn: Txn, ctx: &mut Ctx<'_>) {
        if self.prepared.contains_key(&txn) {
            ctx.mark("in doubt");
            ctx.send(COORDINATOR, Message::Ask(txn));
            ctx.arm(txn, self.settings.1.timeout);
        } else if self.open.get(&txn).is_some_and(|open| open.sync.is_none()) {
            self.abort(txn, ctx);
        }
    }

    fn on_synced(&mut self, sync: SyncId, _: SyncResult, ctx: &mut Ctx<'_>) {
        let done = |open: &Open| open.sync.is_some_and(|own| own <= sync);
        let durable: Vec<Txn> =
            self.open.iter().filter(|(_, open)| done(open)).map(|(txn, _)| *txn).collect();
        durable.into_iter().for_each(|txn| self.commit(txn, ctx));
    }
}

impl Site {
    fn commit(&mut self, txn: Txn, ctx: &mut Ctx<'_>) {
        let Some(open) = self.open.remove(&txn) else { return };
        self.committed.insert(txn);
        self.announce(Message::Decide(txn, true), ctx);
        ctx.reply(open.request, Reply::done());
    }

    fn abort(&mut self, txn: Txn, ctx: &mut Ctx<'_>) {
        let Some(open) = self.open.remove(&txn) else { return };
        self.announce(Message::Decide(txn, false), ctx);
        ctx.reply(open.request, Reply::Failed(Reason::Aborted));
    }

    fn announce(&self, message: Message, ctx: &mut Ctx<'_>) {
        (1..self.settings.0).for_each(|node| ctx.send(Peer::node(node), message.clone()));
    }
}

impl Model for Commit {
    type Node = Site;
    type Invariants = atomicity::Atomicity;

    const NAME: &'static str = "Commit";
    const SUMMARY: &'static str = "two-phase commit between a coordinator and all other nodes";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<(u32, Commit)>> {
        cluster.alike((cluster.nodes, self.clone()))
    }

    fn extend() {
        squall::add!(judges::Decided, judges::Aborts);
    }
}
