//! The labels of messages in sequence diagrams.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::nodes::dispatch::{EngineNode, NodeInput};
use sim_core::engine::observer::SimEvent;
use sim_core::observers::trace::{Trace, TraceLine};
use sim_core::{Fingerprint, Observer, Time, Violation};

use crate::format::validated::ValidScenario;
use crate::runner::{Panics, RunRequest};

/// Prefixes each line in which a message arrives or is lost with the model's label for that kind of message. Skips
/// labels that differ from the kind's name only in case. Trace lines do not store the kind, so this repeats the run to
/// find it.
pub fn label_messages(loaded: &ValidScenario, seed: u64, lines: &mut [TraceLine]) {
    let model = loaded.scenario.model.get();
    let terminology = model.terminology();
    let labels: BTreeMap<_, _> =
        terminology.labels().filter(|(kind, label)| !kind.eq_ignore_ascii_case(label)).collect();
    let times = || lines.iter().map(|line| line.at);
    let Some((from, until)) = times().min().zip(times().max()).filter(|_| !labels.is_empty()) else { return };
    let latest_line = Cell::new(0);
    let trace = Trace::new(Vec::new(), from, |line: TraceLine| latest_line.set(line.id));
    let kinds = lines.iter().map(|line| (line.id, None)).collect();
    let mut observers = (trace, Kinds { latest_line: &latest_line, kinds });
    RunRequest::new(loaded, seed).until(until).panics(Panics::Record).observer(&mut observers).record();
    for line in lines {
        if let Some(label) = observers.1.kinds[&line.id].and_then(|kind| labels.get(kind)) {
            line.text = format!("{label} · {}", line.text);
        }
    }
}

/// An observer that collects the message kind of each line in `kinds`. It must run after the `Trace` observer, which
/// sets `latest_line`.
struct Kinds<'a> {
    latest_line: &'a Cell<u64>,
    kinds: BTreeMap<u64, Option<&'static str>>,
}

impl Observer<AnyNode> for Kinds<'_> {
    fn before(
        &mut self,
        _: Time,
        _: Fingerprint,
        happening: &SimEvent<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        if let Some(slot) = self.kinds.get_mut(&self.latest_line.get()) {
            *slot = match happening {
                SimEvent::Work { work: NodeInput::Message { message, .. }, .. } => {
                    Some(AnyNode::kind(message))
                }
                SimEvent::Dropped { kind, .. } => Some(*kind),
                _ => None,
            };
        }
        ControlFlow::Continue(())
    }
}
