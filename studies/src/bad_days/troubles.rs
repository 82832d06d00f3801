//! The failures that pass, each at several severities: hangs, slow nodes, errors, surges, rollouts, a cold start and lost
//! packets.

use scenarios::format::schema::Scenario;
use scenarios::format::short_forms::surge;
use sim_core::faults::Fault;
use sim_core::types::number::duration;
use sim_core::{SimDuration, Target};

use super::Duty::{Gated, Searched};
use super::Severity::{Common, Extreme, Severe};
use super::parts::{Node, Part};
use super::{BadDay, Duty, Event, Failure, Length, Reach, Severity, faults};

/// The longest that the timeouts of other parts make a node hang.
const SPREAD_MAX: SimDuration = SimDuration::secs(10);

/// The levels of a failure.
type Ladder = &'static [(f64, Severity, Duty)];

/// Factors of the work. `outages` has the factor 2 of a group.
const SLOW_GROUP: Ladder =
    &[(1.5, Common, Searched), (3.0, Severe, Searched), (5.0, Severe, Searched), (10.0, Extreme, Searched)];
const SLOW_NODE: Ladder = &[(3.0, Common, Gated), (10.0, Severe, Searched), (30.0, Extreme, Searched)];
/// Multiples of a service's own wait.
const LATE_GROUP: Ladder = &[(1.0, Common, Gated), (4.0, Severe, Searched), (9.0, Extreme, Searched)];
/// Milliseconds of a round trip.
const LATE_NODE: Ladder = &[(20.0, Common, Gated), (200.0, Severe, Searched), (2_000.0, Extreme, Searched)];
/// Seconds.
const STALL: Ladder = &[(1.0, Common, Searched), (5.0, Severe, Searched)];
/// Percentages.
const ERRORS: Ladder = &[(10.0, Common, Searched), (50.0, Severe, Searched)];
const LOSS: Ladder = &[(1.0, Common, Gated), (5.0, Severe, Searched), (20.0, Extreme, Searched)];
/// Factors of the load.
const SURGE: Ladder = &[
    (1.25, Common, Searched),
    (1.5, Common, Gated),
    (2.0, Common, Searched),
    (3.0, Severe, Searched),
    (5.0, Extreme, Searched),
];

pub(super) fn of(scenario: &Scenario, system: &[Part]) -> Vec<BadDay> {
    // A silent node blocks its callers first, and then theirs.
    let spread = system.iter().map(Part::detection).max().unwrap_or_default().times(2.0).min(SPREAD_MAX);
    let mut days = Vec::new();
    for part in system.iter().filter(|part| part.has_machines()) {
        days.extend(of_node(part, Reach::Main, spread));
        if part.is_replicated() {
            let is_optional = part.leader.is_none();
            days.extend(
                of_node(part, Reach::Follower, spread).into_iter().map(|day| BadDay { is_optional, ..day }),
            );
        }
        days.extend(restarts(part));
        days.extend(splits(part));
    }
    days.extend(system.iter().flat_map(of_group));
    if surge::is_possible(scenario) {
        let scalers = system.iter().filter_map(|part| part.component.as_ref()?.autoscaler.as_ref());
        let reaction = scalers.map(|scaler| scaler.reaction).max().unwrap_or_default();
        days.extend(levels(SURGE, &|factor| {
            let name = format!("a surge to {factor} times the load");
            BadDay { reaction, ..BadDay::of(Failure::Surge, "", name, Event::Surge(factor)) }
        }));
    }
    let planning = scenario.model.get().capabilities().planning;
    days.extend(planning.and_then(|model| model.cold_start()).map(|setting| BadDay {
        setting: Some(setting),
        severity: Severe,
        duty: Searched,
        ..BadDay::of(Failure::ColdStart, "", "a cold start".into(), Event::Nothing)
    }));
    days.extend(levels(LOSS, &|percent| {
        let event = Event::lasting(Target::All, faults::packet_loss(percent));
        BadDay {
            setting: planning.and_then(|model| model.retransmission()),
            ..BadDay::of(Failure::Loss, "", format!("{percent}% packet loss"), event)
        }
    }));
    days
}

fn levels(ladder: Ladder, day: &dyn Fn(f64) -> BadDay) -> Vec<BadDay> {
    ladder.iter().map(|&(level, severity, duty)| BadDay { level, severity, duty, ..day(level) }).collect()
}

