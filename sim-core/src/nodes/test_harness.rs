//! A test harness for one node without the engine. The test feeds the node inputs one at a time and gets its effects
//! back, so it controls message delivery, ordering and disk syncs.

use crate::env::disk::{Disk, FileId, SyncId, SyncResult};
use crate::env::random::Rng;
use crate::nodes::{Context, Effect, Node, Request};
use crate::records::shared_list::LongLists;
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

/// A single node under test, with a disk and a manually advanced clock.
pub struct NodeHarness<N: Node> {
    me: Peer,
    now: Time,
    rng: Rng,
    disk: Option<Box<Disk>>,
    node: Option<N>,
    incarnation: u32,
}

/// The effects that one handler call emitted.
pub type Effects<N> = Vec<Effect<<N as Node>::Message, <N as Node>::Timer>>;

impl<N: Node> NodeHarness<N> {
    /// Creates a node that is down and has an empty disk. `seed` seeds the node's random stream.
    #[must_use]
    pub fn new(me: Peer, seed: u64) -> NodeHarness<N> {
        NodeHarness { me, now: Time::ZERO, rng: Rng::from_key(seed), disk: None, node: None, incarnation: 0 }
    }

    fn with_context(
        &mut self,
        act: impl FnOnce(&mut Option<N>, &mut Context<'_, N::Message, N::Timer>),
    ) -> Effects<N> {
        let mut effects = Vec::new();
        let mut context = Context {
            me: self.me,
            life: &self.incarnation,
            now: self.now,
            may_repeat: false,
            long_lists: LongLists::Plain,
            conditions: None,
            rng: &mut self.rng,
            disk: &mut self.disk,
            effects: &mut effects,
        };
        act(&mut self.node, &mut context);
        effects
    }

    fn handle(&mut self, act: impl FnOnce(&mut N, &mut Context<'_, N::Message, N::Timer>)) -> Effects<N> {
        self.with_context(|node, context| {
            if let Some(node) = node {
                act(node, context);
            }
        })
    }

    /// Boots the node from the current contents of its disk.
    pub fn boot(&mut self, config: &N::Config) -> Effects<N> {
        self.incarnation += 1;
        self.with_context(|node, context| *node = Some(N::boot(config, context)))
    }

    /// Delivers a message. Does nothing if the node is down.
    pub fn message(&mut self, from: Peer, message: N::Message) -> Effects<N> {
        self.handle(|node, context| node.on_message(from, message, context))
    }

    /// Fires a timer, even one that the node has not set.
    pub fn timer(&mut self, timer: N::Timer) -> Effects<N> {
        self.handle(|node, context| node.on_timer(timer, context))
    }

    /// Delivers a client request. If it is not the first attempt, the handler's context marks it as a possible
    /// duplicate.
    pub fn request(&mut self, request: Request) -> Effects<N> {
        self.handle(|node, context| {
            context.may_repeat = request.id.attempt > 1;
            node.on_request(request, context);
        })
    }

    /// Completes a sync that the node started, with the given result.
    pub fn synced(&mut self, sync: SyncId, result: SyncResult) -> Effects<N> {
        if let (Some(disk), SyncResult::Durable) = (&mut self.disk, result) {
            disk.complete_sync(sync);
        }
        self.handle(|node, context| node.on_synced(sync, result, context))
    }

    /// Resets the connection to `peer`, as if its process had ended.
    pub fn disconnect(&mut self, peer: Peer) -> Effects<N> {
        self.handle(|node, context| node.on_disconnect(peer, context))
    }

    /// Begins a planned stop. Returns the result of [`Node::on_stop`] with its effects. The node stays up.
    pub fn stop(&mut self) -> (Option<SimDuration>, Effects<N>) {
        let mut grace = None;
        let effects = self.handle(|node, context| grace = node.on_stop(context));
        (grace, effects)
    }

    /// Crashes the node, discarding unsynced data.
    pub fn crash(&mut self) {
        self.node = None;
        if let Some(disk) = &mut self.disk {
            disk.crash();
        }
    }

    /// Advances the node's clock.
    pub fn advance(&mut self, by: SimDuration) {
        self.now += by;
    }

    /// Crashes the node with torn writes: a random subset of the unsynced sectors survives. `key` seeds the choice.
    pub fn crash_torn(&mut self, key: u64) {
        self.node = None;
        if let Some(disk) = &mut self.disk {
            disk.tear(&mut Rng::from_key(key));
        }
    }

    /// Returns the node's clock reading.
    #[must_use]
    pub fn now(&self) -> Time {
        self.now
    }

    /// Returns the node's state, or `None` if the node is down.
    #[must_use]
    pub fn node(&self) -> Option<&N> {
        self.node.as_ref()
    }

    /// Returns the node's disk, or `None` if the node has never used it.
    #[must_use]
    pub fn disk(&self) -> Option<&Disk> {
        self.disk.as_deref()
    }

    /// Edits a file's durable bytes to simulate disk corruption. The node must be down.
    pub fn damage(&mut self, file: FileId, change: impl FnOnce(&mut Vec<u8>)) {
        assert!(self.node.is_none(), "a disk is damaged while its node is down");
        let disk = self.disk.get_or_insert_default();
        disk.damage(file, change);
    }
}
