//! The labels of messages in sequence diagrams.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use sim_core::any::AnyNode;
use sim_core::fingerprint::Fingerprint;
use sim_core::machine::Machine;
use sim_core::node::Work;
use sim_core::observer::{Happening, Observer};
use sim_core::record::Violation;
use sim_core::time::Time;
use sim_core::trace::{Line, Trace};

use crate::drive::drive_until_panic;
use crate::load::Loaded;

/// Puts the model's label before the text of each line in which a message arrives or is lost. It omits a label that differs
/// from the message's kind only in case. Lines do not have the kind as data, so this repeats the run.
pub fn label_messages(loaded: &Loaded, seed: u64, lines: &mut [Line]) {
    let model = loaded.scenario.model.get();
    let terminology = model.terminology();
    let labels: BTreeMap<_, _> =
        terminology.labels().filter(|(kind, label)| !kind.eq_ignore_ascii_case(label)).collect();
    let times = || lines.iter().map(|line| line.at);
    let Some((from, until)) = times().min().zip(times().max()).filter(|_| !labels.is_empty()) else { return };
    let latest_line = Cell::new(0);
    let trace = Trace::new(Vec::new(), from, |line: Line| latest_line.set(line.id));
    let kinds = lines.iter().map(|line| (line.id, None)).collect();
    let mut observers = (trace, Kinds { latest_line: &latest_line, kinds });
    drive_until_panic(&loaded.scenario, model, seed, until, Some(&mut observers));
    for line in lines {
        if let Some(label) = observers.1.kinds[&line.id].and_then(|kind| labels.get(kind)) {
            line.text = format!("{label} · {}", line.text);
        }
    }
}

/// Collects the message kinds of some lines. It follows the trace, which has numbered the current line.
struct Kinds<'a> {
    latest_line: &'a Cell<u64>,
    kinds: BTreeMap<u64, Option<&'static str>>,
}

impl Observer<AnyNode> for Kinds<'_> {
    fn before(
        &mut self,
        _: Time,
        _: Fingerprint,
        happening: &Happening<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        if let Some(slot) = self.kinds.get_mut(&self.latest_line.get()) {
            *slot = match happening {
                Happening::Work { work: Work::Message { message, .. }, .. } => Some(AnyNode::kind(message)),
                Happening::Dropped { kind, .. } => Some(*kind),
                _ => None,
            };
        }
        ControlFlow::Continue(())
    }
}
