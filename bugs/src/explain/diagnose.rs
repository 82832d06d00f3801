//! Diagnoses a failing run: the events that led to the failure, when it became inevitable, which random draws and
//! faults it depends on, and the nearest passing run.
//!
//! Every random stream belongs to an entity, such as a node or a link. A run can therefore be replayed to some instant
//! and continued with one or all entities reseeded. Each continuation is called a future. The fraction of futures that
//! still fail shows how inevitable the failure was at that instant.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::atomic::AtomicBool;

use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::caveats::FaultNames;
use scenarios::runner::driver::named_trace;
use scenarios::runner::failure::oracle::FailureOracle;
use scenarios::runner::parallel::par_filter;
use scenarios::runner::replay::lines;
use scenarios::runner::verdicts::CheckResult;
use scenarios::runner::{Outcome, Panics, RunRequest, attempt};
use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::observer::SimEvent;
use sim_core::faults::intervention::{Change, Entity};
use sim_core::observers::trace::TraceLine;
use sim_core::{Fingerprint, Observer, SimDuration, Time, Violation};

use crate::explain::{Budget, Explanation, Failure, TrialResult, remove_line, story};
use crate::reseed::{LaterReseeds, reseed};

/// Number of reseeded continuations to run from one instant.
pub const FUTURES: u64 = 24;
/// Number of continuations to run when reseeding a single entity.
pub const FUTURES_PER_ENTITY: u64 = 12;
/// Maximum number of bisection steps to locate the instant at which the failure became inevitable.
const BISECTION_STEPS: u32 = 12;
/// Maximum number of entities to test by reseeding.
const ENTITIES_MAX: usize = 60;
/// If at least this fraction of seeds fails, the failure is treated as independent of random draws.
pub const CERTAIN_FAILURE_RATE: f64 = 0.9;

/// The result of diagnosing a failing run.
#[derive(Clone, Debug)]
pub struct Diagnosis {
    /// Name of the failing check.
    pub check: String,
    /// The check's failure message.
    pub detail: String,
    /// The events that led to the failure.
    pub story: Explanation,
    /// Fraction of other seeds that also fail.
    pub chance: f64,
    /// When the failure became inevitable. `None` if nearly every seed fails, or if the nodes are processes, for which
    /// the search would take too long.
    pub decided: Option<TippingPoint>,
    /// Label of each fault and scheduled change in the scenario, with its role in the failure.
    pub faults: Vec<(String, FaultRole)>,
    /// The nearest passing run, if the diagnosis found any.
    pub passing: Option<NearestPass>,
}

/// The role that a fault plays in a failure, determined by rerunning without the fault.
#[derive(Clone, Debug)]
pub enum FaultRole {
    /// The run does not pass without the fault.
    None,
    /// The run passes without the fault. Contains the first of the events leading to the failure that does not occur
    /// without the fault.
    Needed(Option<TraceLine>),
    /// This seed passes without the fault, but other seeds still fail, so the fault only changes which seeds fail.
    /// Contains the number that fail, out of `FUTURES` other seeds.
    Luck(u64),
}

/// The interval in which a failure became inevitable, and the entities whose random draws caused it.
#[derive(Clone, Debug)]
pub struct TippingPoint {
    /// Latest tested instant at which different random draws were still likely to avoid the failure.
    pub open: Time,
    /// Earliest tested instant at which different random draws were unlikely to avoid the failure.
    pub closed: Time,
    /// Fraction of continuations that still fail when reseeded at `open` and at `closed`.
    pub shares: (f64, f64),
    /// Entities whose random draws matter, most decisive first. Each comes with the fraction of continuations that
    /// still fail when only that entity is reseeded at `open`.
    pub by: Vec<(Entity, f64)>,
}

/// A passing run that differs from the failing run only in one entity's random draws.
#[derive(Clone, Debug)]
pub struct NearestPass {
    /// The reseeding that makes the run pass.
    pub change: Change,
    /// First event at which the runs diverge: in the failing run, then in the passing run.
    pub parting: Option<(TraceLine, TraceLine)>,
}

