//! The pools and locks of a service. One table has the claims of all its instances, so that they can share a resource.

mod line;
pub(crate) mod wait_graph;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sim_core::records::series::Series;
use sim_core::{Peer, SimDuration, Time};

use super::names::intern;
use crate::services::settings::ServiceSpec;
use crate::services::settings::resources::{LockMode, ResourceScope, WaitOrder};
pub(crate) use line::{Claim, Line, Ticket};

/// A service's pools and locks, with their state.
#[derive(Debug, Default)]
pub(crate) struct Resources {
    /// Pools, then locks.
    list: Arc<[Resource]>,
    table: Arc<Mutex<Table>>,
}

/// A pool or a lock.
#[derive(Clone, Debug)]
pub(crate) struct Resource {
    pub(crate) name: &'static str,
    /// Number of units of a pool; `None` for a lock.
    pub(crate) size: Option<u32>,
    pub(crate) timeout: Option<SimDuration>,
    pub(crate) queue_capacity: Option<u32>,
    pub(crate) is_shared: bool,
    order: WaitOrder,
    per_key: bool,
}

/// Identifies a line: one copy of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LineId {
    pub(crate) resource: u16,
    /// The instance that owns this copy; `None` if all share it.
    pub(crate) owner: Option<Peer>,
    pub(crate) key: Option<u64>,
}

/// An instance's access to the table. A crash drops it, which withdraws the instance's claims.
pub(crate) struct Session {
    resources: Resources,
    me: Peer,
}

/// Use of a resource, summed over its keys.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Usage {
    pub(crate) held: u32,
    pub(crate) waiting: u32,
    held_max: u32,
    waiting_max: u32,
    timeouts: u32,
    /// End of the last window that an instance has reported.
    reported: Time,
}

/// Result of a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Admission {
    Granted(Ticket),
    Waiting(Ticket),
    /// The queue is full.
    Rejected,
}

#[derive(Debug, Default)]
struct Table {
    /// No line is empty.
    lines: BTreeMap<LineId, Line>,
    usage: BTreeMap<(u16, Option<Peer>), Usage>,
    claim_count: i64,
}

impl Resources {
    pub(crate) fn new(spec: &ServiceSpec) -> Resources {
        let pools = spec.pools.iter().map(|(name, pool)| Resource {
            name: intern(name),
            size: Some(pool.size),
            timeout: pool.timeout,
            queue_capacity: pool.queue_capacity,
            is_shared: pool.scope == ResourceScope::Service,
            order: pool.order,
            per_key: false,
        });
        let locks = spec.locks.iter().map(|(name, lock)| Resource {
            name: intern(name),
            size: None,
            timeout: lock.timeout,
            queue_capacity: lock.queue_capacity,
            is_shared: lock.scope == ResourceScope::Service,
            order: lock.order,
            per_key: lock.per_key,
        });
        Resources { list: pools.chain(locks).collect(), table: Arc::default() }
    }

    /// Returns the index of the pool or lock with this name.
    pub(crate) fn index_of(&self, name: &str) -> Option<u16> {
        self.list.iter().position(|resource| resource.name == name).map(|index| index as u16)
    }

    /// Opens an instance's session, unless the service has neither pools nor locks.
    pub(crate) fn open(&self, me: Peer) -> Option<Session> {
        let share = || Resources { list: Arc::clone(&self.list), table: Arc::clone(&self.table) };
        (!self.list.is_empty()).then(|| Session { resources: share(), me })
    }
}

impl Clone for Resources {
    /// Returns resources without claims, because a clone is used for a new run.
    fn clone(&self) -> Resources {
        Resources { list: Arc::clone(&self.list), table: Arc::default() }
    }
}

impl Session {
    pub(crate) fn resource(&self, index: u16) -> &Resource {
        &self.resources.list[usize::from(index)]
    }

    /// Returns the line that this instance uses for a key.
    pub(crate) fn line_id(&self, resource: u16, key: u64) -> LineId {
        let Resource { is_shared, per_key, .. } = *self.resource(resource);
        LineId { resource, owner: (!is_shared).then_some(self.me), key: per_key.then_some(key) }
    }

