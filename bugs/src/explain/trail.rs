//! Follows one operation through the trace: its attempts, the node that served it, and the messages that it caused.

use std::collections::BTreeMap;

use checks::consistency::workloads::effects::call_value;
use sim_core::records::audit::request_id;
use sim_core::{Entry, Value};

use super::index::{Event, Index, Line, Party, Service, first_to_each};

/// Maximum number of operations in a sample, and of the lines that one operation causes.
const SAMPLE_MAX: usize = 100;
const LINES_MAX: usize = 2_000;
/// Maximum number of nodes that pass one request on.
const RELAYS_MAX: usize = 3;

pub struct Trail<'a> {
    /// The operation's index in the history.
    pub operation: usize,
    pub entry: &'a Entry,
    /// The value by which messages refer to the operation, and those messages.
    pub value: Option<Value>,
    pub carriers: Vec<&'a Line>,
    /// Each request that a node handled and did not refuse, with its reply.
    pub accepted: Vec<(&'a Line, Option<&'a Line>)>,
    /// The request that the client got its answer to, or else the first that a node accepted. With a relay, these are the
    /// lines of the node that decides the result.
    pub request: Option<&'a Line>,
    pub reply: Option<&'a Line>,
    /// The client's request and its reply, if their node only passes the request on.
    pub relay: Option<Service<'a>>,
    /// The messages in which the node that the client asks passes an update on.
    pub passes: Vec<&'a Line>,
    pub completion: Option<&'a Line>,
    /// The completion, or else the last line of the index.
    pub end: &'a Line,
    /// The causes of the completion, latest first.
    pub chain: Vec<&'a Line>,
    /// The lines from the invocation to the end.
    pub lines: Vec<&'a Line>,
    /// The lines that `request` causes, even after the end.
    pub effects: Vec<&'a Line>,
}

