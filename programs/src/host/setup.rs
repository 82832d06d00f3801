//! The requests that precede a workload. As in Maelstrom's `db.clj` and `broadcast.clj`, every node answers `init` before
//! any gets `topology`, and every node answers that before any gets a client's request.

use std::mem;

use serde_json::{Map, json};
use sim_core::records::Unready;
use sim_core::{Request, SimDuration, Time};

use super::{Ctx, Host, Timer};
use crate::diagnosis::{Clue, Diagnosis};
use crate::session::{Pending, Session};
use crate::signs::SET_UP;
use crate::workload::MaelstromWorkload;

/// Time in which a program must answer `init`, and then `topology`. Maelstrom allows as much for `init`.
pub const SETUP_TIMEOUT: SimDuration = SimDuration::secs(10);
/// The interval at which a node looks whether the others have answered.
const BARRIER_INTERVAL: SimDuration = SimDuration::ms(1);

#[derive(Default)]
pub(super) struct Setup {
    /// The number of requests that the program has been given, and the time of the last.
    asked: usize,
    asked_at: Time,
    /// The request that waits for its reply.
    pub(super) open: Option<&'static str>,
    /// Whether the program has sent to another node, and so may wait for an answer.
    pub(super) has_spoken: bool,
    /// The last message to a client that did not wait for it.
    pub(super) stray: Option<String>,
    pub(super) requests: Vec<Request>,
    messages: Vec<String>,
}

impl Host {
    fn setup_requests(&self) -> &'static [&'static str] {
        if self.session.settings.workload == MaelstromWorkload::Broadcast {
            &["init", "topology"]
        } else {
            &["init"]
        }
    }

    /// Takes the next step of the setup, if this node and all others have answered the last.
    pub(super) fn continue_setup(&mut self, ctx: Ctx<'_, '_>) {
        let requests = self.setup_requests();
        let Some(setup) = self.setup.as_mut().filter(|setup| setup.open.is_none()) else { return };
        let is_last = self.session.reach_barrier(self.me, setup.asked);
        // A node that stands still for longer does not hold up the others.
        if !is_last && ctx.now().since(setup.asked_at) <= SETUP_TIMEOUT {
            return ctx.arm(Timer::Barrier, BARRIER_INTERVAL);
        }
        let Some(&request) = requests.get(setup.asked) else {
            let held = mem::take(&mut setup.requests);
            self.setup = None;
            ctx.disarm(Timer::Setup);
            if ctx.life() == 1 {
                ctx.measure(SET_UP, 1);
            }
            return held.into_iter().for_each(|request| self.on_request(request, ctx));
        };
        (setup.open, setup.asked, setup.asked_at) = (Some(request), setup.asked + 1, ctx.now());
        // After a restart, faults may keep a sound program from getting ready.
        if ctx.life() == 1 {
            ctx.arm(Timer::Setup, SETUP_TIMEOUT);
        }
        let line = self.setup_line(request);
        self.receive(&line, ctx);
        self.release_messages(ctx);
    }

    /// Keeps a message from a restarted program until that has its topology, which the others have had for long.
    pub(crate) fn on_message(&mut self, line: &str, ctx: Ctx<'_, '_>) {
        self.continue_setup(ctx);
        let count = self.setup_requests().len();
        match &mut self.setup {
            Some(setup) if setup.asked < count && !setup.has_spoken && self.session.shared().has_topology => {
                setup.messages.push(line.into());
            }
            _ => self.receive(line, ctx),
        }
    }

    fn release_messages(&mut self, ctx: Ctx<'_, '_>) {
        let held = self.setup.as_mut().map(|setup| mem::take(&mut setup.messages));
        held.iter().flatten().for_each(|line| self.receive(line, ctx));
    }

    /// The request comes from the client with this node's number.
    fn setup_line(&self, request: &str) -> String {
        let Session { settings, names, .. } = &*self.session;
        let mut shared = self.session.shared();
        let body = if request == "init" {
            json!({ "type": request, "node_id": self.name(), "node_ids": names })
        } else {
            shared.has_topology = true;
            let neighbours =
                |node| settings.topology.neighbours(node, names.len()).into_iter().map(|n| json!(names[n]));
            let topology: Map<_, _> = names
                .iter()
                .enumerate()
                .map(|(node, name)| (name.clone(), neighbours(node).collect()))
                .collect();
            json!({ "type": request, "topology": topology })
        };
        shared.request(self.me.index() as u32, self.name(), body, Pending::Setup(self.me))
    }

    pub(super) fn on_setup_timeout(&mut self, ctx: Ctx<'_, '_>) {
        let Some(Setup { open: Some(request), asked_at, stray, .. }) = &mut self.setup else { return };
        // The timer is late if the node was paused.
        if ctx.now().since(*asked_at) > SETUP_TIMEOUT + BARRIER_INTERVAL {
            *asked_at = ctx.now();
            return ctx.arm(Timer::Setup, SETUP_TIMEOUT);
        }
        let unfinished =
            (!self.stdout.is_empty()).then(|| String::from_utf8_lossy(&self.stdout).into_owned());
        let clue =
            unfinished.map(Clue::Unfinished).or(stray.take().map(Clue::Stray)).unwrap_or(Clue::Nothing);
        let request = *request;
        self.fail(Diagnosis::Silent { request, timeout: SETUP_TIMEOUT, clue });
    }

    /// Describes the node if its program has not answered the requests of the setup.
    pub(crate) fn unready(&self) -> Option<Unready> {
        let reason = format!("it has not answered \"{}\"", self.setup.as_ref()?.open?);
        let log = self.log.last_lines.iter().cloned().collect();
        Some(Unready { node: self.me, limit: SETUP_TIMEOUT, reason, log })
    }
}

/// Nobody waits for a node that has been killed.
impl Drop for Host {
    fn drop(&mut self) {
        self.session.reach_barrier(self.me, usize::MAX);
    }
}