impl NearestPass {
    /// Returns whether the runs first differ in the value of a timer, which says nothing about the cause.
    #[must_use]
    pub fn differs_in_timer(&self) -> bool {
        self.parting.as_ref().is_some_and(|(fails, passes)| {
            [fails, passes].iter().all(|line| matches!(line.what, "arm" | "timer"))
        })
    }
}

/// Diagnoses why a run fails `check`, or its first failing check if `check` is `None`.
///
/// Calls `on_story` early with the check's result and the events that led to it, because the rest of the diagnosis takes
/// many runs.
///
/// # Errors
/// No check fails, or the named check does not fail.
pub fn diagnose(
    loaded: &ValidScenario,
    seed: u64,
    check: Option<&str>,
    on_story: &dyn Fn(&CheckResult, &Explanation),
    stop: &AtomicBool,
) -> Result<Diagnosis, String> {
    let run = FailingRun::of(loaded, seed, check, stop)?;
    let story = story(loaded, &run.outcome, &run.failed);
    on_story(&run.failed, &story);
    Ok(run.diagnose(loaded, story).0)
}

/// A run, and the failed check to diagnose.
pub struct FailingRun<'a> {
    pub outcome: Outcome,
    pub failed: CheckResult,
    judge: FailureOracle<'a>,
}

/// A line of `faults` or `interventions`, and the fate of the failure without it.
pub struct FaultLine {
    pub label: String,
    pub result: TrialResult,
    /// `None` unless the failure remains or the check passes.
    pub role: Option<FaultRole>,
}

impl<'a> FailingRun<'a> {
    /// # Errors
    /// No check fails, or the named check does not fail.
    pub fn of(
        loaded: &ValidScenario,
        seed: u64,
        check: Option<&str>,
        stop: &'a AtomicBool,
    ) -> Result<FailingRun<'a>, String> {
        let (judge, outcome) = FailureOracle::of(loaded, seed, check, stop)?;
        let failed = judge.find(&outcome).ok_or("no check fails")?.clone();
        Ok(FailingRun { outcome, failed, judge })
    }

    /// Makes the part of a diagnosis that takes hundreds of runs.
    #[must_use]
    pub fn diagnose(&self, loaded: &ValidScenario, story: Explanation) -> (Diagnosis, Vec<FaultLine>) {
        let FailingRun { outcome, failed, judge } = self;
        let scenario = &loaded.scenario;
        let seed = judge.seed;
        let failure = Failure::of(scenario, &outcome.record, failed);
        // Only a run to its end can pass, and that may be far longer than one that a violation has stopped.
        let fate = |scenario: &Scenario| {
            let outcome = judge.outcome(scenario, seed, judge.events_max.max(Budget::of(scenario).events));
            outcome.map_or(TrialResult::Unknown, |outcome| failure.fate_in(scenario, &outcome))
        };
        let future = |entity: &Entity, from: Time, other: u64| {
            let mut future = scenario.clone();
            reseed(&mut future, entity.clone(), SimDuration(from.0), other, LaterReseeds::Keep);
            future
        };
        let share = |entity: &Entity, from: Time, count: u64| {
            let failed =
                par_filter(next_seeds(seed, count), |other| judge.fails(&future(entity, from, *other)));
            failed.len() as f64 / count as f64
        };
        let chance = {
            let failed = par_filter(next_seeds(seed, FUTURES), |other| judge.fails_with(scenario, *other));
            failed.len() as f64 / FUTURES as f64
        };
        let proven = judge.failure_time(scenario).unwrap_or(outcome.record.ended);
        let decided = (chance < CERTAIN_FAILURE_RATE && !judge.is_costly).then(|| {
            // Bisect for the instant at which the probability of failure is halfway between `chance`, the rate over all
            // seeds, and 1.
            let midway = f64::midpoint(chance, 1.0);
            let mut open = (Time::ZERO, chance);
            let mut closed = (proven, 1.0);
            for _ in 0..BISECTION_STEPS {
                let at = Time(u64::midpoint(open.0.0, closed.0.0));
                if closed.0.since(open.0) <= SimDuration(1_000) {
                    break;
                }
                let now = share(&Entity::All, at, FUTURES);
                if now < midway { open = (at, now) } else { closed = (at, now) }
            }
            let acting = active_entities(loaded, seed, open.0, proven);
            let by = acting.into_iter().map(|entity| {
                let still = share(&entity, open.0, FUTURES_PER_ENTITY);
                (entity, still)
            });
            let mut by: Vec<(Entity, f64)> = by.filter(|(_, still)| *still < 1.0).collect();
            by.sort_by(|a, b| a.1.total_cmp(&b.1));
            TippingPoint { open: open.0, closed: closed.0, shares: (open.1, closed.1), by }
        });
        let passing = decided.as_ref().and_then(|decided| {
            let (entity, _) = decided.by.first()?;
            let other = next_seeds(seed, FUTURES_PER_ENTITY)
                .into_iter()
                .find(|other| fate(&future(entity, decided.open, *other)) == TrialResult::Gone)?;
            let changed = ValidScenario::bare(future(entity, decided.open, other));
            let change = changed.scenario.interventions.last()?.clone();
            Some(NearestPass { parting: first_divergence(loaded, &changed, &change, seed, proven), change })
        });
        let lines = fault_lines(judge, scenario, &story.lines, &fate);
        let faults = lines
            .iter()
            .map(|line| (line.label.clone(), line.role.clone().unwrap_or(FaultRole::None)))
            .collect();
        let check = failed.name.clone();
        let detail = failed.detail.clone();
        (Diagnosis { check, detail, story, chance, decided, faults, passing }, lines)
    }
}

