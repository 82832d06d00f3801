//! The holder's side of a lease: its renewal and its release. Both are calls that nobody waits for, and they need no
//! worker. A holder never learns that its lease is gone; only a fence stops it.

use sim_core::Time;

use crate::services::messages::Baggage;
use crate::services::runtime::server::local_jobs::{LocalJob, Starter};
use crate::services::runtime::server::{Env, Server};
use crate::services::runtime::timers::Wake;

/// A lease that a job holds.
#[derive(Clone, Copy)]
pub(super) struct HeldLease {
    /// Identifies the lease in its timers.
    number: u32,
    slot: u32,
    /// Index of the compiled lease.
    code: u16,
    /// The baggage with which the job acquired the lease.
    baggage: Baggage,
}

impl Server {
    pub(super) fn hold_lease(&mut self, slot: u32, code: u16, env: &mut Env<'_, '_>) {
        let job = self.jobs.get_mut(slot);
        // Unwinding the stack releases the lease, however the job ends.
        job.has_stack = true;
        self.duties.lease_count = self.duties.lease_count.wrapping_add(1);
        let lease = HeldLease { number: self.duties.lease_count, slot, code, baggage: job.baggage };
        self.duties.leases.push(lease);
        schedule_renewal(&lease, env);
    }

    /// Releases the lease that a job acquired last. Returns whether it held one. A process that has ended sends nothing,
    /// so its lease must expire.
    pub(in crate::services::runtime::server) fn release_lease(
        &mut self,
        slot: u32,
        env: &mut Env<'_, '_>,
    ) -> bool {
        let Some(index) = self.duties.leases.iter().rposition(|lease| lease.slot == slot) else {
            return false;
        };
        let lease = self.duties.leases.remove(index);
        if !self.is_down() {
            self.call_lock(&lease, env.program.transactions.leases[usize::from(lease.code)].release, env);
        }
        true
    }

    /// Renews a lease, unless its job has released it.
    pub(in crate::services) fn renew_lease(&mut self, number: u32, env: &mut Env<'_, '_>) {
        let Some(lease) = self.duties.leases.iter().find(|lease| lease.number == number).copied() else {
            return;
        };
        self.call_lock(&lease, env.program.transactions.leases[usize::from(lease.code)].renew, env);
        schedule_renewal(&lease, env);
    }

    /// Lets the item `request` of a periodic job use the tokens of the job's leases.
    pub(super) fn share_leases(&self, slot: u32, request: u64, env: &mut Env<'_, '_>) {
        let (code, me) = (&env.program.transactions, env.ctx.me());
        for lease in self.duties.leases.iter().filter(|lease| lease.slot == slot) {
            if let Some(lock) = &code.leases[usize::from(lease.code)].lock {
                code.external.lock().leases.share(lock, (me, lease.baggage.request), (me, request));
            }
        }
    }

    fn call_lock(&mut self, lease: &HeldLease, entry: u16, env: &mut Env<'_, '_>) {
        let baggage = Baggage { traced: false, ..lease.baggage };
        let local = LocalJob { starter: Starter::Lease, ticket: 0, entry, baggage, deadline: Time::NEVER };
        let slot = self.insert_local_job(local, env);
        self.jobs.get_mut(slot).begun = true;
        self.run(slot, env);
    }
}

fn schedule_renewal(lease: &HeldLease, env: &mut Env<'_, '_>) {
    let lock = env.program.transactions.leases[usize::from(lease.code)].lock;
    if let Some(refresh) = lock.and_then(|lock| lock.spec.refresh) {
        env.timers.at(env.ctx.now() + refresh, Wake::Renew { lease: lease.number });
    }
}
