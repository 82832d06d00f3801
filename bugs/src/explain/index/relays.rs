//! Finds the node that decides the result of a request, if a program only passes the request on.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::{Entry, Value};

use super::{Index, Line};

/// Maximum number of operations that show which kinds of message pass a request on.
const SAMPLES_MAX: usize = 500;

/// The kinds of message in which programs pass a client's request on, and those that bring its result back.
#[derive(Default)]
pub struct Relays {
    requests: BTreeSet<&'static str>,
    results: BTreeSet<&'static str>,
}

/// What a kind of message has been sent for, as the only one for an operation whose reply follows from its answer.
#[derive(Default)]
struct Uses {
    updates: bool,
    reads: bool,
    /// Whether the answers have had the number that a read returns.
    has_result: BTreeSet<bool>,
    answers: BTreeSet<&'static str>,
}

/// A request at one node, and that node's answer.
#[derive(Clone, Copy)]
pub struct Service<'a> {
    pub request: &'a Line,
    pub reply: &'a Line,
}

impl Index<'_> {
    /// Returns the service at the next node, if `own` only passes an operation on.
    pub fn relayed<'a>(&'a self, own: Service<'a>, entry: &Entry) -> Option<Service<'a>> {
        let kinds = &self.relays().requests;
        if kinds.is_empty() {
            return None;
        }
        let passes_on = |line: &Line| kinds.contains(line.name) || line.name == entry.operation.call.name();
        let direct = self.next_service(own).filter(|next| passes_on(next.request));
        direct.or_else(|| self.later_service(own, &passes_on)).filter(|next| self.agrees(next.reply, entry))
    }

    /// Returns whether the client gets what a message says, as far as Squall can read that. Otherwise the relay has decided.
    fn agrees(&self, result: &Line, entry: &Entry) -> bool {
        match entry.value() {
            _ if result.is_reply() => true,
            Some(value @ Value::Int(_)) => self.carriers(value).contains(&result),
            // A missing key and a failed comparison are errors of the protocol.
            Some(Value::Nil) if entry.operation.call.is_read_only() => true,
            Some(Value::Bool(false)) => true,
            _ => result.text.contains("error") == entry.is_failed(),
        }
    }

    /// Returns the service at the node whose message causes the reply, if the request has been passed there later or again.
    /// Of several requests on that link, it is the one that has the longest word of the result, such as an id.
    fn later_service<'a>(
        &'a self,
        own: Service<'a>,
        passes_on: &dyn Fn(&Line) -> bool,
    ) -> Option<Service<'a>> {
        let is_result =
            |input: &&Line| self.may_be_result(input) && self.question(input).is_none_or(passes_on);
        self.inputs_of(own.reply).into_iter().filter(is_result).find_map(|back| {
            let reply = self.cause(back)?;
            let is_request = |line: &&Line| {
                line.is_arrival()
                    && line.link() == reply.link()
                    && passes_on(line)
                    && self.cause(line) > Some(own.request)
            };
            let shared = |request: &&Line| {
                let words = reply.text.split(|letter: char| !letter.is_alphanumeric() && letter != '-');
                words
                    .filter(|word| word.contains(char::is_numeric) && request.text.contains(word))
                    .map(str::len)
                    .max()
            };
            let request = self.between(own.request, reply).iter().filter(is_request).max_by_key(shared)?;
            Some(Service { request, reply })
        })
    }

    /// A copy or a decision of the leader may cause a reply too. Then the relay has worked out the result itself.
    fn may_be_result(&self, input: &Line) -> bool {
        input.is_arrival() && !self.is_broadcast(input.name)
    }

    /// Returns whether a node passes a client's request on here.
    pub fn passes_on(&self, line: &Line) -> bool {
        line.is_send() && self.relays().requests.contains(line.name)
    }

    /// Returns whether a message brings a result to the node that has passed a request on.
    pub fn is_result(&self, sent: &Line) -> bool {
        self.relays().results.contains(sent.name)
    }

    /// A kind passes requests on if it serves both reads and updates, or if its answers always bring the result of a read.
    /// A copy for a backup serves no read, and the answer to a question about the commit index lacks the result.
    fn relays(&self) -> &Relays {
        self.relays.get_or_init(|| {
            let entries = self.record.history.entries.iter().enumerate().filter(|_| self.has_programs());
            let samples =
                entries.filter_map(|(operation, entry)| Some((entry, self.direct_service(operation)?)));
            let mut kinds: BTreeMap<&str, Uses> = BTreeMap::new();
            for (entry, next) in samples.take(SAMPLES_MAX) {
                let uses = kinds.entry(next.request.name).or_default();
                let is_read = entry.operation.call.is_read_only();
                uses.reads |= is_read;
                uses.updates |= !is_read;
                uses.answers.insert(next.reply.name);
                if let Some(value @ Value::Int(_)) = entry.value().filter(|_| is_read) {
                    uses.has_result
                        .insert(next.reply.is_reply() || self.carriers(value).contains(&next.reply));
                }
            }
            kinds.retain(|_, uses| uses.reads && (uses.updates || uses.has_result == BTreeSet::from([true])));
            let results = kinds.values().flat_map(|uses| &uses.answers).copied().collect();
            Relays { requests: kinds.into_keys().collect(), results }
        })
    }

    fn direct_service(&self, operation: usize) -> Option<Service<'_>> {
        let lines = self.of_operation(operation);
        let request = lines.iter().rfind(|line| line.is_request())?;
        let reply = lines.iter().rfind(|line| line.is_reply())?;
        self.next_service(Service { request, reply })
    }

    /// Returns the service at the only node that a request is sent to, if the reply follows from that node's answer.
    fn next_service<'a>(&'a self, Service { request, reply }: Service<'a>) -> Option<Service<'a>> {
        // The program may handle calls of other nodes in the same step.
        let is_answer = |sent: &Line| {
            let mut calls = self.inputs_of(sent).into_iter().filter_map(|input| self.cause(input));
            calls.any(|call| self.is_declared_reply(call, sent))
        };
        let sends = Vec::from_iter(self.effects(request).filter(|sent| sent.is_send() && !is_answer(sent)));
        let [forward] = sends[..] else { return None };
        let arrival =
            self.arrival(forward).filter(|_| (forward.peer.id.index() as u32) < self.record.own_nodes())?;
        if reply.who == arrival.who {
            return Some(Service { request: arrival, reply });
        }
        let inputs = self.inputs_of(reply);
        let back =
            inputs.into_iter().rfind(|input| self.may_be_result(input) && input.peer == arrival.who)?;
        Some(Service { request: arrival, reply: self.cause(back).filter(|sent| *sent > arrival)? })
    }
}
