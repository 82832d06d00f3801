//! The released items whose signatures have a frozen type.

#[cfg(feature = "pictures")]
mod pictures;
mod run;

#[cfg(feature = "pictures")]
pub use pictures::{
    FaultStrip, RUN_PLOTS, RunPlot, amplification, breakers, dissemination, goodput, hops, latency,
    over_time, over_time_with_axis, percentiles, queues, replica_lag, run_page, run_pictures, service_graph,
    siblings, staleness, suspicions_over_time, throughput, timeline, visibility, waterfall, write_run,
    write_slides,
};
pub use run::{Run, end_ns, fault_end_ns, fault_fill, isolated_nodes, run_name, statuses, story};
