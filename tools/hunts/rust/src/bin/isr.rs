//! A register on a log that is replicated as in Kafka. A controller elects the leader among the in-sync
//! replicas (the ISR), followers fetch from it, and an entry commits when the whole ISR has it.

mod controller;
mod journal;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use controller::{Assignment, Controller};
use journal::Journal;
use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// A register on a log with in-sync replicas and a controller.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Isr {
    /// Deliberate bug. Default: none.
    #[serde(default)]
    pub bug: Option<Bug>,
}

/// A mistake in replication with in-sync replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Bug {
    /// A follower truncates to the leader's offset, even if that is the end of an older epoch.
    B1,
    /// A follower joins the ISR at the high watermark, which lags on a new leader.
    B2,
    /// A restarted follower truncates by an answer to its previous process.
    B3,
}

const CONTROLLER: Peer = Peer::node(0);
const TICK: SimDuration = SimDuration::ms(40);
/// The time for which a member of the ISR may be behind.
const MAX_LAG: SimDuration = SimDuration::ms(300);
const MIN_ISR: usize = 2;
const BATCH: usize = 16;

// The kinds of a broker's records.
const BOOTED: u64 = 0;
const ASSIGNED: u64 = 1;
/// An offset, and the entries that replace the log from there.
const WRITTEN: u64 = 2;

/// The epoch, the client's process and serial, 1 for a write or 0 for a read, and the value.
type Entry = [u64; 5];

#[derive(Clone, Debug, Hash)]
pub enum Message {
    /// The number of the sender's boots.
    Heartbeat(u64),
    Assign(Assignment),
    /// The ISR that is to replace the one of this version.
    Alter(u64, BTreeSet<Peer>),
    /// Between a follower and the leader of this epoch.
    Log(u64, Replication),
}

#[derive(Clone, Debug, Hash)]
pub enum Replication {
    AskEnd { boots: u64, asked: u64 },
    End { boots: u64, asked: u64, found: u64, end: usize },
    Fetch(usize),
    Entries { offset: usize, entries: Vec<Entry>, watermark: usize },
}

type Ctx<'a> = Context<'a, Message, ()>;

/// What a broker knows within one epoch.
#[derive(Default)]
struct Term {
    /// The length of the log at the start of the epoch.
    start: usize,
    /// On a follower: its log is a prefix of the leader's.
    is_truncated: bool,
    /// On the leader: the length of each follower's log, and when it last had everything.
    ends: BTreeMap<Peer, usize>,
    caught_up: BTreeMap<Peer, Time>,
    /// The followers whose fetch waits for an entry.
    parked: BTreeSet<Peer>,
    proposed: Option<BTreeSet<Peer>>,
    waiting: BTreeMap<usize, RequestId>,
}

pub struct Broker {
    bug: Option<Bug>,
    me: Peer,
    journal: Journal<Message>,
    boots: u64,
    assignment: Assignment,
    term: Term,
    log: Vec<Entry>,
    /// The number of entries that are known to be committed.
    watermark: usize,
    value: Option<i64>,
    /// The serial of each client process's last write.
    sessions: BTreeMap<u64, u64>,
}

impl Node for Broker {
    type Config = Option<Bug>;
    type Message = Message;
    type Timer = ();

