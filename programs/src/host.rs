//! A node that hosts one process: it writes the node's messages to the process, and turns its output into effects.

use std::collections::VecDeque;
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Map, Value as Json, json};
use sim_core::__private::Unready;
use sim_core::{Context, Peer, Reply, Request, RequestId, SimDuration, Time, Violation};
use supervisor::{Clocks, End, Process};

use crate::consent;
use crate::diagnosis::{Clue, Diagnosis, shortened};
use crate::message::{Envelope, Message, type_of};
use crate::session::{Address, Pending, Session};
use crate::workload::MaelstromWorkload;
use crate::workload::exchange::{Exchange, Progress};

/// Number of lines of standard error that a diagnosis shows.
const LAST_ERRORS: usize = 12;
/// Maximum number of characters in a line of the log.
const LOG_LINE_MAX: usize = 2000;
/// Time in which a program must answer `init` and then `topology`. Maelstrom allows as much for `init`.
pub const SETUP_TIMEOUT: SimDuration = SimDuration::secs(10);

/// The timers of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The earliest of the program's own timers.
    Program,
    /// The gathered messages are due.
    Input,
    /// The program must be ready.
    Setup,
}

pub(crate) type Ctx<'a, 'b> = &'a mut Context<'b, Message, Timer>;

/// One life of a program's node.
pub struct Host {
    session: Arc<Session>,
    me: Peer,
    /// `None` once the node has a diagnosis.
    process: Option<Process>,
    diagnosis: Option<Diagnosis>,
    /// The setup request that waits for its reply, and the clients' requests that wait for the setup.
    setup: Option<&'static str>,
    held: Vec<Request>,
    /// Lines that the process has not been given yet.
    input: String,
    wake_at: Option<u64>,
    /// The unfinished last lines of standard output and standard error.
    stdout: Vec<u8>,
    stderr: Vec<u8>,
    last_errors: VecDeque<String>,
    /// The last line that the process was given.
    last_input: String,
    /// The last message to a client that did not wait for it.
    stray: Option<String>,
}

impl Host {
    pub(crate) fn boot(session: &Arc<Session>, ctx: Ctx<'_, '_>) -> Host {
        let mut host = Host {
            session: session.clone(),
            me: ctx.me(),
            process: None,
            diagnosis: None,
            setup: None,
            held: Vec::new(),
            input: String::new(),
            wake_at: None,
            stdout: Vec::new(),
            stderr: Vec::new(),
            last_errors: VecDeque::new(),
            last_input: String::new(),
            stray: None,
        };
        match host.spawn(ctx) {
            Ok(process) => host.process = Some(process),
            Err(reason) => host.fail(Diagnosis::CannotStart(reason)),
        }
        host.input =
            host.setup_request("init", json!({ "node_id": host.name(), "node_ids": session.names })) + "\n";
        // After a restart, faults may keep a sound program from getting ready.
        if ctx.life() == 1 {
            ctx.arm(Timer::Setup, SETUP_TIMEOUT);
        }
        host.step(true, ctx);
        host
    }

    fn spawn(&self, ctx: Ctx<'_, '_>) -> Result<Process, String> {
        let settings = &self.session.settings;
        let seed = ctx.rng().bits();
        let mut command = consent::admit(settings)?;
        let folder = self.session.folder(self.me).map_err(|error| format!("no folder for it: {error}"))?;
        (command.folder, command.seed, command.cpus) = (folder, seed, settings.cpus);
        command.limits.cpu = Duration::from(settings.limits.cpu);
        (command.limits.memory, command.limits.output) = (settings.limits.memory.0, settings.limits.output.0);
        Process::spawn(&command, clocks(ctx)).map_err(|error| error.to_string())
    }

    fn name(&self) -> &str {
        &self.session.names[self.me.index()]
    }

    /// Returns the violation that ends the run, if the program is broken.
    pub(crate) fn violation(&self, at: Time) -> Option<Violation> {
        let limits = &self.session.settings.limits;
        Some(self.diagnosis.as_ref()?.violation(
            (self.me, self.name(), at),
            limits,
            &self.last_input,
            self.last_errors.iter(),
        ))
    }

    /// Describes the node if its program has not answered the requests of the setup.
    pub(crate) fn unready(&self) -> Option<Unready> {
        let reason = format!("it has not answered \"{}\"", self.setup?);
        Some(Unready {
            node: self.me,
            limit: SETUP_TIMEOUT,
            reason,
            log: self.last_errors.iter().cloned().collect(),
        })
    }

    pub(crate) fn last_error(&self) -> Option<&str> {
        self.last_errors.back().map(String::as_str)
    }

    fn fail(&mut self, diagnosis: Diagnosis) {
        self.diagnosis.get_or_insert(diagnosis);
        self.process = None;
    }

