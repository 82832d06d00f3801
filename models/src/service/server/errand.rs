//! Background jobs of an instance: cache refreshes and deferred writes (write-back).

use sim_core::lists::CollectVec as _;
use sim_core::sorted::SortedMap;

use super::{Env, Server};
use crate::service::job::{Errand, Origin, Tester};
use crate::service::message::Baggage;
use crate::service::timers::Wake;

/// Dirty keys that await write-back, indexed by (write-back step number, key).
#[derive(Default)]
pub(in crate::service) struct Unwritten(SortedMap<(u16, u64), Change>);

/// The pending write of a dirty key.
struct Change {
    baggage: Baggage,
    /// Number of changes since the key became dirty.
    count: u32,
    is_being_written: bool,
}

impl Server {
    /// Queues a background job for a key.
    pub(in crate::service) fn begin_errand(
        &mut self,
        errand: Errand,
        entry: u16,
        baggage: Baggage,
        env: &mut Env<'_, '_>,
    ) {
        let (now, me) = (env.ctx.now(), env.ctx.me());
        let untraced = Baggage { traced: false, ..baggage };
        let origin = Origin { baggage: untraced, entry, ..Origin::uncalled(me, now, Tester::Nobody(errand)) };
        let job = self.jobs.insert(&origin);
        self.queue.push(job, baggage.priority, now);
    }

    /// Handles the end of a background job. A write-back is rescheduled if it failed or the key changed meanwhile.
    pub(super) fn errand_ends(&mut self, errand: Errand, key: u64, is_ok: bool, env: &mut Env<'_, '_>) {
        let Errand::Write(number, count) = errand else { return };
        let Some(change) = self.unwritten.0.get_mut(&(number, key)) else { return };
        change.is_being_written = false;
        if is_ok && change.count == count {
            self.unwritten.0.remove(&(number, key));
            return self.tell_unwritten(env);
        }
        if !is_ok {
            env.ctx.mark("write failed");
        }
        self.put_off(number, key, env);
    }

    /// Marks a key as dirty and schedules its write-back.
    pub(in crate::service) fn write_back(&mut self, number: u16, baggage: Baggage, env: &mut Env<'_, '_>) {
        if let Some(change) = self.unwritten.0.get_mut(&(number, baggage.key)) {
            (change.baggage, change.count) = (baggage, change.count + 1);
            return;
        }
        let change = Change { baggage, count: 1, is_being_written: false };
        self.unwritten.0.insert((number, baggage.key), change);
        self.tell_unwritten(env);
        self.put_off(number, baggage.key, env);
    }

    fn put_off(&mut self, number: u16, key: u64, env: &mut Env<'_, '_>) {
        if let Some((after, _)) = env.program.write_backs.get(usize::from(number)) {
            env.timers.at(env.ctx.now() + *after, Wake::WriteBack { number, key });
        }
    }

    /// Starts the write-back of a key, unless it is already running.
    pub(in crate::service) fn write(&mut self, number: u16, key: u64, env: &mut Env<'_, '_>) {
        let Some((_, entry)) = env.program.write_backs.get(usize::from(number)) else { return };
        let Some(change) = self.unwritten.0.get_mut(&(number, key)) else { return };
        if !std::mem::replace(&mut change.is_being_written, true) {
            let (errand, baggage) = (Errand::Write(number, change.count), change.baggage);
            self.begin_errand(errand, *entry, baggage, env);
            self.serve(env);
        }
    }

    /// Returns the number of dirty keys.
    pub(in crate::service) fn unwritten_keys(&self) -> u64 {
        self.unwritten.0.len() as u64
    }

    pub(super) fn owes_writes(&self) -> bool {
        !self.unwritten.0.is_empty()
    }

    /// Starts the write-back of all dirty keys before the process exits.
    pub(super) fn write_all(&mut self, env: &mut Env<'_, '_>) {
        let keys: Vec<(u16, u64)> = self.unwritten.0.keys().copied().collect_vec();
        keys.into_iter().for_each(|(number, key)| self.write(number, key, env));
    }

    /// Discards the dirty keys when the process ends, and records them as lost writes.
    pub(super) fn lose_unwritten(&mut self, env: &mut Env<'_, '_>) {
        self.unwritten.0.clear();
        self.tell_lost(env);
    }

    /// Records a `write lost` mark for each dirty key that the previous process left behind.
    pub(super) fn tell_lost(&mut self, env: &mut Env<'_, '_>) {
        for _ in 0..env.ledger.owes(env.ctx.me(), 0) {
            env.ctx.mark("write lost");
        }
    }

    fn tell_unwritten(&self, env: &mut Env<'_, '_>) {
        env.ledger.owes(env.ctx.me(), self.unwritten.0.len() as u32);
    }
}
