//! Anti-entropy: nodes compare their databases with random peers and reconcile the differences (Demers et al., PODC'87,
//! §1.3). They exchange full databases, checksums first, or the hashes of a Merkle tree.
//!
//! A database maps keys to versions, and the higher version wins. Writes come from clients, or from nodes that
//! periodically write new keys. A node acknowledges a client's write immediately and serves reads locally. A retried
//! write is a separate write. There are no deletions (and so no death certificates) and no durability: a restarted node
//! starts empty and recovers from its peers.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sim_core::env::fingerprint::content_hash;
use sim_core::observers::recording::StateSnapshot;
use sim_core::records::progress::{Gap, Topic};
use sim_core::types::number::counted;
use sim_core::{
    Bytes, Call, ConfigError, Context, Describe, Node, NodeGroup, Peer, Reply, Request, SimDuration, Value,
};

use crate::epidemic::gossip::rumor::Exchange;
use crate::epidemic::gossip::{merkle, random_peer};
use crate::interface::capabilities::{Probes, diskless};
use crate::interface::facts::Digest;
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};
use crate::interface::{Cluster, CommonQuantity, Model, NodeState, StateView, Vocabulary};
use crate::kit::incarnation::{DuplicateFilter, initial_id};

/// Anti-entropy: nodes reconcile their databases with random peers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct AntiEntropy {
    /// Interval between a node's comparisons. The first happens at a random time within the first interval.
    pub interval: SimDuration,
    /// Direction in which differences flow: from the node that starts the comparison (`Push`), to that node (`Pull`),
    /// or both. Checksums and Merkle trees require `PushPull`.
    pub exchange: Exchange,
    /// Method of comparison.
    pub compare: Compare,
    /// Interval at which each writer node writes a new key. Default: never.
    #[serde(default, alias = "writes")]
    pub write_interval: Option<SimDuration>,
    /// Number of writer nodes, counted from node 0. Default: 0.
    #[serde(default)]
    pub writers: u32,
    /// Size of a key with its version and value, from 1 B to 16 MiB.
    #[serde(alias = "entry")]
    pub entry_size: Bytes,
}

/// Method of comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Compare {
    /// Exchange of the full databases.
    Full,
    /// A checksum of the whole database first; the full exchange only if the checksums differ (§1.3).
    Checksum,
    /// A Merkle tree of hashes over key ranges, searched down to the leaves that differ (as in Dynamo, §4.7).
    Merkle {
        /// Depth of the tree, from 1 to 20. The tree has 2^depth leaves.
        depth: u8,
    },
}

impl Compare {
    /// Returns the depth of the Merkle tree, or 0 for the other methods.
    #[must_use]
    pub fn depth(self) -> u32 {
        match self {
            Compare::Merkle { depth } => u32::from(depth),
            Compare::Full | Compare::Checksum => 0,
        }
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the reason why the depth is invalid.
    pub fn check(self) -> Result<(), ConfigError> {
        match self {
            Compare::Merkle { depth } if depth == 0 || depth > 20 => {
                Err(ConfigError::new("", "from 1 to 20"))
            }
            _ => Ok(()),
        }
    }
}

/// A version as (counter, writer). The writer breaks ties.
type Version = (u64, u32);
/// A key with its version and value.
type Row = (u64, Version, i64);

/// Messages between nodes.
#[derive(Clone, Debug, Hash)]
pub enum Message {
    /// Merkle subtree hashes for the receiver to compare, by subtree number (1 is the root). The first field is a
    /// message ID for detecting duplicates.
    Hashes(u64, Vec<(u32, u64)>),
    /// The sender's rows in some Merkle leaves. Without a tree, the root is the only leaf and covers the whole
    /// database.
    Rows {
        /// Message ID for detecting duplicates.
        number: u64,
        /// The leaves for which this message contains all of the sender's rows.
        leaves: Vec<u32>,
        /// The sender's rows.
        rows: Vec<Row>,
        /// Whether the receiver should reply with its newer rows.
        asks: bool,
        /// Size of a row in bytes.
        entry: u32,
    },
}

/// Timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Time to compare with another node.
    Compare,
    /// Time to write.
    Write,
}

/// Settings that the nodes of a run share.
#[derive(Debug)]
pub struct NodeConfig {
    settings: AntiEntropy,
    nodes: u32,
}

