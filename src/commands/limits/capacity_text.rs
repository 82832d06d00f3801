//! The result of `capacity` as sentences, as a table, and as the input of its report.

use std::collections::BTreeMap;
use std::path::Path;

use reports::__private::{CapacityBar, CapacityReport};
use scenarios::__private::compare::with_range;
use scenarios::__private::{Capacity, Caveat, CaveatTally, DayCapacity, Demand};
use sim_core::__private::{counted, duration, short, trimmed};

use crate::terminal::phrases;
use crate::terminal::screen::Screen;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

fn rate(rate: f64) -> String {
    format!("{}/s", short(rate))
}

fn resource(demand: &Demand) -> String {
    format!("{} of {}", demand.resource, demand.of)
}

fn calculation(Demand { units, seconds, rate: most, .. }: &Demand) -> String {
    format!("{} ÷ {} = {}", trimmed(*units, 2), duration(1e9 * seconds), rate(*most))
}

/// Formats a capacity, with the lowest one that the unknown numbers allow.
fn amount(day: &DayCapacity) -> String {
    match (day.capacity, day.doubt()) {
        (None, None) => "none".into(),
        (Some(most), None) if day.high.is_none() => format!("over {}", rate(most)),
        (Some(most), None) => rate(most),
        (_, Some((least, _))) if day.high.is_none() => format!("{} or more", rate(least)),
        (_, Some((least, most))) => format!("{} to {}", short(least), rate(most)),
    }
}

/// Returns the bottleneck, or the busiest resource at the lower end of a range.
fn busiest(day: &DayCapacity) -> Option<&Demand> {
    match day.doubt() {
        Some(_) => day.tightest.as_ref().or(day.by_hand.as_ref()),
        None => day.capacity.and(day.bottleneck.as_ref().or(day.by_hand.as_ref())),
    }
}

fn table(found: &Capacity) -> (Vec<String>, Vec<Vec<String>>) {
    let interval = if found.seeds < 6 { "rough interval" } else { "95% interval" };
    let row = |day: &DayCapacity| {
        let demand = busiest(day);
        let mark = if day.bottleneck.is_some() && day.doubt().is_none() { "" } else { "?" };
        vec![
            day.name.clone(),
            amount(day),
            day.high
                .filter(|high| *high > 0.0 && day.doubt().is_none())
                .map_or("–".into(), |high| format!("{} to {}", short(day.low), short(high))),
            demand.map_or("–".into(), |demand| format!("{}{mark}", resource(demand))),
            demand.map_or("–".into(), calculation),
        ]
    };
    (
        ["", "capacity", interval, "bottleneck", "by hand"].map(String::from).into(),
        found.days.iter().map(row).collect(),
    )
}

/// Returns the question, and the ways in which the trials differ from the scenario.
pub(super) fn method(found: &Capacity) -> Vec<String> {
    let (scenario, seeds) = (&found.scenario, counted(found.seeds, "seed"));
    let is_unconfirmed =
        |day: &DayCapacity| busiest(day).is_some() && (day.bottleneck.is_none() || day.doubt().is_some());
    let remarks = [
        (
            true,
            format!(
                "{scenario}: the highest steady load with {}; the median of {seeds}",
                found.objective.join(", ")
            ),
        ),
        (
            found.days.iter().any(|day| day.by_hand.is_some()),
            "By hand: units ÷ the time for which an operation holds one".into(),
        ),
        (
            found.days.iter().any(is_unconfirmed),
            "?: the busiest resource by hand, which no trial has confirmed".into(),
        ),
        (
            !found.is_steady,
            "The trials have open-loop arrivals in the scenario's mix, without its peaks and scripts".into(),
        ),
        (
            found.faults > 0,
            format!("The trials leave out the scenario's {}", counted(found.faults as u64, "fault")),
        ),
        (
            !found.other_checks.is_empty(),
            format!(
                "The trials leave out these checks, which may fail at these loads: {}",
                found.other_checks.join(", ")
            ),
        ),
        (
            found.trial.0 > 0,
            format!(
                "A trial at the healthy capacity lasts {}, so slower effects do not show",
                duration(found.trial.0 as f64)
            ),
        ),
        (
            found.warm_up.0 > 0,
            format!(
                "Before it, caches and processes warm up for {} under a rising load",
                duration(found.warm_up.0 as f64)
            ),
        ),
        (found.has_autoscaler, "The trials hold each autoscaler at its maximum".into()),
    ];
    remarks.into_iter().filter_map(|(applies, remark)| applies.then_some(remark)).collect()
}

