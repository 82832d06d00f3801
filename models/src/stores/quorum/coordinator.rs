//! The coordinator role: sends a request to a key's replicas, waits for a quorum and replies to the client (Dynamo
//! §4.5).
//!
//! An operation has up to two rounds, a read and a write. A read operation adds a write round if write-back is
//! configured. A write operation starts with a read round if its new version depends on the existing versions.

use sim_core::{Answer, Call, ConsistencyLevel, Peer, Reply, Request, RequestId, Value};
use smallvec::SmallVec;

use super::config::{Contact, Context, Probe, Reads};
use super::dedup::Attempt;
use super::message::{Cause, Epoch, Message, OpId, Timer};
use super::node::{Ctx, QuorumNode};
use super::ring::Peers;
use super::storage::{decode_token, encode_token};
use super::versions::{CausalContext, Cell, Dot, Object, Stamp, Version, Versions};

/// State of a client operation that this node is coordinating.
#[derive(Debug)]
pub(super) struct PendingOp {
    id: RequestId,
    pub(super) object: Object,
    /// `None` for a read, `Some(None)` for a delete, otherwise the value to write.
    pub(super) write: Option<Option<Value>>,
    /// Consistency levels of the read round and the write round.
    levels: (ConsistencyLevel, ConsistencyLevel),
    /// Causal context that the client's session sent with the request. `None` if sessions carry no context.
    session: Option<CausalContext>,
    round: Round,
    /// Ring epoch in which the operation began.
    pub(super) epoch: Epoch,
    /// Replicas that serve reads and writes. During a membership change, writes also go to `extra_replicas`.
    pub(super) replicas: Peers,
    pub(super) extra_replicas: Peers,
    /// Nodes contacted in the current round.
    pub(super) contacted: Peers,
    pub(super) responded: Peers,
    /// Pairs of a replica considered down and its sloppy-quorum substitute.
    pub(super) stand_ins: Vec<(Peer, Peer)>,
    /// Versions returned by each replica.
    pub(super) cells: SmallVec<(Peer, Cell), 3>,
    pub(super) merged: Cell,
    /// Whether the client has been sent a reply.
    done: bool,
    /// Identifier of this write attempt, if replicas deduplicate retries.
    attempt: Option<Attempt>,
    arrived: bool,
    /// Whether the client believes that an earlier attempt may have taken effect.
    may_repeat: bool,
}

impl PendingOp {
    /// Returns the consistency level of the current round.
    pub(super) fn level(&self) -> ConsistencyLevel {
        if self.round == Round::Read { self.levels.0 } else { self.levels.1 }
    }

    /// Returns whether the client has been sent a reply.
    pub(super) fn is_done(&self) -> bool {
        self.done
    }

    /// Returns whether the operation is in its read round.
    pub(super) fn is_read_round(&self) -> bool {
        self.round == Round::Read
    }

    /// Returns the attempt if this is a retry that is still checking whether an earlier attempt took effect.
    fn retry_to_check(&self) -> Option<Attempt> {
        self.attempt.filter(|_| self.may_repeat && self.is_read_round())
    }

