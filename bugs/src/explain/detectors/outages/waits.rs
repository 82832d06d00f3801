//! Finds where slow operations spend their time, and what an operation without an answer waits for.

use std::collections::BTreeSet;

use sim_core::{SimDuration, Time};

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::exchanges;
use crate::explain::findings::Waiting;
use crate::explain::index::{
    Event, Index, Line, Lines, Party, Probe, actors_of, first_and_last, largest_group, largest_groups, median,
};
use crate::explain::subject::Symptom;
use crate::explain::trail::Trail;

/// Maximum number of fields in the description of a node's state.
const FIELDS_MAX: usize = 10;
/// Maximum number of nodes whose open calls a story follows.
const CALLS_MAX: usize = 3;
/// A node has a queue if this many requests wait there for one thing and hold nothing.
const QUEUE_MIN: u32 = 2;

/// The longest waits of slow operations, at the place where most of them are.
pub struct Slowness<'a> {
    pub starts: Lines<'a>,
    pub example: &'a Trail<'a>,
    pub candidate: Candidate<'a>,
}

pub fn slowness<'a>(case: &Case<'a>) -> Option<Slowness<'a>> {
    let mut gaps =
        Vec::from_iter(case.witnesses.iter().filter_map(|trail| Some((trail, trail.longest_gap()?))));
    let place = |start: &Line| match start.event {
        Event::Send { .. } | Event::Attempt | Event::Reply { .. } | Event::Lost(_) | Event::Sync => {
            (start.what, start.hop())
        }
        _ => ("", (start.who.group, None, "")),
    };
    let all = Vec::from_iter(gaps.iter().map(|(_, (from, _))| *from));
    let starts = largest_group(&all, &place)?;
    gaps.retain(|(_, (from, _))| starts.contains(from));
    let (example, (start, _)) = gaps[gaps.len() / 2];
    let lengths = gaps.iter().map(|(_, (from, until))| until.at.since(from.at).0);
    let median = SimDuration(median(lengths.collect()));
    let candidate = Candidate::cause(Waiting::Longest { starts: starts.clone(), example: start, median });
    Some(Slowness { starts, example, candidate })
}

/// The most frequent hop of an operation in which no single wait takes a third of the time.
pub fn round_trips<'a>(trail: &Trail<'a>) -> Option<Candidate<'a>> {
    let (begin, end) = first_and_last(&trail.lines);
    let (from, until) = trail.longest_gap()?;
    let all = trail.select(|line| line.is_send() || line.event == Event::Attempt);
    let sends = largest_group(&all, &Line::hop)?;
    let is_spread = sends.len() > 3 && until.at.since(from.at).0 * 3 < end.at.since(begin.at).0;
    is_spread.then(|| Candidate::cause(Waiting::RoundTrips { operation: trail.operation, begin, end, sends }))
}

/// Returns the arrival of an operation's innermost call that fails, or that its caller stops waiting for.
pub(super) fn failing_call<'a>(run: &'a Index<'a>, trail: &Trail<'a>) -> Option<&'a Line> {
    let calls = trail.select(Line::is_call);
    let failure = |call: &'a Line, end: &'a Line| {
        let arrival = run.arrival(call).filter(|arrival| *arrival < end)?;
        match run.answer(call).filter(|answer| *answer < end) {
            Some(answer) => {
                matches!(answer.event, Event::Send { is_error: true, .. }).then_some((arrival, answer))
            }
            None => Some((arrival, end)),
        }
    };
    // Returns the latest failing call of a node that is at work from `arrival` to `end`.
    let inner_failure = |arrival: &'a Line, end: &'a Line| {
        let is_inner = |call: &&Line| call.who == arrival.who && (arrival..end).contains(call);
        calls.iter().copied().rev().filter(is_inner).find_map(|call| failure(call, end))
    };
    let request = trail.select(Line::is_request).pop()?;
    let (mut arrival, mut end) = inner_failure(request, trail.end)?;
    while let Some(deeper) = inner_failure(arrival, end) {
        (arrival, end) = deeper;
    }
    Some(arrival)
}

/// What the nodes on an operation's way wait for, in the middle of its longest wait.
pub fn waits<'a>(case: &Case<'a>, trail: &Trail<'a>) -> Vec<Candidate<'a>> {
    let run = case.run;
    let Some((from, until)) = trail.longest_gap().filter(|_| run.has_calls()) else { return Vec::new() };
    let visits = trail
        .select(|line| line.is_request() || line.is_arrival() && run.cause(line).is_some_and(Line::is_call));
    if run.has_processes() {
        return visits.first().map_or_else(Vec::new, |first| open_calls(case, trail, first));
    }
    let middle = Time(u64::midpoint(from.at.0, until.at.0));
    let Some(now) = run.during(from.at, middle).last() else { return Vec::new() };
    let probes = busy(case, now, &Vec::from_iter(actors_of(&visits)));
    let has_queue =
        |probe: &&Probe<'_>| probe.waits.iter().any(|wait| wait.holds.is_empty() && wait.count >= QUEUE_MIN);
    let queued = Vec::from_iter(probes.iter().filter(has_queue).map(|probe| probe.node));
    // The operations of another entry may be slower still, and make this wait look usual.
    let is_long = case.subject.symptom == Symptom::Slow || until.at.since(from.at) > run.usual_latency();
    if !is_long && queued.is_empty() {
        return Vec::new();
    }
    let is_at_work = probes.iter().any(|probe| *probe.node == *from.who);
    let mut found = Vec::from_iter(work(now, probes));
    if !is_at_work {
        found.extend(states(case, now, &[&from.who]));
    }
    found.extend(queued.into_iter().filter_map(|node| callers(run, now, node)));
    found.extend(imbalance(case, &from.who));
    found
}

