//! Samples of the nodes' state, during a run and at its end.

use std::any::Any;

use sim_core::records::Unready;
use sim_core::records::audit::Fact;
use sim_core::{Peer, SimDuration, States, Time};

use crate::interface::capabilities::{Probes, probes_of};
use crate::interface::deadlock::Deadlocks;
use crate::interface::surviving_writes::SurvivingWrites;
use crate::interface::{Contents, Model, Replicas};

/// A sample of the data stored across all nodes that are up.
#[derive(Default)]
pub struct ClusterSample {
    /// See [`Model::replicas`].
    pub replicas: Option<Replicas>,
    /// See [`Model::held`].
    pub held: Option<Contents>,
    /// See [`Model::backlog`].
    pub backlog: Option<Vec<(Peer, i64)>>,
    /// The result of the `DeadlockProbe`.
    pub deadlocks: Deadlocks,
    /// See `ModelHooks::position`.
    pub positions: Vec<(Peer, Option<u64>)>,
    /// See `ModelHooks::writes`.
    pub writes: Option<EarlierWrites>,
    /// Whether every replica has the writes of `SampleKind::Spread`.
    pub have_spread: bool,
}

/// Returns whether every replica is up and has some earlier writes, or what replaced them.
pub type HaveSpread<N> = Box<dyn Fn(&[(Peer, &N)]) -> bool>;

/// The writes that the replicas had at one moment: the [`HaveSpread`] of the model's node type.
pub struct EarlierWrites(Box<dyn Any>);

/// Selects which part of [`ClusterSample`] to sample.
#[derive(Clone, Copy)]
pub enum SampleKind<'w> {
    /// Only `replicas`.
    Replicas,
    /// Only `held`.
    Held,
    /// Only `deadlocks`.
    Deadlocks,
    /// Only `positions`.
    Positions,
    /// Only `writes`.
    Writes,
    /// Only `have_spread`.
    Spread(&'w EarlierWrites),
    /// The parts that the end of a run needs.
    Final,
}

/// Values that the model computes from the final state of a run.
pub struct FinalState {
    /// See [`Model::cost`].
    pub cost: Option<f64>,
    /// See [`Model::survivors`].
    pub survivors: Option<SurvivingWrites>,
    /// The result of the `AuditProbe`.
    pub facts: Vec<Fact>,
    /// See `AuditProbe::applied_requests`.
    pub applied_requests: Vec<u64>,
    /// See `AuditProbe::hides_losses`.
    pub hides_losses: bool,
    /// The result of the `TotalsProbe`.
    pub marks: Vec<(&'static str, u64)>,
    /// The result of the `ReadinessProbe`.
    pub unready: Option<Unready>,
    /// The result of the `QueueProbe`.
    pub open_messages: Vec<(String, Vec<SimDuration>)>,
}

impl ClusterSample {
    #[inline(never)]
    pub(super) fn of<M: Model>(
        model: &M,
        states: States<'_, M::Node>,
        at: Time,
        kind: SampleKind<'_>,
    ) -> ClusterSample {
        let mut nodes: Vec<(Peer, &M::Node)> = Vec::with_capacity(states.len());
        nodes.extend(states.live());
        let (mut sample, all_up) = (ClusterSample::default(), nodes.len() == states.len());
        match kind {
            SampleKind::Deadlocks => {
                let found = probes_of(model).deadlocks.map(|probe| probe.deadlocks(&mut nodes.into_iter()));
                sample.deadlocks = found.unwrap_or_default();
            }
            SampleKind::Positions => {
                let position = |node| M::HOOKS.position.and_then(|of| of(node));
                sample.positions = nodes.iter().map(|(peer, node)| (*peer, position(node))).collect();
            }
            SampleKind::Writes => {
                sample.writes = const { M::HOOKS.writes }.map(|of| EarlierWrites(Box::new(of(&nodes))));
            }
            SampleKind::Spread(EarlierWrites(earlier)) => {
                sample.have_spread = const { M::HOOKS.writes.is_some() }
                    && earlier.downcast_ref::<HaveSpread<M::Node>>().is_some_and(|test| test(&nodes));
            }
            SampleKind::Replicas | SampleKind::Held | SampleKind::Final => {
                if M::REPLICATED && !matches!(kind, SampleKind::Held) {
                    sample.replicas = M::replicas(&nodes, at);
                }
                // Skip the stored objects if a replica is down, because its contents are unknown. Also skip them if the
                // replicas agree, because `replicas` then has the full state.
                let is_unsettled = sample.replicas.as_ref().is_none_or(|found| found.unsettled > 0);
                if !matches!(kind, SampleKind::Replicas) && (!M::REPLICATED || all_up && is_unsettled) {
                    sample.held = M::held(nodes.iter().copied());
                }
                if matches!(kind, SampleKind::Final) && all_up {
                    sample.backlog = M::backlog(nodes.iter().copied());
                }
            }
        }
        sample
    }
}

impl FinalState {
    #[inline(never)]
    pub(super) fn of<M: Model>(
        model: &M,
        states: States<'_, M::Node>,
        at: Time,
        is_audited: bool,
    ) -> FinalState {
        let Probes { audit, totals, readiness, queues, .. } = probes_of(model);
        FinalState {
            cost: M::cost(states.live(), at),
            survivors: M::survivors(states.live(), at),
            facts: audit
                .filter(|_| is_audited)
                .map_or_else(Vec::new, |audit| audit.final_facts(&mut states.live(), at)),
            applied_requests: audit.map_or_else(Vec::new, |audit| audit.applied_requests(&mut states.live())),
            hides_losses: audit.is_some_and(|audit| audit.hides_losses()),
            marks: totals.map_or_else(Vec::new, |totals| totals.final_marks(&mut states.live())),
            unready: readiness.and_then(|probe| probe.unready(&mut states.live(), at)),
            open_messages: queues
                .map_or_else(Vec::new, |queues| queues.open_messages(&mut states.live(), at)),
        }
    }
}
