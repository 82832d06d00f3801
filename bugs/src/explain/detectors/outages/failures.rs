//! Finds where operations fail, and what the failed ones have in common.

use std::collections::BTreeSet;

use super::waits::failing_call;
use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::{Ending, Failing};
use crate::explain::index::{Event, Index, Line, Lines, group_by, largest_group, largest_groups};
use crate::explain::trail::Trail;

/// A sample of the successful operations, with which the failed ones are compared.
pub struct Healthy<'a> {
    trails: Vec<Trail<'a>>,
    /// The names of the marks that many of them report.
    routine: BTreeSet<&'static str>,
}

/// The lines at which some operations go wrong in the same way, and the first of those operations.
pub struct Mode<'a> {
    pub points: Lines<'a>,
    pub example: &'a Trail<'a>,
}

impl<'a> Healthy<'a> {
    pub fn of(run: &'a Index<'a>) -> Healthy<'a> {
        let entries = &run.record.history.entries;
        let successes: Vec<usize> = (0..entries.len()).filter(|index| entries[*index].is_ok()).collect();
        let trails = Trail::sample(run, &successes);
        let marks: Lines<'a> = trails.iter().flat_map(|trail| trail.select(Line::is_mark)).collect();
        let mut by_name = group_by(&marks, &|mark| mark.name);
        by_name.retain(|marks| marks.len() * 2 > trails.len());
        Healthy { routine: by_name.iter().map(|marks| marks[0].name).collect(), trails }
    }

    fn is_telling(&self, run: &Index<'_>, line: &Line) -> bool {
        run.is_plain(line) && !self.routine.contains(line.name)
    }
}

/// Returns the two most common ways in which operations fail.
pub fn modes<'a>(case: &Case<'a>, healthy: &Healthy<'a>) -> Vec<Mode<'a>> {
    let points = Vec::from_iter(case.witnesses.iter().map(|trail| point_of(case.run, trail, healthy)));
    let kind_of = |point: &Line| match point.event {
        Event::Mark => (point.what, None, point.name, None),
        Event::Lost(_) => (point.what, point.who.group, "", point.loss_reason()),
        Event::Invoke => (point.what, None, "", None),
        _ => ("", point.who.group, "", None),
    };
    let mode = |same: Lines<'a>| {
        let index = points.iter().position(|point| *point == same[0]).unwrap_or(0);
        Mode { points: same, example: &case.witnesses[index] }
    };
    let common = largest_groups(&points, &kind_of, 2).into_iter();
    common.filter(|same| same.len() * 20 >= points.len()).map(mode).collect()
}

/// Returns the line at which an operation goes wrong: the first telling mark among the causes of its end, else another
/// mark, a lost message, or its arrival at the node that it waits for.
fn point_of<'a>(run: &'a Index<'a>, trail: &Trail<'a>, healthy: &Healthy<'a>) -> &'a Line {
    let lost = trail.select(Line::is_lost).first().copied();
    let brings = |line: &Line| {
        line.is_request()
            || line.is_arrival() && run.cause(line).is_some_and(|sent| trail.carriers.contains(&sent))
    };
    // A node that has passed a request on, and then reports a timeout or an error, only shows the symptom.
    let gives_up = |mark: &Line| {
        !run.cause(mark).is_some_and(brings)
            && trail.carriers.iter().any(|sent| *sent < mark && sent.who == mark.who)
    };
    let in_chain = trail.chain.iter().rev().flat_map(|link| run.marks(link).into_iter().rev());
    let mut marks = in_chain.chain(trail.lines.iter().copied());
    let marked = marks.find(|mark| healthy.is_telling(run, mark) && !gives_up(mark));
    let marked = marked.filter(|mark| lost.is_none_or(|lost| *mark < lost || lost.peer.id.is_client()));
    // Retries visit the same nodes again, so the deepest node is the last one to be visited for the first time.
    let deepest = || {
        let visits_by_group = group_by(&trail.select(brings), &|arrival| arrival.who.group);
        visits_by_group.last().map(|visits| visits[0])
    };
    marked.or(lost).or_else(|| failing_call(run, trail)).or_else(deepest).unwrap_or(trail.lines[0])
}