/// A node and its database.
pub struct AntiEntropyNode {
    shared: Arc<NodeConfig>,
    rows: BTreeMap<u64, (Version, i64)>,
    /// Merkle tree over the rows.
    hashes: merkle::MerkleTree,
    /// Counter from which the node derives the keys that it writes. It starts at a random value, so each boot uses
    /// different keys.
    written: u32,
    /// IDs of recently received messages, used to ignore duplicates.
    seen_messages: DuplicateFilter,
    last_message_id: u64,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for AntiEntropyNode {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = &["hashes", "rows"];

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> AntiEntropyNode {
        let number = initial_id(ctx.rng());
        let phase = ctx.rng().unit();
        ctx.arm(Timer::Compare, shared.settings.interval.times(phase));
        if let Some(gap) = shared.settings.write_interval.filter(|_| ctx.me().raw() < shared.settings.writers)
        {
            ctx.arm(Timer::Write, gap.times(phase));
        }
        AntiEntropyNode {
            shared: Arc::clone(shared),
            rows: BTreeMap::new(),
            hashes: merkle::MerkleTree::default(),
            written: (number >> 31) as u32,
            seen_messages: DuplicateFilter::default(),
            last_message_id: number,
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let (Message::Hashes(number, _) | Message::Rows { number, .. }) = &message;
        if !self.seen_messages.is_new(*number) {
            return;
        }
        match message {
            Message::Hashes(_, hashes) => self.on_hashes(from, &hashes, ctx),
            Message::Rows { leaves, rows, asks, .. } => {
                let theirs: BTreeMap<u64, Version> = rows.iter().map(|row| (row.0, row.1)).collect();
                if self.shared.settings.exchange != Exchange::Pull || !asks {
                    for row in rows {
                        self.apply(row, ctx);
                    }
                }
                if asks {
                    // Reply only with rows that the peer lacks or has in an older version. This excludes the rows just
                    // received.
                    let mut rows = self.rows_of(&leaves);
                    rows.retain(|(key, version, _)| theirs.get(key).is_none_or(|old| old < version));
                    if !rows.is_empty() {
                        self.send_rows(from, Vec::new(), rows, false, ctx);
                    }
                }
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Compare => {
                let to = random_peer(self.shared.nodes, ctx);
                match self.shared.settings.compare {
                    Compare::Full => self.offer(to, vec![1], ctx),
                    Compare::Checksum | Compare::Merkle { .. } => {
                        let hashes = vec![(1, self.hash(1))];
                        ctx.send(to, Message::Hashes(self.next_message_id(), hashes));
                    }
                }
                ctx.arm(Timer::Compare, self.shared.settings.interval);
            }
            Timer::Write => {
                self.written = self.written.wrapping_add(1);
                let me = ctx.me().raw();
                let key = u64::from(me) << 32 | u64::from(self.written);
                self.apply((key, (1, me), i64::from(self.written)), ctx);
                if let Some(gap) = self.shared.settings.write_interval {
                    ctx.arm(Timer::Write, gap);
                }
            }
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let key = request.operation.key.map_or(0, |key| key.0);
        let current = self.rows.get(&key).copied();
        let reply = match request.operation.call {
            Call::Read => Reply::value(current.map_or(Value::Nil, |(_, value)| Value::Int(value))),
            Call::Write(Value::Int(value)) => {
                let count = current.map_or(0, |((count, _), _)| count) + 1;
                self.apply((key, (count, ctx.me().raw()), value), ctx);
                Reply::done()
            }
            _ => Reply::Rejected,
        };
        ctx.reply(request.id, reply);
    }

    fn message_bytes(message: &Message) -> u32 {
        match message {
            Message::Hashes(_, hashes) => 16 + 12 * hashes.len() as u32,
            Message::Rows { rows, entry, .. } => 16 + entry * rows.len() as u32,
        }
    }

    fn message_kind(message: &Message) -> &'static str {
        match message {
            Message::Hashes(..) => "hashes",
            Message::Rows { .. } => "rows",
        }
    }
}

impl AntiEntropyNode {
    /// Returns the number of keys.
    #[must_use]
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Returns whether the database is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Returns the hash of the whole database.
    #[must_use]
    pub fn digest(&self) -> u64 {
        self.hash(1)
    }

    fn next_message_id(&mut self) -> u64 {
        self.last_message_id += 1;
        self.last_message_id
    }

    fn rows_of(&self, subtrees: &[u32]) -> Vec<Row> {
        let inside =
            |key: &u64| subtrees.iter().any(|subtree| merkle::in_subtree(content_hash(key), *subtree));
        self.rows.iter().filter(|(key, _)| inside(key)).map(|(key, row)| (*key, row.0, row.1)).collect()
    }

    /// Returns the hash of a Merkle subtree. A key's hash determines its leaf.
    fn hash(&self, subtree: u32) -> u64 {
        self.hashes.of(subtree)
    }

    /// Compares the received hashes with the local ones. For an inner subtree that differs, sends the hashes of its
    /// children. For a leaf that differs, sends its rows.
    fn on_hashes(&mut self, from: Peer, hashes: &[(u32, u64)], ctx: &mut Ctx<'_>) {
        let found = merkle::walk(hashes, self.shared.settings.compare.depth(), |subtree| self.hash(subtree));
        if !found.deeper.is_empty() {
            ctx.send(from, Message::Hashes(self.next_message_id(), found.deeper));
        }
        if !found.leaves.is_empty() {
            self.offer(from, found.leaves, ctx);
        }
    }

    /// Sends the rows in the given leaves. With `Pull`, the receiver uses only the rows' versions, and replies with its
    /// own newer rows.
    fn offer(&mut self, to: Peer, leaves: Vec<u32>, ctx: &mut Ctx<'_>) {
        let rows = self.rows_of(&leaves);
        let asks = self.shared.settings.exchange != Exchange::Push;
        self.send_rows(to, leaves, rows, asks, ctx);
    }

    fn send_rows(&mut self, to: Peer, leaves: Vec<u32>, rows: Vec<Row>, asks: bool, ctx: &mut Ctx<'_>) {
        // A pull request carries only keys and versions, at 16 bytes per row.
        let pulls = asks && self.shared.settings.exchange == Exchange::Pull;
        let entry = if pulls { 16 } else { self.shared.settings.entry_size.0 as u32 };
        ctx.send(to, Message::Rows { number: self.next_message_id(), leaves, rows, asks, entry });
    }

    /// Stores a row if it is newer than the local one.
    fn apply(&mut self, (key, version, value): Row, ctx: &mut Ctx<'_>) {
        if self.rows.get(&key).is_none_or(|(old, _)| *old < version) {
            let row = (version, value);
            let old = self.rows.insert(key, row).map(|old| content_hash(&(key, old)));
            self.hashes.put(
                content_hash(&key),
                self.shared.settings.compare.depth(),
                old,
                content_hash(&(key, row)),
            );
            ctx.mark("applied");
            // Include the version, so that overwriting a key counts as a separate update.
            ctx.measure("applied", (content_hash(&(key, version)) >> 1) as i64);
        }
    }
}

impl AntiEntropyNode {
    fn glance(&self, snapshot: &mut StateSnapshot) {
        snapshot.put("keys", self.rows.len());
        for key in snapshot.keys().to_vec() {
            let row = key.and_then(|key| self.rows.get(&key.0));
            match row {
                Some((_, value)) => snapshot.object(key, value),
                None => snapshot.object(key, StateSnapshot::NO_VALUE),
            }
        }
    }
}

impl Model for AntiEntropy {
    type Node = AntiEntropyNode;
    type Invariants = ();

    const NAME: &'static str = "AntiEntropy";
    const SUMMARY: &'static str = "databases compared with random others: in full, by checksums or Merkle trees (Demers et al., PODC'87)";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[(CommonQuantity::ConvergenceTime, "update_ms_last")]
    }

    const WORDS: Option<Vocabulary> =
        Some(Vocabulary { roles: &[], marks: &["applied"], messages: &["hashes", "rows"] });
    const HOOKS: ModelHooks<Self> =
        ModelHooks { probes: Self::probes, capabilities: diskless, ..built_in_hooks!(AntiEntropy) };

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        let fail = |path: &str, reason: &str| Err(ConfigError::new(path, reason));
        if cluster.nodes < 2 {
            return fail("", "comparing needs at least 2 nodes");
        }
        if self.interval == SimDuration::ZERO {
            return fail("interval", "more than 0");
        }
        if self.write_interval == Some(SimDuration::ZERO) {
            return fail("write_interval", "more than 0; leave it out for never");
        }
        if self.entry_size.0 == 0 || self.entry_size.0 > 1 << 24 {
            return fail("entry_size", "from 1B to 16MiB");
        }
        if self.compare != Compare::Full && self.exchange != Exchange::PushPull {
            return fail(
                "exchange",
                "hashes do not show which node is newer; set exchange: PushPull or compare: Full",
            );
        }
        self.compare.check().map_err(|error| error.within("compare.depth"))
    }