/// Runs without each fault and each intervention in turn.
fn fault_lines(
    judge: &FailureOracle<'_>,
    scenario: &Scenario,
    past: &[TraceLine],
    fate: &dyn Fn(&Scenario) -> TrialResult,
) -> Vec<FaultLine> {
    let names = FaultNames::of(scenario);
    let faults = scenario.faults.iter().enumerate().map(|(index, line)| {
        names.own(index).unwrap_or_else(|| format!("faults[{index}] {}", line.fault.name()))
    });
    let changes = scenario
        .interventions
        .iter()
        .enumerate()
        .map(|(index, change)| format!("interventions[{index}] {change}"));
    let test = |(line, label)| {
        let mut without = scenario.clone();
        remove_line(&mut without, line);
        let result = fate(&without);
        let role = (result == TrialResult::Gone).then(|| {
            match par_filter(next_seeds(judge.seed, FUTURES), |other| judge.fails_with(&without, *other))
                .len()
            {
                0 => FaultRole::Needed(first_missing(past, &without, judge.seed)),
                failing => FaultRole::Luck(failing as u64),
            }
        });
        let remains = matches!(result, TrialResult::Remains | TrialResult::Later);
        FaultLine { label, result, role: role.or(remains.then_some(FaultRole::None)) }
    };
    faults.chain(changes).enumerate().map(test).collect()
}

/// Returns the first event in `story` that does not occur in the run of `other`.
fn first_missing(story: &[TraceLine], other: &Scenario, seed: u64) -> Option<TraceLine> {
    fn event(line: &TraceLine) -> (&str, &str, &str, &str) {
        (&line.who, line.what, &line.peer, &line.text)
    }
    // Compare only messages, status changes, marks and drops. Other events are uninformative, or just happen at a
    // different time.
    let relevant = story.iter().filter(|line| matches!(line.what, "message" | "status" | "mark" | "drop"));
    let mut missing: Vec<&TraceLine> = relevant.collect();
    let mut trace = named_trace(other, Time::ZERO, |line: TraceLine| {
        if let Some(index) = missing.iter().position(|sought| event(sought) == event(&line)) {
            missing.remove(index);
        }
    });
    let other = ValidScenario::bare(other.clone());
    RunRequest::new(&other, seed).panics(Panics::Record).observer(&mut trace).record();
    missing.first().copied().cloned()
}

