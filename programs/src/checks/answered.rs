//! Whether the nodes answer. No consistency model demands it, so a mute node would pass every other check.

use std::collections::BTreeMap;

use checks::properties::custom::{Check, Finished};
use checks::verdict::{self, DetailedVerdict};
use serde::{Deserialize, Serialize};
use sim_core::faults::FaultKind;
use sim_core::records::{Injection, Record};
use sim_core::types::number::counted;
use sim_core::{Call, Describe, Entry, Operation, Outcome, Peer, Reason, SimDuration, Time};

use super::final_reads::{RECOVERY, final_from};
use crate::signs::{CLIENT, SET_UP};
use crate::workload::kafka;

/// A node is mute if it has left all requests unanswered that it got in this time: Maelstrom's timeout.
const MUTE_AFTER: SimDuration = SimDuration::secs(5);
/// The minimum number of errors in a row that fail a node. Contention alone can cause fewer.
const ERRORS_MIN: usize = 5;
/// Clients that wait longer for the setup lose a part of their test, and those of `lin-kv` give up.
const START_MAX: SimDuration = SimDuration::secs(1);

/// Every kind of request succeeds at least once, as Jepsen's `stats` requires. If not, the verdict is unknown. A
/// `Program` fails if, without a fault, it misses an `echo` or a final read, or a node stays mute.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Answered {}

/// A request that no fault has disturbed.
#[derive(Clone, Copy)]
pub(super) struct Asked<'r> {
    pub(super) index: usize,
    pub(super) entry: &'r Entry,
    pub(super) kind: &'r str,
}

impl Asked<'_> {
    pub(super) fn is_unanswered(&self) -> bool {
        self.entry.outcome == Outcome::Unknown(Reason::Timeout)
    }
}

impl Check for Answered {
    const NAME: &'static str = "Answered";
    const SUMMARY: &'static str =
        "every kind of request succeeds at least once, and no program's node is mute";
    const SAFETY: bool = false;

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let from = final_from(run.record, RECOVERY);
        if let Some(failed) =
            undisturbed(run.record).iter().find_map(|(node, all)| judge_node(run.record, *node, all, from))
        {
            return failed;
        }
        let (names, entries) = (&run.record.methods, &run.record.history.entries);
        let mut kinds: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
        for entry in entries {
            let call = &entry.operation.call;
            let (ok, all) = kinds.entry(names.name_of(call).unwrap_or(call.name())).or_default();
            (*ok, *all) = (*ok + u64::from(entry.is_ok()), *all + 1);
        }
        // A client's own crash never succeeds.
        kinds.remove(kafka::Method::NAMES[kafka::Method::Crash as usize].0);
        let counts: Vec<String> =
            kinds.iter().map(|(kind, (ok, all))| format!("{kind} {ok} of {all}")).collect();
        match kinds.iter().find(|(_, (ok, _))| *ok == 0) {
            Some((kind, _)) => {
                verdict::unknown(format!("no {kind} succeeded: {}", first_failure(run.record, kind)))
            }
            None if kinds.is_empty() => verdict::unknown("there was no request"),
            None => verdict::pass(counts.join(", ")),
        }
    }
}

/// Says what became of the first request of a kind.
fn first_failure(record: &Record, kind: &str) -> String {
    let names = &record.methods;
    let is_of_kind = |call: &Call| names.name_of(call).unwrap_or(call.name()) == kind;
    let Some(entry) = record.history.entries.iter().find(|entry| is_of_kind(&entry.operation.call)) else {
        return String::new();
    };
    let fate = entry.answered_by.map_or_else(
        || match entry.outcome {
            Outcome::Failed(Reason::Rejected | Reason::Unreachable) => "was rejected".into(),
            _ => "got an error, or no reply in time".into(),
        },
        |node| format!("got an error or no result from {}", record.name_of(node)),
    );
    let (request, at) = (names.describe(&entry.operation), entry.invoked.as_secs_f64());
    format!("the first, {request} at {at:.3} s, {fate}; `replay` shows the program's log")
}

