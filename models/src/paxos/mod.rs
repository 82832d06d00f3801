//! Multi-Paxos (Lamport, "The Part-Time Parliament", 1998; "Paxos Made Simple", 2001) under the key-value store of
//! [`crate::raft`].
//!
//! | section of "Paxos Made Simple" | in |
//! |---|---|
//! | §2.1: the safety requirements | [`invariants`] |
//! | §2.2: choosing a value | `acceptor`, `proposer` |
//! | §2.3: learning a chosen value | `learner` |
//! | §2.4: progress, with a distinguished proposer and without | `proposer` |
//! | §3: a replicated state machine | `proposer`, `learner` |
//!
//! Reads as in Raft's dissertation, §6.4, are in `read`. The log is never cut at its front.

mod acceptor;
pub mod config;
pub mod invariants;
mod learner;
pub mod message;
mod proposer;
mod read;
mod server;
mod view;

use std::sync::Arc;

use sim_core::disk::Disk;
use sim_core::node::Node;
use sim_core::peer::Peer;
use sim_core::recording::Glance;
use sim_core::value::Call;
use sim_core::world::NodeGroup;

pub use self::config::{Bug, Paxos, Proposers, Reads};
pub use self::invariants::Invariants;
pub use self::message::{Message, Timer};
pub use self::server::{Server, Shared};
use crate::model::{Cluster, Held, Model, Moment, Stored, Words};

impl Model for Paxos {
    type Node = Server;
    type Invariants = Invariants;

    const NAME: &'static str = "Paxos";
    const SUMMARY: &'static str = "Multi-Paxos under a replicated key-value store (Lamport 1998, 2001)";

    const WORDS: Option<Words> = Some(Words {
        roles: &["acceptor", "candidate", "leader"],
        marks: &[
            "disk failed",
            "early election",
            "election started",
            "leader elected",
            "log refused",
            "outbid",
            "retry answered",
        ],
        messages: <Server as Node>::MESSAGE_KINDS,
    });

    fn validate(&self, _: &Cluster) -> Result<(), (String, String)> {
        self.check()
    }

    fn offers(&self, call: &Call) -> bool {
        crate::kit::KvStore::offers(call)
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<Shared>>> {
        cluster.alike(Arc::new(Shared { settings: self.clone(), count: cluster.nodes }))
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n Server)>) -> Option<Held> {
        view::held(nodes)
    }

    fn view(node: &Server, _: &Moment) -> String {
        view::text(node)
    }

    fn view_json(node: &Server, _: &Moment) -> Option<serde_json::Value> {
        Some(view::object(node))
    }

    fn glance(node: &Server, glance: &mut Glance) {
        view::glance(node, glance);
    }

    fn stored(&self, disk: &Disk) -> Option<Stored> {
        Some(view::on_disk(disk))
    }
}
