//! The commands that run on a node, in their order: the server, its probe, its sidecars, and those that form the cluster.

mod readiness;

use std::collections::BTreeMap;

use programs::inspection::Subject;
use programs::message::intern;
use programs::state::ReportedState;
use sim_core::SimDuration;
use supervisor::End;

use super::diagnosis::Diagnosis;
use super::process::{Supervised, log, shown};
use super::start::{Delay, Turn};
use super::{Ctx, Site, remedies};
use crate::config::Readiness;
use crate::plan::Job;

/// The time before a server starts again, and before a probe or a command of `init` does.
const RESTART_DELAY: SimDuration = SimDuration::secs(1);
pub(super) const RETRY_DELAY: SimDuration = SimDuration::ms(250);

/// The interval at which a node looks whether the groups of its `after` are ready.
const WAIT_DELAY: SimDuration = SimDuration::ms(50);

pub(super) struct Services {
    running: Vec<(Role, Supervised)>,
    /// The commands that start later, each with its time.
    planned: Vec<(Role, u64)>,
    phase: Phase,
    /// Whether a call has failed because of the disk since a server last ended.
    has_disk_error: bool,
    role: &'static str,
    /// What each command has reported since it started.
    states: BTreeMap<Role, ReportedState>,
    /// The times at which a server has ended in this life of the node.
    exits: Vec<u64>,
    /// The last lines of the latest server that has ended.
    last_words: Vec<String>,
    /// The latest failure of the command of `init` that is due.
    failed_init: Option<Delay>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Server,
    Sidecar(usize),
    Probe,
    Init,
    Migration,
    /// One of the group's `commands`.
    Command(usize),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// After a restart, only the end of the run counts, because faults may keep a sound server from getting ready.
    Starting {
        deadline: Option<u64>,
    },
    Ready,
    Stopping,
    /// The server has exited in good order, perhaps because a command has removed it from the cluster.
    Left,
}

impl Services {
    pub(super) fn start(site: &Site, ctx: Ctx<'_, '_>) -> Result<Services, Diagnosis> {
        let deadline = (ctx.life() == 1).then(|| site.after(site.session.settings.limits.ready));
        let planned = site.node().probe.iter().map(|_| (Role::Probe, site.after(RETRY_DELAY))).collect();
        let phase = Phase::Starting { deadline };
        let mut services = Services {
            running: Vec::new(),
            planned,
            phase,
            has_disk_error: false,
            role: "",
            states: BTreeMap::new(),
            exits: Vec::new(),
            last_words: Vec::new(),
            failed_init: None,
        };
        services.launch(Role::Server, site, ctx).map(|()| services)
    }

    /// Returns whether this is the first node, and all nodes and all commands of `init` have done their part.
    pub(super) fn is_formed(&self, site: &Site) -> bool {
        site.index == 0
            && self.phase == Phase::Ready
            && site.session.shared().init_steps > site.node().init.len()
    }

    pub(super) fn last_line(&self) -> Option<&str> {
        self.server()?.last_output.last().filter(|_| programs::secrets::shows_logs())
    }

    pub(super) fn states(&self) -> impl Iterator<Item = &ReportedState> {
        self.states.values()
    }

    pub(super) fn wake_at(&self) -> Option<u64> {
        let deadline = if let Phase::Starting { deadline } = self.phase { deadline } else { None };
        let steps = self.running.iter().filter_map(|(_, process)| process.wake_at());
        steps.chain(self.planned.iter().map(|(_, at)| *at)).chain(deadline).min()
    }

    /// Sends SIGTERM to the servers. The node exits when they have.
    pub(super) fn stop(&mut self) {
        self.phase = Phase::Stopping;
        self.planned.clear();
        self.running.retain(|(role, _)| matches!(role, Role::Server | Role::Sidecar(_)));
        self.running.iter_mut().for_each(|(_, process)| process.terminate());
    }

