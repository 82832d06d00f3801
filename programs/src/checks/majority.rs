//! What clients may expect of a program that works by majorities. These checks see only replies and faults.

use std::collections::{BTreeMap, BTreeSet};

use checks::properties::custom::{Check, Finished};
use checks::verdict::{self, DetailedVerdict};
use serde::{Deserialize, Serialize};
use sim_core::records::Record;
use sim_core::types::number::counted;
use sim_core::{Call, Describe, Entry, Peer, SimDuration, Time, Value};

use super::answered::nodes;
use super::links::{Period, listed, periods};
use crate::workload::LEADER;

/// A node may learn of its election this long after the last vote could reach it.
const VOTE_DELAY_MAX: SimDuration = SimDuration::secs(1);

/// Only a majority of a program's nodes decides. No two nodes answer `leader` with the same term, and a node that
/// partitions keep from a majority wins no term and acknowledges no write.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct MajorityDecides {}

/// A majority of a program's nodes that is running and connected serves each kind of request. If its nodes answer
/// `leader`, they also settle on one leader, and keep it.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct MajorityServes {
    /// Time that the majority may take, after the last fault has begun or ended, and between two successes.
    /// Default: 10s.
    #[serde(default = "ten_seconds")]
    pub within: SimDuration,
}

fn ten_seconds() -> SimDuration {
    SimDuration::secs(10)
}

/// Returns whether a run's checks let all nodes but one refuse their clients, so that an error reply is no sign of a bug.
#[must_use]
pub fn expects_refusals<'a>(mut checks: impl Iterator<Item = &'a str>) -> bool {
    checks.any(|name| name == "majority serves")
}

/// A request, with the node that got it.
#[derive(Clone, Copy)]
struct Request<'r> {
    index: usize,
    entry: &'r Entry,
    kind: &'r str,
    node: Peer,
}

impl Request<'_> {
    /// Returns the term that the node says it leads.
    fn term(&self) -> Option<i64> {
        match self.entry.value() {
            Some(Value::Int(term)) if self.kind == LEADER => Some(*term),
            _ => None,
        }
    }

    fn has_written(&self) -> bool {
        match self.entry.operation.call {
            Call::Write(_) => self.entry.is_ok(),
            Call::Cas { .. } => self.entry.value() == Some(&Value::Bool(true)),
            _ => false,
        }
    }
}

fn requests(record: &Record) -> Vec<Request<'_>> {
    let nodes = nodes(record);
    let mut requests = Vec::new();
    for (index, entry) in record.history.entries.iter().enumerate() {
        let call = &entry.operation.call;
        let kind = record.methods.name_of(call).unwrap_or(call.name());
        if let Some(node) = nodes.get(&entry.process).copied().flatten().or(entry.answered_by) {
            requests.push(Request { index, entry, kind, node });
        }
    }
    requests
}

fn seconds(time: Time) -> String {
    format!("{:.3} s", time.as_secs_f64())
}

impl Check for MajorityDecides {
    const NAME: &'static str = "MajorityDecides";
    const SUMMARY: &'static str =
        "a program has one leader in a term, and a minority of its nodes elects none and commits no write";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let record = run.record;
        let (requests, periods) = (requests(record), periods(record));
        let mut first_claims: BTreeMap<i64, Request<'_>> = BTreeMap::new();
        let mut last_replies: BTreeMap<Peer, Time> = BTreeMap::new();
        let mut writes = 0;
        for request in requests.iter().filter(|request| request.entry.completed != Time::NEVER) {
            let (name, at) = (record.name_of(request.node), seconds(request.entry.completed));
            let last_reply = last_replies.insert(request.node, request.entry.invoked).unwrap_or(Time::ZERO);
            let (since, what) = if request.has_written() {
                writes += 1;
                (
                    request.entry.invoked,
                    format!("acknowledges {}", record.methods.describe(&request.entry.operation)),
                )
            } else if let Some(term) = request.term() {
                let first = first_claims.entry(term).or_insert(*request);
                if first.node != request.node {
                    let other = record.name_of(first.node);
                    let headline =
                        format!("at {at}, {name} answers as the leader of term {term}, as {other} has done");
                    return verdict::fail("election safety", headline, vec![first.index, request.index]);
                }
                if first.index != request.index {
                    continue;
                }
                (
                    Time(last_reply.0.saturating_sub(VOTE_DELAY_MAX.0)),
                    format!("has become the leader of term {term}"),
                )
            } else {
                continue;
            };
            if let Some(side) = minority(&periods, request.node, since, request.entry.completed) {
                let company = if side.is_empty() {
                    "no other node".into()
                } else {
                    format!("only {}", listed(record, &side))
                };
                let headline = format!("at {at}, {name} {what}, although it could reach {company}");
                return verdict::fail("majority rule", headline, vec![request.index]);
            }
        }
        match (first_claims.len() as u64, writes) {
            (0, 0) => verdict::unknown(
                "nothing to check: no node has answered as a leader, or acknowledged a write",
            ),
            (0, _) => verdict::pass(format!("{}, none from a minority", counted(writes, "write"))),
            (terms, _) => {
                verdict::pass(format!("{} with one leader, none in a minority", counted(terms, "term")))
            }
        }
    }
}

