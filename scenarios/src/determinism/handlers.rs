//! Records the effects of every handler call in a run and finds the first call at which two runs diverge.

use std::fmt;
use std::ops::{ControlFlow, Range};

use sim_core::any::{AnyMessage, AnyNode, AnyTimer};
use sim_core::fingerprint::{Fingerprint, content};
use sim_core::node::{Effect, Work};
use sim_core::observer::{Happening, Observer, Step};
use sim_core::peer::Peer;
use sim_core::record::{Record, Violation};
use sim_core::time::Time;

use crate::panics::Panic;
use crate::plain::shortened;

/// Maximum number of characters that a report shows per input or effect.
const TEXT_MAX: usize = 300;

/// An observer that logs handler calls.
pub(super) struct Handlers {
    calls: Vec<Call>,
    /// The calls that are also logged as text. Text for all calls of a long run would take too much memory.
    window: Range<usize>,
    /// True while the last handler call has not returned.
    is_open: bool,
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
pub(super) struct Culprit {
    /// Zero-based index among the run's handler calls.
    pub(super) position: usize,
    at: Time,
    node: String,
    handler: &'static str,
    texts: Option<(Text, Text)>,
}

impl Handlers {
    pub(super) fn new(window: Range<usize>) -> Handlers {
        Handlers { calls: Vec::new(), window, is_open: false }
    }

    /// Ends the log. A panic counts as the only effect of its handler.
    pub(super) fn finish(&mut self, record: &Record) {
        let Some(panic) = Panic::of(record).filter(|_| self.is_open) else { return };
        let Some(call) = self.calls.last_mut() else { return };
        call.digest = content("panic");
        if let Some(text) = &mut call.text {
            text.effects.push((call.digest, format!("panic at {}", panic.result(&Record::default()).detail)));
        }
    }

    /// Returns the first call whose effects differ in `second`. The second run must have stopped at its first diverging
    /// event.
    pub(super) fn culprit(&self, second: &Handlers, record: &Record) -> Option<Culprit> {
        let mut pairs = self.calls.iter().zip(&second.calls).enumerate();
        let (position, (first, second)) = pairs.find(|(_, (first, second))| first.digest != second.digest)?;
        let texts = first.text.as_deref().cloned().zip(second.text.as_deref().cloned());
        Some(Culprit {
            position,
            at: first.at,
            node: record.name_of(first.node),
            handler: first.handler,
            texts,
        })
    }
}

impl Observer<AnyNode> for Handlers {
    fn before(
        &mut self,
        at: Time,
        _: Fingerprint,
        happening: &Happening<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        if let Happening::Work { node, work } = happening {
            let is_shown = self.window.contains(&self.calls.len());
            let text = is_shown.then(|| Box::new(Text { input: input(work), effects: Vec::new() }));
            self.calls.push(Call { at, node: *node, handler: handler(work), digest: 0, text });
            self.is_open = true;
        }
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        self.is_open = false;
        let Some(call) = self.calls.last_mut() else { return ControlFlow::Continue(()) };
        for effect in step.effects {
            let digest = digest(effect);
            call.digest = content(&(call.digest, digest));
            if let Some(text) = &mut call.text {
                text.effects.push((digest, shortened(&described(effect), TEXT_MAX).into_owned()));
            }
        }
        ControlFlow::Continue(())
    }
}

/// Returns the name of the `Node` method that handles `work`.
fn handler(work: &Work<AnyNode>) -> &'static str {
    match work {
        Work::Boot => "boot",
        Work::Message { .. } => "on_message",
        Work::Timer(_) => "on_timer",
        Work::Request(_) => "on_request",
        Work::Synced(..) => "on_synced",
        Work::Faster => "on_faster",
        Work::Slower { .. } => "on_slower",
    }
}

fn input(work: &Work<AnyNode>) -> String {
    let text = match work {
        Work::Message { from, message } => format!("{message:?} from {from}"),
        Work::Timer(timer) => format!("{timer:?}"),
        Work::Request(request) => format!("{} from {}", request.operation, request.id.client),
        Work::Synced(sync, result) => format!("{sync:?}, {result:?}"),
        Work::Boot | Work::Faster | Work::Slower { .. } => String::new(),
    };
    shortened(&text, TEXT_MAX).into_owned()
}

fn digest(effect: &Effect<AnyMessage, AnyTimer>) -> u64 {
    let fields = match effect {
        Effect::Send { to, message } => content(&(to, message)),
        Effect::Reply { id, reply } => content(&(id, reply)),
        Effect::Arm { timer, after } => content(&(timer, after)),
        Effect::Disarm { timer } => content(timer),
        Effect::Sync(sync) => content(sync),
        Effect::Mark(name) | Effect::Halt(name) => content(name),
        Effect::Status(status) => content(status),
        Effect::Measure(name, value) => content(&(name, value)),
        Effect::Span(span) => content(&(span.trace, span.span, span.parent, &span.name, span.begin, span.ok)),
    };
    content(&(std::mem::discriminant(effect), fields))
}

fn described(effect: &Effect<AnyMessage, AnyTimer>) -> String {
    match effect {
        Effect::Send { to, message } => format!("send {message:?} to {to}"),
        Effect::Reply { id, reply } => format!("reply {reply:?} to {}", id.client),
        Effect::Arm { timer, after } => format!("arm {timer:?} after {after}"),
        other => format!("{other:?}"),
    }
}

impl Culprit {
    /// Returns whether the call's effects were logged as text, so that the report can show them.
    pub(super) fn has_text(&self) -> bool {
        self.texts.is_some()
    }
}

impl fmt::Display for Culprit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Culprit { at, node, handler, .. } = self;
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