    pub(super) fn step(&mut self, site: &Site, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        let was_ready = self.phase == Phase::Ready;
        let due: Vec<_> = self.planned.extract_if(.., |(_, at)| *at <= site.now.monotonic).collect();
        due.into_iter().try_for_each(|(role, _)| self.launch(role, site, ctx))?;
        for (role, mut process) in std::mem::take(&mut self.running) {
            let output = process.step(site.now);
            if self.phase != Phase::Ready {
                process.refused.retain(|call| !site.session.shared().needless_calls.contains(call));
            }
            for line in output.iter().flat_map(|output| output.stdout.iter().chain(&output.stderr)) {
                self.read(role, &process, line, site, ctx);
                let reports = &mut site.session.shared().reports;
                self.states
                    .entry(role)
                    .or_default()
                    .read(line, &site.node().name, reports, |role, term| ctx.status(role, term))
                    .map_err(|breach| Diagnosis::of_state(&process.name, &breach, &shown(line)))?;
            }
            output
                .iter()
                .find_map(|output| Diagnosis::reported(&process, &output.stderr))
                .map_or(Ok(()), Err)?;
            match output.and_then(|output| output.end) {
                Some(end) => self.bury(role, &process, &end, site, ctx)?,
                None => self.running.push((role, process)),
            }
        }
        self.update_phase(site, ctx)?;
        if !was_ready && self.phase == Phase::Ready {
            let refused = self.running.iter_mut().flat_map(|(_, process)| process.refused.drain(..));
            site.session.shared().needless_calls.extend(refused);
        }
        if !site.session.is_initialized() {
            let delay = self.delay(site);
            let delays = &mut site.session.shared().delays;
            delays.remove(&site.index);
            delays.extend(delay.map(|delay| (site.index, delay)));
        }
        Ok(())
    }

    /// Ends the start if the server listens or is late, and the stop if no process is left.
    fn update_phase(&mut self, site: &Site, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        match (self.phase, &site.group().ready) {
            (Phase::Starting { .. }, Some(Readiness::Port(port)))
                if site.machine.with_stack(|stack| stack.is_listening(*port)) =>
            {
                self.become_ready(site, ctx);
            }
            (Phase::Starting { deadline: Some(deadline) }, _) if deadline <= site.now.monotonic => {
                return Err(self.late(site));
            }
            (Phase::Stopping, _) if self.running.is_empty() => ctx.exit(),
            _ => {}
        }
        Ok(())
    }

    /// Starts one of the group's `commands` in the next step, if the group has it.
    pub(super) fn run(&mut self, name: &str, site: &Site) -> bool {
        let index = site.group().commands.keys().position(|own| own == name);
        let index = index.filter(|_| self.phase != Phase::Stopping);
        self.planned.extend(index.map(|index| (Role::Command(index), 0)));
        site.session.shared().has_run_command |= index.is_some();
        index.is_some()
    }

    pub(super) fn server_mut(&mut self) -> Option<&mut Supervised> {
        self.running.iter_mut().find(|(role, _)| *role == Role::Server).map(|(_, process)| process)
    }

    fn server(&self) -> Option<&Supervised> {
        self.process(Role::Server)
    }

    fn process(&self, role: Role) -> Option<&Supervised> {
        self.running.iter().find(|(own, _)| *own == role).map(|(_, process)| process)
    }

    fn launch(&mut self, role: Role, site: &Site, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        let node = site.node();
        if role == Role::Probe && site.turn() != Turn::Serve {
            self.planned.push((role, site.after(RETRY_DELAY)));
            return Ok(());
        }
        if role == Role::Server {
            // The time for a first start counts from the end of its wait.
            if let (Phase::Starting { deadline: Some(deadline) }, true) =
                (&mut self.phase, self.exits.is_empty())
            {
                *deadline = site.after(site.session.settings.limits.ready);
            }
            match site.turn() {
                Turn::Wait => {
                    self.planned.push((role, site.after(WAIT_DELAY)));
                    return Ok(());
                }
                Turn::Migrate => return self.launch(Role::Migration, site, ctx),
                Turn::Serve if site.group().ready.is_none() => self.become_ready(site, ctx),
                Turn::Serve => {}
            }
        }
        let job: Option<&Job> = match role {
            Role::Server => {
                node.versions.iter().rfind(|(from, _)| from.0 <= site.now.monotonic).map(|(_, job)| job)
            }
            Role::Sidecar(index) => node.sidecars.get(index),
            Role::Command(index) => node.commands.get(index),
            Role::Probe => node.probe.as_ref(),
            Role::Migration => node.migration.as_ref(),
            Role::Init => self.next_init(site),
        };
        if let Some(job) = job {
            let is_server = matches!(role, Role::Server | Role::Sidecar(_));
            self.states.remove(&role);
            let mut process = Supervised::spawn(&site.machine, job, ctx.rng().bits(), site.now, is_server)?;
            let sidecar = if let Role::Sidecar(index) = role { Some(index) } else { None };
            process.subject = is_server.then_some(Subject { node: ctx.me(), sidecar });
            self.running.push((role, process));
        }
        Ok(())
    }

