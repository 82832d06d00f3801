//! The JSON document that the player loads: the parts of the run's record and recording that it needs.
//!
//! Peers are numbered as in [`sim_core::records::recording::Events`]. Long lists are stored column by column.

use std::collections::BTreeSet;

use checks::findings;
use checks::verdict::Verdict;
use serde::Serialize;
use sim_core::faults::Fault;
use sim_core::observers::recording::{Annotations, Recording};
use sim_core::records::terminology::Roles;
use sim_core::records::{Injection, NodeInfo, ProcessEvent, Record};
use sim_core::{Answer, Call, Entry, MicroOp, Operation, Outcome, PartitionShape, Peer, Time, Value};

use super::Player;
use super::traffic::Traffic;
use crate::data::Run;
use crate::data::lanes::end_ns;
use crate::data::partitions::isolated_nodes;
use crate::data::summary::{Step, Story, outcome_words, peer_code as code, steps, story, violated_at};

/// Maximum number of role changes included.
const STATUSES_MAX: usize = 50_000;
/// Number of time bins for the timeline's operation counts.
const TIME_BINS: usize = 120;

#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Document<'a> {
    schema: u32,
    scenario: &'a str,
    seed: u64,
    about: &'a str,
    replay: &'a str,
    verdict: &'static str,
    as_expected: Option<bool>,
    #[cfg_attr(test, ts(as = "u64"))]
    ended: Time,
    events: u64,
    node_count: u32,
    /// The number of nodes without the managed ones, which come last.
    own_nodes: u32,
    #[cfg_attr(test, ts(type = "import('./recording.ts').NodeInfo[]"))]
    nodes: &'a [NodeInfo],
    clients: &'a [String],
    /// The protocol's word for an epoch, such as "term" or "view".
    epoch: &'static str,
    story: Story,
    steps: Vec<Step>,
    faults: Vec<FaultRow<'a>>,
    fault_lines: &'a [u32],
    /// Time at which all faults heal.
    #[cfg_attr(test, ts(as = "u64"))]
    heals: Time,
    /// Counts of `[succeeded, other]` operations per time bin, by invocation time.
    outcomes: Vec<[u32; 2]>,
    traffic: Traffic<'a>,
    statuses: Statuses<'a>,
    lives: ProcessEvents,
    checks: Vec<Check<'a>>,
    operations: Operations,
    #[cfg_attr(test, ts(type = "import('./recording.ts').Recording"))]
    recording: &'a Recording,
    #[cfg_attr(test, ts(type = "import('./recording.ts').Annotations"))]
    annotations: &'a Annotations,
    #[serde(flatten)]
    #[cfg_attr(test, ts(skip))]
    extra: Option<&'a serde_json::Map<String, serde_json::Value>>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct FaultRow<'a> {
    fault: &'a str,
    detail: std::borrow::Cow<'a, str>,
    /// The fault's start and its end in words, if the recording reaches them.
    text: Option<String>,
    end_text: Option<String>,
    #[cfg_attr(test, ts(as = "u64"))]
    at: Time,
    #[cfg_attr(test, ts(as = "Option<u64>"))]
    until: Option<Time>,
    /// ID of the scenario's fault entry that caused this injection; `None` for a manual intervention.
    line: Option<u32>,
    targets: Vec<i64>,
    /// The sides of a partition.
    groups: Vec<Vec<i64>>,
    /// Nodes outside the partition's largest side.
    cut_off: Vec<usize>,
    /// The nodes that the partition cuts off from all clients.
    without_clients: Vec<i64>,
    /// The direction that a one-way partition blocks, as its targets see it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    one_way: Option<Direction>,
    is_idle: bool,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "lowercase")]
enum Direction {
    Outbound,
    Inbound,
}

/// Role changes, stored as columns. `rank` is 2 for a leader, 1 for a candidate and 0 otherwise.
#[derive(Default, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Statuses<'a> {
    at: Vec<u64>,
    node: Vec<u32>,
    role: Vec<&'a str>,
    rank: Vec<u8>,
    epoch: Vec<u64>,
}

