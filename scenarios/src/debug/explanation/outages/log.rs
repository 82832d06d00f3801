//! A compact trace of a run, with the links between its events. Events are addressed by their position in it.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_core::__private::{DropReason, FxIndexMap, FxIndexSet, Record, StateSnapshot, TraceLine};
use sim_core::{Peer, RoleClass, Terminology, Time, Value};

/// Stands for no position in [`Event::cause`] and [`Event::result`].
pub(super) const NONE: u32 = u32::MAX;

/// The kind of an event. The comments state the meaning of [`Event::name`] and [`Event::number`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum What {
    /// For this kind and the next four, the number is the operation's index in the history.
    Invoke,
    Attempt,
    Request,
    Reply,
    Complete,
    /// The message's kind, and its size in bytes.
    Send,
    /// The message's kind, and the nanoseconds for which it waited at its receiver.
    Message,
    /// The message's kind. The reason is `None` if the receiver was down.
    Drop(Option<DropReason>),
    /// An empty name for a timer without text, which may serve all requests of its node, and the delay in nanoseconds.
    Arm,
    /// The nanoseconds for which the timer waited for the CPU.
    Timer,
    Sync,
    Synced,
    /// The mark.
    Mark,
    /// The role, and the epoch.
    Status(RoleClass),
    /// The measure, and its value.
    Measure,
    Boot,
    /// A process crashed or stopped.
    Down,
    /// The number is the injection's index in the record.
    Fault,
    Other,
}

/// One line of the trace.
pub(super) struct Event {
    pub(super) at: Time,
    pub(super) what: What,
    /// The trace's word for `what`.
    pub(super) word: &'static str,
    pub(super) name: &'static str,
    pub(super) number: i64,
    /// The node or client at which the event happens, or [`Peer::ENGINE`].
    pub(super) who: Peer,
    /// The other party, or [`Peer::ENGINE`].
    pub(super) peer: Peer,
    pub(super) cause: u32,
    /// The event that ends a message, attempt, reply, timer or sync.
    pub(super) result: u32,
    /// The line's text, as a range of [`Log::texts`].
    pub(super) text: Range<u32>,
}

/// An item that a message carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cargo {
    /// A client's value, as an index into [`Log::values`].
    Value(usize),
    /// The log and the position at which a record is stored.
    Stored(u32, u64),
    /// A log, and the start and end of a range of its records.
    Passed(u32, u64, u64),
}

/// The events of a run, or of a part of a long run.
pub(super) struct Log<'a> {
    pub(super) record: &'a Record,
    pub(super) terminology: Terminology,
    pub(super) events: Vec<Event>,
    /// Id of the first event's trace line.
    pub(super) first_line: u64,
    /// Whether the run goes on after the last event.
    pub(super) is_cut: bool,
    pub(super) texts: String,
    pub(super) values: FxIndexSet<Value>,
    /// The cargo of each send, in order.
    pub(super) cargo: Vec<(usize, Cargo)>,
    /// The invocation and the completion of each operation, by its index in the history.
    pub(super) operations: Vec<(u32, u32)>,
    /// For each node, the index of the first node of its group.
    pub(super) groups: Vec<u32>,
    /// The time at which each of the record's faults ends.
    pub(super) fault_ends: Vec<Time>,
    /// The state of each running node at the instant of [`Subject::probe`](super::subject::Subject::probe).
    pub(super) probed: Vec<(Peer, StateSnapshot)>,
    /// The state of a node after a handler that reported a rare mark, by the handler's position.
    pub(super) after_marks: FxIndexMap<usize, StateSnapshot>,
    /// For each field and item of the watched node, its value and the handler that last changed it.
    pub(super) watched: FxIndexMap<(&'static str, String), (String, usize)>,
}

/// Events that have something in common.
#[derive(Clone)]
pub(super) struct Tally {
    pub(super) first: usize,
    pub(super) last: usize,
    pub(super) count: u64,
    /// The nodes at which the events happen.
    pub(super) whos: BTreeSet<Peer>,
    /// The other parties.
    pub(super) peers: BTreeSet<Peer>,
}

/// The property that the events of a [`Tally`] share.
pub(super) type TallyKey<'k> = (u32, u32, &'k str);

impl std::ops::Index<usize> for Log<'_> {
    type Output = Event;

    fn index(&self, position: usize) -> &Event {
        &self.events[position]
    }
}

impl Event {
    /// Returns whether the event is a node's change to a leading role.
    pub(super) fn leads(&self) -> bool {
        matches!(self.what, What::Status(class) if class.leads())
    }

