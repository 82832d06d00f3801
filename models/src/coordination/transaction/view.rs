//! Renders the state of coordinators and services as text, JSON and state snapshots.

use serde_json::{Value as Json, json};
use sim_core::observers::recording::StateSnapshot;

use super::Member;
use super::service::Database;

/// Returns the number of prepared transactions that await a decision.
fn prepared(database: &Database) -> usize {
    database.prepared.len()
}

/// Returns a one-line summary of a node's state.
pub(super) fn text(node: &Member) -> String {
    match node {
        Member::Coordinator(member) => {
            format!(
                "  {} transactions in work, {} in its ledger without an end",
                member.active.len(),
                member.open.len()
            )
        }
        Member::Service(member) => format!(
            "  {} orders done, {} wait for a decision, {} events on their way",
            member.database.done.len(),
            prepared(&member.database),
            member.events.len()
        ),
    }
}

/// Returns a summary of a node's state as JSON.
pub(super) fn object(node: &Member) -> Json {
    match node {
        Member::Coordinator(member) => {
            json!({ "in_work": member.active.len(), "without_end": member.open.len() })
        }
        Member::Service(member) => json!({
            "done": member.database.done.len(),
            "prepared": prepared(&member.database),
            "events": member.events.len(),
        }),
    }
}

/// Adds a node's counters to the state snapshot taken after each step.
pub(super) fn glance(node: &Member, snapshot: &mut StateSnapshot) {
    match node {
        Member::Coordinator(member) => {
            snapshot.put("in work", member.active.len());
            snapshot.put("without an end", member.open.len());
        }
        Member::Service(member) => {
            snapshot.put("done", member.database.done.len());
            snapshot.put("events", member.events.len());
        }
    }
}
