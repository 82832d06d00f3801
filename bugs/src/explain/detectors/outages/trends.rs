//! Finds what repeats or grows while a run is unhealthy: messages with the same content, marks and measures.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use checks::metric::IDENTITIES;
use sim_core::{Measure, Time};

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::reports;
use crate::explain::detectors::values::routes::Route;
use crate::explain::findings::{Resend, Trend};
use crate::explain::index::{Event, Index, Line, Lines, Parties, first_and_last, group_by, keep_largest};
use crate::explain::subject::{Symptom, samples};
use crate::explain::trail::Trail;

/// Maximum number of marks in a finding.
const MARKS_MAX: usize = 4;
/// Maximum number of operations among which the one behind a mark is sought.
const RECENT_MAX: usize = 500;
/// Fewer events than this show no trend.
const TREND_MIN: usize = 10;
/// A mark or a measure is news if it grows by this factor.
const GROWTH_MIN: f64 = 5.0;

/// How often a route sends its values in one part of a run.
#[derive(Default)]
struct Repeats {
    values: usize,
    /// The sends beyond the usual number.
    extra: usize,
    /// The sends of the most repeated value.
    most: usize,
}

/// A measure whose maximum has grown.
pub struct Gauge<'a> {
    pub finding: Trend<'a>,
    pub is_blamed: bool,
    growth: i64,
    value: i64,
}

/// The first sample of a measure that exceeds its bound.
pub fn excess<'a>(run: &'a Index<'a>, name: &str, sample: &Measure) -> Option<Candidate<'a>> {
    let mut then = run.during(sample.at, sample.at).iter();
    let line = then.find(|line| line.event == Event::Measure(sample.value) && line.name == name)?;
    Some(Candidate::new(Rank::Key, Trend::Exceeds { line, value: sample.value }))
}

/// The messages that lead to a mark.
pub fn way_to_mark<'a>(case: &Case<'a>, mark: &'a Line) -> Vec<Candidate<'a>> {
    let run = case.run;
    let mut sends = Vec::from_iter(run.chain(mark).into_iter().filter(|link| link.is_send()).take(MARKS_MAX));
    sends.reverse();
    let begun = case.record.history.entries.partition_point(|entry| entry.invoked <= mark.at);
    let mut recent = (0..begun).rev().take(RECENT_MAX).filter_map(|index| Trail::of(run, index));
    let call = sends.last().filter(|sent| sent.is_call());
    match call.and_then(|call| recent.find(|trail| trail.carriers.contains(call))) {
        Some(trail) => reports::sends(case, Rank::Event, &trail.carriers, 2 * MARKS_MAX),
        None => reports::sends(case, Rank::Event, &sends, MARKS_MAX),
    }
}

/// The routes that send the same values or records much more often from `start` on than before.
pub fn resends<'a>(case: &Case<'a>, start: &Line) -> Vec<Candidate<'a>> {
    // A mark that occurs too often may count rare repeats.
    let is_sought = matches!(case.subject.symptom, Symptom::Mark(_));
    let mut found = Vec::new();
    for route in Route::all(case.run) {
        let usual = route.usual_count();
        let mut before = Repeats::default();
        let mut now = Repeats::default();
        for same in &route.sends {
            let (_, last) = first_and_last(same);
            let part = if last < start { &mut before } else { &mut now };
            part.values += 1;
            part.extra += same.len().saturating_sub(usual);
            part.most = part.most.max(same.len());
        }
        let is_endless = now.most >= 5 * usual && now.most > 2 * before.most;
        let has_grown =
            now.extra as u64 * before.values as u64 >= 3 * before.extra as u64 * now.values as u64;
        let is_common = now.extra * 5 >= now.values * usual && has_grown;
        if usual <= 3
            && route.sends.len().min(now.extra) >= TREND_MIN
            && (is_endless || is_common || is_sought)
        {
            found.push((now.extra, route));
        }
    }
    found.sort_by_key(|(extra, _)| Reverse(*extra));
    found.dedup_by_key(|(_, route)| (route.hop.0, route.hop.2));
    found.iter().take(2).filter_map(|(_, route)| resend(case, route)).collect()
}

fn resend<'a>(case: &Case<'a>, route: &Route<'a>) -> Option<Candidate<'a>> {
    let usual = route.usual_count();
    let repeated = Vec::from_iter(route.sends.iter().filter(|same| same.len() > usual).cloned());
    let last = repeated.iter().flatten().max_by_key(|sent| sent.id)?;
    let fresh = route.sends.iter().map(|same| same[0]).max_by_key(|sent| sent.id)?;
    // A route also carries nothing new once the clients have stopped.
    let until = last.at.min(case.record.history.entries.last()?.invoked);
    let is_stuck = until.since(fresh.at).0 > case.record.ended.0 / 20;
    Some(Candidate::cause(Trend::Resend(Resend {
        repeated,
        usual,
        has_ranges: route.has_ranges,
        fresh,
        is_stuck,
    })))
}

