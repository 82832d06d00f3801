//! Default resource limits for a run, and the message reported when a run hits a limit.

use sim_core::engine::limits::Limits;
use sim_core::records::{Abort, Limit, Record};
use sim_core::{Bytes, Time, Violation};

use crate::format::schema::Scenario;

pub use sim_core::engine::limits::ProgressHandle;

/// Name of the check result that reports a limit.
pub const CHECK: &str = "limit";

/// Base limit on events at a single simulated instant. The limit grows with the number of nodes and clients.
const PER_INSTANT_BASE: u64 = 1_000_000;
const PER_INSTANT_PER_PEER: u64 = 100;
/// Extra events allowed at one instant per pair of nodes. With zero latency, every node can message every other node at
/// the same instant.
const PER_INSTANT_PER_PAIR: u64 = 4;
const PER_INSTANT_PAIRS_MAX: u64 = 100_000_000;
/// Default memory limit, in bytes.
const DEFAULT_MEMORY_BYTES: u64 = 2_000_000_000;

/// Returns the scenario's limits, with defaults filled in. The defaults guard against stalled simulated time and memory
/// exhaustion. They do not limit the total number of events.
#[must_use]
pub fn of(scenario: &Scenario) -> Limits {
    let clients: u64 = scenario.clients.iter().map(|group| u64::from(group.count)).sum();
    let nodes = u64::from(scenario.cluster.nodes);
    let pairs = (nodes * nodes).saturating_mul(PER_INSTANT_PER_PAIR).min(PER_INSTANT_PAIRS_MAX);
    let configured = &scenario.run.limits;
    Limits {
        events: configured.events.unwrap_or(u64::MAX),
        at_once: PER_INSTANT_BASE + PER_INSTANT_PER_PEER * (nodes + clients) + pairs,
        memory: configured.memory.map_or(DEFAULT_MEMORY_BYTES, |bytes| bytes.0),
    }
}

/// Describes where and why a run was interrupted, and how to stop another run at the same event.
pub(crate) fn interruption_note(scenario: &Scenario, record: &Record, events: u64) -> String {
    let reason = match record.limit() {
        Some(Limit::Machine) => "before the machine ran out of memory",
        _ => "by --max-time or Ctrl-C",
    };
    let end = Time::ZERO + scenario.run.schedule().end_at;
    format!(
        "stopped at {} of {end} {reason}; --max-events {events} ends a run at the same event",
        record.ended
    )
}

/// Relabels an interrupted run's record as having hit the event limit.
pub(crate) fn as_event_limit(mut record: Record) -> Record {
    if let Some(Violation { at, node, detail, .. }) = record.violation.take() {
        record.set_abort(Abort::Limit(Limit::Events), at, node, detail);
    }
    record
}

/// Returns the record to report for a run that hit a limit. If wall-clock time or the machine's memory stopped the run,
/// the result is not reproducible, so only the scenario, seed, nodes and clients are kept.
pub(crate) fn reproducible_record(mut record: Record) -> Record {
    let reason = record.limit();
    (record.violation, record.abort) = (None, None);
    if !matches!(reason, Some(Limit::Stopped | Limit::Machine)) {
        return record;
    }
    header_only(&record)
}

/// Returns a record with only the identifying fields: scenario, seed, nodes and clients.
pub(crate) fn header_only(record: &Record) -> Record {
    let mut header = Record::default();
    (header.scenario, header.scenario_hash) = (record.scenario.clone(), record.scenario_hash.clone());
    (header.seed, header.node_count) = (record.seed, record.node_count);
    (header.nodes, header.clients) = (record.nodes.clone(), record.clients.clone());
    header
}

/// Returns a message that says which limit the run hit, when, and how to raise it. Returns `None` if it hit no
/// limit.
pub fn reached(scenario: &Scenario, record: &Record) -> Option<String> {
    let violation = record.violation.as_ref()?;
    let limits = of(scenario);
    let end = Time::ZERO + scenario.run.schedule().end_at;
    let after = format!("at {} of {end}", violation.at);
    if matches!(record.abort, Some(Abort::Escape | Abort::Policy)) {
        return Some(format!("stopped {after}: {}", violation.detail));
    }
    Some(match record.limit()? {
        Limit::Events => format!(
            "stopped {after}, at the limit of {} events; raise it with --max-events or run.limits.events",
            limits.events
        ),
        Limit::AtOnce => format!(
            "stopped {after}: simulated time does not advance (at least {} events at this instant); add a delay to the fault, client or \
             timer that repeats",
            limits.at_once
        ),
        Limit::Memory => format!(
            "stopped {after}, at the memory limit of {}; raise it with --max-memory or run.limits.memory",
            Bytes(limits.memory)
        ),
        Limit::Stopped => "stopped by --max-time or Ctrl-C; the partial run is saved only with --out, because where it stops depends on the machine".to_string(),
        Limit::Machine => {
            "stopped before the machine ran out of memory; use fewer nodes or clients, a shorter run, or \
                           --max-events"
                .to_string()
        }
    })
}
