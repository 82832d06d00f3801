//! Records the effects of every handler call in a run and finds the first call at which two runs diverge.

use std::fmt;
use std::ops::{ControlFlow, Range};

use sim_core::engine::nodes::any_node::{AnyMessage, AnyNode, AnyTimer};
use sim_core::engine::nodes::dispatch::NodeInput;
use sim_core::engine::observer::{SimEvent, Step};
use sim_core::env::fingerprint::content_hash;
use sim_core::nodes::Effect;
use sim_core::records::Record;
use sim_core::{Fingerprint, Observer, Peer, Time, Violation};

use crate::runner::panics::Panic;

/// Maximum number of characters that a report shows per input or effect.
const TEXT_MAX: usize = 300;

/// An observer that logs handler calls.
pub(super) struct HandlerLog {
    calls: Vec<Call>,
    /// Indexes of the calls that are also logged as text. Text for all calls of a long run would take too much memory.
    window: Range<usize>,
    /// True while the last handler call has not returned.
    in_handler: bool,
}

struct Call {
    at: Time,
    node: Peer,
    handler: &'static str,
    /// Hash of the call's effects.
    digest: u64,
    text: Option<Box<Text>>,
}

#[derive(Clone, Debug)]
struct Text {
    input: String,
    /// Hash and description of each effect.
    effects: Vec<(u64, String)>,
}

/// A handler call that had the same input in two runs but different effects.
#[derive(Clone, Debug)]
pub(super) struct DivergentCall {
    /// Zero-based index among the run's handler calls.
    pub(super) position: usize,
    at: Time,
    node: String,
    handler: &'static str,
    texts: Option<(Text, Text)>,
}

impl HandlerLog {
    pub(super) fn new(window: Range<usize>) -> HandlerLog {
        HandlerLog { calls: Vec::new(), window, in_handler: false }
    }

    /// Ends the log. If the last handler panicked, the panic replaces the hash of that call's effects.
    pub(super) fn finish(&mut self, record: &Record) {
        let Some(panic) = Panic::of(record).filter(|_| self.in_handler) else { return };
        let Some(call) = self.calls.last_mut() else { return };
        call.digest = content_hash("panic");
        if let Some(text) = &mut call.text {
            text.effects.push((call.digest, format!("panic at {}", panic.result(&Record::default()).detail)));
        }
    }

    /// Returns the first call whose effects differ in `second`. The second run must have stopped at its first diverging
    /// event.
    pub(super) fn first_divergence(&self, second: &HandlerLog, record: &Record) -> Option<DivergentCall> {
        let mut pairs = self.calls.iter().zip(&second.calls).enumerate();
        let (position, (first, second)) = pairs.find(|(_, (first, second))| first.digest != second.digest)?;
        let texts = first.text.as_deref().cloned().zip(second.text.as_deref().cloned());
        Some(DivergentCall {
            position,
            at: first.at,
            node: record.name_of(first.node),
            handler: first.handler,
            texts,
        })
    }
}

impl Observer<AnyNode> for HandlerLog {
    fn before(
        &mut self,
        at: Time,
        _: Fingerprint,
        happening: &SimEvent<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        if let SimEvent::Work { node, work } = happening {
            let is_shown = self.window.contains(&self.calls.len());
            let text = is_shown.then(|| Box::new(Text { input: input(work), effects: Vec::new() }));
            self.calls.push(Call { at, node: *node, handler: handler(work), digest: 0, text });
            self.in_handler = true;
        }
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        self.in_handler = false;
        let Some(call) = self.calls.last_mut() else { return ControlFlow::Continue(()) };
        for effect in step.effects {
            let digest = digest(effect);
            call.digest = content_hash(&(call.digest, digest));
            if let Some(text) = &mut call.text {
                text.effects.push((digest, files::shortened(&described(effect), TEXT_MAX)));
            }
        }
        ControlFlow::Continue(())
    }
}

/// Returns the name of the `Node` method that handles `work`.
fn handler(work: &NodeInput<AnyNode>) -> &'static str {
    match work {
        NodeInput::Boot => "boot",
        NodeInput::Message { .. } => "on_message",
        NodeInput::Timer(_) => "on_timer",
        NodeInput::Request(_) => "on_request",
        NodeInput::Synced(..) => "on_synced",
        NodeInput::Faster => "on_faster",
        NodeInput::Slower { .. } => "on_slower",
        NodeInput::Stop => "on_stop",
        NodeInput::Disconnect(_) => "on_disconnect",
        _ => "a handler",
    }
}

fn input(work: &NodeInput<AnyNode>) -> String {
    let text = match work {
        NodeInput::Message { from, message } => format!("{message:?} from {from}"),
        NodeInput::Timer(timer) => format!("{timer:?}"),
        NodeInput::Request(request) => format!("{} from {}", request.operation, request.id.client),
        NodeInput::Synced(sync, result) => format!("{sync:?}, {result:?}"),
        _ => String::new(),
    };
    files::shortened(&text, TEXT_MAX)
}

fn digest(effect: &Effect<AnyMessage, AnyTimer>) -> u64 {
    let fields = match effect {
        Effect::Send { to, message } => content_hash(&(to, message)),
        Effect::Reply { id, reply } => content_hash(&(id, reply)),
        Effect::Arm { timer, after } => content_hash(&(timer, after)),
        Effect::Disarm { timer } => content_hash(timer),
        Effect::Sync(sync) => content_hash(sync),
        Effect::Mark(name) | Effect::Halt(name) => content_hash(name),
        Effect::Status(status) => content_hash(status),
        Effect::Measure(name, value) => content_hash(&(name, value)),
        // A log cannot change a run.
        Effect::Log(_) => 0,
        Effect::Span(span) => {
            content_hash(&(span.trace, span.span, span.parent, &span.name, span.begin, span.ok))
        }
        other => content_hash(&format!("{other:?}")),
    };
    content_hash(&(std::mem::discriminant(effect), fields))
}

fn described(effect: &Effect<AnyMessage, AnyTimer>) -> String {
    match effect {
        Effect::Send { to, message } => format!("send {message:?} to {to}"),
        Effect::Reply { id, reply } => format!("reply {reply:?} to {}", id.client),
        Effect::Arm { timer, after } => format!("arm {timer:?} after {after}"),
        other => format!("{other:?}"),
    }
}

impl DivergentCall {
    /// Returns whether the call's effects were logged as text, so that the report can show them.
    pub(super) fn has_text(&self) -> bool {
        self.texts.is_some()
    }
}

impl fmt::Display for DivergentCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let DivergentCall { at, node, handler, .. } = self;
        writeln!(f, "first handler with different effects on equal input: `{handler}` of {node}, at {at}")?;
        let Some((first, second)) = &self.texts else { return Ok(()) };
        if !first.input.is_empty() {
            writeln!(f, "  input:      {}", first.input)?;
        }
        let equal = first.effects.iter().zip(&second.effects).take_while(|(a, b)| a.0 == b.0).count();
        for (run, text) in [("first run: ", first), ("second run:", second)] {
            match text.effects.get(equal) {
                Some((_, effect)) => {
                    writeln!(f, "  {run} {effect} (effect {} of {})", equal + 1, text.effects.len())?
                }
                None if equal == 0 => writeln!(f, "  {run} no effects")?,
                None => writeln!(f, "  {run} nothing after effect {equal}")?,
            }
        }
        Ok(())
    }
}