/// The longest interval without a success, with its lines, if it holds a third of the failed operations.
pub fn outage<'a>(case: &Case<'a>) -> Option<(Candidate<'a>, &'a [Line])> {
    let run = case.run;
    let entries = &case.record.history.entries;
    let failed = &case.subject.operations;
    let succeeds = |line: &&Line| {
        line.event == Event::Completed && line.operation.is_some_and(|index| entries[index as usize].is_ok())
    };
    let mut bounds = vec![&run.lines[0]];
    bounds.extend(run.lines.iter().filter(succeeds));
    bounds.push(run.last());
    let failures_before = |line: &Line| failed.partition_point(|index| entries[*index].invoked < line.at);
    let failures_in = |gap: &[&Line]| failures_before(gap[1]) - failures_before(gap[0]);
    let gap = bounds.windows(2).max_by_key(|gap| failures_in(gap))?;
    if failures_in(gap) * 3 < failed.len().max(9) {
        return None;
    }
    let from = gap[0];
    let until = gap[1];
    let finding = Failing::Outage { from, until, is_over: succeeds(&until) };
    Some((Candidate::new(Rank::Key, finding), run.between(from, until)))
}

pub fn failure<'a>(case: &Case<'a>, mode: &Mode<'a>, healthy: &Healthy<'a>) -> Candidate<'a> {
    let run = case.run;
    let points = mode.points.clone();
    let first = points[0];
    let trail = mode.example;
    Candidate::cause(match first.event {
        Event::Mark => Failing::AtMarks(points),
        Event::Lost(_) => Failing::AtLosses(points),
        Event::Invoke => Failing::AtClients(points),
        _ => {
            let mut own = run.of_operation(trail.operation).into_iter();
            let reply = own.find(|line| line.is_reply() && line.link() == first.link());
            let answer = reply.or_else(|| run.answer(run.cause(first)?)).filter(|answer| *answer < trail.end);
            let mut marks = trail.chain.iter().rev().flat_map(|link| run.marks(link));
            Failing::AtNodes {
                arrivals: points,
                ending: answer.map_or(Ending::Silence(trail.end), Ending::Answer),
                mark: marks.find(|mark| healthy.is_telling(run, mark)),
            }
        }
    })
}

/// A node answers without a call that it makes for most successful operations. Also returns that answer, and one such call.
pub fn skipped_call<'a>(
    case: &Case<'a>,
    mode: &Mode<'a>,
    healthy: &Healthy<'a>,
) -> Option<(Candidate<'a>, [&'a Line; 2])> {
    let run = case.run;
    let point = mode.points[0];
    let trail = mode.example;
    if trail.carriers.is_empty() {
        return None;
    }
    let call = run.cause(point).filter(|sent| sent.is_call())?;
    let answer = run.answer(call).filter(|answer| *answer < trail.end)?;
    let is_skipped = |call: &Line| {
        call.is_call()
            && call.who.group == point.who.group
            && trail.carriers.iter().all(|own| own.peer.group != call.peer.group)
    };
    let first_skipped = |other: &Trail<'a>| other.select(is_skipped).first().copied();
    let calls: Lines<'a> = healthy.trails.iter().filter_map(first_skipped).collect();
    let usual = largest_group(&calls, &Line::hop)?;
    if usual.len() * 2 <= healthy.trails.len() {
        return None;
    }
    let lines = [answer, usual[0]];
    let finding = Failing::SkippedCall { operation: trail.operation, answer, begin: trail.lines[0], usual };
    Some((Candidate::cause(finding), lines))
}

/// The last other mark of a node that reports the mark at `point` for a message. Either its notice crosses that message,
/// or senders go on sending to it.
pub fn prelude<'a>(case: &Case<'a>, point: &'a Line, healthy: &Healthy<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    let arrival = run.cause(point).filter(|handler| point.is_mark() && handler.is_arrival())?;
    let is_other =
        |line: &&Line| line.who == point.who && line.name != point.name && healthy.is_telling(run, line);
    let mark = run.before(arrival).iter().rfind(is_other)?;
    let handler = run.cause(mark)?;
    let sent = run.cause(arrival)?;
    let notice = run.effects(handler).find(|line| line.is_send() && line.peer == arrival.peer);
    if let Some(notice) = notice.and_then(|line| run.arrival(line)).filter(|notice| *notice > sent) {
        let last =
            run.before(handler).iter().rfind(|line| line.is_arrival() && line.link() == arrival.link());
        return Some(Candidate::cause(Failing::Crossing { mark, notice, sent, last }));
    }
    if case.record.marks.get(mark.name)? * 5 > *case.record.marks.get(point.name)? {
        return None;
    }
    let next = run.after(point).iter().find(is_other).unwrap_or(run.last());
    let is_same = |line: &&Line| line.is_mark() && line.who == point.who && line.name == point.name;
    let later = run.between(handler, next).iter().filter(is_same).collect();
    Some(Candidate::cause(Failing::Unheeded { mark, later }))
}
