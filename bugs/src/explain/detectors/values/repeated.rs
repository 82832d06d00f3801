//! Finds why a value takes effect twice, or after a later one.

use super::journey::Journey;
use super::routes::Route;
use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::reports;
use crate::explain::findings::{FirstCopy, Repeat};
use crate::explain::index::{Event, Index, Line, Lines, group_by};

/// The first link on which a later value overtakes an earlier one, or else the different ways that they take.
pub fn overtaking<'a>(case: &Case<'a>, earlier: &Journey<'a>, later: &Journey<'a>) -> Vec<Candidate<'a>> {
    let mut sends = later.sends.iter().copied().filter(|sent| !later.confirmations.contains(sent));
    if let Some(found) = sends.find_map(|second| overtaking_by(case, earlier, later, second)) {
        return found;
    }
    [earlier, later].into_iter().filter_map(way).collect()
}

/// The message `second`, with the later value, arrives before any copy of the earlier value on its link.
fn overtaking_by<'a>(
    case: &Case<'a>,
    earlier: &Journey<'a>,
    later: &Journey<'a>,
    second: &'a Line,
) -> Option<Vec<Candidate<'a>>> {
    let run = case.run;
    let is_same_link = |sent: &&Line| sent.hop() == second.hop() && sent.who == second.who;
    let copies: Lines<'a> = earlier.sends.iter().copied().filter(is_same_link).collect();
    let first = *copies.first()?;
    let again = copies.into_iter().find(|sent| run.arrival(sent).is_some())?;
    let late = run.arrival(again)?;
    let early = run.arrival(second)?;
    let is_overtaken = first < second && early < late && early.who == late.who;
    if !is_overtaken {
        return None;
    }
    let old = earlier.operation();
    let new = later.operation();
    Some(vec![
        Candidate::cause(Repeat::Overtaken { old, new, first, second }).blaming(case, run.loss(first)),
        Candidate::cause(Repeat::LateCopy { old, new, again, is_repeat: again != first, late, early }),
    ])
}

/// The arrival that brings a value to the first node that handles it.
fn way<'a>(journey: &Journey<'a>) -> Option<Candidate<'a>> {
    let first_done = journey.done.first();
    let brings_value =
        |arrival: &&Line| first_done.is_none_or(|done| arrival < done && arrival.who == done.who);
    let arrival = journey.arrivals.iter().copied().rfind(brings_value)?;
    let begin = journey.trail.lines[0];
    Some(Candidate::cause(Repeat::Way {
        operation: journey.operation(),
        begin,
        arrival,
        done: journey.done.clone(),
    }))
}

/// Who sends a value a second time, what has become of the first copy, and who handles the two.
pub fn repeats<'a>(case: &Case<'a>, journey: &Journey<'a>) -> Vec<Candidate<'a>> {
    let run = case.run;
    let operation = journey.operation();
    let mut found = Vec::new();
    if let Some((first, again)) = first_repeat(run, journey) {
        let down = run.next_down(first).filter(|down| *down < again);
        found.push(Candidate::cause(Repeat::SentAgain { operation, first, again, down }).blaming(case, down));
        if let Some(arrival) = run.arrival(first) {
            let state = first_copy(run, journey, first, arrival, again);
            let harm = match state {
                FirstCopy::Down(down) => Some(down),
                FirstCopy::Answered(answer) => run.loss(answer),
                _ => None,
            };
            found.push(Candidate::cause(Repeat::FirstCopy { operation, arrival, state }).blaming(case, harm));
            let mark =
                run.between(arrival, again).iter().rfind(|line| line.who == first.peer && run.is_rare(line));
            found.extend(mark.map(|mark| reports::remark(Rank::Key, mark)));
        }
    }
    if journey.done.len() > 1 {
        found.push(Candidate::cause(Repeat::HandledTwice { operation, done: journey.done.clone() }));
    }
    found
}

/// Returns the first copy and the repeat of a client's request, or else of the first message that is repeated.
fn first_repeat<'a>(run: &'a Index<'a>, journey: &Journey<'a>) -> Option<(&'a Line, &'a Line)> {
    // A node that answers at once and passes nothing on has only redirected the client.
    let is_served = |request| {
        !run.effects(request).any(Line::is_reply)
            || run.effects(request).any(Line::is_send)
            || journey.sends.is_empty()
    };
    let attempts =
        journey.trail.select(|line| line.event == Event::Attempt && run.arrival(line).is_some_and(is_served));
    if let [first, again, ..] = attempts[..] {
        return Some((first, again));
    }
    let routes = Route::all(run);
    let usual_count = |hop| {
        let route = routes.iter().find(|route| route.hop == hop && !route.has_ranges);
        route.map_or(1, Route::usual_count)
    };
    let arrived: Lines<'a> =
        journey.sends.iter().copied().filter(|sent| run.arrival(sent).is_some()).collect();
    let hops = group_by(&arrived, &Line::hop);
    let extra_copies = hops.iter().filter_map(|copies| {
        let first = copies[0];
        let again = *copies.get(usual_count(first.hop()))?;
        Some((first, again))
    });
    if let Some(earliest) = extra_copies.min_by_key(|(_, again)| again.id) {
        return Some(earliest);
    }
    // If most values are repeated, so is the usual one.
    hops.iter().filter(|copies| copies[0].is_call()).find_map(|copies| {
        let first = copies[0];
        let again = *copies.iter().find(|again| again.at > first.at)?;
        Some((first, again))
    })
}

/// Returns the state of the receiver of the message `first` when its sender sends `again`.
fn first_copy<'a>(
    run: &'a Index<'a>,
    journey: &Journey<'a>,
    first: &'a Line,
    arrival: &'a Line,
    again: &'a Line,
) -> FirstCopy<'a> {
    if arrival > again {
        return FirstCopy::InFlight(first);
    }
    let answers =
        if first.who.id.is_client() { &journey.trail.select(Line::is_reply) } else { &journey.confirmations };
    let answer = answers.iter().copied().find(|line| line.who == first.peer).or(run.answer(first));
    let is_confirmed = answer.is_some_and(|answer| answer < again && run.arrival(answer).is_some());
    if let Some(down) = run.next_down(arrival).filter(|down| *down < again && !is_confirmed) {
        return FirstCopy::Down(down);
    }
    let finishes =
        |timer: &Line| journey.sends.iter().chain(&journey.done).any(|own| run.cause(own) == Some(timer));
    let mut timers = run.effects(arrival).filter_map(|arm| run.fate(arm));
    if let Some(timer) = timers.find(|timer| timer.is_timer() && *timer > again && finishes(timer)) {
        return FirstCopy::InProgress(timer);
    }
    let loss = run.between(arrival, again).iter().find(|line| line.is_lost() && line.link() == first.link());
    let lost_answer = loss.and_then(|loss| run.cause(loss));
    match answer.or(lost_answer) {
        Some(answer) => FirstCopy::Answered(answer),
        None => FirstCopy::Held(again),
    }
}
