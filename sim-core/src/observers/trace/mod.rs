//! The event trace of a run.
//!
//! The `Trace` observer turns every event and every effect of a handler into a [`TraceLine`], and passes it to a
//! callback while the run proceeds.

pub(crate) mod causality;

use std::fmt::Write as _;
use std::ops::ControlFlow;

use serde::Serialize;

use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::engine::observer::{CausalLink, Observer, SimEvent, Step};
use crate::nodes::{Effect, Reply};
use crate::records::debug_format::humanize;
use crate::records::history::{Entry, Outcome};
use crate::records::terminology::MethodNames;
use crate::records::{Injection, ProcessEvent, Violation};
use crate::types::peer::Peer;
use crate::types::time::Time;
use causality::CauseTracker;

/// One event or effect in the trace of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TraceLine {
    /// Line number in the whole trace, from 1.
    pub id: u64,
    /// Id of the line that caused this one. For a delivered or dropped message, that is its send; for a timer, the line
    /// that set it; for an effect, the event whose handler emitted it. A fault can also be a cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<u64>,
    /// For an invocation or completion: the operation's `invoked_index` in the history.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operation: Option<u64>,
    /// True time, in nanoseconds.
    pub at: Time,
    /// Name of the node or client at which the event happens. Empty for engine events such as faults.
    pub who: String,
    /// Kind of event, such as `boot`, `message`, `send`, `invoke` or `fault`.
    pub what: &'static str,
    /// The other party of a message, a request or a reply; empty if there is none.
    pub peer: String,
    /// Human-readable description of the message, operation or fault.
    pub text: String,
}

/// An observer that passes each trace line to a callback.
pub struct Trace<F> {
    names: Vec<String>,
    methods: MethodNames,
    from: Time,
    emit: F,
    links: CauseTracker,
    /// The ids of the line being emitted.
    next: LineIds,
}

/// The ids of a trace line: its number, its cause and its operation.
#[derive(Clone, Copy, Default)]
pub(crate) struct LineIds {
    pub(crate) id: u64,
    pub(crate) cause: Option<u64>,
    operation: Option<u64>,
}

impl<F: FnMut(TraceLine)> Trace<F> {
    /// Creates a trace that emits all lines from time `from` on. `names` has the node names by index; other nodes get
    /// default names such as `n7`.
    pub fn new(names: Vec<String>, from: Time, emit: F) -> Trace<F> {
        let methods = MethodNames::default();
        Trace { names, methods, from, emit, links: CauseTracker::default(), next: LineIds::default() }
    }

    /// Sets the names of the methods that clients invoke. Default: lines show the methods' numbers.
    #[must_use]
    pub fn with_methods(self, methods: MethodNames) -> Trace<F> {
        Trace { methods, ..self }
    }

    fn name(&self, peer: Peer) -> String {
        let known = if peer.is_client() { None } else { self.names.get(peer.index()) };
        known.cloned().unwrap_or_else(|| peer.to_string())
    }

    fn line(&mut self, at: Time, who: Option<Peer>, what: &'static str, peer: Option<Peer>, text: String) {
        let who = who.map(|who| self.name(who)).unwrap_or_default();
        let peer = peer.map(|peer| self.name(peer)).unwrap_or_default();
        let LineIds { id, cause, operation } = self.next;
        (self.emit)(TraceLine { id, cause, operation, at, who, what, peer, text });
    }

    fn work<N: EngineNode>(&mut self, at: Time, node: Peer, work: &NodeInput<N>) {
        let me = Some(node);
        match work {
            NodeInput::Boot => self.line(at, me, "boot", None, String::new()),
            NodeInput::Message { from, message } => {
                self.line(at, me, "message", Some(*from), humanize(message))
            }
            NodeInput::Timer(timer) => self.line(at, me, "timer", None, humanize(timer)),
            NodeInput::Request(request) => {
                let text = format!(
                    "{} (process {}, attempt {})",
                    self.methods.describe(&request.operation),
                    request.id.process,
                    request.id.attempt
                );
                self.line(at, me, "request", Some(request.id.client), text);
            }
            NodeInput::Synced(sync, result) => {
                self.line(at, me, "synced", None, format!("{} {}", sync.0, humanize(result)))
            }
            NodeInput::Faster => self.line(at, me, "faster", None, String::new()),
            NodeInput::Slower { .. } => self.line(at, me, "slower", None, String::new()),
            NodeInput::Stop => self.line(at, me, "stop", None, String::new()),
            NodeInput::Disconnect(peer) => self.line(at, me, "disconnect", Some(*peer), String::new()),
        }
    }

    fn fault(&mut self, at: Time, what: &'static str, fault: &Injection) {
        let targets: Vec<String> = fault.targets.iter().take(20).map(|target| self.name(*target)).collect();
        let mut text = fault.fault.to_string();
        if !targets.is_empty() {
            let _ = write!(text, " on {}", targets.join(" "));
        }
        if !fault.description().is_empty() {
            let _ = write!(text, ": {}", fault.caption());
        }
        self.line(at, None, what, None, text);
    }

