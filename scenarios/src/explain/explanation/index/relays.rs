//! Finds the node that decides the result of a request, if a program only passes the request on.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::{Entry, Value};

use super::{Index, Line};

/// Maximum number of reads that show which kinds of message pass a request on.
const READS_MAX: usize = 200;

/// A request at one node, and that node's answer.
#[derive(Clone, Copy)]
pub struct Service<'a> {
    pub request: &'a Line,
    pub reply: &'a Line,
}

impl Index<'_> {
    /// Returns the service at the next node, if `own` only passes an operation on.
    pub fn relayed<'a>(&'a self, own: Service<'a>, entry: &Entry) -> Option<Service<'a>> {
        let kinds = self.relay_kinds.get_or_init(|| self.find_relay_kinds());
        if kinds.is_empty() {
            return None;
        }
        let passes_on = |line: &Line| kinds.contains(line.name) || line.name == entry.operation.call.name();
        self.next_service(own)
            .filter(|next| passes_on(next.request))
            .or_else(|| self.later_service(own, &passes_on))
    }

    /// Returns the service at the node whose message causes the reply, if the request has been passed there later or again.
    /// Of several requests on that link, it is the one that has the longest word of the result, such as an id.
    fn later_service<'a>(
        &'a self,
        own: Service<'a>,
        passes_on: &dyn Fn(&Line) -> bool,
    ) -> Option<Service<'a>> {
        let is_result = |input: &&Line| input.is_arrival() && self.question(input).is_none_or(passes_on);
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
            // A copy or a heartbeat of the leader may cause a reply too, but that goes to several nodes.
            let mut siblings = self.effects(self.cause(reply)?);
            let is_broadcast = siblings.any(|other| {
                other.is_send()
                    && other.name == back.name
                    && other.peer != reply.peer
                    && other.text == reply.text
            });
            (!is_broadcast).then_some(Service { request, reply })
        })
    }

    /// A kind passes requests on if the answers to it always bring the result of a read. A copy for a backup serves no
    /// read, and the answer to a question about the commit index lacks the result.
    fn find_relay_kinds(&self) -> BTreeSet<&'static str> {
        let entries = self.record.history.entries.iter().enumerate();
        let reads = entries.filter(|(_, entry)| self.has_programs() && entry.operation.call.is_read_only());
        let sample = |(operation, entry): (usize, &Entry)| {
            let value = entry.value().filter(|value| matches!(value, Value::Int(_)))?;
            let lines = self.of_operation(operation);
            let request = lines.iter().rfind(|line| line.is_request())?;
            let reply = lines.iter().rfind(|line| line.is_reply())?;
            let next = self.next_service(Service { request, reply })?;
            Some((next.request.name, next.reply.is_reply() || self.carriers(value).contains(&next.reply)))
        };
        let mut kinds = BTreeMap::new();
        for (kind, has_result) in reads.filter_map(sample).take(READS_MAX) {
            *kinds.entry(kind).or_insert(true) &= has_result;
        }
        kinds.into_iter().filter(|(_, is_relay)| *is_relay).map(|(kind, _)| kind).collect()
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
        let back = inputs.into_iter().rfind(|input| input.is_arrival() && input.peer == arrival.who)?;
        Some(Service { request: arrival, reply: self.cause(back).filter(|sent| *sent > arrival)? })
    }
}