/// Returns those of `nodes` that have work in progress at the time of a line, the busiest first.
pub fn busy<'a>(case: &Case<'a>, now: &Line, nodes: &[&'a Party]) -> Vec<Probe<'a>> {
    let mut probes = case.run.probe(case.subject, now.at, nodes);
    probes.retain(|probe| !probe.waits.is_empty());
    probes.sort_by_key(|probe| std::cmp::Reverse(probe.waits[0].count));
    probes
}

pub fn work<'a>(now: &'a Line, probes: Vec<Probe<'a>>) -> Option<Candidate<'a>> {
    // A single request in progress is no sign of trouble.
    let is_busy = probes.iter().any(|probe| probe.waits.len() > 1 || probe.waits[0].count > 1);
    (!probes.is_empty()).then(|| Candidate::new(Rank::Event.or_cause(is_busy), Waiting::Work { now, probes }))
}

/// The state that the model shows of `nodes`, at the time of a line.
pub fn states<'a>(case: &Case<'a>, now: &'a Line, nodes: &[&'a Party]) -> Vec<Candidate<'a>> {
    let candidate = |Probe { node, state, .. }: Probe<'a>| {
        let single = state.as_slice().iter().filter(|field| field.index.is_none());
        let fields = Vec::from_iter(single.take(FIELDS_MAX).cloned());
        (fields.len() > 1).then(|| Candidate::new(Rank::Key, Waiting::Shows { now, node, fields }))
    };
    case.run.probe(case.subject, now.at, nodes).into_iter().filter_map(candidate).collect()
}

/// Who fills the queue of a node at the time of a line, if several groups do.
fn callers<'a>(run: &'a Index<'a>, now: &'a Line, node: &Party) -> Option<Candidate<'a>> {
    let has_arrived = |call: &&Line| {
        call.is_call() && *call.peer == *node && run.arrival(call).is_some_and(|own| own <= now)
    };
    let mut open = Vec::from_iter(run.before(now).iter().filter(has_arrived));
    // A call without any answer may have been dropped, if later ones have left the queue.
    let oldest = open.iter().position(|call| run.answer(call).is_some_and(|answer| answer > now))?;
    open.drain(..oldest);
    open.retain(|call| run.answer(call).is_none_or(|answer| answer > now));
    let calls = largest_groups(&open, &|call| call.who.group, usize::MAX);
    (calls.len() > 1).then(|| Candidate::cause(Waiting::Callers { now, calls }))
}

/// A node gets far more than its share of its group's calls.
fn imbalance<'a>(case: &Case<'a>, node: &'a Party) -> Option<Candidate<'a>> {
    let calls =
        Vec::from_iter(case.trouble().iter().filter(|line| line.is_call() && line.peer.group == node.group));
    let own = calls.iter().filter(|call| *call.peer == *node).count();
    let second = largest_groups(&calls, &|call| call.peer.id, 2).get(1).map_or(0, Vec::len);
    let is_uneven = !case.run.siblings(node).is_empty() && own > 2 * second.max(10);
    is_uneven.then(|| Candidate::cause(Waiting::Imbalance { node, own, calls }))
}

/// The first calls without a reply in time, from the operation's server on. A process shows no more of its waits.
fn open_calls<'a>(case: &Case<'a>, trail: &Trail<'a>, first: &'a Line) -> Vec<Candidate<'a>> {
    let run = case.run;
    let end = trail.end;
    let is_open = |call: &&Line| match run.answer(call) {
        Some(answer) => call.is_call() && run.arrival(answer).is_none_or(|answer| answer > end),
        None => call.is_call() && run.arrival(call).is_none() || run.is_unanswered(call),
    };
    let mut found = Vec::from_iter(exchanges::served(case, Rank::Cause, trail));
    let mut node = &first.who;
    let mut seen = BTreeSet::new();
    while seen.insert(node) && seen.len() <= CALLS_MAX {
        let is_own = |line: &&Line| line.who == *node;
        // A node that still answers others after a call does not wait for that one.
        let last_reply =
            run.before(end).iter().filter(is_own).rfind(|line| line.is_reply()).filter(|last| *last < first);
        if let Some(reply) = last_reply.filter(|_| seen.len() == 1) {
            found.push(Candidate::new(Rank::Key, Waiting::LastReply { reply, end }));
        }
        let since = last_reply.unwrap_or(first);
        let Some(call) = run.between(since, end).iter().filter(is_own).find(is_open) else { break };
        found.push(
            Candidate::cause(Waiting::OpenCall { call, end }).decided_in(run.arrival(call).unwrap_or(call)),
        );
        let Some(arrival) = run.arrival(call) else { break };
        node = &arrival.who;
    }
    found
}
