//! Bounded exhaustive search over all runs that differ from a base run by a few message faults or restarts.
//!
//! A perturbation drops, delays or duplicates one message, or restarts one node after an event. Like a bounded model
//! checker, the search tries each perturbation, then each pair, and so on. It does not extend a run in which every node
//! handles the same events in the same order as in an earlier run.

use std::sync::atomic::{AtomicBool, Ordering};

use sim_core::change::Change;
use sim_core::fault::{Crash, Fault, PlannedFault, Target, Trigger};
use sim_core::fingerprint::content;
use sim_core::lists::CollectVec as _;
use sim_core::recording::Recording;
use sim_core::sorted::SortedSet;
use sim_core::time::{Span, Time};

use super::{Hunt, Trial, under_any_faults};
use crate::load::Loaded;
use crate::parallel::mapped;
use crate::recording::record;
use crate::run::Outcome;
use crate::schema::Scenario;

/// Maximum number of runs held in memory at once.
const AT_ONCE: usize = 256;
/// Downtime of a restarted node.
const DOWN: Span = Span::ms(1);

/// The result of an exhaustive search.
#[derive(Clone, Debug, Default)]
pub struct Search {
    /// Run counts and failures found.
    pub found: Hunt,
    /// Number of distinct event orders among the runs that were below the depth limit.
    pub orders: usize,
    /// True if the search tried every run within the depth limit.
    pub is_complete: bool,
}

/// A single deviation from a run. The first field is the index of the affected event. The run is unchanged before that
/// event.
#[derive(Clone, Debug)]
enum Line {
    Message(usize, Change),
    Restart(usize, Time, String),
}

/// Tries every run that differs from the run of `seed` by at most `lines` message faults or restarts. Stops early if
/// `goes_on` returns false.
pub fn search(
    loaded: &Loaded,
    seed: u64,
    lines: u32,
    stop: &AtomicBool,
    goes_on: &mut dyn FnMut(&Hunt) -> bool,
) -> Result<Search, String> {
    let base = under_any_faults(loaded)?;
    let mut search = Search { found: Hunt { seed, ..Hunt::default() }, ..Search::default() };
    let mut seen = SortedSet::new();
    let trial = |lines: &[Line]| Trial { scenario: with(&base, lines), seed };
    let own = trial(&[]);
    let outcome = own.run()?;
    search.found.count(loaded, &own, Ok(&outcome));
    let mut level: Vec<Vec<Line>> = vec![Vec::new()];
    for depth in 1..=lines {
        let mut next = Vec::new();
        for parent in &level {
            if stop.load(Ordering::Relaxed) || !goes_on(&search.found) {
                search.orders = seen.len();
                return Ok(search);
            }
            let Some(run) = recorded(trial(parent)) else { continue };
            if !seen.insert(order(&run)) {
                continue;
            }
            let children: Vec<Vec<Line>> = lines_of(&run, &names(&outcome))
                .into_iter()
                .filter(|line| parent.last().is_none_or(|last| last.order() < line.order()))
                .map(|line| parent.iter().cloned().chain([line]).collect_vec())
                .collect_vec();
            for children in children.chunks(AT_ONCE) {
                let run = |lines: &Vec<Line>| (!stop.load(Ordering::Relaxed)).then(|| trial(lines).run());
                let results = mapped(children, run);
                if stop.load(Ordering::Relaxed) {
                    search.orders = seen.len();
                    return Ok(search);
                }
                for (lines, result) in children.iter().zip(results.iter().flatten()) {
                    search.found.count(loaded, &trial(lines), result.as_ref());
                }
            }
            if depth < lines {
                next.extend(children);
            }
        }
        level = next;
    }
    (search.orders, search.is_complete) = (seen.len(), true);
    Ok(search)
}

impl Line {
    /// Returns the sort key. Perturbations are added in key order, so each set is tried once. A restart sorts after the
    /// messages of its event.
    fn order(&self) -> (usize, bool) {
        match self {
            Line::Message(place, _) => (*place, false),
            Line::Restart(place, ..) => (*place, true),
        }
    }
}

/// Returns `base` with the given perturbations applied.
fn with(base: &Scenario, lines: &[Line]) -> Scenario {
    let mut scenario = base.clone();
    for line in lines {
        match line {
            Line::Message(_, change) => scenario.changes.push(change.clone()),
            Line::Restart(_, at, node) => {
                let (when, target) = (Trigger::At(Span(at.0)), Target::Nodes(vec![node.clone()]));
                let restart =
                    PlannedFault::new(when, target, Fault::Crash(Crash::LoseUnsynced)).lasting(DOWN);
                scenario.faults.push(restart);
            }
        }
    }
    scenario
}

fn names(outcome: &Outcome) -> Vec<String> {
    outcome.record.nodes.iter().map(|node| node.name.clone()).collect_vec()
}

