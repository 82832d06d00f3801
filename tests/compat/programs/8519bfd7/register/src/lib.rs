//! A register replicated on every node. A node acknowledges a write immediately and replicates it afterwards.

use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// A register replicated asynchronously to every node.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Register {
    /// Delay before a write is sent to the other nodes.
    pub delay: SimDuration,
}

pub struct Replica {
    nodes: u32,
    delay: SimDuration,
    value: Value,
}

type Ctx<'a> = Context<'a, Value, ()>;

impl Node for Replica {
    type Config = (u32, SimDuration);
    type Message = Value;
    type Timer = ();

    fn boot((nodes, delay): &(u32, SimDuration), _: &mut Ctx<'_>) -> Replica {
        Replica { nodes: *nodes, delay: *delay, value: Value::Nil }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        match request.operation.call {
            Call::Read => ctx.reply(request.id, Reply::value(self.value.clone())),
            Call::Write(value) => {
                self.value = value;
                ctx.reply(request.id, Reply::done());
                ctx.arm((), self.delay);
            }
            _ => ctx.reply(request.id, Reply::Rejected),
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        for node in 0..self.nodes {
            ctx.send(Peer::node(node), self.value.clone());
        }
    }

    fn on_message(&mut self, _from: Peer, value: Value, _: &mut Ctx<'_>) {
        self.value = value;
    }
}

impl Model for Register {
    type Node = Replica;
    type Invariants = ();

    const NAME: &'static str = "Register";
    const SUMMARY: &'static str = "a register that every node copies";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<(u32, SimDuration)>> {
        cluster.alike((cluster.nodes, self.delay))
    }

    fn inspect(state: NodeState<'_, Self>, view: &mut StateView<'_>) {
        if let NodeState::Up(node) = state {
            view.put("value", &node.value);
        }
    }
}