    /// Returns whether the event is a message that arrives from another node.
    pub(super) fn is_heard(&self) -> bool {
        self.what == What::Message && self.who != self.peer
    }
}

impl Log<'_> {
    pub(super) fn all(&self) -> Range<usize> {
        0..self.events.len()
    }

    /// Returns the positions of the events from `from` until `until`, both inclusive.
    pub(super) fn between(&self, from: Time, until: Time) -> Range<usize> {
        let start = self.events.partition_point(|event| event.at < from);
        start..self.events.partition_point(|event| event.at <= until).max(start)
    }

    /// Returns the positions after `position`.
    pub(super) fn after(&self, position: usize) -> Range<usize> {
        position + 1..self.events.len()
    }

    /// Returns the positions in `range` whose events `accepts` selects.
    pub(super) fn select(&self, range: Range<usize>, accepts: &dyn Fn(&Event) -> bool) -> Vec<usize> {
        range.filter(|position| accepts(&self[*position])).collect()
    }

    pub(super) fn find(&self, mut range: Range<usize>, accepts: &dyn Fn(&Event) -> bool) -> Option<usize> {
        range.find(|position| accepts(&self[*position]))
    }

    pub(super) fn find_last(
        &self,
        mut range: Range<usize>,
        accepts: &dyn Fn(&Event) -> bool,
    ) -> Option<usize> {
        range.rfind(|position| accepts(&self[*position]))
    }

    pub(super) fn text(&self, position: usize) -> &str {
        let Range { start, end } = self[position].text;
        &self.texts[start as usize..end as usize]
    }

    pub(super) fn cause(&self, position: usize) -> Option<usize> {
        known(self[position].cause)
    }

    pub(super) fn result(&self, position: usize) -> Option<usize> {
        known(self[position].result)
    }

    /// Returns the event at which a message or an attempt arrives, unless it is lost.
    pub(super) fn arrival(&self, sent: usize) -> Option<usize> {
        self.result(sent).filter(|result| !matches!(self[*result].what, What::Drop(_)))
    }

    /// Returns the invocation of an operation, and its completion or else the last event.
    pub(super) fn operation(&self, index: usize) -> Option<(usize, usize)> {
        let (begin, end) = *self.operations.get(index)?;
        Some((known(begin)?, known(end).unwrap_or(self.events.len() - 1)))
    }

    /// Returns the effects of the handler at `handler` that are of the kind `what`.
    pub(super) fn effects(&self, handler: usize, what: What) -> Vec<usize> {
        let own = self.after(handler).take_while(|position| self.cause(*position) == Some(handler));
        own.filter(|position| self[*position].what == what).collect()
    }

    /// Returns the first message that the receiver of `arrival` sends back: at once, or after a sync or a timer that
    /// the message has started.
    pub(super) fn answer(&self, arrival: usize) -> Option<usize> {
        let waits = [What::Sync, What::Arm].into_iter().flat_map(|what| self.effects(arrival, what));
        let handlers = [arrival].into_iter().chain(waits.filter_map(|wait| self.result(wait)));
        let mut sends = handlers.flat_map(|handler| self.effects(handler, What::Send));
        sends.find(|send| self[*send].peer == self[arrival].peer)
    }

    /// Returns `position` and its causes, latest first, as far as a timer. A timer may serve other requests than the
    /// one that set it.
    pub(super) fn chain(&self, position: usize) -> Vec<usize> {
        /// Two nodes that always answer each other make a chain as long as the run.
        const LINKS_MAX: usize = 64;
        let earlier = |link: &usize| self.cause(*link).filter(|_| self[*link].what != What::Timer);
        std::iter::successors(Some(position), earlier).take(LINKS_MAX).collect()
    }

    pub(super) fn cargo_of(&self, send: usize) -> impl Iterator<Item = Cargo> {
        let start = self.cargo.partition_point(|(position, _)| *position < send);
        self.cargo[start..].iter().take_while(move |(position, _)| *position == send).map(|(_, item)| *item)
    }

    /// Returns a number that the nodes of one group share. All clients are one group.
    pub(super) fn group(&self, peer: Peer) -> u32 {
        if peer.is_client() { NONE } else { self.groups.get(peer.index()).copied().unwrap_or(0) }
    }

    /// Returns the other nodes of a node's group.
    pub(super) fn siblings(&self, node: Peer) -> BTreeSet<Peer> {
        let nodes = (0..self.groups.len() as u32).map(Peer::node);
        nodes.filter(|other| *other != node && self.group(*other) == self.group(node)).collect()
    }

    /// Returns whether a node's process is down at a time.
    pub(super) fn is_down(&self, node: Peer, at: Time) -> bool {
        use sim_core::__private::ProcessEvent::{Crashed, Halted};
        let last = self.record.lives.iter().rfind(|change| change.node == node && change.at <= at);
        last.is_some_and(|change| matches!(change.life, Crashed | Halted))
    }

    /// Returns the hop of a send: the groups of its sender and its receiver, and its kind.
    pub(super) fn hop(&self, send: usize) -> TallyKey<'static> {
        (self.group(self[send].who), self.group(self[send].peer), self[send].name)
    }

    /// Groups events by a key, in the order in which the keys first occur.
    pub(super) fn tally<'k>(&self, positions: &[usize], key: &dyn Fn(usize) -> TallyKey<'k>) -> Vec<Tally> {
        let mut tallies: FxIndexMap<TallyKey<'k>, Tally> = FxIndexMap::default();
        for &position in positions {
            let (whos, peers) = (BTreeSet::new(), BTreeSet::new());
            let new = Tally { first: position, last: position, count: 0, whos, peers };
            let tally = tallies.entry(key(position)).or_insert(new);
            (tally.last, tally.count) = (position, tally.count + 1);
            tally.whos.insert(self[position].who);
            tally.peers.insert(self[position].peer);
        }
        tallies.into_values().collect()
    }

    pub(super) fn trace_line(&self, position: usize) -> TraceLine {
        let event = &self[position];
        let name = |peer| if peer == Peer::ENGINE { String::new() } else { self.record.name_of(peer) };
        let entry = self.record.history.entries.get(event.number as usize);
        let entry = entry.filter(|_| matches!(event.what, What::Invoke | What::Complete));
        TraceLine {
            id: self.first_line + position as u64,
            cause: self.cause(position).map(|cause| self.first_line + cause as u64),
            operation: entry.map(|entry| entry.invoked_index),
            at: event.at,
            who: name(event.who),
            what: event.word,
            peer: name(event.peer),
            text: self.text(position).to_string(),
        }
    }

    /// Returns one tally of all `positions`, unless there are none.
    pub(super) fn summary(&self, positions: &[usize]) -> Option<Tally> {
        self.tally(positions, &|_| (0, 0, "")).pop()
    }

    /// Groups events by the node at which they happen.
    pub(super) fn by_node(&self, positions: &[usize]) -> Vec<Tally> {
        self.tally(positions, &|position| (self[position].who.raw(), 0, ""))
    }

    /// Groups events by their names.
    pub(super) fn by_name(&self, positions: &[usize]) -> Vec<Tally> {
        self.tally(positions, &|position| (0, 0, self[position].name))
    }

    /// Returns the first event in `range` at which the process of `node` ends.
    pub(super) fn next_down(&self, node: Peer, range: Range<usize>) -> Option<usize> {
        self.find(range, &|event| event.what == What::Down && event.who == node)
    }

    /// Returns whether a message passes on a range of a log.
    pub(super) fn has_range(&self, send: usize) -> bool {
        self.cargo_of(send).any(|cargo| matches!(cargo, Cargo::Passed(..)))
    }

    /// Returns the time at which the last fault ends.
    pub(super) fn healed(&self) -> Option<Time> {
        self.faults().map(|(_, end)| end).max()
    }

    /// Iterates over the start and the end of each fault that has an effect.
    pub(super) fn faults(&self) -> impl Iterator<Item = (Time, Time)> {
        let faults = self.record.faults.iter().zip(&self.fault_ends);
        faults.filter(|(fault, _)| fault.no_effect.is_none()).map(|(fault, end)| (fault.at, *end))
    }
}

fn known(position: u32) -> Option<usize> {
    (position != NONE).then_some(position as usize)
}

/// Returns the `count` largest tallies, largest first. Of equal ones, the earlier comes first.
pub(super) fn largest(mut tallies: Vec<Tally>, count: usize) -> Vec<Tally> {
    let mut found = Vec::new();
    while found.len() < count {
        let Some(index) = (0..tallies.len()).rev().max_by_key(|index| tallies[*index].count) else { break };
        found.push(tallies.remove(index));
    }
    found
}

/// Returns the median, or 0 if there are no numbers.
pub(super) fn median(mut numbers: Vec<u64>) -> u64 {
    numbers.sort_unstable();
    numbers.get(numbers.len() / 2).copied().unwrap_or(0)
}
