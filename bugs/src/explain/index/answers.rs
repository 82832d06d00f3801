//! Pairs a message with its answer.

use std::collections::{BTreeMap, BTreeSet};

use super::{Event, Index, Line, group_by};

/// Maximum number of causes between a message and the one that asks for it.
const LINKS_MAX: usize = 8;

/// How programs answer each kind of message. They need not declare their replies.
#[derive(Default)]
pub struct Habits {
    /// The kinds that get a declared reply at least once.
    declared: BTreeSet<&'static str>,
    /// The kinds of message and of answer, where the one is sent back on at least a third of the other.
    pairs: BTreeSet<(&'static str, &'static str)>,
    /// The kinds of which a node sends one text to several nodes at once, unless it replies to them.
    broadcasts: BTreeSet<&'static str>,
}

impl Index<'_> {
    /// Returns the reply to a message. Unless the model declares it, that is the first message that the receiver sends
    /// back: at once, or after a sync or a timer that the message has started.
    pub fn answer(&self, sent: &Line) -> Option<&Line> {
        if let Some(reply) = self.replies.get(&sent.id) {
            return self.line(*reply).filter(|_| self.loss(sent).is_none());
        }
        let arrival = self.arrival(sent)?;
        // A program's timer serves all of its work, and it may send anything on any input.
        if self.has_programs() {
            let is_usual = |back: &&Line| self.habits().pairs.contains(&(sent.name, back.name));
            let is_only = |back: &&Line| {
                self.inputs_of(back)
                    .iter()
                    .filter(|own| own.peer == sent.who && own.name == sent.name)
                    .count()
                    == 1
            };
            return self.sent_back(arrival).find(is_usual).filter(is_only);
        }
        if sent.is_call() {
            return None;
        }
        let waits =
            self.effects(arrival).filter(|line| matches!(line.event, Event::Sync | Event::Arm { .. }));
        let handlers = [arrival].into_iter().chain(waits.filter_map(|wait| self.fate(wait)));
        handlers.flat_map(|step| self.effects(step)).find(|line| line.is_send() && line.peer == sent.who)
    }

    /// Returns the message of a node that has caused one of its arrivals, by way of the sender.
    pub fn question<'a>(&'a self, arrival: &'a Line) -> Option<&'a Line> {
        if !self.has_programs() {
            return self
                .causes(arrival)
                .take(LINKS_MAX)
                .find(|line| line.is_send() && line.who == arrival.who);
        }
        let answer = self.cause(arrival)?;
        let inputs = self.inputs_of(answer).into_iter().filter(|input| input.is_arrival());
        let mut sends = inputs.filter_map(|input| self.cause(input)).filter(|sent| sent.who == arrival.who);
        sends.rfind(|sent| self.answer(sent) == Some(answer))
    }

    /// Returns whether the model declares that one message is the reply to another.
    pub fn is_declared_reply(&self, call: &Line, reply: &Line) -> bool {
        self.replies.get(&call.id) == Some(&reply.id)
    }

    /// Returns whether programs send a kind of message to several nodes at once.
    pub fn is_broadcast(&self, kind: &str) -> bool {
        self.habits().broadcasts.contains(kind)
    }

    /// Returns whether the trace shows that a call which has arrived gets no reply.
    pub fn is_unanswered(&self, call: &Line) -> bool {
        let Some(arrival) = self.arrival(call).filter(|_| call.is_call() && self.answer(call).is_none())
        else {
            return false;
        };
        // If a program never declares its replies to such a call, any later message may be one.
        let goes_back = |line: &Line| line.is_send() && line.link() == arrival.link();
        !self.has_programs()
            || self.habits().declared.contains(call.name)
            || !self.after(arrival).iter().any(goes_back)
    }

    /// Iterates over the first message of each kind that a handler sends to its sender, and to no other node.
    fn sent_back<'a>(&'a self, arrival: &'a Line) -> impl Iterator<Item = &'a Line> {
        let sends = Vec::from_iter(self.effects(arrival).filter(|line| line.is_send()));
        let kinds = group_by(&sends, &|sent| sent.name).into_iter();
        kinds.filter(|same| same.iter().all(|sent| sent.peer == arrival.peer)).map(|same| same[0])
    }

    fn habits(&self) -> &Habits {
        self.habits.get_or_init(|| {
            let mut arrivals: BTreeMap<&str, usize> = BTreeMap::new();
            let mut answers: BTreeMap<(&str, &str), usize> = BTreeMap::new();
            for arrival in self.lines.iter().filter(|line| line.is_arrival()) {
                *arrivals.entry(arrival.name).or_default() += 1;
                for back in self.sent_back(arrival) {
                    *answers.entry((arrival.name, back.name)).or_default() += 1;
                }
            }
            answers.retain(|(kind, _), count| *count * 3 >= arrivals[kind]);
            let calls = self.replies.keys().filter_map(|id| self.line(*id));
            let replies = BTreeSet::from_iter(self.replies.values());
            let sends = Vec::from_iter(
                self.lines.iter().filter(|line| line.is_send() && !replies.contains(&line.id)),
            );
            let is_copy = |pair: &&[&Line]| {
                pair[0].cause == pair[1].cause && pair[0].peer != pair[1].peer && pair[0].text == pair[1].text
            };
            Habits {
                declared: calls.map(|call| call.name).collect(),
                pairs: answers.into_keys().collect(),
                broadcasts: sends.windows(2).filter(is_copy).map(|pair| pair[0].name).collect(),
            }
        })
    }
}
