//! The history of the log entries, votes and agreed state that a violated invariant involves.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::Peer;

use super::roles::takeover;
use super::stored::{alike, changed};
use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::State;
use crate::explain::index::{Event, Index, Line, Parties, Party, StateChange, is_nothing, view};
use crate::explain::trials::{Crashes, Edit, Experiment, Softer};

/// Maximum number of votes that restarts lost to examine, from the latest.
const FORGOTTEN_MAX: usize = 16;
/// Maximum number of nodes whose views are compared.
const COMPARED_MAX: usize = 200;

fn entry_changes<'a>(run: &'a Index<'a>) -> impl DoubleEndedIterator<Item = &'a StateChange> {
    run.states.changes.iter().filter(|change| change.field().index.is_some())
}

/// Returns whether a change removes or replaces an entry that some node has committed.
fn loses_commit(run: &Index<'_>, change: &StateChange) -> bool {
    let commits = |other: &StateChange| {
        other.after.is_committed
            && other.after.index == change.before.index
            && other.after.content() == change.before.content()
    };
    change.is_loss() && entry_changes(run).any(commits)
}

/// Returns the nodes that have something at the index of `entry` after line `line`, each with its content.
fn holders<'a>(run: &'a Index<'a>, entry: &StateChange, line: u64) -> BTreeMap<Peer, &'a StateChange> {
    let place = |change: &StateChange| (change.field().name, change.field().index);
    let there = entry_changes(run).filter(|change| change.line <= line && place(change) == place(entry));
    let mut held = BTreeMap::from_iter(there.map(|change| (change.node.id, change)));
    held.retain(|_, change| !is_nothing(change.after.content()));
    held
}

/// The losses of committed entries. The first is a cause.
pub fn lost_commits<'a>(case: &Case<'a>) -> Vec<Candidate<'a>> {
    let run = case.run;
    let mut found = Vec::new();
    for (position, group) in
        alike(entry_changes(run).filter(|change| loses_commit(run, change))).into_iter().enumerate()
    {
        let own = own_replacement(run, group[0]).filter(|_| position == 0);
        let rank = Rank::Event.or_cause(position == 0 && own.is_none());
        found.extend(own);
        found.push(changed(rank, group));
    }
    found
}

/// A node replaces a committed entry for a client or on a timer, not on another node's message.
fn own_replacement<'a>(run: &'a Index<'a>, change: &'a StateChange) -> Option<Candidate<'a>> {
    let line = run.line(change.line).filter(|line| line.is_request() || line.is_timer())?;
    let candidate = Candidate::cause(State::OwnReplacement { change, line }).decided_in(line);
    (!is_nothing(change.after.content())).then_some(candidate)
}

/// The first commit of each content, with the nodes that store it then. It is a cause if these are no majority, or if the
/// entry is from an earlier term.
pub fn commits<'a>(case: &Case<'a>) -> Vec<Candidate<'a>> {
    let run = case.run;
    let mut seen = BTreeSet::new();
    let mut found = Vec::new();
    for change in entry_changes(run).filter(|change| change.after.is_committed && !change.is_boot) {
        let is_first = seen.insert((change.after.index, change.after.content()));
        // A node that replaces a committed entry commits nothing new.
        let is_new = is_first && !change.before.is_committed;
        let Some(line) = run.line(change.line).filter(|_| is_new) else { continue };
        let same = holders(run, change, change.line).into_values();
        let same = same.filter(|own| own.after.content() == change.after.content());
        let holders = Parties::from_iter(same.map(|own| &*own.node));
        let nodes = run.siblings(&line.who).len() + 1;
        let is_older =
            change.after.term.zip(run.status_at(line)).is_some_and(|(term, status)| term < status.epoch);
        let is_cause = holders.len() * 2 <= nodes || is_older;
        let answer = false_answer(run, line).filter(|_| !holders.contains(&*line.peer));
        let candidate = Candidate::new(
            Rank::Key.or_cause(is_cause),
            State::Commit { change, line, holders, nodes, is_older },
        );
        found.push(if is_cause { candidate.decided_in(line) } else { candidate });
        found.extend(answer);
    }
    found
}

/// What the sender of `answer` has reported as it handled the question.
fn false_answer<'a>(run: &'a Index<'a>, answer: &'a Line) -> Option<Candidate<'a>> {
    let mut own = run.causes(answer).skip(1).take_while(|cause| cause.who == answer.peer);
    let question = own.find(|cause| cause.is_arrival() && cause.peer == answer.who)?;
    let sent = run.cause(question)?;
    let is_copy = |line: &&Line| line.is_arrival() && run.cause(line) == Some(sent);
    let copies = Vec::from_iter(run.between(sent, answer).iter().filter(is_copy));
    let mark = copies.iter().flat_map(|copy| run.marks(copy)).next()?;
    Some(Candidate::cause(State::FalseAnswer { answer, question, mark, copies }))
}

/// The nodes that store the involved entries, the latest first.
pub fn stores<'a>(case: &Case<'a>) -> Vec<Candidate<'a>> {
    let run = case.run;
    let is_store = |change: &&StateChange| {
        !is_nothing(change.after.content())
            && change.before.content() != change.after.content()
            && !loses_commit(run, change)
    };
    let candidate = |group: Vec<&'a StateChange>| {
        let is_last = run.line(group[0].line) == run.cause(run.last());
        changed(if is_last { Rank::Detail } else { Rank::Event }, group)
    };
    alike(entry_changes(run).filter(is_store)).into_iter().rev().map(candidate).collect()
}

