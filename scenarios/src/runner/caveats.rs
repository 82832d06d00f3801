//! Caveats: the reasons to doubt a run's verdict or its numbers. Every command shows them beside its result.

use std::cell::LazyCell;
use std::fmt;

use checks::__private::{Backlog, InFlight, Unfinished, is_open};
use models::__private::PAST_RECORDED_LOAD;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sim_core::__private::{Escape, Record, milliseconds, whole};
use sim_core::{Entry, Load, SimDuration, Time};

use crate::format::schema::Scenario;
use crate::format::warnings::{BOOTS_AT_ONCE, Warning};
use crate::runner::verdicts::load_interval;

/// Maximum number of faults or services that a sentence names.
const NAMES_MAX: usize = 12;

/// A reason for doubt. Faults are indexes into the scenario's `faults`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Caveat {
    /// The run ended before it had finished some operations, or some items of a subscription or of deferred work.
    UnfinishedWork {
        subscription: Option<String>,
        open: u64,
        total: u64,
        oldest_ns: u64,
        overload: bool,
        /// Whether the counts are from the moment when the load stopped, and the run went on.
        drained: bool,
    },
    /// Closed-loop clients sent nothing during a part of the run, because they waited for unfinished operations.
    ClientsBlocked {
        longest_ns: u64,
    },
    /// A process was not ready again, and the run ended before it had to be.
    NotReady {
        node: String,
        limit_ns: u64,
    },
    FaultNeverInjected {
        faults: Vec<usize>,
    },
    /// No injection of these faults had an effect. The reason is that of the first.
    FaultWithoutEffect {
        faults: Vec<usize>,
        reason: String,
    },
    /// These faults are restarts with a duration, in a model that boots at once.
    DurationIgnored {
        faults: Vec<usize>,
    },
    /// No async task came to the places of some delays that the scenario lists.
    DelayNeverApplied {
        unused: u64,
        total: u64,
    },
    PastRecordedLoad {
        services: Vec<String>,
    },
    /// The run has the scenario's values for numbers of which only a range is known.
    Assumed {
        numbers: Vec<String>,
    },
    Limit {
        reason: String,
    },
    /// A program has done something that no check forbids.
    Lapse {
        name: String,
        finding: String,
    },
    /// Async code has done something that the simulation does not cover.
    Escape(Escape),
    Setting(Warning),
    NoCheck,
    /// The scenario has no checks, but its async code may have assertions.
    OnlyAssertions,
    /// Linearizability holds only because no operation could see an update.
    NoReadAfterWrite,
    /// The scenario has checks, but none could decide.
    NoVerdict,
}

/// Returns the caveats of a run that has reached its end or a violation.
pub(crate) fn of_run(scenario: &Scenario, record: &Record, unfinished: Vec<Unfinished>) -> Vec<Caveat> {
    let mut caveats = of_escapes(record);
    // A violation ends a run early, which explains open work and unused faults.
    if record.violation.is_none() {
        caveats.extend(blocked_clients(scenario, record, &unfinished));
        caveats.extend(unfinished.into_iter().map(|work| Caveat::UnfinishedWork {
            subscription: work.subscription,
            open: work.open,
            total: work.total,
            oldest_ns: work.oldest.0,
            overload: work.backlog != Backlog::Stuck,
            drained: work.backlog == Backlog::Drained,
        }));
        caveats.extend(of_faults(scenario, record));
        let total = scenario.runtime.delays.as_ref().map_or(0, Vec::len) as u64;
        let unused = total.saturating_sub(record.task_delays);
        caveats.extend((unused > 0).then_some(Caveat::DelayNeverApplied { unused, total }));
    }
    let services = record.marks.keys().filter_map(|mark| mark.strip_prefix(PAST_RECORDED_LOAD));
    let mut services: Vec<String> = services.map(String::from).collect();
    services.sort_unstable();
    caveats.extend((!services.is_empty()).then_some(Caveat::PastRecordedLoad { services }));
    let numbers: Vec<String> = scenario.model.unknowns().into_iter().map(|unknown| unknown.name).collect();
    caveats.extend((!numbers.is_empty()).then_some(Caveat::Assumed { numbers }));
    let unchecked = if scenario.model.runtime().is_some() { Caveat::OnlyAssertions } else { Caveat::NoCheck };
    caveats.extend(scenario.all_checks().next().is_none().then_some(unchecked));
    caveats
}

pub(crate) fn of_escapes(record: &Record) -> Vec<Caveat> {
    record.escapes.iter().cloned().map(Caveat::Escape).collect()
}

