//! Finds why leaders do not stay. It knows roles only by their classes.

use std::collections::{BTreeMap, BTreeSet};

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::Leadership;
use crate::explain::index::{
    Index, Line, Lines, Parties, actors_of, first_and_last, group_by, largest_group, largest_groups,
};

/// Why leaders lose their role among `lines`.
pub fn depositions<'a>(case: &Case<'a>, lines: &'a [Line]) -> Vec<Candidate<'a>> {
    let run = case.run;
    let changes = Vec::from_iter(run.lines.iter().filter(|line| line.status().is_some() || line.is_down()));
    let mut leading = BTreeSet::new();
    let mut downs = Vec::new();
    let mut all = Vec::new();
    for line in changes.iter().copied() {
        let has_led = leading.remove(&line.who.id);
        if line.leads() {
            leading.insert(line.who.id);
        } else if has_led && line.at >= case.subject.since {
            if line.is_down() { downs.push(line) } else { all.push(line) }
        }
    }
    let mut found = Vec::new();
    if !downs.is_empty() && downs.len() * 2 >= all.len() {
        found.push(Candidate::cause(Leadership::LeadersDown(downs)));
    }
    if let Some(disruption) = disruptors(run, lines, &changes, &all) {
        found.extend(disruption);
    } else if let Some(same) = largest_group(&all, &|line| run.cause(line).map(|handler| handler.name)) {
        found.push(Candidate::cause(Leadership::Depositions { all, example: same[0] }));
    }
    found
}

/// The nodes whose higher epochs depose leaders, and the first time that this happens.
fn disruptors<'a>(
    run: &'a Index<'a>,
    lines: &'a [Line],
    changes: &[&'a Line],
    depositions: &[&'a Line],
) -> Option<Vec<Candidate<'a>>> {
    let epoch = |line: &Line| line.status().map(|status| status.epoch);
    let by_epoch = group_by(changes, &epoch);
    let firsts: BTreeMap<_, _> = by_epoch.iter().map(|changes| (epoch(changes[0]), changes[0])).collect();
    // The candidacy that began the epoch in which a leader steps down.
    let origin = |end: &Line| {
        let first = firsts.get(&epoch(end)).copied();
        first.filter(|first| first.who != end.who && first.campaigns() && epoch(end) > Some(0))
    };
    let origins = Vec::from_iter(depositions.iter().filter_map(|end| origin(end)));
    let mut frequent = largest_groups(&origins, &|line| line.who.id, 3);
    frequent.retain(|own| own.len() * 5 >= depositions.len());
    let frequent = frequent.concat();
    let nodes = actors_of(&frequent);
    let examples = depositions.iter().filter_map(|end| {
        let first = origin(end)?;
        nodes.contains(&*first.who).then_some((first, *end))
    });
    let (first, end) = examples.min_by_key(|(_, end)| nodes.contains(&*end.who))?;
    let own = lines.iter().filter(|line| nodes.contains(&*line.who));
    let candidacies: Lines<'a> = own.clone().filter(|line| line.campaigns()).collect();
    if candidacies.is_empty() {
        return None;
    }
    let wins = own.filter(|line| line.leads()).count();
    let silence = silent_leaders(run, nodes, &candidacies);
    let finding =
        Leadership::Disruptors { candidacies, wins, count: frequent.len(), depositions: depositions.len() };
    let messenger = run.cause(end).map(|handler| &handler.peer).filter(|peer| **peer != first.who);
    let adopted =
        run.between(first, end).iter().find(|line| Some(&line.who) == messenger && epoch(line) == epoch(end));
    let next_leader = run.after(end).iter().find(|line| line.leads());
    let status = |line| Candidate::new(Rank::Key, Leadership::Status { line, steps_down: line == end });
    let steps = [first, end].into_iter().chain(adopted).chain(next_leader).map(status);
    Some([Candidate::cause(finding)].into_iter().chain(silence).chain(steps).collect())
}

/// Some nodes hardly hear from leaders during their candidacies, because these send little to them or it is lost.
fn silent_leaders<'a>(
    run: &'a Index<'a>,
    nodes: Parties<'a>,
    candidacies: &[&'a Line],
) -> Option<Candidate<'a>> {
    let (from, until) = first_and_last(candidacies);
    let mut leads = BTreeMap::new();
    let mut sends = Vec::new();
    for line in run.before(until) {
        if line.status().is_some() || line.is_down() {
            leads.insert(line.who.id, line.leads());
        }
        if line.is_send() && line > from && leads.get(&line.who.id) == Some(&true) {
            sends.push(line);
        }
    }
    let most = largest_group(&sends, &|sent| sent.peer.id)?.len();
    sends.retain(|sent| nodes.contains(&*sent.peer));
    let usual = (sends.len() * 10 < most).then_some(most);
    let few_arrive = sends.iter().filter_map(|sent| run.arrival(sent)).count() * 2 < sends.len();
    (usual.is_some() || few_arrive)
        .then(|| Candidate::cause(Leadership::Silence { nodes, from, until, sends, usual }))
}
