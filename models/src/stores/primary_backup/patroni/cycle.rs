//! One cycle of Patroni's loop (`_run_cycle` in `ha.py`): read the keys, then lead, follow or race for the leader key.

use sim_core::{Peer, SimDuration};

use super::agent::{Action, Agent, Step};
use super::config::seconds;
use super::message::{DcsRequest, Message, Timer};
use super::synchronous::CATCH_UP;
use super::{Ctx, SECOND};

impl Agent {
    /// Starts a cycle now if the loop sleeps. Later cycles count from this one.
    pub(super) fn wake(&mut self, ctx: &mut Ctx<'_>) {
        if matches!(self.step, Step::Sleep | Step::Watch) {
            self.next_run = ctx.now();
            self.ask_dcs(Step::Load, DcsRequest::Read, ctx);
        }
    }

    /// Acts on the keys that the cycle has read.
    pub(super) fn decide(&mut self, ctx: &mut Ctx<'_>) {
        if self.keys.leader.is_some() || self.old_members.is_empty() {
            self.old_members = self.keys.members.keys().copied().collect();
        }
        // A member without data cannot lead a cluster that has some. It waits for a leader to clone.
        let is_empty = self.postgres.position() == 0 && self.keys.position > 0;
        let leader = self.leader(ctx);
        if leader == Some(ctx.me()) {
            if is_empty {
                return self.ask_dcs(Step::Finish, DcsRequest::Release { position: 0 }, ctx);
            }
            return self.claim(ctx);
        }
        if self.action.is_some() {
            self.touch(ctx);
        } else if leader.is_some() || is_empty || self.is_stale_primary() {
            self.follow_leader(ctx);
        } else if self.postgres.is_primary() {
            self.claim(ctx);
        } else {
            self.race(ctx);
        }
    }

    /// Returns whether this member knows that it is the primary of a timeline that another member has left behind.
    fn is_stale_primary(&self) -> bool {
        self.settings.stale_primary_check
            && self.postgres.is_primary()
            && self.postgres.database.epoch < self.keys.epoch
    }

    /// Returns the holder of the leader key, or else a primary that has recently called `POST /failsafe`.
    fn leader(&self, ctx: &Ctx<'_>) -> Option<Peer> {
        let caller = self.failsafe_leader.filter(|(_, until)| ctx.now() < *until);
        self.keys.leader.or(caller.map(|(leader, _)| leader))
    }

    /// Returns whether the sync key allows the promotion of `member`.
    pub(super) fn is_candidate(&self, member: Peer) -> bool {
        self.keys.sync.is_empty() || self.keys.sync.contains(&member)
    }

    /// Asks the other candidates for their positions, unless this member is no candidate (`is_healthiest_node`).
    fn race(&mut self, ctx: &mut Ctx<'_>) {
        let (me, keys) = (ctx.me(), &self.keys);
        let failsafe = if self.settings.failsafe_mode { keys.failsafe.as_slice() } else { &[] };
        let lag = keys.position.saturating_sub(self.postgres.position());
        let is_lagging =
            lag.saturating_mul(self.settings.wal_per_write.0) > self.settings.maximum_lag_on_failover;
        if is_lagging || !self.is_candidate(me) || !(failsafe.is_empty() || failsafe.contains(&me)) {
            ctx.mark(if is_lagging { "lags too far to promote" } else { "not allowed to promote" });
            return self.ask_dcs(Step::Reload, DcsRequest::Read, ctx);
        }
        let is_known = |member: &Peer| {
            keys.members.contains_key(member)
                || self.old_members.contains(member)
                || failsafe.contains(member)
        };
        let rivals =
            self.postgres.database.others().filter(is_known).filter(|member| self.is_candidate(*member));
        self.ask_members(Step::Race, rivals.collect(), ctx);
    }

    /// Takes the leader key unless another member is a primary or is ahead (`_is_healthiest_node`).
    pub(super) fn finish_race(&mut self, ctx: &mut Ctx<'_>) {
        let is_beaten = self.member_states().iter().any(|(member, state)| {
            // In synchronous mode, the former primary's extra writes were never acknowledged.
            state.is_primary
                || (state.position > self.postgres.position() && self.keys.sync.first() != Some(member))
        });
        if is_beaten { self.ask_dcs(Step::Reload, DcsRequest::Read, ctx) } else { self.claim(ctx) }
    }

    fn claim(&mut self, ctx: &mut Ctx<'_>) {
        let database = &self.postgres.database;
        let (epoch, is_primary) = match self.action {
            Some(Action::Promote(epoch)) => (epoch, true),
            _ => (database.epoch, database.leading.is_some()),
        };
        self.ask_dcs(Step::Claim, DcsRequest::Claim { epoch, is_primary, position: database.log.end() }, ctx);
    }