    /// Makes a claim for a request of this priority class.
    pub(crate) fn claim(&self, id: LineId, claim: Claim, priority: u8) -> Admission {
        let (resource, mut table) = (self.resource(id.resource), self.table());
        table.claim_count += 1;
        let class = match resource.order {
            // The waiters ahead may be waiting for this very request, so an upgrade goes first.
            _ if claim.upgrades.is_some() => 0,
            WaitOrder::Priority => 1 + u16::from(priority),
            WaitOrder::SharedFirst if claim.mode == LockMode::Exclusive => 2,
            _ => 1,
        };
        let number = if resource.order == WaitOrder::Lifo { -table.claim_count } else { table.claim_count };
        table.change(id, |line| line.claim(Ticket { class, number }, claim, resource))
    }

    /// Withdraws a claim, granted or not. Returns the waiting claims that this grants.
    pub(crate) fn withdraw(&self, id: LineId, ticket: Ticket) -> Vec<Claim> {
        self.table().change(id, |line| line.withdraw(ticket, self.resource(id.resource)))
    }

    pub(crate) fn is_granted(&self, id: LineId, ticket: Ticket) -> bool {
        self.table().lines.get(&id).is_some_and(|line| line.holders.contains_key(&ticket))
    }

    pub(crate) fn count_timeout(&self, id: LineId) {
        self.table().usage.entry((id.resource, id.owner)).or_default().timeouts += 1;
    }

    /// Returns each resource with its use, as this instance sees it.
    pub(crate) fn usage(&self) -> impl Iterator<Item = (&Resource, Usage)> {
        (0..).zip(self.resources.list.iter()).map(|(index, resource)| {
            let copy = (index, self.line_id(index, 0).owner);
            (resource, self.table().usage.get(&copy).copied().unwrap_or_default())
        })
    }

    /// Calls `visit` with each line that has waiters, of any instance.
    pub(crate) fn for_each_contended(&self, mut visit: impl FnMut(LineId, &Line)) {
        let table = self.table();
        table
            .lines
            .iter()
            .filter(|(_, line)| !line.waiters.is_empty())
            .for_each(|(id, line)| visit(*id, line));
    }

    /// Returns a number that only sessions of the same table have in common. It differs between processes.
    pub(crate) fn table_id(&self) -> usize {
        Arc::as_ptr(&self.resources.table).addr()
    }

    /// Emits the metrics of the window that ends at `end`. The first instance to get there reports a shared resource.
    /// Without `end`, only this process ends, and it leaves the levels of a shared resource to the others.
    pub(crate) fn emit_metrics(&self, end: Option<Time>, mut measure: impl FnMut(&'static str, i64)) {
        let mut table = self.table();
        for (index, resource) in (0..).zip(self.resources.list.iter()) {
            let owner = self.line_id(index, 0).owner;
            let usage = table.usage.entry((index, owner)).or_default();
            let mut emit = |what: Series, value: u32| {
                measure(intern(&what.of(resource.name)), i64::from(value));
            };
            let timeouts = std::mem::take(&mut usage.timeouts);
            if !end.map_or(owner.is_some(), |end| usage.reported < end) {
                if timeouts > 0 {
                    emit(Series::WaitTimeouts, timeouts);
                }
                continue;
            }
            emit(Series::Held, usage.held_max);
            resource.size.into_iter().for_each(|size| emit(Series::Size, size));
            emit(Series::Waiting, usage.waiting_max);
            emit(Series::WaitTimeouts, timeouts);
            (usage.held_max, usage.waiting_max) = (usage.held, usage.waiting);
            usage.reported = end.unwrap_or(usage.reported);
        }
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.resources.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Session {
    /// A dead process sends nothing, so the instances whose claims this grants find out when they next poll.
    fn drop(&mut self) {
        let mut table = self.table();
        let is_used = |id: &&LineId| id.owner.is_none_or(|owner| owner == self.me);
        for id in table.lines.keys().filter(is_used).copied().collect::<Vec<_>>() {
            table.change(id, |line| line.evict(self.me, self.resource(id.resource)));
        }
    }
}

impl Table {
    /// Changes a line, and updates the use of its resource.
    fn change<T>(&mut self, id: LineId, change: impl FnOnce(&mut Line) -> T) -> T {
        let line = self.lines.entry(id).or_default();
        let usage = self.usage.entry((id.resource, id.owner)).or_default();
        usage.held -= line.holders.len() as u32;
        usage.waiting -= line.waiters.len() as u32;
        let result = change(line);
        usage.held += line.holders.len() as u32;
        usage.waiting += line.waiters.len() as u32;
        usage.held_max = usage.held_max.max(usage.held);
        usage.waiting_max = usage.waiting_max.max(usage.waiting);
        if line.holders.is_empty() {
            self.lines.remove(&id);
        }
        result
    }
}
