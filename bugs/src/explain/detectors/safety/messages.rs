//! A node handles a message twice, or after one that was sent later.

use std::collections::BTreeSet;

use sim_core::Time;

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::Order;
use crate::explain::index::{Index, Line, Lines};
use crate::explain::trail::Trail;
use crate::explain::trials::{Edit, Experiment};

/// Maximum number of arrivals to examine, from the latest.
const EXAMINED_MAX: usize = 4_000;
/// Maximum number of duplicates, and of late messages, to test.
const TESTED_MAX: usize = 6;

/// Alternatives: the duplicates and the late messages that a node has acted on. With `has_all`, the last is that the
/// failure needs some duplicates, but no single one.
pub fn odd_deliveries<'a>(case: &Case<'a>, has_all: bool) -> Vec<Candidate<'a>> {
    let run = case.run;
    // A delivery cannot undo a write that has not begun yet.
    let since = case.subject.missed.map_or(Time::ZERO, |_| case.subject.since);
    let arrivals =
        Vec::from_iter(run.during(since, case.subject.until).iter().filter(|line| line.is_arrival()));
    let losses =
        BTreeSet::from_iter(run.states.changes.iter().filter(|own| own.is_loss()).map(|own| own.line));
    let weight = |line: &Line| {
        let is_crucial = run.has_programs() && (losses.contains(&line.id) || is_crucial(case, line));
        u8::from(line.writes) + u8::from(!run.marks(line).is_empty()) + 2 * u8::from(is_crucial)
    };
    let mut acted =
        Vec::from_iter(arrivals.iter().rev().take(EXAMINED_MAX).copied().filter(|line| weight(line) > 0));
    acted.sort_by_key(|line| weight(line) < 2);
    let mut found = duplicates(run, &acted);
    found.extend(late_messages(run, &acted, &losses));
    if has_all {
        found.extend(all_duplicates(case, arrivals, &acted));
    }
    found
}

/// Squall does not see a program write. Returns whether it replies to the witness on a message, or gets one from before
/// the missed write after that write.
fn is_crucial(case: &Case<'_>, arrival: &Line) -> bool {
    let run = case.run;
    let replies = |trail: &Trail<'_>| trail.reply.is_some_and(|reply| run.cause(reply) == Some(arrival));
    let undoes = |write: &Trail<'_>| {
        let is_copy =
            |own: &&Line| own.is_arrival() && own.link() == arrival.link() && own.name == arrival.name;
        let copy = write.effects.iter().copied().find(is_copy);
        copy.is_some_and(|copy| copy < arrival && run.cause(arrival) < run.cause(copy))
    };
    case.witnesses.iter().any(replies) || case.missed().is_some_and(undoes)
}

fn duplicates<'a>(run: &'a Index<'a>, acted: &[&'a Line]) -> Vec<Candidate<'a>> {
    let candidate = |again: &'a Line| {
        let candidate = Candidate::cause(Order::Duplicate { first: run.original_of(again)?, again });
        Some(candidate.decided_in(again).needing(Experiment::Try(Edit::OmitDuplicate(again))))
    };
    acted
        .iter()
        .copied()
        .filter(|line| line.writes || run.has_programs())
        .filter_map(candidate)
        .take(TESTED_MAX)
        .collect()
}

fn all_duplicates<'a>(case: &Case<'a>, mut all: Lines<'a>, acted: &[&'a Line]) -> Option<Candidate<'a>> {
    let run = case.run;
    all.retain(|line| run.original_of(line).is_some());
    let is_at_server = |line: &&&Line| case.witnesses.iter().any(|trail| trail.server() == Some(&line.who));
    let has_value = |line: &&&Line| run.cause(line).is_some_and(|sent| run.carries_a_value(sent));
    let telling = acted.iter().find(|line| all.contains(line));
    let again = *telling.or(all.iter().filter(is_at_server).find(has_value)).or(all.last())?;
    let finding = Order::Duplicates { first: run.original_of(again)?, again, all };
    Some(Candidate::cause(finding).needing(Experiment::Try(Edit::NoDuplicates)))
}

/// `losses` are the handlers that have replaced a part of the state that the model shows.
fn late_messages<'a>(run: &'a Index<'a>, acted: &[&'a Line], losses: &BTreeSet<u64>) -> Vec<Candidate<'a>> {
    let is_harmful = |late: &Line| run.states.changes.is_empty() || losses.contains(&late.id);
    let candidate = |late: &'a Line| {
        let overtaker = overtaker(run, late)?;
        let experiment = Experiment::Try(Edit::DeliverInOrder { sent: run.cause(late)?, overtaker });
        let candidate = Candidate::cause(Order::LateMessage { late, overtaker }).decided_in(late);
        // Most late messages are harmless. One that the node remarks on counts even if another would do the same harm.
        let is_remarked = late.writes && !run.marks(late).is_empty();
        Some(if is_remarked {
            candidate.needing(experiment).if_masked(Rank::Cause)
        } else {
            candidate.needing(experiment)
        })
    };
    let originals = acted.iter().copied().filter(|late| run.original_of(late).is_none() && is_harmful(late));
    originals.filter_map(candidate).take(TESTED_MAX).collect()
}

/// Returns an arrival that has overtaken `late`: on the same link, or from another node with the same kind if that took
/// less than half as long.
fn overtaker<'a>(run: &'a Index<'a>, late: &'a Line) -> Option<&'a Line> {
    let sent = run.cause(late)?;
    let is_rival = |other: &&Line| {
        let is_quicker = |own: &Line| own > sent && other.at.since(own.at).0 * 2 < late.at.since(sent.at).0;
        other.is_arrival()
            && other.writes
            && other.who == late.who
            && other.name == late.name
            && run.cause(other).is_some_and(is_quicker)
    };
    run.overtaker_of(late).or_else(|| run.between(sent, late).iter().rfind(is_rival))
}