/// Process state changes (`up`, `down`, `paused`), stored as columns.
#[derive(Default, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct ProcessEvents {
    at: Vec<u64>,
    node: Vec<u32>,
    life: Vec<&'static str>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Check<'a> {
    name: &'a str,
    verdict: &'static str,
    detail: &'a str,
    anomaly: &'a str,
    headline: &'a str,
    story: &'a [String],
    /// 1-based history indexes of the operations involved in the violation.
    operations: Vec<usize>,
    /// The objects that the violation's operations access, named as the player shows them in a node's state.
    objects: BTreeSet<String>,
    /// Time of the violation.
    #[cfg_attr(test, ts(as = "Option<u64>"))]
    at: Option<Time>,
}

/// The operations that overlap the recorded interval or are part of a violation, stored as columns.
#[derive(Default, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Operations {
    /// 1-based index in the history.
    place: Vec<usize>,
    process: Vec<u32>,
    asked: Vec<String>,
    answer: Vec<String>,
    /// Outcome: `ok`, `failed` or `unknown`.
    end: Vec<&'static str>,
    from: Vec<u64>,
    /// Latency in nanoseconds; `None` if the operation never completed.
    took: Vec<Option<u64>>,
    by: Vec<i64>,
}

impl<'a> Document<'a> {
    pub(super) fn of(run: &Run<'a>, player: &Player<'a>) -> Document<'a> {
        let (record, played) = (run.record, &player.played);
        let roles = Roles::of(record);
        let story = story(run, Some(played.recording));
        Document {
            schema: 1,
            scenario: &record.scenario,
            seed: record.seed,
            about: run.about,
            replay: run.replay,
            verdict: run.verdict(),
            as_expected: run.as_expected,
            ended: record.ended,
            events: record.events,
            node_count: record.node_count,
            own_nodes: record.own_nodes(),
            nodes: &record.nodes,
            clients: &record.clients,
            epoch: roles.epoch().word(),
            steps: steps(run, played.recording, &story.moments),
            story,
            faults: faults(record, played.recording, played.fault_lines),
            fault_lines: played.fault_lines,
            heals: Time::ZERO + played.duration,
            outcomes: outcomes(record),
            traffic: Traffic::of(record),
            statuses: statuses(record, &roles),
            lives: process_events(record),
            checks: checks(run),
            operations: operations(run, played.recording),
            recording: played.recording,
            annotations: player.annotations,
            extra: player.extra,
        }
    }
}

fn faults<'r>(record: &'r Record, recording: &Recording, lines: &[u32]) -> Vec<FaultRow<'r>> {
    let gaps = &recording.events.at;
    let recorded = gaps.first().copied().unwrap_or(0)..=gaps.iter().sum();
    let cuts = isolated_nodes(record, end_ns(record));
    let groups = |index: usize| {
        let parted = record.parted.iter().find(|parted| parted.fault == index);
        let side = |side: &Vec<Peer>| side.iter().copied().map(code).collect::<Vec<_>>();
        parted.map_or_else(Vec::new, |parted| parted.groups.iter().map(side).collect::<Vec<_>>())
    };
    let row = |(index, fault): (usize, &'r Injection)| FaultRow {
        fault: fault.fault.name(),
        detail: fault.description(),
        text: recorded.contains(&fault.at.0).then(|| findings::fault(record, index).text),
        end_text: fault
            .until
            .filter(|at| recorded.contains(&at.0))
            .and_then(|_| Some(findings::heal(record, index)?.text)),
        at: fault.at,
        until: fault.until,
        line: lines.get(fault.line).copied(),
        targets: fault.targets.iter().copied().map(code).collect(),
        groups: groups(index),
        cut_off: cuts
            .iter()
            .filter(|cut| cut.fault == index)
            .flat_map(|cut| cut.nodes.iter().copied())
            .collect(),
        without_clients: without_clients(fault, groups(index)),
        one_way: match fault.planned() {
            Some(Fault::Partition { shape: PartitionShape::Outbound, .. }) => Some(Direction::Outbound),
            Some(Fault::Partition { shape: PartitionShape::Inbound, .. }) => Some(Direction::Inbound),
            _ => None,
        },
        is_idle: fault.no_effect.is_some(),
    };
    record.faults.iter().enumerate().map(row).collect()
}

fn without_clients(fault: &Injection, groups: Vec<Vec<i64>>) -> Vec<i64> {
    use PartitionShape::{Clients, Groups, Halves, Minority};
    match (fault.planned(), groups.into_iter().next()) {
        (Some(Fault::Partition { clients: true, shape: Halves | Minority | Groups(_), .. }), Some(first)) => {
            first
        }
        (Some(Fault::Partition { clients: true, .. } | Fault::Partition { shape: Clients, .. }), _) => {
            fault.targets.iter().copied().map(code).collect()
        }
        _ => Vec::new(),
    }
}

