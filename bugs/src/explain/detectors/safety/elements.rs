//! Follows an element that a read lacks, from the node that acknowledged it towards the node that answered the read.

use std::collections::BTreeSet;

use sim_core::{Call, Entry, Value};

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::reports;
use crate::explain::findings::{Element, Omission};
use crate::explain::index::{Index, Line, Lines, Parties, actors_of, group_by, largest_group};

/// Maximum number of nodes for which a finding lists who sends to whom.
const SENDERS_MAX: usize = 6;

/// What happens to an element before the read's reply.
struct Way<'a> {
    value: &'a Value,
    reply: &'a Line,
    /// The request and the messages that bring it to a node, and those nodes.
    arrivals: Lines<'a>,
    holders: Parties<'a>,
    /// The messages with it that are lost on their way to one other node, the reader if there are any.
    lost: Lines<'a>,
}

/// Returns nothing unless the model's messages show their elements.
pub fn missing_element<'a>(case: &Case<'a>) -> Option<Vec<Candidate<'a>>> {
    let run = case.run;
    let write = case.missed().filter(|write| write.value.is_some())?;
    let Call::Insert(value) = &write.entry.operation.call else { return None };
    let request = write.request?;
    let reply = case.read()?.reply?;
    let is_shown =
        |entry: &&Entry| entry.operation.call.value().is_some_and(|value| run.values.contains_key(value));
    case.record.history.entries.iter().find(is_shown)?;
    let sends = Vec::from_iter(write.carriers.iter().copied().filter(|sent| *sent < reply));
    let mut arrivals =
        Vec::from_iter([request].into_iter().chain(sends.iter().filter_map(|sent| run.arrival(sent))));
    arrivals.retain(|arrival| *arrival < reply);
    arrivals.sort_by_key(|arrival| arrival.id);
    let mut found = reports::sends(case, Rank::Event, &sends, 3);
    if let Some(last) = arrivals.iter().rfind(|arrival| arrival.who == reply.who) {
        found.extend(dropped(case, value, last, reply)?);
        return Some(found);
    }
    let holders = actors_of(&arrivals);
    let mut lost = sends;
    lost.retain(|sent| run.loss(sent).is_some() && !holders.contains(&*sent.peer));
    let target = lost.iter().rev().max_by_key(|sent| sent.peer == reply.who).map(|sent| sent.peer.id);
    lost.retain(|sent| Some(sent.peer.id) == target);
    found.extend(unreached(case, &Way { value, reply, arrivals, holders, lost }, request));
    Some(found)
}

fn unreached<'a>(case: &Case<'a>, way: &Way<'a>, request: &'a Line) -> Vec<Candidate<'a>> {
    let Way { value, reply, .. } = *way;
    let finding = Element::Unreached { value, request, reply, arrivals: way.arrivals.clone() };
    let mut arrivals = way.arrivals.clone();
    let mut found = Vec::new();
    if let Some(last) = way.lost.last() {
        let loss = Element::Lost { value, sends: way.lost.clone(), reply };
        found.push(Candidate::cause(loss).blaming(case, case.run.loss(last)));
        found.push(Candidate::new(Rank::Key, finding));
        arrivals.retain(|arrival| arrival.who == last.who);
    } else {
        found.push(Candidate::cause(finding));
        found.extend(links(case.run, reply));
    }
    let holders = group_by(&arrivals, &|arrival| arrival.who.id);
    found.extend(holders.iter().rev().take(3).filter_map(|own| omission(case.run, way, own[0])));
    found
}

/// To whom each node of a small cluster sends the usual kind of message with values.
fn links<'a>(run: &'a Index<'a>, until: &'a Line) -> Option<Candidate<'a>> {
    let mut sends = Vec::from_iter(run.before(until).iter().filter(|line| line.is_send()));
    let loaded = Vec::from_iter(sends.iter().copied().filter(|sent| run.carries_a_value(sent)));
    let kind = largest_group(&loaded, &|sent| sent.name)?[0].name;
    sends.retain(|sent| sent.name == kind);
    let firsts = Vec::from_iter(group_by(&sends, &Line::link).iter().map(|link| link[0]));
    (actors_of(&firsts).len() <= SENDERS_MAX)
        .then(|| Candidate::new(Rank::Key, Element::Links { firsts, until }))
}

/// What a node that has received an element sends to a node that lacks it: other messages, or none.
fn omission<'a>(run: &'a Index<'a>, way: &Way<'a>, arrival: &'a Line) -> Option<Candidate<'a>> {
    let Way { value, reply, .. } = *way;
    let lost = way.lost.last().copied();
    let is_outward =
        |line: &&Line| line.is_send() && line.who == arrival.who && !way.holders.contains(&*line.peer);
    let mut sends = Vec::from_iter(run.before(reply).iter().filter(is_outward));
    let relevance = |sent: &&&Line| (lost.is_some_and(|lost| lost.peer == sent.peer), sent.peer == reply.who);
    let link = *sends.iter().max_by_key(relevance)?;
    sends.retain(|sent| sent.peer == link.peer);
    let (earlier, mut later): (Lines<'a>, Lines<'a>) =
        sends.into_iter().partition(|sent| *sent < arrival || Some(*sent) <= lost);
    let is_silent = later.is_empty() && lost.is_none();
    later.retain(|sent| run.arrival(sent).is_some_and(|arrival| arrival < reply));
    let passes = |sent: &&Line| sent.who == arrival.who && *sent > arrival && run.arrival(sent).is_some();
    let omission = Omission {
        value,
        arrival,
        link,
        passed: run.carriers(value).into_iter().find(passes),
        last: earlier.into_iter().rfind(|sent| run.carries_a_value(sent)),
        later,
        is_silent,
        down: run.next_down(arrival).filter(|down| *down < reply),
    };
    Some(Candidate::cause(Element::Omission(omission)).decided_in(arrival))
}

/// The reader has received an element, and its reads begin to lack it.
fn dropped<'a>(
    case: &Case<'a>,
    value: &'a Value,
    arrival: &'a Line,
    reply: &'a Line,
) -> Option<Vec<Candidate<'a>>> {
    let run = case.run;
    let node = &reply.who;
    let has = |line: &Line| match case.record.history.entries[line.operation? as usize].value() {
        Some(Value::List(items)) if line.is_reply() && line.who == *node => Some(items.contains(value)),
        _ => None,
    };
    let carriers = BTreeSet::from_iter(run.carriers(value).iter().map(|sent| sent.id));
    let shows = |line: &&Line| has(line) == Some(true) || line.who == *node && carriers.contains(&line.id);
    let shown = run.between(arrival, reply).iter().rfind(shows);
    let last = shown.unwrap_or(arrival);
    let lacking = run.between(last, reply).iter().find(|line| has(line) == Some(false))?;
    let down = run.next_down(last).filter(|down| *down < lacking);
    let finding = Element::Dropped { value, arrival, shown, lacking, down };
    let mut found = vec![Candidate::cause(finding).blaming(case, down)];
    // The messages that may have replaced the element, or that have made the node ignore it.
    let suspects = shown.map_or(run.before(arrival), |shown| run.between(shown, lacking));
    found.extend(reports::inputs(case, node, suspects));
    Some(found)
}
