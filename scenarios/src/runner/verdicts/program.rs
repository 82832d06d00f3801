//! Turns the diagnosis of a broken program into a verdict.

use checks::verdict::{Verdict, Witness};
use models::__private::CHECK;
use sim_core::__private::Record;

use crate::format::schema::Scenario;
use crate::runner::verdicts::CheckResult;

/// Returns the result of the check [`CHECK`], if a program has ended the run. The run must not have reached one of the
/// engine's limits.
pub(crate) fn broken(scenario: &Scenario, record: &Record) -> Option<CheckResult> {
    let (violation, model) = (record.violation.as_ref()?, scenario.model.external()?);
    let mut lines = violation.detail.lines().map(str::to_string);
    let headline = lines.next().unwrap_or_default();
    let verdict = if model.is_bug(violation) {
        let (anomaly, headline) = (violation.property.clone(), headline.clone());
        Verdict::Fail(Box::new(Witness { anomaly, headline, story: lines.collect(), ..Witness::default() }))
    } else {
        Verdict::Unknown(violation.detail.clone())
    };
    Some(CheckResult { name: CHECK.into(), verdict, detail: headline })
}