    pub(crate) fn on_request(&mut self, request: Request, ctx: Ctx<'_, '_>) {
        if self.setup.is_some() {
            return self.held.push(request);
        }
        self.session.allow_request();
        let progress = {
            let mut shared = self.session.shared();
            let consumer = shared.consumers.entry(request.id.process).or_default();
            Exchange::begin(self.session.settings.workload, request.operation, consumer)
        };
        self.proceed(request.id, progress, ctx);
    }

    fn proceed(&mut self, id: RequestId, progress: Progress, ctx: Ctx<'_, '_>) {
        match progress {
            Progress::Done(reply) => ctx.reply(id, reply),
            Progress::Omitted(field) => {
                ctx.mark("incomplete reply");
                ctx.log(format!(
                    "squall: the reply lacks \"{field}\", so the operation's outcome is unknown"
                ));
                ctx.reply(id, Reply::Reset);
            }
            Progress::Send(body, exchange) => {
                let pending = Pending::Operation(id, exchange);
                let line = self.session.shared().request(id.process, self.name(), body, pending);
                self.receive(&line, ctx);
            }
        }
    }

    /// Returns the line of a request of the setup, which comes from the client with this node's number.
    fn setup_request(&mut self, request: &'static str, mut body: Json) -> String {
        (self.setup, body["type"]) = (Some(request), json!(request));
        self.session.shared().request(self.me.index() as u32, self.name(), body, Pending::Setup(self.me))
    }

    /// Gathers a line for the program.
    pub(crate) fn receive(&mut self, line: &str, ctx: Ctx<'_, '_>) {
        if self.input.is_empty() {
            ctx.arm(Timer::Input, self.session.settings.input_delay);
        }
        self.input.extend([line, "\n"]);
    }

    pub(crate) fn on_timer(&mut self, timer: Timer, ctx: Ctx<'_, '_>) {
        match timer {
            Timer::Input => self.step(true, ctx),
            Timer::Program => {
                self.wake_at = None;
                self.step(false, ctx);
            }
            Timer::Setup => {
                let Some(request) = self.setup else { return };
                let unfinished =
                    (!self.stdout.is_empty()).then(|| String::from_utf8_lossy(&self.stdout).into_owned());
                let clue = unfinished.map(Clue::Unfinished).or(self.stray.take().map(Clue::Stray));
                self.fail(Diagnosis::Silent {
                    request,
                    timeout: SETUP_TIMEOUT,
                    clue: clue.unwrap_or(Clue::Nothing),
                });
            }
        }
    }

    /// Runs the process until all its threads wait.
    fn step(&mut self, reads_input: bool, ctx: Ctx<'_, '_>) {
        let Some(process) = &mut self.process else { return };
        let input = if reads_input { mem::take(&mut self.input) } else { String::new() };
        let step = process.step(clocks(ctx), input.as_bytes());
        if let Some(line) = input.lines().next_back() {
            line.clone_into(&mut self.last_input);
        }
        self.log(&step.stderr, step.end.is_some(), ctx);
        for line in take_lines(&mut self.stdout, &step.stdout) {
            let line = String::from_utf8(line).map_err(|error| Diagnosis::BadLine {
                line: String::from_utf8_lossy(error.as_bytes()).into_owned(),
                reason: "is not UTF-8".into(),
            });
            if let Err(diagnosis) = line.and_then(|line| self.route(&line, ctx)) {
                return self.fail(diagnosis);
            }
        }
        let is_endless = self.stdout.len() as u64 > self.session.settings.limits.output.0;
        if let Some(end) = step.end.or(is_endless.then_some(End::Output)) {
            return self.fail(Diagnosis::Ended(end));
        }
        if step.wake_at != mem::replace(&mut self.wake_at, step.wake_at) {
            match step.wake_at {
                Some(at) => ctx.arm(Timer::Program, SimDuration(at.saturating_sub(ctx.now().0))),
                None => ctx.disarm(Timer::Program),
            }
        }
    }

    fn log(&mut self, bytes: &[u8], is_last: bool, ctx: Ctx<'_, '_>) {
        let mut lines = take_lines(&mut self.stderr, bytes);
        if !self.stderr.is_empty() && (is_last || self.stderr.len() > LOG_LINE_MAX) {
            lines.push(mem::take(&mut self.stderr));
        }
        for line in lines {
            let line = shortened(String::from_utf8_lossy(&line).trim_end(), LOG_LINE_MAX);
            if self.last_errors.len() == LAST_ERRORS {
                self.last_errors.pop_front();
            }
            self.last_errors.push_back(line.clone());
            ctx.log(line);
        }
    }