/// Reports a group of closed-loop clients that has spent over a twentieth of its time on operations that never ended.
fn blocked_clients(scenario: &Scenario, record: &Record, unfinished: &[Unfinished]) -> Option<Caveat> {
    unfinished.iter().find(|work| work.subscription.is_none())?;
    let (load, in_flight) = (load_interval(scenario), LazyCell::new(|| InFlight::of(record)));
    let mut first = 0;
    scenario.clients.iter().find_map(|group| {
        let clients = first..first + group.count as usize;
        first = clients.end;
        matches!(group.load, Load::Closed { .. }).then_some(())?;
        let stop = group.stop.map_or(load.end, |stop| load.end.min(Time::ZERO + stop));
        let is_own =
            |entry: &Entry| clients.contains(&(entry.process as usize % record.clients.len().max(1)));
        let stuck = record
            .history
            .entries
            .iter()
            .filter(|entry| is_open(entry) && is_own(entry) && !in_flight.contains(entry));
        let waits = stuck.map(|entry| stop.0.saturating_sub(entry.invoked.0));
        let all_time = stop.0.saturating_sub(group.start.0) as f64 * clients.len() as f64;
        let is_blocked = waits.clone().map(|wait| wait as f64).sum::<f64>() > all_time / 20.0;
        is_blocked.then_some(Caveat::ClientsBlocked { longest_ns: waits.max()? })
    })
}

fn of_faults(scenario: &Scenario, record: &Record) -> impl Iterator<Item = Caveat> {
    let injections = |line: usize| record.faults.iter().filter(move |fault| fault.line == line);
    let (idle, injected): (Vec<usize>, Vec<usize>) =
        (0..scenario.faults.len()).partition(|line| injections(*line).next().is_none());
    let among = |is_meant: &dyn Fn(usize) -> bool| -> Vec<usize> {
        injected.iter().copied().filter(|line| is_meant(*line)).collect()
    };
    let faults = among(&|line| injections(line).all(|fault| fault.no_effect.is_some()));
    let reason = faults.first().and_then(|line| injections(*line).next()?.no_effect.clone());
    let ignored = among(&|line| scenario.ignores_duration(&scenario.faults[line]));
    [
        (!idle.is_empty()).then_some(Caveat::FaultNeverInjected { faults: idle }),
        reason.map(|reason| Caveat::FaultWithoutEffect { faults, reason }),
        (!ignored.is_empty()).then_some(Caveat::DurationIgnored { faults: ignored }),
    ]
    .into_iter()
    .flatten()
}

impl Caveat {
    /// Returns whether work arrived faster than the system finished it.
    pub(crate) fn is_overload(&self) -> bool {
        matches!(self, Caveat::UnfinishedWork { overload: true, .. })
    }

    /// Returns whether random faults and settings cause this caveat in some runs of any system.
    pub(crate) fn comes_with_chaos(&self) -> bool {
        matches!(
            self,
            Caveat::UnfinishedWork { .. }
                | Caveat::ClientsBlocked { .. }
                | Caveat::NoReadAfterWrite
                | Caveat::FaultNeverInjected { .. }
                | Caveat::FaultWithoutEffect { .. }
        )
    }

    /// Encodes the caveat with its sentence, as `detail`.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let mut value = json!(self);
        value["detail"] = self.to_string().into();
        value
    }

    /// Returns one caveat for each fault or service that this one names.
    pub(crate) fn split(&self) -> Vec<Caveat> {
        if let Caveat::PastRecordedLoad { services } = self {
            return services
                .iter()
                .map(|name| Caveat::PastRecordedLoad { services: vec![name.clone()] })
                .collect();
        }
        let mut whole = self.clone();
        let Some(faults) = whole.faults().map(std::mem::take) else { return vec![whole] };
        let alone = |fault| {
            let mut part = whole.clone();
            part.faults().into_iter().for_each(|faults| faults.push(fault));
            part
        };
        faults.into_iter().map(alone).collect()
    }

    /// Returns whether two runs that have these caveats have the same reason for doubt.
    pub(crate) fn is_like(&self, other: &Caveat) -> bool {
        use Caveat::{ClientsBlocked, FaultWithoutEffect, Limit, NotReady, UnfinishedWork};
        match (self, other) {
            (
                UnfinishedWork { subscription, overload, .. },
                UnfinishedWork { subscription: other, overload: other_overload, .. },
            ) => (subscription, overload) == (other, other_overload),
            (FaultWithoutEffect { faults, .. }, FaultWithoutEffect { faults: others, .. }) => {
                faults == others
            }
            (Caveat::Lapse { name, .. }, Caveat::Lapse { name: other, .. }) => name == other,
            (
                Caveat::Setting(Warning::Doubtful { setting, .. }),
                Caveat::Setting(Warning::Doubtful { setting: other, .. }),
            ) => setting == other,
            (Caveat::Escape(own), Caveat::Escape(other)) => {
                (&own.node, &own.name) == (&other.node, &other.name)
            }
            (ClientsBlocked { .. }, ClientsBlocked { .. })
            | (Caveat::DelayNeverApplied { .. }, Caveat::DelayNeverApplied { .. })
            | (NotReady { .. }, NotReady { .. })
            | (Limit { .. }, Limit { .. }) => true,
            _ => self == other,
        }
    }

    /// Adds the faults or services of a caveat of the same kind. Returns false if there are none to add.
    pub(crate) fn absorb(&mut self, other: &Caveat) -> bool {
        match (self, other) {
            (Caveat::FaultNeverInjected { faults }, Caveat::FaultNeverInjected { faults: more })
            | (Caveat::FaultWithoutEffect { faults, .. }, Caveat::FaultWithoutEffect { faults: more, .. })
            | (Caveat::DurationIgnored { faults }, Caveat::DurationIgnored { faults: more }) => {
                faults.extend(more)
            }
            (Caveat::PastRecordedLoad { services }, Caveat::PastRecordedLoad { services: more }) => {
                services.extend_from_slice(more);
            }
            _ => return false,
        }
        true
    }

    fn faults(&mut self) -> Option<&mut Vec<usize>> {
        match self {
            Caveat::FaultNeverInjected { faults }
            | Caveat::FaultWithoutEffect { faults, .. }
            | Caveat::DurationIgnored { faults } => Some(faults),
            _ => None,
        }
    }

    /// Drops the faults from index `count` on. Returns `None` if the caveat was only about those.
    pub(crate) fn of_first_faults(mut self, count: usize) -> Option<Caveat> {
        let Some(faults) = self.faults() else { return Some(self) };
        faults.retain(|fault| *fault < count);
        (!faults.is_empty()).then_some(self)
    }
}

