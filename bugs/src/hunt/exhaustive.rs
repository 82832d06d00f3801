//! Bounded exhaustive search over all runs that differ from a base run by a few message faults or restarts.
//!
//! A perturbation drops, delays or duplicates one message, or restarts one node after an event. Like a bounded model
//! checker, the search tries each perturbation, then each pair, and so on. It adds no further perturbations to a run in
//! which every node handles the same events in the same order as in an earlier run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};

use scenarios::format::schema::{CheckSpec, Scenario};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use scenarios::runner::parallel::par_map;
use scenarios::runner::recording::record;
use sim_core::env::fingerprint::content_hash;
use sim_core::faults::intervention::Change;
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::observers::recording::Recording;
use sim_core::{SimDuration, Target, Time};

use super::permissions::{POWER_LOSS, Permissions};
use super::system::faults_from;
use super::trial::{Trial, without_bulk};
use super::{Hunt, HuntOptions, with_checks};

/// Maximum number of runs held in memory at once.
const BATCH_SIZE: usize = 256;
/// Downtime of a restarted node.
const DOWNTIME: SimDuration = SimDuration::ms(1);

/// The result of an exhaustive search.
#[derive(Clone, Debug, Default)]
pub struct Search {
    /// Run counts and failures found.
    pub found: Hunt,
    /// Number of distinct event orders among the runs with fewer than the maximum number of perturbations.
    pub orders: usize,
    /// True if the search tried every run with up to the maximum number of perturbations.
    pub is_complete: bool,
    /// The groups that the search had no permission to restart.
    pub never_restarted: Vec<String>,
}

/// A single deviation from a run. In each variant, the first field is the index of the affected event. The run is
/// unchanged before that event.
#[derive(Clone, Debug)]
enum Perturbation {
    Message(usize, Change),
    Restart(usize, Time, String),
}

/// Tries every run that differs from the run of the options' seed by at most `lines` message faults or restarts. Stops early if
/// `keep_going` returns false.
pub fn search(
    loaded: &ValidScenario,
    options: HuntOptions,
    lines: u32,
    stop: &AtomicBool,
    keep_going: &mut dyn FnMut(&Hunt) -> bool,
) -> Result<Search, String> {
    let (base, seed) = (with_checks(loaded, CheckSpec::holds_under_any_faults)?, options.seed);
    let mut search = Search { found: Hunt::new(options), ..Search::default() };
    let mut seen = BTreeSet::new();
    let baseline = Trial::new(base.clone(), seed);
    let outcome = baseline.run()?;
    search.found.record_run(loaded, &baseline, Ok(&outcome));
    let permissions = Permissions::of(&base, &outcome.record);
    let trial = |lines: &[Perturbation]| Trial::new(perturbed(&base, lines, &permissions), seed);
    let groups = permissions.groups.iter().filter(|group| !group.survives(&Fault::Restart));
    search.never_restarted = groups.map(|group| group.name.clone()).collect();
    let is_possible = |line: &Perturbation| match line {
        Perturbation::Message(..) => true,
        Perturbation::Restart(_, at, node) => {
            permissions.group_of(node).is_some_and(|group| group.survives(&Fault::Restart))
                && (faults_from(&base)..base.run.duration).contains(&at.since(Time::ZERO))
        }
    };
    let mut has_gap = false;
    let mut level: Vec<Vec<Perturbation>> = vec![Vec::new()];
    for depth in 1..=lines {
        let mut next = Vec::new();
        for parent in &level {
            if stop.load(Ordering::Relaxed) || !keep_going(&search.found) {
                search.orders = seen.len();
                return Ok(search);
            }
            let run = recorded(trial(parent));
            has_gap |= !run.as_ref().is_some_and(|(_, is_whole)| *is_whole);
            let Some((run, _)) = run else { continue };
            if !seen.insert(event_order_hash(&run)) {
                continue;
            }
            let children: Vec<Vec<Perturbation>> = perturbations(&run, &names(&outcome))
                .into_iter()
                .filter(is_possible)
                .filter(|line| parent.last().is_none_or(|last| last.sort_key() < line.sort_key()))
                .map(|line| parent.iter().cloned().chain([line]).collect::<Vec<_>>())
                .collect();
            for children in children.chunks(BATCH_SIZE) {
                let goes_on = || !stop.load(Ordering::Relaxed);
                let run = |lines: &Vec<Perturbation>| {
                    goes_on().then(|| trial(lines).run().map(without_bulk)).filter(|_| goes_on())
                };
                for (lines, result) in children.iter().zip(par_map(children, run)) {
                    if let Some(result) = result {
                        search.found.record_run(loaded, &trial(lines), result.as_ref());
                    }
                }
                if !goes_on() {
                    search.orders = seen.len();
                    return Ok(search);
                }
            }
            if depth < lines {
                next.extend(children);
            }
        }
        level = next;
    }
    (search.orders, search.is_complete) = (seen.len(), !has_gap);
    search.found.advise(loaded);
    Ok(search)
}

