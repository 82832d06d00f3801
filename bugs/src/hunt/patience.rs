//! Gives a run more time before a hunt judges it. Random faults may delay a sound system for longer than the scenario
//! planned, and may last until its final reads.

use std::collections::BTreeSet;

use checks::consistency::anomalies::is_lateness;
use checks::verdict::Verdict;
use scenarios::format::schema::{CheckSpec, Scenario};
use scenarios::runner::caveats::Caveat;
use scenarios::runner::verdicts::program;
use scenarios::runner::{CheckResult, Outcome};
use sim_core::clients::ClientConfig;
use sim_core::{SimDuration, Time, Value};

use super::trial::{Trial, without_bulk};

/// The time that a system without load gets to finish its late work. It outlasts the default timeouts of the products.
const IDLE_WAIT: SimDuration = SimDuration::secs(600);
/// The time that a system under load gets to recover, and that processes get, whose runs cost far more.
const BUSY_WAIT: SimDuration = SimDuration::secs(60);

/// Repeats a run with a longer quiet period if it has no verdict yet, or is only late. Returns the longest run made.
/// `marks` are those of earlier runs.
pub(super) fn extend(
    base: &Scenario,
    marks: &BTreeSet<String>,
    trial: &Trial,
    outcome: &Outcome,
) -> Option<(Trial, Outcome)> {
    let scenario = &trial.scenario;
    let (endless, of_test) = unfinished_commands(marks, scenario, outcome);
    let repeat = |extra, keeps_load| {
        let mut longer = trial.clone();
        longer.ignore(&endless);
        with_more_time(longer, outcome, extra, keeps_load)
    };
    let not_ready = outcome.caveats.iter().find_map(|caveat| match caveat {
        Caveat::NotReady { limit_ns, .. } => Some(SimDuration(*limit_ns)),
        _ => None,
    });
    let results = scenario.all_checks().zip(&outcome.checks);
    let undecided = results.filter(|(_, result)| matches!(result.verdict, Verdict::Unknown(_)));
    let needed = undecided.filter_map(|(check, _)| deadline(check)).chain(not_ready).chain(of_test).max();
    let has_ended = outcome.record.violation.is_some();
    let mut longer = needed.filter(|_| !has_ended).and_then(|needed| repeat(needed, true));
    // With only the scenario's own faults, its deadlines hold as they are.
    let late = late_checks(longer.as_ref().map_or(outcome, |(_, outcome)| outcome));
    if trial.has_added_faults && !late.is_empty() {
        let keeps_load = scenario.all_checks().any(|check| needs_load(check) && late.contains(&check.name()));
        let wait = if keeps_load || scenario.model.external().is_some() { BUSY_WAIT } else { IDLE_WAIT };
        let deadlines = scenario.all_checks().filter_map(deadline).max().unwrap_or_default();
        // Most late runs need only a little longer.
        for extra in [deadlines.times(2.0), wait.saturating_add(deadlines.times(2.0))] {
            longer = repeat(extra.max(needed.unwrap_or_default()), keeps_load).or(longer);
            if longer.as_ref().is_some_and(|(_, outcome)| late_checks(outcome).is_empty()) {
                break;
            }
        }
        longer.iter_mut().for_each(|run| confirm_liveness(base, run));
    }
    longer
}

/// Returns the failures that a longer run must ignore, and the time that the other unfinished test commands need. A
/// command that no run has finished may be endless by design, so more time must not make it fail.
fn unfinished_commands(
    marks: &BTreeSet<String>,
    scenario: &Scenario,
    Outcome { record, .. }: &Outcome,
) -> (BTreeSet<String>, Option<SimDuration>) {
    let has_finished = |mark: &String| marks.contains(mark) || record.marks.contains_key(mark);
    let (finite, mut endless): (Vec<_>, Vec<_>) = program::unfinished(scenario, record)
        .map(|(command, _)| command)
        .partition(|command| command.success_mark.as_ref().is_none_or(has_finished));
    if program::stuck(scenario, record).is_some() {
        endless.clear();
    }
    let ignored = endless.into_iter().map(|command| command.violation.property).collect();
    (ignored, finite.iter().map(|command| command.limit).max())
}

/// Returns whether `result` belongs to one of the scenario's liveness checks.
pub(super) fn is_liveness(scenario: &Scenario, result: &CheckResult) -> bool {
    scenario.all_checks().any(|check| check.is_liveness() && check.name() == result.name)
}

/// Returns whether a check would pass too easily once the clients have stopped.
fn needs_load(check: &CheckSpec) -> bool {
    matches!(check, CheckSpec::Recovers(_) | CheckSpec::Commits(_) | CheckSpec::CatchesUp(_))
}