impl fmt::Display for Caveat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let paths = |faults: &[usize]| list(faults.iter().map(|index| format!("faults[{index}]")));
        match self {
            Caveat::UnfinishedWork { subscription, open, total, oldest_ns, overload, drained } => {
                let work =
                    subscription.as_ref().map_or("operations".into(), |name| format!("items queued for {name}"));
                let (open, total, oldest) =
                    (whole(*open), whole(*total), milliseconds(*oldest_ns as f64 / 1e6));
                if *drained {
                    return write!(
                        f,
                        "overload: a growing queue held {open} of {total} {work} when the load stopped, the oldest for {oldest}"
                    );
                }
                let cause = if *overload { "overload: a growing queue" } else { "the run" };
                write!(f, "{cause} left {open} of {total} {work} unfinished, the oldest after {oldest}; ")?;
                f.write_str("their latencies are lower bounds")
            }
            Caveat::ClientsBlocked { longest_ns } => write!(
                f,
                "closed-loop clients sent nothing for up to {} while they waited, so availability and latency leave \
                 that time out; give them a timeout",
                milliseconds(*longest_ns as f64 / 1e6)
            ),
            Caveat::NoReadAfterWrite => f.write_str(
                "no operation could see an update of its key, so `linearizable` has tested little; mix reads and \
                 writes on fewer keys",
            ),
            Caveat::NotReady { node, limit_ns } => write!(
                f,
                "{node} is not ready at the end; to test its recovery, raise `run.recovery` to at least {}",
                SimDuration(*limit_ns)
            ),
            Caveat::FaultNeverInjected { faults } => {
                let verb = if faults.len() == 1 { "was" } else { "were" };
                write!(f, "{} {verb} never injected: no trigger fired, or no node was a target", paths(faults))
            }
            Caveat::FaultWithoutEffect { faults, reason } => {
                let first = if faults.len() == 1 { "" } else { ", the first" };
                write!(f, "{} had no effect{first} because {reason}", paths(faults))
            }
            Caveat::DurationIgnored { faults } => {
                write!(f, "the duration of {} has no effect, because {BOOTS_AT_ONCE}", paths(faults))
            }
            Caveat::PastRecordedLoad { services } => write!(
                f,
                "{} ran past the recorded load with a capacity that is unknown or guessed, so the real system may be \
                 slower",
                list(services.iter().cloned())
            ),
            Caveat::Assumed { numbers } => write!(
                f,
                "the result assumes the scenario's value for each unknown number ({}); `compare` and `capacity` try \
                 their ranges",
                list(numbers.iter().cloned())
            ),
            Caveat::DelayNeverApplied { unused, total } => write!(
                f,
                "no task reached {unused} of the {total} places in `runtime.delays`; remove the list to let the seed choose"
            ),
            Caveat::Limit { reason } => write!(f, "a limit cut the run short: it {reason}"),
            Caveat::Lapse { name, finding } => write!(f, "{name}: {finding}"),
            Caveat::Escape(escape) => escape.fmt(f),
            Caveat::Setting(warning) => warning.fmt(f),
            Caveat::NoVerdict => f.write_str("no check could decide, so the run has tested nothing"),
            Caveat::OnlyAssertions => f.write_str("the scenario has no checks, so only a panic can fail a run"),
            Caveat::NoCheck => f.write_str("the scenario has no checks, so no run can fail; add some to `checks`"),
        }
    }
}

fn list(names: impl ExactSizeIterator<Item = String>) -> String {
    let more = names.len().saturating_sub(NAMES_MAX);
    let shown = names.take(NAMES_MAX).collect::<Vec<_>>().join(", ");
    if more > 0 { format!("{shown} and {more} more") } else { shown }
}
