//! What the nodes of one run share: the settings, their folders, and the state of Maelstrom's clients and network.
//!
//! Clients cannot be kept by one node, because a program may forward a request with the client's name as `src`, and the
//! other node then replies.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};

use serde_json::{Value as Json, json};
use sim_core::{Peer, RequestId, Time};
use tempfile::TempDir;

use crate::config::Program;
use crate::message::{self, UNNAMED};
use crate::services::Service;
use crate::state::Reports;
use crate::workload::MaelstromWorkload;
use crate::workload::exchange::Exchange;
use crate::workload::kafka::Consumer;

/// Maximum number of kinds of messages in a run, and the length of a kind's name.
const KINDS_MAX: usize = 100;
/// Messages that a request allows for each pair of nodes: flooding with acknowledgements, twice over.
const MESSAGES_PER_PAIR: f64 = 4.0;
/// Number of requests whose allowance can be saved up.
const REQUESTS_SAVED: f64 = 20.0;

/// One run.
#[derive(Debug)]
pub struct Session {
    pub(crate) settings: Program,
    /// The names by which the programs know each other.
    pub(crate) names: Vec<String>,
    shared: Mutex<Shared>,
}

/// The part of a session that changes.
#[derive(Debug, Default)]
pub(crate) struct Shared {
    folder: Option<TempDir>,
    kinds: BTreeSet<&'static str>,
    last_id: u64,
    /// The number of requests of the setup that each node has answered.
    answered: BTreeMap<Peer, usize>,
    /// Whether a node has been given `topology`.
    pub(crate) has_topology: bool,
    /// Number of messages that involve no client.
    pub(crate) server_messages: u64,
    /// The last `msg_id` of each client.
    msg_ids: BTreeMap<u32, u64>,
    /// The requests without a reply, by client and `msg_id`.
    pending: BTreeMap<(u32, u64), Pending>,
    pub(crate) consumers: BTreeMap<u32, Consumer>,
    pub(crate) reports: Reports,
    /// Messages that the nodes have sent beyond their allowance, and the time up to which the allowance is counted.
    excess: (f64, Time),
}

/// A request that waits for its reply.
#[derive(Debug)]
pub(crate) enum Pending {
    /// `init` or `topology`, for this node.
    Setup(Peer),
    Operation(RequestId, Exchange),
}

/// The receiver of a message.
pub(crate) enum Address {
    Node(Peer),
    Client(u32),
}

/// Returns the number in a client's name, such as `c3`.
pub(crate) fn client_number(name: &str) -> Option<u32> {
    name.strip_prefix('c').filter(|digits| digits.bytes().all(|byte| byte.is_ascii_digit()))?.parse().ok()
}

impl Session {
    pub(crate) fn new(settings: &Program, nodes: u32) -> Session {
        let names = settings.names(nodes);
        let ignores_logs = settings.workload == MaelstromWorkload::Election;
        let reports = Reports::new(&settings.ignored).of_nodes(&names, ignores_logs);
        Session {
            settings: settings.clone(),
            names,
            shared: Mutex::new(Shared { reports, ..Shared::default() }),
        }
    }

    pub(crate) fn shared(&self) -> MutexGuard<'_, Shared> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the node that hosts the services. It follows the programs.
    pub(crate) fn services(&self) -> Peer {
        Peer::node(self.names.len() as u32)
    }

    pub(crate) fn address(&self, name: &str) -> Option<Address> {
        let program = self.names.iter().position(|known| known == name).map(|index| Peer::node(index as u32));
        let service = || Service::named(name).filter(|_| !self.settings.without_services);
        let node = program.or_else(|| service().map(|_| self.services()));
        node.map(Address::Node).or_else(|| client_number(name).map(Address::Client))
    }

    /// Returns a node's folder, which lasts until the run ends.
    pub(crate) fn folder(&self, node: Peer) -> io::Result<PathBuf> {
        let mut shared = self.shared();
        let root = match &mut shared.folder {
            Some(root) => root,
            none => none.insert(TempDir::with_prefix("squall-nodes-")?),
        };
        let folder = root.path().join(node.index().to_string());
        std::fs::create_dir_all(&folder)?;
        Ok(folder)
    }

    /// Records that a node has answered `count` requests of the setup, and returns whether all have.
    pub(crate) fn reach_barrier(&self, node: Peer, count: usize) -> bool {
        let answered = &mut self.shared().answered;
        answered.entry(node).and_modify(|known| *known = count.max(*known)).or_insert(count);
        count == 0 || answered.values().filter(|other| **other >= count).count() == self.names.len()
    }

    fn allowance_per_request(&self) -> f64 {
        MESSAGES_PER_PAIR * (self.names.len() * self.names.len()) as f64
    }

    /// Lets the nodes send the messages that one more request may need.
    pub(crate) fn allow_request(&self) {
        let excess = &mut self.shared().excess.0;
        *excess = (*excess - self.allowance_per_request()).max(0.0);
    }

    /// Counts a message that a program sends. Returns true if the programs flood the network.
    pub(crate) fn floods(&self, now: Time) -> bool {
        let rate = f64::from(self.settings.limits.messages);
        let (excess, counted) = &mut self.shared().excess;
        // Clocks differ between nodes, so only the latest reading counts.
        let elapsed = now.0.saturating_sub(counted.0) as f64 / 1e9;
        (*excess, *counted) = ((*excess - rate * elapsed).max(0.0) + 1.0, now.max(*counted));
        *excess > rate + REQUESTS_SAVED * self.allowance_per_request()
    }
}

impl Shared {
    /// Returns a number that no other message of the run has.
    pub(crate) fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// Returns the engine's kind for a body's `type`.
    pub(crate) fn kind(&mut self, name: &str) -> &'static str {
        if let Some(known) = self.kinds.get(name) {
            return known;
        }
        if name.is_empty() || name.len() > KINDS_MAX || self.kinds.len() >= KINDS_MAX {
            return UNNAMED;
        }
        let kind = message::intern(&crate::secrets::masked_result(name));
        self.kinds.insert(kind);
        kind
    }

    /// Returns the line with which `client` sends a request to `dest`, and waits for the reply.
    pub(crate) fn request(&mut self, client: u32, dest: &str, mut body: Json, pending: Pending) -> String {
        let msg_id = self.msg_ids.entry(client).or_default();
        *msg_id += 1;
        body["msg_id"] = json!(msg_id);
        self.pending.insert((client, *msg_id), pending);
        message::line(self.next_id(), &format!("c{client}"), dest, &body)
    }

    /// Returns whether `client` waits for a reply of this type to an operation.
    pub(crate) fn awaits(&self, client: u32, reply: &str) -> bool {
        let mut pending = self.pending.range((client, 0)..=(client, u64::MAX));
        pending.any(|(_, pending)| matches!(pending, Pending::Operation(_, exchange) if exchange.is_answered_by(reply)))
    }

    /// Returns the `msg_id` of a client's last request without a reply.
    pub(crate) fn awaited(&self, client: u32) -> Option<u64> {
        self.pending.range((client, 0)..=(client, u64::MAX)).next_back().map(|((_, msg_id), _)| *msg_id)
    }

    /// Returns the request that a reply answers, unless it has been answered.
    pub(crate) fn take_pending(&mut self, client: u32, in_reply_to: u64) -> Option<Pending> {
        self.pending.remove(&(client, in_reply_to))
    }
}
