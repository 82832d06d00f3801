//! The coordinator role: sends a request to a key's replicas, waits for a quorum and replies to the client (Dynamo
//! §4.5).
//!
//! An operation has up to two rounds, a read and a write. A read operation adds a write round if write-back is
//! configured. A write operation starts with a read round if its new version depends on the existing versions.

use sim_core::client::level::Level;
use sim_core::history::Answer;
use sim_core::lists::CollectVec as _;
use sim_core::node::{Reply, Request, RequestId};
use sim_core::peer::Peer;
use sim_core::value::{Call, Value};

use super::attempts::Attempt;
use super::config::{Contact, Context, Probe, Reads};
use super::message::{Cause, Epoch, Message, Number, Timer};
use super::node::{Ctx, QuorumNode};
use super::storage::{known, token};
use super::versions::{Cell, Dot, Object, Past, Stamp, Version, Versions};

/// State of a client operation that this node is coordinating.
#[derive(Debug)]
pub(super) struct Coordination {
    id: RequestId,
    object: Object,
    /// `None` for a read, `Some(None)` for a delete, otherwise the value to write.
    write: Option<Option<Value>>,
    /// Consistency levels of the read round and the write round.
    levels: (Level, Level),
    /// Causal context that the client's session sent with the request.
    session: Past,
    round: Round,
    /// Ring epoch in which the operation began.
    pub(super) epoch: Epoch,
    /// Replicas that serve reads and writes. During a membership change, writes also go to `also`.
    homes: Vec<Peer>,
    also: Vec<Peer>,
    /// Nodes contacted in the current round.
    pub(super) asked: Vec<Peer>,
    answered: Vec<Peer>,
    /// Pairs of a replica considered down and its sloppy-quorum substitute.
    pub(super) stand_ins: Vec<(Peer, Peer)>,
    /// Versions returned by each replica; `merged` combines them.
    cells: Vec<(Peer, Cell)>,
    merged: Cell,
    /// Whether the client has been sent a reply.
    done: bool,
    /// Identifier of this write attempt, if replicas deduplicate retries. `arrived` is set if a replica has an earlier
    /// attempt.
    of: Option<Attempt>,
    arrived: bool,
    /// Whether the client believes that an earlier attempt may have taken effect.
    may_repeat: bool,
}

impl Coordination {
    /// Returns the consistency level of the current round.
    pub(super) fn level(&self) -> Level {
        if self.round == Round::Ask { self.levels.0 } else { self.levels.1 }
    }

    /// Returns whether the client has been sent a reply.
    pub(super) fn is_done(&self) -> bool {
        self.done
    }

    /// Returns whether the operation is in its read round.
    pub(super) fn asks(&self) -> bool {
        self.round == Round::Ask
    }

    /// Returns the attempt if this is a retry that is still checking whether an earlier attempt took effect.
    fn again(&self) -> Option<Attempt> {
        self.of.filter(|_| self.may_repeat && self.asks())
    }

