//! Finds the outage behind a metric's name, whether every run has the metric or it comes on request.

use sim_core::records::Record;

use super::Phases;
use super::availability::downtime::{Downtime, Timeline};
use super::availability::in_flight::InFlight;
use super::availability::recovery::OUTAGES;
use super::on_request::{self, Figure, Selection};

/// Resolutions below this many milliseconds are not reported to the user.
const NOTABLE_RESOLUTION_MS: f64 = 100.0;

/// Returns the name and value of an outage metric's resolution (error bound), if requests were so sparse that the error
/// matters.
#[must_use]
pub fn resolution(metric: &str, value_of: impl Fn(&str) -> Option<f64>) -> Option<(&'static str, f64)> {
    let name = match Selection::parse(metric) {
        Some(Selection { figure: Figure::Downtime, .. }) => on_request::DOWNTIME_RESOLUTION,
        _ => OUTAGES.iter().find(|(outage, ..)| *outage == metric)?.1,
    };
    value_of(name).filter(|ms| *ms >= NOTABLE_RESOLUTION_MS).map(|ms| (name, ms))
}

/// Returns the outage that `metric` measures, or `None` if it is not an outage metric.
pub(crate) fn downtime(record: &Record, phases: &Phases, metric: &str) -> Option<Downtime> {
    let Some((.., measure)) = OUTAGES.iter().find(|(outage, ..)| *outage == metric) else {
        return on_request::downtime(metric, record, phases);
    };
    measure(record, &Timeline::new(record, phases.stop_at, InFlight::of(record)))
}
