//! Finds why nodes hold wrong views: replicas that stay behind, and failure detectors that accuse running nodes.

use std::collections::BTreeSet;

use sim_core::observers::recording::Field;
use sim_core::{Entry, Peer, SimDuration, Time};

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::reports;
use crate::explain::findings::Replica;
use crate::explain::index::{
    Event, Index, Line, Lines, Parties, Party, Probe, StateChange, first_and_last, group_by, is_nothing,
    keep_largest,
};
use crate::explain::subject::{BEHIND, samples};
use crate::explain::trail::Trail;

/// The measure by which a failure detector tells the checkers which node it considers dead.
const DECLARED_DEAD: &str = "declared_dead";
/// Maximum number of keys whose last write is followed, and of nodes whose states are compared.
const WRITES_MAX: usize = 500;
const PROBED_MAX: usize = 200;

/// Returns the running node that a line declares dead.
fn accused<'a>(run: &'a Index<'a>, line: &Line) -> Option<&'a Party> {
    let Event::Measure(node) = line.event else { return None };
    let node = run.nodes.get(node as usize).filter(|_| line.name == DECLARED_DEAD)?;
    (!run.is_down(node, line.at)).then_some(node)
}

/// Who declares running nodes dead. Also returns one accusation, of a node without a fault if there is any.
pub fn accusations<'a>(case: &Case<'a>) -> Option<(Candidate<'a>, &'a Line)> {
    let run = case.run;
    let faulty = BTreeSet::from_iter(case.record.effective_faults().flat_map(|fault| &fault.targets));
    let wrong = Vec::from_iter(run.lines.iter().filter(|line| accused(run, line).is_some()));
    let accuses_healthy = |line: &&Line| accused(run, line).is_some_and(|node| !faulty.contains(&node.id));
    let by_faulty_accuser = group_by(&wrong, &|line| faulty.contains(&line.who.id));
    let weight = |group: &Lines<'a>| (group.iter().copied().filter(accuses_healthy).count(), group.len());
    let lines = by_faulty_accuser.into_iter().max_by_key(weight)?;
    let example = lines.iter().copied().find(accuses_healthy).unwrap_or(lines[0]);
    let are_faulty = faulty.contains(&example.who.id);
    Some((Candidate::cause(Replica::Accusations { lines, total: wrong.len(), are_faulty }), example))
}

/// One accusation, and what has become of a message that the accused node sent among `lines`.
pub fn accusation<'a>(case: &Case<'a>, line: &'a Line, lines: &'a [Line]) -> Vec<Candidate<'a>> {
    let run = case.run;
    let Some(accused) = accused(run, line) else { return Vec::new() };
    let sends = lines
        .iter()
        .rev()
        .filter(|own| *own < line && own.is_send() && own.link() == (accused.id, line.who.id));
    let is_answer = |sent: &Line| run.cause(sent).is_some_and(|step| step.peer == line.who);
    let delay =
        |sent: &Line| run.arrival(sent).map_or(SimDuration::FOREVER, |arrival| arrival.at.since(sent.at));
    let sign = sends.max_by_key(|sent| (is_answer(sent), delay(sent)));
    let mut found = Vec::from_iter(sign.map(|sent| Candidate::cause(Replica::SignOfLife(sent))));
    found.push(Candidate::new(Rank::Key, Replica::Accusation { line, accused }));
    found
}

/// The state in which a replica differs from the others, when it last changed, and what reaches it afterwards.
pub fn divergence<'a>(case: &Case<'a>, node: Peer) -> Vec<Candidate<'a>> {
    let run = case.run;
    let lagging = samples(case.record, BEHIND).iter().filter(|sample| sample.value > 0);
    let last = lagging.clone().next_back().map(|sample| sample.at);
    let latest = lagging.filter(|sample| Some(sample.at) == last);
    let behind = Parties::from_iter(latest.filter_map(|sample| Some(&**run.nodes.get(sample.node.index())?)));
    let mut found = unrepaired_write(case, &behind).unwrap_or_default();
    if let Some((candidate, changed)) =
        run.nodes.get(node.index()).and_then(|node| difference(case, node, &behind))
    {
        found.push(candidate);
        found.extend(correspondence(case, changed, &behind));
        found.extend(ceased(run, changed));
    }
    found
}

