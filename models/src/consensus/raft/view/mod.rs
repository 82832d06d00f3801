//! Text and JSON views of a Raft server's state, and accessors for tests and invariants.

pub(crate) mod disk;
mod facts;
mod members;

use std::fmt::Write as _;

use serde_json::{Value, json};
use sim_core::observers::recording::StateSnapshot;
use sim_core::{LogEntry, Peer};

use super::log::Log;
use super::log::entry::{Index, Payload, Term};
use super::membership::Membership;
use super::node::{RaftNode, Role};
use super::progress::{Progress, Replication};
use crate::interface::{ObservedAt, StateView};

/// Number of trailing log entries shown in the text view.
const ENTRIES_SHOWN: u64 = 8;
/// Number of trailing log entries shown in a state snapshot.
const ENTRIES_PER_STEP: u64 = 6;

impl Role {
    /// Returns the role's name as used in views and traces.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Role::Follower => "follower",
            Role::PreCandidate => "pre-candidate",
            Role::Candidate => "candidate",
            Role::Leader => "leader",
        }
    }
}

impl RaftNode {
    /// Returns the server's current role.
    #[must_use]
    pub fn role(&self) -> Role {
        self.role
    }
    /// Returns the server's current term.
    #[must_use]
    pub fn term(&self) -> Term {
        self.term
    }
    /// Returns the candidate that this server voted for in the current term.
    #[must_use]
    pub fn vote(&self) -> Option<Peer> {
        self.vote
    }
    /// Returns the server's in-memory log.
    #[must_use]
    pub fn log(&self) -> &Log {
        &self.log
    }
    /// Returns the server's commit index.
    #[must_use]
    pub fn committed(&self) -> Index {
        self.commit
    }
    /// Returns the index of the last applied entry.
    #[must_use]
    pub fn applied(&self) -> Index {
        self.applied
    }
    /// Returns the latest membership in the server's log.
    #[must_use]
    pub fn configuration(&self) -> &Membership {
        self.membership()
    }

    /// Shows the server's state in each form that `out` asks for.
    pub(super) fn show(&self, out: &mut StateView<'_>) {
        self.glance(out);
        if out.wants_facts() {
            self.show_facts(out);
        }
        if let Some(moment) = out.moment() {
            out.text(|| self.view(moment));
            out.json(|| self.view_json(moment));
        }
    }

    /// Describes the server's role, log and membership as text. For a leader, also lists follower progress.
    #[must_use]
    pub fn view(&self, moment: &ObservedAt) -> String {
        let mut out = String::new();
        self.describe(&mut out, moment).expect("a string takes whatever is written");
        out
    }

    fn describe(&self, out: &mut String, moment: &ObservedAt) -> std::fmt::Result {
        let name = |peer: Option<Peer>| {
            peer.map_or_else(|| StateSnapshot::NOBODY.to_string(), |peer| peer.to_string())
        };
        write!(out, "{} {} in term {}", self.me, self.role.name(), self.term)?;
        writeln!(out, ", voted for {}, follows {}", name(self.vote), name(self.leader))?;
        let (base, last) = (self.log.base(), self.log.last());
        write!(out, "  log {}..{} (last {last})", base.index + 1, last.index)?;
        writeln!(out, ", committed {}, applied {}", self.commit, self.applied)?;
        if let Some((index, term)) = self.snapshot_position() {
            writeln!(out, "  snapshot up to {index}/{term}")?;
        }
        let from = (base.index + 1).max((last.index + 1).saturating_sub(ENTRIES_SHOWN));
        if from > base.index + 1 {
            writeln!(out, "    … {} before", from - base.index - 1)?;
        }
        for entry in (from..=last.index).filter_map(|index| self.log.get(index)) {
            let state = if entry.index <= self.commit { "committed" } else { "" };
            writeln!(out, "    {:<28} {state}", entry.to_string())?;
        }
        let since = self.memberships.last().map_or(0, |(index, _)| *index);
        let state = if since <= self.commit { "committed" } else { "not committed" };
        // A snapshot records its membership, but not the index at which that membership began.
        let or_before = if since > 0 && since == base.index { " or before" } else { "" };
        writeln!(out, "  configuration {} since {since}{or_before} ({state})", self.membership())?;
        if let Some((position, bytes)) = self.incoming_snapshot() {
            writeln!(out, "  receiving the snapshot up to {position}: {bytes} bytes so far")?;
        }
        writeln!(out, "  machine of {} keys, disk {} bytes", self.machine().keys(), self.storage.bytes())?;
        let Some(leading) = &self.leading else { return Ok(()) };
        for progress in &leading.progress {
            let mode = mode(progress);
            writeln!(out, "  {}: has {}, next {}, {mode}", progress.peer, progress.matched, progress.next)?;
        }
        if let Some(successor) = self.transferee() {
            writeln!(out, "  handing over to {successor}")?;
        }
        match self.lease(moment) {
            Some(lease) => writeln!(out, "  {lease}"),
            None => Ok(()),
        }
    }

