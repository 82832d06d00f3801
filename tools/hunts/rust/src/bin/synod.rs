//! A register on a log without a leader, in which single-decree Paxos chooses each entry.

mod journal;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::ControlFlow;

use journal::Journal;
use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// A register on Paxos. Every node proposes, accepts and learns.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Synod {
    /// Deliberate bug. Default: none.
    #[serde(default)]
    pub bug: Option<Bug>,
}

/// A mistake in an implementation of Paxos.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Bug {
    /// An acceptor recovers its votes, but not its promises.
    ForgetsPromise,
    /// A proposer counts a promise for one of its earlier ballots.
    CountsStalePromise,
    /// A proposer adopts the vote that it hears last, not the one with the highest ballot.
    AdoptsLastVote,
}

/// The time after which a node no longer proposes a request.
const PATIENCE: SimDuration = SimDuration::ms(500);

// The kinds of records.
const BOOTED: u64 = 0;
const PROMISED: u64 = 1;
const VOTED: u64 = 2;
const CHOSEN: u64 = 3;

type Slot = usize;
/// The round, the proposer, and the number of its boots.
type Ballot = [u64; 3];
type Vote = (Ballot, Entry);

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Entry {
    process: u32,
    serial: u32,
    /// `None` for a read.
    written: Option<i64>,
}

impl Entry {
    fn encode(self) -> [u64; 4] {
        let Entry { process, serial, written } = self;
        [process.into(), serial.into(), written.is_some().into(), written.unwrap_or(0) as u64]
    }

    fn decode(words: &[u64]) -> Entry {
        let written = (words[2] == 1).then_some(words[3] as i64);
        Entry { process: words[0] as u32, serial: words[1] as u32, written }
    }
}

#[derive(Clone, Debug, Hash)]
pub enum Message {
    Prepare(Slot, Ballot),
    Promise(Slot, Ballot, Option<Vote>),
    Accept(Slot, Ballot, Entry),
    Accepted(Slot, Ballot),
    /// The round that the acceptor has promised instead.
    Refuse(u64),
    /// The entries from this slot on.
    Chosen(Slot, Vec<Entry>),
}

#[derive(Default)]
struct Acceptor {
    promised: Ballot,
    vote: Option<Vote>,
}

/// An attempt to fill the first open slot.
struct Proposal {
    ballot: Ballot,
    entry: Entry,
    /// The ballot of the vote from which the entry was taken.
    adopted: Option<Ballot>,
    promises: BTreeSet<Peer>,
    votes: BTreeSet<Peer>,
}

pub struct Member {
    nodes: u32,
    bug: Option<Bug>,
    journal: Journal<Message>,
    boots: u64,
    round: u64,
    acceptors: BTreeMap<Slot, Acceptor>,
    proposal: Option<Proposal>,
    requests: VecDeque<(RequestId, Entry, Time)>,
    log: Vec<Entry>,
    value: Option<i64>,
    /// The serial of each client process's last write.
    sessions: BTreeMap<u32, u32>,
}

type Ctx<'a> = Context<'a, Message, ()>;

impl Node for Member {
    type Config = (u32, Option<Bug>);
    type Message = Message;
    type Timer = ();