fn recorded(trial: Trial) -> Option<Recording> {
    let outcome = trial.run().ok()?;
    record(&Loaded::bare(trial.scenario), &outcome, Some(Time::ZERO))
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
    arrived: Option<Span>,
}

fn events(run: &Recording) -> Vec<Event<'_>> {
    let (columns, mut at) = (&run.events, Time::ZERO);
    let text = |place: u32| run.texts.get_index(place as usize).map_or("", String::as_str);
    let event = |place: usize| {
        at += Span(columns.at[place]);
        Event {
            at,
            what: text(columns.what[place]),
            who: columns.who[place],
            peer: columns.peer[place],
            word: text(columns.word[place]),
            text: text(columns.text[place]),
            number: columns.number[place],
            cause: (columns.cause[place] > 0).then(|| place - columns.cause[place] as usize),
            arrived: columns.arrived[place].checked_sub(1).map(Span),
        }
    };
    (0..columns.len()).map(event).collect_vec()
}

/// Returns whether the event invokes a node's handler.
fn is_work(event: &Event<'_>) -> bool {
    matches!(event.what, "message" | "timer" | "request" | "synced" | "boot")
}

/// Hashes the sequence of events that each node handled. Runs that differ only in timing hash equal.
fn order(run: &Recording) -> u64 {
    let events = events(run);
    let mut nodes: Vec<u64> = vec![0; run.nodes.len()];
    for event in events.iter().filter(|event| is_work(event)) {
        // A message's content is recorded on its send event.
        let text =
            event.cause.filter(|_| event.what == "message").map_or(event.text, |cause| events[cause].text);
        let own = nodes.get_mut(event.who.unsigned_abs() as usize - 1);
        own.into_iter().for_each(|own| *own = content(&(*own, event.what, event.peer, event.word, text)));
    }
    content(&nodes)
}

/// Returns every possible perturbation of a run.
fn lines_of(run: &Recording, names: &[String]) -> Vec<Line> {
    let events = events(run);
    let name = |who: i64| match who {
        0.. => names.get(who as usize - 1).cloned(),
        _ => Some(format!("c{}", -who - 1)),
    };
    let mut lines = Vec::new();
    for (place, event) in events.iter().enumerate() {
        if event.what == "send" && event.who != event.peer {
            let (Some(arrived), Some(from), Some(to)) = (event.arrived, name(event.who), name(event.peer))
            else {
                continue;
            };
            let (kind, number) = (event.word.to_string(), event.number);
            let mut add = |change| lines.push(Line::Message(place, change));
            add(Change::Drop { from: from.clone(), to: to.clone(), kind: kind.clone(), number });
            add(Change::Duplicate {
                from: from.clone(),
                to: to.clone(),
                kind: kind.clone(),
                number,
                after: Span::ZERO,
            });
            // Try two delays: past the receiver's next event, and past its next role change or mark.
            let arrival = event.at + arrived;
            let later = |is_it: fn(&Event<'_>) -> bool| {
                let next = |other: &&Event<'_>| {
                    other.who == event.peer
                        && other.at > arrival
                        && other.cause != Some(place)
                        && is_it(other)
                };
                events[place..].iter().find(next).map(|other| other.at.since(arrival) + Span(1))
            };
            let mut delays = vec![later(is_work), later(|event| matches!(event.what, "status" | "mark"))];
            delays.dedup();
            for by in delays.into_iter().flatten() {
                add(Change::Delay { from: from.clone(), to: to.clone(), kind: kind.clone(), number, by });
            }
        }
        // Only try a restart right after a node has sent a message or reply.
        let tells = matches!(event.what, "send" | "reply") && event.cause.is_some();
        if tells && let Some(node) = name(event.who) {
            let is_known = |line: &Line| matches!(line, Line::Restart(_, at, own) if *own == node && *at == event.at + Span(1));
            if !lines.iter().rev().take(8).any(is_known) {
                lines.push(Line::Restart(place, event.at + Span(1), node));
            }
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::{Line, Trial, events, lines_of, names, recorded};

    #[test]
    fn two_messages_of_one_instant_may_both_be_lost() {
        let loaded = crate::load("raft/two-operations", &[]).expect("a scenario");
        let trial = Trial { scenario: loaded.scenario, seed: 1 };
        let outcome = trial.run().expect("a run");
        let run = recorded(trial).expect("a recording");
        let (events, lines) = (events(&run), lines_of(&run, &names(&outcome)));
        let at = |line: &Line| events[line.order().0].at;
        // A leader sends to both followers at once; the second loss is added to the first.
        let is_pair = |pair: &[Line]| at(&pair[0]) == at(&pair[1]) && pair[0].order() < pair[1].order();
        assert!(lines.windows(2).any(is_pair));
        assert!(
            lines.windows(2).all(|pair| at(&pair[0]) <= at(&pair[1])),
            "lines are in the order of the run"
        );
    }
}
