//! The master of chain replication: it removes servers that stop sending heartbeats, and adds replacements at the tail
//! (§3.1).
//!
//! One node stands in for a consensus group and stores the chain configuration on disk. The paper assumes fail-stop
//! servers. Here, each heartbeat grants a read lease shorter than `timeout`, so a falsely suspected server stops
//! serving reads before the master removes it.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::{Context, Node, Peer, Reply, Request, SyncId, SyncResult, Time};

use super::message::{ChainConfiguration, Message, Timer};
use super::server::NodeConfig;
use crate::kit::wal::Journal;

/// The node that monitors the servers and reconfigures the chain.
#[derive(Debug)]
pub struct Master {
    shared: Arc<NodeConfig>,
    order: Arc<ChainConfiguration>,
    /// Log of chain configurations, with the messages that wait for a configuration to be durable.
    journal: Journal<(Peer, Message)>,
    booted: Time,
    seen: BTreeMap<Peer, LastHeartbeat>,
}

/// The boot count and arrival time of a server's latest heartbeat.
#[derive(Clone, Copy, Debug)]
struct LastHeartbeat {
    incarnation: u32,
    at: Time,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Master {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Master {
        let mut order = ChainConfiguration {
            servers: shared.servers().take(shared.settings.length as usize).collect(),
            ..ChainConfiguration::default()
        };
        let journal = Journal::open(ctx, |record| {
            order = ChainConfiguration::decode(record).unwrap_or_else(|| order.clone())
        });
        let mut master = Master {
            shared: shared.clone(),
            order: Arc::new(order.clone()),
            journal,
            booted: ctx.now(),
            seen: BTreeMap::new(),
        };
        // Servers may have restarted while the master was down, so start a new epoch.
        master.reconfigure(order.servers, None, ctx);
        ctx.arm(Timer::Heartbeat, shared.settings.heartbeat);
        master
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let Message::Report { life, epoch, sent, is_copied } = message else { return };
        let now = LastHeartbeat { incarnation: life, at: ctx.now() };
        let before = *self.seen.entry(from).or_insert(now);
        if life < before.incarnation {
            return;
        }
        self.seen.insert(from, now);
        let newcomer = self.order.newcomer;
        if life > before.incarnation && self.order.all_servers().any(|server| server == from) {
            // The server restarted and lost its in-memory state, so start a new epoch.
            self.reconfigure(self.order.servers.clone(), newcomer, ctx);
        } else if is_copied && epoch == self.order.epoch && newcomer.is_some() {
            ctx.mark("server added");
            self.reconfigure(self.order.all_servers().collect::<Vec<_>>(), None, ctx);
        }
        self.send_config(from, Some(sent), ctx);
    }

    fn on_timer(&mut self, _: Timer, ctx: &mut Ctx<'_>) {
        ctx.arm(Timer::Heartbeat, self.shared.settings.heartbeat);
        let (now, timeout) = (ctx.now(), self.shared.settings.timeout);
        let reports = |server: &Peer| self.seen.get(server).is_some_and(|seen| now.since(seen.at) < timeout);
        let is_new = now.since(self.booted) < timeout;
        let order = &self.order;
        let up: Vec<Peer> = order.servers.iter().copied().filter(|peer| is_new || reports(peer)).collect();
        if up.is_empty() {
            // No member of the chain is responding, so keep the chain as it is. Every member has all acknowledged
            // updates, so the first to return can continue alone.
            return;
        }
        let is_short = up.len() < self.shared.settings.length as usize;
        let spare = || self.shared.servers().find(|peer| reports(peer) && !order.servers.contains(peer));
        let newcomer = order.newcomer.filter(reports).or_else(spare).filter(|_| is_short);
        if up.len() < order.servers.len() {
            ctx.mark("server removed");
        }
        if up != order.servers || newcomer != order.newcomer {
            self.reconfigure(up, newcomer, ctx);
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let is_query = request.operation.call.is_read_only();
        let target = if is_query { self.order.tail() } else { self.order.head() };
        ctx.reply(request.id, Reply::Redirect(target));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            self.send_released(ctx);
        }
    }
}

impl Master {
    /// Returns the current chain configuration.
    #[must_use]
    pub fn order(&self) -> &ChainConfiguration {
        &self.order
    }

    /// Installs a new chain configuration, and sends it to every server that has sent a heartbeat.
    fn reconfigure(&mut self, servers: Vec<Peer>, newcomer: Option<Peer>, ctx: &mut Ctx<'_>) {
        let order = ChainConfiguration { epoch: self.order.epoch + 1, servers, newcomer };
        self.journal.append(ctx, |out| order.encode(out));
        self.order = Arc::new(order);
        ctx.status("master", self.order.epoch);
        for server in self.seen.keys().copied().collect::<Vec<_>>() {
            self.send_config(server, None, ctx);
        }
    }

    /// Sends the chain configuration to a server as soon as the configuration is durable.
    fn send_config(&mut self, server: Peer, sent: Option<Time>, ctx: &mut Ctx<'_>) {
        let Some(seen) = self.seen.get(&server) else { return };
        let message = Message::Order { order: self.order.clone(), life: seen.incarnation, sent };
        self.journal.wait((server, message), ctx);
        self.send_released(ctx);
    }

    fn send_released(&mut self, ctx: &mut Ctx<'_>) {
        while let Some((to, message)) = self.journal.released() {
            ctx.send(to, message);
        }
    }
}