impl<'a> Trail<'a> {
    /// Returns the trails of a sample of the operations, evenly spread over those in the index.
    pub fn sample(run: &'a Index<'a>, operations: &[usize]) -> Vec<Trail<'a>> {
        let traced = Vec::from_iter(operations.iter().filter(|index| !run.of_operation(**index).is_empty()));
        let sample = traced.iter().step_by(traced.len().div_ceil(SAMPLE_MAX).max(1));
        sample.filter_map(|operation| Trail::of(run, **operation)).collect()
    }

    /// Returns `None` for an operation that begins outside the index.
    pub fn of(run: &'a Index<'a>, operation: usize) -> Option<Trail<'a>> {
        let entry = &run.record.history.entries[operation];
        let own = run.of_operation(operation);
        let begin = *own.first().filter(|first| first.event == Event::Invoke)?;
        let completion = own.iter().copied().find(|line| line.event == Event::Completed);
        let end = completion.unwrap_or(run.last());
        let value = value_of(run, operation);
        let mut carriers = value.as_ref().map_or_else(Vec::new, |value| run.carriers(value));
        if run.has_programs() && entry.operation.key.is_some() {
            carriers = run.true_carriers(&carriers, begin, entry);
        }
        carriers.retain(|sent| *sent > begin);
        let accepted = accepted(&own);
        let answered = accepted.iter().find(|(_, reply)| reply.is_some() && *reply == run.cause(end));
        let served = answered.or(accepted.first()).copied().or_else(|| refused(run, entry, &own));
        let mut request = served.map(|(request, _)| request);
        let mut reply = served.and_then(|(_, reply)| reply);
        let first = request.zip(reply).map(|(request, reply)| Service { request, reply });
        let services = std::iter::successors(first, |own| run.relayed(*own, entry));
        let decider = services.skip(1).take(RELAYS_MAX).last();
        if let Some(decider) = decider {
            request = Some(decider.request);
            reply = Some(decider.reply);
        }
        let relay = decider.and(first);
        // A handler may also serve other operations. The numbers in a program's message need not be values of clients.
        let is_exact = !carriers.is_empty() && !run.has_processes();
        let is_own = |line: &Line| match line.operation {
            Some(other) => other as usize == operation,
            None => {
                !is_exact
                    || !run.carries_a_value(line)
                    || carriers.binary_search_by_key(&line.id, |own| own.id).is_ok()
            }
        };
        let mut chain = completion.map_or_else(Vec::new, |end| run.chain(end));
        // Another node may pass on a request of its own in the step in which it answers, and so cause the last round.
        let is_other =
            |link: &Line| run.passes_on(link) && request.is_some_and(|own| link > own && own.who != link.who);
        let is_foreign = |link: &&Line| {
            *link < begin || !is_own(link) || link.is_arrival() && run.cause(link).is_some_and(is_other)
        };
        chain.truncate(chain.iter().position(is_foreign).unwrap_or(chain.len()));
        let mut lines =
            descendants(run, &[&own[..], &carriers].concat(), &|line| line <= end && is_own(line));
        lines.extend(chain.iter().flat_map(|link| run.marks(link).into_iter().chain([*link])));
        lines.sort_by_key(|line| line.id);
        lines.dedup();
        let follows = |line: &Line| (line.operation.is_none() || is_own(line)) && !is_other(line);
        let effects = descendants(run, request.as_slice(), &follows);
        Some(Trail {
            operation,
            entry,
            value,
            carriers,
            accepted,
            request,
            reply,
            relay,
            passes: first.map_or_else(Vec::new, |own| run.passes(own, operation)),
            completion,
            end,
            chain,
            lines,
            effects,
        })
    }

    pub fn select(&self, accepts: impl Fn(&Line) -> bool) -> Vec<&'a Line> {
        self.lines.iter().copied().filter(|line| accepts(line)).collect()
    }

    pub fn is_read(&self) -> bool {
        self.entry.operation.call.is_read_only()
    }

    /// Returns whether a message only brings the request to the server, or its result back.
    pub fn is_relayed_in(&self, sent: &Line) -> bool {
        self.relay.is_some() && (Some(sent) < self.request || Some(sent) == self.reply)
    }

    pub fn server(&self) -> Option<&'a Party> {
        self.request.map(|request| &*request.who)
    }

    /// Returns whether the server replied before any other node could have responded to what it sent after the request.
    pub fn is_answered_alone(&self, run: &Index<'_>) -> bool {
        let (Some(request), Some(reply)) = (self.request, self.reply) else { return false };
        // The nodes that may know of the request, each with the line from which on.
        let mut informed = BTreeMap::from([(request.who.id, request)]);
        for line in run.between(request, reply).iter().filter(|line| line.is_arrival()) {
            if informed.get(&line.peer.id).is_some_and(|since| run.cause(line) > Some(since)) {
                if line.who == request.who {
                    return false;
                }
                informed.entry(line.who.id).or_insert(line);
            }
        }
        !run.causes(reply).take_while(|line| *line > request).any(Line::is_arrival)
    }

    /// Returns the last message from each other node that the request caused and the server handled before it replied.
    pub fn answers(&self) -> Vec<&'a Line> {
        let is_answer = |line: &&Line| {
            line.is_arrival()
                && Some(*line) != self.request
                && self.reply.is_some_and(|reply| line.who == reply.who && *line < reply)
        };
        first_to_each(self.chain.iter().chain(self.effects.iter().rev()).copied().filter(is_answer))
    }

    /// Returns the effects at the server that follow from the request alone. If a program acts on several inputs in one
    /// step, Squall cannot tell which effect is for which.
    pub fn own_acts(&self, run: &'a Index<'a>) -> Vec<&'a Line> {
        let mut own: Vec<&Line> = Vec::new();
        let Some(request) = self.request else { return own };
        for act in self.effects.iter().copied().filter(|line| line.who == request.who && !line.is_handler()) {
            let inputs = run.inputs_of(act);
            let is_own = |input: &&'a Line| {
                self.effects.contains(input) && run.question(input).is_none_or(|asked| own.contains(&asked))
            };
            let is_twin = |other: &Line| other != act && other.hop() == act.hop() && other.peer == act.peer;
            if inputs.iter().all(is_own) || inputs.contains(&request) && !run.effects(request).any(is_twin) {
                own.push(act);
            }
        }
        own
    }

    /// Returns the messages by which the server passes the operation on: the first to each node, of the kind that it
    /// sent last before it replied.
    pub fn onward(&self, run: &Index<'_>) -> Vec<&'a Line> {
        let sends = || {
            let own = self.effects.iter().copied().filter(|line| Some(&*line.who) == self.server());
            own.filter(|line| line.is_send() && Some(*line) != self.reply)
        };
        let replying = self.reply.and_then(|reply| run.cause(reply));
        let kind = sends().rfind(|line| Some(*line) < replying).or(sends().next()).map(|line| line.name);
        first_to_each(sends().filter(|line| Some(line.name) == kind))
    }

    /// Returns the two successive lines with the longest time between them.
    pub fn longest_gap(&self) -> Option<(&'a Line, &'a Line)> {
        self.lines
            .iter()
            .copied()
            .zip(self.lines[1..].iter().copied().chain([self.end]))
            .max_by_key(|(from, until)| until.at.since(from.at))
    }
}

