//! Background jobs of an instance: cache refreshes and deferred writes (write-back).

use std::collections::BTreeMap;

use sim_core::Time;

use crate::services::messages::Baggage;
use crate::services::plan::Program;
use crate::services::runtime::server::deferred::Deferred;
use crate::services::runtime::server::job::{BackgroundWork, JobSource, NewJob};
use crate::services::runtime::server::{Env, Server};
use crate::services::runtime::timers::Wake;

/// Dirty keys that await write-back, indexed by (write-back step number, key).
#[derive(Default)]
pub(in crate::services) struct DirtyKeys(BTreeMap<(u16, u64), PendingWrite>);

/// The pending write of a dirty key.
struct PendingWrite {
    baggage: Baggage,
    /// Number of changes since the key became dirty.
    count: u32,
    is_being_written: bool,
    /// The time since which a change has waited for its write.
    since: Time,
}

impl Server {
    /// Queues a background job for a key.
    pub(in crate::services) fn queue_background_job(
        &mut self,
        errand: BackgroundWork,
        entry: u16,
        baggage: Baggage,
        env: &mut Env<'_, '_>,
    ) {
        let (now, me) = (env.ctx.now(), env.ctx.me());
        let untraced = Baggage { traced: false, ..baggage };
        let origin =
            NewJob { baggage: untraced, entry, ..NewJob::internal(me, now, JobSource::Background(errand)) };
        let job = self.jobs.insert_internal(&origin);
        self.queue.push(job, baggage.priority, now);
    }

    /// Handles the end of a background job. A write-back is rescheduled if it failed or the key changed meanwhile.
    pub(in crate::services) fn on_background_job_end(
        &mut self,
        errand: BackgroundWork,
        key: u64,
        is_ok: bool,
        env: &mut Env<'_, '_>,
    ) {
        let BackgroundWork::Write(number, count) = errand else { return };
        let Some(change) = self.caches.dirty_keys.0.get_mut(&(number, key)) else { return };
        change.is_being_written = false;
        let is_latest = change.count == count;
        if is_ok {
            let since = std::mem::replace(&mut change.since, env.ctx.now());
            self.on_deferred_done(Deferred::WriteBack, since, env);
        } else {
            env.ctx.mark("write failed");
        }
        if is_ok && is_latest {
            self.caches.dirty_keys.0.remove(&(number, key));
            return self.record_dirty_count(env);
        }
        self.schedule_write_back(number, key, env);
    }

    /// Marks a key as dirty and schedules its write-back.
    pub(in crate::services) fn mark_dirty(&mut self, number: u16, baggage: Baggage, env: &mut Env<'_, '_>) {
        if let Some(change) = self.caches.dirty_keys.0.get_mut(&(number, baggage.key)) {
            (change.baggage, change.count) = (baggage, change.count + 1);
            return;
        }
        let change = PendingWrite { baggage, count: 1, is_being_written: false, since: env.ctx.now() };
        self.caches.dirty_keys.0.insert((number, baggage.key), change);
        self.record_dirty_count(env);
        self.schedule_write_back(number, baggage.key, env);
    }

    fn schedule_write_back(&mut self, number: u16, key: u64, env: &mut Env<'_, '_>) {
        if let Some((after, _)) = env.program.write_backs.get(usize::from(number)) {
            env.timers.at(env.ctx.now() + *after, Wake::WriteBack { number, key });
        }
    }

    /// Starts the write-back of a key, unless it is already running.
    pub(in crate::services) fn flush_key(&mut self, number: u16, key: u64, env: &mut Env<'_, '_>) {
        let Some((_, entry)) = env.program.write_backs.get(usize::from(number)) else { return };
        let Some(change) = self.caches.dirty_keys.0.get_mut(&(number, key)) else { return };
        if !std::mem::replace(&mut change.is_being_written, true) {
            let (errand, baggage) = (BackgroundWork::Write(number, change.count), change.baggage);
            self.queue_background_job(errand, *entry, baggage, env);
            self.serve(env);
        }
    }

    /// Returns the number of dirty keys.
    pub(in crate::services) fn dirty_key_count(&self) -> u64 {
        self.caches.dirty_keys.0.len() as u64
    }

    /// Returns the time since which each key is dirty, if its write was due before `now`.
    pub(in crate::services) fn overdue_keys(
        &self,
        program: &Program,
        now: Time,
    ) -> impl Iterator<Item = Time> {
        let is_due = move |number: u16, since: Time| since + program.write_backs[usize::from(number)].0 < now;
        self.caches
            .dirty_keys
            .0
            .iter()
            .filter(move |((number, _), change)| is_due(*number, change.since))
            .map(|(_, change)| change.since)
    }

    /// Returns the latest request that changed each dirty key.
    pub(in crate::services) fn dirty_requests(&self) -> impl Iterator<Item = u64> {
        self.caches.dirty_keys.0.values().map(|change| change.baggage.request)
    }

    pub(in crate::services) fn has_dirty_keys(&self) -> bool {
        !self.caches.dirty_keys.0.is_empty()
    }

    /// Starts the write-back of all dirty keys before the process exits.
    pub(in crate::services) fn flush_all(&mut self, env: &mut Env<'_, '_>) {
        let keys: Vec<(u16, u64)> = self.caches.dirty_keys.0.keys().copied().collect();
        keys.into_iter().for_each(|(number, key)| self.flush_key(number, key, env));
    }

    /// Discards the dirty keys when the process ends, and records them as lost writes.
    pub(in crate::services) fn drop_dirty_keys(&mut self, env: &mut Env<'_, '_>) {
        self.caches.dirty_keys.0.clear();
        self.mark_lost_writes(env);
    }

    /// Records a `write lost` mark for each dirty key that the previous process left behind.
    pub(in crate::services) fn mark_lost_writes(&mut self, env: &mut Env<'_, '_>) {
        for _ in 0..env.ledger.set_unflushed(env.ctx.me(), 0) {
            env.ctx.mark("write lost");
        }
    }

    fn record_dirty_count(&self, env: &mut Env<'_, '_>) {
        env.ledger.set_unflushed(env.ctx.me(), self.caches.dirty_keys.0.len() as u32);
    }
}