/// Returns the `count` seeds that follow `seed`.
fn next_seeds(seed: u64, count: u64) -> Vec<u64> {
    (1..=count).map(|further| seed.wrapping_add(further)).collect()
}

/// Returns the entities that were active between `from` and `until`.
fn active_entities(loaded: &ValidScenario, seed: u64, from: Time, until: Time) -> Vec<Entity> {
    let mut links = BTreeSet::new();
    let mut nodes = BTreeSet::new();
    let mut clients = BTreeSet::new();
    for line in lines(loaded, seed, until).into_iter().filter(|line| line.at >= from) {
        match line.what {
            "send" | "reply" | "attempt" if line.who != line.peer => {
                // Only clients make attempts.
                if line.what == "attempt" {
                    clients.insert(line.who.clone());
                }
                links.insert((line.who, line.peer));
            }
            "arm" | "sync" | "boot" => {
                nodes.insert(line.who);
            }
            _ => {}
        }
    }
    let faults = attempt(loaded, seed).record.faults;
    let ids = loaded.scenario.fault_ids();
    let injected: BTreeSet<u32> = faults
        .iter()
        .filter(|fault| fault.at >= from)
        .filter_map(|fault| ids.get(fault.line).copied())
        .collect();
    let links = links.into_iter().map(|(from, to)| Entity::Link(from, to));
    let actors = nodes.into_iter().map(Entity::Node).chain(clients.into_iter().map(Entity::Client));
    actors.chain(injected.into_iter().map(Entity::Fault)).chain(links).take(ENTITIES_MAX).collect()
}

/// Returns the first pair of trace lines at which two runs diverge. Scenario `other` must be scenario `one` plus the
/// reseeding `change`.
fn first_divergence(
    one: &ValidScenario,
    other: &ValidScenario,
    change: &Change,
    seed: u64,
    until: Time,
) -> Option<(TraceLine, TraceLine)> {
    let same = |(a, b): &(TraceLine, TraceLine)| {
        (a.at, &a.who, a.what, &a.peer, &a.text) == (b.at, &b.who, b.what, &b.peer, &b.text)
    };
    // The reseed itself appears in the trace but does not count as a difference.
    let events = |of| lines_without(change.name(), of, seed, until).into_iter();
    events(one).zip(events(other)).find(|pair| !same(pair))
}

/// Returns a run's trace lines up to `until`, except those that inject a fault or scheduled change named `kind`.
fn lines_without(kind: &str, loaded: &ValidScenario, seed: u64, until: Time) -> Vec<TraceLine> {
    let mut lines = Vec::new();
    let mut injected = InjectedKinds(Vec::new());
    let trace = named_trace(&loaded.scenario, Time::ZERO, |line: TraceLine| lines.push(line));
    let request = RunRequest::new(loaded, seed).until(until).panics(Panics::Record);
    request.observer(&mut (trace, &mut injected)).record();
    // Each injection has one `fault` line.
    let mut kinds = injected.0.iter();
    lines.retain(|line| line.what != "fault" || kinds.next().is_none_or(|own| own != kind));
    lines
}

/// Collects the kind of each injection, in order.
struct InjectedKinds(Vec<String>);

impl Observer<AnyNode> for InjectedKinds {
    fn before(&mut self, _: Time, _: Fingerprint, event: &SimEvent<'_, AnyNode>) -> ControlFlow<Violation> {
        if let SimEvent::Injected(injection) = event {
            self.0.push(injection.fault.to_string());
        }
        ControlFlow::Continue(())
    }
}
