//! Context for drawing a violation, taken from a simulated run or from an external history file.

use checks::histories::KeyNames;
use sim_core::records::terminology::MethodNames;
use sim_core::records::{NodeInfo, Record};
use sim_core::types::value::Arguments;
use sim_core::{Call, History, MicroOp, Operation, Peer, Time};

use crate::data::lanes::{end_ns, end_of_history};
use crate::draw::heading::run_name;
use crate::draw::number::instant;
use crate::draw::style::WIDTH;

/// The run or history file in which a violation was found.
#[derive(Clone, Debug)]
pub struct ViolationContext<'a> {
    /// Diagram title: the scenario and seed, or the file name.
    pub title: String,
    /// The history that the violation's witness refers to.
    pub history: &'a History,
    /// Layout width of the diagrams, in pixels.
    #[cfg_attr(not(feature = "pictures"), expect(dead_code, reason = "only pictures have a width"))]
    pub(crate) width: f64,
    /// As in [`crate::data::Run::id`].
    #[cfg_attr(not(feature = "pictures"), expect(dead_code, reason = "only pictures have IDs"))]
    pub(crate) id: &'a str,
    nodes: &'a [NodeInfo],
    /// Number of clients in the run; 0 for an external history.
    clients: usize,
    names: Option<&'a KeyNames>,
    methods: MethodNames,
    end_ns: u64,
    /// True if the history has event numbers instead of timestamps.
    counts_events: bool,
}

impl<'a> ViolationContext<'a> {
    /// Creates the context for a simulated run.
    #[must_use]
    pub fn for_run(record: &'a Record) -> ViolationContext<'a> {
        ViolationContext::for_parts(record, &record.history, &record.nodes)
    }

    /// Borrows only `history` and `nodes`, which must be those of `record`.
    pub(crate) fn for_parts(
        record: &Record,
        history: &'a History,
        nodes: &'a [NodeInfo],
    ) -> ViolationContext<'a> {
        ViolationContext {
            title: run_name(record),
            history,
            width: WIDTH,
            id: "",
            nodes,
            clients: record.clients.len(),
            names: None,
            methods: record.methods.clone(),
            end_ns: end_ns(record),
            counts_events: false,
        }
    }

    /// Creates the context for a history read from a file.
    #[must_use]
    pub fn of_file(file: &str, history: &'a History, names: &'a KeyNames) -> ViolationContext<'a> {
        let end_ns = end_of_history(history);
        // If a file has no timestamps, the parser uses each event's index as its time.
        let counts_events = history.entries.iter().all(|entry| entry.invoked.0 == entry.invoked_index);
        ViolationContext {
            title: file.to_string(),
            history,
            width: WIDTH,
            id: "",
            nodes: &[],
            clients: 0,
            names: Some(names),
            methods: MethodNames::default(),
            end_ns,
            counts_events,
        }
    }

    /// Formats a point in time: `12.345 s` or `event 36`.
    #[must_use]
    pub fn instant(&self, at: Time) -> String {
        if self.counts_events { format!("event {}", at.0) } else { instant(at.0, self.end_ns) }
    }

    #[must_use]
    pub fn node_name(&self, node: Peer) -> String {
        self.nodes.get(node.index()).map_or_else(|| node.to_string(), |info| info.name.clone())
    }

    /// Returns the display name of the client or process that issued an operation.
    #[must_use]
    pub fn process_name(&self, process: u32) -> String {
        KeyNames::of_run(self.clients).process_label(process)
    }

    /// Formats an operation's request, such as `write x3 5`. Uses the original key name if known.
    #[must_use]
    pub fn format_call(&self, operation: &Operation) -> String {
        if self.methods.name_of(&operation.call).is_some() {
            return self.methods.describe(operation);
        }
        if let Some(text) = checks::histories::workload_call(&operation.call) {
            return text;
        }
        let Some(names) = self.names else { return operation.to_string() };
        if let Call::Txn(steps) = &operation.call {
            let words = std::iter::once(operation.call.name().to_owned());
            return words.chain(steps.iter().map(|step| names.step(step))).collect::<Vec<_>>().join(" ");
        }
        let Some(key) = operation.key else { return operation.to_string() };
        format!("{} {}{}", operation.call.name(), names.key_label(key), Arguments(&operation.call))
    }

    /// Formats one step of a transaction. Uses the original key name if known.
    #[must_use]
    pub fn step(&self, step: &MicroOp) -> String {
        self.names.map_or_else(|| step.to_string(), |names| names.step(step))
    }
}
