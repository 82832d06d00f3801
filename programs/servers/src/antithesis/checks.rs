//! The checks of assertions and test commands. A violation ends its run at once, so these judge only the other runs.

use checks::properties::custom::{Check, Finished};
use checks::verdict::{DetailedVerdict, pass, unknown};
use models::interface::external::Unfinished;
use serde::{Deserialize, Serialize};
use sim_core::records::Record;
use sim_core::types::number::counted;
use sim_core::{Describe, Peer, SimDuration, Violation};

use super::template::{CHECK, LOAD, Phase};
use super::{EVALUATED, FINALLY_SKIPPED, Kind, MALFORMED, REPEATED, SILENT, STARTED, UNFINISHED};

/// The time after the last fault in which commands must finish. TCP alone may wait two minutes.
const TIME_MAX: SimDuration = SimDuration::secs(300);

/// No `Always`, `AlwaysOrUnreachable` or `Unreachable` of an Antithesis SDK fails, and at least one assertion is
/// evaluated. It requires the model's setting `antithesis`, or a group's `template`.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Assertions {}

/// The model's `load` and `check`, or every command of a group's `template`, exit with status 0, unless a fault or an
/// `eventually_` command kills them.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Commands {}

impl Check for Assertions {
    const NAME: &'static str = "Assertions";
    const SUMMARY: &'static str = "the assertions of Antithesis' SDKs in real servers and their tests hold";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        match (after(run.record, MALFORMED).next(), run.record.marks.get(EVALUATED)) {
            (Some(line), _) => unknown(format!("{MALFORMED}{line}")),
            (None, Some(count)) => pass(format!("no failure in {}", counted(*count, "reported result"))),
            (None, None) => unknown(
                "no assertion was evaluated; a program must reach one with its SDK enabled, and the model needs \
                 `antithesis` or a `template`",
            ),
        }
    }
}

impl Check for Commands {
    const NAME: &'static str = "Commands";
    const SUMMARY: &'static str =
        "the load and the check of an application, or the commands of a test template, exit with status 0";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let is_test = |mark: &str| matches!(Kind::split(mark), Some((Kind::Command, name)) if Phase::of(name) != Some(Phase::First));
        let finished =
            run.record.marks.iter().filter(|(mark, _)| is_test(mark)).map(|(_, count)| count).sum();
        match (unfinished(run.record), finished) {
            (Some(reason), _) => unknown(reason),
            (None, 0) => {
                unknown("no test command has finished; the model needs a `load`, or a group a `template`")
            }
            (None, count) => {
                pass(format!("{} exited with status 0{}", counted(count, "command"), remark(run.record)))
            }
        }
    }
}

/// Returns the end of the sentence for a passed run, if an application's `check` is absent or has failed at first.
fn remark(record: &Record) -> String {
    let has_passed = |name: &str| record.marks.contains_key(&Kind::Command.name(name));
    match record.marks.get(REPEATED) {
        Some(failed) => format!("; {CHECK} passed after {}", counted(*failed, "failed attempt")),
        None if has_passed(LOAD) && !has_passed(CHECK) => {
            format!("; no `{CHECK}` has judged the final state")
        }
        None => String::new(),
    }
}

/// Returns a name and a sentence for each part of the test that a run has not judged, whichever checks the scenario has.
pub(crate) fn untested(record: &Record) -> Vec<(&'static str, String)> {
    let skipped =
        "a fault killed a command, so no `finally_` command has checked the final state; try other seeds";
    let all = [
        (FINALLY_SKIPPED, record.marks.get(FINALLY_SKIPPED).map(|_| skipped.into())),
        ("malformed output of an SDK", after(record, MALFORMED).next().map(String::from)),
    ];
    all.into_iter().filter_map(|(name, finding)| Some((name, finding?))).collect()
}

pub(crate) fn lapses(record: &Record) -> Vec<(&'static str, String)> {
    let silent = Vec::from_iter(after(record, SILENT)).join(", ");
    let unused = format!(
        "{silent} sent no packet after the load began, so it may have failed or be unused; `replay` shows its log"
    );
    let all = [
        ("silent groups", (!silent.is_empty()).then_some(unused)),
        ("unfinished commands", unfinished(record)),
    ];
    all.into_iter().filter_map(|(name, finding)| Some((name, finding?))).collect()
}

/// Describes the commands that are still unfinished at the end of a run.
pub(crate) fn stall(record: &Record) -> Vec<Unfinished> {
    let Some(healed) = record.healed else { return Vec::new() };
    let mut names = Vec::from_iter(after(record, UNFINISHED));
    // A `finally_` command may only be waiting for another, and an `anytime_` command may be a monitor. A command that
    // has never finished may be endless.
    let is_new = |name: &str| !record.marks.contains_key(&Kind::Command.name(name));
    names.sort_by_key(|name| {
        [Phase::of(name) == Some(Phase::Finally), Phase::of(name) == Some(Phase::Anytime), is_new(name)]
    });
    let is_last = |name: &&str| Phase::of(name).is_some_and(Phase::is_last);
    let (may_be_endless, waited) = (!names.iter().any(is_last), record.ended.since(healed));
    let describe = |name: &&str| {
        let started = record.mark_spans.iter().find(|span| span.mark.strip_prefix(STARTED) == Some(name));
        // A last command that still waits for the others is not stuck itself.
        if is_last(name) && started.is_none() && names.len() > 1 {
            return None;
        }
        let violation = Violation {
            at: record.ended,
            node: started.map_or(Peer::node(0), |span| span.last.1),
            property: Kind::Command.name(&format!("{name} is stuck")),
            detail: format!("{name} is stuck: it has not finished {waited} after the faults have ended"),
        };
        let success_mark = (!is_last(name)).then(|| Kind::Command.name(name));
        Some(Unfinished { limit: TIME_MAX, violation, may_be_endless, success_mark })
    };
    names.iter().filter_map(describe).collect()
}

fn unfinished(record: &Record) -> Option<String> {
    let names = after(record, UNFINISHED).collect::<Vec<_>>().join(", ");
    (!names.is_empty()).then(|| format!("the run ended before {names} did; lengthen `run.recovery`"))
}

fn after<'r>(record: &'r Record, prefix: &'static str) -> impl Iterator<Item = &'r str> {
    record.marks.keys().filter_map(move |mark| mark.strip_prefix(prefix))
}