/// Judges a failure of liveness again with the settings of `base`. Progress rests on assumptions, such as a latency
/// well below the election timeout, that the settings of a hunt may break.
fn confirm_liveness(base: &Scenario, (trial, outcome): &mut (Trial, Outcome)) {
    let fails = |check: &CheckResult| check.verdict.is_fail() && is_liveness(base, check);
    if !outcome.checks.iter().any(fails) {
        return;
    }
    let mut own = Trial { turned: Vec::new(), ..trial.clone() };
    let Scenario { model, cluster, network, clients, .. } = &mut own.scenario;
    (*cluster, *network) = (base.cluster.clone(), base.network.clone());
    // A model of processes must go on ignoring the failures that would end its run.
    if !trial.turned.is_empty() {
        *model = base.model.clone();
    }
    for (group, original) in clients.iter_mut().zip(&base.clients) {
        (group.workload, group.routing) = (original.workload.clone(), original.routing);
    }
    if own.scenario == trial.scenario {
        return;
    }
    let is_only_failure = outcome.checks.iter().all(|check| fails(check) || !check.verdict.is_fail());
    match is_only_failure.then(|| own.run_judged()) {
        Some(Ok(again)) if again.checks.iter().any(fails) => (*trial, *outcome) = (own, without_bulk(again)),
        _ => outcome.checks.iter_mut().filter(|check| fails(check)).for_each(|check| {
            check.detail = "no recovery, but only with the settings that the hunt changed".into();
            check.verdict = Verdict::Unknown(check.detail.clone());
        }),
    }
}

/// Returns the names of the checks that fail only because the system is late.
fn late_checks(outcome: &Outcome) -> Vec<String> {
    let is_late =
        |verdict: &Verdict| matches!(verdict, Verdict::Fail(witness) if is_lateness(&witness.anomaly));
    outcome.checks.iter().filter(|check| is_late(&check.verdict)).map(|check| check.name.clone()).collect()
}

/// Returns the time after the last fault that a check needs for a verdict.
fn deadline(check: &CheckSpec) -> Option<SimDuration> {
    match check {
        CheckSpec::Converges(after)
        | CheckSpec::ReplicasConverge(after)
        | CheckSpec::Durable(after)
        | CheckSpec::NoLostUpdates(after)
        | CheckSpec::Recovers(after)
        | CheckSpec::Commits(after)
        | CheckSpec::CatchesUp(after)
        | CheckSpec::Learns(after)
        | CheckSpec::Delivery { after, .. }
        | CheckSpec::Consumed { after, .. }
        | CheckSpec::Effects { after, .. } => Some(*after),
        _ => None,
    }
}

fn with_more_time(
    mut trial: Trial,
    first: &Outcome,
    extra: SimDuration,
    keeps_load: bool,
) -> Option<(Trial, Outcome)> {
    let is_starting = first.record.unready.is_some()
        && program::unfinished(&trial.scenario, &first.record).next().is_none();
    if is_starting
        || trial.has_added_faults && trial.scenario.all_checks().any(|check| check.promise().is_some())
    {
        run_to_the_end(&mut trial.scenario, first.record.ended);
    }
    lengthen(&mut trial.scenario, extra, keeps_load, trial.has_added_faults);
    let outcome = without_bulk(trial.run_judged().ok()?);
    Some((trial, outcome))
}

/// Removes the event that has stopped a run at `ended`. Restarted nodes repeat their marks, so it may come too early.
fn run_to_the_end(scenario: &mut Scenario, ended: Time) {
    let run = &mut scenario.run;
    if run.stop.take().is_some() {
        let factor = run.schedule().end_at.0.div_ceil(ended.0.max(1));
        run.limits.events = run.limits.events.map(|events| events.saturating_mul(factor));
    }
}

/// Inserts `extra` after the fault phase. Final reads move behind it, and deadlines allow it if `relaxes`.
fn lengthen(scenario: &mut Scenario, extra: SimDuration, keeps_load: bool, relaxes: bool) {
    let before = scenario.run.schedule();
    let writes = |group: &ClientConfig| {
        group.workload.operations.iter().any(|(kind, _)| !kind.call(Value::Nil, 0).is_read_only())
    };
    let writers = scenario.clients.iter().filter(|group| writes(group));
    let last_write = writers.map(|group| group.stop.unwrap_or(before.stop_at)).max().unwrap_or_default();
    let is_final = |group: &ClientConfig| !writes(group) && group.start >= last_write.min(before.heal_at);
    let first_read = scenario.clients.iter().filter(|group| is_final(group)).map(|group| group.start).min();
    let early = first_read.map_or(0, |start| before.heal_at.0.saturating_sub(start.0));
    let shift = extra.saturating_add(SimDuration(early));
    for group in &mut scenario.clients {
        if is_final(group) {
            group.start = group.start.saturating_add(shift);
            group.stop = group.stop.map(|stop| stop.saturating_add(shift));
        } else if !keeps_load && writes(group) {
            group.stop.get_or_insert(before.stop_at);
        }
    }
    for check in scenario.checks.iter_mut().filter(|_| relaxes) {
        match check {
            CheckSpec::Recovers(within) => *within = within.saturating_add(shift),
            // The last record must still be due at the end.
            CheckSpec::Consumed { after, .. } => *after = extra.max(*after),
            // The whole deadline must fit behind the last fault, however short the run was.
            CheckSpec::Commits(within) | CheckSpec::CatchesUp(within) | CheckSpec::Learns(within) => {
                *within = (*within).max(SimDuration(shift.0 / 4 * 3));
            }
            _ => {}
        }
    }
    let run = &mut scenario.run;
    run.recovery = run.recovery.saturating_add(shift);
    let factor = run.schedule().end_at.0.div_ceil(before.end_at.0.max(1));
    run.limits.events = run.limits.events.map(|events| events.saturating_mul(factor));
}
