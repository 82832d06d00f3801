//! The released `Run`, which has the released `Record`, and the released functions that read them.

use std::borrow::Cow;

use crate::data::lanes::Lanes;
use crate::data::partitions::IsolatedNodes;
use crate::data::summary::Story;
use crate::data::violation_context::ViolationContext;
use crate::data::{self as living, Finding};
use crate::draw::paint::Fill;
use checks::verdict::{Verdict, Witness};
use sim_core::__private::compat::Frozen;
use sim_core::__private::{FaultKind, Recording};
use sim_core::{Injection, Record, StatusChange};

type LivingRecord = <Record as Frozen>::Living;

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
    /// Whether to lay out charts for slides: at half the width, so that text appears twice as large on screen.
    pub is_slide: bool,
}

impl<'a> Run<'a> {
    /// Creates a `Run` with no check results or metrics.
    #[must_use]
    pub fn of(record: &'a Record) -> Run<'a> {
        Run { record, findings: &[], metrics: &[], replay: "", about: "", as_expected: None, is_slide: false }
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
        self.with(&self.record.thaw()).verdict()
    }

    /// Returns the living run. `record` is this run's record, converted.
    pub(crate) fn with(&self, record: &'a LivingRecord) -> living::Run<'a> {
        let Run { findings, metrics, replay, about, as_expected, is_slide, .. } = *self;
        living::Run { record, findings, metrics, replay, about, as_expected, caveats: &[], is_slide }
    }
}

#[must_use]
pub fn statuses(record: &Record) -> Cow<'_, [StatusChange]> {
    Cow::Owned(crate::data::infection_state::statuses(&record.thaw()).into_owned())
}

#[must_use]
pub fn end_ns(record: &Record) -> u64 {
    crate::data::lanes::end_ns(&record.thaw())
}

#[must_use]
pub fn fault_end_ns(injection: &Injection, end_ns: u64) -> u64 {
    crate::data::partitions::fault_end_ns(&injection.thaw(), end_ns)
}

#[must_use]
pub fn isolated_nodes(record: &Record, end_ns: u64) -> Vec<IsolatedNodes> {
    crate::data::partitions::isolated_nodes(&record.thaw(), end_ns)
}

#[must_use]
pub fn story(run: &Run<'_>, recording: Option<&Recording>) -> Story {
    crate::data::summary::story(&run.with(&run.record.thaw()), recording)
}

#[must_use]
pub fn run_name(record: &Record) -> String {
    crate::draw::heading::run_name(&record.thaw())
}

#[must_use]
pub fn fault_fill(fault: &str) -> Fill {
    crate::draw::style::fault_fill(&FaultKind::named(fault))
}

impl Lanes {
    #[must_use]
    pub fn of(record: &Record) -> Lanes {
        Lanes::new(&record.thaw())
    }
}

impl<'a> ViolationContext<'a> {
    #[must_use]
    pub fn of_run(record: &'a Record) -> ViolationContext<'a> {
        ViolationContext::for_parts(&record.thaw(), &record.history, &record.nodes)
    }
}
