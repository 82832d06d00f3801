//! The master of chain replication: it removes servers that stop sending heartbeats, and adds replacements at the tail
//! (§3.1).
//!
//! One node stands in for a consensus group and stores the chain configuration on disk. The paper assumes fail-stop
//! servers. Here, each heartbeat grants a read lease shorter than `timeout`, so a falsely suspected server stops
//! serving reads before the master removes it.

use std::sync::Arc;

use sim_core::disk::{SyncId, SyncResult};
use sim_core::lists::CollectVec as _;
use sim_core::node::{Context, Node, Reply, Request};
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;
use sim_core::time::Time;

use super::message::{Message, Order, Timer};
use super::server::Shared;
use crate::wal::Journal;

/// The node that monitors the servers and reconfigures the chain.
#[derive(Debug)]
pub struct Master {
    shared: Arc<Shared>,
    order: Arc<Order>,
    /// Log of chain configurations, with the messages that wait for a configuration to be durable.
    journal: Journal<(Peer, Message)>,
    booted: Time,
    seen: SortedMap<Peer, Seen>,
}

/// The boot count and arrival time of a server's latest heartbeat.
#[derive(Clone, Copy, Debug)]
struct Seen {
    life: u32,
    at: Time,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Master {
    type Config = Arc<Shared>;
    type Message = Message;
    type Timer = Timer;

    fn boot(shared: &Arc<Shared>, ctx: &mut Ctx<'_>) -> Master {
        let mut order = Order {
            servers: shared.servers().take(shared.settings.length as usize).collect_vec(),
            ..Order::default()
        };
        let journal =
            Journal::open(ctx, |record| order = Order::read(record).unwrap_or_else(|| order.clone()));
        let mut master = Master {
            shared: shared.clone(),
            order: Arc::new(order.clone()),
            journal,
            booted: ctx.now(),
            seen: SortedMap::new(),
        };
        // Servers may have restarted while the master was down, so start a new epoch.
        master.set(order.servers, None, ctx);
        ctx.arm(Timer::Heartbeat, shared.settings.heartbeat);
        master
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let Message::Report { life, epoch, sent, is_copied } = message else { return };
        let now = Seen { life, at: ctx.now() };
        let before = *self.seen.entry(from).or_insert(now);
        if life < before.life {
            return;
        }
        self.seen.insert(from, now);
        let newcomer = self.order.newcomer;
        if life > before.life && self.order.line().any(|server| server == from) {
            // The server restarted and lost its in-memory state, so start a new epoch.
            self.set(self.order.servers.clone(), newcomer, ctx);
        } else if is_copied && epoch == self.order.epoch && newcomer.is_some() {
            ctx.mark("server added");
            self.set(self.order.line().collect_vec(), None, ctx);
        }
        self.tell(from, Some(sent), ctx);
    }

    fn on_timer(&mut self, _: Timer, ctx: &mut Ctx<'_>) {
        ctx.arm(Timer::Heartbeat, self.shared.settings.heartbeat);
        let (now, timeout) = (ctx.now(), self.shared.settings.timeout);
        let reports = |server: &Peer| self.seen.get(server).is_some_and(|seen| now.since(seen.at) < timeout);
        let is_new = now.since(self.booted) < timeout;
        let order = &self.order;
        let up: Vec<Peer> = order.servers.iter().copied().filter(|own| is_new || reports(own)).collect_vec();
        if up.is_empty() {
            // Keep the chain as it is. Every member has all acknowledged updates, so the first to return can continue
            // alone.
            return;
        }
        let is_short = up.len() < self.shared.settings.length as usize;
        let spare = || self.shared.servers().find(|own| reports(own) && !order.servers.contains(own));
        let newcomer = order.newcomer.filter(reports).or_else(spare).filter(|_| is_short);
        if up.len() < order.servers.len() {
            ctx.mark("server removed");
        }
        if up != order.servers || newcomer != order.newcomer {
            self.set(up, newcomer, ctx);
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let is_query = request.operation.call.is_read_only();
        let whom = if is_query { self.order.tail() } else { self.order.head() };
        ctx.reply(request.id, Reply::Redirect(whom));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            self.answer(ctx);
        }
    }
}

impl Master {
    /// Returns the current chain configuration.
    #[must_use]
    pub fn order(&self) -> &Order {
        &self.order
    }

    /// Installs a new chain configuration, and sends it to every server that has sent a heartbeat.
    fn set(&mut self, servers: Vec<Peer>, newcomer: Option<Peer>, ctx: &mut Ctx<'_>) {
        let order = Order { epoch: self.order.epoch + 1, servers, newcomer };
        self.journal.append(ctx, |out| order.write(out));
        self.order = Arc::new(order);
        ctx.status("master", self.order.epoch);
        for server in self.seen.keys().copied().collect_vec() {
            self.tell(server, None, ctx);
        }
    }

    /// Sends the chain configuration to a server as soon as the configuration is durable.
    fn tell(&mut self, server: Peer, sent: Option<Time>, ctx: &mut Ctx<'_>) {
        let Some(seen) = self.seen.get(&server) else { return };
        let message = Message::Order { order: self.order.clone(), life: seen.life, sent };
        self.journal.wait((server, message), ctx);
        self.answer(ctx);
    }

    fn answer(&mut self, ctx: &mut Ctx<'_>) {
        while let Some((to, message)) = self.journal.released() {
            ctx.send(to, message);
        }
    }
}
