//! A benchmark model for failure detectors. Nodes form a ring, and each node sends heartbeats to its successors, which
//! monitor it.
//!
//! It measures the metrics of Chen, Toueg & Aguilera 2002, §2.2: the rate and duration of false suspicions, the
//! fraction of time in which the detector is right, and the time from a crash to the final suspicion. Each node of a
//! run is an independent experiment.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sim_core::{Call, ConfigError, Context, Describe, Node, NodeGroup, Peer, SimDuration};

use crate::interface::capabilities::diskless;
use crate::interface::facts::{Beliefs, Heartbeats};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{Cluster, CommonQuantity, Model, NodeState, StateView, Vocabulary};
use crate::kit::detector::{Detector, PeerMonitor};

/// A benchmark for failure detectors: nodes in a ring send heartbeats and monitor each other.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Detectors {
    /// Interval between a node's heartbeats. A node sends at each multiple of the interval on its own clock.
    pub interval: SimDuration,
    /// Failure detector to measure.
    pub detector: Detector,
    /// Number of nodes that monitor each node: its successors in the ring. Default: 1.
    #[serde(default = "one")]
    pub watchers: u32,
}

fn one() -> u32 {
    1
}

/// A numbered heartbeat from a monitored node.
#[derive(Clone, Debug, Hash)]
pub struct Heartbeat {
    /// Sequence number, starting at 1. Heartbeat n is sent after n intervals on the sender's clock.
    pub number: u64,
}

/// Timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Time to send heartbeats.
    Beat,
    /// Time to check whether a monitored node has been silent for too long. Holds the node's index among the
    /// predecessors, nearest first.
    Deadline(u32),
}

/// Settings that the nodes of a run share.
#[derive(Debug)]
pub struct NodeConfig {
    settings: Detectors,
    nodes: u32,
}

/// A ring member that sends heartbeats and monitors its predecessors.
pub struct DetectorNode {
    shared: Arc<NodeConfig>,
    me: u32,
    /// For each monitored predecessor, nearest first: its failure detector, and whether it is suspected.
    watches: Vec<(PeerMonitor, bool)>,
}

type Ctx<'a> = Context<'a, Heartbeat, Timer>;

impl Node for DetectorNode {
    type Config = Arc<NodeConfig>;
    type Message = Heartbeat;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = &["heartbeat"];

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> DetectorNode {
        let now = ctx.now();
        let watch = || (PeerMonitor::new(&shared.settings.detector, now), false);
        let watches: Vec<_> = std::iter::repeat_with(watch).take(shared.settings.watchers as usize).collect();
        let node = DetectorNode { shared: Arc::clone(shared), me: ctx.me().raw(), watches };
        for back in 0..node.watches.len() {
            ctx.measure("watches", i64::from(node.predecessor(back).raw()));
            node.arm(back, ctx);
        }
        node.arm_beat(ctx);
        node
    }

    fn on_message(&mut self, from: Peer, heartbeat: Heartbeat, ctx: &mut Ctx<'_>) {
        let nodes = self.shared.nodes;
        let back = ((ctx.me().raw() + nodes - 1 - from.raw()) % nodes) as usize;
        let now = ctx.now();
        // A forged heartbeat can name a node that this one does not watch.
        let Some((watch, suspected)) = self.watches.get_mut(back) else { return };
        watch.heartbeat(heartbeat.number, now);
        if !watch.suspects(now) {
            if *suspected {
                *suspected = false;
                ctx.mark("trusted again");
                ctx.measure("trusted", i64::from(from.raw()));
            }
            self.arm(back, ctx);
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        let nodes = self.shared.nodes;
        match timer {
            Timer::Beat => {
                let interval = self.shared.settings.interval.0;
                let number = (ctx.now().0 + interval / 2) / interval;
                for ahead in 1..=self.shared.settings.watchers {
                    ctx.send(Peer::node((ctx.me().raw() + ahead) % nodes), Heartbeat { number });
                }
                self.arm_beat(ctx);
            }
            Timer::Deadline(back) => {
                let (watch, suspected) = &mut self.watches[back as usize];
                if watch.suspects(ctx.now()) && !*suspected {
                    *suspected = true;
                    ctx.mark("suspected");
                    ctx.measure("suspected", i64::from(self.predecessor(back as usize).raw()));
                }
            }
        }
    }

    fn message_bytes(_: &Heartbeat) -> u32 {
        32
    }

    fn message_kind(_: &Heartbeat) -> &'static str {
        "heartbeat"
    }
}

