//! One server. Each handler passes its input to the raft crate, then processes the crate's `Ready`: the entries to
//! store, the messages to send and the commands to apply. The server keeps working while the disk syncs.

use std::collections::{BTreeMap, VecDeque};

use raft::eraftpb::{Entry, HardState, Message};
use raft::storage::MemStorage;
use raft::{RawNode, ReadState, Ready, StateRole};
use squall::models::{Command, KvStore, Opened, Recovery, Wal};
use squall::prelude::*;
use squall::sim_core::PayloadItem;

use crate::wire::{self, Envelope};
use crate::{Bug, RaftKv, storage};

type Ctx<'a> = Context<'a, Envelope, ()>;

pub struct Server {
    settings: RaftKv,
    pub(crate) node: RawNode<MemStorage>,
    pub(crate) store: KvStore,
    wal: Wal,
    /// The position in the write-ahead log after the last record that requires a sync.
    required_lsn: u64,
    /// Oldest first.
    unsynced: VecDeque<Unsynced>,
    /// The role and term that the server last reported.
    status: Option<(StateRole, u64)>,
    /// In ticks. Drawn whenever `status` changes.
    election_timeout: usize,
    /// The latest proposed write of each client process, until it is applied.
    writes: BTreeMap<u32, RequestId>,
    /// Reads that wait for a majority to confirm this leader, by the number that `read_index` received.
    unconfirmed_reads: BTreeMap<u64, Request>,
    last_read: u64,
    /// Reads that wait until the store has applied their read index.
    confirmed_reads: VecDeque<(u64, Request)>,
}

/// The part of a `Ready` that waits until the write-ahead log is durable up to `lsn`.
struct Unsynced {
    lsn: u64,
    number: u64,
    messages: Vec<Message>,
}

impl Node for Server {
    type Config = (u32, RaftKv);
    type Message = Envelope;
    type Timer = ();

    const MESSAGE_KINDS: &'static [&'static str] = wire::KINDS;
    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &["follower", "pre-candidate", "candidate", "leader"],
        marks: &["log corrupt", "disk failed"],
        messages: wire::KINDS,
    });

    fn boot((nodes, settings): &(u32, RaftKv), ctx: &mut Ctx<'_>) -> Server {
        let Opened { wal, recovery, records } = Wal::open(storage::FILES, true, ctx);
        if recovery == Recovery::Refused {
            ctx.halt("log corrupt");
        }
        let file = ctx.read(wal.file());
        let storage = storage::recover(records.into_iter().map(|range| &file[range]));
        storage.initialize_with_conf_state((1..=u64::from(*nodes), []));
        let config = settings.raft_config(wire::id(ctx.me()));
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let mut server = Server {
            settings: settings.clone(),
            node: RawNode::new(&config, storage, &logger).expect("the settings are valid"),
            // The first `Ready` has all committed entries, which rebuild the store.
            store: KvStore::new(true),
            wal,
            required_lsn: 0,
            unsynced: VecDeque::new(),
            status: None,
            election_timeout: 0,
            writes: BTreeMap::new(),
            unconfirmed_reads: BTreeMap::new(),
            last_read: 0,
            confirmed_reads: VecDeque::new(),
        };
        // Real servers do not tick in step.
        let first_tick = settings.tick.times(ctx.rng().unit());
        ctx.arm((), first_tick);
        server.advance(ctx);
        server
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        ctx.arm((), self.settings.tick);
        // The crate draws its election timeout from `thread_rng`, which would make every run different. Only `tick`
        // reads the timeout, so it is enough to replace it here.
        self.node.raft.set_randomized_election_timeout(self.election_timeout);
        self.node.tick();
        self.advance(ctx);
    }

    fn on_message(&mut self, _: Peer, Envelope(message): Envelope, ctx: &mut Ctx<'_>) {
        self.node.step(message).expect("members send only messages that the crate accepts");
        self.advance(ctx);
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let raft = &self.node.raft;
        if !KvStore::offers(&request.operation.call) {
            ctx.reply(request.id, Reply::Rejected);
        } else if raft.state != StateRole::Leader {
            ctx.reply(request.id, Reply::Redirect(wire::peer(raft.leader_id)));
        } else if request.operation.call.is_read_only() {
            self.read(request, ctx);
        } else {
            self.write(request, ctx);
        }
        self.advance(ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.wal.synced(sync, result, ctx) { self.advance(ctx) } else { ctx.halt("disk failed") }
    }

    fn message_kind(message: &Envelope) -> &'static str {
        wire::kind(&message.0)
    }

    fn message_bytes(message: &Envelope) -> u32 {
        protobuf::Message::compute_size(&message.0)
    }

    fn carries(message: &Envelope, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        message.0.entries.iter().filter_map(wire::decode).for_each(|command| command.carries(emit));
    }
}

impl Server {
    fn has(&self, bug: Bug) -> bool {
        self.settings.bug == Some(bug)
    }

