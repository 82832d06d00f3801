//! The result of a study of capacity, as sentences.

use std::collections::BTreeMap;

use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::runner::caveats::Caveat;
use sim_core::types::number::{duration, short};

use super::method::doubts;
use super::wording::{amount, rate, resource};
use super::{Capacity, DayCapacity, Stall};
use crate::compare::reservations::with_range;

/// Returns the conclusions, the most important first.
pub fn conclusions(found: &Capacity) -> Vec<String> {
    let Some((healthy, failures)) = found.days.split_first() else { return Vec::new() };
    let Some(most) = healthy.capacity.or(healthy.doubt().map(|(_, most)| most)) else {
        let doubt = " at the scenario's values. Where a capacity is unknown, the recorded times include the waits, so import \
                     metrics or a quieter period";
        let doubt = if found.unknowns.is_empty() { "" } else { doubt };
        let of_search = healthy.miss.iter().filter(|_| found.light_misses.is_empty());
        let misses =
            found.light_misses.iter().chain(of_search).map(|miss| format!("Under a light load, {miss}"));
        return [format!("No load meets the objective{doubt}")]
            .into_iter()
            .chain(misses)
            .chain(in_short_trials(found))
            .collect();
    };
    let load = rate(found.load);
    let mut sentences = vec![match healthy.doubt() {
        Some(_) => {
            format!("Healthy, the capacity is unknown: {}. The scenario's load is {load}", amount(healthy))
        }
        None if healthy.high.is_none() => {
            let hint = if healthy.by_hand.is_none() {
                ". No work took time, so the capacity is unknown; set `cluster.processor`, or let some lookups miss the cache"
            } else {
                ""
            };
            format!("Healthy, no limit was found up to {}, the highest load that is tried{hint}", rate(most))
        }
        None => format!(
            "Healthy, it takes {}{}: {} times the scenario's {load}",
            rate(most),
            limit(healthy),
            short(most / found.load)
        ),
    }];
    if !found.exemptions.is_empty() {
        sentences.push(format!(
            "Even under a light load, {}. The capacity allows that",
            found.exemptions.join("; ")
        ));
    }
    sentences.extend(found.stall.as_ref().map(|stall| after_stall(stall, found.load)));
    sentences.extend(
        healthy
            .miss
            .as_ref()
            .filter(|_| healthy.doubt().is_none())
            .map(|miss| format!("Just above the capacity: {miss}")),
    );
    sentences.extend(in_short_trials(found));
    sentences.extend(worst_failure(found, healthy, failures));
    let reason = |day: &DayCapacity| day.miss.as_ref().map_or(String::new(), |miss| format!(" ({miss})"));
    let fatal: Vec<String> = failures
        .iter()
        .filter(|day| day.capacity.is_none())
        .map(|day| format!("{}{}", day.name, reason(day)))
        .collect();
    sentences.extend(
        (!fatal.is_empty()).then(|| format!("No load meets the objective with: {}", fatal.join("; "))),
    );
    sentences.extend(doubts(found));
    sentences.extend(measurements(found));
    if found.stopped {
        let stall = found.stall.is_none().then_some("a stall");
        let untried: Vec<&str> = stall.into_iter().chain(found.untried.iter().map(String::as_str)).collect();
        let list = if untried.is_empty() { "the curve".into() } else { untried.join("; ") };
        sentences.push(format!("Stopped early. Not tried: {list}"));
    }
    sentences
}

fn limit(day: &DayCapacity) -> String {
    day.bottleneck.as_ref().map_or(String::new(), |demand| format!(", limited by the {}", resource(demand)))
}

fn worst_failure(found: &Capacity, healthy: &DayCapacity, failures: &[DayCapacity]) -> Option<String> {
    let least = |day: &&DayCapacity| day.certain();
    let worst =
        failures.iter().filter(|day| day.capacity.is_some()).min_by(|a, b| least(a).total_cmp(&least(b)));
    let tried = if found.untried.is_empty() { "" } else { ", of those tried," };
    worst.map(|day| {
        let verb = if day.doubt().is_some() { "may be" } else { "is" };
        let lack = if least(&day) < found.load {
            format!("; that {verb} less than the scenario's load")
        } else {
            String::new()
        };
        let limit = if day.doubt().is_some() { String::new() } else { limit(day) };
        if day.certain() >= healthy.low && day.doubt().is_none() {
            let within = if healthy.high.is_none() { " below that load" } else { "" };
            return format!("No failure that it survives{tried} lowers the capacity{within}");
        }
        format!("The worst failure that it survives{tried} is \"{}\": {}{limit}{lack}", day.name, amount(day))
    })
}

