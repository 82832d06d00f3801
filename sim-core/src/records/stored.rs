//! Version 1 of a record's stored form, as in `record.json`.
//!
//! That version has no fields for some facts. It keeps them as measures with reserved names, as a suffix of an
//! injection's `detail`, and in the `property` of the violation. No code that computes knows these encodings.

use std::borrow::Cow;
use std::collections::BTreeMap;

use indexmap::IndexMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::audit::{Fact, KINDS, Subject};
use super::history::History;
use super::terminology::{EpochName, RoleClass};
use super::{
    Abort, ConvergedInterval, DeadlockReport, FaultParameters, Injection as LivingInjection, Limit, MarkSpan,
    Measure, NodeInfo, PartitionGroups, ProcessChange, Record, StatusChange, TraceSpan, Violation,
};
use crate::env::fingerprint::Fingerprint;
use crate::env::network::counts::NetworkCounts;
use crate::faults::FaultKind;
use crate::types::peer::Peer;
use crate::types::time::Time;

/// The first node of each group, with the length of the group's name.
pub(crate) const GROUPS: &str = "node_group_starts";
pub(crate) const COST: &str = "cost_billionths";
const MANAGED: &str = "managed_nodes";
/// Three values for each fact.
pub(crate) const AUDIT: &str = "audit_trail";
const EPOCH_NAME: &str = "squall: epoch name";
// The rest of each name is a role, a method, or the lines of a report.
const CLASS_OF: &str = "squall: class of ";
const METHOD: &str = "squall: method ";
const DEADLOCK: &str = "squall: deadlock\n";
/// The method number of `Call::Insert`.
const INSERT: u32 = u32::MAX / 2;
/// The start of the `property` of a panic, before its file and line.
const PANIC: &str = "panic at ";
const POLICY: &str = "error of a custom policy";
const ESCAPE: &str = "escape from the simulation";
/// The name under which earlier releases stored the fault `Buggify`.
const FORMER_BUGGIFY: &str = "Unusual";
/// The start of the suffix that `Injection::description` writes.
const NO_EFFECT: &str = "(no effect: ";

#[derive(Serialize, Deserialize)]
#[serde(rename = "Record")]
struct StoredRecord<'a> {
    scenario: Cow<'a, str>,
    scenario_hash: Cow<'a, str>,
    seed: u64,
    fingerprint: Fingerprint,
    events: u64,
    ended: Time,
    healed: Option<Time>,
    #[serde(default)]
    node_count: u32,
    nodes: Cow<'a, [NodeInfo]>,
    clients: Cow<'a, [String]>,
    history: Cow<'a, History>,
    marks: Cow<'a, IndexMap<String, u64>>,
    statuses: Cow<'a, [StatusChange]>,
    lives: Cow<'a, [ProcessChange]>,
    faults: Vec<Injection>,
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    parted: Cow<'a, [PartitionGroups]>,
    network: NetworkCounts,
    measures: IndexMap<Cow<'a, str>, Cow<'a, [Measure]>>,
    #[serde(default)]
    agreed: Cow<'a, [ConvergedInterval]>,
    #[serde(default)]
    spans: Cow<'a, [TraceSpan]>,
    violation: Cow<'a, Option<Violation>>,
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    mark_spans: Cow<'a, [MarkSpan]>,
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    given_up: Cow<'a, [(u64, Time)]>,
    /// By the `line` of the injections.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    fault_parameters: BTreeMap<usize, Cow<'a, FaultParameters>>,
}

/// One injection of a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Injection {
    /// Time at which the fault began.
    pub at: Time,
    /// Time at which the fault ended. `None` if it lasted until the end of the run or has no duration.
    pub until: Option<Time>,
    /// The fault's name, such as `Crash` or `Partition`.
    pub fault: String,
    /// The affected nodes and clients.
    pub targets: Vec<Peer>,
    /// Human-readable details, such as `n0 n1 | n2 n3 n4` for a partition.
    pub detail: String,
    /// Index of the entry in the fault plan (the configured list of faults) that caused this injection.
    pub line: usize,
}