    /// Returns the replica for which `node` is the substitute.
    fn stands_in_for(&self, node: Peer) -> Option<Peer> {
        self.stand_ins.iter().find(|(_, other)| *other == node).map(|(home, _)| *home)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Round {
    Ask,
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
        if !self.is_sure() {
            return ctx.reply(id, Reply::Rejected);
        }
        let object = operation.key;
        if self.shared.quorum.versions == Versions::HybridClocks {
            self.hear_session(token.as_ref());
        }
        let homes = self.shared.homes(object, self.epoch);
        let number = self.number();
        let settings = &self.shared.quorum;
        let levels = match (level, &write) {
            (None, _) => (settings.r, settings.w),
            (Some(level), None) => (level, level),
            (Some(level), Some(_)) => (settings.r, level),
        };
        let of = Attempt { process: id.process, serial: id.serial, number: id.attempt };
        let of = (write.is_some() && settings.versions == Versions::Numbered).then_some(of);
        let mut under_way = Coordination {
            id,
            object,
            write,
            levels,
            session: known(token.as_ref()),
            round: Round::Ask,
            epoch: self.epoch,
            homes: homes.now,
            also: homes.also.unwrap_or_default(),
            asked: Vec::new(),
            answered: Vec::new(),
            stand_ins: Vec::new(),
            cells: Vec::new(),
            merged: Cell::default(),
            done: false,
            of,
            arrived: false,
            may_repeat: ctx.may_repeat(),
        };
        let settings = &self.shared.quorum;
        let asks_first = match settings.versions {
            Versions::LastWriteWins | Versions::HybridClocks | Versions::CommitWait => false,
            Versions::Numbered => true,
            Versions::Vectors | Versions::Dotted => settings.context == Context::ReadFirst,
        };
        ctx.arm(Timer::Deadline(number), settings.timeout);
        if under_way.write.is_none() || asks_first {
            self.ask(number, &mut under_way, ctx);
        } else {
            self.write(number, &mut under_way, ctx);
        }
        self.keep_or_end(number, under_way, ctx);
    }

    /// Selects the nodes to contact in this round. Rejects the request if too few nodes are considered up.
    fn choose(&mut self, number: Number, op: &mut Coordination, ctx: &mut Ctx<'_>) {
        op.asked = op.homes.clone();
        op.answered.clear();
        if op.round == Round::Write {
            op.asked.extend(op.also.iter().filter(|node| !op.homes.contains(node)));
        }
        if op.again().is_some() {
            // Proving that no earlier attempt arrived takes every replica, so include those considered down.
            op.asked = self.shared.witnesses(op.object, op.epoch);
        } else if !self.turn_to_the_living(op, ctx) {
            ctx.mark("too few thought up");
            op.asked.clear();
            op.done = true;
            return ctx.reply(op.id, Reply::Rejected);
        }
        let level = op.level();
        if op.again().is_none() && self.shared.needed(level).is_some() {
            let mut asked = std::mem::take(&mut op.asked);
            self.narrow(&mut asked, |who| self.enough(op, level, who), ctx);
            op.asked = asked;
        }
        if let Some(sloppy) = self.shared.quorum.sloppy {
            ctx.arm(Timer::Fallback(number), sloppy.after);
        }
    }

    /// Under `Contact::Needed`, reduces `asked` to a random minimal quorum.
    pub(super) fn narrow(&self, asked: &mut Vec<Peer>, enough: impl Fn(&[Peer]) -> bool, ctx: &mut Ctx<'_>) {
        if self.shared.quorum.contact == Contact::All {
            return;
        }
        ctx.rng().shuffle(asked);
        asked.truncate((0..asked.len()).find(|count| enough(&asked[..*count])).unwrap_or(asked.len()));
        // During a membership change, a node in both the old and the new quorum can make an earlier pick redundant.
        for place in (0..asked.len()).rev() {
            let node = asked.remove(place);
            if !enough(asked) {
                asked.insert(place, node);
            }
        }
    }

    /// Sends the current round's read or write request to `node`.
    fn turn_to(&self, number: Number, op: &Coordination, node: Peer, home: Option<Peer>, ctx: &mut Ctx<'_>) {
        let (object, epoch, of) = (op.object, op.epoch, op.of);
        match op.round {
            Round::Ask => ctx.send(node, Message::Read { number, object, epoch, again: op.again() }),
            Round::Write => {
                let (cell, cause) = (op.merged.clone(), Cause::Write);
                ctx.send(node, Message::Write { number, object, cell, home, cause, epoch, of });
            }
        }
    }

    fn ask(&mut self, number: Number, op: &mut Coordination, ctx: &mut Ctx<'_>) {
        op.round = Round::Ask;
        self.choose(number, op, ctx);
        for node in &op.asked {
            self.turn_to(number, op, *node, None, ctx);
        }
    }

    /// Starts the write round: creates the new version, if any, and sends it to the replicas.
    fn write(&mut self, number: Number, op: &mut Coordination, ctx: &mut Ctx<'_>) {
        assert_eq!(op.round, Round::Ask, "an operation writes once");
        op.round = Round::Write;
        if let Some(value) = op.write.clone().filter(|_| !op.arrived) {
            let version = self.version(op, value, ctx);
            let rule = self.shared.quorum.versions;
            if rule == Versions::Dotted {
                // Include this coordinator's earlier unsuperseded versions, so that a replica with one of its dots has
                // all earlier dots.
                let written = self.written.entry(op.object).or_default();
                written.add(version, rule);
                op.merged.merge(written, rule);
            } else {
                op.merged.add(version, rule);
            }
        }
        self.choose(number, op, ctx);
        for node in &op.asked {
            self.turn_to(number, op, *node, op.stands_in_for(*node), ctx);
        }
    }

    /// Creates a new version, identified by a dot of this coordinator.
    fn version(&mut self, op: &mut Coordination, value: Option<Value>, ctx: &mut Ctx<'_>) -> Version {
        let (versions, context) = (self.shared.quorum.versions, self.shared.quorum.context);
        let past = match context {
            _ if !versions.are_causal() => Past::default(),
            Context::ReadFirst => op.merged.past(),
            Context::Session => op.session.clone(),
        };
        let at = match versions {
            Versions::Numbered => 1 + op.merged.0.last().map_or(0, |version| version.stamp.at),
            _ => self.stamp(ctx),
        };
        let dot = Dot { node: self.me, life: self.life, count: self.number() };
        match versions {
            Versions::Vectors => op.session.add(dot),
            // This coordinator's earlier dots may be other sessions' writes, which this session has not seen.
            _ => op.session.add_single(dot),
        }
        Version { stamp: Stamp { at, dot }, past, value }
    }

    /// Replies to the client, attaching an updated session token if the versioning scheme needs one.
    fn answer(&self, op: &Coordination, value: Value, ctx: &mut Ctx<'_>) {
        let settings = &self.shared.quorum;
        let reply = if settings.versions.are_causal() && settings.context == Context::Session {
            Reply::Told(Answer::Value(value), token(&op.session))
        } else if settings.versions == Versions::HybridClocks {
            Reply::Told(Answer::Value(value), self.session_stamp())
        } else {
            Reply::value(value)
        };
        ctx.reply(op.id, reply);
    }

    /// Returns whether the nodes in `who` form a quorum at `level`. During a membership change, a write needs a quorum
    /// of both replica sets.
    pub(super) fn enough(&self, op: &Coordination, level: Level, who: &[Peer]) -> bool {
        let region = self.shared.region(self.me);
        let stand_ins_count = self.shared.quorum.sloppy.is_some_and(|sloppy| sloppy.hints_count);
        let of = |homes: &[Peer]| {
            // A node in neither replica set is a sloppy-quorum substitute.
            let stands_in = |node: &Peer| !(op.homes.contains(node) || op.also.contains(node));
            let counts = |node: &&Peer| homes.contains(node) || (stand_ins_count && stands_in(node));
            let answers: Vec<Peer> = who.iter().filter(counts).copied().collect_vec();
            self.shared.enough(level, &answers, homes, region)
        };
        of(&op.homes) && (op.round != Round::Write || op.also.is_empty() || of(&op.also))
    }

    pub(super) fn on_response(
        &mut self,
        from: Peer,
        number: Number,
        cell: Cell,
        arrived: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let Some(mut op) = self.operations.remove(&number) else { return };
        if op.round != Round::Ask || op.answered.contains(&from) {
            // Ignore duplicates, and responses that arrive after the write round has begun.
            self.operations.insert(number, op);
            return;
        }
        op.answered.push(from);
        self.see(&cell);
        let grew = op.merged.merge(&cell, self.shared.quorum.versions);
        op.cells.push((from, cell));
        op.arrived |= arrived;
        let knows = op.again().is_none() || op.arrived || op.answered.len() == op.asked.len();
        if op.done {
            self.repair(number, &op, grew, ctx);
        } else if knows && self.enough(&op, op.levels.0, &op.answered) {
            self.settle(number, &mut op, ctx);
        }
        self.keep_or_end(number, op, ctx);
    }

    /// Continues an operation that has a read quorum: starts the write round, or replies and repairs.
    fn settle(&mut self, number: Number, op: &mut Coordination, ctx: &mut Ctx<'_>) {
        assert_eq!(op.round, Round::Ask);
        assert!(!op.done);
        if op.write.is_none() {
            op.session.join(&op.merged.past());
        }
        if op.write.is_some() {
            return self.write(number, op, ctx);
        }
        if self.shared.quorum.reads == Reads::WriteBack {
            ctx.mark("read written back");
            return self.write(number, op, ctx);
        }
        op.done = true;
        self.answer(op, op.merged.answer(), ctx);
        self.repair(number, op, true, ctx);
    }

    /// Sends the merged versions to stale replicas (read repair). Checks only the latest responder unless `all` is set.
    fn repair(&self, number: Number, op: &Coordination, all: bool, ctx: &mut Ctx<'_>) {
        assert!(op.done, "read repair follows the reply");
        if self.shared.quorum.reads != Reads::Repair {
            return;
        }
        let from = if all { 0 } else { op.cells.len() - 1 };
        for (node, _) in op.cells[from..].iter().filter(|(_, cell)| *cell != op.merged) {
            if op.homes.contains(node) {
                let (object, cell, epoch, of) = (op.object, op.merged.clone(), op.epoch, None);
                let cause = Cause::Repair;
                ctx.send(*node, Message::Write { number, object, cell, home: None, cause, epoch, of });
            }
        }
    }

    pub(super) fn on_ack(
        &mut self,
        from: Peer,
        number: Number,
        object: Object,
        home: Option<Peer>,
        cause: Cause,
        ctx: &mut Ctx<'_>,
    ) {
        match cause {
            Cause::Handoff => return self.hint_arrived(from, object, number, ctx),
            Cause::Transfer => return self.key_arrived(from, object, number, ctx),
            Cause::Write | Cause::Repair => {}
        }
        let Some(mut op) = self.operations.remove(&number) else { return };
        if op.round == Round::Write && !op.answered.contains(&from) {
            op.answered.push(from);
            if home.is_some() {
                ctx.mark("sloppy write");
            }
            if !op.done && self.enough(&op, op.levels.1, &op.answered) {
                self.acknowledged(&mut op, ctx);
            }
        }
        self.keep_or_end(number, op, ctx);
    }

    /// Completes an operation that has a write quorum.
    fn acknowledged(&mut self, op: &mut Coordination, ctx: &mut Ctx<'_>) {
        assert_eq!(op.round, Round::Write);
        assert!(!op.done);
        op.done = true;
        if op.write.is_none() {
            return self.answer(op, op.merged.answer(), ctx);
        }
        if self.shared.quorum.versions == Versions::CommitWait {
            self.commit(op.id, &op.merged, ctx);
        } else {
            self.answer(op, Value::Nil, ctx);
        }
        if self.shared.quorum.probe != Probe::Off
            && let Some(version) = op.merged.0.last().cloned()
        {
            self.measure(op.object, version, ctx);
        }
    }

    /// Stores the operation again, or drops it if the client has its reply and all contacted nodes have responded.
    fn keep_or_end(&mut self, number: Number, op: Coordination, ctx: &mut Ctx<'_>) {
        let more = op.asked.len() > op.answered.len();
        if !op.done || more {
            self.operations.insert(number, op);
            return self.follow(ctx);
        }
        ctx.disarm(Timer::Deadline(number));
        if self.shared.quorum.sloppy.is_some() {
            ctx.disarm(Timer::Fallback(number));
        }
        self.follow(ctx);
    }

    /// Contacts the next nodes on the ring as substitutes for replicas that have not responded in time.
    pub(super) fn on_silence(&mut self, number: Number, ctx: &mut Ctx<'_>) {
        let Some(sloppy) = self.shared.quorum.sloppy else { return };
        let Some(mut op) = self.operations.remove(&number) else { return };
        if op.asks() && !sloppy.hints_count {
            self.operations.insert(number, op);
            return;
        }
        let silent: Vec<Peer> =
            op.asked.iter().filter(|node| !op.answered.contains(node)).copied().collect_vec();
        let fallbacks = self.fallbacks(&op, silent.len(), ctx);
        for (silent, node) in silent.iter().zip(&fallbacks) {
            let home = op.stands_in_for(*silent).unwrap_or(*silent);
            self.turn_to(number, &op, *node, Some(home), ctx);
        }
        op.asked.extend(fallbacks);
        self.operations.insert(number, op);
    }

    /// Redirects the operations that wait for `down`, a node now considered down, to other nodes.
    /// If too few nodes remain, an operation fails immediately when it certainly had no effect or when `down` was
    /// permanently removed.
    pub(super) fn wait_no_more(&mut self, down: Peer, ctx: &mut Ctx<'_>) {
        let is_gone = self.shared.is_gone(down, self.epoch.begun());
        let waits = |op: &Coordination| {
            let may_turn = is_gone || op.again().is_none();
            !op.done && may_turn && op.asked.contains(&down) && !op.answered.contains(&down)
        };
        let waiting = self.operations.iter().filter(|(_, op)| waits(op)).map(|(number, _)| *number);
        for number in waiting.collect_vec() {
            let Some(mut op) = self.operations.remove(&number) else { continue };
            if op.again().is_none() {
                self.replace(number, &mut op, down, ctx);
            }
            let can_end = op.again().is_none() && self.enough(&op, op.level(), &self.hoped(&op, ctx));
            if is_gone && !op.done && !can_end {
                op.done = true;
                ctx.reply(op.id, Reply::Reset);
            }
            self.keep_or_end(number, op, ctx);
        }
    }

    /// Returns the contacted nodes that have responded or are still considered up.
    fn hoped(&self, op: &Coordination, ctx: &Ctx<'_>) -> Vec<Peer> {
        let hoped = |node: &&Peer| op.answered.contains(node) || self.trusts(**node, ctx);
        op.asked.iter().filter(hoped).copied().collect_vec()
    }

    fn replace(&self, number: Number, op: &mut Coordination, down: Peer, ctx: &mut Ctx<'_>) {
        let besides: &[Peer] = if op.asks() { &[] } else { &op.also };
        let mut homes = op.homes.iter().chain(besides).copied();
        let spare = homes.find(|node| !op.asked.contains(node) && self.trusts(*node, ctx));
        let home = op.stands_in_for(down).unwrap_or(down);
        let other = match (spare, self.shared.quorum.sloppy) {
            (Some(spare), _) => Some((spare, None)),
            (None, Some(sloppy)) if sloppy.hints_count || !op.asks() => {
                self.fallbacks(op, 1, ctx).first().map(|node| (*node, Some(home)))
            }
            _ => None,
        };
        if let Some((node, home)) = other {
            self.turn_to(number, op, node, home, ctx);
            op.asked.push(node);
        }
        let undone = op.write.is_none() || op.asks();
        if undone && !self.enough(op, op.level(), &self.hoped(op, ctx)) {
            ctx.mark("too few thought up");
            op.done = true;
            ctx.reply(op.id, Reply::Rejected);
        }
    }

    /// Returns up to `count` substitutes: the next nodes on the ring that are considered up and not yet contacted.
    pub(super) fn fallbacks(&self, op: &Coordination, count: usize, ctx: &Ctx<'_>) -> Vec<Peer> {
        let ring = self.shared.rings(op.epoch).0;
        let taken = |node: &Peer| op.asked.contains(node) || op.also.contains(node);
        let free = |node: &Peer| !taken(node) && self.trusts(*node, ctx);
        ring.walk(op.object).filter(free).take(count).collect_vec()
    }

    /// Handles an operation's timeout by dropping the operation.
    pub(super) fn on_deadline(&mut self, number: Number, ctx: &mut Ctx<'_>) {
        let Some(op) = self.operations.remove(&number) else { return };
        self.follow(ctx);
        if op.done {
            return;
        }
        ctx.mark("quorum not reached");
        // A read, or a write still in its read round, had no effect. The outcome of a sent write is unknown, so it gets
        // no reply.
        if op.write.is_none() || op.round == Round::Ask {
            ctx.reply(op.id, Reply::Rejected);
        }
    }
}
