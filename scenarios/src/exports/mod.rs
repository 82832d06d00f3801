//! Exports a run's record and causal trace in the formats of other tools.
//!
//! Each format has a submodule and streams its output. No format buffers the trace. A format that needs it repeats the
//! run, which is deterministic.

mod columns;
mod csv;
mod curves;
mod in_flight;
mod itf;
mod mermaid;
mod openmetrics;
mod otlp;
mod perfetto;
mod prometheus;
mod shiviz;
pub mod spans;
mod timeseries;

use std::io::{self, Write};
use std::str::FromStr;

use checks::histories::{KeyNames, write_jepsen_edn};
use serde::{Serialize, Serializer};
use sim_core::observers::trace::TraceLine;
use sim_core::records::Record;
use sim_core::{Entry, SimDuration, Time};

use crate::format::limits;
use crate::format::validated::ValidScenario;
use crate::runner::RunRequest;
use crate::runner::replay::for_each_line;

pub use columns::{ColumnNames, snake_case};
pub use curves::{INTERVALS_MAX, min_step};
pub use timeseries::write_timeseries;

/// An export format for an external tool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Chrome trace events for Perfetto: tracks for nodes, operations and faults, and arrows for messages.
    Perfetto,
    /// OpenTelemetry: operations, or the traces of services, as spans in OTLP/JSON.
    Otlp,
    /// ShiViz: events with vector clocks.
    Shiviz,
    /// Mermaid: a sequence diagram for documents.
    Mermaid,
    /// The Informal Trace Format of Apalache and Quint: a sequence of states with each node's role and epoch.
    Itf,
    /// Prometheus text format: the run's metrics and a latency histogram.
    Prometheus,
    /// CSV with one row per event.
    Csv,
    /// Jepsen's history.edn.
    Jepsen,
}

impl Format {
    /// All formats with their command-line names.
    pub const ALL: [(&'static str, Format); 8] = [
        ("perfetto", Format::Perfetto),
        ("otlp", Format::Otlp),
        ("shiviz", Format::Shiviz),
        ("mermaid", Format::Mermaid),
        ("itf", Format::Itf),
        ("prometheus", Format::Prometheus),
        ("csv", Format::Csv),
        ("jepsen", Format::Jepsen),
    ];
}

impl FromStr for Format {
    type Err = String;

    fn from_str(name: &str) -> Result<Format, String> {
        let found = Format::ALL.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        found.map(|(_, format)| *format).ok_or_else(|| {
            let names = Format::ALL.map(|(name, _)| name);
            format!("there is no format \"{name}\"; use one of {}", names.join(", "))
        })
    }
}

/// An export format with samples at regular times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SampledFormat {
    /// CSV with one row per interval and one column per curve.
    Timeseries,
    /// OpenMetrics text with timestamps, which Prometheus backfills.
    OpenMetrics {
        /// The Unix time at which the run starts, in milliseconds.
        start_ms: u64,
    },
}

impl SampledFormat {
    /// All formats with their command-line names.
    pub const ALL: [(&'static str, SampledFormat); 2] = [
        ("timeseries", SampledFormat::Timeseries),
        ("openmetrics", SampledFormat::OpenMetrics { start_ms: 0 }),
    ];

    /// Returns the shortest time between two samples.
    #[must_use]
    pub fn step_min(self) -> SimDuration {
        match self {
            SampledFormat::Timeseries => timeseries::STEP_MIN,
            SampledFormat::OpenMetrics { .. } => openmetrics::STEP_MIN,
        }
    }
}

/// An exported run, held in memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exported {
    /// The exported document.
    pub text: String,
    /// Notes on anything that the export omits.
    pub left_out: Option<String>,
}

/// Runs a scenario and exports the events in `window` to a string. Use [`write()`] to stream the document instead.
#[must_use]
pub fn export(loaded: &ValidScenario, seed: u64, window: (Time, Time), format: Format) -> Exported {
    let mut text = Vec::new();
    // Writing to memory does not fail.
    let notes = write(loaded, seed, window, format, &mut text).unwrap_or_default();
    let left_out = (!notes.is_empty()).then(|| notes.join("; "));
    Exported { text: String::from_utf8_lossy(&text).into_owned(), left_out }
}

