//! The released functions that take the released `Record`. Each converts it, and calls the living function.

use std::collections::BTreeMap;
use std::mem::take;

use crate::consistency::weak::reported_losses::Write;
use crate::consistency::workloads::consumed::DeliveryGuarantee;
use crate::consistency::workloads::retained::Retention;
use crate::metric::availability::outage::Outage;
use crate::metric::gossip::BroadcastHops;
use crate::metric::gossip::detection::Suspicion;
use crate::metric::gossip::infection_curve::Curve;
use crate::metric::services::GraphStats;
use crate::metric::{Metrics, Phases};
use crate::properties::bounds::{Budget, BurnWindow, Goal};
use crate::properties::error_budget::{BudgetReport, PlannedWork};
use crate::stats::warm_up::SteadyState;
use crate::tables::Load;
use crate::verdict::{DetailedVerdict, Verdict};
use sim_core::__private::compat::Frozen;
use sim_core::{Measure, Peer, Record, SimDuration, Time, TraceSpan};

#[must_use]
pub fn agreed_from(record: &Record) -> Option<Time> {
    crate::consistency::weak::agreement::agreed_from(&record.thaw())
}

#[must_use]
pub fn agreement_check(record: &Record, within: SimDuration) -> Verdict {
    crate::consistency::weak::agreement::check(&record.thaw(), within)
}

#[must_use]
pub fn quiet_from(record: &Record) -> Time {
    crate::consistency::weak::agreement::quiet_from(&record.thaw())
}

#[must_use]
pub fn durability_check_run(record: &Record, settle: SimDuration) -> Verdict {
    crate::consistency::weak::durability::check_run(&record.thaw(), settle)
}

#[must_use]
pub fn consumed_check_run(record: &Record, guarantee: &DeliveryGuarantee) -> Verdict {
    crate::consistency::workloads::consumed::check_run(&record.thaw(), guarantee)
}

#[must_use]
pub fn delivery_check_run(record: &Record, settle: SimDuration, clients: Option<u32>) -> Verdict {
    crate::consistency::workloads::delivery::check_run(&record.thaw(), settle, clients)
}

#[must_use]
pub fn effects_check_run(record: &Record, settle: SimDuration, repeats: bool) -> Verdict {
    crate::consistency::workloads::effects::check_run(&record.thaw(), settle, repeats)
}

#[must_use]
pub fn retained_check_run(
    record: &Record,
    settle: SimDuration,
    clients: Option<u32>,
    keeps: &[Retention],
) -> Verdict {
    crate::consistency::workloads::retained::check_run(&record.thaw(), settle, clients, keeps)
}

#[must_use]
pub fn elections_won(record: &Record) -> u64 {
    crate::metric::elections_won(&record.thaw())
}

#[must_use]
pub fn leaderless(record: &Record) -> Vec<(Time, Time)> {
    crate::metric::leaderless(&record.thaw())
}

#[must_use]
pub fn longest(record: &Record) -> Option<Outage> {
    crate::metric::availability::outage::longest(&record.thaw())
}

#[must_use]
pub fn longest_per_client(record: &Record) -> Vec<SimDuration> {
    crate::metric::availability::outage::longest_per_client(&record.thaw())
}

#[must_use]
pub fn sustained_recovery(record: &Record, phases: &Phases) -> Option<SimDuration> {
    crate::metric::sustained_recovery(&record.thaw(), phases)
}

#[must_use]
pub fn compute(record: &Record, phases: &Phases) -> Metrics {
    crate::metric::compute(&record.thaw(), phases)
}

#[must_use]
pub fn critical_path_traces(record: &Record) -> BTreeMap<u64, Vec<&TraceSpan>> {
    crate::metric::critical_path::by_trace(&record.spans)
}

#[must_use]
pub fn broadcast_hops(record: &Record) -> Vec<BroadcastHops> {
    crate::metric::gossip::broadcast_hops(&record.thaw())
}

#[must_use]
pub fn suspicions(record: &Record) -> Vec<Suspicion> {
    crate::metric::gossip::detection::suspicions(&record.thaw())
}

#[must_use]
pub fn first_hearings(record: &Record) -> Vec<Measure> {
    crate::metric::gossip::first_hearings(&record.thaw())
}

pub fn lost_writes_store(record: &mut Record, lost: impl Iterator<Item = Write>) {
    let mut living = take(record).into();
    crate::consistency::weak::reported_losses::store(&mut living, lost);
    *record = living.into();
}

pub fn cost_store(record: &mut Record, cost: f64) {
    record.set_cost(cost);
}

pub fn edges(record: &Record) -> impl Iterator<Item = (&str, &str, &str)> {
    crate::metric::services::edges_in(&record.measures)
}