/// Returns a day on which some nodes of a part have a fault throughout.
fn faulty(part: &Part, failure: fn(Reach) -> Failure, reach: Reach, words: &str, fault: Fault) -> BadDay {
    let name = format!("{} {words}", part.subject(reach));
    BadDay::of(failure(reach), part.group(), name, Event::lasting(part.target(reach), fault))
}

fn slow(part: &Part, reach: Reach, factor: f64) -> BadDay {
    faulty(part, Failure::Slow, reach, &format!("{factor} times as slow"), faults::slowdown(factor))
}

fn late(part: &Part, reach: Reach, round_trip: SimDuration) -> BadDay {
    let words = format!("replies {} late", duration(round_trip.0 as f64));
    faulty(part, Failure::Delay, reach, &words, faults::delay(round_trip.times(0.5)))
}

fn of_node(part: &Part, reach: Reach, spread: SimDuration) -> Vec<BadDay> {
    let silent = |day: BadDay| BadDay { reaction: part.detection().max(spread), ..day };
    let mut days = vec![
        silent(faulty(part, Failure::Hang, reach, "hangs", Fault::Pause)),
        silent(faulty(part, Failure::Partition, reach, "cut off", faults::isolation())),
    ];
    if reach == Reach::Main {
        days.push(faulty(part, Failure::Errors, reach, "fails fast", faults::errors(100.0)));
        // The days of a whole group cover its only node.
        let is_optional = part.nodes.len() == 1 && part.is_dependency();
        days.extend(levels(SLOW_NODE, &|factor| BadDay { is_optional, ..slow(part, reach, factor) }));
    }
    if part.is_replicated() {
        days.extend(levels(LATE_NODE, &|ms| late(part, reach, SimDuration::from_secs_f64(ms / 1e3))));
    }
    days
}

fn of_group(part: &Part) -> Vec<BadDay> {
    let mut days = levels(STALL, &|seconds| {
        let length = SimDuration::from_secs_f64(seconds);
        let event = Event::Fault {
            target: part.target(Reach::All),
            fault: Fault::Pause,
            length: Length::Fixed(length),
        };
        let name = format!("{} stalls for {seconds} s", part.subject(Reach::All));
        // In a short run, a stall would weigh as much as a long failure.
        BadDay {
            reaction: length.times(3.0),
            ..BadDay::of(Failure::Hang(Reach::All), part.group(), name, event)
        }
    });
    // Only users would see the errors of an entry point.
    let Some(component) = part.component.as_ref().filter(|own| own.is_dependency || own.is_replicated) else {
        return days;
    };
    if component.is_dependency {
        days.extend(levels(SLOW_GROUP, &|factor| slow(part, Reach::All, factor)));
    }
    days.extend(levels(ERRORS, &|percent| {
        let words = format!("fails {percent}% of its calls");
        faulty(part, Failure::Errors, Reach::All, &words, faults::errors(percent))
    }));
    if component.fixed_wait > SimDuration::ZERO {
        days.extend(levels(LATE_GROUP, &|times| late(part, Reach::All, component.fixed_wait.times(times))));
    }
    days
}

/// A partition by groups requires names, and any node may lead. So each node has a day.
fn splits(part: &Part) -> Vec<BadDay> {
    if part.component.is_none() || part.leader.is_none() {
        return Vec::new();
    }
    let split = |(index, node): (usize, &Node)| {
        let names = part.nodes.iter().chain(&part.spares).map(|other| &other.name);
        let others: Vec<String> = names.filter(|name| **name != node.name).cloned().collect();
        let fault = faults::split(vec![node.name.clone()], others);
        let name = format!("{} cut off from its peers", node.name);
        let event = Event::lasting(Target::All, fault);
        let day = BadDay::of(Failure::Split, part.group(), name, event);
        BadDay { node: Some(index), severity: Severe, duty: Searched, ..day }
    };
    part.nodes.iter().enumerate().map(split).collect()
}

fn restarts(part: &Part) -> Vec<BadDay> {
    let Some(component) = &part.component else { return Vec::new() };
    let group = &component.group;
    let restart =
        Event::Fault { target: part.target(Reach::All), fault: Fault::Restart, length: Length::Moment };
    let cache = BadDay {
        is_optional: !component.has_cache,
        ..BadDay::of(Failure::Cache, group, format!("{group} restarts with an empty cache"), restart)
    };
    let rollout = component.replacement.iter().map(|rollout| BadDay {
        is_optional: !rollout.is_described,
        reaction: rollout.duration,
        ..BadDay::of(
            Failure::Rollout,
            group,
            format!("a rollout of {group}"),
            Event::Start(rollout.start_path.clone()),
        )
    });
    rollout.chain([cache]).collect()
}