/// Returns the other nodes that `node` could reach between two times, unless they make a majority with it.
fn minority(periods: &[Period], node: Peer, from: Time, until: Time) -> Option<Vec<Peer>> {
    let mut during = periods.iter().filter(|period| period.from <= until && from <= period.until).peekable();
    let first = *during.peek()?;
    let mut reached = vec![node];
    // What a node has heard in one period, it can pass on in the next.
    for period in during {
        let known: BTreeSet<Peer> = reached.iter().flat_map(|member| period.side_of(*member)).collect();
        reached = Vec::from_iter(known);
    }
    if first.is_majority(&reached) {
        return None;
    }
    Some(reached.into_iter().filter(|other| *other != node).collect())
}

impl Check for MajorityServes {
    const NAME: &'static str = "MajorityServes";
    const SUMMARY: &'static str =
        "a running and connected majority of a program's nodes serves requests in time, under one leader";
    const SAFETY: bool = false;

    fn validate(&self) -> Result<(), String> {
        if self.within == SimDuration::ZERO { Err("`within` must be above 0".into()) } else { Ok(()) }
    }

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let record = run.record;
        let requests = requests(record);
        let mut judged = 0;
        let mut periods = periods(record);
        periods.iter_mut().for_each(|period| period.until = period.until.min(run.phases.stop_at));
        for period in periods.iter().filter(|period| period.from + self.within <= period.until) {
            let Some(majority) = period.calm_majority() else { continue };
            let is_inside = |request: &&Request<'_>| {
                majority.contains(&request.node)
                    && (period.from..period.until).contains(&request.entry.invoked)
            };
            let inside: Vec<Request<'_>> = requests.iter().filter(is_inside).copied().collect();
            let calm = Calm { record, period, majority: &majority, within: self.within };
            let kinds: BTreeSet<&str> = inside.iter().map(|request| request.kind).collect();
            let of_kind = |kind: &str| Vec::from_iter(inside.iter().filter(|own| own.kind == kind).copied());
            let stall = kinds.iter().find_map(|kind| calm.stall(&of_kind(kind)));
            if let Some(failure) = stall.or_else(|| calm.unrest(&inside)) {
                return failure;
            }
            judged += u64::from(inside.iter().any(|request| request.entry.is_ok()));
        }
        if judged == 0 {
            let within = self.within;
            return verdict::unknown(format!(
                "nothing to check: no majority had requests and no fault for {within}"
            ));
        }
        verdict::pass(format!("served in {} of at least {}", counted(judged, "calm period"), self.within))
    }
}

/// A period in which a majority must make progress.
struct Calm<'a> {
    record: &'a Record,
    period: &'a Period,
    majority: &'a [Peer],
    within: SimDuration,
}

impl Calm<'_> {
    /// Looks for a long time without a success among requests of one kind. Each node must have had its chance.
    fn stall(&self, requests: &[Request<'_>]) -> Option<DetailedVerdict> {
        let successes = requests.iter().filter(|request| request.entry.is_ok());
        let mut times: Vec<Time> = successes.map(|request| request.entry.completed).collect();
        times.extend([self.period.from, self.period.until]);
        times.sort_unstable();
        times.windows(2).filter(|gap| gap[0] + self.within <= gap[1]).find_map(|gap| {
            let second_half = gap[0] + self.within.times(0.5)..gap[0] + self.within;
            let late = Vec::from_iter(requests.iter().filter(|own| second_half.contains(&own.entry.invoked)));
            if !self.majority.iter().all(|node| late.iter().any(|request| request.node == *node)) {
                return None;
            }
            let first = late.first()?;
            let (anomaly, what) = match first.kind {
                LEADER => ("no leader", "no node answered as the leader".into()),
                kind => ("no progress", format!("no {kind} succeeded")),
            };
            let headline = format!(
                "from {} to {}, {what}, although {} were running and connected",
                seconds(gap[0]),
                seconds(gap[1]),
                listed(self.record, self.majority)
            );
            Some(verdict::fail(anomaly, headline, vec![first.index]))
        })
    }

    /// Looks for a leader other than the last one that was elected in time.
    fn unrest(&self, requests: &[Request<'_>]) -> Option<DetailedVerdict> {
        let deadline = self.period.from + self.within;
        let in_time = requests.iter().filter(|request| request.entry.invoked < deadline);
        let (term, leader) = in_time.filter_map(|request| Some((request.term()?, request.node))).max()?;
        let late = requests.iter().filter(|request| request.entry.invoked >= deadline);
        let (other_term, other) = late
            .filter(|request| request.entry.completed < self.period.until)
            .find_map(|request| Some((request.term().filter(|own| *own != term)?, request)))?;
        let at = seconds(other.entry.completed);
        let (name, leader) = (self.record.name_of(other.node), self.record.name_of(leader));
        let since = format!("they have been running and connected since {}", seconds(self.period.from));
        let (anomaly, what) = if other_term < term {
            ("stale leader", format!("still leads term {other_term}, although {leader} leads term {term}"))
        } else {
            ("needless election", format!("leads term {other_term}, although {leader} had won term {term}"))
        };
        Some(verdict::fail(anomaly, format!("at {at}, {name} {what} and {since}"), vec![other.index]))
    }
}