/// Clients begin operations at a much higher rate among `lines` than at first.
pub fn load<'a>(run: &'a Index<'a>, lines: &'a [Line]) -> Option<Candidate<'a>> {
    let with_rate = |part: &'a [Line]| {
        let all = Lines::from_iter(part.iter().filter(|line| line.event == Event::Invoke));
        let last = all.get(2 * TREND_MIN..)?.last()?;
        let rate = all.len() as f64 / last.at.since(all[0].at).as_secs_f64();
        Some((all, rate))
    };
    let (before, old_rate) = with_rate(run.during(Time::ZERO, Time(lines.first()?.at.0 / 2)))?;
    let (now, new_rate) = with_rate(lines)?;
    // The rate of n random arrivals has a relative error of 1/√n.
    let noise = 3.0 * (1.0 / before.len() as f64 + 1.0 / now.len() as f64).sqrt();
    let finding = Trend::Load { now: (now, new_rate), before: (before, old_rate) };
    (new_rate.is_finite() && new_rate > 1.5_f64.max(1.0 + noise) * old_rate)
        .then(|| Candidate::new(Rank::Key, finding))
}

/// The marks that are much more frequent among `lines` than before, and not `cited`. Their summary has `rank`.
pub fn new_marks<'a>(
    run: &'a Index<'a>,
    rank: Rank,
    lines: &'a [Line],
    cited: &BTreeSet<u64>,
) -> Vec<Candidate<'a>> {
    let Some((start, end)) = lines.first().zip(lines.last()) else { return Vec::new() };
    // The marks that come with an action, or with a reply to a client, only repeat those.
    let is_echo = |line: &Line| line.is_reply() || run.is_action(line);
    let is_plain = |line: &&Line| {
        run.is_plain(line) && !run.cause(line).is_some_and(|step| run.effects(step).any(is_echo))
    };
    let by_name = |part: &'a [Line]| {
        let marks: Lines<'a> = part.iter().filter(|line| line.is_mark()).collect();
        group_by(&marks, &|mark| mark.name)
    };
    let before = by_name(run.before(start));
    let ratio = end.at.since(start.at).as_secs_f64() / start.at.since(run.lines[0].at).as_secs_f64();
    let is_new = |same: &[&Line]| {
        let old = before.iter().find(|old| old[0].name == same[0].name);
        old.is_none_or(|old| same.len() as f64 >= GROWTH_MIN * old.len() as f64 * ratio)
    };
    let mut new = by_name(lines);
    new.retain(|same| {
        is_new(same) && same.iter().all(|mark| !cited.contains(&mark.id)) && same.iter().any(is_plain)
    });
    let mut new = keep_largest(new, MARKS_MAX);
    new.sort_by_key(|same| same[0].id);
    let mut firsts = Vec::from_iter(new.iter().map(|same| same[0]));
    firsts.dedup_by_key(|mark| run.cause(mark));
    let mut found = Vec::from_iter(firsts.into_iter().map(|mark| reports::remark(Rank::Detail, mark)));
    new.retain(|same| same.len() >= 3);
    if !new.is_empty() {
        found.push(Candidate::new(rank, Trend::NewMarks(new)));
    }
    found
}

/// Returns the two measures whose maximum grows most among `lines`. Those of the blamed nodes come first.
pub fn gauges<'a>(run: &'a Index<'a>, lines: &'a [Line], blamed: &Parties<'_>) -> Vec<Gauge<'a>> {
    let Some(start) = lines.first() else { return Vec::new() };
    // Without a fault, the trouble has begun before its first symptom.
    let healthy = if run.healed().is_some() { start.at } else { Time(start.at.0 / 4) };
    let value_of = |line: &Line| if let Event::Measure(value) = line.event { value } else { 0 };
    let is_large = |line: &&Line| value_of(line) >= TREND_MIN as i64 && !IDENTITIES.contains(&line.name);
    let gauge = |series: Lines<'a>| {
        let peak = series.into_iter().max_by_key(|line| (blamed.contains(&*line.who), value_of(line)))?;
        let own = samples(run.record, peak.name).iter().filter(|sample| sample.node == peak.who.id);
        let usual = own.filter(|sample| sample.at <= healthy).map(|sample| sample.value).max()?;
        let value = value_of(peak);
        let growth = value / usual.max(1);
        let finding = Trend::Gauge { peak, value, usual, healthy };
        (growth as f64 >= GROWTH_MIN).then(|| Gauge {
            finding,
            is_blamed: blamed.contains(&*peak.who),
            growth,
            value,
        })
    };
    let measures = Vec::from_iter(lines.iter().filter(is_large));
    let mut grown = Vec::from_iter(group_by(&measures, &|line| line.name).into_iter().filter_map(gauge));
    grown.sort_by_key(|gauge| Reverse((gauge.is_blamed, gauge.growth)));
    // Some measures are a part of another, and then have the same peak.
    grown.dedup_by_key(|gauge| gauge.value);
    grown.truncate(2);
    grown
}
