//! A program passes one update on twice, or passes on one that it refuses.

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::{Exchange, Pass, Report};
use crate::explain::index::{Index, Line, Lines};
use crate::explain::trail::Trail;

/// An update that reaches the next node twice. That is the cause if the missed write comes in between.
pub fn repeated<'a>(case: &Case<'a>, trail: &Trail<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    let sends = if trail.passes.is_empty() { equal_passes(run, trail)? } else { trail.passes.clone() };
    let alike = sends.iter().filter(|sent| sent.name == sends[0].name);
    let mut arrivals = Lines::from_iter(alike.filter_map(|sent| run.arrival(sent)));
    arrivals.sort_by_key(|arrival| arrival.id);
    let [early, .., late] = arrivals[..] else { return None };
    let is_between = |write: &Trail<'_>| Some(early) < write.reply && write.request < Some(late);
    let is_undone = case.subject.origin == Some(trail.operation) && case.missed().is_some_and(is_between);
    // The same update for several replicas is no repetition.
    if early.who != late.who && trail.relay.is_none() {
        return None;
    }
    let mut passes = [pass(run, trail, early)?, pass(run, trail, late)?];
    let loss = passes[0].reaction.and_then(|sent| run.loss(sent));
    passes.sort_by_key(|pass| pass.sent.id);
    let rank = if is_undone { Rank::Origin } else { Rank::Key };
    let candidate = Candidate::new(rank, Exchange::RepeatedRelay { operation: trail.operation, passes });
    // Other losses have the same effect, so a refuted one leaves the rank.
    Some(if is_undone { candidate.decided_in(late).blaming(case, loss).if_refuted(rank) } else { candidate })
}

/// Returns the messages of a relay that equal the one which the deciding node has answered.
fn equal_passes<'a>(run: &'a Index<'a>, trail: &Trail<'a>) -> Option<Lines<'a>> {
    let relay = trail.relay.filter(|_| !trail.is_read())?;
    let passed = run.cause(trail.request?)?;
    let is_same = |line: &&Line| line.is_send() && line.who == passed.who && line.text == passed.text;
    Some(run.between(relay.request, relay.reply).iter().filter(is_same).collect())
}

fn pass<'a>(run: &'a Index<'a>, trail: &Trail<'a>, arrival: &'a Line) -> Option<Pass<'a>> {
    let sent = run.cause(arrival)?;
    let onward = run.effects(arrival).find(|line| run.mentions(line, trail.entry));
    Some(Pass { sent, reaction: onward.or_else(|| run.answer(sent)) })
}

/// The first copy of an update that its client is told has failed.
pub fn copy_of_aborted<'a>(case: &Case<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    let trail = case.witness(case.subject.aborted)?;
    let is_copy = |line: &&Line| run.mentions(line, trail.entry) && run.arrival(line).is_some();
    let copies = run.between(trail.lines[0], trail.end).iter().filter(is_copy);
    let copy = copies.min_by_key(|sent| !run.is_broadcast(sent.name))?;
    Some(Candidate::new(Rank::Key, Report::Sends(vec![copy])))
}