impl Perturbation {
    /// Returns the sort key. The search adds perturbations only in key order, so it tries each set once. A restart
    /// sorts after the message faults with the same event index.
    fn sort_key(&self) -> (usize, bool) {
        match self {
            Perturbation::Message(index, _) => (*index, false),
            Perturbation::Restart(index, ..) => (*index, true),
        }
    }
}

/// Returns `base` with the given perturbations applied.
fn perturbed(base: &Scenario, lines: &[Perturbation], permissions: &Permissions) -> Scenario {
    let mut scenario = base.clone();
    for line in lines {
        match line {
            Perturbation::Message(_, change) => scenario.interventions.push(change.clone()),
            Perturbation::Restart(_, at, node) => {
                let (when, target) = (Trigger::At(SimDuration(at.0)), Target::Nodes(vec![node.clone()]));
                let mut restart = PlannedFault::new(when, target, POWER_LOSS).lasting(DOWNTIME);
                permissions.fit(&mut restart);
                scenario.faults.push(restart);
            }
        }
    }
    scenario
}

fn names(outcome: &Outcome) -> Vec<String> {
    outcome.record.nodes.iter().map(|node| node.name.clone()).collect()
}

/// Returns the recording of a run, and whether it reaches the end. That of a long run does not.
fn recorded(trial: Trial) -> Option<(Recording, bool)> {
    let outcome = trial.run().ok()?;
    let run = record(&ValidScenario::bare(trial.scenario), &outcome, Some(Time::ZERO))?;
    let is_whole = run.until >= outcome.record.ended;
    Some((run, is_whole))
}

/// An event of a recording.
struct Event<'a> {
    at: Time,
    what: &'a str,
    who: i64,
    peer: i64,
    word: &'a str,
    text: &'a str,
    number: u64,
    /// Index of the event that caused this event.
    cause: Option<usize>,
    /// For a send, the delay until the message arrived. `None` if it never did.
    arrived: Option<SimDuration>,
}

fn events(run: &Recording) -> Vec<Event<'_>> {
    let (columns, mut at) = (&run.events, Time::ZERO);
    let text = |index: u32| run.texts.get_index(index as usize).map_or("", String::as_str);
    let event = |index: usize| {
        at += SimDuration(columns.at[index]);
        Event {
            at,
            what: text(columns.what[index]),
            who: columns.who[index],
            peer: columns.peer[index],
            word: text(columns.word[index]),
            text: text(columns.text[index]),
            number: columns.number[index],
            cause: (columns.cause[index] > 0).then(|| index - columns.cause[index] as usize),
            arrived: columns.arrived[index].checked_sub(1).map(SimDuration),
        }
    };
    (0..columns.len()).map(event).collect()
}

/// Returns whether the event invokes a node's handler.
fn is_work(event: &Event<'_>) -> bool {
    matches!(event.what, "message" | "timer" | "request" | "synced" | "boot")
}

/// Hashes the sequence of events that each node handled. Runs that differ only in timing hash equal.
fn event_order_hash(run: &Recording) -> u64 {
    let events = events(run);
    let mut nodes: Vec<u64> = vec![0; run.nodes.len()];
    for event in events.iter().filter(|event| is_work(event)) {
        // A message's content is recorded on its send event.
        let text =
            event.cause.filter(|_| event.what == "message").map_or(event.text, |cause| events[cause].text);
        let hash = nodes.get_mut(event.who.unsigned_abs() as usize - 1);
        hash.into_iter()
            .for_each(|hash| *hash = content_hash(&(*hash, event.what, event.peer, event.word, text)));
    }
    // A lost reply changes what a client knows, even if no node notices.
    let of_clients = events.iter().filter(|event| matches!(event.what, "invoke" | "complete"));
    content_hash(&(nodes, Vec::from_iter(of_clients.map(|event| (event.what, event.number, event.word)))))
}

