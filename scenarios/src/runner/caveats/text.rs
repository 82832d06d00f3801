//! The sentence of each caveat.

use std::fmt;

use sim_core::SimDuration;
use sim_core::types::number::{counted, milliseconds, whole};

use super::Caveat;
use crate::runner::caveats::FaultNames;

/// Maximum number of faults or services that a sentence names.
const NAMES_MAX: usize = 12;

const NO_READ_AFTER_WRITE: &str = "no operation could see an update of its key, so `linearizable` has tested nothing; mix \
                                   reads and writes on fewer keys";

const NOTHING_TO_RECOVER_FROM: &str = "`recovers` has tested nothing; add a fault to `faults`";

const NO_CHECK: &str = "the scenario has no checks, so a wrong result fails no run; add some to `checks`";

impl fmt::Display for Caveat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Caveat::UnfinishedWork { subscription, open, total, oldest_ns, overload, drained } => {
                let work = subscription
                    .as_ref()
                    .map_or("operations".into(), |name| format!("items queued for {name}"));
                let work = format!("{} of {} {work}", whole(*open), whole(*total));
                f.write_str(&unfinished(&work, *oldest_ns, *overload, *drained))
            }
            Caveat::NoReadAfterFault { faults, names, checks } => {
                f.write_str(&unread(&named(faults, names), checks))
            }
            Caveat::FewOperations { check, operations, needed } => {
                f.write_str(&few(check, *operations, *needed))
            }
            Caveat::NoSuccess { check } => write!(
                f,
                "no operation succeeded, so `{check}` has tested little; use milder faults, or raise `run.recovery`"
            ),
            Caveat::EqualValues { .. } => f.write_str(
                "all writes have the same value, so no read can look stale; set `values` to `Unique`",
            ),
            Caveat::OneContender { .. } => f.write_str("nobody competed for the lock; add a second client"),
            Caveat::NothingToRecoverFrom => f.write_str(NOTHING_TO_RECOVER_FROM),
            Caveat::ClientsBlocked { longest_ns } => f.write_str(&blocked(*longest_ns)),
            Caveat::NoReadAfterWrite => f.write_str(NO_READ_AFTER_WRITE),
            Caveat::NotReady { node, limit_ns } => write!(
                f,
                "{node} is not ready at the end; to test its recovery, raise `run.recovery` to at least {}",
                SimDuration(*limit_ns)
            ),
            Caveat::FaultNeverInjected { faults, names } => f.write_str(&never_injected(faults, names)),
            Caveat::FaultWithoutEffect { faults, names, reason } => {
                let first = if faults.len() == 1 { "" } else { ", the first" };
                write!(f, "{} had no effect{first} because {reason}", named(faults, names))
            }
            Caveat::DurationIgnored { faults } => {
                write!(f, "the duration of {} had no effect", named(faults, &FaultNames::default()))
            }
            Caveat::SurvivesZone { nodes } => f.write_str(&survivors(nodes)),
            Caveat::FailsWithZone { nodes } => f.write_str(&casualties(nodes)),
            Caveat::PastRecordedLoad { services } => f.write_str(&past_load(services)),
            Caveat::Assumed { numbers } => write!(
                f,
                "the metrics assume the scenario's value for each unknown number ({}); `compare` and `capacity` try \
                 their ranges",
                list(numbers.iter().cloned())
            ),
            Caveat::DelayNeverApplied { unused, total } => write!(
                f,
                "no task reached {unused} of the {total} places in `runtime.delays`; remove the list to let the seed choose"
            ),
            Caveat::PolicyError { reason } => write!(f, "the run {reason}"),
            Caveat::Limit { reason } => write!(f, "a limit cut the run short: it {reason}"),
            Caveat::Lapse { name, finding } | Caveat::Untested { name, finding } => {
                write!(f, "{name}: {finding}")
            }
            Caveat::Escape(escape) => escape.fmt(f),
            Caveat::Setting(warning) => warning.fmt(f),
            Caveat::NoVerdict => f.write_str("no check could decide, so the run has tested nothing"),
            Caveat::OnlyAssertions => {
                f.write_str("the scenario has no checks, so only a panic can fail a run")
            }
            Caveat::OutdatedTcp => {
                f.write_str("Squall 0.1.4 modeled this packet loss wrongly; repeat the run")
            }
            Caveat::NoCheck => f.write_str(NO_CHECK),
        }
    }
}

fn few(check: &str, operations: u64, needed: u64) -> String {
    let operations = counted(operations, "operation");
    format!(
        "`{check}` rests on only {operations}; raise the clients' rate or lengthen the run, to get at least {needed}"
    )
}

fn blocked(longest_ns: u64) -> String {
    let longest = milliseconds(longest_ns as f64 / 1e6);
    format!(
        "closed-loop clients sent nothing for up to {longest} while they waited, so availability and latency leave \
         that time out; give them a timeout"
    )
}

fn survivors(nodes: &[String]) -> String {
    let nodes = list(nodes.iter().cloned());
    format!(
        "the result assumes that replicated services survive the loss of a zone ({nodes}); to lose one, state its zone \
         or name it in a fault"
    )
}

fn casualties(nodes: &[String]) -> String {
    let nodes = list(nodes.iter().cloned());
    format!(
        "a replicated service failed with one zone, because `zones` has an entry for it ({nodes}); list only the zones \
         of the databases to let it survive"
    )
}

fn past_load(services: &[String]) -> String {
    let services = list(services.iter().cloned());
    format!(
        "{services} ran past the recorded load with a capacity that is unknown or guessed, so the real system may be \
         slower; measure its `workers`, or state its `ranges`"
    )
}

fn unread(faults: &str, checks: &[String]) -> String {
    let checks = list(checks.iter().map(|check| format!("`{check}`")));
    format!(
        "no operation read the earlier data after {faults}, so {checks} may miss a loss; raise `run.recovery`, and \
         read before writing again"
    )
}

fn unfinished(work: &str, oldest_ns: u64, is_overload: bool, is_drained: bool) -> String {
    let oldest = milliseconds(oldest_ns as f64 / 1e6);
    if is_drained {
        return format!(
            "overload: a growing queue held {work} when the load stopped, the oldest for {oldest}"
        );
    }
    let cause = if is_overload { "overload: a growing queue" } else { "the run" };
    // Work that has only just begun does not count.
    format!(
        "{cause} left {work} unfinished and overdue, the oldest after {oldest}; their latencies are lower bounds"
    )
}

fn list(names: impl ExactSizeIterator<Item = String>) -> String {
    let more = names.len().saturating_sub(NAMES_MAX);
    let shown = names.take(NAMES_MAX).collect::<Vec<_>>().join(", ");
    if more > 0 { format!("{shown} and {more} more") } else { shown }
}

fn named(faults: &[usize], names: &FaultNames) -> String {
    list(faults.iter().map(|index| names.get(*index)))
}

fn never_injected(faults: &[usize], names: &FaultNames) -> String {
    let verb = if faults.len() == 1 { "was" } else { "were" };
    format!("{} {verb} never injected: no trigger fired, or no node was a target", named(faults, names))
}
