//! Renders the state of coordinators and services as text, JSON and state snapshots.

use serde_json::{Value as Json, json};
use sim_core::recording::Glance;

use super::Member;
use super::service::{Database, State};

/// Returns the number of prepared transactions that await a decision.
fn prepared(database: &Database) -> usize {
    database.states.values().filter(|(state, _)| *state == State::Prepared).count()
}

/// Returns a one-line summary of a node's state.
pub(super) fn text(node: &Member) -> String {
    match node {
        Member::Coordinator(own) => {
            format!(
                "  {} transactions in work, {} in its ledger without an end",
                own.runs.len(),
                own.open.len()
            )
        }
        Member::Service(own) => format!(
            "  {} orders done, {} wait for a decision, {} events on their way",
            own.database.done.len(),
            prepared(&own.database),
            own.events.len()
        ),
    }
}

/// Returns a summary of a node's state as JSON.
pub(super) fn object(node: &Member) -> Json {
    match node {
        Member::Coordinator(own) => json!({ "in_work": own.runs.len(), "without_end": own.open.len() }),
        Member::Service(own) => json!({
            "done": own.database.done.len(),
            "prepared": prepared(&own.database),
            "events": own.events.len(),
        }),
    }
}

/// Adds a node's counters to the state snapshot taken after each step.
pub(super) fn glance(node: &Member, glance: &mut Glance) {
    match node {
        Member::Coordinator(own) => {
            glance.put("in work", own.runs.len());
            glance.put("without an end", own.open.len());
        }
        Member::Service(own) => {
            glance.put("done", own.database.done.len());
            glance.put("events", own.events.len());
        }
    }
}
