//! Tells which messages never arrived, which nodes could not hear each other, and where messages waited.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_core::__private::{DropReason, counted, whole};
use sim_core::{Peer, SimDuration};

use super::log::{Tally, What, largest, median};
use super::story::{Part, Story, drop_reason, span};
use crate::debug::explanation::steps;

/// Maximum number of nodes for which a sentence lists who hears whom.
const LISTED_MAX: usize = 9;
/// Beside other causes, fewer lost messages are not worth a sentence.
const DETAIL_MIN: u64 = 20;
/// Shorter waits for a CPU are normal.
const WAIT_MIN: SimDuration = SimDuration::ms(10);

impl Story<'_> {
    /// Adds the largest losses of messages in `range`.
    pub(super) fn tell_losses(&mut self, part: Part, range: &Range<usize>) {
        let log = self.log;
        let is_split = self.tell_split(part, range);
        let mut drops = log.select(range.clone(), &|event| match event.what {
            What::Drop(reason) => !(is_split && reason == Some(DropReason::Blocked)),
            _ => false,
        });
        // Clients find a node that is down in any outage, so the losses among nodes say more.
        let is_internal = |drop: &usize| !log[*drop].who.is_client() && !log[*drop].peer.is_client();
        if is_split || drops.iter().any(is_internal) && self.causes() > 0 {
            drops.retain(is_internal);
        }
        let key = |drop: usize| {
            let What::Drop(reason) = log[drop].what else { return (0, 0, "") };
            (log.group(log[drop].peer), log.group(log[drop].who), drop_reason(reason))
        };
        let mut part = if is_split { Part::Detail } else { part };
        for tally in largest(log.tally(&drops, &key), 2) {
            if part == Part::Detail && tally.count < DETAIL_MIN {
                break;
            }
            let own: Vec<usize> =
                drops.iter().copied().filter(|drop| key(*drop) == key(tally.first)).collect();
            let text = self.describe_losses(&tally, &own);
            self.add(part, tally.first, text, &[tally.first]);
            part = Part::Detail;
        }
    }

    fn describe_losses(&self, tally: &Tally, drops: &[usize]) -> String {
        let log = self.log;
        let arrived = log.select(tally.first..tally.last, &|event| {
            matches!(event.what, What::Message | What::Request)
                && tally.whos.contains(&event.who)
                && tally.peers.contains(&event.peer)
        });
        let lost = format!(
            "{} of kind {} from {} to {} never arrive{}",
            counted(tally.count, "message"),
            self.quote_names(drops),
            self.names(&tally.peers),
            self.names(&tally.whos),
            if tally.count == 1 { "s" } else { "" },
        );
        let lost = match log[tally.first].at == log[tally.last].at {
            true => format!("at {}, {lost}", self.at(tally.first)),
            false => format!("from {} to {}, {lost}", self.at(tally.first), self.at(tally.last)),
        };
        match log[tally.first].what {
            What::Drop(None) => {
                format!("{lost}: the receiver is down{}", self.ignored_siblings(tally, drops))
            }
            What::Drop(Some(DropReason::Overflow)) => format!("{lost}: {}", self.overflow(drops, &arrived)),
            What::Drop(reason) => {
                format!("{lost}: {}; {} others arrive", drop_reason(reason), whole(arrived.len() as u64))
            }
            _ => lost,
        }
    }

    /// Describes senders that go on using nodes that are down, although they later turn to other nodes of that group.
    fn ignored_siblings(&self, tally: &Tally, drops: &[usize]) -> String {
        let log = self.log;
        let (first, last) = (&log[tally.first], &log[tally.last]);
        let is_up = |node: &Peer| !tally.whos.contains(node) && !log.is_down(*node, last.at);
        let others: BTreeSet<Peer> = log.siblings(first.who).into_iter().filter(is_up).collect();
        if others.is_empty() || log.group(first.peer) == log.group(first.who) {
            return String::new();
        }
        let by_sender = log.tally(drops, &|drop| (log[drop].peer.raw(), 0, ""));
        let turns = |own: &&Tally| {
            let used = log.find(log.after(own.first), &|event| {
                event.what == What::Message
                    && event.peer == log[own.first].peer
                    && others.contains(&event.who)
            });
            used.is_some_and(|used| used > own.last)
        };
        let turned: Vec<usize> = by_sender.iter().filter(turns).map(|own| own.last).collect();
        let (Some(&earliest), Some(&latest)) = (turned.iter().min(), turned.iter().max()) else {
            return format!(", while {} up", self.they_are(&others));
        };
        let when = match turned.len() {
            1 => format!("{} turns to them only after {}", self.peer(latest), self.at(latest)),
            count => format!(
                "{count} senders turn to them one by one, between {} and {}",
                self.at(earliest),
                self.at(latest)
            ),
        };
        format!(". The senders go on addressing these nodes although {} up; {when}", self.they_are(&others))
    }

    /// Tells whether a link dropped messages for their size or for its full queue.
    fn overflow(&self, drops: &[usize], arrived: &[usize]) -> String {
        let log = self.log;
        let bytes = |end: &usize| {
            log.cause(*end).filter(|send| log[*send].what == What::Send).map(|send| log[send].number)
        };
        let (smallest, largest) =
            (drops.iter().filter_map(bytes).min(), arrived.iter().filter_map(bytes).max());
        let Some(smallest) = smallest.map(i64::cast_unsigned) else {
            return drop_reason(Some(DropReason::Overflow)).into();
        };
        let passing = largest.map(i64::cast_unsigned).filter(|largest| *largest < smallest);
        let mtu = self.scenario.network.link.mtu.filter(|mtu| smallest > mtu.0);
        let size = format!("each has at least {} bytes", whole(smallest));
        let small = passing.map_or_else(String::new, |bytes| {
            format!(", while {} messages of up to {} bytes arrive", whole(arrived.len() as u64), whole(bytes))
        });
        match (mtu, passing, largest) {
            (Some(mtu), ..) => format!("{size}, more than the MTU of {}{small}", whole(mtu.0)),
            (None, None, Some(_)) => "the link's queue is full".into(),
            _ => format!("{size}, too many for the link or its queue{small}"),
        }
    }

    /// Returns the nodes whose messages reach `node`, of those that are sent in `range`.
    pub(super) fn heard_by(&self, node: Peer, range: &Range<usize>) -> BTreeSet<Peer> {
        let log = self.log;
        let sends = log.select(range.clone(), &|event| event.what == What::Send && event.peer == node);
        let arrive = |send: &usize| log.arrival(*send).is_some_and(|arrival| arrival < range.end);
        sends.into_iter().filter(arrive).map(|send| log[send].who).filter(|sender| *sender != node).collect()
    }

    /// If a partition cuts links completely in `range`, adds who still hears whom. Returns whether it did.
    fn tell_split(&mut self, part: Part, range: &Range<usize>) -> bool {
        let log = self.log;
        let blocked = log.select(range.clone(), &|event| {
            event.what == What::Drop(Some(DropReason::Blocked))
                && !event.who.is_client()
                && !event.peer.is_client()
        });
        let Some(all) = log.summary(&blocked) else { return false };
        let mut nodes = log.siblings(log[all.first].who);
        nodes.extend(&all.whos);
        if nodes.len() > LISTED_MAX {
            return false;
        }
        let range = all.first..all.last + 1;
        let heard: Vec<(Peer, BTreeSet<Peer>)> =
            nodes.iter().map(|node| (*node, self.heard_by(*node, &range))).collect();
        let hears =
            |node: Peer, other: Peer| heard.iter().any(|(own, from)| *own == node && from.contains(&other));
        if blocked.iter().any(|drop| hears(log[*drop].who, log[*drop].peer)) {
            return false;
        }
        let mut clauses: Vec<String> = Vec::new();
        for (node, from) in heard.iter().filter(|(node, _)| all.whos.contains(node)) {
            let alike = heard.iter().filter(|(other, own)| own == from && all.whos.contains(other));
            let alike: BTreeSet<Peer> = alike.map(|(other, _)| *other).collect();
            let reached: BTreeSet<Peer> =
                nodes.iter().copied().filter(|other| hears(*other, *node) && !from.contains(other)).collect();
            if alike.first() == Some(node) {
                let whom = if from.is_empty() {
                    "from no node".into()
                } else {
                    format!("only from {}", self.names(from))
                };
                let one_way = match alike.len() == 1 && !reached.is_empty() {
                    true => format!(", but its own messages reach {}", self.names(&reached)),
                    false => String::new(),
                };
                clauses.push(format!("{} {whom}{one_way}", self.they(&alike, "hear")));
            }
        }
        let whole: BTreeSet<Peer> = nodes.difference(&all.whos).copied().collect();
        if !whole.is_empty() && all.whos.len() > 1 {
            clauses.push(format!("no message to {} is lost", self.names(&whole)));
        }
        let (from, until) = (self.at(all.first), self.at(all.last));
        let lost = counted(all.count, "message");
        let text = format!("from {from} to {until}, a partition drops {lost}: {}", clauses.join("; "));
        self.add(part, all.first, text, &[all.first]);
        true
    }

    /// Adds the nodes at which messages wait long before they are handled.
    pub(super) fn tell_waits(&mut self, range: &Range<usize>) {
        let log = self.log;
        let waiting =
            log.select(range.clone(), &|event| event.is_heard() && event.number >= WAIT_MIN.0 as i64);
        let Some(tally) =
            largest(log.tally(&waiting, &|message| (log.group(log[message].who), 0, "")), 1).pop()
        else {
            return;
        };
        let waits = |what: What| -> Vec<u64> {
            let own = log.select(tally.first..tally.last + 1, &|event| {
                event.what == what && tally.whos.contains(&event.who)
            });
            own.into_iter().map(|position| log[position].number.cast_unsigned()).collect()
        };
        let (messages, timers) = (waits(What::Message), waits(What::Timer));
        let longest = SimDuration(messages.iter().copied().max().unwrap_or(0));
        let is_punctual = !timers.is_empty() && timers.iter().all(|wait| *wait < WAIT_MIN.0);
        let text = format!(
            "from {} to {}, messages that have arrived at {} wait to be handled: {} in the median, up to {}{}",
            steps::at(log[tally.first].at),
            steps::at(log[tally.last].at),
            self.names(&tally.whos),
            span(SimDuration(median(messages))),
            span(longest),
            if is_punctual { ". Timers there fire on time" } else { "" },
        );
        self.add(Part::Cause, tally.first, text, &[]);
    }
}
