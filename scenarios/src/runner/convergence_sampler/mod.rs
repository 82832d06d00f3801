//! Samples replica state during a run and records whether the replicas agree. Results go into the run's record: the
//! per-node measures `replica_behind` and `replica_versions`, the measure `replicas_unsettled`, and the list of values
//! on which all replicas agreed.
//!
//! Sampling happens between events and does not affect the run. It is slow, so replicas are compared only at the end
//! unless a check needs more. Later writes can hide a lost write, so a run with faults also samples the stored objects
//! a few times. `progress` takes the samples of the liveness checks, `lag` those of the logs, `catch_up` those after
//! a fault, and `early_end` those that can end a run.

mod catch_up;
mod conditions;
pub mod early_end;
mod lag;
mod progress;

use std::ops::ControlFlow;

use checks::consistency::workloads::backlog;
use checks::metric::on_request::REPLICA_CONVERGENCE;
use models::interface::Replicas;
use models::interface::runnable::{Convergence, SampleKind, Simulation};
use sim_core::records::Record;
use sim_core::{Peer, SimDuration, Time};

use crate::format::schema::metrics::AGREEMENT;
use crate::format::schema::{CheckSpec, Scenario};
use crate::runner::deadlocks::DeadlockWatch;
use catch_up::CatchUpWatch;
use early_end::EarlyEnd;
use lag::LagWatch;
use progress::ProgressWatch;

/// Interval between replica comparisons.
const SAMPLE_INTERVAL: SimDuration = SimDuration::ms(10);
/// Maximum number of replica comparisons per run. Long runs use a longer interval.
const SAMPLES_MAX: u64 = 100_000;

/// Number of samples taken to detect lost writes while faults are injected.
const LOSS_SAMPLES: u64 = 32;
/// Sampling for lost writes stores at most one object per this many events, so that it costs only a fraction of the
/// run.
const EVENTS_PER_OBJECT: u64 = 20;

/// Samples the nodes' state during a run and accumulates the results for the record.
#[derive(Default)]
pub struct ReplicaSampler {
    /// The end of the run, and time of the final sample.
    end: Time,
    /// True to compare replicas periodically, and not only at the end.
    is_periodic: bool,
    /// Time of the latest periodic comparison.
    compared_at: Time,
    /// Number of objects in the samples for lost writes.
    objects: u64,
    /// Remaining times at which to sample for lost writes, latest first.
    loss_times: Vec<Time>,
    convergence: Convergence,
    backlog: Option<Vec<(Peer, i64)>>,
    deadlocks: DeadlockWatch,
    progress: Option<ProgressWatch>,
    lag: Option<LagWatch>,
    catch_up: Option<CatchUpWatch>,
    pub(super) early_end: Option<EarlyEnd>,
}

impl ReplicaSampler {
    /// Creates the sampler for a scenario. It compares replicas only at the end, unless the scenario has a `ReplicasConverge`
    /// check or asks for the time until they agree.
    pub(crate) fn of(scenario: &Scenario, end: Time) -> ReplicaSampler {
        let times_catch_up = scenario.requested_metrics().any(|name| name == REPLICA_CONVERGENCE);
        let checks_agreement = times_catch_up
            || scenario.all_checks().any(|check| matches!(check, CheckSpec::ReplicasConverge(_)))
            || scenario.requested_metrics().any(|name| name == AGREEMENT);
        let often = checks_agreement && scenario.model.get().constants().replicated;
        ReplicaSampler {
            is_periodic: often,
            loss_times: loss_sample_times(scenario),
            deadlocks: DeadlockWatch::of(scenario),
            progress: ProgressWatch::of(scenario),
            lag: LagWatch::of(scenario, end),
            catch_up: times_catch_up.then(CatchUpWatch::default),
            ..ReplicaSampler::only_at(end)
        }
    }

    /// Creates a sampler that takes only the final sample.
    pub(crate) fn only_at(end: Time) -> ReplicaSampler {
        ReplicaSampler { end, ..ReplicaSampler::default() }
    }