    /// Sends a line of standard output to its receiver.
    fn route(&mut self, line: &str, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        let bad = |reason| Diagnosis::BadLine { line: line.into(), reason };
        let envelope = Envelope::parse(line).map_err(bad)?;
        let address = |field: &str, name: &str| {
            self.session.address(name).ok_or_else(|| {
                let nodes = shortened(&self.session.names.join(", "), 60);
                bad(format!(
                    "has the unknown \"{field}\" {}; the nodes are {nodes}",
                    json!(shortened(name, 40))
                ))
            })
        };
        let (from, to) = (address("src", &envelope.src)?, address("dest", &envelope.dest)?);
        if self.setup.is_some()
            && matches!((&from, &to), (Address::Client(_), Address::Node(node)) if *node == self.me)
        {
            return Err(bad(
                "goes from a client to the node itself; a reply swaps \"src\" and \"dest\"".into()
            ));
        }
        let kind = self.session.shared().kind(type_of(&envelope.body));
        if self.session.floods(ctx.now()) {
            return Err(Diagnosis::Floods(kind));
        }
        match to {
            Address::Client(client) => self.reply(client, &envelope, line, ctx)?,
            Address::Node(node) => {
                let mut shared = self.session.shared();
                shared.server_messages += u64::from(matches!(from, Address::Node(_)));
                let id = shared.next_id();
                ctx.send(node, Message { id, kind, line: envelope.numbered(line, id).into() });
            }
        }
        Ok(())
    }

    /// Hands a message to a client. As in Maelstrom, the client ignores one that it does not wait for.
    fn reply(
        &mut self,
        client: u32,
        envelope: &Envelope,
        line: &str,
        ctx: Ctx<'_, '_>,
    ) -> Result<(), Diagnosis> {
        let bad = |reason| Diagnosis::BadReply { line: line.into(), reason };
        let in_reply_to = envelope.body.get("in_reply_to").and_then(Json::as_u64);
        let pending = in_reply_to.and_then(|msg_id| self.session.shared().take_pending(client, msg_id));
        if in_reply_to.is_none() && self.session.shared().awaits(client, type_of(&envelope.body)) {
            return Err(
                bad("replied without \"in_reply_to\", which must be the request's \"msg_id\"".into()),
            );
        }
        match (pending, self.setup) {
            (Some(Pending::Operation(id, exchange)), _) => {
                if type_of(&envelope.body) == "error" {
                    ctx.log(format!("squall: error reply {}", shortened(line.trim(), LOG_LINE_MAX)));
                }
                let progress = {
                    let mut shared = self.session.shared();
                    exchange.resume(&envelope.body, line, shared.consumers.entry(client).or_default())
                };
                self.proceed(id, progress.map_err(bad)?, ctx);
            }
            (Some(Pending::Setup(node)), Some(request)) if node == self.me => {
                if type_of(&envelope.body) != format!("{request}_ok") {
                    return Err(bad(format!(
                        "answered \"{request}\" with another type than \"{request}_ok\""
                    )));
                }
                self.continue_setup(request, ctx);
            }
            _ => {
                ctx.mark(if in_reply_to.is_some() {
                    "reply to no request"
                } else {
                    "reply without in_reply_to"
                });
                self.stray = Some(line.into());
            }
        }
        Ok(())
    }

    fn continue_setup(&mut self, answered: &str, ctx: Ctx<'_, '_>) {
        let Session { settings, names, .. } = &*self.session;
        if answered == "init" && settings.workload == MaelstromWorkload::Broadcast {
            let neighbours =
                |node| settings.topology.neighbours(node, names.len()).into_iter().map(|n| json!(names[n]));
            let topology: Map<_, _> = names
                .iter()
                .enumerate()
                .map(|(node, name)| (name.clone(), neighbours(node).collect()))
                .collect();
            let line = self.setup_request("topology", json!({ "topology": topology }));
            return self.receive(&line, ctx);
        }
        self.setup = None;
        ctx.disarm(Timer::Setup);
        mem::take(&mut self.held).into_iter().for_each(|request| self.on_request(request, ctx));
    }
}

fn clocks(ctx: Ctx<'_, '_>) -> Clocks {
    Clocks { monotonic: ctx.now().0, wall: ctx.wall().0 }
}

/// Appends `bytes` to `unfinished`, and takes the whole lines from it, without their newlines.
pub fn take_lines(unfinished: &mut Vec<u8>, bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut pieces = bytes.split(|byte| *byte == b'\n');
    unfinished.extend(pieces.next().unwrap_or_default());
    pieces.map(|next| mem::replace(unfinished, next.to_vec())).collect()
}

#[cfg(test)]
mod tests {
    use super::take_lines;

    #[test]
    fn a_line_may_arrive_in_pieces() {
        let mut unfinished = Vec::new();
        assert!(take_lines(&mut unfinished, b"a").is_empty());
        assert_eq!(take_lines(&mut unfinished, b"b\n\nc\nd"), [&b"ab"[..], b"", b"c"]);
        assert_eq!(unfinished, b"d");
    }
}
