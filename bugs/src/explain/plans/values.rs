//! The plans for a value that is lost, repeated, reordered or late.

use checks::findings::Kind;

use super::{actions, outages};
use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::outages::waits;
use crate::explain::detectors::reports;
use crate::explain::detectors::values::journey::Journey;
use crate::explain::detectors::values::routes::Route;
use crate::explain::detectors::values::{lost, repeated, slow};
use crate::explain::findings::Lost;
use crate::explain::index::{Line, Parties};
use crate::explain::story::Story;
use crate::explain::trail::Trail;

/// Maximum number of a value's hops that a story lists.
const HOPS_MAX: usize = 5;
/// Maximum number of nodes whose work is compared.
const PROBED_MAX: usize = 200;

/// Adds the story of the value that a witness is about.
pub fn journey<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    let run = case.run;
    let (reads, writes): (Vec<&Trail<'a>>, Vec<_>) = case.witnesses.iter().partition(|trail| trail.is_read());
    let value = writes.first().and_then(|write| write.value.as_ref());
    let told = writes.iter().take(2).chain(reads.iter().rev().take(2));
    story.consider(told.map(|trail| reports::outcome(trail, value)));
    let Some(journey) = writes.first().and_then(|first| Journey::of(run, first)) else {
        return outages::plain_metric(case, story, case.unhealthy());
    };
    if let Some(later) = writes[1..].last().and_then(|last| Journey::of(run, last)) {
        story.consider(repeated::overtaking(case, &journey, &later));
    } else if journey.effects(run, &reads) > 1 {
        story.consider(repeated::repeats(case, &journey));
    } else if journey.is_in_backlog(run) {
        outages::plain_metric(case, story, case.unhealthy());
    } else if journey.is_queued(run) {
        slow_work(case, story);
    } else {
        loss(case, story, &journey);
    }
    story.consider(reports::sends(case, Rank::Event, &journey.sends, HOPS_MAX));
    let cited = story.cited();
    let mut marks = journey.marks_on_replies(run);
    marks.retain(|mark| !cited.contains(&mark.id));
    story.consider(reports::remarks(Rank::Key, &marks, 3));
}

/// Adds the ways of the requests that the audit trail shows to have lost or missed a write.
pub fn requests<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    if let [write] = case.witnesses
        && let Some(journey) = Journey::of(case.run, write)
    {
        loss(case, story, &journey);
    }
    for trail in case.witnesses.iter().rev().take(3) {
        let others = Vec::from_iter(trail.carriers.iter().copied().filter(|sent| !sent.is_call()));
        story.consider([reports::outcome(trail, None)]);
        story.consider(reports::sends(case, Rank::Event, &trail.select(Line::is_call), HOPS_MAX - 1));
        story.consider(reports::sends(case, Rank::Detail, &others, 2));
    }
}

pub fn slow_work<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    let run = case.run;
    let Some(journey) = case.witnesses.first().and_then(|trail| Journey::of(run, trail)) else { return };
    let trail = journey.trail;
    let end = journey.done.first().copied().unwrap_or(run.last());
    story.consider(slow::queue(run, &journey, end).unwrap_or_default());
    let nodes = Vec::from_iter(run.nodes.iter().map(|node| &**node).take(PROBED_MAX));
    story.consider(waits::work(trail.end, waits::busy(case, trail.end, &nodes)));
    story.consider([reports::outcome(trail, None)]);
    story.consider(reports::sends(case, Rank::Event, &journey.sends, HOPS_MAX));
    outages::overload(case, story, run.between(trail.lines[0], end), &Parties::new());
}

fn loss<'a>(case: &Case<'a>, story: &mut Story<'a>, journey: &Journey<'a>) {
    let run = case.run;
    let routes = Route::all(run);
    let is_ok = journey.trail.entry.is_ok();
    if let Some(reply) = journey.trail.reply.filter(|_| is_ok) {
        story.consider(lost::empty_acknowledgement(run, journey, reply).into_iter().flatten());
        story.consider(lost::early_acknowledgement(run, journey, reply, &routes));
    } else {
        let marks = Vec::from_iter(journey.arrivals.iter().filter_map(|arrival| run.marks(arrival).pop()));
        story.consider(reports::remarks(Rank::Cause, &marks, 2));
    }
    let losses = [Kind::LostValue, Kind::LostMessage];
    let known = story.count(&losses);
    story.consider(lost::skip(run, journey));
    story.consider(lost::successor(case, journey).unwrap_or_default());
    story.consider(lost::holder_down(case, journey));
    if journey.sends.last().is_some_and(|last| !story.cited().contains(&last.id)) {
        story.consider(lost::last_loss(case, journey));
    }
    if let Some(arrival) = lost::last_arrival(journey).filter(|_| is_ok && story.count(&losses) == known) {
        story.consider([Candidate::cause(Lost::LastHolder { operation: journey.operation(), arrival })]);
        actions(case, story, Rank::Cause, run.after(arrival).iter().filter(|line| line.who == arrival.who));
        story.consider(lost::giving_up(run, arrival));
    }
    story.consider(lost::missing_hop(run, story.below(2), journey, &routes));
}
