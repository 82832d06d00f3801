//! A node that hosts a machine: it steps the processes, and carries their packets and syncs through the engine.

mod client;
mod damage;
mod diagnosis;
mod faults;
mod image;
mod image_cache;
mod last_output;
mod process;
mod remedies;
mod report;
mod services;
mod session;
mod start;
mod test_commands;

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use models::interface::StateView;
use programs::secrets;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::records::Unready;
use sim_core::{Context, Node, Peer, Reply, Request, SimDuration, SyncId, SyncResult, Time, Violation};
use supervisor::{Clocks, Machine, SyncOutcome, Ticket};
use transport::Packet;

use crate::config::ServerGroup;
use crate::plan::{NodePlan, Plan};
use client::Client;
use diagnosis::Diagnosis;
use faults::Faults;
pub use report::Keeper;
use services::Services;
pub use session::Session;
use test_commands::Tests;

/// The time in which one process of a machine wakes another.
const WAKEUP_NS: u64 = 20_000;

type Ctx<'a, 'b> = &'a mut Context<'b, Message, ()>;

/// A packet on its way.
#[derive(Clone)]
pub struct Message {
    packet: Packet,
    /// Whether the receiver's kernel runs while the node is down. It does after a kill, but not after a power loss.
    is_powered: Arc<AtomicBool>,
    /// Whether its payload has a value from outside the scenario, so that no trace may show it.
    has_secret: bool,
}

/// One life of a node.
pub struct Host {
    me: Peer,
    session: Arc<Session>,
    state: Result<Box<Running>, Diagnosis>,
}

struct Running {
    site: Site,
    services: Services,
    client: Client,
    faults: Faults,
    tests: Option<Tests>,
    syncs: BTreeMap<SyncId, Ticket>,
    /// The time for which the node's one timer is set.
    armed: Option<u64>,
}

/// What all parts of a node use.
struct Site {
    session: Arc<Session>,
    plan: Arc<Plan>,
    index: usize,
    machine: Machine,
    now: Clocks,
}

impl Site {
    fn node(&self) -> &NodePlan {
        &self.plan.nodes[self.index]
    }

    fn group(&self) -> &ServerGroup {
        &self.session.settings.groups[self.node().group]
    }

    fn after(&self, duration: SimDuration) -> u64 {
        self.now.monotonic.saturating_add(duration.0)
    }

    fn message(&self, packet: Packet) -> Option<(Peer, Message)> {
        let index = self.plan.nodes.iter().position(|node| node.address == *packet.to().ip())?;
        let payload = packet.payload();
        let has_secret = !payload.is_empty() && (!secrets::shows_logs() || secrets::occur_in(payload));
        let is_powered = self.session.is_powered[index].clone();
        Some((Peer::node(index as u32), Message { packet, is_powered, has_secret }))
    }
}

impl Running {
    fn boot(session: &Arc<Session>, ctx: Ctx<'_, '_>) -> Result<Box<Running>, Diagnosis> {
        let (plan, index) = (session.plan().map_err(Diagnosis::cannot_start)?, ctx.me().index());
        let machine = session.boot(&plan, index, ctx)?;
        // The engine tells of a crash only on a disk that is in use.
        ctx.append(0, &[0]);
        let site = Site { session: session.clone(), plan, index, machine, now: clocks(ctx) };
        let tests = Tests::boot(&site, ctx)?;
        let services = Services::start(&site, ctx)?;
        Ok(Box::new(Running {
            site,
            services,
            client: Client::default(),
            faults: Faults::default(),
            tests,
            syncs: BTreeMap::new(),
            armed: None,
        }))
    }

    /// Brings the machine to the node's time.
    fn advance(&mut self, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        let (site, read) = (&mut self.site, clocks(ctx));
        site.now = Clocks { monotonic: read.monotonic.max(site.now.monotonic), ..read };
        let now = SimDuration(site.now.monotonic);
        let mut periods = site.session.settings.groups.iter().flat_map(|group| &group.disk_full);
        site.machine.set_disk_full(
            periods.any(|(name, start, end)| *name == site.node().name && (start..end).contains(&&now))
                || faults::is_disk_full(ctx),
        );
        site.machine.advance(now.into())?;
        self.faults.update(site, &mut self.services, ctx)
    }

