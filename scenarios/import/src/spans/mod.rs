//! Spans of any format, reduced to the 56 bytes that the import needs.
//!
//! The spans of one trace can be anywhere in the input, so all stay in memory until the last file is read.

mod attributes;
mod cursor;
mod json;
mod names;
mod values;
mod zipkin_v1;

use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;

pub(crate) use json::read;

/// A string in `Spans::names`. 0 is the empty string.
pub(crate) type Name = u32;

/// The role of a span in a call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Client,
    Producer,
    Server,
    Consumer,
    Internal,
    #[default]
    Unspecified,
}

impl Kind {
    pub(crate) fn sends(self) -> bool {
        matches!(self, Kind::Client | Kind::Producer)
    }

    pub(crate) fn receives(self) -> bool {
        matches!(self, Kind::Server | Kind::Consumer)
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Span {
    pub(crate) trace: u64,
    pub(crate) id: u64,
    /// 0 for a root.
    pub(crate) parent: u64,
    /// Nanoseconds on the clock of the span's host.
    pub(crate) start: i64,
    pub(crate) end: i64,
    pub(crate) name: Name,
    /// The callee or topic, as a client or producer names it.
    pub(crate) peer: Name,
    /// Index in `Spans::processes`.
    pub(crate) process: u32,
    /// 1 plus an index in `Spans::samplings`, or 0.
    pub(crate) sampling: u8,
    pub(crate) kind: Kind,
    pub(crate) failed: bool,
    /// Whether the parent does not wait for this span (`FOLLOWS_FROM`).
    pub(crate) follows: bool,
}

/// An instance of a service.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Process {
    pub(crate) service: Name,
    pub(crate) instance: Name,
}

/// An edge of Jaeger's dependency graph.
pub(crate) struct Dependency {
    pub(crate) caller: String,
    pub(crate) callee: String,
    pub(crate) calls: u64,
}

/// A span that comes from a simulation and not from a file.
pub struct NewSpan<'a> {
    pub trace: u64,
    pub id: u64,
    pub parent: u64,
    pub start_ns: u64,
    pub end_ns: u64,
    pub name: &'a str,
    pub peer: &'a str,
    pub service: &'a str,
    pub kind: Kind,
    pub failed: bool,
}

/// All spans of the input.
pub struct Spans {
    pub(crate) all: Vec<Span>,
    pub(crate) names: IndexSet<Box<str>, FxBuildHasher>,
    /// Index 0 is the process of spans that name none.
    pub(crate) processes: IndexSet<Process, FxBuildHasher>,
    /// Sampling probabilities that spans state.
    pub(crate) samplings: Vec<f64>,
    pub(crate) dependencies: Vec<Dependency>,
    /// Number of spans that were dropped, because they lack a start or an end, or end before they start.
    pub(crate) without_duration: u64,
    /// Number of files of JSON lines whose last line is incomplete.
    pub(crate) cut_off_files: u64,
    /// Number of spans with an error that is no failure, such as the status 404.
    pub(crate) client_errors: u64,
    /// Whether a span names a sampler that keeps an unknown share of the traces.
    pub(crate) has_unknown_sampling: bool,
}

impl Default for Spans {
    fn default() -> Spans {
        Spans {
            all: Vec::new(),
            names: std::iter::once("".into()).collect(),
            processes: std::iter::once(Process::default()).collect(),
            samplings: Vec::new(),
            dependencies: Vec::new(),
            without_duration: 0,
            cut_off_files: 0,
            client_errors: 0,
            has_unknown_sampling: false,
        }
    }
}

impl Spans {
    pub fn is_empty(&self) -> bool {
        self.all.is_empty() && self.without_duration == 0
    }

    pub fn add(&mut self, span: &NewSpan<'_>) {
        let process = Process { service: self.intern(span.service), instance: 0 };
        let span = Span {
            trace: span.trace,
            id: span.id,
            parent: span.parent,
            start: span.start_ns as i64,
            end: span.end_ns as i64,
            name: self.intern(span.name),
            peer: self.intern(span.peer),
            process: self.process(process),
            kind: span.kind,
            failed: span.failed,
            ..Span::default()
        };
        self.all.push(span);
    }

    pub(crate) fn intern(&mut self, text: &str) -> Name {
        self.names.get_index_of(text).unwrap_or_else(|| self.names.insert_full(text.into()).0) as Name
    }

    pub(crate) fn text(&self, name: Name) -> &str {
        &self.names[name as usize]
    }

    fn process(&mut self, process: Process) -> u32 {
        self.processes.insert_full(process).0 as u32
    }

    /// Returns the value of `Span::sampling` for a probability. Beyond 255 different ones, the closest stands in.
    fn sampling(&mut self, probability: f64) -> u8 {
        let ratio = |known: &f64| (known / probability).max(probability / known);
        let closest = self.samplings.iter().map(ratio).zip(1..=u8::MAX).min_by(|a, b| a.0.total_cmp(&b.0));
        match closest {
            Some((ratio, index)) if ratio < 1.001 || self.samplings.len() == usize::from(u8::MAX) => index,
            _ => {
                self.samplings.push(probability);
                self.samplings.len() as u8
            }
        }
    }
}
