//! Turns the deadlocks in a run's record into a verdict.

use checks::verdict::{Verdict, Witness};
use sim_core::records::{DeadlockReport, Record};

use crate::format::schema::{CheckSpec, Scenario};
use crate::runner::verdicts::CheckResult;

/// Name of the mark that counts deadlocks, and of the check that a run with a deadlock fails.
pub const CHECK: &str = "deadlock";

/// Reports a run's deadlocks among the `results` of its checks. They fail the check [`CHECK`], unless the scenario has a
/// check of that mark, which then decides.
pub(crate) fn report(scenario: &Scenario, record: &Record, results: &mut Vec<CheckResult>) {
    let Some(DeadlockReport { headline, story }) = record.deadlock.clone() else { return };
    let witness = Witness { anomaly: CHECK.into(), headline: headline.clone(), story, ..Witness::default() };
    let failure = Verdict::Fail(Box::new(witness));
    let mut is_judged = false;
    for (check, result) in scenario.all_checks().zip(results.iter_mut()) {
        let (CheckSpec::Count(mark, ..) | CheckSpec::Reaches(mark) | CheckSpec::Sometimes(mark)) = check
        else {
            continue;
        };
        if mark == CHECK {
            is_judged = true;
            result.detail = format!("{}; {headline}", result.detail);
            if matches!(check, CheckSpec::Count(_, _, max) if record.marks.get(CHECK).is_some_and(|count| count > max))
            {
                (result.verdict, result.detail) = (failure.clone(), headline.clone());
            }
        }
    }
    if !is_judged {
        let result = CheckResult { name: CHECK.into(), verdict: failure, detail: headline };
        results.insert(scenario.all_checks().count(), result);
    }
}