    fn step_programs(&mut self, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        let site = &self.site;
        let stepped = self.services.step(site, ctx).and_then(|()| {
            let is_formed = self.services.is_formed(site);
            if site.session.settings.has_client() {
                return self.client.step(site, is_formed, ctx);
            }
            site.session.shared().has_data |= is_formed;
            Ok(())
        });
        // A failed assertion says more than the crash that follows it.
        self.tests.iter_mut().try_for_each(|tests| tests.step(site, ctx))?;
        stepped
    }

    /// Lets everything run that can, and hands the effects to the engine.
    fn settle(&mut self, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        self.step_programs(ctx)?;
        let site = &self.site;
        Faults::note_effects(site, &mut self.services, ctx);
        for ticket in site.machine.take_syncs() {
            ctx.append(0, &[0]);
            self.syncs.insert(ctx.sync(), ticket);
        }
        let (packets, timeout) = site.machine.take_packets();
        if site.session.settings.load.is_some() && !packets.is_empty() && !site.is_before_load() {
            site.session.shared().senders.insert(site.node().group);
        }
        packets
            .into_iter()
            .filter_map(|packet| site.message(packet))
            .for_each(|(to, message)| ctx.send(to, message));
        let now = site.now.monotonic;
        let of_tests = self.tests.as_ref().and_then(Tests::wake_at);
        let wanted = [self.services.wake_at(), self.client.wake_at(site), of_tests, timeout.map(nanoseconds)];
        let wake_at =
            wanted.into_iter().flatten().map(|at| if at > now { at } else { now + WAKEUP_NS }).min();
        if let Some(at) = wake_at.filter(|at| self.armed.is_none_or(|armed| *at < armed)) {
            self.armed = Some(at);
            ctx.arm((), SimDuration(at - now));
        }
        Ok(())
    }
}

impl Host {
    pub(crate) fn violation(&self, at: Time) -> Option<Violation> {
        self.state.as_ref().err().map(|diagnosis| diagnosis.violation(self.me, at))
    }

    /// Returns the reason for a failure, if no operation of the run has succeeded.
    pub(crate) fn total_failure(&self) -> Option<String> {
        let shared = self.state.as_ref().ok()?.site.session.shared();
        shared.last_failure.clone().filter(|_| !shared.has_succeeded)
    }

    pub(crate) fn unready(&self, at: Time) -> Option<Unready> {
        let Running { site, services, .. } = self.state.as_deref().ok()?;
        services.unready(self.me, site, at)
    }

    pub(crate) fn marks_of_tests(&self, has_ended: bool) -> Vec<&'static str> {
        self.session.marks_of_tests(has_ended)
    }

    pub(crate) fn violated_entry(&self) -> Option<u64> {
        self.state.as_ref().err()?.entry
    }

    pub(crate) fn marks_of_states(&self) -> Vec<(&'static str, u64)> {
        self.session.shared().reports.marks().collect()
    }

    pub(crate) fn show(&self, view: &mut StateView<'_>) {
        let Ok(running) = &self.state else { return };
        running.services.states().for_each(|state| state.show(view));
        if let Some(line) = running.services.last_line() {
            view.put(
                if running.services.states().any(|state| state.has_log()) { "stderr" } else { "log" },
                line,
            );
        }
    }

    fn handle(
        &mut self,
        ctx: Ctx<'_, '_>,
        input: impl FnOnce(&mut Running, Ctx<'_, '_>) -> Result<(), Diagnosis>,
    ) {
        let Ok(running) = &mut self.state else { return };
        if let Err(diagnosis) =
            running.advance(ctx).and_then(|()| input(running, ctx)).and_then(|()| running.settle(ctx))
        {
            self.state = Err(diagnosis.on(&running.site.node().name));
        }
    }
}

impl Node for Host {
    type Config = Arc<Session>;
    type Message = Message;
    type Timer = ();

