//! The plans for failures of a whole run.

use std::collections::BTreeSet;

use checks::findings::Kind;
use sim_core::{Measure, Peer, Time};

use super::actions;
use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::outages::failures::{self, Healthy, Mode};
use crate::explain::detectors::outages::{
    depositions, hot_keys, leadership, replicas, traffic, trends, waits,
};
use crate::explain::detectors::reports;
use crate::explain::detectors::safety::entries;
use crate::explain::findings::{Leadership, Report};
use crate::explain::index::{Line, Parties, actors_of};
use crate::explain::story::Story;
use crate::explain::trail::Trail;

pub fn failed_operations<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    let healthy = Healthy::of(case.run);
    let modes = failures::modes(case, &healthy);
    let Some(main) = modes.first() else { return plain_metric(case, story, case.trouble()) };
    let point = main.points[0];
    let (outage, span) = failures::outage(case).unzip();
    story.consider(outage);
    let worst = case.during_fault(span.unwrap_or(case.trouble()));
    let is_leaderless = story.consider(leadership::lack_of_leader(case, worst, main.example));
    if is_leaderless {
        story.consider(entries::disagreement(case, &worst[worst.len() / 2]));
        losses(case, story, Rank::Cause, worst);
    } else if point.is_lost() {
        losses(case, story, Rank::Cause, case.trouble());
    }
    // An action is a suspect if one of its kind comes shortly before the first failure.
    let since = Time(main.example.entry.invoked.0.saturating_sub(case.record.ended.0 / 5) + 1);
    let recent = case.run.during(since, point.at).iter().filter(|line| line.is_mark());
    let suspects = BTreeSet::from_iter(recent.map(Line::hop));
    actions(case, story, Rank::Cause, case.past().iter().filter(|line| suspects.contains(&line.hop())));
    if !is_leaderless {
        failure_modes(case, story, &modes, &healthy);
    }
    if point.is_mark() && case.run.has_calls() {
        story.consider(waits::states(case, point, &[&point.who]));
    }
    example(case, story, main.example);
    let has_hot_keys = story.consider(hot_keys::hot_keys(case, main.example).unwrap_or_default());
    if !has_hot_keys && !is_leaderless && !point.is_lost() {
        overload(case, story, case.trouble(), &actors_of(&main.points));
    }
}

fn failure_modes<'a>(case: &Case<'a>, story: &mut Story<'a>, modes: &[Mode<'a>], healthy: &Healthy<'a>) {
    for (position, mode) in modes.iter().enumerate() {
        story.consider([failures::failure(case, mode, healthy)]);
        story.consider(failures::prelude(case, mode.points[0], healthy));
        if position > 0 {
            continue;
        }
        if let Some((skipped, [answer, call])) = failures::skipped_call(case, mode, healthy) {
            story.consider([skipped]);
            story.consider(waits::states(case, answer, &[&answer.who, &call.peer]));
        } else {
            story.consider(waits::waits(case, mode.example));
        }
    }
}

fn example<'a>(case: &Case<'a>, story: &mut Story<'a>, trail: &Trail<'a>) {
    story.consider(reports::example(case, trail));
    story.consider(reports::logs(case, trail, &story.cited()));
    story.decide_in(trail.request);
}

pub fn slow_operations<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    let mut blamed = Parties::new();
    if let Some(slowness) = waits::slowness(case) {
        story.consider([slowness.candidate]);
        story.consider(waits::round_trips(slowness.example));
        story.consider(waits::waits(case, slowness.example));
        example(case, story, slowness.example);
        blamed = actors_of(&slowness.starts);
    }
    overload(case, story, case.trouble(), &blamed);
    losses(case, story, Rank::Detail, case.trouble());
}

pub fn elections<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    let lines = case.unhealthy();
    story.consider(depositions::depositions(case, lines));
    let wins = Vec::from_iter(lines.iter().filter(|line| line.leads()));
    if let Some(&middle) = wins.get(wins.len() / 2) {
        story.consider([Candidate::new(Rank::Key, Leadership::Wins(wins))]);
        story.consider(entries::disagreement(case, middle));
    }
    losses(case, story, Rank::Cause, case.during_fault(lines));
    story.consider(traffic::queueing(case.run, lines));
    if !story.has_cause() {
        story.consider(leadership::failed_elections(case.run, case.during_fault(lines)));
    }
}

pub fn accusations<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    let lines = case.unhealthy();
    let Some((all, example)) = replicas::accusations(case) else { return plain_metric(case, story, lines) };
    story.consider([all]);
    story.consider(traffic::queueing(case.run, lines));
    story.consider(replicas::accusation(case, example, lines));
    losses(case, story, story.below(3), lines);
}

pub fn divergence<'a>(case: &Case<'a>, story: &mut Story<'a>, node: Peer) {
    story.consider(replicas::divergence(case, node));
    losses(case, story, story.below(3), case.unhealthy());
}

/// Adds who reports a mark that occurs too often, and the messages that lead to its first occurrence.
pub fn frequent_mark<'a>(case: &Case<'a>, story: &mut Story<'a>, name: &str) {
    let lines = case.unhealthy();
    let marks = Vec::from_iter(case.run.lines.iter().filter(|line| line.is_mark() && line.name == name));
    let Some(&first) = marks.first() else { return plain_metric(case, story, lines) };
    let blamed = actors_of(&marks);
    story.consider([Candidate::cause(Report::Marks(marks)), reports::remark(Rank::Key, first)]);
    story.consider(trends::way_to_mark(case, first));
    overload(case, story, lines, &blamed);
    losses(case, story, Rank::Detail, lines);
}

/// `beyond` is the first sample of a measure that exceeds its bound.
pub fn metric<'a>(case: &Case<'a>, story: &mut Story<'a>, beyond: Option<&(String, Measure)>) {
    story.consider(beyond.and_then(|(name, sample)| trends::excess(case.run, name, sample)));
    plain_metric(case, story, case.unhealthy());
}

/// Adds all that repeats, grows or is lost among `lines`.
pub fn plain_metric<'a>(case: &Case<'a>, story: &mut Story<'a>, lines: &'a [Line]) {
    overload(case, story, lines, &Parties::new());
    losses(case, story, story.below(1), lines);
}

/// Adds all that repeats or grows among `lines`. `blamed` are the nodes at which operations fail or wait.
pub fn overload<'a>(case: &Case<'a>, story: &mut Story<'a>, lines: &'a [Line], blamed: &Parties<'_>) {
    let run = case.run;
    let Some(start) = lines.first() else { return };
    // The numbers in a program's messages repeat by chance.
    if !run.has_processes() {
        story.consider(trends::resends(case, start));
    }
    story.consider(traffic::queueing(run, lines));
    story.consider(trends::load(run, lines));
    let has_action = story.has(&[Kind::Action]);
    let rank = if has_action { Rank::Detail } else { story.below(3) };
    story.consider(trends::new_marks(run, rank, lines, &story.cited()));
    for gauge in trends::gauges(run, lines, blamed) {
        let rank = story.below(if gauge.is_blamed && !has_action { 4 } else { 1 });
        story.consider([Candidate::new(rank, gauge.finding)]);
    }
}

fn losses<'a>(case: &Case<'a>, story: &mut Story<'a>, rank: Rank, lines: &'a [Line]) {
    story.consider(traffic::losses(case.run, rank, lines, story.has_cause()));
}
