//! Push-sum: the average of all nodes' values by gossip (Kempe, Dobra & Gehrke, FOCS'03, §2.1).
//!
//! Each node has a sum and a weight. In every round it sends half of both to a random node, and it adds the halves that
//! it receives. At every node, sum divided by weight converges to the average, as long as no message is lost or
//! duplicated. A lost or duplicated message causes a permanent error. The model does not include the known remedy, flow
//! updating.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sim_core::records::progress::{Gap, Topic};
use sim_core::{Call, ConfigError, Context, Describe, Node, NodeGroup, Peer, SimDuration};

use crate::epidemic::gossip::random_peer;
use crate::interface::capabilities::{Probes, diskless};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};
use crate::interface::{Cluster, CommonQuantity, Model, NodeState, StateView, Vocabulary};

/// Push-sum: the average of all nodes' values by gossip.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct PushSum {
    /// Length of a round.
    pub round: SimDuration,
    /// Initial values of the nodes.
    pub values: Values,
    /// Maximum relative error at which a node's estimate counts as converged. Must be above 0.
    pub tolerance: f64,
    /// Number of rounds between a node's reports of its error. 0: never. Default: 1.
    #[serde(default = "every_round", alias = "told")]
    pub report_every: u32,
}

fn every_round() -> u32 {
    1
}

/// Initial values of the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Values {
    /// Each node starts with its index plus one.
    Index,
    /// One at the first node and zero elsewhere. The average is 1/n, so the protocol counts the nodes.
    OneHot,
}

/// Half of the sender's sum and weight.
#[derive(Clone, Debug)]
pub struct Half {
    sum: f64,
    weight: f64,
}

impl std::hash::Hash for Half {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        (self.sum.to_bits(), self.weight.to_bits()).hash(state);
    }
}

/// Settings that the nodes of a run share.
#[derive(Debug)]
pub struct NodeConfig {
    settings: PushSum,
    nodes: u32,
    average: f64,
}

/// A push-sum node, with its current sum and weight.
pub struct PushSumNode {
    shared: Arc<NodeConfig>,
    sum: f64,
    weight: f64,
    rounds: u32,
    settled: bool,
}

type Ctx<'a> = Context<'a, Half, ()>;

impl Node for PushSumNode {
    type Config = Arc<NodeConfig>;
    type Message = Half;
    type Timer = ();
    const MESSAGE_KINDS: &'static [&'static str] = &["half"];

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> PushSumNode {
        let sum = match shared.settings.values {
            Values::Index => f64::from(ctx.me().raw()) + 1.0,
            Values::OneHot => f64::from(u8::from(ctx.me().raw() == 0)),
        };
        ctx.arm((), shared.settings.round);
        PushSumNode { shared: Arc::clone(shared), sum, weight: 1.0, rounds: 0, settled: false }
    }

    fn on_message(&mut self, _: Peer, half: Half, _: &mut Ctx<'_>) {
        self.sum += half.sum;
        self.weight += half.weight;
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        let error = (self.estimate() / self.shared.average - 1.0).abs();
        let settled = error <= self.shared.settings.tolerance;
        if settled != self.settled {
            self.settled = settled;
            ctx.mark(if settled { "settled" } else { "unsettled" });
            ctx.measure("settled", i64::from(settled));
        }
        self.rounds += 1;
        let period = self.shared.settings.report_every;
        if period > 0 && self.rounds.is_multiple_of(period) {
            // Cap the reported error at nine times the average.
            ctx.measure("error_ppb", (error * 1e9).min(9e9) as i64);
        }
        (self.sum, self.weight) = (self.sum / 2.0, self.weight / 2.0);
        let to = random_peer(self.shared.nodes, ctx);
        ctx.send(to, Half { sum: self.sum, weight: self.weight });
        ctx.arm((), self.shared.settings.round);
    }

    fn message_kind(_: &Half) -> &'static str {
        "half"
    }
}

impl PushSumNode {
    /// Returns the current estimate of the average.
    #[must_use]
    pub fn estimate(&self) -> f64 {
        self.sum / self.weight
    }
}

impl Model for PushSum {
    type Node = PushSumNode;
    type Invariants = ();

    const NAME: &'static str = "PushSum";
    const SUMMARY: &'static str = "the average of all nodes' values by gossip (Kempe et al., FOCS'03)";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[(CommonQuantity::ConvergenceTime, "settled_ms_last")]
    }

    const WORDS: Option<Vocabulary> =
        Some(Vocabulary { roles: &[], marks: &["settled", "unsettled"], messages: &["half"] });
    const HOOKS: ModelHooks<Self> =
        ModelHooks { probes: Self::probes, capabilities: diskless, ..built_in_hooks!(PushSum) };

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        if cluster.nodes < 2 {
            return Err(ConfigError::new(String::new(), "an average needs at least 2 nodes"));
        }
        if self.round == SimDuration::ZERO {
            return Err(ConfigError::new("round", "more than 0"));
        }
        if !(self.tolerance.is_finite() && self.tolerance > 0.0) {
            return Err(ConfigError::new("tolerance", "a finite number above 0"));
        }
        Ok(())
    }

    fn offers(&self, _: &Call) -> bool {
        false
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<NodeConfig>>> {
        let n = f64::from(cluster.nodes);
        let average = match self.values {
            Values::Index => (n + 1.0) / 2.0,
            Values::OneHot => 1.0 / n,
        };
        cluster.alike(Arc::new(NodeConfig { settings: self.clone(), nodes: cluster.nodes, average }))
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        out.put("estimate", format_args!("{:.4}", node.estimate()));
        out.put("settled", node.settled);
    }
}

impl PushSum {
    fn probes(&self) -> Probes<'_, PushSumNode> {
        Probes { progress: Some(self), ..Probes::default() }
    }
}

impl ProgressProbe<PushSumNode> for PushSum {
    fn promise(&self) -> Promise {
        Promise::News
    }

    /// The estimates converge to the ratio of the sums and weights that are left.
    fn progress(&self, nodes: &[(Peer, &PushSumNode)], _: &Scope<'_>) -> Observed {
        let sum: f64 = nodes.iter().map(|(_, node)| node.sum).sum();
        let weight: f64 = nodes.iter().map(|(_, node)| node.weight).sum();
        let common = sum / weight;
        if !common.is_finite() {
            return Observed::NothingDue("the live members have lost all their weight; lower the loss");
        }
        let is_near = |estimate: f64, aim: f64| (estimate - aim).abs() <= self.tolerance * aim;
        let far = nodes.iter().filter(|(_, node)| !is_near(node.estimate(), common));
        let gap = |(node, _): &(Peer, _)| Gap { node: *node, topic: Topic::Named("the average"), version: 0 };
        let is_true = nodes.iter().all(|(_, node)| is_near(common, node.shared.average));
        Observed::News {
            gaps: far.map(gap).collect(),
            exception: (!is_true).then_some("lost or repeated messages have falsified the common estimate"),
        }
    }
}
