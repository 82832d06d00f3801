//! A model that consists of one node type and closures.

use std::fmt::{self, Debug};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use models::interface::capabilities::Capabilities;
use models::interface::hooks::ModelHooks;
use models::interface::{Cluster, Model, NodeState, StateView};
use scenarios::format::schema::registry;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::engine::observer::Step;
use sim_core::{Describe, Node, NodeGroup, Observer, Violation};

use super::Sim;

/// Most nodes whose states a violation quotes.
const STATES_SHOWN: usize = 9;

type Invariant<N> = (String, Box<dyn FnMut(&[&N]) -> bool>);

/// A cluster of your own [`Node`], for a test without a [`Model`] or a file.
///
/// ```
/// use squall::prelude::*;
/// use squall::sim::Nodes;
///
/// #[derive(Debug)]
/// struct Ring { has_token: bool }
///
/// impl Node for Ring {
///     type Config = ();
///     type Message = ();
///     type Timer = ();
///
///     fn boot((): &(), ctx: &mut Context<'_, (), ()>) -> Ring {
///         if ctx.me().index() == 0 {
///             ctx.send(Peer::node(1), ());
///         }
///         Ring { has_token: false }
///     }
///     fn on_message(&mut self, _: Peer, (): (), ctx: &mut Context<'_, (), ()>) {
///         self.has_token = true;
///         ctx.arm((), SimDuration::ms(100));
///     }
///     fn on_timer(&mut self, (): (), ctx: &mut Context<'_, (), ()>) {
///         self.has_token = false;
///         ctx.send(Peer::node((ctx.me().index() as u32 + 1) % 3), ());
///     }
/// }
///
/// Nodes::<Ring>::new(3, ())
///     .invariant("one token", |nodes| nodes.iter().filter(|node| node.has_token).count() <= 1)
///     .sim()
///     .test();
/// ```
#[must_use = "nothing runs without `sim`"]
pub struct Nodes<N: Node> {
    count: u32,
    config: Box<dyn Fn() -> N::Config + Send + Sync>,
    invariants: Vec<Box<dyn Fn() -> Invariant<N> + Send + Sync>>,
}

/// Closures have no text, so a scenario names them by a key.
struct TestNodes<N: Node> {
    key: u64,
    nodes: Arc<Nodes<N>>,
}

struct Invariants<N>(Vec<Invariant<N>>);

impl<N: Node + Debug + 'static> Nodes<N> {
    /// Creates `count` nodes, each of which boots with `config`.
    pub fn new(count: u32, config: N::Config) -> Nodes<N>
    where
        N::Config: Clone + Send + Sync,
    {
        Nodes { count, config: Box::new(move || config.clone()), invariants: Vec::new() }
    }

    /// Adds a condition on the nodes that are up, which must hold after every step. Each run has its own clone of the
    /// closure, so a `move` closure can remember earlier steps. While a node is down, those after it move up in the slice.
    pub fn invariant(
        mut self,
        name: &str,
        holds: impl FnMut(&[&N]) -> bool + Clone + Send + Sync + 'static,
    ) -> Nodes<N> {
        let name = name.to_string();
        self.invariants.push(Box::new(move || (name.clone(), Box::new(holds.clone()))));
        self
    }

    /// Returns a scenario of 10 s without clients or faults. Messages take 1 to 10 ms, and can overtake each other.
    pub fn sim(self) -> Sim {
        static KEYS: AtomicU64 = AtomicU64::new(0);
        let key = KEYS.fetch_add(1, Ordering::Relaxed);
        let count = self.count;
        let checks = if self.invariants.is_empty() { "" } else { "Invariants" };
        registry::add_keyed(key, TestNodes { key, nodes: Arc::new(self) });
        Sim::from_text(&format!(
            r#"(
    model: TestNodes({key}),
    cluster: (nodes: {count}),
    network: (link: (latency: Uniform(min: "1ms", max: "10ms"))),
    run: (duration: "10s"),
    checks: [{checks}],
)"#
        ))
    }
}

impl<N: Node + Debug + 'static> Model for TestNodes<N> {
    type Node = N;
    type Invariants = Invariants<N>;

    const NAME: &'static str = "TestNodes";
    const SUMMARY: &'static str = "the nodes of a test";
    const HOOKS: ModelHooks<Self> = ModelHooks { capabilities: Self::capabilities, ..ModelHooks::NONE };

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<N::Config>> {
        cluster.alike((self.nodes.config)())
    }

    fn invariants(&self, _: &Cluster) -> Invariants<N> {
        Invariants(self.nodes.invariants.iter().map(|fresh| fresh()).collect())
    }

    fn inspect(state: NodeState<'_, Self>, view: &mut StateView<'_>) {
        if let NodeState::Up(node) = state {
            view.text(|| format!("{node:?}"));
        }
    }
}

impl<N: Node + Debug + 'static> TestNodes<N> {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { requires_invariants: !self.nodes.invariants.is_empty(), ..Capabilities::default() }
    }
}

impl<N: Node + Debug> Observer<N> for Invariants<N> {
    const NODES_ONLY: bool = true;

    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        let nodes: Vec<&N> = step.states.live().map(|(_, node)| node).collect();
        for (name, holds) in &mut self.0 {
            if !holds(&nodes) {
                let states =
                    step.states.live().take(STATES_SHOWN).map(|(peer, node)| format!("{peer} is {node:?}"));
                let detail = Vec::from_iter(states).join("; ");
                return ControlFlow::Break(Violation {
                    at: step.at,
                    node: step.node,
                    property: name.clone(),
                    detail,
                });
            }
        }
        ControlFlow::Continue(())
    }
}

impl<N> Default for Invariants<N> {
    fn default() -> Self {
        Invariants(Vec::new())
    }
}

impl<N: Node> Clone for TestNodes<N> {
    fn clone(&self) -> Self {
        TestNodes { key: self.key, nodes: self.nodes.clone() }
    }
}

impl<N: Node> Debug for TestNodes<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "TestNodes({})", self.key)
    }
}

impl<N: Node> Describe for TestNodes<N> {}

impl<N: Node> Serialize for TestNodes<N> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.key.serialize(serializer)
    }
}

impl<'de, N: Node> Deserialize<'de> for TestNodes<N> {
    fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
        Err(serde::de::Error::custom("only the registry knows the nodes of a key"))
    }
}
