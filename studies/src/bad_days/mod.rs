//! The single failures that a system should survive.
//!
//! `outages` lists those that can last, such as the loss of a zone, and `troubles` the others, each at several
//! severities. Both read the system's `parts`, and inject the `faults` that `advise` shares.
//! `timing` says how long a failure takes.

pub(crate) mod faults;
mod outages;
mod parts;
pub(crate) mod timing;
mod troubles;

use std::collections::BTreeMap;

use scenarios::format::schema::Scenario;
use scenarios::format::short_forms::surge;
use sim_core::faults::Fault;
use sim_core::records::Record;
use sim_core::{SimDuration, Target};

/// The factor by which a slow dependency's work takes longer.
pub(crate) const SLOWDOWN: f64 = 2.0;

/// How much a day asks of a system. A day counts for less the rarer it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    AsWritten,
    Common,
    Severe,
    Extreme,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    Instance,
    Failover,
    Zone,
    Slow(Reach),
    Delay(Reach),
    Hang(Reach),
    Errors(Reach),
    Partition(Reach),
    /// Callers still reach the node that its peers have lost.
    Split,
    Surge,
    Rollout,
    Cache,
    ColdStart,
    Loss,
}

/// The nodes of a part that a failure affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reach {
    /// The leader, or else the first node.
    Main,
    Follower,
    All,
}

/// The way in which a comparison tries a day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Duty {
    /// With all seeds, and with the gates.
    Always,
    /// With the gates, if a few seeds hint at a difference.
    Gated,
    /// Only in the search for the largest and the mildest loss.
    Searched,
}

#[derive(Clone, Debug)]
enum Event {
    Fault {
        target: Target,
        fault: Fault,
        length: Length,
    },
    /// The factor of the load.
    Surge(f64),
    /// The path of a setting that takes the time of the failure.
    Start(String),
    Nothing,
}

#[derive(Clone, Copy, Debug)]
enum Length {
    Moment,
    Fixed(SimDuration),
    WholeDay,
}

/// One failure at one severity.
#[derive(Clone, Debug)]
pub(crate) struct BadDay {
    pub(crate) name: String,
    /// The failure, the group or zone, the node and the level identify a day among candidates.
    pub(crate) failure: Failure,
    pub(crate) part: String,
    /// The node's index in its group, if each node has a day of its own.
    node: Option<usize>,
    /// A number that tells the days of one failure apart. It rises with their severity.
    pub(crate) level: f64,
    pub(crate) severity: Severity,
    pub(crate) duty: Duty,
    /// Whether the day matters only beside a candidate that differs, as the loss of the only zone does.
    pub(crate) is_optional: bool,
    /// The time that the settings allow for a reaction.
    reaction: SimDuration,
    event: Event,
    /// An override that the event requires.
    setting: Option<String>,
    /// The number of running nodes that each group loses.
    pub(crate) lost: BTreeMap<String, u32>,
    /// The override that takes the lost instance out of service, as an orchestrator would.
    pub(crate) removal: Option<String>,
}

impl Severity {
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Severity::AsWritten => "as written",
            Severity::Common => "common",
            Severity::Severe => "severe",
            Severity::Extreme => "extreme",
        }
    }
}

impl Failure {
    /// Returns the value of the key `kind` in JSON.
    pub(crate) fn kind(self) -> &'static str {
        match self {
            Failure::Instance => "instance",
            Failure::Failover => "failover",
            Failure::Zone => "zone",
            Failure::Slow(_) | Failure::Delay(_) => "slow",
            Failure::Hang(_) => "hang",
            Failure::Errors(_) => "errors",
            Failure::Partition(_) | Failure::Split => "partition",
            Failure::Surge => "surge",
            Failure::Rollout => "rollout",
            Failure::Cache => "cache",
            Failure::ColdStart => "cold_start",
            Failure::Loss => "loss",
        }
    }

    pub(crate) fn is_crash(self) -> bool {
        matches!(self, Failure::Instance | Failure::Failover)
    }
}

impl Event {
    fn lasting(target: Target, fault: Fault) -> Event {
        Event::Fault { target, fault, length: Length::WholeDay }
    }
}

impl BadDay {
    fn of(failure: Failure, part: &str, name: String, event: Event) -> BadDay {
        BadDay {
            name,
            failure,
            part: part.into(),
            node: None,
            level: 0.0,
            severity: Severity::Common,
            duty: Duty::Gated,
            is_optional: false,
            reaction: SimDuration::ZERO,
            event,
            setting: None,
            lost: BTreeMap::new(),
            removal: None,
        }
    }

    /// Returns whether `other` is this failure at any severity.
    pub(crate) fn is_like(&self, other: &BadDay) -> bool {
        self.failure == other.failure && self.part == other.part && self.node == other.node
    }

    /// Returns the day for a candidate that lacks the failing part.
    pub(crate) fn without_event(&self) -> BadDay {
        BadDay::of(self.failure, &self.part, self.name.clone(), Event::Nothing)
    }

    /// Returns the group whose work takes longer.
    pub(crate) fn slow_group(&self) -> Option<&str> {
        (self.failure == Failure::Slow(Reach::All)).then_some(&self.part)
    }

    /// Returns the overrides that add the failure to a scenario.
    pub(crate) fn overrides(
        &self,
        scenario: &Scenario,
        at: SimDuration,
        duration: SimDuration,
    ) -> Vec<String> {
        let lines = match &self.event {
            Event::Surge(factor) => surge::overrides(scenario, at..at + duration, *factor),
            Event::Nothing => Vec::new(),
            Event::Start(path) => vec![format!("{path}={at}")],
            Event::Fault { target, fault, length } => {
                let duration = match length {
                    Length::Moment => String::new(),
                    Length::Fixed(own) => format!(", duration: \"{own}\""),
                    Length::WholeDay => format!(", duration: \"{duration}\""),
                };
                let id = free_id(scenario).map_or(String::new(), |id| format!(", id: {id}"));
                let (target, fault) = (faults::one_line(target), faults::fault_text(fault));
                vec![format!("faults+=(when: At(\"{at}\"), target: {target}, fault: {fault}{duration}{id})")]
            }
        };
        self.setting.iter().cloned().chain(lines).collect()
    }
}

/// Returns an id for one more fault, unless its default is free.
fn free_id(scenario: &Scenario) -> Option<u32> {
    let taken = scenario.fault_ids();
    let default = taken.len() as u32;
    (default..u32::MAX).find(|id| !taken.contains(id)).filter(|id| *id != default)
}

/// Lists the failures that lead to a new steady state. `record` is a run of the scenario.
pub(crate) fn lasting(scenario: &Scenario, record: &Record) -> Vec<BadDay> {
    outages::of(&parts::of(scenario, record))
}

/// Lists all failures at all severities.
pub(crate) fn all(scenario: &Scenario, record: &Record) -> Vec<BadDay> {
    let system = parts::of(scenario, record);
    [outages::of(&system), troubles::of(scenario, &system)].concat()
}
