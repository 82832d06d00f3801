//! The Raft server: its state (figure 2), its boot, and the dispatch of messages and timers.
//!
//! The handlers are in `election`, `replication` (leader side), `follower` (follower side and applying entries),
//! `read`, `snapshot`, `membership::reconfigure` and `election::transfer`.

use std::cell::RefMut;
use std::collections::VecDeque;
use std::sync::Arc;

use sim_core::{
    Context, FileId, Node, Peer, Reply, Request, RequestId, SimDuration, SyncId, SyncResult, Time,
};

use super::config::{Raft, Reads};
use super::follower::BufferedAppend;
use super::lazy_apply::LazyState;
use super::log::Log;
use super::log::entry::{Entry, Index, Payload, Term};
use super::membership::Membership;
use super::message::{Message, Timer};
use super::progress::LeaderState;
use super::read::FollowerReads;
use super::snapshot::{IncomingSnapshot, Snapshot};
use super::storage::{Deferred, FILES, Restored, Storage};
use crate::interface::facts::{Refusal, RefusalReason};
use crate::kit::wal::Recovery;
use crate::kit::{Command, KvStore};

/// Configuration shared by all servers of a cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct RaftConfig {
    /// Raft settings from the scenario.
    pub raft: Raft,
    /// The nodes of the cluster by index. The initial voters come first.
    pub members: Vec<Peer>,
}

/// A server's current role (§5.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Follows a leader, or waits for one to be elected.
    Follower,
    /// Runs a pre-vote to check whether it could win an election (dissertation §9.6).
    PreCandidate,
    /// Requests votes to become leader.
    Candidate,
    /// Accepts client requests and replicates the log.
    Leader,
}