/// The fields on which a node differs from most others. Also returns the handler that last changed one of them.
fn difference<'a>(
    case: &Case<'a>,
    node: &'a Party,
    behind: &Parties<'a>,
) -> Option<(Candidate<'a>, &'a Line)> {
    let run = case.run;
    let now = case.past().last()?;
    let is_control =
        |other: &&Party| *other != node && (!behind.contains(other) || behind.len() == run.nodes.len());
    let controls = run.nodes.iter().map(|other| &**other).filter(is_control).take(PROBED_MAX);
    let probed: Vec<&Party> = controls.chain([node]).collect();
    let mut probes = run.probe(case.subject, now.at, &probed);
    let state = probes.pop_if(|last| last.node == node)?.state;
    let mut differences = Vec::new();
    for field in state.as_slice().iter().filter(|field| !field.item.is_empty()) {
        if let Some(usual) = usual_value(&probes, field)
            && usual != field.value
        {
            differences.push((field, usual));
        }
    }
    let (own, usual) = *differences.first()?;
    differences
        .retain(|(field, other)| field.name == own.name && field.value == own.value && *other == usual);
    let items: Vec<_> = differences.iter().map(|(field, _)| field.item.clone()).collect();
    let is_own = |change: &&StateChange| {
        *change.node == *node
            && change.line <= now.id
            && change.after.name == own.name
            && items.contains(&change.after.item)
    };
    let changed = run.states.changes.iter().rfind(is_own).and_then(|change| run.line(change.line));
    let since = changed.or_else(|| run.lines.iter().find(|line| *line.who == *node))?;
    let finding = Replica::Difference {
        node,
        now,
        own: own.clone(),
        items,
        usual: usual.into(),
        changed,
        behind: behind.clone(),
    };
    Some((Candidate::cause(finding), since))
}

/// Returns the value that at least half of the nodes with such a field have.
fn usual_value<'p>(probes: &'p [Probe<'_>], field: &Field) -> Option<&'p str> {
    let same_field = |probe: &'p Probe<'_>| {
        probe.state.as_slice().iter().find(|own| own.name == field.name && own.item == field.item)
    };
    let mut values: Vec<&str> = probes.iter().filter_map(same_field).map(|own| &*own.value).collect();
    values.retain(|value| !is_nothing(value));
    let count = |value: &str| values.iter().filter(|other| **other == value).count();
    values.iter().copied().find(|value| count(value) * 2 >= values.len())
}

/// Which messages a replica that is behind exchanges with the others once the faults have ended.
fn correspondence<'a>(case: &Case<'a>, changed: &'a Line, behind: &Parties<'a>) -> Option<Candidate<'a>> {
    let node = &*changed.who;
    let from = case.run.healed().unwrap_or(Time::ZERO).max(changed.at);
    let span = case.run.during(from, case.subject.until);
    let own = span.iter().filter(|line| *line.who == *node && !behind.contains(&*line.peer));
    let sent = own.clone().filter(|line| line.is_send()).collect();
    let heard = own.filter(|line| line.is_arrival()).collect();
    (!span.is_empty()).then(|| Candidate::cause(Replica::Correspondence { node, span, heard, sent }))
}

/// News that spreads only for a while misses the nodes that are down meanwhile.
fn ceased<'a>(run: &'a Index<'a>, changed: &Line) -> Option<Candidate<'a>> {
    let healed = run.healed()?;
    let sends = Vec::from_iter(run.lines.iter().filter(|line| line.is_send() && line.who == changed.who));
    let mut kinds = group_by(&sends, &|sent| sent.name);
    kinds.retain(|same| {
        let (_, last) = first_and_last(same);
        last > changed && healed.since(last.at).0 > run.record.ended.0 / 20
    });
    let commonest = keep_largest(kinds, 1).pop()?;
    let (_, last) = first_and_last(&commonest);
    Some(Candidate::cause(Replica::Ceased { last, healed }))
}

/// A key's last write whose message to a replica that is `behind` is lost, and that never reaches it later.
fn unrepaired_write<'a>(case: &Case<'a>, behind: &Parties<'a>) -> Option<Vec<Candidate<'a>>> {
    let run = case.run;
    let mut keys = BTreeSet::new();
    let is_last = |(_, entry): &(usize, &Entry)| {
        entry.is_ok() && !entry.operation.call.is_read_only() && keys.insert(entry.operation.key)
    };
    let is_lost = |same: &Lines<'_>| {
        behind.contains(&*same[0].peer) && same.iter().all(|sent| run.loss(sent).is_some())
    };
    let latest = case.record.history.entries.iter().enumerate().rev().filter(is_last).take(WRITES_MAX);
    latest.filter_map(|(index, _)| Trail::of(run, index)).find_map(|write| {
        let by_receiver = group_by(&write.carriers, &|sent| sent.peer.id);
        let lost_copies = by_receiver.into_iter().rfind(is_lost)?;
        let (_, sent) = first_and_last(&lost_copies);
        let finding = Replica::Unrepaired { operation: write.operation, sent, end: write.end };
        Some(vec![Candidate::cause(finding), reports::outcome(&write, None)])
    })
}