    fn effect<M: std::fmt::Debug, T: std::fmt::Debug>(
        &mut self,
        at: Time,
        node: Peer,
        effect: &Effect<M, T>,
    ) {
        let me = Some(node);
        match effect {
            Effect::Send { to, message } => self.line(at, me, "send", Some(*to), humanize(message)),
            Effect::Reply { .. } | Effect::ReplyReset(_) => {
                let (id, reply) = effect.reply().expect("a reply");
                let text = match reply {
                    Reply::Done(answer) | Reply::Told(answer, _) => humanize(answer),
                    other => humanize(other),
                };
                self.line(at, me, "reply", Some(id.client), text);
            }
            Effect::Arm { timer, after } => self.line(
                at,
                me,
                "arm",
                None,
                format!("{} after {after}", humanize(timer)).trim_start().to_string(),
            ),
            Effect::Disarm { timer } => self.line(at, me, "disarm", None, humanize(timer)),
            Effect::Sync(sync) => self.line(at, me, "sync", None, sync.0.to_string()),
            Effect::Mark(mark) => self.line(at, me, "mark", None, (*mark).to_string()),
            Effect::Status(status) => {
                self.line(at, me, "status", None, format!("{} {}", status.role, status.epoch));
            }
            Effect::Measure(name, value) => self.line(at, me, "measure", None, format!("{name} {value}")),
            Effect::Log(line) => self.line(at, me, "log", None, line.clone()),
            Effect::Machine(event) => self.line(at, me, "log", event.peer(), event.to_string()),
            Effect::Audit(fact) => {
                self.line(at, me, "measure", None, format!("audit_trail {}", humanize(fact)))
            }
            Effect::Exit => self.line(at, me, "halt", None, EXIT.to_string()),
            Effect::Span(span) => {
                let (began, end) = (span.begin, if span.ok { "ok" } else { "not ok" });
                self.line(at, me, "span", None, format!("{} since {began}, {end}", span.name));
            }
            Effect::Halt(reason) => self.line(at, me, "halt", None, (*reason).to_string()),
        }
    }

    fn completed(&mut self, at: Time, entry: &Entry) {
        let call = self.methods.describe(&entry.operation);
        let text = match &entry.outcome {
            Outcome::Ok(answer) => format!("{call}: ok {}", humanize(answer)),
            Outcome::Failed(reason) => format!("{call}: failed, {}", humanize(reason)),
            Outcome::Unknown(reason) => format!("{call}: unknown, {}", humanize(reason)),
        };
        self.line(at, None, "complete", entry.answered_by, format!("process {}: {text}", entry.process));
    }
}

/// The reason that a trace shows for `Effect::Exit`.
pub(crate) const EXIT: &str = "process exited";

/// Returns the trace's name for a process event.
pub(crate) fn process_event_name(life: ProcessEvent) -> &'static str {
    match life {
        ProcessEvent::Up => "up",
        ProcessEvent::Crashed => "crash",
        ProcessEvent::Halted => "halted",
        ProcessEvent::Paused => "pause",
        ProcessEvent::Resumed => "resume",
    }
}

impl<N: EngineNode, F: FnMut(TraceLine)> Observer<N> for Trace<F> {
    fn before(
        &mut self,
        at: Time,
        _: crate::env::fingerprint::Fingerprint,
        event: &SimEvent<'_, N>,
    ) -> ControlFlow<Violation> {
        self.next = self.links.event(event);
        if at < self.from {
            return ControlFlow::Continue(());
        }
        match event {
            SimEvent::Work { node, work } => self.work(at, *node, work),
            SimEvent::Dropped { from, to, kind, why: reason } => {
                let reason = reason.map_or_else(|| "receiver down".to_string(), |reason| humanize(&reason));
                self.line(at, Some(*to), "drop", Some(*from), format!("{kind}: {reason}"));
            }
            SimEvent::Invoked(entry) => {
                self.line(
                    at,
                    None,
                    "invoke",
                    None,
                    format!("process {}: {}", entry.process, self.methods.describe(&entry.operation)),
                );
            }
            SimEvent::Attempt { id, to } => {
                let text = format!("process {}, operation {}, attempt {}", id.process, id.serial, id.attempt);
                self.line(at, Some(id.client), "attempt", Some(*to), text);
            }
            SimEvent::Completed(entry) => self.completed(at, entry),
            SimEvent::Injected(fault) => self.fault(at, "fault", fault),
            SimEvent::Ended(fault) => self.fault(at, "heal", fault),
            SimEvent::Life { node, life } => {
                self.line(at, Some(*node), process_event_name(*life), None, String::new())
            }
        }
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        for effect in step.effects {
            self.next = self.links.effect(step.node, effect);
            if step.at >= self.from {
                self.effect(step.at, step.node, effect);
            }
        }
        ControlFlow::Continue(())
    }

    fn link(&mut self, link: CausalLink) {
        self.links.follow(link);
    }
}
