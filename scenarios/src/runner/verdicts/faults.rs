//! Finds the faults that a run, or every run of a campaign, has left untested.

use std::cell::LazyCell;

use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::records::{Injection, Record};
use sim_core::{Distribution, Entry, Load, Ratio, SimDuration, Time};

use crate::format::schema::{CheckClass, CheckSpec, Scenario};
use crate::runner::caveats::Caveat;

/// Number of runs of which one must inject even a fault that is left to chance.
const RUNS_FOR_CHANCE: u64 = 20;
/// The mean number of injections in a run below which a fault is not left to chance.
pub const INJECTIONS_MIN: f64 = 0.02;

/// The runs in which a fault has tested nothing.
#[derive(Clone, Default)]
struct Misses<'c> {
    never_injected: u64,
    without_effect: u64,
    caveats: Vec<&'c Caveat>,
}

/// Returns the caveats of the faults that none of `runs` runs has tested. Each of `caveats` names one fault, and comes with
/// the number of runs that have it.
///
/// A fault that is left to chance may miss a few runs, or find nothing to affect, if another fault has had an effect.
pub(crate) fn untested<'c>(
    scenario: &Scenario,
    caveats: impl Iterator<Item = (&'c Caveat, u64)>,
    runs: u64,
) -> Vec<Caveat> {
    let mut misses = vec![Misses::default(); scenario.faults.len()];
    for (caveat, count) in caveats {
        let (Caveat::FaultNeverInjected { faults, .. } | Caveat::FaultWithoutEffect { faults, .. }) = caveat
        else {
            continue;
        };
        let Some(&index) = faults.first().filter(|index| **index < misses.len()) else { continue };
        match caveat {
            Caveat::FaultNeverInjected { .. } => misses[index].never_injected += count,
            _ => misses[index].without_effect += count,
        }
        misses[index].caveats.push(caveat);
    }
    let is_tested = |own: &Misses<'_>| own.never_injected + own.without_effect < runs;
    let has_tested = misses.iter().any(is_tested);
    let mut doubts: Vec<Caveat> = Vec::new();
    for (fault, own) in scenario.faults.iter().zip(&misses).filter(|(_, own)| !is_tested(own)) {
        if has_tested
            && is_left_to_chance(scenario, fault)
            && (runs < RUNS_FOR_CHANCE || own.without_effect > 0)
        {
            continue;
        }
        for caveat in &own.caveats {
            if !doubts.iter_mut().any(|known| known.absorb(caveat)) {
                doubts.push((*caveat).clone());
            }
        }
    }
    doubts
}

/// Returns a function that says why an injection of one of the scenario's faults has tested nothing.
pub(crate) fn lack_of_effect<'r>(
    scenario: &'r Scenario,
    record: &'r Record,
) -> impl Fn(&Injection) -> Option<String> + 'r {
    let last_operation = LazyCell::new(|| {
        let end =
            |entry: &Entry| if entry.completed == Time::NEVER { entry.invoked } else { entry.completed };
        record.history.entries.iter().map(end).max()
    });
    let is_sampled = scenario.clients.iter().all(|group| !matches!(group.load, Load::Script(_)));
    let judges_only_operations = scenario.all_checks().next().is_some()
        && scenario.all_checks().all(|check| check.class() == CheckClass::Objective);
    // An early fault may set the stage for a later one, or for a script.
    let are_all_early = LazyCell::new(move || {
        let first = record.history.entries.first().map(|entry| entry.invoked);
        let is_early = |fault: &Injection| {
            fault.until.is_some_and(|until| Some(until) < first)
                && !fault.planned().is_some_and(Fault::destroys_data)
        };
        record.faults.iter().all(is_early)
            && scenario.all_checks().next().is_some()
            && scenario.all_checks().all(CheckSpec::requires_clients)
            && is_sampled
    });
    // Real code that serves its clients without a message to a peer has passed the test of its network.
    let is_real_cluster = scenario.model.external().is_some() && scenario.cluster.nodes > 1;
    move |injection| {
        let is_late = || last_operation.is_some_and(|last| last < injection.at);
        let serves_alone = || is_real_cluster && last_operation.is_some() && !is_late();
        let is_immune = injection.until != Some(injection.at)
            && match &scenario.faults[injection.line].fault {
                Fault::ClockForward(step) | Fault::ClockBack(step) => *step != SimDuration::ZERO,
                Fault::ClockDrift { ppm } => *ppm != 0.0,
                Fault::Delay(delay) => *delay != Distribution::ZERO && serves_alone(),
                Fault::Partition { share, .. } | Fault::Duplicate(share) | Fault::Loss(share) => {
                    *share != Ratio::ZERO && serves_alone()
                }
                _ => false,
            };
        // Only a request shows what a process has forgotten.
        let returns_late = || {
            let line = &scenario.faults[injection.line];
            let is_restart = matches!(line.fault, Fault::Crash(_)) && line.duration.is_some();
            let is_late = |last: &Entry| injection.until.is_some_and(|until| until > last.invoked);
            is_restart
                && is_sampled
                && scenario.model.external().is_some()
                && record.history.entries.last().is_some_and(is_late)
        };
        match &injection.no_effect {
            Some(_) if is_immune => None,
            None if judges_only_operations && is_late() => Some("no operation came after it".into()),
            None if returns_late() => Some("no operation came after the restart".into()),
            None if *are_all_early => Some("it ended before the first operation".into()),
            reason => reason.clone(),
        }
    }
}

/// Returns whether the seed decides if a run has the fault at all. One that is far too rare for the run is a mistake, unless
/// its probability switches it off.
pub(crate) fn is_left_to_chance(scenario: &Scenario, fault: &PlannedFault) -> bool {
    let seconds = scenario.run.duration.as_secs_f64();
    let injections = match &fault.when {
        Trigger::Randomly { rate, .. } => rate.get() * seconds,
        Trigger::Chance { probability, step, .. } => probability.get() * seconds / step.as_secs_f64(),
        Trigger::Every { gap, .. } if !matches!(gap, Distribution::Fixed(_)) => {
            gap.mean().map_or(1.0, |mean| seconds / mean.as_secs_f64())
        }
        _ if fault.probability == Ratio::ONE => return false,
        _ => 1.0,
    };
    fault.probability == Ratio::ZERO || injections.min(1.0) * fault.probability.get() >= INJECTIONS_MIN
}