    fn boot(&(nodes, bug): &Self::Config, ctx: &mut Ctx<'_>) -> Member {
        let (journal, records) = Journal::open(ctx);
        let (boots, round, acceptors, proposal, requests, log, value, sessions) = Default::default();
        let mut member =
            Member { nodes, bug, journal, boots, round, acceptors, proposal, requests, log, value, sessions };
        records.iter().for_each(|record| member.recover(record));
        member.journal.write(&[BOOTED], ctx);
        member
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let written = match request.operation.call {
            Call::Read => None,
            Call::Write(Value::Int(value)) => Some(value),
            _ => return ctx.reply(request.id, Reply::Rejected),
        };
        let RequestId { process, serial, .. } = request.id;
        self.requests.push_back((request.id, Entry { process, serial, written }, ctx.now()));
        if self.proposal.is_none() {
            self.propose(ctx);
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        self.propose(ctx);
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let open = self.log.len();
        match message {
            Message::Prepare(slot, _) | Message::Accept(slot, ..) if slot < open => {
                self.journal.send(from, Message::Chosen(slot, self.log[slot..].to_vec()), ctx);
            }
            Message::Prepare(slot, ballot) => self.answer(from, slot, ballot, None, ctx),
            Message::Accept(slot, ballot, entry) => self.answer(from, slot, ballot, Some(entry), ctx),
            Message::Promise(slot, ballot, vote) if slot == open => self.on_promise(from, ballot, vote, ctx),
            Message::Accepted(slot, ballot) if slot == open => self.on_accepted(from, ballot, ctx),
            Message::Refuse(round) => self.round = self.round.max(round),
            Message::Chosen(first, entries) if (first..first + entries.len()).contains(&open) => {
                self.learn(&entries[open - first..], ctx);
            }
            _ => {}
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.journal.on_synced(sync, result, ctx);
    }
}

impl Member {
    fn recover(&mut self, record: &[u64]) {
        match *record {
            [BOOTED] => self.boots += 1,
            [PROMISED, slot, round, node, boots] if self.bug != Some(Bug::ForgetsPromise) => {
                self.acceptors.entry(slot as Slot).or_default().promised = [round, node, boots];
            }
            [VOTED, slot, round, node, boots, ref entry @ ..] => {
                let promised = [round, node, boots];
                let vote = Some((promised, Entry::decode(entry)));
                self.acceptors.insert(slot as Slot, Acceptor { promised, vote });
            }
            [CHOSEN, ref entries @ ..] => {
                entries.chunks(4).for_each(|entry| self.apply(Entry::decode(entry)))
            }
            _ => {}
        }
    }

    fn propose(&mut self, ctx: &mut Ctx<'_>) {
        self.proposal = None;
        self.requests.retain(|(.., arrived)| ctx.now().since(*arrived) < PATIENCE);
        let Some(&(_, entry, _)) = self.requests.front() else { return };
        self.round += 1;
        let ballot = [self.round, ctx.me().index() as u64, self.boots];
        let (adopted, promises, votes) = Default::default();
        self.proposal = Some(Proposal { ballot, entry, adopted, promises, votes });
        self.broadcast(&Message::Prepare(self.log.len(), ballot), ctx);
        let timeout = SimDuration::ms(40 + ctx.rng().below(40));
        ctx.arm((), timeout);
    }

    /// Answers an `Accept` if there is an entry, or else a `Prepare`.
    fn answer(&mut self, from: Peer, slot: Slot, ballot: Ballot, entry: Option<Entry>, ctx: &mut Ctx<'_>) {
        self.round = self.round.max(ballot[0]);
        let acceptor = self.acceptors.entry(slot).or_default();
        if ballot < acceptor.promised {
            return self.journal.send(from, Message::Refuse(acceptor.promised[0]), ctx);
        }
        acceptor.promised = ballot;
        if let Some(entry) = entry {
            acceptor.vote = Some((ballot, entry));
            self.journal.write(&[&[VOTED, slot as u64][..], &ballot, &entry.encode()].concat(), ctx);
            self.journal.send(from, Message::Accepted(slot, ballot), ctx);
        } else {
            self.journal.write(&[&[PROMISED, slot as u64][..], &ballot].concat(), ctx);
            self.journal.send(from, Message::Promise(slot, ballot, acceptor.vote), ctx);
        }
    }

    fn on_promise(&mut self, from: Peer, ballot: Ballot, vote: Option<Vote>, ctx: &mut Ctx<'_>) {
        let quorum = self.quorum();
        let Some(proposal) = self.proposal.as_mut().filter(|own| own.promises.len() < quorum) else { return };
        if ballot != proposal.ballot && self.bug != Some(Bug::CountsStalePromise) {
            return;
        }
        if let Some((voted, entry)) = vote
            && (Some(voted) > proposal.adopted || self.bug == Some(Bug::AdoptsLastVote))
        {
            (proposal.adopted, proposal.entry) = (Some(voted), entry);
        }
        proposal.promises.insert(from);
        if proposal.promises.len() == quorum {
            let accept = Message::Accept(self.log.len(), proposal.ballot, proposal.entry);
            self.broadcast(&accept, ctx);
        }
    }

    fn on_accepted(&mut self, from: Peer, ballot: Ballot, ctx: &mut Ctx<'_>) {
        let quorum = self.quorum();
        let Some(proposal) = self.proposal.as_mut().filter(|own| own.ballot == ballot) else { return };
        proposal.votes.insert(from);
        if proposal.votes.len() == quorum {
            let entry = proposal.entry;
            self.broadcast(&Message::Chosen(self.log.len(), vec![entry]), ctx);
            self.learn(&[entry], ctx);
        }
    }

    fn learn(&mut self, entries: &[Entry], ctx: &mut Ctx<'_>) {
        let mut record = vec![CHOSEN];
        for &entry in entries {
            record.extend(entry.encode());
            self.apply(entry);
            let reply = match entry.written {
                Some(_) => Reply::done(),
                None => Reply::value(self.value.map_or(Value::Nil, Value::Int)),
            };
            for (id, ..) in self.requests.iter().filter(|(_, own, _)| *own == entry) {
                self.journal.reply(*id, reply.clone(), ctx);
            }
            self.requests.retain(|(_, own, _)| *own != entry);
        }
        self.journal.write(&record, ctx);
        self.propose(ctx);
    }

    fn apply(&mut self, entry: Entry) {
        self.acceptors.remove(&self.log.len());
        self.log.push(entry);
        if entry.written.is_some() && self.sessions.get(&entry.process) < Some(&entry.serial) {
            self.sessions.insert(entry.process, entry.serial);
            self.value = entry.written;
        }
    }

    fn quorum(&self) -> usize {
        self.nodes as usize / 2 + 1
    }

    fn broadcast(&mut self, message: &Message, ctx: &mut Ctx<'_>) {
        (0..self.nodes).for_each(|node| self.journal.send(Peer::node(node), message.clone(), ctx));
    }
}

/// No two nodes learn different entries for a slot.
#[derive(Default)]
pub struct Agreement(BTreeMap<Slot, Entry>);

impl Observer<Member> for Agreement {
    fn after(&mut self, step: &Step<'_, Member>) -> ControlFlow<Violation> {
        let last = step.states.get(step.node).and_then(|member| member.log.iter().enumerate().next_back());
        let Some((slot, entry)) = last else { return ControlFlow::Continue(()) };
        let first = *self.0.entry(slot).or_insert(*entry);
        if first == *entry {
            return ControlFlow::Continue(());
        }
        let detail = format!("slot {slot} has both {first:?} and {entry:?}");
        ControlFlow::Break(Violation { at: step.at, node: step.node, property: "agreement".into(), detail })
    }
}

impl Model for Synod {
    type Node = Member;
    type Invariants = Agreement;

    const NAME: &'static str = "Synod";
    const SUMMARY: &'static str = "a register on Paxos without a leader";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<(u32, Option<Bug>)>> {
        cluster.alike((cluster.nodes, self.bug))
    }
}

squall::main!(Synod);