/// Returns every possible perturbation of a run.
fn perturbations(run: &Recording, names: &[String]) -> Vec<Perturbation> {
    let events = events(run);
    let name = |who: i64| match who {
        0 => None,
        1.. => names.get(who as usize - 1).cloned(),
        _ => Some(format!("c{}", -who - 1)),
    };
    let mut lines = Vec::new();
    let mut of_clients = BTreeMap::new();
    for (index, event) in events.iter().enumerate() {
        let message = match event.what {
            "send" => (event.who != event.peer).then_some((event.word, event.number)),
            "attempt" | "reply" => {
                let number =
                    of_clients.entry((event.who, event.peer)).and_modify(|count| *count += 1).or_insert(1);
                Some((if event.what == "reply" { "reply" } else { "request" }, *number))
            }
            _ => None,
        };
        if let (Some((kind, number)), Some(arrived), Some(from), Some(to)) =
            (message, event.arrived, name(event.who), name(event.peer))
        {
            let kind = kind.to_string();
            let mut add = |change| lines.push(Perturbation::Message(index, change));
            add(Change::Drop { from: from.clone(), to: to.clone(), kind: kind.clone(), number });
            // The connection of a client delivers nothing twice.
            if event.what == "send" {
                add(Change::Duplicate {
                    from: from.clone(),
                    to: to.clone(),
                    kind: kind.clone(),
                    number,
                    after: SimDuration::ZERO,
                });
            }
            // Try two delays: until after the receiver's next event, and until after the receiver's next role change or
            // mark.
            let arrival = event.at + arrived;
            let later = |is_it: fn(&Event<'_>) -> bool| {
                let next = |other: &&Event<'_>| {
                    other.who == event.peer
                        && other.at > arrival
                        && other.cause != Some(index)
                        && is_it(other)
                };
                events[index..].iter().find(next).map(|other| other.at.since(arrival) + SimDuration(1))
            };
            let mut delays = vec![later(is_work), later(|event| matches!(event.what, "status" | "mark"))];
            delays.dedup();
            for by in delays.into_iter().flatten() {
                add(Change::Delay { from: from.clone(), to: to.clone(), kind: kind.clone(), number, by });
            }
        }
        // Only try a restart right after a node has sent a message or reply.
        let is_output = matches!(event.what, "send" | "reply") && event.cause.is_some();
        if is_output && let Some(node) = name(event.who) {
            let is_known = |line: &Perturbation| matches!(line, Perturbation::Restart(_, at, own) if *own == node && *at == event.at + SimDuration(1));
            if !lines.iter().rev().take(8).any(is_known) {
                lines.push(Perturbation::Restart(index, event.at + SimDuration(1), node));
            }
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::{Perturbation, Trial, events, names, perturbations, recorded};

    #[test]
    fn two_messages_of_one_instant_may_both_be_lost() {
        let loaded = scenarios::resolve::load("raft/two-operations", &[]).expect("a scenario");
        let trial = Trial::new(loaded.scenario, 1);
        let outcome = trial.run().expect("a run");
        let (run, _) = recorded(trial).expect("a recording");
        let (events, lines) = (events(&run), perturbations(&run, &names(&outcome)));
        let at = |line: &Perturbation| events[line.sort_key().0].at;
        // A leader sends to both followers at the same instant. The two perturbations need different keys, so that the
        // search can combine them.
        let is_pair =
            |pair: &[Perturbation]| at(&pair[0]) == at(&pair[1]) && pair[0].sort_key() < pair[1].sort_key();
        assert!(lines.windows(2).any(is_pair));
        assert!(
            lines.windows(2).all(|pair| at(&pair[0]) <= at(&pair[1])),
            "lines are in the order of the run"
        );
    }
}