fn after_stall(stall: &Stall, load: f64) -> String {
    let event = format!(
        "a stall of {} for {}",
        stall.of.as_deref().unwrap_or("all nodes"),
        duration(1e9 * stall.seconds)
    );
    let within = duration(1e9 * stall.recovery_seconds);
    match stall.capacity {
        None => format!("At {}, it is back within {within} after {event}", rate(stall.tried)),
        Some(0.0) => format!("Even under a light load, it does not recover within {within} from {event}"),
        Some(most) => format!(
            "It recovers from {event} only up to {}{}. Above that, a retry storm or a backlog still keeps it down after {within}",
            rate(most),
            if most < load { ", which is less than the scenario's load" } else { "" }
        ),
    }
}

/// Says if a short load test would promise more.
fn in_short_trials(found: &Capacity) -> Option<String> {
    let more = |day: &DayCapacity| day.briefly.filter(|briefly| *briefly > 1.1 * day.capacity.unwrap_or(0.0));
    let (day, briefly) = found.days.iter().find_map(|day| Some((&day.name, rate(more(day)?))))?;
    let how = if found.has_autoscaler { " with each autoscaler at its maximum" } else { "" };
    Some(format!("Short trials{how} take {briefly} ({day}), but long runs of the scenario as written do not"))
}

/// Says whether the unknown numbers matter, and how to measure them.
fn measurements(found: &Capacity) -> Vec<String> {
    let all = found.unknowns.iter().map(with_range).collect::<Vec<_>>().join(", ");
    if found.days.iter().all(|day| day.doubt().is_none()) {
        return Vec::from_iter(
            (!all.is_empty())
                .then(|| format!("No capacity changes by a tenth between the ends of the unknown {all}")),
        );
    }
    let mut by_order: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    found
        .unknowns
        .iter()
        .for_each(|number| by_order.entry(number.measurement).or_default().push(&number.name));
    let orders = by_order.iter().map(|(order, names)| format!("To measure {}: {order}", names.join(", ")));
    [format!("A range of capacities runs between the ends of the unknown {all}; the other columns are for its lower end")]
        .into_iter()
        .chain(orders)
        .collect()
}

pub fn caveats(found: &Capacity) -> CaveatTally {
    let mut tally = CaveatTally::default();
    for day in &found.days {
        // The objective is the check, and the ranges are part of the result.
        let is_covered = |caveat: &&Caveat| matches!(caveat, Caveat::NoCheck | Caveat::Assumed { .. });
        tally.add(
            day.seed,
            Some(&day.name),
            &day.caveats.iter().filter(|caveat| !is_covered(caveat)).cloned().collect::<Vec<_>>(),
        );
    }
    tally
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use scenarios::format::validated::ValidScenario;

    use crate::capacity::{Control, DayCapacity, Study};

    #[test]
    fn a_stopped_study_claims_nothing_about_the_other_failures() {
        let text = r#"(
            model: Service(services: {"idle": (workers: 1, steps: []), "web": (workers: 1, steps: [Work("1s")])}),
            load: {"web": "0.5/s"},
            run: (duration: "60s"),
        )"#;
        let loaded = ValidScenario::parse("two", text, &[]).expect("a scenario");
        let stop = &AtomicBool::new(false);
        let on_row = &|day: &DayCapacity| stop.store(day.kind != "healthy", Ordering::Relaxed);
        let study = Study { loaded, bounds: Vec::new(), seeds: 1..2, only_healthy: false };
        let found = study.run(Control { jobs: 1, progress: &(), on_row, stop, log: None });
        let said = super::conclusions(&found.expect("a result")).join("\n");
        assert!(said.contains("of those tried"), "{said}");
        assert!(said.ends_with("Not tried: an instance of web down"), "{said}");
    }
}