impl Serialize for Record {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let own = self.measures.iter().map(|(name, series)| (Cow::from(name), Cow::from(series)));
        let reserved = reserved_measures(self).into_iter().map(|(name, series)| (name.into(), series.into()));
        let parameters =
            self.faults.iter().filter_map(|fault| Some((fault.line, fault.parameters.as_ref()?)));
        let stored = StoredRecord {
            scenario: Cow::Borrowed(&self.scenario),
            scenario_hash: Cow::Borrowed(&self.scenario_hash),
            seed: self.seed,
            fingerprint: self.fingerprint,
            events: self.events,
            ended: self.ended,
            healed: self.healed,
            node_count: self.node_count,
            nodes: Cow::Borrowed(&self.nodes),
            clients: Cow::Borrowed(&self.clients),
            history: Cow::Borrowed(&self.history),
            marks: Cow::Borrowed(&self.marks),
            statuses: Cow::Borrowed(&self.statuses),
            lives: Cow::Borrowed(&self.lives),
            parted: Cow::Borrowed(&self.parted),
            network: self.network,
            agreed: Cow::Borrowed(&self.agreed),
            spans: Cow::Borrowed(&self.spans),
            violation: Cow::Borrowed(&self.violation),
            faults: self.faults.iter().map(Injection::from).collect(),
            measures: own.chain(reserved).collect(),
            mark_spans: Cow::Borrowed(&self.mark_spans),
            given_up: Cow::Borrowed(&self.given_up),
            fault_parameters: parameters.map(|(line, own)| (line, Cow::Borrowed(own))).collect(),
        };
        stored.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Record {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Record, D::Error> {
        let stored = StoredRecord::deserialize(deserializer)?;
        let injection = |fault: &Injection| LivingInjection {
            parameters: stored.fault_parameters.get(&fault.line).cloned().map(Cow::into_owned),
            ..fault.into()
        };
        Ok(decode(Record {
            scenario: stored.scenario.into_owned(),
            scenario_hash: stored.scenario_hash.into_owned(),
            seed: stored.seed,
            fingerprint: stored.fingerprint,
            events: stored.events,
            ended: stored.ended,
            healed: stored.healed,
            node_count: stored.node_count,
            nodes: stored.nodes.into_owned(),
            clients: stored.clients.into_owned(),
            history: stored.history.into_owned(),
            marks: stored.marks.into_owned(),
            statuses: stored.statuses.into_owned(),
            lives: stored.lives.into_owned(),
            parted: stored.parted.into_owned(),
            network: stored.network,
            agreed: stored.agreed.into_owned(),
            spans: stored.spans.into_owned(),
            violation: stored.violation.into_owned(),
            faults: stored.faults.iter().map(injection).collect(),
            mark_spans: stored.mark_spans.into_owned(),
            given_up: stored.given_up.into_owned(),
            measures: stored
                .measures
                .into_iter()
                .map(|(name, series)| (name.into(), series.into()))
                .collect(),
            ..Record::default()
        }))
    }
}

impl From<&LivingInjection> for Injection {
    fn from(injection: &LivingInjection) -> Injection {
        let LivingInjection { at, until, ref fault, ref targets, line, .. } = *injection;
        let (fault, detail) = (fault.to_string(), injection.description().into_owned());
        Injection { at, until, fault, targets: targets.clone(), detail, line }
    }
}

impl From<&Injection> for LivingInjection {
    fn from(stored: &Injection) -> LivingInjection {
        let Injection { at, until, ref fault, ref targets, ref detail, line } = *stored;
        let (detail, no_effect) = split_detail(detail);
        let (detail, no_effect) = (detail.into(), no_effect.map(String::from));
        LivingInjection {
            at,
            until,
            fault: FaultKind::named(if fault == FORMER_BUGGIFY { "Buggify" } else { fault }),
            targets: targets.clone(),
            detail,
            no_effect,
            line,
            parameters: None,
        }
    }
}

/// Separates an injection's details from the reason why it had no effect.
pub(crate) fn split_detail(detail: &str) -> (&str, Option<&str>) {
    let split = detail.strip_suffix(')').and_then(|text| text.split_once(NO_EFFECT));
    split
        .map_or((detail, None), |(detail, reason)| (detail.strip_suffix(' ').unwrap_or(detail), Some(reason)))
}

pub(crate) fn billionths(cost: f64) -> i64 {
    (cost * 1e9 + 0.5) as i64
}

pub(super) fn property_of(abort: &Abort) -> String {
    match abort {
        Abort::Limit(limit) => limit.name().into(),
        Abort::Policy => POLICY.into(),
        Abort::Escape => ESCAPE.into(),
        Abort::Panic(line) => format!("{PANIC}{line}"),
    }
}

pub(crate) fn abort_of(violation: &Violation) -> Option<Abort> {
    if violation.property == POLICY {
        return Some(Abort::Policy);
    }
    if violation.property == ESCAPE {
        return Some(Abort::Escape);
    }
    let limit = Limit::ALL.into_iter().find(|limit| limit.name() == violation.property);
    limit.map(Abort::Limit).or_else(|| Some(Abort::Panic(violation.property.strip_prefix(PANIC)?.into())))
}

pub(crate) fn fact_values(fact: Fact) -> [i64; 3] {
    [fact.subject.0 << 8 | fact.kind as u64, fact.request, fact.detail].map(u64::cast_signed)
}

/// Encodes the facts for which version 1 has no fields.
pub(crate) fn reserved_measures(record: &Record) -> IndexMap<String, Vec<Measure>> {
    let mut all: IndexMap<String, Vec<Measure>> = IndexMap::new();
    if record.group_starts.is_some() {
        all.insert(GROUPS.into(), Vec::new());
    }
    if let Some(DeadlockReport { headline, story }) = &record.deadlock {
        all.insert(format!("{DEADLOCK}{headline}\n{}", story.join("\n")), Vec::new());
    }
    let mut add = |name: &str, at, node, value| match all.get_mut(name) {
        Some(series) => series.push(Measure { at, node, value }),
        None => _ = all.insert(name.into(), vec![Measure { at, node, value }]),
    };
    for &(first, length) in record.group_starts.iter().flatten() {
        add(GROUPS, Time::ZERO, first, length as i64);
    }
    if record.managed_nodes > 0 {
        add(MANAGED, Time::ZERO, Peer::ENGINE, record.managed_nodes.into());
    }
    for recorded in &record.audit_trail {
        fact_values(recorded.fact)
            .into_iter()
            .for_each(|value| add(AUDIT, recorded.at, recorded.node, value));
    }
    if let Some(cost) = record.cost {
        add(COST, record.ended, Peer::ENGINE, billionths(cost));
    }
    let mut declare = |name: &str, value| add(name, Time::ZERO, Peer::node(0), value);
    for (role, class) in &record.role_classes {
        declare(&format!("{CLASS_OF}{role}"), *class as i64);
    }
    if let Some(name) = record.epoch_name {
        declare(EPOCH_NAME, name as i64);
    }
    let numbered = record.methods.numbered.iter().map(|(number, name)| (*number, name));
    for (number, name) in numbered.chain(record.methods.insert.iter().map(|name| (INSERT, name))) {
        declare(&format!("{METHOD}{name}"), number.into());
    }
    all
}

/// Moves the encoded facts of a record into their fields.
pub(crate) fn decode(mut record: Record) -> Record {
    let mut measures = std::mem::take(&mut record.measures);
    measures.retain(|name, series| !decode_measure(&mut record, name, series));
    record.methods.numbered.sort();
    Record { measures, abort: record.violation.as_ref().and_then(abort_of), ..record }
}

/// Returns false if the name is not reserved.
fn decode_measure(record: &mut Record, name: &str, series: &[Measure]) -> bool {
    let value = series.last().map(|measure| measure.value);
    if let Some(role) = name.strip_prefix(CLASS_OF) {
        let class = RoleClass::ALL.into_iter().find(|class| Some(*class as i64) == value);
        record.role_classes.extend(class.map(|class| (role.into(), class)));
    } else if let Some(method) = name.strip_prefix(METHOD) {
        for number in series.iter().filter_map(|measure| u32::try_from(measure.value).ok()) {
            match number {
                INSERT => record.methods.insert = Some(method.into()),
                _ => record.methods.numbered.push((number, method.into())),
            }
        }
    } else if let Some(report) = name.strip_prefix(DEADLOCK) {
        let mut lines = report.lines().map(String::from);
        record.deadlock =
            Some(DeadlockReport { headline: lines.next().unwrap_or_default(), story: lines.collect() });
    } else {
        match name {
            GROUPS => record.group_starts = Some(group_starts(series)),
            MANAGED => record.managed_nodes = value.unwrap_or(0) as u32,
            COST => record.cost = value.map(|value| value as f64 / 1e9),
            EPOCH_NAME => {
                record.epoch_name = EpochName::ALL.into_iter().find(|name| Some(*name as i64) == value)
            }
            AUDIT => series.as_chunks::<3>().0.iter().for_each(|values| decode_fact(record, values)),
            _ => return false,
        }
    }
    true
}

pub(crate) fn group_starts(series: &[Measure]) -> Vec<(Peer, usize)> {
    series.iter().map(|start| (start.node, start.value as usize)).collect()
}

fn decode_fact(record: &mut Record, values: &[Measure]) {
    let [head, request, detail] = [0, 1, 2].map(|index| values[index].value.cast_unsigned());
    if let Some(&kind) = KINDS.get(usize::from(head as u8)) {
        record.add_fact(Fact::new(kind, Subject(head >> 8), request, detail), values[0].at, values[0].node);
    }
}

#[cfg(test)]
pub(super) fn round_trip(record: &Record) -> Record {
    ron::from_str(&ron::to_string(record).expect("a record has a text")).expect("the text is a record")
}

#[cfg(test)]
mod tests {
    use super::round_trip;
    use crate::faults::FaultKind;
    use crate::records::audit::{Fact, FactKind, Subject};
    use crate::records::{Abort, DeadlockReport, Injection, Limit, Record};
    use crate::types::peer::Peer;
    use crate::types::time::Time;