fn judge_node(record: &Record, node: Peer, all: &[Asked<'_>], final_from: Time) -> Option<DetailedVerdict> {
    let fail = |first: &Asked<'_>, what: String| {
        let (request, at) =
            (record.methods.describe(&first.entry.operation), first.entry.invoked.as_secs_f64());
        let headline = format!("{} {what}; the first is {request} at {at:.3} s", record.name_of(node));
        Some(verdict::fail("no answer", headline, vec![first.index]))
    };
    // Maelstrom's `workload/echo.clj` counts every request without its echo as an error.
    let missed: Vec<_> = all.iter().filter(|asked| asked.kind == "echo" && !asked.entry.is_ok()).collect();
    if let Some(first) = missed.first() {
        return fail(
            first,
            format!("has not echoed {} of {}", missed.len(), counted(all.len() as u64, "request")),
        );
    }
    let mut by_kind: BTreeMap<&str, Vec<Asked<'_>>> = BTreeMap::new();
    all.iter().for_each(|asked| by_kind.entry(asked.kind).or_default().push(*asked));
    let is_final = |asked: &Asked<'_>| {
        asked.entry.invoked >= final_from
            && asked.entry.operation.key.is_none()
            && asked.entry.operation.call.is_read_only()
    };
    for requests in [all].into_iter().chain(by_kind.values().map(Vec::as_slice)) {
        let mute =
            &requests[requests.iter().rposition(|asked| !asked.is_unanswered()).map_or(0, |last| last + 1)..];
        if let Some((first, last)) = mute.first().zip(mute.last())
            && (is_final(last) && requests.iter().filter(|asked| is_final(asked)).all(Asked::is_unanswered)
                || last.entry.invoked.since(first.entry.invoked) >= MUTE_AFTER)
        {
            return fail(
                first,
                format!(
                    "is mute: it gave no reply in time to {} in a row",
                    counted(mute.len() as u64, "request")
                ),
            );
        }
    }
    by_kind.iter().find_map(|(kind, requests)| {
        let failed =
            &requests[requests.iter().rposition(|asked| asked.entry.is_ok()).map_or(0, |last| last + 1)..];
        let (first, last) = failed.first().zip(failed.last())?;
        // A store may send its clients to a leader, and abort their transactions.
        let Operation { key, call } = &first.entry.operation;
        let may_refuse = matches!(call, Call::Txn(_)) || key.is_some() && kafka::Method::of(call).is_none();
        let is_lasting =
            failed.len() >= ERRORS_MIN && last.entry.invoked.since(first.entry.invoked) >= MUTE_AFTER;
        let has_read = |entry: &Entry| {
            entry.answered_by == Some(node) && entry.is_ok() && entry.operation.call == Call::Read
        };
        (!may_refuse && (is_lasting || is_final(last) && !record.history.entries.iter().any(has_read)))
            .then_some(())?;
        fail(
            first,
            format!(
                "has served none of its last {} of the kind {kind}",
                counted(failed.len() as u64, "request")
            ),
        )
    })
}

/// Returns each node's requests that have ended, except failures within the setup, a fault or the recovery from one.
pub(super) fn undisturbed(record: &Record) -> BTreeMap<Peer, Vec<Asked<'_>>> {
    let mut requests: BTreeMap<Peer, Vec<Asked<'_>>> = BTreeMap::new();
    let faults: Vec<&Injection> = record.effective_faults().collect();
    let is_lossy = record.network.lost > 0 && faults.iter().all(|fault| fault.fault != FaultKind::Loss);
    let (Some(set_up), false) = (set_up_at(record), is_lossy) else { return requests };
    let nodes = nodes(record);
    for (index, entry) in record.history.entries.iter().enumerate() {
        let call = &entry.operation.call;
        let kind = record.methods.name_of(call).unwrap_or(call.name());
        let disturbs = |fault: &&Injection| {
            let is_between_nodes =
                fault.fault == FaultKind::Partition && fault.targets.iter().all(|peer| !peer.is_client());
            let end = fault.end().unwrap_or(record.healed.unwrap_or(record.ended));
            !(kind == "echo" && is_between_nodes)
                && fault.at <= entry.invoked + MUTE_AFTER
                && entry.invoked < end + RECOVERY
        };
        // A kafka client does these by itself.
        let is_own =
            matches!(kafka::Method::of(call), Some((kafka::Method::Crash | kafka::Method::Rewind, _)));
        let is_open =
            matches!(entry.outcome, Outcome::Unknown(Reason::EndOfRun) | Outcome::Failed(Reason::EndOfRun));
        let is_excused =
            is_open || entry.invoked + START_MAX.times(0.5) < set_up || faults.iter().any(disturbs);
        if let Some(Some(node)) = nodes.get(&entry.process)
            && !is_own
            && (entry.is_ok() || !is_excused)
        {
            requests.entry(*node).or_default().push(Asked { index, entry, kind });
        }
    }
    requests
}

/// Returns the node of each client process, or `None` for one that has used several.
pub(super) fn nodes(record: &Record) -> BTreeMap<u32, Option<Peer>> {
    let mut nodes = BTreeMap::new();
    for measure in record.measures.get(CLIENT).into_iter().flatten() {
        nodes.entry(measure.value as u32).or_insert(Some(measure.node)).take_if(|node| *node != measure.node);
    }
    nodes
}

/// Returns the node that an operation went to.
#[must_use]
pub fn node_of(record: &Record, entry: &Entry) -> Option<Peer> {
    *nodes(record).get(&entry.process)?
}

/// Returns the time from which the nodes took requests, if they are those of a `Program`.
pub(super) fn set_up_at(record: &Record) -> Option<Time> {
    record.measures.get(SET_UP)?.iter().map(|measure| measure.at).max()
}

/// Returns how long the setup took, if the first clients had to wait for it.
#[must_use]
pub fn slow_start(record: &Record) -> Option<SimDuration> {
    let (set_up, first) = (set_up_at(record)?, record.history.entries.first()?.invoked);
    (first + START_MAX < set_up).then(|| set_up.since(Time::ZERO))
}
