//! Guesses a service's balancer. Round robin never sends two calls in a row to one instance, and a random choice does not
//! prefer idle instances.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use sim_core::types::number::percent_trimmed;

use crate::capacity::Capacity;
use crate::recording::{NONE, Origin, Recording};
use crate::scenario::yaml::{Item, Yaml, item};
use crate::spans::Name;

/// A balancer's decision. The caller of a root span is `NONE`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Choice {
    service: Name,
    caller: u32,
    start: i64,
    end: i64,
    instance: u32,
}

/// Returns the setting `balancer` for each service whose calls do not look like round robin.
pub(super) fn balancers(
    recording: &Recording,
    capacities: &BTreeMap<Name, Capacity>,
) -> BTreeMap<Name, Item> {
    let mut choices = Vec::new();
    let mut add = |route: u32, caller: u32, (start, end): (i64, i64), instance: u32| {
        let service = recording.route(route).service;
        if capacities.get(&service).is_some_and(|capacity| capacity.instances > 1) {
            choices.push(Choice { service, caller, start, end, instance });
        }
    };
    // A sample of round robin looks random.
    for request in recording.requests.iter().filter(|request| request.weight <= 1.01) {
        if request.origin == Origin::Root {
            add(request.route, NONE, (request.start, request.end), request.process);
        }
        for call in recording.calls_of(request).iter().filter(|call| call.request != NONE) {
            add(
                call.target,
                request.process,
                (call.start, call.end),
                recording.requests[call.request as usize].process,
            );
        }
    }
    choices.sort_unstable();
    let by_service = choices.chunk_by(|a, b| a.service == b.service);
    by_service
        .filter_map(|own| {
            Some((own[0].service, balancer(own, capacities[&own[0].service].instances.into())?))
        })
        .collect()
}

fn balancer(choices: &[Choice], instances: f64) -> Option<Item> {
    // The sums of the open calls at the chosen instances, and at an average one.
    let (mut repeats, mut at_chosen, mut at_average) = (0.0, 0.0, 0.0);
    for own in choices.chunk_by(|a, b| a.caller == b.caller) {
        repeats += own.windows(2).filter(|pair| pair[0].instance == pair[1].instance).count() as f64;
        let (mut open, mut counts) = (BinaryHeap::new(), BTreeMap::<u32, f64>::new());
        for choice in own {
            while let Some(&Reverse((_, instance))) =
                open.peek().filter(|Reverse((end, _))| *end <= choice.start)
            {
                *counts.entry(instance).or_default() -= 1.0;
                open.pop();
            }
            let count = counts.entry(choice.instance).or_default();
            (at_chosen, at_average) = (at_chosen + *count, at_average + open.len() as f64 / instances);
            *count += 1.0;
            open.push(Reverse((choice.end, choice.instance)));
        }
    }
    let by_chance = choices.len() as f64 / instances;
    // One round robin for all callers, as in a proxy, looks random to each of them.
    let mut all: Vec<(i64, u32)> = choices.iter().map(|choice| (choice.start, choice.instance)).collect();
    all.sort_unstable();
    if (all.windows(2).filter(|pair| pair[0].1 == pair[1].1).count() as f64) < 0.25 * by_chance {
        return None;
    }
    let (algorithm, reason) = match at_average > 100.0 && at_chosen < 0.8 * at_average {
        true => ("PowerOfTwo", "prefer idle instances"),
        false => ("Random", "ignore the instances' load"),
    };
    let share = percent_trimmed(repeats / choices.len() as f64, 1);
    let comment = format!("guessed: the calls {reason}, and {share} go to the same one as the call before");
    (by_chance >= 10.0 && (0.4..2.0).contains(&(repeats / by_chance)))
        .then(|| item("balancer", Yaml::variant("algorithm", Yaml::word(algorithm)), comment))
}