    /// Fills in the state snapshot that is recorded after each step: role, term, vote, last log entries, membership,
    /// and the values of the keys that the snapshot asks for.
    pub fn glance(&self, snapshot: &mut StateSnapshot) {
        let name = |peer: Option<Peer>| {
            peer.map_or_else(|| StateSnapshot::NOBODY.to_string(), |peer| peer.to_string())
        };
        snapshot.part(("role", self.role.name(), self.term, self.vote, self.leader), |snapshot| {
            snapshot.put("role", self.role.name());
            snapshot.put("term", self.term);
            snapshot.headline("voted for", name(self.vote));
            snapshot.put("follows", name(self.leader));
        });
        snapshot.part(("committed", self.commit), |snapshot| snapshot.put("committed", self.commit));
        snapshot.set_compacted(self.log.base().index);
        let last = self.log.last().index;
        let from = (self.log.base().index + 1).max((last + 1).saturating_sub(ENTRIES_PER_STEP));
        let old: Vec<u64> = snapshot.entries().iter().copied().filter(|index| *index < from).collect();
        for entry in old.into_iter().chain(from..=last).filter_map(|index| self.log.get(index)) {
            let is_committed = entry.index <= self.commit;
            snapshot.part(("log", entry, is_committed), |snapshot| {
                let shown = LogEntry::new(entry.index, is_committed).term(entry.term);
                match &entry.payload {
                    Payload::Noop => snapshot.log_entry("log", shown, format_args!("t{} empty", entry.term)),
                    payload => snapshot.log_entry("log", shown, format_args!("t{} {payload}", entry.term)),
                }
            });
        }
        snapshot.agreement("membership", self.membership());
        let machine = self.machine();
        for index in 0..snapshot.keys().len() {
            let key = snapshot.keys()[index];
            match machine.get(key) {
                // Hashing a long value takes longer than formatting its start.
                long @ (sim_core::Value::Text(_) | sim_core::Value::List(_)) => snapshot.object(key, long),
                value => snapshot.part(("value", key, value), |snapshot| snapshot.object(key, value)),
            }
        }
    }

    /// Describes the server as JSON, including every entry in its log.
    #[must_use]
    pub fn view_json(&self, moment: &ObservedAt) -> Value {
        let name = |peer: Option<Peer>| peer.map(|peer| peer.to_string());
        let names = |peers: &[Peer]| peers.iter().map(Peer::to_string).collect::<Vec<_>>();
        let (base, last) = (self.log.base(), self.log.last());
        let entries = self.log.entries().map(
            |entry| json!({ "index": entry.index, "term": entry.term, "what": entry.payload.to_string() }),
        );
        let snapshot = self.snapshot_position().map(|(index, term)| json!({ "index": index, "term": term }));
        let (since, membership) = self.memberships.last().expect("there is one from the start");
        let mut view = json!({
            "role": self.role.name(),
            "term": self.term,
            "voted_for": name(self.vote),
            "leader": name(self.leader),
            "commit": self.commit,
            "applied": self.applied,
            "log": {
                "first_index": base.index + 1,
                "last_index": last.index,
                "last_term": last.term,
                "entries": entries.collect::<Vec<_>>(),
            },
            "snapshot": snapshot,
            "configuration": {
                "voters": names(&membership.voters),
                "outgoing": names(&membership.outgoing),
                "learners": names(&membership.learners),
                "since": since,
                "committed": *since <= self.commit,
            },
            "machine_keys": self.machine().keys(),
            "disk_bytes": self.storage.bytes(),
        });
        if let Some((position, bytes)) = self.incoming_snapshot() {
            view["receiving"] = json!({ "index": position.index, "term": position.term, "bytes": bytes });
        }
        if let Some(leading) = &self.leading {
            view["handing_over_to"] = json!(name(self.transferee()));
            let followers = leading.progress.iter().map(|progress| {
                let peer = progress.peer.to_string();
                json!({ "peer": peer, "match": progress.matched, "next": progress.next, "mode": mode(progress) })
            });
            view["followers"] = followers.collect();
            view["lease"] = json!(self.lease(moment).map(|lease| lease.json()));
        }
        view
    }
}

/// Describes a follower's replication state.
fn mode(progress: &Progress) -> String {
    match &progress.state {
        Replication::Snapshot(sending) => {
            let snapshot = &sending.snapshot;
            let (sent, total) = (sending.offset, snapshot.state.len());
            format!("the snapshot up to {}, {sent} of {total} bytes sent", snapshot.position)
        }
        Replication::Probe { .. } => "probing".to_string(),
        Replication::Replicate => format!("{} in flight", progress.in_flight.len()),
    }
}
