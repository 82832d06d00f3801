//! Methods under the names that they had in released versions. Each one calls the same method under its current name.

#[cfg(feature = "stores")]
impl crate::stores::chain::message::ChainConfiguration {
    #[doc(hidden)]
    #[deprecated = "renamed to `all_servers`"]
    pub fn line(&self) -> impl Iterator<Item = sim_core::Peer> {
        self.all_servers()
    }
}

#[cfg(feature = "epidemic")]
impl crate::epidemic::gossip::plumtree::node::PlumtreeNode {
    #[doc(hidden)]
    #[deprecated = "renamed to `handle_timer`"]
    pub fn remind(
        &mut self,
        timer: crate::epidemic::gossip::plumtree::message::Timer,
        ctx: &mut impl crate::epidemic::gossip::plumtree::transport::Transport,
    ) {
        self.handle_timer(timer, ctx)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `next_payload_id`"]
    pub fn name_next(&self) -> u64 {
        self.next_payload_id()
    }
}

#[cfg(feature = "epidemic")]
impl crate::epidemic::gossip::rumor::config::StopRule {
    #[doc(hidden)]
    #[deprecated = "renamed to `should_stop`"]
    pub fn ends(self, count: &mut u16, rng: &mut sim_core::Rng) -> bool {
        self.should_stop(count, rng)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `on_useful_contact`"]
    pub fn renews(self, count: &mut u16) {
        self.on_useful_contact(count)
    }
}

impl crate::kit::lease::client::LeaseClient {
    #[doc(hidden)]
    #[deprecated = "renamed to `with_quorum`"]
    pub fn among(
        services: Vec<sim_core::Peer>,
        terms: crate::kit::lease::client::LeaseConfig,
        token: crate::kit::lease::Token,
    ) -> crate::kit::lease::client::LeaseClient {
        Self::with_quorum(services, terms, token)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `has_pending_request`"]
    pub fn is_asking(&self) -> bool {
        self.has_pending_request()
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `unanswered_for`"]
    pub fn silence(&self, now: sim_core::Time) -> sim_core::SimDuration {
        self.unanswered_for(now)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `on_message`"]
    pub fn hear<M, T: From<crate::kit::lease::Timer>>(
        &mut self,
        message: &crate::kit::lease::Message,
        ctx: &mut sim_core::Context<'_, M, T>,
    ) -> crate::kit::lease::client::LeaseEvent {
        self.on_message(message, ctx)
    }
}

#[cfg(feature = "messaging")]
impl crate::messaging::log::replica::Log {
    #[doc(hidden)]
    #[deprecated = "renamed to `check_batch`"]
    pub fn judge(
        &self,
        batch: &crate::messaging::log::batch::Batch,
    ) -> crate::messaging::log::producer_state::Verdict {
        self.check_batch(batch)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `is_visible`"]
    pub fn shows(&self, entry: &crate::messaging::log::batch::Entry, is_committed: bool) -> bool {
        self.is_visible(entry, is_committed)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `last_stable_offset`"]
    pub fn stable(&self, high_watermark: u64) -> u64 {
        self.last_stable_offset(high_watermark)
    }
}

#[cfg(feature = "services")]
impl crate::services::policy::queue::Queue {
    #[doc(hidden)]
    #[deprecated = "renamed to `can_bypass`"]
    pub fn is_open(&self) -> bool {
        self.can_bypass()
    }
}

#[cfg(feature = "services")]
impl crate::services::policy::shed::Shed {
    #[doc(hidden)]
    #[deprecated = "renamed to `on_complete`"]
    pub fn left(&mut self, ok: bool, took: sim_core::SimDuration) {
        self.on_complete(ok, took)
    }
}

#[cfg(feature = "stores")]
impl crate::stores::quorum::membership::QuorumConfig {
    #[doc(hidden)]
    #[deprecated = "renamed to `stream_targets`"]
    pub fn newcomers(
        &self,
        change: usize,
        object: crate::stores::quorum::versions::Object,
        me: sim_core::Peer,
    ) -> Vec<sim_core::Peer> {
        self.stream_targets(change, object, me)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `possible_replicas`"]
    pub fn witnesses(
        &self,
        object: crate::stores::quorum::versions::Object,
        epoch: crate::stores::quorum::message::Epoch,
    ) -> Vec<sim_core::Peer> {
        self.possible_replicas(object, epoch)
    }
}

#[cfg(feature = "stores")]
impl crate::stores::quorum::message::Epoch {
    #[doc(hidden)]
    #[deprecated = "renamed to `streaming_change`"]
    pub fn moves(self) -> Option<usize> {
        self.streaming_change()
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `reads_switched`"]
    pub fn has_turned(self) -> bool {
        self.reads_switched()
    }
}

#[cfg(feature = "consensus")]
impl crate::consensus::raft::invariants::Invariants {
    #[doc(hidden)]
    #[deprecated = "renamed to `check_step`"]
    pub fn look<'a>(
        &mut self,
        now: &crate::consensus::raft::invariants::ServerStep<'_>,
        boots: u32,
        others: impl Fn(sim_core::Peer) -> Option<&'a crate::consensus::raft::node::RaftNode>,
    ) -> std::ops::ControlFlow<sim_core::Violation> {
        self.check_step(now, boots, others)
    }
}

#[cfg(feature = "consensus")]
impl crate::consensus::raft::read::lease::Lease {
    #[doc(hidden)]
    #[deprecated = "renamed to `is_active`"]
    pub fn runs(&self) -> bool {
        self.is_active()
    }
}

#[cfg(feature = "consensus")]
impl crate::consensus::raft::log::Log {
    #[doc(hidden)]
    #[deprecated = "renamed to `truncate`"]
    pub fn cut(&mut self, from: crate::consensus::raft::log::entry::Index) {
        self.truncate(from)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `after_snapshot`"]
    pub fn behind(base: crate::consensus::raft::log::entry::Position) -> crate::consensus::raft::log::Log {
        Self::after_snapshot(base)
    }
}

#[cfg(feature = "consensus")]
impl crate::consensus::raft::membership::Membership {
    #[doc(hidden)]
    #[deprecated = "renamed to `quorum_index`"]
    pub fn reached(
        &self,
        quorums: Option<crate::consensus::raft::config::Quorums>,
        scratch: &mut Vec<crate::consensus::raft::types::Index>,
        of: impl Fn(sim_core::Peer) -> crate::consensus::raft::types::Index,
    ) -> crate::consensus::raft::types::Index {
        self.quorum_index(quorums, scratch, of)
    }
}

#[cfg(feature = "stores")]
impl crate::stores::primary_backup::config::Commit {
    #[doc(hidden)]
    #[deprecated = "renamed to `election_quorum`"]
    pub fn electors(self, databases: u32) -> u32 {
        self.election_quorum(databases)
    }
}

impl crate::kit::replicated_log::Log {
    #[doc(hidden)]
    #[deprecated = "renamed to `entries_after`"]
    pub fn behind(&self, index: u64, max: usize) -> Vec<std::sync::Arc<crate::kit::replicated_log::Entry>> {
        self.entries_after(index, max)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `fork_point`"]
    pub fn fork(
        &self,
        theirs: &[crate::kit::replicated_log::Position],
    ) -> crate::kit::replicated_log::Position {
        self.fork_point(theirs)
    }
}

#[cfg(feature = "services")]
impl crate::services::plan::cost::usage::InstanceHours {
    #[doc(hidden)]
    #[deprecated = "renamed to `set_count`"]
    pub fn settle(&mut self, count: u32, now: sim_core::Time) {
        self.set_count(count, now)
    }
}

#[cfg(feature = "services")]
impl crate::services::plan::Ledger {
    #[doc(hidden)]
    #[deprecated = "renamed to `record_effect`"]
    pub fn enter(&self, request: u64) -> bool {
        self.record_effect(request)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `set_unflushed`"]
    pub fn owes(&self, node: sim_core::Peer, writes: u32) -> u32 {
        self.set_unflushed(node, writes)
    }
}

#[cfg(feature = "services")]
impl crate::services::plan::platform::endpoints::Endpoints {
    #[doc(hidden)]
    #[deprecated = "renamed to `record_boot`"]
    pub fn boots(&self, instance: u32) -> bool {
        self.record_boot(instance)
    }
}

#[cfg(feature = "services")]
impl crate::services::settings::platform::int_or_percent::Amount {
    #[doc(hidden)]
    #[deprecated = "renamed to `round_up`"]
    pub fn up(self, total: u32) -> u32 {
        self.round_up(total)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `round_down`"]
    pub fn down(self, total: u32) -> u32 {
        self.round_down(total)
    }
}

#[cfg(feature = "services")]
impl crate::services::plan::platform::fleet::Fleet {
    #[doc(hidden)]
    #[deprecated = "renamed to `set_condition`"]
    pub fn is_now(
        &self,
        instance: u32,
        condition: crate::services::plan::platform::fleet::Condition,
        now: sim_core::Time,
    ) -> u32 {
        self.set_condition(instance, condition, now)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `record_boot`"]
    pub fn boots(&self, instance: u32, now: sim_core::Time) -> bool {
        self.record_boot(instance, now)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `on_call_arrived`"]
    pub fn came(
        &self,
        instance: u32,
        call: crate::services::plan::platform::fleet::CallId,
        condition: crate::services::plan::platform::fleet::Condition,
    ) {
        self.on_call_arrived(instance, call, condition)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `set_active_calls`"]
    pub fn holds(&self, instance: u32, inside: u32, now: sim_core::Time) {
        self.set_active_calls(instance, inside, now)
    }
}

impl<R: crate::kit::wal::lazy_record::Record + 'static> crate::kit::wal::Wal<R> {
    #[doc(hidden)]
    #[deprecated = "renamed to `written_lsn`"]
    pub fn ticket(&self) -> crate::kit::wal::Lsn {
        self.written_lsn()
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `syncing_lsn`"]
    pub fn under_way(&self) -> crate::kit::wal::Lsn {
        self.syncing_lsn()
    }
}

impl crate::kit::kv_store::KvStore {
    #[doc(hidden)]
    #[deprecated = "renamed to `summary`"]
    pub fn told(&self) -> String {
        self.summary()
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `cached_result`"]
    pub fn answered(&self, process: u32, serial: u32) -> Option<sim_core::Answer> {
        self.cached_result(process, serial)
    }
}

impl<'a> crate::facts::Dependency<'a> {
    /// Adds the edge's timeout and attempts, and the state of its breaker and retry budget. `stack` runs `layers`.
    #[must_use]
    pub fn policies(
        self,
        layers: &[sim_core::client::policy::Layer],
        stack: &sim_core::__private::Stack,
        now: sim_core::Time,
    ) -> Self {
        self.layers(&sim_core::__private::compat::Frozen::thaw(&layers.to_vec()), stack, now)
    }
}