    /// Runs `world` until `until`, pausing to take each scheduled sample. Breaks if the run has ended.
    pub(crate) fn advance(&mut self, world: &mut dyn Simulation, until: Time) -> ControlFlow<()> {
        let end = self.end;
        let every = SAMPLE_INTERVAL.max(SimDuration(end.0 / SAMPLES_MAX));
        loop {
            let comparison = if self.is_periodic { self.compared_at + every } else { Time::NEVER };
            let next = comparison.min(self.loss_times.last().copied().unwrap_or(Time::NEVER)).min(end);
            let progress_at = self.progress.as_ref().map_or(Time::NEVER, ProgressWatch::next);
            let next = next.min(self.deadlocks.next()).min(progress_at).min(until);
            let next = self.early_end.as_ref().map_or(next, |early| next.min(early.next));
            let next = self.lag.as_ref().map_or(next, |lag| next.min(lag.next));
            let has_stopped = world.run(next) != ControlFlow::Continue(());
            if let Some(progress) = &mut self.progress
                && (has_stopped || next == progress_at || next == end)
            {
                progress.sample(world);
            }
            if let Some(lag) = self.lag.as_mut().filter(|lag| has_stopped || next == lag.next || next == end)
            {
                lag.observe(world.now(), &world.sample(SampleKind::Positions).positions);
            }
            if has_stopped || self.early_end.as_mut().is_some_and(|early| early.ends(world.record(), next)) {
                return ControlFlow::Break(());
            }
            self.deadlocks.observe(next, next == end, || world.sample(SampleKind::Deadlocks).deadlocks);
            if next == end {
                self.finish(world);
                return ControlFlow::Break(());
            }
            if next == comparison {
                self.compared_at = next;
                if let Some(found) = world.sample(SampleKind::Replicas).replicas {
                    self.compare(world, found);
                }
            }
            if self.loss_times.pop_if(|at| *at == next).is_some()
                && self.objects <= world.events() / EVENTS_PER_OBJECT
                && world.all_nodes_up()
                && let Some(held) = world.sample(SampleKind::Held).held
            {
                self.objects += held.len() as u64;
                self.convergence.add_contents(next, held);
            }
            if next == until {
                return ControlFlow::Continue(());
            }
        }
    }

    /// Stores the final sample, taken at the end of the run.
    fn finish(&mut self, world: &dyn Simulation) {
        let (at, all_up, holdings) = (world.now(), world.all_nodes_up(), world.sample(SampleKind::Final));
        self.backlog = holdings.backlog;
        if let Some(held) = holdings.held {
            self.convergence.add_contents(at, held);
        }
        if let Some(found) = holdings.replicas {
            // If all nodes are up and agree, the agreed objects are the complete state: no node stores any other.
            if all_up && found.unsettled == 0 {
                self.convergence.add_contents(at, found.agreed.clone());
            }
            self.compare(world, found);
        }
    }

    fn compare(&mut self, world: &dyn Simulation, found: Replicas) {
        if let Some(catch_up) = &mut self.catch_up {
            catch_up.observe(world, found.unsettled == 0);
        }
        self.convergence.compare(world.now(), world.all_nodes_up(), found);
    }

    /// Writes the sampled results into the record.
    pub(crate) fn write_to(self, record: &mut Record) {
        self.deadlocks.write_to(record);
        if let Some(progress) = self.progress {
            progress.write_to(record);
        }
        if let Some(lag) = self.lag {
            lag.write_to(record);
        }
        if let Some(catch_up) = self.catch_up {
            catch_up.write_to(record);
        }
        if let Some(jobs) = self.backlog {
            backlog::store(record, jobs);
        }
        self.convergence.write_to(record, self.is_periodic);
    }
}

/// Returns the times at which to sample for lost writes, latest first. Samples are evenly spaced during the fault
/// phase. One is taken when faults heal, and the rest follow at doubling intervals. The times do not depend on the
/// recovery period, so a longer run takes every sample that a shorter run takes.
fn loss_sample_times(scenario: &Scenario) -> Vec<Time> {
    let schedule = scenario.run.schedule();
    let mut looks = vec![schedule.heal_at];
    if !scenario.faults.is_empty() {
        let step = (schedule.heal_at.0 / LOSS_SAMPLES).max(SAMPLE_INTERVAL.0);
        looks.extend(
            (1..LOSS_SAMPLES).map(|look| SimDuration(look * step)).filter(|at| *at < schedule.heal_at),
        );
        let later = std::iter::successors(Some(step), |wait| wait.checked_mul(2));
        looks.extend(later.map(|wait| schedule.heal_at.saturating_add(SimDuration(wait))));
    }
    // After clients stop, no write can hide a loss from the final sample.
    looks.retain(|at| *at < schedule.stop_at);
    looks.sort_unstable();
    looks.into_iter().rev().map(|at| Time::ZERO + at).collect()
}
