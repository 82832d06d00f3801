//! Finds why a value takes effect twice, or after a later one.

use super::journey::Journey;
use super::routes::Route;
use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::reports;
use crate::explain::findings::{FirstCopy, Repeat};
use crate::explain::index::{Event, Index, Line, grouped};

/// The first link on which a later value overtakes an earlier one, or else the different ways that they take.
pub fn overtaking<'a>(case: &Case<'a>, earlier: &Journey<'a>, later: &Journey<'a>) -> Vec<Candidate<'a>> {
    let run = case.run;
    let old = earlier.operation();
    let new = later.operation();
    let on_link = |second: &'a Line| {
        let mut same_link =
            earlier.sends.iter().copied().filter(|sent| sent.hop() == second.hop() && sent.who == second.who);
        let first = same_link.clone().next()?;
        let (again, late) = same_link.find_map(|sent| Some((sent, run.arrival(sent)?)))?;
        let early =
            run.arrival(second).filter(|early| first < second && *early < late && early.who == late.who)?;
        Some(vec![
            Candidate::cause(Repeat::Overtaken { old, new, first, second }).blaming(case, run.loss(first)),
            Candidate::cause(Repeat::LateCopy { old, new, again, is_repeat: again != first, late, early }),
        ])
    };
    let mut sends = later.sends.iter().copied().filter(|sent| !later.confirmations.contains(sent));
    sends.find_map(on_link).unwrap_or_else(|| [earlier, later].into_iter().filter_map(way).collect())
}

fn way<'a>(journey: &Journey<'a>) -> Option<Candidate<'a>> {
    let brings =
        |arrival: &&&Line| journey.done.first().is_none_or(|done| *arrival < done && arrival.who == done.who);
    let arrival = journey.arrivals.iter().rfind(brings)?;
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
            let state = first_copy(run, journey, [first, arrival, again]);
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
    let usual =
        |hop| routes.iter().find(|route| route.hop == hop && !route.has_ranges).map_or(1, Route::usual_count);
    let arrived = Vec::from_iter(journey.sends.iter().copied().filter(|sent| run.arrival(sent).is_some()));
    let hops = grouped(&arrived, &Line::hop);
    let repeats = hops.iter().filter_map(|same| Some((same[0], *same.get(usual(same[0].hop()))?)));
    // If most values are repeated, so is the usual one.
    let any_call = || {
        let mut calls = hops.iter().filter(|same| same[0].is_call());
        calls.find_map(|same| Some((same[0], *same.iter().find(|again| again.at > same[0].at)?)))
    };
    repeats.min_by_key(|(_, again)| again.id).or_else(any_call)
}

/// Returns the state of the receiver of the message `first` when its sender sends `again`.
fn first_copy<'a>(
    run: &'a Index<'a>,
    journey: &Journey<'a>,
    [first, arrival, again]: [&'a Line; 3],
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
    answer.or(loss.and_then(|loss| run.cause(loss))).map_or(FirstCopy::Held(again), FirstCopy::Answered)
}
