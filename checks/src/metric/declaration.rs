//! The facts that every built-in metric declares: its kind, its unit and, for a duration, the meaning of an event that
//! never ends. Code that treats metrics differently reads these facts, and never a metric's name.

use std::fmt;

/// The subject of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A count of the clients' operations, or of their attempts.
    Operations,
    Availability,
    ErrorRate,
    Throughput,
    /// The time of the clients' operations, without those that failed.
    Latency,
    /// The time of the clients' operations, with those that failed.
    Wait,
    /// The time of jobs, without those that failed.
    JobTime,
    /// The time of messages, without dead letters.
    DeliveryTime,
    Backlog,
    /// Work that a system gave up or repeated.
    Waste,
    /// An outage, or the time until service resumes.
    Recovery,
    Faults,
    FirstElection,
    Leadership,
    Traffic,
    /// The reach and the speed of gossip.
    Spread,
    /// The reach and the speed of the news of a crash.
    Detection,
    /// Suspicions of live nodes.
    Mistakes,
    /// Declarations of death of live members.
    FalsePositives,
    Consistency,
    Convergence,
    /// Calls between services.
    Calls,
    Cost,
    CheckFailures,
    /// A mark or a measure of a model.
    Recorded,
}

/// The unit of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// A whole number.
    Count,
    /// A fraction from 0 to 1.
    Share,
    /// A mean or a quotient of counts.
    Ratio,
    Milliseconds(Unended),
    /// Rounds, hops or terms.
    Steps(Unended),
    PerSecond,
    Bytes,
    Currency,
    /// The unit that ends the name of a model's measure, if any.
    OfMeasure,
}

/// The meaning of a duration whose event has not ended when the run does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unended {
    /// The event counts at its age, and the metric has no upper bound.
    AtAge,
    /// The metric covers the nodes that some news reached, and has no upper bound if it missed others. The named metric
    /// gives their share.
    Unreached(&'static str),
    /// The metric covers only events that are over, or gives a length of observation.
    Impossible,
}

/// The kind and the unit of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quantity {
    pub kind: Kind,
    pub unit: Unit,
    pub scope: Scope,
    /// Whether the metric covers only one entry point of a service graph.
    pub is_of_entry_point: bool,
}

/// The part of a run that a metric covers, where that matters to its readers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    Run,
    /// The operations invoked before the first fault.
    BeforeFaults,
    /// The operations of one client.
    Client,
    /// The whole run, but only a study measures it.
    Study,
}

impl Quantity {
    pub(crate) const fn new(kind: Kind, unit: Unit) -> Quantity {
        Quantity { kind, unit, scope: Scope::Run, is_of_entry_point: false }
    }

    pub(crate) const fn within(self, scope: Scope) -> Quantity {
        Quantity { scope, ..self }
    }

    pub(crate) const fn of_entry_point(self) -> Quantity {
        Quantity { is_of_entry_point: true, ..self }
    }

    /// Returns `None` if the metric is no duration.
    #[must_use]
    pub fn unended(self) -> Option<Unended> {
        match self.unit {
            Unit::Milliseconds(unended) | Unit::Steps(unended) => Some(unended),
            _ => None,
        }
    }
}

impl Kind {
    /// Returns whether the metric times or counts many requests or messages, of which a few may always straggle.
    #[must_use]
    pub fn has_stragglers(self) -> bool {
        matches!(self, Kind::Latency | Kind::Wait | Kind::JobTime | Kind::DeliveryTime | Kind::Backlog)
    }

    /// Returns whether the metric measures time or effort, which a system can save by serving its users worse.
    #[must_use]
    pub fn rewards_failures(self) -> bool {
        matches!(self, Kind::Latency | Kind::Wait | Kind::JobTime | Kind::Traffic | Kind::Calls | Kind::Cost)
    }

    /// Returns whether the metric counts replies, whatever their quality and their entry points.
    #[must_use]
    pub fn counts_replies(self) -> bool {
        matches!(self, Kind::Availability | Kind::ErrorRate | Kind::Throughput | Kind::Operations)
    }

    fn words(self) -> &'static str {
        match self {
            Kind::Operations => "operations",
            Kind::Availability => "availability",
            Kind::ErrorRate => "error rate",
            Kind::Throughput => "throughput",
            Kind::Latency => "latency, without failed operations",
            Kind::Wait => "wait, with failed operations",
            Kind::JobTime => "time of jobs, without failed ones",
            Kind::DeliveryTime => "delivery time, without dead letters",
            Kind::Backlog => "backlog",
            Kind::Waste => "lost or repeated work",
            Kind::Recovery => "outage or recovery",
            Kind::Faults => "faults",
            Kind::FirstElection => "first election",
            Kind::Leadership => "leadership",
            Kind::Traffic => "traffic",
            Kind::Spread => "spread of gossip",
            Kind::Detection => "detection of crashes",
            Kind::Mistakes => "mistakes of a detector",
            Kind::FalsePositives => "false positives",
            Kind::Consistency => "consistency",
            Kind::Convergence => "convergence",
            Kind::Calls => "calls between services",
            Kind::Cost => "cost",
            Kind::CheckFailures => "failures of checks",
            Kind::Recorded => "recorded by the model",
        }
    }
}

impl Unit {
    fn words(self) -> &'static str {
        match self {
            Unit::Count => "count",
            Unit::Share => "share, from 0 to 1",
            Unit::Ratio => "mean or ratio",
            Unit::Milliseconds(_) => "ms",
            Unit::Steps(_) => "rounds, hops or terms",
            Unit::PerSecond => "per second",
            Unit::Bytes => "bytes",
            Unit::Currency => "the currency of the scenario's prices",
            Unit::OfMeasure => "that of the measure",
        }
    }
}

/// Formats one line for each fact.
impl fmt::Display for Quantity {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "kind: {}\nunit: {}", self.kind.words(), self.unit.words())?;
        match self.unended() {
            Some(Unended::AtAge) => {
                write!(out, "\nif it never ends: it counts at its age, and the metric has no upper bound")
            }
            Some(Unended::Unreached(share)) => write!(
                out,
                "\nif it never ends: the metric has no upper bound, and {share} shows how far the news got"
            ),
            Some(Unended::Impossible) => write!(out, "\nif it never ends: does not apply"),
            None => Ok(()),
        }
    }
}
