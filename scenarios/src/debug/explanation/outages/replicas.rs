//! Tells why nodes hold wrong views: replicas that stay behind, and failure detectors that accuse running nodes.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_core::__private::{Field, StateSnapshot, counted, whole};
use sim_core::{Peer, SimDuration, Time};

use super::log::{What, largest};
use super::story::{Part, Story, span};
use super::subject::{DECLARED_DEAD, samples};
use crate::debug::explanation::steps;

/// Maximum number of keys whose last write is followed.
const WRITES_MAX: usize = 500;

/// A field on which the watched node differs from most others.
struct Difference<'a> {
    field: &'a Field,
    /// The value that most others have.
    usual: &'a str,
    /// The handler that last changed the field.
    changed: usize,
}

fn value_in<'a>(state: &'a StateSnapshot, field: &Field) -> Option<&'a str> {
    let same = state.as_slice().iter().find(|other| (other.name, &other.item) == (field.name, &field.item));
    same.map(|same| same.value.as_str())
}

impl<'a> Story<'a> {
    /// Adds who declares running nodes dead, and what has become of the messages of one accused node.
    pub(super) fn tell_accusations(&mut self, range: &Range<usize>) {
        let log = self.log;
        let faulty: BTreeSet<Peer> =
            log.record.effective_faults().flat_map(|fault| &fault.targets).copied().collect();
        let accused = |position: usize| Peer::node(log[position].number as u32);
        let mut wrong = log.select(log.all(), &|event| {
            event.what == What::Measure
                && event.name == DECLARED_DEAD
                && (0..log.groups.len() as i64).contains(&event.number)
        });
        wrong.retain(|position| !log.is_down(accused(*position), log[*position].at));
        if wrong.iter().any(|position| !faulty.contains(&accused(*position))) {
            wrong.retain(|position| !faulty.contains(&accused(*position)));
        }
        let Some(most) =
            largest(log.tally(&wrong, &|position| (faulty.contains(&log[position].who).into(), 0, "")), 1)
                .pop()
        else {
            return self.tell_trends(range);
        };
        let text = format!(
            "{} running nodes dead {}, of {} in all{}",
            self.they(&most.whos, "declare"),
            self.during(&most),
            whole(wrong.len() as u64),
            if most.whos.is_subset(&faulty) { ". These accusers are the targets of the fault" } else { "" }
        );
        self.add(Part::Cause, most.first, text, &[]);
        self.tell_waits(range);
        let (accuser, accused) = (log[most.first].who, accused(most.first));
        let sent = log.select(range.start.min(most.first)..most.first, &|event| {
            event.what == What::Send && event.who == accused && event.peer == accuser
        });
        let delay = |send: &usize| {
            log.arrival(*send).map_or(SimDuration::FOREVER, |arrival| log[arrival].at.since(log[*send].at))
        };
        if let Some(&send) = sent.iter().rev().max_by_key(|send| {
            (log.cause(**send).is_some_and(|handler| log[handler].peer == accuser), delay(send))
        }) {
            let fate = match log.arrival(send) {
                Some(arrival) => {
                    format!(", which handles it only {} later, at {}", span(delay(&send)), self.at(arrival))
                }
                None if log.result(send).is_some() => self.loss(send),
                None => ", which never handles it".into(),
            };
            let asked = log.cause(send).filter(|handler| log[*handler].peer == accuser);
            let text = format!(
                "{} is up: at {}{}, it sends {} to {}{fate}",
                self.name(accused),
                self.at(send),
                self.trigger(asked),
                self.quote(send),
                self.name(accuser)
            );
            self.add(Part::Cause, send, text, log.result(send).as_slice());
        }
        let handler = log.cause(most.first);
        let text =
            format!("{} declares {} dead{}", self.name(accuser), self.name(accused), self.trigger(handler));
        self.add(Part::Event, most.first, text, handler.as_slice());
        self.tell_losses(if self.causes() < 3 { Part::Cause } else { Part::Detail }, range);
    }

