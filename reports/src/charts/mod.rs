//! The charts, one per file, and their registry. To add a chart, add a file, a line here and a snapshot test.

pub(crate) mod cycle;
pub(crate) mod frames;
pub mod gossip;
pub(crate) mod latency;
pub(crate) mod percentiles;
pub(crate) mod replicas;
mod role_counts;
#[cfg(feature = "pictures")]
pub mod run_charts;
pub(crate) mod services;
pub(crate) mod staleness;
pub mod studies;
mod subscriptions;
pub(crate) mod throughput;
pub mod timeline;
pub(crate) mod visibility;
pub(crate) mod witness;

use checks::verdict::Witness;

use crate::data::Run;
use crate::data::violation_context::ViolationContext;

/// A run chart's file name and render function. The function returns `None` if the run has no data for the chart.
pub type RunPlot = (&'static str, fn(&Run<'_>) -> Option<String>);

/// The charts of a run, in report order.
pub const RUN_PLOTS: &[RunPlot] = &[
    ("timeline.svg", |run| Some(timeline::timeline(run))),
    ("who-heard.svg", gossip::dissemination::dissemination),
    ("hops.svg", gossip::hops::hops),
    ("suspicions.svg", gossip::suspicions::suspicions_over_time),
    ("throughput.svg", throughput::throughput),
    ("latency.svg", latency::latency),
    ("percentiles.svg", percentiles::percentiles),
    ("staleness.svg", staleness::staleness),
    ("visibility.svg", visibility::visibility),
    ("replicas.svg", replicas::replica_lag),
    ("siblings.svg", replicas::siblings),
    ("service-graph.svg", services::service_graph::service_graph),
    ("goodput.svg", services::goodput::goodput),
    ("queues.svg", services::queues::queues),
    ("pools-and-locks.svg", services::resources::pools_and_locks),
    ("lag.svg", subscriptions::lag),
    ("publish-to-done.svg", subscriptions::publish_to_done),
    ("amplification.svg", services::amplification::amplification),
    ("breakers.svg", services::breakers::breakers),
    ("waterfall.svg", services::waterfall::waterfall),
];

/// A violation diagram's file stem and render function. The function's first argument is the check's name.
pub type WitnessPlot = (&'static str, fn(&str, &Witness, &ViolationContext<'_>) -> Option<String>);

/// The diagrams of a violation, in report order.
pub const WITNESS_PLOTS: &[WitnessPlot] = &[("witness", witness::witness), ("cycle", cycle::cycle_graph)];