fn outcomes(record: &Record) -> Vec<[u32; 2]> {
    let mut parts = vec![[0; 2]; TIME_BINS];
    for entry in &record.history.entries {
        let part = (entry.invoked.0 / (record.ended.0 / TIME_BINS as u64 + 1)) as usize;
        parts[part.min(TIME_BINS - 1)][usize::from(!entry.is_ok())] += 1;
    }
    parts
}

fn statuses<'r>(record: &'r Record, roles: &Roles) -> Statuses<'r> {
    let mut all = Statuses::default();
    for change in record.statuses.iter().take(STATUSES_MAX) {
        all.at.push(change.at.0);
        all.node.push(change.node.raw());
        all.role.push(&change.role);
        let class = roles.class_of(&change.role);
        all.rank.push(if class.leads() { 2 } else { u8::from(class.is_in_election()) });
        all.epoch.push(change.epoch);
    }
    all
}

fn process_events(record: &Record) -> ProcessEvents {
    let mut all = ProcessEvents::default();
    for change in &record.lives {
        all.at.push(change.at.0);
        all.node.push(change.node.raw());
        all.life.push(match change.life {
            ProcessEvent::Up | ProcessEvent::Resumed => "up",
            ProcessEvent::Crashed | ProcessEvent::Halted => "down",
            ProcessEvent::Paused => "paused",
        });
    }
    all
}

fn checks<'a>(run: &Run<'a>) -> Vec<Check<'a>> {
    let record = run.record;
    let check = |finding: &'a crate::data::Finding| {
        let mut check = Check {
            name: &finding.check,
            verdict: finding.verdict.word(),
            detail: &finding.detail,
            anomaly: "",
            headline: "",
            story: &[],
            operations: Vec::new(),
            objects: BTreeSet::new(),
            at: None,
        };
        if let Verdict::Fail(witness) = &finding.verdict {
            check.anomaly = &witness.anomaly;
            check.headline = &witness.headline;
            check.story = &witness.story;
            check.operations = witness.entries.iter().map(|index| index + 1).collect();
            check.at = violated_at(record, witness);
            let entries = witness.entries.iter().filter_map(|index| record.history.entries.get(*index));
            check.objects = entries.flat_map(|entry| objects(&entry.operation)).collect();
        }
        check
    };
    run.findings.iter().map(check).collect()
}

fn objects(operation: &Operation) -> Vec<String> {
    let keys = match &operation.call {
        Call::Txn(steps) => steps
            .iter()
            .map(|(MicroOp::Append(key, _) | MicroOp::Write(key, _) | MicroOp::Read(key, _))| *key)
            .collect(),
        _ => Vec::from_iter(operation.key),
    };
    keys.iter().map(|key| format!("x{key}")).collect()
}

/// Whether an operation succeeded without a result. Only for a call that fetches a value is nil a result.
fn is_acknowledgement(entry: &Entry) -> bool {
    let fetches = matches!(entry.operation.call, Call::Read | Call::Dequeue | Call::Pop);
    !fetches && matches!(entry.outcome, Outcome::Ok(Answer::Value(Value::Nil)))
}

fn operations(run: &Run<'_>, recording: &Recording) -> Operations {
    let in_witness: Vec<usize> =
        run.witnesses().flat_map(|(_, witness)| witness.entries.iter().copied()).collect();
    let (mut all, methods) = (Operations::default(), &run.record.methods);
    for (index, entry) in run.record.history.entries.iter().enumerate() {
        let is_recorded = entry.invoked <= recording.until && entry.completed >= recording.from;
        if !is_recorded && !in_witness.contains(&index) {
            continue;
        }
        let (end, answer) = outcome_words(entry);
        all.place.push(index + 1);
        all.process.push(entry.process);
        all.asked.push(methods.describe(&entry.operation));
        all.answer.push(if is_acknowledgement(entry) { String::new() } else { answer });
        all.end.push(end);
        all.from.push(entry.invoked.0);
        let ended = entry.completed != Time::NEVER;
        all.took.push(ended.then(|| entry.completed.since(entry.invoked).0));
        all.by.push(entry.answered_by.map_or(0, code));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::Document;

    #[test]
    fn typescript_is_current() {
        typescript::Module::default().with::<Document>().check("document.ts");
    }
}
