//! A run in the formats of other tools, from its typed record and its trace with causes.
//!
//! Each format is a file here.

mod csv;
mod itf;
mod mermaid;
mod otlp;
mod perfetto;
mod prometheus;
mod shiviz;

use std::str::FromStr;

use checks::format::{KeyNames, write_jepsen_edn};
use sim_core::peer::Peer;
use sim_core::record::Record;
use sim_core::time::Time;
use sim_core::trace::Line;

use crate::load::Loaded;
use crate::replay::told;
use crate::run::{Outcome, RunOptions};

/// A format that another tool reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Perfetto's user interface and Chrome's tracing: tracks of nodes, operations and faults, arrows of messages.
    Perfetto,
    /// OpenTelemetry: operations, or the traces of services, as spans in OTLP/JSON.
    Otlp,
    /// ShiViz: events with vector clocks.
    Shiviz,
    /// Mermaid: a sequence diagram for documents.
    Mermaid,
    /// The Informal Trace Format of Apalache and Quint: roles and epochs, state by state.
    Itf,
    /// Prometheus' text format: metrics and a histogram of latencies.
    Prometheus,
    /// A table of all events.
    Csv,
    /// Jepsen's history.edn.
    Jepsen,
}

impl Format {
    /// All of them by name.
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
        let found = Format::ALL.iter().find(|(own, _)| own.eq_ignore_ascii_case(name));
        found.map(|(_, format)| *format).ok_or_else(|| {
            let names = Format::ALL.map(|(name, _)| name);
            format!("there is no format \"{name}\"; use one of {}", names.join(", "))
        })
    }
}

/// A run as another tool reads it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exported {
    /// The document.
    pub text: String,
    /// What the format has no room for.
    pub left_out: Option<String>,
}

/// What all formats are made of.
struct Run<'r> {
    loaded: &'r Loaded,
    seed: u64,
    /// The part of the trace that was asked for.
    lines: Vec<Line>,
    outcome: Outcome,
    until: Time,
}

impl Run<'_> {
    fn record(&self) -> &Record {
        &self.outcome.record
    }

    fn name(&self, peer: Peer) -> String {
        self.record().name_of(peer)
    }

    /// The line of this number, if it is in the part.
    fn line(&self, id: u64) -> Option<&Line> {
        self.lines.binary_search_by_key(&id, |line| line.id).ok().map(|place| &self.lines[place])
    }

    /// The scenario and the seed.
    fn title(&self) -> String {
        format!("{}, seed {}", self.loaded.name, self.seed)
    }
}

/// Runs a scenario and writes the part between two instants in a format.
#[must_use]
pub fn export(loaded: &Loaded, seed: u64, (from, until): (Time, Time), format: Format) -> Exported {
    let (lines, record) = told(loaded, seed, (from, until));
    let until = until.min(record.ended);
    let outcome = Outcome::of(loaded, record, &RunOptions::default());
    let run = Run { loaded, seed, lines, outcome, until };
    let whole = |text| Exported { text, left_out: None };
    match format {
        Format::Perfetto => whole(perfetto::write(&run)),
        Format::Otlp => whole(otlp::write(&run)),
        Format::Shiviz => whole(shiviz::write(&run)),
        Format::Mermaid => mermaid::write(&run),
        Format::Itf => whole(itf::write(&run)),
        Format::Prometheus => whole(prometheus::write(&run)),
        Format::Csv => whole(csv::write(&run)),
        Format::Jepsen => {
            let mut text = Vec::new();
            // Memory takes all that is written.
            let _ = write_jepsen_edn(&run.record().history, &KeyNames::default(), &mut text);
            whole(String::from_utf8_lossy(&text).into_owned())
        }
    }
}