    fn boot(&bug: &Option<Bug>, ctx: &mut Ctx<'_>) -> Broker {
        let (mut journal, records) = Journal::open(ctx);
        let (mut boots, mut assignment, mut log) = (0, Assignment::default(), Vec::new());
        for record in records {
            match record[..] {
                [ASSIGNED, ref words @ ..] => assignment = Assignment::decode(words),
                [WRITTEN, offset, ref words @ ..] => {
                    log.truncate(offset as usize);
                    log.extend_from_slice(words.as_chunks().0);
                }
                _ => boots += 1,
            }
        }
        journal.write(&[BOOTED], ctx);
        ctx.arm((), TICK);
        let (term, watermark, value, sessions) = Default::default();
        Broker { bug, me: ctx.me(), journal, boots, assignment, term, log, watermark, value, sessions }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if !self.leads() {
            return ctx.reply(request.id, self.assignment.redirect());
        }
        let (is_write, value) = match request.operation.call {
            Call::Read => (0, 0),
            Call::Write(Value::Int(value)) => (1, value as u64),
            _ => return ctx.reply(request.id, Reply::Rejected),
        };
        let (offset, id) = (self.log.len(), request.id);
        self.term.waiting.insert(offset, id);
        let entry = [self.assignment.epoch, id.process.into(), id.serial.into(), is_write, value];
        self.write(offset, &[entry], ctx);
        std::mem::take(&mut self.term.parked).into_iter().for_each(|peer| self.feed(peer, offset, ctx));
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Assign(new) if new.version > self.assignment.version => self.adopt(new, ctx),
            Message::Log(epoch, message) if epoch == self.assignment.epoch => self.on_log(from, message, ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        ctx.arm((), TICK);
        self.journal.send(CONTROLLER, Message::Heartbeat(self.boots), ctx);
        if !self.leads() {
            return self.fetch(ctx);
        }
        let (mut isr, now) = (self.assignment.isr.clone(), ctx.now());
        isr.retain(|peer| {
            *peer == self.me || now.since(*self.term.caught_up.entry(*peer).or_insert(now)) < MAX_LAG
        });
        self.propose(isr, ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.journal.on_synced(sync, result, ctx);
    }
}

impl Broker {
    fn leads(&self) -> bool {
        self.assignment.leader == Some((self.me, self.boots))
    }

    fn last_epoch(&self) -> u64 {
        self.log.last().map_or(0, |entry| entry[0])
    }

    fn end_of(&self, epoch: u64) -> usize {
        self.log.partition_point(|entry| entry[0] <= epoch)
    }

    fn write(&mut self, offset: usize, entries: &[Entry], ctx: &mut Ctx<'_>) {
        self.log.truncate(offset);
        self.log.extend_from_slice(entries);
        self.watermark = self.watermark.min(offset);
        self.journal.write(&[&[WRITTEN, offset as u64], entries.as_flattened()].concat(), ctx);
    }

    fn send(&mut self, to: Peer, message: Replication, ctx: &mut Ctx<'_>) {
        self.journal.send(to, Message::Log(self.assignment.epoch, message), ctx);
    }

    fn adopt(&mut self, assignment: Assignment, ctx: &mut Ctx<'_>) {
        self.journal.write(&[&[ASSIGNED], &assignment.encode()[..]].concat(), ctx);
        if assignment.epoch > self.assignment.epoch {
            self.term = Term { start: self.log.len(), ..Default::default() };
        }
        (self.assignment, self.term.proposed) = (assignment, None);
        ctx.status(if self.leads() { "leader" } else { "follower" }, self.assignment.epoch);
        if self.leads() { self.advance(ctx) } else { self.fetch(ctx) }
    }

    fn fetch(&mut self, ctx: &mut Ctx<'_>) {
        let Some((leader, _)) = self.assignment.leader.filter(|(peer, _)| *peer != self.me) else { return };
        let ask = Replication::AskEnd { boots: self.boots, asked: self.last_epoch() };
        self.send(leader, if self.term.is_truncated { Replication::Fetch(self.log.len()) } else { ask }, ctx);
    }

    fn on_log(&mut self, from: Peer, message: Replication, ctx: &mut Ctx<'_>) {
        match message {
            Replication::AskEnd { boots, asked } if self.leads() => {
                let end = self.end_of(asked);
                let found = self.log[..end].last().map_or(0, |entry| entry[0]);
                self.send(from, Replication::End { boots, asked, found, end }, ctx);
            }
            Replication::End { boots, asked, found, end }
                if !self.term.is_truncated
                    && (boots == self.boots || self.bug == Some(Bug::B3))
                    && asked == self.last_epoch() =>
            {
                let is_hasty = self.bug == Some(Bug::B1);
                self.write(end.min(self.end_of(if is_hasty { asked } else { found })), &[], ctx);
                self.term.is_truncated = is_hasty || self.last_epoch() == found;
                self.fetch(ctx);
            }
            Replication::Fetch(offset) if self.leads() => self.on_fetch(from, offset, ctx),
            Replication::Entries { offset, entries, watermark }
                if self.term.is_truncated && offset == self.log.len() =>
            {
                self.write(offset, &entries, ctx);
                self.commit(watermark, ctx);
                self.fetch(ctx);
            }
            _ => {}
        }
    }

    fn on_fetch(&mut self, from: Peer, offset: usize, ctx: &mut Ctx<'_>) {
        self.term.ends.entry(from).and_modify(|end| *end = offset.max(*end)).or_insert(offset);
        if offset < self.log.len() {
            self.feed(from, offset, ctx);
        } else {
            self.term.caught_up.insert(from, ctx.now());
            self.term.parked.insert(from);
        }
        // An earlier leader may have committed anything before the start of this epoch.
        if offset >= self.watermark && (offset >= self.term.start || self.bug == Some(Bug::B2)) {
            let mut isr = self.assignment.isr.clone();
            if isr.insert(from) {
                self.term.caught_up.insert(from, ctx.now());
                self.propose(isr, ctx);
            }
        }
        self.advance(ctx);
    }

    fn feed(&mut self, follower: Peer, offset: usize, ctx: &mut Ctx<'_>) {
        let entries = self.log[offset..].iter().take(BATCH).copied().collect();
        self.send(follower, Replication::Entries { offset, entries, watermark: self.watermark }, ctx);
    }

    /// Asks for this ISR, or again for an earlier one that the controller has not yet decided on.
    fn propose(&mut self, isr: BTreeSet<Peer>, ctx: &mut Ctx<'_>) {
        if self.term.proposed.is_some() || isr != self.assignment.isr {
            let isr = self.term.proposed.get_or_insert(isr).clone();
            self.journal.send(CONTROLLER, Message::Alter(self.assignment.version, isr), ctx);
        }
    }

    fn advance(&mut self, ctx: &mut Ctx<'_>) {
        // The controller may already have admitted a proposed member.
        let joining = self.term.proposed.iter().flatten();
        let followers = self.assignment.isr.iter().chain(joining).filter(|peer| **peer != self.me);
        let everywhere = followers.map(|peer| self.term.ends.get(peer).copied().unwrap_or(0)).min();
        if self.assignment.isr.len() >= MIN_ISR {
            self.commit(everywhere.unwrap_or(0), ctx);
        }
    }

    fn commit(&mut self, watermark: usize, ctx: &mut Ctx<'_>) {
        for offset in self.watermark..watermark.min(self.log.len()) {
            let [_, process, serial, is_write, value] = self.log[offset];
            if is_write == 1 && self.sessions.get(&process) < Some(&serial) {
                self.sessions.insert(process, serial);
                self.value = Some(value as i64);
            }
            if let Some(id) = self.term.waiting.remove(&offset) {
                let current = Reply::value(self.value.map_or(Value::Nil, Value::Int));
                self.journal.reply(id, if is_write == 1 { Reply::done() } else { current }, ctx);
            }
            self.watermark = offset + 1;
        }
    }
}

squall::sim_core::node_kinds! {
    /// A node of either kind.
    pub enum Machine { Controller(Controller), Broker(Broker) }
    /// The configuration of either kind of node.
    pub enum MachineConfig;
    messages Message, timers ();
}

/// No two brokers commit different entries at an offset.
#[derive(Default)]
pub struct Agreement {
    committed: Vec<Entry>,
    checked: BTreeMap<Peer, usize>,
}

impl Observer<Machine> for Agreement {
    fn after(&mut self, step: &Step<'_, Machine>) -> ControlFlow<Violation> {
        let Some(Machine::Broker(broker)) = step.states.get(step.node) else {
            return ControlFlow::Continue(());
        };
        let checked = self.checked.insert(broker.me, broker.watermark).unwrap_or(0);
        self.committed.extend(broker.log[..broker.watermark].iter().skip(self.committed.len()));
        let differs = (checked..broker.watermark).find(|at| self.committed[*at] != broker.log[*at]);
        let Some(offset) = differs else { return ControlFlow::Continue(()) };
        let detail =
            format!("offset {offset} has both {:?} and {:?}", self.committed[offset], broker.log[offset]);
        ControlFlow::Break(Violation { at: step.at, node: step.node, property: "agreement".into(), detail })
    }
}

impl Model for Isr {
    type Node = Machine;
    type Invariants = Agreement;

    const NAME: &'static str = "Isr";
    const SUMMARY: &'static str = "a register on a log with in-sync replicas";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MachineConfig>> {
        vec![
            cluster.group("controller", 1, MachineConfig::Controller(cluster.nodes)),
            cluster.group("broker", cluster.nodes.saturating_sub(1), MachineConfig::Broker(self.bug)),
        ]
    }
}

squall::main!(Isr);
