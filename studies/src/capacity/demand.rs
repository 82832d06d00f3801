//! The hand calculation: a resource with n units, which an operation holds for t seconds, allows n / t operations a second.

use std::ops::ControlFlow;

use models::interface::planning::MarkCounts;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::RunRequest;
use serde::Serialize;
use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::nodes::dispatch::NodeInput;
use sim_core::engine::observer::SimEvent;
use sim_core::faults::FaultKind;
use sim_core::{Distribution, Fingerprint, Observer, Time, Violation};

use crate::bad_days::{BadDay, SLOWDOWN};

/// The demand for one resource.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Demand {
    /// The service or node that has the resource.
    pub of: String,
    /// Plural noun, such as `workers`.
    pub resource: String,
    pub units: f64,
    /// The mean time for which one of the load's operations holds a unit.
    pub seconds: f64,
    /// The rate at which all units are always busy.
    pub rate: f64,
    #[serde(skip)]
    pub(super) doubled: Vec<String>,
}

/// Returns the demands that a model declares, for the methods' shares of the load. The tightest comes first.
pub(super) fn declared(
    loaded: &ValidScenario,
    methods: &[f64],
    day: Option<&BadDay>,
    marks: &MarkCounts,
) -> Option<Vec<Demand>> {
    let slow = day.and_then(BadDay::slow_group).map(|group| (group, SLOWDOWN));
    let resources = loaded.scenario.model.get().capabilities().planning?.resources(methods, slow, marks);
    Some(sorted(resources.into_iter().map(|resource| {
        let lost = day.and_then(|day| day.lost.get(&resource.group)).copied().unwrap_or(0);
        let units =
            resource.units * resource.instances.map_or(1.0, |count| count.saturating_sub(lost).into());
        let (of, seconds, doubled) = (resource.group, resource.busy, resource.doubled);
        Demand { of, resource: resource.name, units, seconds, rate: units / seconds, doubled }
    })))
}

/// Returns the demand for the busiest node's processor, from the inputs that it handles in a run after `start`.
pub(super) fn counted(loaded: &ValidScenario, seed: u64, start: Time) -> Vec<Demand> {
    let scenario = &loaded.scenario;
    let mut counter =
        Inputs { during: start..Time::ZERO + scenario.run.duration, counts: Vec::new(), slowed: Vec::new() };
    let record = RunRequest::new(loaded, seed).observer(&mut counter).attempt().record;
    let groups = scenario.model.get().runnable().erased_groups(&scenario.cluster.machines());
    let processors =
        groups.iter().flat_map(|group| std::iter::repeat_n(&group.processor, group.count as usize));
    let operations = record.history.entries.len().max(1) as f64;
    let mean = |time: &Distribution| time.mean().map_or(0.0, |mean| mean.as_secs_f64());
    let demands = processors.zip(&record.nodes).zip(&counter.counts).enumerate().map(
        |(index, ((cpu, node), counts))| {
            let times = [
                mean(&cpu.message),
                if cpu.dedicated_timer_thread { 0.0 } else { mean(&cpu.timer) },
                mean(&cpu.request),
                mean(&cpu.sync_completion),
            ];
            let factor = if counter.slowed.contains(&index) { SLOWDOWN } else { 1.0 };
            let seconds = factor
                * counts.iter().zip(times).map(|(count, time)| *count as f64 * time).sum::<f64>()
                / operations;
            let (units, doubled) = (
                f64::from(cpu.workers),
                vec![format!("cluster.processor.workers={}", 2 * u64::from(cpu.workers))],
            );
            Demand {
                of: node.name.clone(),
                resource: "processors".into(),
                units,
                seconds,
                rate: units / seconds,
                doubled,
            }
        },
    );
    sorted(demands).into_iter().take(1).collect()
}

fn sorted(demands: impl Iterator<Item = Demand>) -> Vec<Demand> {
    let mut all: Vec<Demand> = demands
        .filter(|demand| demand.seconds > 0.0 && demand.seconds.is_finite() && demand.rate.is_finite())
        .collect();
    all.sort_by(|a, b| a.rate.total_cmp(&b.rate));
    all
}

/// Counts each node's messages, timers, requests and disk completions.
struct Inputs {
    during: std::ops::Range<Time>,
    counts: Vec<[u64; 4]>,
    slowed: Vec<usize>,
}

impl Observer<AnyNode> for Inputs {
    fn before(&mut self, at: Time, _: Fingerprint, event: &SimEvent<'_, AnyNode>) -> ControlFlow<Violation> {
        match event {
            SimEvent::Injected(injection) if injection.fault == FaultKind::Slow => {
                self.slowed.extend(injection.targets.iter().map(|node| node.index()));
            }
            SimEvent::Work { node, work } if self.during.contains(&at) => {
                let kind = match work {
                    NodeInput::Message { .. } => 0,
                    NodeInput::Timer(_) => 1,
                    NodeInput::Request(_) => 2,
                    NodeInput::Synced(..) => 3,
                    _ => return ControlFlow::Continue(()),
                };
                self.counts.resize(self.counts.len().max(node.index() + 1), [0; 4]);
                self.counts[node.index()][kind] += 1;
            }
            _ => {}
        }
        ControlFlow::Continue(())
    }
}
