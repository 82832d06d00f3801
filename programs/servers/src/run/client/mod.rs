//! The client on a node. It runs each operation on a line of its own: a connection, or a process of the user's.

mod connection;
mod http;
mod mysql;
mod postgres;
mod program;
mod protocol;
mod redis;
mod sql;

use std::net::Ipv4Addr;

use serde_json::Value as Json;
use sim_core::nodes::machine::MachineEvent;
use sim_core::{Peer, Reason, Reply, Request};

use super::diagnosis::Diagnosis;
use super::process::{log, shown};
use super::services::RETRY_DELAY;
use super::{Ctx, Site};
use crate::config::ServerClient;
use crate::operation::{self, Function};
use crate::template::Variables;
use connection::Connection;
use program::ClientProgram;

/// A node rejects operations while this many are in progress.
const BUSY_MAX: usize = 64;

#[derive(Default)]
pub(super) struct Client {
    idle: Vec<Box<dyn Line>>,
    busy: Vec<(Task, Box<dyn Line>)>,
    /// The earliest time of the next attempt at `init`, while none is in progress.
    init_at: Option<u64>,
}

/// An operation in progress.
struct Task {
    /// `init` has none.
    request: Option<Request>,
    function: Function,
    deadline: u64,
}

/// Jepsen's three ways in which an operation ends. The texts are for the log.
enum Completion {
    Ok(Json),
    /// It has no effect.
    Fail(String),
    /// It may have an effect, now or later.
    Info(String),
}

/// A way to the servers that carries one operation at a time.
trait Line: Send {
    fn begin(&mut self, function: Function, arguments: Variables, site: &Site);

    /// Makes progress, and returns the end of the operation once it has one. An idle line is polled too.
    fn poll(&mut self, site: &Site, ctx: Ctx<'_, '_>) -> Result<Option<Completion>, Diagnosis>;

    /// Returns whether the line can carry another operation.
    fn is_usable(&self) -> bool;

    /// Returns whether the operation has certainly not reached a server.
    fn is_unsent(&self) -> bool;

    fn wake_at(&self) -> Option<u64>;

    /// Returns the address from which the last response has come.
    fn last_peer(&self) -> Option<Ipv4Addr>;
}

impl Client {
    pub(super) fn wake_at(&self, site: &Site) -> Option<u64> {
        let lines =
            self.idle.iter().chain(self.busy.iter().map(|(_, line)| line)).filter_map(|line| line.wake_at());
        let times = lines.chain(self.busy.iter().map(|(task, _)| task.deadline));
        times
            .chain(self.init_at.filter(|at| *at > site.now.monotonic))
            .chain(site.machine.take_news().then_some(0))
            .min()
    }

    /// Begins a client's operation, or `init`.
    pub(super) fn begin(
        &mut self,
        request: Option<Request>,
        site: &Site,
        ctx: Ctx<'_, '_>,
    ) -> Result<(), Diagnosis> {
        let (settings, operation) =
            (&site.session.settings, request.as_ref().map(|request| &request.operation));
        let function = operation
            .map_or(Some(Function::Init), |operation| Function::of(&operation.call, settings.workload));
        let Some(function) = function.filter(|_| self.busy.len() < BUSY_MAX) else {
            request.into_iter().for_each(|request| ctx.reply(request.id, Reply::Rejected));
            return Ok(());
        };
        let mut line = match (self.idle.pop(), &site.node().client) {
            (Some(line), _) => line,
            (None, Some(job)) => Box::new(ClientProgram::spawn(job, site, ctx)?),
            (None, None) => Box::new(Connection::open(site)),
        };
        line.begin(function, function.arguments(operation, settings.workload), site);
        self.busy.push((Task { request, function, deadline: site.after(settings.timeout) }, line));
        Ok(())
    }

    pub(super) fn step(&mut self, site: &Site, is_formed: bool, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        if is_formed && !site.session.is_initialized() {
            self.initialize(site, ctx)?;
        }
        let _ = site.machine.take_news();
        self.idle.iter_mut().try_for_each(|line| line.poll(site, ctx).map(drop))?;
        for (task, mut line) in std::mem::take(&mut self.busy) {
            match line.poll(site, ctx)? {
                Some(completion) => {
                    if let (Completion::Ok(_), Some(_)) = (&completion, &task.request) {
                        name_server(line.last_peer(), site, ctx);
                    }
                    self.complete(task, completion, site, ctx)?;
                    self.idle.push(line);
                }
                None if task.deadline <= site.now.monotonic => {
                    let end = if line.is_unsent() { Completion::Fail } else { Completion::Info };
                    self.complete(
                        task,
                        end(format!("no reply within {}", site.session.settings.timeout)),
                        site,
                        ctx,
                    )?;
                }
                None => self.busy.push((task, line)),
            }
        }
        self.idle.retain(|line| line.is_usable());
        Ok(())
    }

    fn initialize(&mut self, site: &Site, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        let settings = &site.session.settings;
        let is_program = matches!(settings.client, ServerClient::Program(_));
        if !is_program && settings.client.exchange(Function::Init, settings.workload).is_none() {
            site.session.shared().has_data = true;
        } else if self.busy.is_empty() && self.init_at.is_none_or(|at| at <= site.now.monotonic) {
            self.begin(None, site, ctx)?;
        }
        Ok(())
    }

    fn complete(
        &mut self,
        task: Task,
        completion: Completion,
        site: &Site,
        ctx: Ctx<'_, '_>,
    ) -> Result<(), Diagnosis> {
        let name = task.function.name();
        if let Completion::Fail(reason) | Completion::Info(reason) = &completion {
            let outcome =
                if matches!(completion, Completion::Fail(_)) { "failed" } else { "has an unknown outcome" };
            let line = format!("{name} {outcome}: {}", files::shortened(&shown(reason), 300));
            log(&format!("squall: {name} {outcome}: {reason}"), ctx);
            site.session.shared().last_failure = Some(line);
        }
        let Some(request) = task.request else {
            site.session.shared().has_data = matches!(completion, Completion::Ok(_));
            self.init_at = Some(site.after(RETRY_DELAY));
            return Ok(());
        };
        let reply = match completion {
            Completion::Ok(result) => {
                site.session.shared().has_succeeded = true;
                let answer =
                    operation::answer(&request.operation.call, site.session.settings.workload, &result);
                Reply::Done(answer.map_err(|reason| broken(format!("for {name}, {}", shown(&reason))))?)
            }
            Completion::Fail(_) if matches!(task.function, Function::Txn | Function::Transfer) => {
                Reply::Failed(Reason::Aborted)
            }
            Completion::Fail(_) => Reply::Rejected,
            Completion::Info(_) => Reply::Reset,
        };
        ctx.reply(request.id, reply);
        Ok(())
    }
}

/// Tells the engine that another node has answered, so that a fault which waits for the reply hits that one.
fn name_server(peer: Option<Ipv4Addr>, site: &Site, ctx: Ctx<'_, '_>) {
    let server = site.plan.nodes.iter().position(|node| Some(node.address) == peer);
    if let Some(index) = server.filter(|index| *index != site.index) {
        ctx.report(MachineEvent::Answered(Peer::node(index as u32)));
    }
}

/// Returns the diagnosis of a mistake in the scenario's requests or client program.
fn broken(reason: String) -> Diagnosis {
    Diagnosis::new("bad client", format!("the client is broken: {reason}"))
}