/// Runs a scenario until `until` and writes the events, operations and traces that begin at or after `from`. Returns
/// notes for the user on anything omitted. `out` gets many small writes, so it should be buffered.
///
/// # Errors
/// Any I/O error from `out`.
pub fn write(
    loaded: &ValidScenario,
    seed: u64,
    (from, until): (Time, Time),
    format: Format,
    out: &mut dyn Write,
) -> io::Result<Vec<String>> {
    let mut run = Run { loaded, seed, from, until, notes: Vec::new() };
    let record = match format {
        Format::Perfetto => perfetto::write(&run, out),
        Format::Otlp => otlp::write(&run, out),
        Format::Shiviz => shiviz::write(&run, out),
        Format::Mermaid => mermaid::write(&mut run, out),
        Format::Itf => itf::write(&run, out),
        Format::Prometheus => prometheus::write(&mut run, out),
        Format::Csv => csv::write(&run, out),
        Format::Jepsen => jepsen(&mut run, out),
    }?;
    Ok(run.into_notes(&record))
}

/// Like [`write()`], for a format with a sample every `step`. The default step gives at most 150 intervals.
///
/// # Errors
/// Any I/O error from `out`.
pub fn write_sampled(
    loaded: &ValidScenario,
    seed: u64,
    (from, until): (Time, Time),
    (format, step): (SampledFormat, Option<SimDuration>),
    out: &mut dyn Write,
) -> io::Result<Vec<String>> {
    let mut run = Run { loaded, seed, from, until, notes: Vec::new() };
    let record = run.record();
    let grid = curves::Grid::new(&record, from, step, format.step_min());
    match format {
        SampledFormat::Timeseries => timeseries::write(&record, &grid, out),
        SampledFormat::OpenMetrics { start_ms } => {
            openmetrics::write(&mut run, &record, &grid, start_ms, out)
        }
    }?;
    Ok(run.into_notes(&record))
}

/// The run and the window to export.
struct Run<'r> {
    loaded: &'r ValidScenario,
    seed: u64,
    from: Time,
    until: Time,
    /// Notes for the user on anything that the export omits.
    notes: Vec<String>,
}

impl Run<'_> {
    /// Returns the notes, with those on a run that ended early.
    fn into_notes(mut self, record: &Record) -> Vec<String> {
        self.notes.extend(limits::reached(&self.loaded.scenario, record));
        if self.from > record.ended {
            self.notes.push(format!("the run ends at {}, before --from {}", record.ended, self.from));
        }
        self.notes
    }

    /// Runs to the end of the window, without a trace.
    fn record(&self) -> Record {
        RunRequest::new(self.loaded, self.seed).until(self.until).record()
    }

    /// Runs to the end of the window, and passes each line in the window to `visit`.
    fn lines(&self, visit: impl FnMut(TraceLine)) -> Record {
        for_each_line(self.loaded, self.seed, (self.from, self.until), visit)
    }

    /// Like `lines`, but with a fallible callback, which is not called again after an error.
    fn write_lines(&self, mut write: impl FnMut(TraceLine) -> io::Result<()>) -> io::Result<Record> {
        let mut result = Ok(());
        let record = self.lines(|line| {
            if result.is_ok() {
                result = write(line);
            }
        });
        result.map(|()| record)
    }

    /// Returns the operations invoked in the window.
    fn operations<'a>(&self, record: &'a Record) -> &'a [Entry] {
        let entries = &record.history.entries;
        &entries[entries.partition_point(|entry| entry.invoked < self.from)..]
    }

    /// Returns a title made of the scenario's name and the seed.
    fn title(&self) -> String {
        format!("{}, seed {}", self.loaded.name, self.seed)
    }
}

/// A JSON array whose items are computed while it is written.
struct Streamed<F>(F);

impl<F: Fn() -> I, I: Iterator<Item: Serialize>> Serialize for Streamed<F> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0())
    }
}

/// Writes the history in Jepsen's `history.edn` format.
fn jepsen(run: &mut Run<'_>, mut out: &mut dyn Write) -> io::Result<Record> {
    let mut record = run.record();
    let earlier = record.history.entries.len() - run.operations(&record).len();
    if earlier > 0 {
        record.history.entries.drain(..earlier);
        run.notes.push(format!(
            "the history leaves out {earlier} operations before --from; a checker may report reads of their writes as violations"
        ));
    }
    write_jepsen_edn(&record.history, &KeyNames::default(), None, &mut out)?;
    Ok(record)
}