    #[test]
    fn a_fault_with_a_former_name_reads_as_the_current_one() {
        let mut record = Record::default();
        record.faults.push(Injection::new(FaultKind::Other("Unusual".into()), Time(1), None, Vec::new()));
        assert_eq!(round_trip(&record).faults[0].fault.name(), "Buggify");
    }

    #[test]
    fn every_encoded_fact_survives_storage_under_its_released_name() {
        let panic = (Abort::Panic("src/lib.rs:7".into()), "panic at src/lib.rs:7");
        for (abort, property) in [(Abort::Limit(Limit::Memory), "limit of memory"), panic] {
            let deadlock = DeadlockReport { headline: "a waits for b".into(), story: vec!["b waits".into()] };
            let mut record = Record { managed_nodes: 2, deadlock: Some(deadlock), ..Record::default() };
            record.set_groups(&["db".into(), "db".into(), "api".into()]);
            record.set_cost(1.25);
            record.add_fact(Fact::new(FactKind::Kept, Subject::named("db"), 3, 4), Time(5), Peer::node(1));
            assert_eq!(record.set_abort(abort, Time(6), Peer::node(0), "detail".into()).property, property);
            record.faults.push(Injection::new(FaultKind::Errors, Time(1), None, Vec::new()));
            record.faults[0].mark_no_effect("a share of 0");
            assert_eq!(round_trip(&record), record);

            let text = ron::to_string(&record).expect("a text");
            let names = ["node_group_starts", "managed_nodes", "audit_trail", "cost_billionths"];
            let others = [r"squall: deadlock\na waits for b\nb waits", " (no effect: a share of 0)"];
            for name in names.into_iter().chain(others) {
                assert!(text.contains(&format!("\"{name}\"")), "{name} is not in {text}");
            }
        }
    }
}