    /// Makes PostgreSQL the primary if the write of the leader key has succeeded (`enforce_primary_role`).
    pub(super) fn on_claimed(&mut self, ctx: &mut Ctx<'_>) {
        if self.action.is_some() {
            self.touch(ctx);
        } else if self.keys.leader != Some(ctx.me()) {
            self.follow_leader(ctx);
        } else if self.postgres.is_primary() && self.postgres.database.epoch == self.keys.epoch {
            self.choose_standbys(ctx);
        } else if self.settings.synchronous_mode {
            self.clear_standbys(ctx);
        } else {
            self.promote(ctx);
        }
    }

    pub(super) fn promote(&mut self, ctx: &mut Ctx<'_>) {
        if self.postgres.is_primary() {
            // Another member has been the primary meanwhile, so this one needs a new epoch.
            self.postgres.restart_as_standby(ctx);
        }
        self.failsafe_leader = None;
        self.action = Some(Action::Promote(self.keys.epoch));
        ctx.arm(Timer::Server, self.settings.promotion_time);
        self.touch(ctx);
    }

    /// Handles the end of PostgreSQL's promotion or of its shutdown checkpoint.
    pub(super) fn on_server_done(&mut self, ctx: &mut Ctx<'_>) {
        match self.action {
            Some(Action::Promote(epoch)) => {
                self.action = Some(Action::Promoted);
                self.set_standby_names(Vec::new(), ctx);
                self.postgres.promote(epoch, ctx);
                // Patroni looks once a second whether the promotion has ended.
                let noticed = SECOND.0 - self.settings.promotion_time.0 % SECOND.0;
                ctx.arm(Timer::Wake, SimDuration(noticed));
            }
            Some(Action::Checkpoint) => {
                self.action = Some(Action::Drain);
                self.offer_leader_key(ctx);
            }
            _ => {}
        }
    }

    /// Starts a cycle after a promotion. A run stands for a cluster that started long ago, so the first leader later
    /// shifts its loop to a random phase.
    pub(super) fn on_wake_timer(&mut self, ctx: &mut Ctx<'_>) {
        if self.action.take_if(|action| *action == Action::Promoted).is_some() && self.keys.epoch == 1 {
            let phase = seconds(self.settings.loop_wait).times(ctx.rng().unit());
            ctx.arm(Timer::Wake, CATCH_UP + SECOND + phase);
        }
        self.wake(ctx);
    }

    /// Makes PostgreSQL a standby of the leader, if there is one. A primary is stopped at once.
    pub(super) fn follow_leader(&mut self, ctx: &mut Ctx<'_>) {
        if self.postgres.is_primary() {
            self.postgres.restart_as_standby(ctx);
        }
        let leader = self.leader(ctx).filter(|leader| *leader != ctx.me());
        self.postgres.follow(leader, ctx);
        self.touch(ctx);
    }

    /// Demotes a primary whose DCS request has failed, unless failsafe mode keeps it (`_handle_dcs_error`).
    pub(super) fn on_dcs_error(&mut self, ctx: &mut Ctx<'_>) {
        ctx.mark("DCS request failed");
        let (me, members) = (ctx.me(), &self.keys.failsafe);
        if !self.postgres.is_primary() {
            self.schedule(ctx);
        } else if self.settings.failsafe_mode && members.contains(&me) {
            let others = members.iter().copied().filter(|member| *member != me);
            self.ask_members(Step::Failsafe, others.collect(), ctx);
        } else {
            self.demote_offline(ctx);
        }
    }

    pub(super) fn demote_offline(&mut self, ctx: &mut Ctx<'_>) {
        self.stop_postgres(ctx);
        self.schedule(ctx);
    }

    /// Refreshes the member key, which ends the cycle.
    pub(super) fn touch(&mut self, ctx: &mut Ctx<'_>) {
        self.ask_dcs(Step::Touch, DcsRequest::Touch { may_be_synchronous: !self.postgres.is_stopping }, ctx);
    }

    /// Sleeps until the next cycle (`schedule_next_run`). A follower also wakes when the leader key changes, so its
    /// cycles come right after the leader's.
    pub(super) fn schedule(&mut self, ctx: &mut Ctx<'_>) {
        self.next_run = (self.next_run + seconds(self.settings.loop_wait)).max(ctx.now());
        let nap = self.next_run.since(ctx.now());
        let is_follower = self.keys.leader.is_some_and(|leader| leader != ctx.me());
        if is_follower && self.action.is_none() && nap >= SECOND {
            self.sleep(Step::Watch, nap + SimDuration::ms(500), ctx);
            self.watch(ctx);
        } else {
            self.sleep(Step::Sleep, nap, ctx);
        }
    }

    pub(super) fn watch(&mut self, ctx: &mut Ctx<'_>) {
        ctx.send(self.client.dcs, Message::Watch(self.keys.revision));
        if !self.client.is_connected {
            ctx.arm(Timer::Watch, SECOND);
        }
    }
}
