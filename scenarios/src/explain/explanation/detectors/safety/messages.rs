//! A node handles a message twice, or after one that was sent later.

use std::collections::BTreeSet;

use sim_core::Time;

use crate::explain::explanation::candidate::Candidate;
use crate::explain::explanation::case::Case;
use crate::explain::explanation::findings::Order;
use crate::explain::explanation::index::{Index, Line, Lines};
use crate::explain::explanation::trials::{Edit, Experiment};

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
    let weight = |line: &Line| u8::from(line.writes) + u8::from(!run.marks(line).is_empty());
    let mut acted =
        Vec::from_iter(arrivals.iter().rev().take(EXAMINED_MAX).copied().filter(|line| weight(line) > 0));
    acted.sort_by_key(|line| weight(line) < 2);
    let mut found = duplicates(run, &acted);
    found.extend(late_messages(run, &acted));
    if has_all {
        found.extend(all_duplicates(case, arrivals, &acted));
    }
    found
}

fn duplicates<'a>(run: &'a Index<'a>, acted: &[&'a Line]) -> Vec<Candidate<'a>> {
    let candidate = |again: &'a Line| {
        let candidate = Candidate::cause(Order::Duplicate { first: run.original_of(again)?, again });
        Some(candidate.decided_in(again).needing(Experiment::Try(Edit::OmitDuplicate(again))))
    };
    acted.iter().copied().filter(|line| line.writes).filter_map(candidate).take(TESTED_MAX).collect()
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

fn late_messages<'a>(run: &'a Index<'a>, acted: &[&'a Line]) -> Vec<Candidate<'a>> {
    // A model that shows its state also shows whether the message has replaced a part of it.
    let changes = &run.states.changes;
    let losses =
        BTreeSet::from_iter(changes.iter().filter(|change| change.is_loss()).map(|change| change.line));
    let is_suspect =
        |late: &&Line| run.original_of(late).is_none() && (changes.is_empty() || losses.contains(&late.id));
    let candidate = |late: &'a Line| {
        let overtaker = overtaker(run, late)?;
        let experiment = Experiment::Try(Edit::DeliverInOrder { sent: run.cause(late)?, overtaker });
        let candidate = Candidate::cause(Order::LateMessage { late, overtaker }).decided_in(late);
        // Most late messages are harmless, so one that the node does not remark on needs more evidence.
        let is_remarked = late.writes && !run.marks(late).is_empty();
        Some(if is_remarked { candidate.unless_refuted(experiment) } else { candidate.needing(experiment) })
    };
    acted.iter().copied().filter(is_suspect).filter_map(candidate).take(TESTED_MAX).collect()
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