    /// Adds the state in which a replica differs from the others, when it last changed, and what reaches it afterwards.
    pub(super) fn tell_divergence(&mut self) {
        let log = self.log;
        let range = log.between(self.subject.onset, Time::NEVER);
        let probe = log.between(self.subject.probe, Time::NEVER).start.min(log.events.len() - 1);
        let Some(node) = self.subject.watched else { return self.tell_trends(&range) };
        let behind = samples(log.record, "replica_behind");
        let last = behind.iter().rfind(|sample| sample.value > 0).map(|sample| sample.at);
        let behind: BTreeSet<Peer> = behind
            .iter()
            .filter(|sample| Some(sample.at) == last && sample.value > 0)
            .map(|sample| sample.node)
            .collect();
        self.tell_missed_write(&behind);
        let differences = self.differences(node, &behind);
        let Some(first) = differences.first() else {
            let text =
                format!("{} behind the other replicas at {}", self.they(&behind, "stay"), self.at(probe));
            self.add(Part::Cause, probe, text, &[]);
            return self.tell_losses(Part::Cause, &range);
        };
        let is_alike = |other: &&Difference<'_>| {
            (other.field.name, &other.field.value, other.usual)
                == (first.field.name, &first.field.value, first.usual)
        };
        let alike: Vec<&Difference<'_>> = differences.iter().filter(is_alike).collect();
        let items: Vec<&str> = alike.iter().map(|difference| difference.field.item.as_str()).collect();
        let changed = alike.iter().map(|difference| difference.changed).max().unwrap_or(first.changed);
        let field = format!("{} {}", first.field.name, steps::names(&items));
        let others = match behind.len() {
            1 => String::new(),
            _ => format!(". In all, {} behind", self.they(&behind, "stay")),
        };
        let text = format!(
            "at {}, {} still has {} = {}, where other nodes have {}. It last changed this at {}{}{others}",
            self.at(probe),
            self.name(node),
            field.trim_end(),
            first.field.value,
            first.usual,
            self.at(changed),
            self.trigger(Some(changed))
        );
        self.add(Part::Cause, changed, text, &[changed]);
        self.tell_exchange(node, &behind, changed);
        self.tell_losses(if self.causes() < 3 { Part::Cause } else { Part::Detail }, &range);
    }

    fn differences(&self, node: Peer, behind: &BTreeSet<Peer>) -> Vec<Difference<'a>> {
        let log = self.log;
        let Some((_, own)) = log.probed.iter().find(|(other, _)| *other == node) else { return Vec::new() };
        let is_control =
            |other: Peer| other != node && (!behind.contains(&other) || behind.len() == log.probed.len());
        let difference = |field: &'a Field| {
            let others = log.probed.iter().filter(|(other, _)| is_control(*other));
            let values = others.filter_map(|(_, state)| value_in(state, field));
            let values: Vec<&str> = values.filter(|value| *value != StateSnapshot::NO_VALUE).collect();
            let count = |value: &&str| values.iter().filter(|other| *other == value).count();
            let usual = values
                .iter()
                .copied()
                .max_by_key(count)
                .filter(|usual| *usual != field.value && count(usual) * 2 >= values.len())?;
            Some(Difference { field, usual, changed: log.watched.get(&(field.name, field.item.clone()))?.1 })
        };
        own.as_slice().iter().filter(|field| !field.item.is_empty()).filter_map(difference).collect()
    }

    /// Adds which messages a replica that is behind exchanges with the others once the faults have ended.
    fn tell_exchange(&mut self, node: Peer, behind: &BTreeSet<Peer>, changed: usize) {
        let log = self.log;
        let healed = log.healed().unwrap_or(Time::ZERO);
        let range = log.between(healed.max(log[changed].at), self.subject.probe);
        if range.is_empty() {
            return;
        }
        let is_other = |peer: Peer| peer != node && !peer.is_client() && !behind.contains(&peer);
        let heard = log.select(range.clone(), &|event| {
            event.what == What::Message && event.who == node && is_other(event.peer)
        });
        let sent = log.select(range.clone(), &|event| {
            event.what == What::Send && event.who == node && is_other(event.peer)
        });
        let own: Vec<usize> = sent
            .iter()
            .copied()
            .filter(|send| log.cause(*send).is_none_or(|handler| log[handler].what != What::Message))
            .collect();
        let name = self.name(node);
        let incoming = match heard.last() {
            None => format!("{name} receives nothing from the nodes that are up to date"),
            Some(last) => format!(
                "{name} receives {} from the nodes that are up to date, such as {}, and none of them corrects it",
                counted(heard.len() as u64, "message"),
                self.quote(*last)
            ),
        };
        let outgoing = match (own.is_empty(), sent.last()) {
            (true, None) => "It sends them nothing".into(),
            (true, Some(last)) => format!(
                "It only answers them, as with {}, and sends them nothing of its own accord",
                self.quote(*last)
            ),
            (false, _) => format!(
                "It sends them {} of kind {}",
                counted(own.len() as u64, "message"),
                self.quote_names(&own)
            ),
        };
        let text =
            format!("from {} to {}, {incoming}. {outgoing}", self.at(range.start), self.at(range.end - 1));
        self.add(Part::Cause, range.start, text, &heard[heard.len().saturating_sub(1)..]);
        // News that spreads only for a while misses the nodes that are down meanwhile.
        let kinds = log.select(log.all(), &|event| event.what == What::Send && event.who == node);
        let ceased = log.by_name(&kinds).into_iter().filter(|kind| {
            kind.last > changed && healed.since(log[kind.last].at).0 > log.record.ended.0 / 20
        });
        for kind in largest(ceased.collect(), 1) {
            let text = format!(
                "{name} sends its last {} at {}, {} before the last fault ends: {}",
                steps::quoted(log[kind.last].name),
                self.at(kind.last),
                span(healed.since(log[kind.last].at)),
                self.quote(kind.last)
            );
            self.add(Part::Cause, kind.last, text, &[]);
        }
    }

    /// Adds a key's last write whose message to a replica that is `behind` is lost, and that never reaches it later.
    fn tell_missed_write(&mut self, behind: &BTreeSet<Peer>) {
        let (log, entries) = (self.log, &self.log.record.history.entries);
        let mut keys = BTreeSet::new();
        let writes = (0..entries.len())
            .rev()
            .filter(|index| entries[*index].is_ok() && !entries[*index].operation.call.is_read_only());
        let missed = |write: usize| {
            let own = self.cargo_for(write)?;
            let sends =
                log.cargo.iter().filter(|(send, cargo)| *cargo == own && behind.contains(&log[*send].peer));
            let sends: Vec<usize> = sends.map(|(send, _)| *send).collect();
            let arrives =
                |node: Peer| sends.iter().any(|send| log[*send].peer == node && log.arrival(*send).is_some());
            Some((
                write,
                *sends.iter().rfind(|send| !arrives(log[**send].peer) && log.result(**send).is_some())?,
            ))
        };
        let mut latest = writes.filter(|write| keys.insert(entries[*write].operation.key)).take(WRITES_MAX);
        let Some((write, send)) = latest.find_map(missed) else { return };
        let text = format!(
            "{} is the last write of its key. {} sends it to {} at {}{}. No node sends it there again{}",
            self.call(write),
            self.who(send),
            self.peer(send),
            self.at(send),
            self.loss(send),
            self.so_far()
        );
        self.add(Part::Cause, send, text, log.result(send).as_slice());
        self.tell_outcome(write, None);
    }
}
