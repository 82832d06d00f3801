//! Follows one operation through the trace: the node that served it, and the messages that it caused there.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::__private::Record;
use sim_core::Entry;

use super::index::{Event, Line, RunIndex};
use super::steps;

/// The handling of one operation.
pub(super) struct Handling<'a> {
    pub(super) entry: &'a Entry,
    /// The operation's text, in quotes.
    pub(super) call: String,
    pub(super) client: &'a str,
    /// Each request that a node handled and did not refuse, with its reply.
    pub(super) accepted: Vec<(&'a Line, Option<&'a Line>)>,
    /// The request that the client got its answer to, or else the first that a node accepted.
    pub(super) request: Option<&'a Line>,
    /// The reply to `request`.
    pub(super) reply: Option<&'a Line>,
    /// The line at which the operation completed or, if it never did, its first attempt.
    pub(super) end: &'a Line,
    /// The lines that `request` caused, except through timers.
    pub(super) effects: Vec<&'a Line>,
}

impl<'a> Handling<'a> {
    /// Returns `None` if the operation is not in the indexed part of the run.
    pub(super) fn of(run: &'a RunIndex, record: &Record, entry: &'a Entry) -> Option<Handling<'a>> {
        let own = entry.invoked_index;
        let (mut first, mut end, mut requests) = (None, None, Vec::<(u32, &Line, Option<&Line>)>::new());
        for line in run.during(entry.invoked, record.ended) {
            match line.event {
                Event::Attempt { operation } if operation == own => first = first.or(Some(line)),
                Event::Completed if line.operation == Some(own) => end = Some(line),
                Event::Request { operation, attempt, .. } if operation == own => {
                    requests.push((attempt, line, None))
                }
                Event::Reply { operation, attempt, is_done } if operation == own => {
                    let Some(index) = requests.iter().rposition(|(other, ..)| *other == attempt) else {
                        continue;
                    };
                    if is_done { requests[index].2 = Some(line) } else { _ = requests.remove(index) }
                }
                _ => {}
            }
        }
        let (first, end) = (first?, end.or(first)?);
        let accepted: Vec<_> = requests.into_iter().map(|(_, request, reply)| (request, reply)).collect();
        let answered =
            accepted.iter().find(|(_, reply)| reply.is_some_and(|reply| Some(reply.id) == end.cause));
        let (request, reply) = answered.or(accepted.first()).copied().unzip();
        let call = steps::quoted(&record.methods.describe(&entry.operation));
        let effects = request.map_or_else(Vec::new, |request| descendants(run, request));
        Some(Handling {
            entry,
            call,
            client: &first.who,
            accepted,
            request,
            reply: reply.flatten(),
            end,
            effects,
        })
    }

    /// Returns the name of the node that served the operation.
    pub(super) fn server(&self) -> Option<&'a str> {
        self.request.map(|request| request.who.as_str())
    }

    /// Returns whether the server replied before any other node could have responded to what it sent after the request.
    pub(super) fn is_answered_alone(&self, run: &RunIndex) -> bool {
        let (Some(request), Some(reply)) = (self.request, self.reply) else { return false };
        // The nodes that may know of the request, each with the line from which on.
        let mut informed = BTreeMap::from([(request.who.as_str(), request.id)]);
        for line in run.between(request.id, reply.id).iter().filter(|line| line.is_arrival()) {
            if informed.get(line.peer.as_str()).is_some_and(|since| line.cause > Some(*since)) {
                if line.who == request.who {
                    return false;
                }
                informed.entry(&line.who).or_insert(line.id);
            }
        }
        !run.causes(reply).take_while(|line| line.id > request.id).any(Line::is_arrival)
    }

    /// Returns the last message from each other node that the request caused and the server handled before it replied.
    pub(super) fn answers(&self) -> Vec<&'a Line> {
        let Some(reply) = self.reply else { return Vec::new() };
        let mut answers: Vec<&Line> = Vec::new();
        for line in self
            .effects
            .iter()
            .filter(|line| line.is_arrival() && line.who == reply.who && line.id < reply.id)
        {
            answers.retain(|earlier| earlier.peer != line.peer);
            answers.push(line);
        }
        answers
    }

    /// Returns the messages by which the server passes the operation on: the first to each node, of the kind that it
    /// sent last before it replied.
    pub(super) fn onward(&self) -> Vec<&'a Line> {
        let sends = || {
            self.effects
                .iter()
                .copied()
                .filter(|line| line.is_send() && Some(line.who.as_str()) == self.server())
        };
        let replying = self.reply.and_then(|reply| reply.cause).unwrap_or(0);
        let kind = sends().rfind(|line| line.id < replying).or(sends().next()).and_then(Line::kind);
        first_to_each(sends().filter(|line| line.kind() == kind))
    }
}

/// Returns the first of `sends` to each receiver.
pub(super) fn first_to_each<'a>(sends: impl Iterator<Item = &'a Line>) -> Vec<&'a Line> {
    let mut seen = BTreeSet::new();
    sends.filter(|line| seen.insert(line.peer.as_str())).collect()
}

/// Returns the first lines that `start` caused, directly or not.
fn descendants<'a>(run: &'a RunIndex, start: &'a Line) -> Vec<&'a Line> {
    const LINES_MAX: usize = 400;
    let mut found = vec![start];
    for line in run.between(start.id + 1, u64::MAX) {
        let Some(Ok(index)) = line.cause.map(|cause| found.binary_search_by_key(&cause, |line| line.id))
        else {
            continue;
        };
        // A timer, or a sync that follows a sync, does work for other requests.
        let is_next_sync = line.event == Event::Sync && matches!(found[index].event, Event::Synced(_));
        if line.event != Event::Timer && !is_next_sync {
            found.push(line);
        }
        if found.len() >= LINES_MAX {
            break;
        }
    }
    found
}