    fn offers(&self, call: &Call) -> bool {
        matches!(call, Call::Read | Call::Write(_))
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<NodeConfig>>> {
        cluster.alike(Arc::new(NodeConfig { settings: self.clone(), nodes: cluster.nodes }))
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        node.glance(out);
        if out.wants_facts() {
            out.show(&Digest::new(node.digest(), counted(node.len() as u64, "key")));
        }
    }
}

impl AntiEntropy {
    fn probes(&self) -> Probes<'_, AntiEntropyNode> {
        Probes { progress: Some(self), ..Probes::default() }
    }
}

impl ProgressProbe<AntiEntropyNode> for AntiEntropy {
    fn promise(&self) -> Promise {
        Promise::News
    }

    fn progress(&self, nodes: &[(Peer, &AntiEntropyNode)], _: &Scope<'_>) -> Observed {
        let mut newest: BTreeMap<u64, Version> = BTreeMap::new();
        for (key, (version, _)) in nodes.iter().flat_map(|(_, node)| &node.rows) {
            let known = newest.entry(*key).or_default();
            *known = (*known).max(*version);
        }
        if newest.is_empty() {
            return Observed::NothingDue("all databases are empty; add `writers` or clients that write");
        }
        let mut gaps = Vec::new();
        for (peer, node) in nodes {
            for (key, version) in &newest {
                let own = node.rows.get(key).map(|(version, _)| version);
                if own != Some(version) {
                    gaps.push(Gap { node: *peer, topic: Topic::Key(*key), version: content_hash(&own) });
                }
            }
        }
        Observed::of_gaps(gaps)
    }
}
