//! Turns the diagnosis of a broken program, or one that does not recover, into a verdict.

use checks::consistency::anomalies::NO_RECOVERY;
use checks::verdict::{Verdict, Witness};
use models::interface::external::{CHECK, FAILED, Unfinished};
use sim_core::faults::FaultKind;
use sim_core::records::{Injection, Record, Unready};
use sim_core::{Time, Violation};

use crate::format::schema::Scenario;
use crate::runner::caveats::Caveat;
use crate::runner::verdicts::CheckResult;

/// The name of the caveat of a run that has gone on after a failure.
pub const IGNORED: &str = "ignored failures";

/// Returns the result of the check [`CHECK`], or of the one that the model names, if a program has ended the run. The
/// run must not have reached one of the engine's limits.
pub(crate) fn broken(scenario: &Scenario, record: &Record) -> Option<CheckResult> {
    result_of(scenario, record.violation.as_ref()?)
}

/// Returns a run's unfinished test commands, each with its result once it counts as stuck.
pub fn unfinished<'r>(
    scenario: &'r Scenario,
    record: &'r Record,
) -> impl Iterator<Item = (Unfinished, CheckResult)> + 'r {
    let commands = scenario.model.external().into_iter().flat_map(|model| {
        let is_judged = move |rest: &Unfinished| !model.ignored().1.contains(&rest.violation.property);
        model.unfinished(record).into_iter().filter(is_judged)
    });
    commands.filter_map(|rest| {
        let result = result_of(scenario, &rest.violation)?;
        let is_excused = result.name == CHECK && rest.may_be_endless || has_damage(scenario, record);
        (!is_excused).then_some((rest, result))
    })
}

/// Returns the failure of a test command that has had enough time.
pub fn stuck(scenario: &Scenario, record: &Record) -> Option<CheckResult> {
    let (rest, result) = unfinished(scenario, record).next()?;
    (record.ended.since(record.healed?) >= rest.limit).then_some(result)
}

/// Replaces the result of a listed check, or adds that of another.
pub(crate) fn put(result: CheckResult, checks: &mut Vec<CheckResult>) {
    match checks.iter_mut().find(|check| check.name == result.name) {
        Some(listed) => *listed = result,
        None => checks.push(result),
    }
}

/// Returns the failures among a run's marks after which it has gone on, or could have.
pub fn ignorable<'m>(marks: impl IntoIterator<Item = &'m String>) -> impl Iterator<Item = &'m str> {
    marks.into_iter().filter_map(|mark| mark.strip_prefix(FAILED))
}

fn result_of(scenario: &Scenario, violation: &Violation) -> Option<CheckResult> {
    let model = scenario.model.external()?;
    let mut lines = violation.detail.lines().map(str::to_string);
    let headline = lines.next().unwrap_or_default();
    let verdict = if model.is_bug(violation) {
        let (anomaly, headline) = (violation.property.clone(), headline.clone());
        Verdict::Fail(Box::new(Witness { anomaly, headline, story: lines.collect(), ..Witness::default() }))
    } else {
        Verdict::Unknown(violation.detail.clone())
    };
    let name =
        model.check_of(violation).filter(|name| scenario.all_checks().any(|check| check.name() == *name));
    Some(CheckResult { name: name.unwrap_or(CHECK).into(), verdict, detail: headline })
}

/// Returns the caveats that a model of processes finds in a run.
pub(crate) fn caveats(scenario: &Scenario, record: &Record) -> Vec<Caveat> {
    let Some(model) = scenario.model.external() else { return Vec::new() };
    let mut lapses = model.lapses(record);
    let failed = Vec::from_iter(ignorable(record.marks.keys())).join("; ");
    lapses.extend((!failed.is_empty()).then_some((IGNORED, failed)));
    let lapses = lapses.into_iter().map(|(name, finding)| Caveat::Lapse { name: name.into(), finding });
    let untested = model.untested(record).into_iter();
    untested.map(|(name, finding)| Caveat::Untested { name: name.into(), finding }).chain(lapses).collect()
}

/// Fails the check [`CHECK`] if a process is still not ready long enough after the last fault. If the run ended sooner,
/// adds a caveat.
pub(crate) fn judge_readiness(
    scenario: &Scenario,
    record: &Record,
    checks: &mut Vec<CheckResult>,
    caveats: &mut Vec<Caveat>,
) {
    let Some(Unready { node, limit, reason, log }) = record.unready.clone() else { return };
    if has_damage(scenario, record) {
        return;
    }
    let ends = record.faults.iter().map(|fault| fault.end().unwrap_or(record.ended));
    let (node, quiet) = (record.name_of(node), record.ended.since(ends.max().unwrap_or(Time::ZERO)));
    if quiet < limit {
        return caveats.push(Caveat::NotReady { node, limit_ns: limit.0 });
    }
    let headline =
        format!("{node} is still not ready {quiet} after the last fault (limit: {limit}): {reason}");
    let witness =
        Witness { anomaly: NO_RECOVERY.into(), headline: headline.clone(), story: log, ..Witness::default() };
    checks.push(CheckResult {
        name: CHECK.into(),
        verdict: Verdict::Fail(Box::new(witness)),
        detail: headline,
    });
}

/// Withdraws the failures of a program that may have needed a call that the supervisor refused.
#[cfg(feature = "programs")]
pub(crate) fn excuse_refusals(record: &Record, checks: &mut [CheckResult]) {
    let refused = programs::checks::refused_calls(record).join(", ");
    for check in checks.iter_mut().filter(|_| !refused.is_empty()) {
        let evidence = match &check.verdict {
            Verdict::Fail(witness) if witness.anomaly != programs::diagnosis::REPORT => witness.story.clone(),
            Verdict::Unknown(reason) if check.name == CHECK => {
                reason.lines().skip(1).map(String::from).collect()
            }
            _ => continue,
        };
        check.detail += &format!(", after the supervisor refused {refused}");
        let advice = "The program may need that call. SQUALL_WALL_CLOCK=1 runs it without the supervisor.";
        check.verdict =
            Verdict::Unknown([vec![check.detail.clone(), advice.into()], evidence].concat().join("\n"));
    }
}

/// Returns the caveats of a program's run, except those that a check has failed for.
#[cfg(feature = "programs")]
pub(crate) fn lapses(record: &Record, checks: &[CheckResult]) -> impl Iterator<Item = Caveat> {
    let is_failed = |name: &str| {
        checks.iter().any(|check| matches!(&check.verdict, Verdict::Fail(witness) if witness.anomaly == name))
    };
    let expects_refusals = programs::checks::expects_refusals(checks.iter().map(|check| check.name.as_str()));
    let new = programs::checks::lapses(record, expects_refusals)
        .into_iter()
        .filter(move |(name, _)| !is_failed(name));
    new.map(|(name, finding)| Caveat::Lapse { name, finding })
}

/// To stay down is a sound response to damaged data.
fn has_damage(scenario: &Scenario, record: &Record) -> bool {
    let damages = |fault: &Injection| {
        matches!(fault.fault, FaultKind::SyncFails | FaultKind::SyncLies)
            || scenario.faults.get(fault.line).is_some_and(|planned| planned.fault.destroys_data())
    };
    record.effective_faults().any(damages)
}
