//! Finds the checks of a valid scenario that no run can fail, or that none can meet.

use checks::metric;
use checks::metric::declaration::{Kind, Unit};
use models::interface::ignored::IgnoredSetting;
use sim_core::{Ratio, SimDuration};

use crate::format::schema::{CheckSpec, Expect, Scenario};

const ALWAYS: &str = "no run can fail this check";
const NEVER: &str = "no run can meet this check";

pub(super) fn of(scenario: &Scenario) -> Vec<IgnoredSetting> {
    let finding = |(path, check): (String, &CheckSpec)| {
        let (problem, step) = of_check(scenario, check)?;
        let setting = IgnoredSetting::new(path, problem, step);
        let is_expected =
            matches!(&scenario.expect, Expect::Violates { check: name, .. } if *name == check.name());
        Some(if is_expected { setting.kept() } else { setting })
    };
    scenario.checks_with_paths().filter_map(finding).collect()
}

/// Returns the problem of a check, and the change that solves it.
fn of_check(scenario: &Scenario, check: &CheckSpec) -> Option<(String, &'static str)> {
    let end = scenario.run.schedule().end_at;
    let too_long = |limit: SimDuration| {
        let problem = format!("{ALWAYS}, because its limit is {limit} and the whole run lasts {end}");
        (limit > end).then_some((problem, "lower the limit, or raise `run.duration`"))
    };
    match *check {
        CheckSpec::Available(share)
        | CheckSpec::Live(share)
        | CheckSpec::Latency { share, .. }
        | CheckSpec::Objective { share, .. }
            if share == Ratio::ZERO =>
        {
            Some((format!("{ALWAYS}, because it requires 0% of the operations"), "use a share such as 99%"))
        }
        CheckSpec::Share { min, max, .. } if min == Ratio::ZERO && max == Ratio::ONE => {
            Some((format!("{ALWAYS}, because every share is from 0% to 100%"), "raise `min`, or lower `max`"))
        }
        CheckSpec::Share { from, until, .. } => outside_load(scenario, from, until),
        CheckSpec::Latency { below, .. } => too_long(below),
        // `Learns` passes only once all members have learnt, which means the same in a short run.
        CheckSpec::Commits(within) | CheckSpec::CatchesUp(within) => too_long(within),
        CheckSpec::Count(_, 0, u64::MAX) => {
            Some((format!("{ALWAYS}, because it allows any count"), "narrow the range"))
        }
        CheckSpec::Metric(ref name, min, max) => of_metric(name, (min, max), end),
        _ => None,
    }
}

fn outside_load(
    scenario: &Scenario,
    from: SimDuration,
    until: SimDuration,
) -> Option<(String, &'static str)> {
    let stop = scenario.run.schedule().stop_at;
    let start = scenario.clients.iter().map(|group| group.start).min()?;
    let problem = format!("{NEVER}, because clients issue operations only from {start} to {stop}");
    (from > stop || until <= start).then_some((problem, "move `from` and `until` into that time"))
}

/// Judges a range by the metric's declared unit. No such metric is negative.
fn of_metric(name: &str, (min, max): (f64, f64), end: SimDuration) -> Option<(String, &'static str)> {
    let unit = metric::unit(name)?;
    if unit == Unit::Share {
        let step = "write its bounds as fractions, such as 0.99 for 99%";
        let problem = |verdict| Some((format!("{verdict}, because {name} is a share from 0 to 1"), step));
        if min > 1.0 || max < 0.0 {
            return problem(NEVER);
        }
        return if min <= 0.0 && max >= 1.0 { problem(ALWAYS) } else { None };
    }
    if max < 0.0 {
        return Some((format!("{NEVER}, because {name} is never negative"), "raise the maximum"));
    }
    if unit == Unit::Count && min.ceil() > max {
        return Some((format!("{NEVER}, because {name} is a whole number"), "widen the range"));
    }
    let is_time =
        matches!(unit, Unit::Milliseconds(_)) && metric::kind(name).is_some_and(Kind::has_stragglers);
    if is_time && (min > end.as_ms_f64() || min <= 0.0 && max > end.as_ms_f64()) {
        let verdict = if min > 0.0 { NEVER } else { ALWAYS };
        let problem = format!("{verdict}, because {name} is in milliseconds and the whole run lasts {end}");
        return Some((problem, "lower the bounds, or raise `run.duration`"));
    }
    None
}