/// Returns the votes that restarts lost, the latest first. A vote is a headline field that names an involved node.
pub fn forgotten_votes<'a>(case: &Case<'a>) -> Vec<&'a StateChange> {
    let involved = BTreeSet::from_iter(case.subject.nodes.iter().map(|node| case.record.name_of(*node)));
    let forgets = |change: &&StateChange| {
        change.is_boot && change.is_loss() && involved.contains(change.before.content())
    };
    case.run.states.changes.iter().rev().filter(forgets).take(FORGOTTEN_MAX).collect()
}

/// A node loses a field in a restart, and then gives it another content without reaching a later epoch.
pub fn changed_mind<'a>(case: &Case<'a>, loss: &'a StateChange) -> Option<Candidate<'a>> {
    let run = case.run;
    let old = &loss.before;
    let mut later = run.states.changes.iter().filter(|next| next.line > loss.line && next.node == loss.node);
    let next = later.find(|next| {
        next.after.name == old.name && next.after.item == old.item && !is_nothing(next.after.content())
    })?;
    let boot = run.line(loss.line)?;
    let line = run.line(next.line)?;
    let outage =
        case.crashes().into_iter().find(|outage| outage.down.who == boot.who && outage.down < boot)?;
    let then = run.before(outage.down).iter().rfind(|own| own.who == boot.who && own.status().is_some())?;
    let now = run.status_line(line)?;
    if now.status()?.epoch > then.status()?.epoch || next.after.content() == old.content() {
        return None;
    }
    let pausing = Experiment::Try(Edit::Soften(Crashes::Of(outage.injection), Softer::Pause));
    let candidate = Candidate::cause(State::ChangedMind { loss, next, boot, line, then, now });
    Some(candidate.resting_on([outage.injection]).decided_in(line).unless_refuted(pausing))
}

/// A vote for the node of the violation, which lacks an entry of the voter.
pub fn unearned_vote<'a>(case: &Case<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    let winner = run.nodes.get(case.record.violation.as_ref()?.node.index())?;
    let mut voters = BTreeSet::new();
    let votes = run.states.changes.iter().rev().filter(|change| change.field().is_headline);
    let latest = votes.filter(|vote| voters.insert(vote.node.id));
    let shown = latest.filter(|vote| vote.after.content() == winner.name).find_map(|vote| {
        let line = run.line(vote.line)?;
        let entry = entry_beyond(run, line, winner)?;
        Some(Candidate::cause(State::UnearnedVote { vote, entry, line }).decided_in(line))
    });
    // A program shows its votes only in its messages.
    let won = run.lines.iter().rfind(|line| line.who == *winner && line.status().is_some());
    let answers = won.filter(|won| won.leads() && run.has_programs()).map(|won| takeover(run, won).triggers);
    shown.or_else(|| {
        answers?.into_iter().find_map(|arrival| {
            let answer = run.cause(arrival)?;
            let finding = State::UnearnedAnswer {
                entry: entry_beyond(run, answer, winner)?,
                question: run.question(arrival)?,
                answer,
            };
            Some(Candidate::cause(finding).decided_in(answer))
        })
    })
}

/// Returns an entry that the node of a line stores at that time, and that `other` does not.
fn entry_beyond<'a>(run: &'a Index<'a>, line: &Line, other: &Party) -> Option<&'a StateChange> {
    let is_lacking = |entry: &&StateChange| {
        let held = holders(run, entry, line.id);
        let has =
            |node: Peer| held.get(&node).is_some_and(|own| own.after.content() == entry.after.content());
        // A later entry in its place can make a vote right.
        let is_older = held
            .get(&other.id)
            .is_none_or(|own| own.after.term.zip(entry.after.term).is_some_and(|(own, term)| own < term));
        has(line.who.id) && is_older
    };
    entry_changes(run).filter(|entry| entry.node == line.who && entry.line < line.id).rfind(is_lacking)
}

/// Running nodes differ, at a line, in the state on which they should agree.
pub fn disagreement<'a>(case: &Case<'a>, line: &'a Line) -> Option<Candidate<'a>> {
    let nodes = Vec::from_iter(case.run.nodes.iter().map(|node| &**node).take(COMPARED_MAX));
    let mut views: BTreeMap<String, Parties<'a>> = BTreeMap::new();
    for probe in case.run.probe(case.subject, line.at, &nodes) {
        views.entry(view(&probe.state)).or_default().insert(probe.node);
    }
    views.remove("");
    (views.len() > 1)
        .then(|| Candidate::cause(State::Disagreement { line, views: views.into_iter().collect() }))
}

/// How a node came to its view of that state.
pub fn belief<'a>(case: &Case<'a>, node: Peer) -> Option<Candidate<'a>> {
    let run = case.run;
    let beliefs = &run.states.beliefs;
    let belief =
        beliefs.iter().rfind(|belief| run.line(belief.line).is_some_and(|line| line.who.id == node))?;
    let line = run.line(belief.line).filter(|line| line.event != Event::Boot)?;
    let is_first = beliefs.iter().find(|other| other.text == belief.text)?.line == line.id;
    let is_early = |epoch: &u64| is_first && belief.committed_term.is_some_and(|term| term < *epoch);
    let uncommitted_epoch = run.status_at(line).map(|status| status.epoch).filter(is_early);
    let rank = Rank::Key.or_cause(uncommitted_epoch.is_some());
    Some(Candidate::new(rank, State::Belief { belief, line, uncommitted_epoch }))
}