    /// Returns the next command of `init`. The first step of forming the cluster is to wait for all nodes.
    fn next_init<'a>(&mut self, site: &'a Site) -> Option<&'a Job> {
        let mut shared = site.session.shared();
        if shared.ready.len() < site.plan.nodes.len() {
            self.planned.push((Role::Init, site.after(RETRY_DELAY)));
            return None;
        }
        shared.init_steps = shared.init_steps.max(1);
        site.node().init.get(shared.init_steps - 1)
    }

    fn read(&mut self, role: Role, process: &Supervised, line: &str, site: &Site, ctx: Ctx<'_, '_>) {
        if role == Role::Server {
            log(line, ctx);
        } else {
            log(&format!("{}: {line}", process.name), ctx);
            return;
        }
        let announced = site.group().roles.iter().find(|(_, text)| line.contains(*text));
        if let Some((name, _)) = announced.filter(|(name, _)| *name != self.role) {
            self.role = intern(name);
            ctx.status(self.role, 0);
        }
        if matches!(&site.group().ready, Some(Readiness::Log(text)) if line.contains(text)) {
            self.become_ready(site, ctx);
        }
    }

    fn become_ready(&mut self, site: &Site, ctx: Ctx<'_, '_>) {
        if matches!(self.phase, Phase::Starting { .. }) {
            self.phase = Phase::Ready;
            ctx.mark("ready");
            site.session.shared().ready.insert(site.index);
            let roles = (0..site.node().sidecars.len())
                .map(Role::Sidecar)
                .chain((site.index == 0).then_some(Role::Init));
            self.planned.extend(roles.map(|role| (role, 0)));
        }
    }

    /// Handles the end of a process.
    fn bury(
        &mut self,
        role: Role,
        process: &Supervised,
        end: &End,
        site: &Site,
        ctx: Ctx<'_, '_>,
    ) -> Result<(), Diagnosis> {
        let mut diagnosis = Diagnosis::ended(process, end);
        if role == Role::Server && *end == End::Exited(0) && site.session.settings.load.is_some() {
            diagnosis = diagnosis.with_remedy(remedies::ENDED_EARLY);
        }
        self.has_disk_error |= site.machine.take_disk_error();
        let (has_been_ready, is_wiped) = {
            let shared = site.session.shared();
            (shared.ready.contains(&site.index), shared.wiped.contains(&site.index))
        };
        match (role, end) {
            (_, End::Cpu | End::Memory | End::Output | End::Unsupported { .. }) => return Err(diagnosis),
            _ if self.phase == Phase::Stopping => {}
            (Role::Probe, End::Exited(0)) => self.become_ready(site, ctx),
            (Role::Probe, _) => self.planned.push((role, site.after(RETRY_DELAY))),
            (Role::Init, End::Exited(0)) => {
                site.session.shared().init_steps += 1;
                self.failed_init = None;
                self.planned.push((role, 0));
            }
            (Role::Init, _) => {
                let reason = format!("a command of `init` fails: {}", diagnosis.headline());
                self.failed_init = Some(Delay { reason, log: process.last_output.excerpt() });
                self.planned.push((role, site.after(RETRY_DELAY)));
            }
            (Role::Migration, End::Exited(0)) => {
                site.session.shared().migrated.insert(site.node().group);
                self.planned.push((Role::Server, 0));
            }
            (Role::Migration, _) => return Err(diagnosis.before_start("in `migrate`")),
            (Role::Command(_), End::Exited(0)) => ctx.mark("command succeeded"),
            (Role::Command(_), _) => {
                ctx.log(format!("squall: {}", diagnosis.headline()));
                ctx.mark("command failed");
            }
            (Role::Server, End::Exited(0))
                if !site.group().restarts && site.session.shared().has_run_command =>
            {
                ctx.mark("server left");
                self.phase = Phase::Left;
            }
            // To stop is a sound response to a broken disk.
            _ if site.group().restarts || self.has_disk_error || is_wiped => {
                ctx.log(format!("squall: {}, and starts again in {RESTART_DELAY}", diagnosis.headline()));
                // An error excuses one end. The next process has seen none.
                self.has_disk_error = false;
                ctx.mark("server exited");
                site.note_exit(diagnosis.headline());
                self.exits.push(site.now.monotonic);
                self.last_words = process.last_output.excerpt();
                self.planned.push((role, site.after(RESTART_DELAY)));
            }
            // A node without `ready` counts as ready at once.
            _ if site.group().ready.is_none() && site.is_before_load() => {
                return Err(diagnosis.before_start("before the load began"));
            }
            _ if has_been_ready || ctx.last_crash().is_some() => return Err(diagnosis),
            _ => return Err(diagnosis.before_start("before it was ready")),
        }
        Ok(())
    }
}