#[must_use]
pub fn graph_stats(record: &Record) -> Option<GraphStats> {
    crate::metric::services::graph_stats(&record.thaw())
}

#[must_use]
pub fn service_of(record: &Record, node: Peer) -> &str {
    record.group_of(node)
}

#[must_use]
pub fn measures_named<'a>(record: &'a Record, name: &str) -> &'a [Measure] {
    record.measures.get(name).map_or(&[], Vec::as_slice)
}

#[must_use]
pub fn edge_windows(record: &Record) -> String {
    crate::tables::edge_windows(&record.thaw())
}

#[must_use]
pub fn goodput(record: &Record) -> String {
    crate::tables::goodput(&record.thaw())
}

#[must_use]
pub fn loads(record: &Record) -> Vec<Load> {
    crate::tables::loads(&record.thaw())
}

#[must_use]
pub fn tables_objective(record: &Record, goal: &Goal) -> String {
    crate::tables::objective(&record.thaw(), goal)
}

#[must_use]
pub fn services(record: &Record) -> String {
    crate::tables::services(&record.thaw())
}

#[must_use]
pub fn tables_traces(record: &Record) -> String {
    crate::tables::traces(&record.thaw())
}

#[must_use]
pub fn available(record: &Record, metrics: &Metrics, min_share: f64) -> DetailedVerdict {
    crate::properties::available(&record.thaw(), metrics, min_share)
}

#[must_use]
pub fn budget(record: &Record, goal: &Goal) -> Option<Budget> {
    crate::properties::bounds::budget(&record.thaw(), goal)
}

#[must_use]
pub fn budget_over(record: &Record, goal: &Goal, period: Option<SimDuration>) -> Option<Budget> {
    crate::properties::bounds::budget_over(&record.thaw(), goal, period)
}

#[must_use]
pub fn burn_windows(record: &Record, goal: &Goal) -> Vec<BurnWindow> {
    crate::properties::bounds::burn_windows(&record.thaw(), goal)
}

#[must_use]
pub fn bounds_count(record: &Record, mark: &str, (lower, upper): (u64, u64)) -> DetailedVerdict {
    crate::properties::bounds::count(&record.thaw(), mark, (lower, upper))
}

#[must_use]
pub fn bounds_objective(record: &Record, goal: &Goal) -> DetailedVerdict {
    crate::properties::bounds::objective(&record.thaw(), goal)
}

#[must_use]
pub fn objective_over(record: &Record, goal: &Goal, period: Option<SimDuration>) -> DetailedVerdict {
    crate::properties::bounds::objective_over(&record.thaw(), goal, period)
}

#[must_use]
pub fn periods(record: &Record, goal: &Goal, period: SimDuration) -> Vec<(Time, f64)> {
    crate::properties::bounds::periods(&record.thaw(), goal, period)
}

#[must_use]
pub fn bounds_share(
    record: &Record,
    from: SimDuration,
    until: SimDuration,
    bounds: (f64, f64),
) -> DetailedVerdict {
    crate::properties::bounds::share(&record.thaw(), from, until, bounds)
}

#[must_use]
pub fn budget_report(
    record: &Record,
    goal: &Goal,
    period: Option<SimDuration>,
    planned: &[PlannedWork],
) -> Option<BudgetReport> {
    crate::properties::error_budget::budget_report(&record.thaw(), goal, period, planned)
}

#[must_use]
pub fn latency(record: &Record, share: f64, bound: SimDuration) -> DetailedVerdict {
    crate::properties::latency(&record.thaw(), share, bound)
}

#[must_use]
pub fn live(record: &Record, metrics: &Metrics, phases: &Phases, min_share: f64) -> DetailedVerdict {
    crate::properties::live(&record.thaw(), metrics, phases, min_share)
}

#[must_use]
pub fn reaches(record: &Record, mark: &str) -> DetailedVerdict {
    crate::properties::reaches(&record.thaw(), mark)
}

#[must_use]
pub fn recovers(record: &Record, phases: &Phases, within: SimDuration) -> DetailedVerdict {
    crate::properties::recovers(&record.thaw(), phases, within)
}

#[must_use]
pub fn sometimes(record: &Record, mark: &str) -> DetailedVerdict {
    crate::properties::sometimes(&record.thaw(), mark)
}

#[must_use]
pub fn steady(record: &Record, max_elections: u32) -> DetailedVerdict {
    crate::properties::steady(&record.thaw(), max_elections)
}

#[must_use]
pub fn steady_state(record: &Record) -> Option<SteadyState> {
    crate::stats::warm_up::steady_state(&record.thaw())
}

impl Curve {
    #[must_use]
    pub fn of(record: &Record) -> Option<Curve> {
        Curve::from_record(&record.thaw())
    }
}