/// Returns the conclusions, the most important first.
pub(super) fn conclusions(found: &Capacity) -> Vec<String> {
    let Some((healthy, failures)) = found.days.split_first() else { return Vec::new() };
    let Some(most) = healthy.capacity.or(healthy.doubt().map(|(_, most)| most)) else {
        let doubt = " at the scenario's values. Where a capacity is unknown, the recorded times include the waits, so import \
                     metrics or a quieter period";
        let doubt = if found.unknowns.is_empty() { "" } else { doubt };
        let misses = found.light_misses.iter().map(|miss| format!("Under a light load, {miss}"));
        return [format!("No load meets the objective{doubt}")].into_iter().chain(misses).collect();
    };
    let limit = |day: &DayCapacity| {
        day.bottleneck
            .as_ref()
            .map_or(String::new(), |demand| format!(", limited by the {}", resource(demand)))
    };
    let load = rate(found.load);
    let mut sentences = vec![match healthy.doubt() {
        Some(_) => {
            format!("Healthy, the capacity is unknown: {}. The scenario's load is {load}", amount(healthy))
        }
        None if healthy.high.is_none() => {
            let hint = if healthy.by_hand.is_none() {
                ". No work took time, as with the default `cluster.processor`, or with only cache hits"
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
    let least = |day: &&DayCapacity| day.certain();
    let worst =
        failures.iter().filter(|day| day.capacity.is_some()).min_by(|a, b| least(a).total_cmp(&least(b)));
    sentences.extend(worst.map(|day| {
        let verb = if day.doubt().is_some() { "may be" } else { "is" };
        let lack = if least(&day) < found.load {
            format!("; that {verb} less than the scenario's load")
        } else {
            String::new()
        };
        let limit = if day.doubt().is_some() { String::new() } else { limit(day) };
        if day.certain() >= healthy.low && day.doubt().is_none() {
            let within = if healthy.high.is_none() { " below that load" } else { "" };
            return format!("No failure that it survives lowers the capacity{within}");
        }
        format!("The worst failure that it survives is \"{}\": {}{limit}{lack}", day.name, amount(day))
    }));
    let fatal: Vec<&str> =
        failures.iter().filter(|day| day.capacity.is_none()).map(|day| day.name.as_str()).collect();
    sentences.extend(
        (!fatal.is_empty()).then(|| format!("No load meets the objective with: {}", fatal.join("; "))),
    );
    sentences.extend(doubts(found));
    sentences.extend(measurements(found));
    sentences.extend(found.stopped.then(|| "Stopped early: the other failures were not tried".into()));
    sentences
}

/// Returns the reasons why the trials may have missed the capacity.
fn doubts(found: &Capacity) -> impl Iterator<Item = String> {
    let cut = found.days.iter().find_map(|day| Some((&day.name, day.limit.as_ref()?)));
    let beyond = found.days.iter().find_map(|day| {
        Some((&day.name, day.by_hand.as_ref().filter(|demand| day.low > 1.05 * demand.rate)?))
    });
    let all = [
        cut.map(|(day, limit)| format!("A higher load is undecided ({day}): its trial {limit}")),
        beyond.map(|(day, demand)| {
            format!(
                "By hand, the {} allow only {} ({day}). Unless timeouts, caches or replicas spare them work, a \
                 queue grows there that the trials miss",
                resource(demand),
                rate(demand.rate)
            )
        }),
        found.few_operations.map(|count| {
            format!(
                "A trial has only {count:.0} operations, so the capacity may be lower, or none; raise \
                 run.duration"
            )
        }),
    ];
    all.into_iter().flatten()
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

pub(super) fn caveats(found: &Capacity) -> CaveatTally {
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

/// Returns the text for the terminal. `out` is the folder that has the report.
pub(super) fn text(found: &Capacity, out: Option<&Path>) -> String {
    let (head, rows) = table(found);
    let mut table = Table::new(2, &[Left(0), Right(0), Right(0), Left(0), Left(0)]);
    [head].into_iter().chain(rows).for_each(|row| table.row(row));
    let lines = |sentences: &[String]| {
        sentences.iter().map(|line| phrases::wrapped(line, "") + "\n").collect::<String>()
    };
    let method = method(found);
    let mut screen = Screen {
        answer: vec![lines(&conclusions(found))],
        evidence: vec![table.render(), lines(&method)],
        caveats: caveats(found).sentences(),
        next: Vec::new(),
    };
    screen.suggest_report(out);
    screen.to_string()
}

pub(super) fn report(found: &Capacity) -> CapacityReport {
    let bar = |day: &DayCapacity| CapacityBar {
        name: day.name.clone(),
        label: amount(day),
        certain: day.certain(),
        interval: day
            .capacity
            .filter(|_| day.doubt().is_none())
            .map(|capacity| [day.low, capacity, day.high.unwrap_or(capacity)]),
        by_hand: busiest(day).map(|demand| demand.rate),
    };
    let caveats = caveats(found).sentences().into_iter().map(|sentence| format!("Caveat: {sentence}"));
    let (head, cells) = table(found);
    CapacityReport {
        scenario: found.scenario.clone(),
        sentences: conclusions(found).into_iter().chain(caveats).chain(method(found)).collect(),
        load: found.load,
        bars: found.days.iter().map(bar).collect(),
        head,
        cells,
    }
}
