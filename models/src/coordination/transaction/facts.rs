//! Facts for the diagram of two-phase commits and orchestrated sagas, in the terms of Gray & Lamport: a coordinator is a
//! transaction manager, and a service is a resource manager.

use serde::Serialize;
use sim_core::env::fingerprint::content_hash;
use sim_core::{Key, Peer};

use super::config::{InDoubt, Protocol};
use super::coordinator::TxStatus;
use super::ledger::Record;
use super::message::{Order, Tx, TxAction};
use super::service::State;
use super::{Coordinator, Member, Service};
use crate::interface::StateView;
use crate::interface::facts::Fact;

/// A node that has seen more transactions lists none.
const LISTED_MAX: usize = 16;

#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct TransactionManager {
    is_saga: bool,
    is_replicated: bool,
    /// Whether the node accepts orders. Without replication, every coordinator does.
    is_leader: bool,
    is_listed: bool,
    rounds: Vec<Round>,
    /// The ledger's records of transactions that have not ended, oldest first.
    log: Vec<Entry>,
}

/// A transaction that a coordinator is driving.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Round {
    transaction: Transaction,
    /// The kind of message that awaits replies; `None` while the coordinator writes to its ledger.
    request: Option<&'static str>,
    #[cfg_attr(test, ts(as = "Vec<u32>"))]
    missing: Vec<Peer>,
}

#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Entry {
    id: String,
    status: TxStatus,
    /// False for a record in the Raft log that this node does not know to be committed.
    is_stable: bool,
}

#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct ResourceManager {
    in_doubt: InDoubt,
    /// The path of `in_doubt` for `--set`.
    path: &'static str,
    /// The number of transactions that await a decision.
    prepared: usize,
    is_listed: bool,
    parts: Vec<Part>,
    /// After a step that sends replies, those replies, in order: the transaction, the kind of request, and yes or no.
    replies: Vec<(String, &'static str, bool)>,
}

#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Part {
    transaction: Transaction,
    state: State,
}

#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Transaction {
    id: String,
    value: String,
    #[cfg_attr(test, ts(as = "Option<u64>"))]
    key: Option<Key>,
}

impl Fact for TransactionManager {
    const KIND: &'static str = "transaction manager";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for ResourceManager {
    const KIND: &'static str = "resource manager";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Transaction {
    fn new(tx: Tx, order: &Order) -> Transaction {
        Transaction { id: tx.to_string(), value: order.value.to_string(), key: order.key }
    }
}

/// Shows a node's fact. A choreographed saga has no manager, and no diagram.
pub(super) fn show(node: &Member, view: &mut StateView<'_>) {
    let has_manager = |protocol| matches!(protocol, Protocol::TwoPhase | Protocol::Saga);
    match node {
        Member::Coordinator(own) if has_manager(own.shared.settings.protocol) => view.show(&manager(own)),
        Member::Service(own) if has_manager(own.shared.settings.protocol) => view.show(&resource(own)),
        _ => {}
    }
}

fn manager(node: &Coordinator) -> TransactionManager {
    let is_listed = node.open.len().max(node.latest as usize) <= LISTED_MAX;
    let mut fact = TransactionManager {
        is_saga: node.shared.settings.protocol == Protocol::Saga,
        is_replicated: node.shared.settings.replicated,
        is_leader: node.is_leader,
        is_listed,
        rounds: Vec::new(),
        log: Vec::new(),
    };
    if !is_listed {
        return fact;
    }
    for (tx, run) in &node.active {
        fact.rounds.push(Round {
            transaction: Transaction::new(*tx, &run.order),
            request: run.act.map(TxAction::name),
            missing: run.missing.iter().map(|service| node.shared.service(*service)).collect(),
        });
    }
    for (tx, (_, status)) in &node.open {
        fact.log.push(Entry { id: tx.to_string(), status: *status, is_stable: true });
    }
    // A transaction usually has at most three records.
    for record in node.ledger.proposed().take(3 * LISTED_MAX) {
        let (tx, status) = match record {
            Record::Begin(tx, ..) => (tx, TxStatus::Begun),
            Record::Commit(tx, ..) => (tx, TxStatus::Committed),
            Record::Cancel(tx) => (tx, TxStatus::Cancelled),
            Record::End(_) | Record::Key(..) => continue,
        };
        fact.log.push(Entry { id: tx.to_string(), status, is_stable: false });
    }
    fact
}

fn resource(node: &Service) -> ResourceManager {
    let mut fact = ResourceManager {
        in_doubt: node.shared.settings.in_doubt,
        path: "model.Transactions.in_doubt",
        prepared: node.database.prepared.len(),
        is_listed: node.database.states.len() <= LISTED_MAX,
        parts: Vec::new(),
        replies: Vec::new(),
    };
    if fact.is_listed {
        for (tx, (state, order)) in &node.database.states {
            fact.parts.push(Part { transaction: Transaction::new(*tx, order), state: *state });
        }
        fact.replies.extend(node.replies.iter().map(|(tx, act, ok)| (tx.to_string(), act.name(), *ok)));
    }
    fact
}

#[cfg(test)]
crate::interface::facts::test_typescript!("transaction.ts": TransactionManager, ResourceManager);