    /// Returns the replica for which `node` is the substitute.
    fn stands_in_for(&self, node: Peer) -> Option<Peer> {
        self.stand_ins.iter().find(|(_, other)| *other == node).map(|(home, _)| *home)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Round {
    Read,
    Write,
}

impl QuorumNode {
    pub(super) fn coordinate(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let Request { id, operation, level, token, .. } = request;
        let write = match operation.call {
            Call::Read => None,
            Call::Write(value) => Some(Some(value)),
            Call::Delete => Some(None),
            _ => return ctx.reply(id, Reply::Rejected),
        };
        if !self.is_epoch_confirmed() {
            return ctx.reply(id, Reply::Rejected);
        }
        let object = operation.key;
        if self.shared.quorum.versions == Versions::HybridClocks {
            self.observe_session(token.as_ref());
        }
        let number = self.next_id();
        let settings = &self.shared.quorum;
        let levels = match (level, &write) {
            (None, _) => (settings.r, settings.w),
            (Some(level), None) => (level, level),
            (Some(level), Some(_)) => (settings.r, level),
        };
        let of = Attempt { process: id.process, serial: id.serial, number: id.attempt };
        let of = (write.is_some() && settings.versions == Versions::Numbered).then_some(of);
        let has_session = settings.versions.are_causal() && settings.context == Context::Session;
        let (ring, second) = self.shared.rings(self.epoch);
        let mut op = Box::new(PendingOp {
            id,
            object,
            write,
            levels,
            session: has_session.then(|| decode_token(token.as_ref())),
            round: Round::Read,
            epoch: self.epoch,
            replicas: self.shared.replicas_on(ring, object),
            extra_replicas: second.map(|ring| self.shared.replicas_on(ring, object)).unwrap_or_default(),
            contacted: Peers::new(),
            responded: Peers::new(),
            stand_ins: Vec::new(),
            cells: SmallVec::new(),
            merged: Cell::default(),
            done: false,
            attempt: of,
            arrived: false,
            may_repeat: ctx.may_repeat(),
        });
        let reads_first = match settings.versions {
            Versions::LastWriteWins | Versions::HybridClocks | Versions::CommitWait => false,
            Versions::Numbered => true,
            Versions::Vectors | Versions::Dotted => settings.context == Context::ReadFirst,
        };
        ctx.arm(Timer::Deadline(number), settings.timeout);
        if op.write.is_none() || reads_first {
            self.start_read_round(number, &mut op, ctx);
        } else {
            self.start_write_round(number, &mut op, ctx);
        }
        self.store_or_finish(number, op, ctx);
    }

    /// Selects the nodes to contact in this round. Rejects the request if too few nodes are considered up.
    fn select_targets(&mut self, number: OpId, op: &mut PendingOp, ctx: &mut Ctx<'_>) {
        op.contacted = Peers::from(op.replicas.as_slice());
        op.responded.clear();
        if op.round == Round::Write && !op.extra_replicas.is_empty() {
            op.contacted.extend(op.extra_replicas.iter().copied().filter(|node| !op.replicas.contains(node)));
        }
        if op.retry_to_check().is_some() {
            // Only replies from all replicas can prove that no earlier attempt arrived, so also contact those
            // considered down.
            op.contacted = self.shared.possible_replicas(op.object, op.epoch).into();
        } else if !self.skip_suspected(op, ctx) {
            ctx.mark("too few thought up");
            op.contacted.clear();
            op.done = true;
            return ctx.reply(op.id, Reply::Rejected);
        }
        let level = op.level();
        if op.retry_to_check().is_none() && self.shared.needed(level).is_some() {
            let mut asked = std::mem::take(&mut op.contacted);
            self.trim_to_quorum(&mut asked, |nodes| self.is_quorum(op, level, nodes), ctx);
            op.contacted = asked;
        }
        if let Some(sloppy) = self.shared.quorum.sloppy {
            ctx.arm(Timer::Fallback(number), sloppy.after);
        }
    }

    /// Under `Contact::Needed`, reduces `asked` to a random minimal quorum.
    pub(super) fn trim_to_quorum(
        &self,
        asked: &mut Peers,
        enough: impl Fn(&[Peer]) -> bool,
        ctx: &mut Ctx<'_>,
    ) {
        if self.shared.quorum.fan_out == Contact::All {
            return;
        }
        ctx.rng().shuffle(asked.as_mut_slice());
        let count = (0..asked.len()).find(|count| enough(&asked[..*count])).unwrap_or(asked.len());
        asked.truncate(count);
        // During a membership change, a node in both the old and the new quorum can make an earlier pick redundant.
        for index in (0..asked.len()).rev() {
            let node = asked.remove(index);
            if !enough(asked) {
                asked.insert(index, node);
            }
        }
    }

    /// Sends the current round's read or write request to `node`.
    fn send_request(&self, number: OpId, op: &PendingOp, node: Peer, home: Option<Peer>, ctx: &mut Ctx<'_>) {
        let (object, epoch, of) = (op.object, op.epoch, op.attempt);
        match op.round {
            Round::Read => {
                ctx.send(node, Message::Read { number, object, epoch, again: op.retry_to_check() })
            }
            Round::Write => {
                let (cell, cause) = (op.merged.clone(), Cause::Write);
                ctx.send(node, Message::Write { number, object, cell, home, cause, epoch, of });
            }
        }
    }

    fn start_read_round(&mut self, number: OpId, op: &mut PendingOp, ctx: &mut Ctx<'_>) {
        op.round = Round::Read;
        self.select_targets(number, op, ctx);
        for node in &op.contacted {
            self.send_request(number, op, *node, None, ctx);
        }
    }

    /// Starts the write round: creates the new version, if any, and sends it to the replicas.
    fn start_write_round(&mut self, number: OpId, op: &mut PendingOp, ctx: &mut Ctx<'_>) {
        assert_eq!(op.round, Round::Read, "an operation writes once");
        op.round = Round::Write;
        if let Some(value) = op.write.clone().filter(|_| !op.arrived) {
            let version = self.new_version(op, value, ctx);
            let rule = self.shared.quorum.versions;
            if rule == Versions::Dotted {
                // Also send this coordinator's earlier versions that are not superseded. A replica that has one dot
                // (write identifier) of this coordinator then has all the earlier ones.
                let written = self.written.entry(op.object).or_default();
                written.add(version, rule);
                op.merged.merge(written, rule);
            } else {
                op.merged.add(version, rule);
            }
        }
        self.select_targets(number, op, ctx);
        for node in &op.contacted {
            self.send_request(number, op, *node, op.stands_in_for(*node), ctx);
        }
    }

    /// Creates a new version, identified by a new dot: this coordinator's ID, its incarnation and a counter.
    fn new_version(&mut self, op: &mut PendingOp, value: Option<Value>, ctx: &mut Ctx<'_>) -> Version {
        let (versions, context) = (self.shared.quorum.versions, self.shared.quorum.context);
        let past = match context {
            _ if !versions.are_causal() => CausalContext::default(),
            Context::ReadFirst => op.merged.past(),
            Context::Session => op.session.clone().unwrap_or_default(),
        };
        let at = match versions {
            Versions::Numbered => 1 + op.merged.0.last().map_or(0, |version| version.stamp.at),
            _ => self.next_timestamp(ctx),
        };
        let dot = Dot { node: self.me, life: self.incarnation, count: self.next_id() };
        match (&mut op.session, versions) {
            (None, _) => {}
            (Some(session), Versions::Vectors) => session.add(dot),
            // Add only this dot to the session: this coordinator's earlier dots may be other sessions' writes, which
            // this session has not seen.
            (Some(session), _) => session.add_single(dot),
        }
        Version { stamp: Stamp { at, dot }, past, value }
    }

    /// Replies to the client, attaching an updated session token if the versioning scheme needs one.
    fn reply_to_client(&self, op: &PendingOp, value: Value, ctx: &mut Ctx<'_>) {
        let reply = if let Some(session) = &op.session {
            Reply::Told(Answer::Value(value), encode_token(session))
        } else if self.shared.quorum.versions == Versions::HybridClocks {
            Reply::Told(Answer::Value(value), self.session_stamp())
        } else {
            Reply::value(value)
        };
        ctx.reply(op.id, reply);
    }

    /// Returns whether the nodes in `nodes` form a quorum at `level`. During a membership change, a write needs a
    /// quorum of both replica sets.
    pub(super) fn is_quorum(&self, op: &PendingOp, level: ConsistencyLevel, nodes: &[Peer]) -> bool {
        let region = self.shared.region(self.me);
        let stand_ins_count =
            self.shared.quorum.sloppy.is_some_and(|sloppy| sloppy.hints_count_toward_quorum);
        let of = |homes: &[Peer]| {
            // A node in neither replica set is a sloppy-quorum substitute.
            let stands_in = |node: &Peer| !(op.replicas.contains(node) || op.extra_replicas.contains(node));
            let counts = |node: &&Peer| homes.contains(node) || (stand_ins_count && stands_in(node));
            self.shared.satisfies(level, nodes.iter().filter(counts), homes, region)
        };
        of(&op.replicas)
            && (op.round != Round::Write || op.extra_replicas.is_empty() || of(&op.extra_replicas))
    }

    pub(super) fn on_response(
        &mut self,
        from: Peer,
        number: OpId,
        cell: Cell,
        arrived: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let Some(mut op) = self.operations.swap_remove(&number) else { return };
        if op.round != Round::Read || op.responded.contains(&from) {
            // Ignore duplicates, and responses that arrive after the write round has begun.
            self.operations.insert(number, op);
            return;
        }
        op.responded.push(from);
        self.observe_timestamps(&cell);
        let grew = op.merged.merge(&cell, self.shared.quorum.versions);
        op.cells.push((from, cell));
        op.arrived |= arrived;
        let knows = op.retry_to_check().is_none() || op.arrived || op.responded.len() == op.contacted.len();
        if op.done {
            self.read_repair(number, &op, grew, ctx);
        } else if knows && self.is_quorum(&op, op.levels.0, &op.responded) {
            self.on_read_quorum(number, &mut op, ctx);
        }
        self.store_or_finish(number, op, ctx);
    }

    /// Continues an operation that has a read quorum: starts the write round, or replies and repairs.
    fn on_read_quorum(&mut self, number: OpId, op: &mut PendingOp, ctx: &mut Ctx<'_>) {
        assert_eq!(op.round, Round::Read);
        assert!(!op.done);
        if op.write.is_some() {
            return self.start_write_round(number, op, ctx);
        }
        if let Some(session) = &mut op.session {
            session.join(&op.merged.past());
        }
        if self.shared.quorum.reads == Reads::WriteBack {
            ctx.mark("read written back");
            return self.start_write_round(number, op, ctx);
        }
        op.done = true;
        self.reply_to_client(op, op.merged.answer(), ctx);
        self.read_repair(number, op, true, ctx);
    }

    /// Sends the merged versions to outdated replicas (read repair). Checks all replicas that responded if `all` is set,
    /// otherwise only the one that responded last.
    fn read_repair(&self, number: OpId, op: &PendingOp, all: bool, ctx: &mut Ctx<'_>) {
        assert!(op.done, "read repair follows the reply");
        if self.shared.quorum.reads != Reads::Repair {
            return;
        }
        let from = if all { 0 } else { op.cells.len() - 1 };
        for (node, _) in op.cells[from..].iter().filter(|(_, cell)| !cell.has_same_writes(&op.merged)) {
            if op.replicas.contains(node) {
                let (object, cell, epoch, of) = (op.object, op.merged.clone(), op.epoch, None);
                let cause = Cause::Repair;
                ctx.send(*node, Message::Write { number, object, cell, home: None, cause, epoch, of });
            }
        }
    }

    pub(super) fn on_ack(
        &mut self,
        from: Peer,
        number: OpId,
        object: Object,
        home: Option<Peer>,
        cause: Cause,
        ctx: &mut Ctx<'_>,
    ) {
        match cause {
            Cause::Handoff => return self.on_hint_ack(from, object, number, ctx),
            Cause::Transfer => return self.on_stream_ack(from, object, number, ctx),
            Cause::Write | Cause::Repair => {}
        }
        let Some(mut op) = self.operations.swap_remove(&number) else { return };
        if op.round == Round::Write && !op.responded.contains(&from) {
            op.responded.push(from);
            if home.is_some() {
                ctx.mark("sloppy write");
            }
            if !op.done && self.is_quorum(&op, op.levels.1, &op.responded) {
                self.on_write_quorum(&mut op, ctx);
            }
        }
        self.store_or_finish(number, op, ctx);
    }

    /// Completes an operation that has a write quorum.
    fn on_write_quorum(&mut self, op: &mut PendingOp, ctx: &mut Ctx<'_>) {
        assert_eq!(op.round, Round::Write);
        assert!(!op.done);
        op.done = true;
        if op.write.is_none() {
            return self.reply_to_client(op, op.merged.answer(), ctx);
        }
        if self.shared.quorum.versions == Versions::CommitWait {
            self.start_commit_wait(op.id, &op.merged, ctx);
        } else {
            self.reply_to_client(op, Value::Nil, ctx);
        }
        if self.shared.quorum.probe != Probe::Off
            && let Some(version) = op.merged.0.last().cloned()
        {
            self.request_probe(op.object, version, ctx);
        }
    }

    /// Stores the operation again, or drops it if the client has its reply and all contacted nodes have responded.
    fn store_or_finish(&mut self, number: OpId, op: Box<PendingOp>, ctx: &mut Ctx<'_>) {
        let more = op.contacted.len() > op.responded.len();
        if !op.done || more {
            self.operations.insert(number, op);
            return self.maybe_ack_epoch(ctx);
        }
        ctx.disarm(Timer::Deadline(number));
        if self.shared.quorum.sloppy.is_some() {
            ctx.disarm(Timer::Fallback(number));
        }
        self.last_finished = Some((number, op));
        self.maybe_ack_epoch(ctx);
    }

    /// Contacts the next nodes on the ring as substitutes for replicas that have not responded in time.
    pub(super) fn on_fallback_timeout(&mut self, number: OpId, ctx: &mut Ctx<'_>) {
        let Some(sloppy) = self.shared.quorum.sloppy else { return };
        let Some(mut op) = self.operations.swap_remove(&number) else { return };
        if op.is_read_round() && !sloppy.hints_count_toward_quorum {
            self.operations.insert(number, op);
            return;
        }
        let silent: Vec<Peer> =
            op.contacted.iter().filter(|node| !op.responded.contains(node)).copied().collect();
        let fallbacks = self.fallbacks(&op, silent.len(), ctx);
        for (silent, node) in silent.iter().zip(&fallbacks) {
            let home = op.stands_in_for(*silent).unwrap_or(*silent);
            self.send_request(number, &op, *node, Some(home), ctx);
        }
        op.contacted.extend(fallbacks);
        self.operations.insert(number, op);
    }

    /// Redirects the operations that wait for `down`, a node now considered down, to other nodes. If too few nodes
    /// remain, an operation fails immediately in two cases: the operation certainly had no effect, or `down` was
    /// permanently removed.
    pub(super) fn on_node_down(&mut self, down: Peer, ctx: &mut Ctx<'_>) {
        let is_gone = self.shared.is_removed(down, self.epoch.begun());
        let waits = |op: &PendingOp| {
            let may_turn = is_gone || op.retry_to_check().is_none();
            !op.done && may_turn && op.contacted.contains(&down) && !op.responded.contains(&down)
        };
        let waiting = self.operations.iter().filter(|(_, op)| waits(op)).map(|(number, _)| *number);
        let mut waiting: Vec<OpId> = waiting.collect();
        waiting.sort_unstable();
        for number in waiting {
            let Some(mut op) = self.operations.swap_remove(&number) else { continue };
            if op.retry_to_check().is_none() {
                self.replace_target(number, &mut op, down, ctx);
            }
            let can_end = op.retry_to_check().is_none()
                && self.is_quorum(&op, op.level(), &self.possible_responders(&op, ctx));
            if is_gone && !op.done && !can_end {
                op.done = true;
                ctx.reply(op.id, Reply::Reset);
            }
            self.store_or_finish(number, op, ctx);
        }
    }

    /// Returns the contacted nodes that have responded or are still considered up.
    fn possible_responders(&self, op: &PendingOp, ctx: &Ctx<'_>) -> Vec<Peer> {
        let hoped = |node: &&Peer| op.responded.contains(node) || self.considers_up(**node, ctx);
        op.contacted.iter().filter(hoped).copied().collect()
    }

    fn replace_target(&self, number: OpId, op: &mut PendingOp, down: Peer, ctx: &mut Ctx<'_>) {
        let besides: &[Peer] = if op.is_read_round() { &[] } else { &op.extra_replicas };
        let mut homes = op.replicas.iter().chain(besides).copied();
        let spare = homes.find(|node| !op.contacted.contains(node) && self.considers_up(*node, ctx));
        let home = op.stands_in_for(down).unwrap_or(down);
        let other = match (spare, self.shared.quorum.sloppy) {
            (Some(spare), _) => Some((spare, None)),
            (None, Some(sloppy)) if sloppy.hints_count_toward_quorum || !op.is_read_round() => {
                self.fallbacks(op, 1, ctx).first().map(|node| (*node, Some(home)))
            }
            _ => None,
        };
        if let Some((node, home)) = other {
            self.send_request(number, op, node, home, ctx);
            op.contacted.push(node);
        }
        let had_no_effect = op.write.is_none() || op.is_read_round();
        if had_no_effect && !self.is_quorum(op, op.level(), &self.possible_responders(op, ctx)) {
            ctx.mark("too few thought up");
            op.done = true;
            ctx.reply(op.id, Reply::Rejected);
        }
    }

    /// Returns up to `count` substitutes: the next nodes on the ring that are considered up and not yet contacted.
    pub(super) fn fallbacks(&self, op: &PendingOp, count: usize, ctx: &Ctx<'_>) -> Vec<Peer> {
        let ring = self.shared.rings(op.epoch).0;
        let taken = |node: &Peer| op.contacted.contains(node) || op.extra_replicas.contains(node);
        let free = |node: &Peer| !taken(node) && self.considers_up(*node, ctx);
        ring.walk(op.object).filter(free).take(count).collect()
    }

    /// Handles an operation's timeout by dropping the operation.
    pub(super) fn on_deadline(&mut self, number: OpId, ctx: &mut Ctx<'_>) {
        let Some(op) = self.operations.swap_remove(&number) else { return };
        self.maybe_ack_epoch(ctx);
        let (_, op) = self.last_finished.insert((number, op));
        if op.done {
            return;
        }
        ctx.mark("quorum not reached");
        // A read, or a write still in its read round, had no effect. A write that was already sent has an unknown
        // outcome, so its client gets no reply.
        if op.write.is_none() || op.round == Round::Read {
            ctx.reply(op.id, Reply::Rejected);
        }
    }
}
