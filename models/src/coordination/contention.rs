//! Contention for one row under optimistic concurrency: the experiment behind "Exponential Backoff And Jitter"
//! (Brooker, AWS Architecture Blog, 2015; its simulator is public).
//!
//! Node 0 holds a row with a version. Every other node reads the version and sends it back with a write, which node 0
//! accepts only if the version is unchanged. A writer retries after a backoff, and stops once its write is accepted.
//! The marks (event counters) `write` and `accepted` count attempted and accepted writes; `done us` measures the time
//! of each accepted one. The nodes generate the load themselves, without clients.

use serde::{Deserialize, Serialize};
use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::policy::backoff::Backoff;
use sim_core::{Call, ConfigError, Context, Describe, Node, NodeGroup, Peer, SimDuration};

use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{Cluster, CommonQuantity, CommonSetting, Model, NodeState, StateView, Vocabulary};

/// Contention for one row under optimistic concurrency.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Contention {
    /// Backoff after a rejected write.
    pub backoff: Backoff,
}

/// Messages between a writer and the row.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Requests the row's version.
    Read,
    /// Reply to `Read`: the row's version.
    Version(u64),
    /// Writes the row if it still has this version.
    Write(u64),
    /// Reply to `Write`: whether the row accepted the write.
    Written(bool),
}

/// A node that either stores the row (node 0) or competes to write it.
pub struct ContentionNode {
    backoff: Backoff,
    version: u64,
    attempt: u32,
    wait: SimDuration,
}

type Ctx<'a> = Context<'a, Message, ()>;

const ROW: Peer = Peer::node(0);

impl Node for ContentionNode {
    type Config = Contention;
    type Message = Message;
    type Timer = ();
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(config: &Contention, ctx: &mut Ctx<'_>) -> ContentionNode {
        if ctx.me() != ROW {
            ctx.send(ROW, Message::Read);
        }
        ContentionNode { backoff: config.backoff, version: 0, attempt: 0, wait: SimDuration::ZERO }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Read => ctx.send(from, Message::Version(self.version)),
            Message::Version(version) => ctx.send(from, Message::Write(version)),
            Message::Write(version) => {
                ctx.mark("write");
                let accepted = version == self.version;
                self.version += u64::from(accepted);
                ctx.send(from, Message::Written(accepted));
            }
            Message::Written(true) => {
                ctx.mark("accepted");
                // The measure for the last accepted write gives the experiment's completion time.
                ctx.measure("done us", (ctx.now().0 / 1_000) as i64);
            }
            Message::Written(false) => {
                self.attempt += 1;
                self.wait = self.backoff.wait(self.attempt, self.wait, ctx.rng());
                ctx.arm((), self.wait);
            }
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        ctx.send(ROW, Message::Read);
    }
}

impl Model for Contention {
    type Node = ContentionNode;
    type Invariants = ();

    const NAME: &'static str = "Contention";
    const SUMMARY: &'static str = "many writers of one row under optimistic concurrency, with a backoff";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[]
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &[],
        marks: &["accepted", "write"],
        messages: <ContentionNode as Node>::MESSAGE_KINDS,
    });
    const HOOKS: ModelHooks<Self> = built_in_hooks!(Contention);

    const SETTINGS: &'static [CommonSetting] = &[CommonSetting::NoReplicas];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        if cluster.nodes < 2 {
            return Err(ConfigError::new(
                "cluster.nodes",
                "must be at least 2: one node for the row and one writer",
            ));
        }
        self.backoff.validate().map_err(|error| error.within("backoff"))
    }

    fn offers(&self, _: &Call) -> bool {
        false
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Contention>> {
        cluster.alike(*self)
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        out.put("version", node.version);
        out.put("rejected writes", node.attempt);
    }
}
