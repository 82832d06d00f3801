//! Records the events of a run and finds the first event at which a second run diverges.

use std::fmt;
use std::ops::ControlFlow;

use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::nodes::dispatch::NodeInput;
use sim_core::engine::observer::SimEvent;
use sim_core::observers::trace::Trace;
use sim_core::{Fingerprint, Observer, Peer, Time, Violation};

/// The first event at which two runs with the same seed diverge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// Zero-based index of the event among those that observers see.
    pub position: usize,
    /// Time, node and kind of the first run's event, or `None` if that run had ended.
    pub first: Option<String>,
    /// Full description of the second run's event, or `None` if that run had ended.
    pub second: Option<String>,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ended = "the run had ended";
        writeln!(f, "two runs of one seed differ at event {}:", self.position)?;
        writeln!(f, "  first run:  {}", self.first.as_deref().unwrap_or(ended))?;
        write!(f, "  second run: {}", self.second.as_deref().unwrap_or(ended))
    }
}

impl std::error::Error for Difference {}

/// Compact summary of one event.
#[derive(Clone, Copy, PartialEq, Eq)]
struct EventSummary {
    at: Time,
    who: Option<Peer>,
    kind: &'static str,
    /// Running hash of all events up to and including this event, as shown to observers.
    digest: [u64; 2],
}

impl fmt::Display for EventSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "at {}", self.at)?;
        if let Some(who) = self.who {
            write!(f, " {who}")?;
        }
        write!(f, " {}", self.kind)
    }
}

fn summarize(at: Time, fingerprint: Fingerprint, happening: &SimEvent<'_, AnyNode>) -> EventSummary {
    let (who, kind) = match happening {
        SimEvent::Work { node, work } => {
            let kind = match work {
                NodeInput::Boot => "boots",
                NodeInput::Message { .. } => "gets a message",
                NodeInput::Timer(_) => "has a timer",
                NodeInput::Request(_) => "gets a request",
                NodeInput::Synced(..) => "has synced",
                NodeInput::Faster => "has a faster processor",
                NodeInput::Slower { .. } => "has a slower processor",
                NodeInput::Stop => "begins to stop",
                NodeInput::Disconnect(_) => "loses a connection",
                _ => "gets an input",
            };
            (Some(*node), kind)
        }
        SimEvent::Dropped { to, .. } => (Some(*to), "does not get a message"),
        SimEvent::Invoked(_) => (None, "a client issues an operation"),
        SimEvent::Attempt { id, .. } => (Some(id.client), "sends an attempt"),
        SimEvent::Completed(_) => (None, "an operation ends"),
        SimEvent::Injected(_) => (None, "a fault is injected"),
        SimEvent::Ended(_) => (None, "a fault ends"),
        SimEvent::Life { node, .. } => (Some(*node), "goes up or down"),
        _ => (None, "something happens"),
    };
    EventSummary { at, who, kind, digest: fingerprint.words() }
}

/// An observer that logs the events of the first run.
#[derive(Default)]
pub(super) struct Recorder(Vec<EventSummary>);

impl Observer<AnyNode> for Recorder {
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &SimEvent<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        self.0.push(summarize(at, fingerprint, happening));
        ControlFlow::Continue(())
    }
}

/// An observer that stops the second run at the first event that differs from the first run.
pub(super) struct Comparer<'a> {
    first: &'a [EventSummary],
    next: usize,
    difference: Option<Difference>,
}

impl<'a> Comparer<'a> {
    pub(super) fn new(first: &'a Recorder) -> Comparer<'a> {
        Comparer { first: &first.0, next: 0, difference: None }
    }

    /// Returns the first difference, if any. Call after the second run has ended.
    pub(super) fn difference(self) -> Option<Difference> {
        let missing = |seen: &EventSummary| Difference {
            position: self.next,
            first: Some(seen.to_string()),
            second: None,
        };
        self.difference.or(self.first.get(self.next).map(missing))
    }
}

impl Observer<AnyNode> for Comparer<'_> {
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &SimEvent<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        let (now, then) = (summarize(at, fingerprint, happening), self.first.get(self.next));
        if then == Some(&now) {
            self.next += 1;
            return ControlFlow::Continue(());
        }
        let second = format!("{now}: {}", describe(at, fingerprint, happening));
        let (position, first) = (self.next, then.map(EventSummary::to_string));
        self.difference = Some(Difference { position, first, second: Some(second) });
        let (property, detail) = ("determinism".to_string(), String::new());
        ControlFlow::Break(Violation { at, node: now.who.unwrap_or(Peer::node(0)), property, detail })
    }
}

/// Formats an event as it appears in a trace.
fn describe(at: Time, fingerprint: Fingerprint, happening: &SimEvent<'_, AnyNode>) -> String {
    let mut description = String::new();
    let mut trace = Trace::new(Vec::new(), Time::ZERO, |line| {
        let way = match (line.peer.as_str(), line.what) {
            ("", _) => "",
            (_, "attempt") => " to ",
            _ => " from ",
        };
        let what = if line.text.is_empty() { line.what } else { &line.text };
        description = format!("{what}{way}{}", line.peer);
    });
    // A trace never stops the run, so the result can be ignored.
    let _ = trace.before(at, fingerprint, happening);
    drop(trace);
    description
}
