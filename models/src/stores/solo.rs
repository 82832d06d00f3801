//! A single-server key-value store, optionally durable: the baseline for replicated stores.
//!
//! All other nodes redirect clients to the server. There is no replication, so the service is down whenever the server
//! is down.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sim_core::{
    Answer, Call, Context, Describe, Key, Node, NodeGroup, Operation, Peer, Reply, Request, RequestId,
    RoleClass, SyncId, SyncResult, Terminology, Value,
};

use crate::interface::facts::ReplicaValue;
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{Cluster, CommonSetting, Contents, Delays, Model, NodeState, StateView};
use crate::kit::wal::Journal;
use crate::kit::wal::codec::{Reader, Writer};

/// One server without replication.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Solo {
    /// Whether the server replies to a write only once it is on disk. If not, a restart loses all data, which a
    /// linearizability check detects.
    pub durable: bool,
}

/// The server, or a node that redirects to it.
pub struct SoloNode {
    is_server: bool,
    map: BTreeMap<Option<Key>, Value>,
    /// Number of each client process's latest request, and the reply to it, so that a retry is not applied twice.
    sessions: BTreeMap<u32, (u32, Reply)>,
    /// The write-ahead log, with the replies that await a sync. Present only with `durable`.
    journal: Option<Journal<(RequestId, Reply)>>,
}

type Ctx<'a> = Context<'a, (), ()>;

impl Node for SoloNode {
    type Config = Solo;
    type Message = ();
    type Timer = ();

    fn boot(config: &Solo, ctx: &mut Ctx<'_>) -> SoloNode {
        let is_server = ctx.me() == Peer::node(0);
        let mut node = SoloNode { is_server, map: BTreeMap::new(), sessions: BTreeMap::new(), journal: None };
        if config.durable {
            node.journal = Some(Journal::open(ctx, |record| _ = node.restore(record)));
        }
        if is_server {
            ctx.status("primary", 0);
        }
        node
    }

    fn on_message(&mut self, _: Peer, (): (), _: &mut Ctx<'_>) {}

    fn on_timer(&mut self, (): (), _: &mut Ctx<'_>) {}

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if !self.is_server {
            ctx.reply(request.id, Reply::Redirect(Some(Peer::node(0))));
            return;
        }
        let Request { id, operation, .. } = request;
        let seen = self.sessions.get(&id.process).filter(|(serial, _)| *serial >= id.serial);
        if let Some((_, reply)) = seen.cloned() {
            return self.reply_when_durable(id, reply, false, ctx);
        }
        let Some((reply, written)) = self.apply(&operation) else {
            return ctx.reply(id, Reply::Rejected);
        };
        // Record failed compare-and-set operations too, so that a retry cannot take effect.
        let is_change = !operation.call.is_read_only();
        if is_change {
            self.sessions.insert(id.process, (id.serial, reply.clone()));
            if let Some(journal) = &mut self.journal {
                journal.append(ctx, |out| encode_record(operation.key, written.as_ref(), id, &reply, out));
            }
        }
        self.reply_when_durable(id, reply, is_change, ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        let Some(journal) = &mut self.journal else { return };
        if journal.synced(sync, result, ctx) {
            while let Some((id, reply)) = journal.released() {
                ctx.reply(id, reply);
            }
        }
    }
}

impl SoloNode {
    /// Applies an operation, and returns the reply with the written value, if any. Returns `None` if the operation is
    /// unsupported.
    fn apply(&mut self, operation: &Operation) -> Option<(Reply, Option<Value>)> {
        let present = self.map.get(&operation.key).cloned().unwrap_or_default();
        let (reply, written) = match &operation.call {
            Call::Read => (Reply::value(present), None),
            Call::Write(value @ Value::Int(_)) => (Reply::done(), Some(value.clone())),
            Call::Cas { from, to: to @ Value::Int(_) } => {
                let swaps = *from == present;
                (Reply::value(Value::Bool(swaps)), swaps.then(|| to.clone()))
            }
            _ => return None,
        };
        if let Some(value) = &written {
            self.map.insert(operation.key, value.clone());
        }
        Some((reply, written))
    }

    /// Sends a reply once all earlier writes are on disk, because a read must not reveal a write that a crash can undo.
    fn reply_when_durable(&mut self, id: RequestId, reply: Reply, wrote: bool, ctx: &mut Ctx<'_>) {
        match &mut self.journal {
            Some(journal) if wrote || journal.is_busy() => journal.wait((id, reply), ctx),
            _ => ctx.reply(id, reply),
        }
    }

    /// Replays one record of the write-ahead log.
    fn restore(&mut self, record: &[u8]) -> Option<()> {
        let mut reader = Reader(record);
        let (process, serial) =
            (u32::try_from(reader.number()?).ok()?, u32::try_from(reader.number()?).ok()?);
        self.sessions.insert(process, (serial, Reply::value(reader.value()?)));
        if !reader.is_empty() {
            let key = reader.number()?.checked_sub(1).map(Key);
            self.map.insert(key, reader.value()?);
        }
        Some(())
    }
}

/// Encodes an operation's log record: its session and reply, then the key and value if it wrote one.
fn encode_record(key: Option<Key>, written: Option<&Value>, id: RequestId, reply: &Reply, out: &mut Vec<u8>) {
    let mut writer = Writer(out);
    writer.number(u64::from(id.process));
    writer.number(u64::from(id.serial));
    writer.value(if let Reply::Done(Answer::Value(value)) = reply { value } else { &Value::Nil });
    if let Some(value) = written {
        writer.number(key.map_or(0, |key| key.0 + 1));
        writer.value(value);
    }
}

impl Model for Solo {
    type Node = SoloNode;
    type Invariants = ();

    const NAME: &'static str = "Solo";
    const SUMMARY: &'static str = "one server with a map, the other nodes point to it; no replication";
    const HOOKS: ModelHooks<Self> = built_in_hooks!(Solo);

    const SETTINGS: &'static [CommonSetting] = &[CommonSetting::NoReplicas];

    fn offers(&self, call: &Call) -> bool {
        matches!(call, Call::Read | Call::Write(_) | Call::Cas { .. })
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Solo>> {
        cluster.alike(self.clone())
    }

    fn time_passes(&self, delays: &Delays) -> bool {
        self.durable && delays.syncs && delays.writes
    }

    fn held<'n>(mut nodes: impl Iterator<Item = (Peer, &'n SoloNode)>) -> Option<Contents> {
        let (_, server) = nodes.next().filter(|(peer, _)| *peer == Peer::node(0))?;
        Some(server.map.iter().map(|(key, value)| (*key, vec![value.clone()])).collect::<Vec<_>>())
    }

    fn terminology() -> Terminology {
        Terminology::new().role("primary", RoleClass::Leader)
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        for key in out.keys().to_vec() {
            let value = node.map.get(&key).unwrap_or(&Value::Nil);
            out.object(key, value);
            if node.is_server && out.wants_facts() {
                out.show(&ReplicaValue::new(key, value, (0, 0)));
            }
        }
    }
}