impl DetectorNode {
    /// Returns the node that the watch with index `back` monitors.
    fn predecessor(&self, back: usize) -> Peer {
        let nodes = self.shared.nodes;
        Peer::node((self.me + nodes - 1 - back as u32) % nodes)
    }

    fn show_facts(&self, view: &mut StateView<'_>) {
        let watched = || (0..self.watches.len()).map(|back| self.predecessor(back));
        let suspects = watched().zip(&self.watches).filter(|(_, (_, suspected))| *suspected);
        view.show(&Beliefs::new(suspects.map(|(member, _)| member)));
        let heartbeats = Heartbeats::new(watched());
        view.show(&match self.shared.settings.detector {
            Detector::Timeout(timeout) => heartbeats.timeout(timeout),
            _ => heartbeats,
        });
    }

    fn arm(&self, back: usize, ctx: &mut Ctx<'_>) {
        let after = self.watches[back].0.deadline().since(ctx.now());
        ctx.arm(Timer::Deadline(back as u32), after);
    }

    /// Arms the timer for the next multiple of the interval. Skips a multiple that is at most half an interval away, so
    /// that a timer that fires slightly early does not cause two heartbeats.
    fn arm_beat(&self, ctx: &mut Ctx<'_>) {
        let interval = self.shared.settings.interval.0;
        let next = ((ctx.now().0 + interval / 2) / interval + 1) * interval;
        ctx.arm(Timer::Beat, SimDuration(next - ctx.now().0));
    }
}

impl Model for Detectors {
    type Node = DetectorNode;
    type Invariants = ();

    const NAME: &'static str = "Detectors";
    const SUMMARY: &'static str =
        "a heartbeat ring that benchmarks failure detectors: timeout, phi accrual, NFD-S, NFD-E";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[(CommonQuantity::DetectionTime, "first_suspicion_ms")]
    }

    const WORDS: Option<Vocabulary> =
        Some(Vocabulary { roles: &[], marks: &["suspected", "trusted again"], messages: &["heartbeat"] });
    const HOOKS: ModelHooks<Self> = ModelHooks { capabilities: diskless, ..built_in_hooks!(Detectors) };

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        if self.interval == SimDuration::ZERO {
            return Err(ConfigError::new("interval", "more than 0"));
        }
        let under = |error: ConfigError| error.within("detector");
        self.detector.validate(self.interval).map_err(under)?;
        if self.watchers == 0 || self.watchers >= cluster.nodes {
            let message =
                format!("must be 1 to {} (the number of other nodes)", cluster.nodes.saturating_sub(1));
            return Err(ConfigError::new("watchers", message));
        }
        Ok(())
    }

    /// Estimates the memory for one detector per watched node.
    fn memory(&self, cluster: &Cluster) -> u64 {
        u64::from(cluster.nodes) * u64::from(self.watchers) * 128
    }

    fn offers(&self, _: &Call) -> bool {
        false
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<NodeConfig>>> {
        cluster.alike(Arc::new(NodeConfig { settings: self.clone(), nodes: cluster.nodes }))
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        for (back, (_, suspected)) in node.watches.iter().enumerate() {
            out.indexed("node before it", back as u64 + 1, if *suspected { "suspected" } else { "trusted" });
        }
        if out.wants_facts() {
            node.show_facts(out);
        }
    }
}