    const MESSAGE_KINDS: &'static [&'static str] = Packet::KINDS;
    const HOOKS: NodeHooks<Self> = NodeHooks {
        has_machine: true,
        managed_nodes: Self::managed_nodes,
        on_delegated_fault: Self::on_delegated_fault,
        ..NodeHooks::NONE
    };

    fn boot(session: &Arc<Session>, ctx: Ctx<'_, '_>) -> Host {
        let named = |diagnosis: Diagnosis, index: usize| match session.plan() {
            Ok(plan) => diagnosis.on(&plan.nodes[index].name),
            Err(_) => diagnosis,
        };
        let me = ctx.me();
        let mut host = Host {
            me,
            session: session.clone(),
            state: Running::boot(session, ctx).map_err(|diagnosis| named(diagnosis, me.index())),
        };
        host.handle(ctx, |_, _| Ok(()));
        host
    }

    fn on_message(&mut self, _: Peer, message: Message, ctx: Ctx<'_, '_>) {
        self.handle(ctx, |running, ctx| {
            running.faults.receive(message.packet, &running.site, ctx);
            Ok(())
        });
    }

    fn on_timer(&mut self, (): (), ctx: Ctx<'_, '_>) {
        // A drifting clock may show a nanosecond less than was asked for.
        if let Ok(running) = &mut self.state {
            running.site.now.monotonic = running.site.now.monotonic.max(running.armed.take().unwrap_or(0));
        }
        self.handle(ctx, |_, _| Ok(()));
    }

    fn on_request(&mut self, request: Request, ctx: Ctx<'_, '_>) {
        // A server cannot tell a repeated request from a new one, and would apply a write twice.
        if ctx.may_repeat() && !request.operation.call.is_read_only() {
            return ctx.reply(request.id, Reply::Reset);
        }
        self.handle(ctx, |running, ctx| {
            let site = &running.site;
            let Some(reason) = running.services.obstacle(site) else {
                return running.client.begin(Some(request), site, ctx);
            };
            ctx.log(format!("squall: rejected, because {reason}"));
            site.session.shared().last_failure.get_or_insert(reason);
            ctx.reply(request.id, Reply::Rejected);
            Ok(())
        });
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: Ctx<'_, '_>) {
        let outcome = match result {
            SyncResult::Failed => SyncOutcome::Failed,
            SyncResult::Durable if ctx.is_false_sync(sync) => SyncOutcome::Pretended,
            SyncResult::Durable => SyncOutcome::Durable,
        };
        self.handle(ctx, |running, _| {
            running
                .syncs
                .remove(&sync)
                .into_iter()
                .for_each(|ticket| running.site.machine.finish_sync(ticket, outcome));
            Ok(())
        });
    }

    fn on_stop(&mut self, ctx: Ctx<'_, '_>) -> Option<SimDuration> {
        let grace = self.state.as_ref().ok()?.site.session.settings.limits.stop;
        self.handle(ctx, |running, ctx| {
            running.tests.iter_mut().for_each(|tests| tests.stop(&running.site, ctx));
            running.services.stop();
            Ok(())
        });
        Some(grace)
    }

    fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        let Ok(Running { site, .. }) = self.state.as_deref() else { return };
        site.session.is_powered[site.index].store(true, Relaxed);
        let farewells: Vec<Packet> = site.machine.with_stack(|stack| stack.farewells().collect());
        farewells
            .into_iter()
            .filter_map(|packet| site.message(packet))
            .for_each(|(to, message)| send(to, message));
    }

    fn refusal(message: &Message) -> Option<Message> {
        let packet = message.packet.refusal().filter(|_| message.is_powered.load(Relaxed))?;
        Some(Message { packet, is_powered: Arc::default(), has_secret: false })
    }

    fn progress(&self) -> u64 {
        let states = self.state.iter().flat_map(|running| running.services.states());
        states.map(|state| state.progress()).max().unwrap_or(0)
    }

    fn message_bytes(message: &Message) -> u32 {
        message.packet.wire_bytes() as u32
    }

    fn message_kind(message: &Message) -> &'static str {
        message.packet.kind()
    }
}

impl Host {
    fn managed_nodes(session: &Arc<Session>) -> u32 {
        session.spared_nodes()
    }

    fn on_delegated_fault(&mut self) -> Option<()> {
        self.state.as_mut().ok()?.armed = None;
        Some(())
    }
}

impl Hash for Message {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.packet.hash(state);
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Message { packet, has_secret: true, .. } = self else { return self.packet.fmt(f) };
        let (from, to, bytes) = (packet.from().port(), packet.to().port(), packet.payload().len());
        write!(f, "{} :{from} > :{to}, {bytes} bytes that may hold a secret", packet.kind())
    }
}

fn clocks(ctx: Ctx<'_, '_>) -> Clocks {
    Clocks { monotonic: ctx.now().0, wall: ctx.wall().0 }
}

fn nanoseconds(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}
