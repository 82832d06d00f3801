//! The charts, one per file, and their registry. To add a chart, add a file, a line here and a snapshot test.

pub mod amplification;
pub mod breakers;
pub mod candidates;
mod crowd;
pub mod cycle;
pub mod distributions;
pub mod effect;
pub mod goodput;
mod heat_rows;
pub mod heatmap;
pub mod hops;
pub mod infection;
pub mod latency;
mod operation_strip;
pub mod over_time;
pub mod pareto;
pub mod percentiles;
pub mod phases;
pub mod queues;
pub mod replicas;
pub mod sensitivity;
pub mod service_graph;
pub mod stability;
pub mod staleness;
pub mod suspicions;
pub mod throughput;
pub mod timeline;
mod violations;
pub mod visibility;
pub mod waterfall;
pub mod who_heard;
pub mod witness;

use checks::verdict::Witness;

use crate::case::Case;
use crate::input::Run;

/// A run chart's file name and render function. The function returns `None` if the run has no data for the chart.
pub type RunPlot = (&'static str, fn(&Run<'_>) -> Option<String>);

/// The charts of a run, in report order.
pub const RUN_PLOTS: &[RunPlot] = &[
    ("timeline.svg", |run| Some(timeline::timeline(run))),
    ("who-heard.svg", who_heard::who_heard),
    ("hops.svg", hops::hops),
    ("suspicions.svg", suspicions::suspicions_over_time),
    ("throughput.svg", throughput::throughput),
    ("latency.svg", latency::latency),
    ("percentiles.svg", percentiles::percentiles),
    ("staleness.svg", staleness::staleness),
    ("visibility.svg", visibility::visibility),
    ("replicas.svg", replicas::behind),
    ("siblings.svg", replicas::siblings),
    ("service-graph.svg", service_graph::service_graph),
    ("goodput.svg", goodput::goodput),
    ("queues.svg", queues::queues),
    ("amplification.svg", amplification::amplification),
    ("breakers.svg", breakers::breakers),
    ("waterfall.svg", waterfall::waterfall),
];

/// A violation diagram's file stem and render function. The function's first argument is the check's name.
pub type WitnessPlot = (&'static str, fn(&str, &Witness, &Case<'_>) -> Option<String>);

/// The diagrams of a violation, in report order.
pub const WITNESS_PLOTS: &[WitnessPlot] = &[("witness", witness::witness), ("cycle", cycle::cycle_graph)];