/// One Raft server.
#[derive(Debug)]
pub struct RaftNode {
    pub(super) shared: Arc<RaftConfig>,
    pub(super) me: Peer,
    pub(super) term: Term,
    pub(super) vote: Option<Peer>,
    pub(super) role: Role,
    /// The leader of this term, once it is known.
    pub(super) leader: Option<Peer>,
    pub(super) log: Log,
    pub(super) storage: Storage,
    pub(super) snapshot: Option<Arc<Snapshot>>,
    pub(super) incoming: Option<IncomingSnapshot>,
    pub(super) commit: Index,
    pub(super) applied: Index,
    pub(super) state: LazyState,
    /// Pairs of log index and membership. The first is the membership in effect at the start of the log, and the rest
    /// are the log's membership entries.
    pub(super) memberships: Vec<(Index, Arc<Membership>)>,
    /// Time at which the election timeout expires.
    pub(super) election_deadline: Time,
    /// Time at which the armed election timer fires; never later than `election_deadline`.
    pub(super) election_timer_at: Option<Time>,
    /// Time of the last message from a valid leader.
    pub(super) leader_contact: Option<Time>,
    pub(super) booted: Time,
    pub(super) votes: Vec<Peer>,
    pub(super) leading: Option<Box<LeaderState>>,
    /// Client requests that are in the log and await a reply, in index order.
    pub(super) pending: VecDeque<(Index, Term, RequestId)>,
    /// Client requests whose entries were removed from this server's log, but may still be committed because other
    /// servers have them.
    pub(super) orphans: VecDeque<(Index, Term, RequestId)>,
    pub(super) follower_reads: FollowerReads,
    /// Whether an append from the current term's leader has passed the check against this server's log.
    pub(super) matched_leader: bool,
    /// Appends of the current term that arrived out of order.
    pub(super) buffered_appends: Vec<BufferedAppend>,
    pub(super) scratch: Vec<Index>,
    /// The latest refused message. Only the player reads it.
    pub(super) refusal: Option<Refusal>,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for RaftNode {
    type Config = Arc<RaftConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = &[
        "pre-vote",
        "vote",
        "pre-vote reply",
        "vote reply",
        "heartbeat",
        "append",
        "append reply",
        "snapshot",
        "snapshot reply",
        "timeout now",
        "read index",
        "read index reply",
    ];

    fn boot(config: &Arc<RaftConfig>, ctx: &mut Ctx<'_>) -> RaftNode {
        RaftNode::boot_in(FILES, config, ctx)
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Vote { term, last_index, last_term, pre: true, .. } => {
                self.on_pre_vote(from, term, (last_term, last_index), ctx);
            }
            Message::Vote { term, last_index, last_term, transfer, .. } => {
                self.on_vote(from, term, (last_term, last_index), transfer, ctx);
            }
            Message::VoteReply { term, granted, pre } => self.on_vote_reply(from, term, granted, pre, ctx),
            Message::Append { term, previous_index, previous_term, commit, round, entries } => {
                if self.accept_leader(from, term, ctx) {
                    let previous = (previous_index, previous_term);
                    self.on_append(from, previous, entries, commit, round, ctx);
                } else if term < self.term {
                    // This append is from an old term, but its sender may be leader again by now. Send no conflict hint
                    // and no round number, which the sender could mistake for a reply in its new term.
                    self.refusal = Some(Refusal::new(from, term, RefusalReason::OldTerm));
                    let (term, conflict_term, conflict_index) = (self.term, 0, Index::MAX);
                    let refusal =
                        Message::Refused { term, previous_index, conflict_term, conflict_index, round: 0 };
                    self.defer(Deferred::Send(from, Box::new(refusal)), ctx);
                }
            }
            Message::Snapshot(chunk) => {
                if self.accept_leader(from, chunk.term, ctx) {
                    self.on_chunk(from, &chunk, ctx);
                } else if chunk.term < self.term {
                    let (term, index) = (self.term, chunk.position.index);
                    let reply = Message::SnapshotReply { term, index, received: 0, installed: false };
                    self.defer(Deferred::Send(from, Box::new(reply)), ctx);
                }
            }
            Message::Accepted { term, matched, round } => {
                if self.check_leader_term(term, ctx) {
                    self.on_accepted(from, matched, round, ctx);
                }
            }
            Message::Refused { term, previous_index, conflict_term, conflict_index, round } => {
                if self.check_leader_term(term, ctx) {
                    self.on_refused(from, previous_index, (conflict_index, conflict_term), round, ctx);
                }
            }
            Message::SnapshotReply { term, index, received, installed } => {
                if self.check_leader_term(term, ctx) {
                    self.on_snapshot_reply(from, index, received, installed, ctx);
                }
            }
            Message::TimeoutNow { term } => self.on_timeout_now(from, term, ctx),
            Message::ReadIndex { number } => self.on_read_index(from, number, ctx),
            Message::ReadIndexReply { number, index } => self.on_read_index_reply(number, index, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Election => self.on_election_timer(ctx),
            Timer::Heartbeat => self.on_heartbeat_timer(ctx),
            Timer::Gather => {
                if let Some(leading) = self.leading.as_mut() {
                    leading.batching = false;
                    self.broadcast_append(ctx);
                }
            }
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if !KvStore::offers(&request.operation.call) {
            return ctx.reply(request.id, Reply::Rejected);
        }
        if request.operation.call.is_read_only() && self.shared.raft.reads != Reads::Log {
            self.on_read(request, ctx);
        } else {
            self.on_write(request, ctx);
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if !self.storage.synced(sync, result, ctx) {
            return ctx.halt("disk failed");
        }
        while let Some(deferred) = self.storage.released() {
            self.run_deferred(deferred, ctx);
        }
        if self.leading.is_some() {
            self.advance_commit(ctx);
        }
    }

    #[inline(always)]
    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    /// Orders logs as elections do: by last term, then by last index.
    fn progress(&self) -> u64 {
        let last = self.log().last();
        last.term << 40 | last.index
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }
}

impl RaftNode {
    /// Boots the server from the log in `files`.
    pub(super) fn boot_in(files: [FileId; 2], config: &Arc<RaftConfig>, ctx: &mut Ctx<'_>) -> RaftNode {
        let (storage, restored) = Storage::open(files, &config.raft, ctx);
        let mut node = RaftNode::fresh(config, storage, ctx);
        match restored.recovery {
            Some(Recovery::Refused) => {
                ctx.halt("log refused");
                return node;
            }
            Some(Recovery::Repaired(_)) => ctx.mark("log repaired"),
            _ => {}
        }
        let first = restored.recovery.is_none_or(|recovery| recovery == Recovery::Fresh);
        if !node.restore(restored) {
            ctx.halt("snapshot unreadable");
            return node;
        }
        if first {
            node.preload(ctx);
        }
        ctx.status("follower", node.term);
        node.reset_election_timeout(ctx);
        if first && node.is_initial_leader() {
            node.set_election_deadline(SimDuration::ZERO, ctx);
        }
        node
    }

    fn fresh(config: &Arc<RaftConfig>, storage: Storage, ctx: &mut Ctx<'_>) -> RaftNode {
        let (me, now) = (ctx.me(), ctx.now());
        let voters = config.raft.voters.map_or(config.members.len(), |voters| voters as usize);
        let first = Membership::of(config.members[..voters].to_vec());
        RaftNode {
            shared: config.clone(),
            me,
            term: 0,
            vote: None,
            role: Role::Follower,
            leader: None,
            log: Log::default(),
            storage,
            snapshot: None,
            incoming: None,
            commit: 0,
            applied: 0,
            state: LazyState::new(KvStore::new(config.raft.sessions), 0),
            memberships: vec![(0, Arc::new(first))],
            election_deadline: Time::ZERO,
            election_timer_at: None,
            // Before a restart, this server may have promised not to vote during the leader's lease. It therefore
            // refuses votes for one minimum election timeout.
            leader_contact: matches!(config.raft.reads, Reads::Lease { .. }).then_some(now),
            booted: now,
            votes: Vec::new(),
            leading: None,
            pending: VecDeque::new(),
            orphans: VecDeque::new(),
            follower_reads: FollowerReads::new(config.raft.reads, ctx),
            matched_leader: false,
            buffered_appends: Vec::new(),
            scratch: Vec::new(),
            refusal: None,
        }
    }

    /// Returns whether `initial_leader` names this server. Applies only at time zero, because without persistence every
    /// boot looks like the first.
    fn is_initial_leader(&self) -> bool {
        let chosen = self.shared.raft.initial_leader;
        self.booted == Time::ZERO && chosen.is_some_and(|node| self.shared.members[node as usize] == self.me)
    }

    /// Loads the state recovered from disk. Returns false if the snapshot is unreadable.
    fn restore(&mut self, restored: Restored) -> bool {
        (self.term, self.vote) = (restored.term, restored.vote);
        self.log = restored.log;
        if let Some(snapshot) = restored.snapshot {
            let Some(machine) = KvStore::load(self.shared.raft.sessions, &snapshot.state) else {
                return false;
            };
            let index = snapshot.position.index;
            self.state = LazyState::new(machine, index);
            (self.commit, self.applied) = (index, index);
            self.memberships = vec![(index, snapshot.membership.clone())];
            self.snapshot = Some(snapshot);
        }
        for entry in self.log.entries() {
            if let Payload::Membership(membership) = &entry.payload {
                self.memberships.push((entry.index, membership.clone()));
            }
        }
        true
    }

    /// Fills the log from `initial_logs` on first boot.
    fn preload(&mut self, ctx: &mut Ctx<'_>) {
        let shared = self.shared.clone();
        let slot = shared.members.iter().position(|member| *member == self.me);
        let terms = slot.and_then(|slot| shared.raft.initial_logs.get(slot));
        for term in terms.into_iter().flatten() {
            self.log.append(Arc::new(Entry::new(self.log.last_index() + 1, *term, Payload::Noop)));
        }
        // The initial leader must not campaign in a term that another log already has.
        self.term =
            if self.is_initial_leader() { shared.raft.last_initial_term() } else { self.log.last().term };
        if self.term > 0 {
            self.storage.append(self.log.entries(), self.log.last_index(), ctx);
            self.storage.save_hard_state(self.term, None, ctx);
            // These entries predate the run, so treat them as already durable.
            self.storage.assume_durable(self.log.last_index());
        }
    }

    /// Handles a client write, or a read that goes through the log.
    fn on_write(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let Request { id, operation, .. } = request;
        if self.role != Role::Leader {
            return ctx.reply(id, Reply::Redirect(self.leader));
        }
        let answered = self.machine().cached_result(id.process, id.serial);
        if let Some(answer) = answered {
            ctx.mark("retry answered");
            return ctx.reply(id, Reply::Done(answer));
        }
        if self.is_transferring() {
            return ctx.reply(id, Reply::Rejected);
        }
        let command = Command { process: id.process, serial: id.serial, operation };
        let index = self.append_entry(Payload::Command(command), ctx);
        self.pending.push_back((index, self.term, id));
        self.sync_and_replicate(ctx);
    }

    /// Performs an action once all earlier disk writes are durable.
    #[inline(always)]
    pub(super) fn defer(&mut self, action: Deferred, ctx: &mut Ctx<'_>) {
        if self.storage.is_durable(ctx) {
            self.run_deferred(action, ctx);
        } else {
            self.storage.defer(action);
        }
    }

    #[inline(always)]
    fn run_deferred(&mut self, deferred: Deferred, ctx: &mut Ctx<'_>) {
        match deferred {
            Deferred::Accept { to, term, matched, round } => {
                ctx.send(to, Message::Accepted { term, matched, round });
            }
            rarer => self.run_deferred_cold(rarer, ctx),
        }
    }

    #[cold]
    fn run_deferred_cold(&mut self, deferred: Deferred, ctx: &mut Ctx<'_>) {
        match deferred {
            Deferred::Send(to, message) => ctx.send(to, *message),
            Deferred::OwnVote(term) if term == self.term && self.role == Role::Candidate => {
                let me = self.me;
                self.poll(me, ctx);
            }
            Deferred::OwnVote(_) | Deferred::Accept { .. } => {}
        }
    }

    /// Returns the state machine, brought up to the applied index.
    #[inline]
    pub(super) fn machine(&self) -> RefMut<'_, KvStore> {
        self.state.at(&self.log, self.applied)
    }

    /// Removes the entries from index `from` on, in memory and on disk.
    pub(super) fn truncate_log(&mut self, from: Index) {
        self.state.before_truncate(&self.log, from, self.applied);
        self.log.truncate(from);
        self.storage.truncate(from);
    }

    /// Returns the latest membership in the log, committed or not (dissertation §4.1).
    pub(super) fn membership(&self) -> &Arc<Membership> {
        self.memberships.last().map(|(_, membership)| membership).expect("there is one from the start")
    }

    /// Returns the membership in effect at `index`.
    pub(super) fn membership_at(&self, index: Index) -> Arc<Membership> {
        let slot = self.memberships.partition_point(|(at, _)| *at <= index).max(1) - 1;
        self.memberships[slot].1.clone()
    }

    /// Drops the memberships that the snapshot covers, except the last.
    pub(super) fn compact_memberships(&mut self) {
        let base = self.log.base().index;
        let slot = self.memberships.partition_point(|(at, _)| *at <= base).max(1) - 1;
        self.memberships.drain(..slot);
    }

    /// Returns the minimum election timeout.
    pub(super) fn min_election_timeout(&self) -> SimDuration {
        self.shared.raft.election_timeout.least()
    }

    pub(super) fn mean_election_timeout(&self) -> SimDuration {
        self.shared.raft.mean_election_timeout()
    }
}
