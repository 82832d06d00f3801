//! Input data for reports in addition to the run record: check verdicts, metrics and the replay command. Submodules
//! derive the data that charts and pages show, such as node lanes, phases and the run's summary.
//!
//! This crate defines these types itself so that it depends only on records and verdicts.

pub mod answer;
pub mod capacity;
#[cfg(feature = "pictures")]
pub mod comparison;
#[cfg(feature = "pictures")]
pub mod courses;
pub mod curve;
#[cfg(feature = "pictures")]
pub mod distributions;
pub mod estimate;
pub(crate) mod infection_state;
pub(crate) mod lanes;
pub(crate) mod operations;
pub(crate) mod partitions;
pub mod phases;
pub mod service_tables;
#[cfg(feature = "pictures")]
pub mod stability;
pub mod summary;
#[cfg(feature = "pictures")]
pub mod sweep;
pub mod validation;
pub mod violation_context;
pub(crate) mod witness;

use checks::verdict::{Verdict, Witness};
use sim_core::records::Record;

use crate::draw::style::Layout;

/// The result of one check on a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The check's name, such as `linearizable`.
    pub check: String,
    /// The verdict, including the witness if the check failed.
    pub verdict: Verdict,
    /// One-line explanation; may be empty.
    pub detail: String,
}

/// Input for the report of a single run.
#[derive(Clone, Copy, Debug)]
pub struct Run<'a> {
    pub record: &'a Record,
    /// Check results, in display order.
    pub findings: &'a [Finding],
    /// Metric names and values, in display order. Each name includes its unit: `recover_ns`, `latency_ms_p99`,
    /// `sent_bytes`, `ops_per_second`.
    pub metrics: &'a [(String, f64)],
    /// Command that replays the run; may be empty.
    pub replay: &'a str,
    /// The scenario's description; empty if unknown.
    pub about: &'a str,
    /// Whether the verdicts match the scenario's expectation; `None` if unknown.
    pub as_expected: Option<bool>,
    /// The reasons to doubt the verdict, one sentence each.
    pub caveats: &'a [String],
    pub layout: Layout,
    /// Sets the IDs of its timeline and its violations' diagrams apart from those of other runs on the same page.
    pub id: &'a str,
}

impl<'a> Run<'a> {
    /// Creates a `Run` with no check results or metrics.
    #[must_use]
    pub fn of(record: &'a Record) -> Run<'a> {
        Run {
            record,
            findings: &[],
            metrics: &[],
            replay: "",
            about: "",
            as_expected: None,
            caveats: &[],
            layout: Layout::Page,
            id: "",
        }
    }

    /// Returns the layout width of the charts, in pixels.
    #[cfg(feature = "pictures")]
    pub(crate) fn width(&self) -> f64 {
        self.layout.width()
    }

    /// Returns the name and witness of each failed check.
    pub fn witnesses(&self) -> impl Iterator<Item = (&'a str, &'a Witness)> + use<'a> {
        self.findings.iter().filter_map(|finding| match &finding.verdict {
            Verdict::Fail(witness) => Some((finding.check.as_str(), witness.as_ref())),
            _ => None,
        })
    }

    /// Returns the worst verdict of all checks: `pass`, `unknown` or `fail`. A property violation that stopped the run
    /// counts as `fail`.
    #[must_use]
    pub fn verdict(&self) -> &'static str {
        if self.record.violation.is_some() {
            return "fail";
        }
        checks::verdict::worst(self.findings.iter().map(|finding| &finding.verdict))
    }
}
