//! The released functions that draw a run. Each converts the run, and calls the living function.

use std::marker::PhantomData;
use std::path::{Path, PathBuf};

use super::Run;
use crate::charts::frames::fault_strip as living;
use crate::charts::frames::time_series::{ChartOptions, Line};
use crate::charts::run_charts::Picture;
use crate::draw::axis::Axis;
use crate::draw::canvas::Canvas;
use crate::draw::chart::Chart;
use crate::pages::atomic_write::ReportError;
use sim_core::__private::compat::Frozen;
use sim_core::Record;

#[must_use]
pub fn over_time(record: &Record, lines: Vec<Line>, options: ChartOptions<'_>) -> Option<String> {
    crate::charts::frames::time_series::over_time(&record.thaw(), lines, options)
}

#[must_use]
pub fn over_time_with_axis(
    record: &Record,
    lines: Vec<Line>,
    options: ChartOptions<'_>,
    axis: impl FnOnce(f64) -> Axis,
) -> Option<String> {
    crate::charts::frames::time_series::over_time_with_axis(&record.thaw(), lines, options, axis)
}

#[must_use]
pub fn dissemination(run: &Run<'_>) -> Option<String> {
    crate::charts::gossip::dissemination::dissemination(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn hops(run: &Run<'_>) -> Option<String> {
    crate::charts::gossip::hops::hops(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn suspicions_over_time(run: &Run<'_>) -> Option<String> {
    crate::charts::gossip::suspicions::suspicions_over_time(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn latency(run: &Run<'_>) -> Option<String> {
    crate::charts::latency::latency(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn percentiles(run: &Run<'_>) -> Option<String> {
    crate::charts::percentiles::percentiles(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn replica_lag(run: &Run<'_>) -> Option<String> {
    crate::charts::replicas::replica_lag(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn siblings(run: &Run<'_>) -> Option<String> {
    crate::charts::replicas::siblings(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn run_pictures(run: &Run<'_>) -> Vec<Picture> {
    crate::charts::run_charts::run_pictures(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn amplification(run: &Run<'_>) -> Option<String> {
    crate::charts::services::amplification::amplification(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn breakers(run: &Run<'_>) -> Option<String> {
    crate::charts::services::breakers::breakers(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn goodput(run: &Run<'_>) -> Option<String> {
    crate::charts::services::goodput::goodput(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn queues(run: &Run<'_>) -> Option<String> {
    crate::charts::services::queues::queues(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn service_graph(run: &Run<'_>) -> Option<String> {
    crate::charts::services::service_graph::service_graph(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn waterfall(run: &Run<'_>) -> Option<String> {
    crate::charts::services::waterfall::waterfall(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn staleness(run: &Run<'_>) -> Option<String> {
    crate::charts::staleness::staleness(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn throughput(run: &Run<'_>) -> Option<String> {
    crate::charts::throughput::throughput(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn timeline(run: &Run<'_>) -> String {
    crate::charts::timeline::timeline(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn visibility(run: &Run<'_>) -> Option<String> {
    crate::charts::visibility::visibility(&run.with(&run.record.thaw()))
}

#[must_use]
pub fn run_page(run: &Run<'_>, pictures: &[Picture]) -> String {
    crate::pages::run::run_page(&run.with(&run.record.thaw()), pictures)
}

/// Writes a run's charts and `report.html`, and removes stale charts of an earlier report. Creates `folder` if needed.
/// Returns the paths, `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_run(run: &Run<'_>, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    crate::pages::write_reports::write_run(&run.with(&run.record.thaw()), folder)
}

pub fn write_slides(run: &Run<'_>, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    crate::pages::write_reports::write_slides(&run.with(&run.record.thaw()), folder)
}

pub type RunPlot = (&'static str, fn(&Run<'_>) -> Option<String>);

macro_rules! plots {
    ($($index:literal)*) => {
        &[$((crate::charts::RUN_PLOTS[$index].0, |run| crate::charts::RUN_PLOTS[$index].1(&run.with(&run.record.thaw())))),*]
    };
}

pub const RUN_PLOTS: &[RunPlot] = plots!(0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19);

/// The living strip borrows a living record, so this one lays its bars out for each call.
#[derive(Clone, Debug)]
pub struct FaultStrip<'a> {
    faults: Vec<sim_core::__private::Injection>,
    end_ns: u64,
    width: f64,
    record: PhantomData<&'a Record>,
}

impl<'a> FaultStrip<'a> {
    #[must_use]
    pub fn of(record: &'a Record, end_ns: u64, width: f64) -> FaultStrip<'a> {
        FaultStrip { faults: record.faults.thaw(), end_ns, width, record: PhantomData }
    }

    fn living(&self) -> living::FaultStrip<'_> {
        living::FaultStrip::new(&self.faults, self.end_ns, self.width)
    }

    #[must_use]
    pub fn height(&self) -> f64 {
        self.living().height()
    }

    #[must_use]
    pub fn spans(&self) -> Vec<(u64, u64)> {
        self.living().spans()
    }

    pub fn ground(&self, canvas: &mut Canvas, chart: &Chart, top: f64) {
        self.living().draw_background(canvas, chart, top);
    }

    pub fn draw(&self, canvas: &mut Canvas, chart: &Chart, top: f64) {
        self.living().draw(canvas, chart, top);
    }
}