/// Returns each request among an operation's lines that a node handled and did not refuse, with its reply.
fn accepted<'a>(lines: &[&'a Line]) -> Vec<(&'a Line, Option<&'a Line>)> {
    let mut accepted: Vec<(&Line, Option<&Line>)> = Vec::new();
    for line in lines {
        if line.is_request() {
            accepted.push((line, None));
        }
        let Event::Reply { attempt, is_done } = line.event else { continue };
        let is_for =
            |request: &Line| matches!(request.event, Event::Request { attempt: own, .. } if own == attempt);
        let Some(index) = accepted.iter().rposition(|(request, _)| is_for(request)) else { continue };
        if is_done {
            accepted[index].1 = Some(line);
        } else {
            accepted.remove(index);
        }
    }
    accepted
}

/// Returns the last request of an update that a program has refused, with its reply. It may have acted on it all the same.
fn refused<'a>(run: &Index<'_>, entry: &Entry, lines: &[&'a Line]) -> Option<(&'a Line, Option<&'a Line>)> {
    let request = lines.iter().copied().rfind(|line| line.is_request())?;
    let reply = lines.iter().copied().rfind(|line| line.is_reply() && *line > request)?;
    (run.has_programs() && entry.is_failed() && !entry.operation.call.is_read_only())
        .then_some((request, Some(reply)))
}

/// Returns the value that only this operation writes, or its request's ID in a model that stores no values of clients.
fn value_of(run: &Index<'_>, index: usize) -> Option<Value> {
    let entries = &run.record.history.entries;
    if run.has_values() {
        let own = call_value(&entries[index].operation.call)?;
        let writers = entries.iter().filter(|entry| call_value(&entry.operation.call) == Some(own));
        return (writers.count() == 1).then(|| own.clone());
    }
    let serial = entries[..=index].iter().filter(|entry| entry.process == entries[index].process).count();
    Some(Value::Int(request_id(entries[index].process, serial as u32).cast_signed()))
}

/// Returns `starts` and the first lines that they cause, in order, as far as `follows` allows.
fn descendants<'a>(
    run: &'a Index<'a>,
    starts: &[&'a Line],
    follows: &dyn Fn(&Line) -> bool,
) -> Vec<&'a Line> {
    let mut next: BTreeMap<u64, &Line> = starts.iter().map(|line| (line.id, *line)).collect();
    let mut found = Vec::new();
    while let Some((_, line)) = next.pop_first().filter(|_| found.len() < LINES_MAX) {
        // A timer, or a sync that follows a sync, does work for other requests.
        let is_next_sync = line.event == Event::Sync
            && run.cause(line).is_some_and(|step| matches!(step.event, Event::Synced(_)));
        if follows(line)
            && !is_next_sync
            && !matches!(line.event, Event::Arm { .. } | Event::Measure(_) | Event::Input | Event::Other)
        {
            let reply = line.is_call().then(|| run.answer(line)).flatten();
            // A mark right before a reply gives its reason.
            let reason = reply.and_then(|reply| run.before(reply).last()).filter(|line| line.is_mark());
            next.extend(
                run.effects(line)
                    .chain(run.fate(line))
                    .chain(reply)
                    .chain(reason)
                    .map(|line| (line.id, line)),
            );
            found.push(line);
        }
    }
    found
}