    fn write(&mut self, Request { id, operation, .. }: Request, ctx: &mut Ctx<'_>) {
        let command = Command { process: id.process, serial: id.serial, operation };
        match self.node.propose(Vec::new(), wire::encode(&command)) {
            Ok(()) => _ = self.writes.insert(id.process, id),
            Err(_) => ctx.reply(id, Reply::Rejected),
        }
    }

    /// Starts a ReadIndex read (Raft dissertation §6.4).
    fn read(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if !self.node.raft.commit_to_current_term() {
            // A new leader does not know the commit index yet. `read_index` would drop the read without an error.
            ctx.reply(request.id, Reply::Redirect(Some(ctx.me())));
        } else if self.has(Bug::ReadsLocally) {
            self.confirmed_reads.push_back((self.node.raft.raft_log.committed, request));
        } else {
            self.last_read += 1;
            self.node.read_index(self.last_read.to_le_bytes().into());
            self.unconfirmed_reads.insert(self.last_read, request);
        }
    }

    /// Does all the work that the last input has made possible.
    fn advance(&mut self, ctx: &mut Ctx<'_>) {
        self.report_status(ctx);
        self.release_synced(ctx);
        while self.node.has_ready() {
            self.handle_ready(ctx);
            self.release_synced(ctx);
        }
        let applied = self.node.raft.raft_log.applied;
        while let Some((_, read)) = self.confirmed_reads.pop_front_if(|(index, _)| *index <= applied) {
            ctx.reply(read.id, Reply::Done(self.store.read(&read.operation)));
        }
    }

    fn report_status(&mut self, ctx: &mut Ctx<'_>) {
        let raft = &self.node.raft;
        let status = Some((raft.state, raft.term));
        if std::mem::replace(&mut self.status, status) == status {
            return;
        }
        ctx.status(role(raft.state), raft.term);
        let shortest = raft.election_timeout();
        self.election_timeout = shortest + ctx.rng().below(shortest as u64) as usize;
        // The crate forgets unconfirmed reads when a leader steps down.
        for read in std::mem::take(&mut self.unconfirmed_reads).into_values() {
            ctx.reply(read.id, Reply::Redirect(wire::peer(raft.leader_id)));
        }
    }

    fn handle_ready(&mut self, ctx: &mut Ctx<'_>) {
        let mut ready = self.node.ready();
        // A leader may send entries while it writes them (Raft dissertation §10.2.1).
        send(ready.take_messages(), ctx);
        self.persist(&ready, ctx);
        for entry in ready.take_committed_entries() {
            self.apply(&entry, ctx);
        }
        for ReadState { index, request_ctx } in ready.take_read_states() {
            let number = u64::from_le_bytes(request_ctx.try_into().expect("a read's number has 8 bytes"));
            self.confirmed_reads.extend(self.unconfirmed_reads.remove(&number).map(|read| (index, read)));
        }
        let messages = ready.take_persisted_messages();
        self.unsynced.push_back(Unsynced { lsn: self.required_lsn, number: ready.number(), messages });
        self.node.advance_append_async(ready);
        self.node.advance_apply();
    }

    /// Writes the new entries and hard state, and starts a sync if Raft requires one.
    fn persist(&mut self, ready: &Ready, ctx: &mut Ctx<'_>) {
        if ready.entries().is_empty() && ready.hs().is_none() {
            return;
        }
        self.node.store().wl().append(ready.entries()).expect("memory does not fail");
        let hard_state =
            if self.has(Bug::SkipsHardState) { HardState::default() } else { self.node.raft.hard_state() };
        self.wal.append(ctx, |record| storage::write_record(&hard_state, ready.entries(), record));
        if ready.must_sync() {
            self.required_lsn = self.wal.written_lsn();
            self.wal.sync(ctx);
        }
    }

    /// Reports each durable `Ready` to the crate, and sends its votes and acknowledgements.
    fn release_synced(&mut self, ctx: &mut Ctx<'_>) {
        let durable =
            if self.has(Bug::AcknowledgesBeforeSync) { self.wal.written_lsn() } else { self.wal.durable() };
        while let Some(ready) = self.unsynced.pop_front_if(|ready| ready.lsn <= durable) {
            self.node.on_persist_ready(ready.number);
            send(ready.messages, ctx);
        }
    }

    fn apply(&mut self, entry: &Entry, ctx: &mut Ctx<'_>) {
        let Some(command) = wire::decode(entry) else { return };
        let waiting = self.writes.get(&command.process).copied().filter(|id| id.serial == command.serial);
        let answer = self.store.apply(&command, waiting.is_some());
        if let Some((id, answer)) = waiting.zip(answer) {
            self.writes.remove(&id.process);
            ctx.reply(id, Reply::Done(answer));
        }
    }
}

pub(crate) fn role(state: StateRole) -> &'static str {
    match state {
        StateRole::Follower => "follower",
        StateRole::PreCandidate => "pre-candidate",
        StateRole::Candidate => "candidate",
        StateRole::Leader => "leader",
    }
}

fn send(messages: Vec<Message>, ctx: &mut Ctx<'_>) {
    for message in messages {
        ctx.send(wire::peer(message.to).expect("a message has a receiver"), Envelope(message));
    }
}
