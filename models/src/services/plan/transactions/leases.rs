//! Leases on a distributed lock, and their fencing tokens (Kleppmann, "How to do distributed locking", 2016).
//!
//! The state of a lock is one value in a database, which each operation reads and then replaces by compare-and-set. Not
//! every database stores more than a number, so the value is the number of an immutable [`LockState`] in this module. A
//! database that loses a write therefore loses the lease and its token.

use std::collections::BTreeMap;

use sim_core::records::audit::Subject;
use sim_core::{Key, Peer, Time};
use xxhash_rust::xxh3::xxh3_64;

use crate::services::plan::database::extensions::reserved_key;
use crate::services::settings::Edge;
use crate::services::settings::transactions::LeaseSpec;

/// A distributed lock, or with `per_key` a family of them.
#[derive(Clone, Copy, Debug)]
pub(in crate::services) struct Lock {
    id: u64,
    pub(in crate::services) spec: LeaseSpec,
}

/// An operation on a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::services) enum Verb {
    Acquire,
    Renew,
    Release,
}

/// The holder of a lease: an instance and a request.
pub(in crate::services) type Owner = (Peer, u64);

/// One value of a lock. The default is the value of a lock that nobody has taken yet.
#[derive(Clone, Copy, Debug, Default)]
struct LockState {
    key: u64,
    owner: Option<Owner>,
    token: u64,
    /// Number of the state with which this lease began. Unlike tokens, these numbers never repeat.
    origin: u64,
    acquired: Time,
    expires: Time,
}

/// The states of all locks, and what the protected resources know of them.
#[derive(Debug, Default)]
pub(in crate::services) struct Leases {
    /// The state with the number n is at index n − 1.
    states: Vec<LockState>,
    /// The number of the latest state that each owner has written to each lock.
    grants: BTreeMap<(u64, Owner), u64>,
    /// The highest token and origin that each resource has seen of each lock, by the lock's key.
    fences: BTreeMap<(u64, Subject), (u64, u64)>,
}

/// A resource's view of an access under a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::services) enum Access {
    Current,
    /// A later holder has used the resource, and the resource does not notice.
    Stale,
    Fenced,
}

impl Verb {
    /// In the order of a lease's edges.
    pub(in crate::services) const ALL: [Verb; 3] = [Verb::Acquire, Verb::Renew, Verb::Release];
}

impl Lock {
    pub(super) fn new(call: &Edge, spec: LeaseSpec) -> Lock {
        let name = format!("{}/{}", call.to, call.route.as_deref().unwrap_or_default());
        Lock { id: xxh3_64(name.as_bytes()), spec }
    }

    /// Returns the database key of the lock for a request with this key.
    pub(in crate::services) fn key(&self, key: u64) -> Key {
        reserved_key(self.id.wrapping_add(if self.spec.per_key { key } else { 0 }))
    }
}

impl Leases {
    fn state(&self, number: u64) -> LockState {
        let index = number.checked_sub(1).and_then(|index| usize::try_from(index).ok());
        index.and_then(|index| self.states.get(index)).copied().unwrap_or_default()
    }

    /// Decides an operation on a lock for which the database returned the state `read`, 0 for none. Returns the states
    /// that the compare-and-set expects and writes, or `None` if the owner may not do this.
    pub(in crate::services) fn propose(
        &mut self,
        verb: Verb,
        lock: &Lock,
        key: Key,
        owner: Owner,
        read: u64,
        now: Time,
    ) -> Option<(u64, u64)> {
        // A replica may not have the holder's own write yet.
        let own = self.grants.get(&(lock.id, owner)).filter(|_| verb != Verb::Acquire);
        let from = own.map_or(read, |own| read.max(*own));
        let (old, to) = (self.state(from), self.states.len() as u64 + 1);
        let (is_taken, expires) = (now < old.expires, now + lock.spec.ttl);
        let new = match (verb, is_taken && old.owner == Some(owner)) {
            (Verb::Acquire | Verb::Renew, true) => LockState { expires, ..old },
            (Verb::Release, true) => {
                LockState { owner: None, expires: old.acquired + lock.spec.min_hold, ..old }
            }
            (Verb::Acquire, false) if !is_taken => LockState {
                key: key.0,
                owner: Some(owner),
                token: old.token + 1,
                origin: to,
                acquired: now,
                expires,
            },
            _ => return None,
        };
        // Without `min_hold`, a released lock is free even for a node whose clock is behind.
        let is_free = verb == Verb::Release && new.expires <= now;
        self.states.push(if is_free { LockState { expires: Time::ZERO, ..new } } else { new });
        Some((from, to))
    }

    /// Notes that the database has stored an owner's state.
    pub(in crate::services) fn confirm(&mut self, lock: &Lock, owner: Owner, number: u64) {
        let latest = self.grants.entry((lock.id, owner)).or_default();
        *latest = number.max(*latest);
    }

    /// Returns whether the database has stored the owner's release of its latest lease.
    pub(in crate::services) fn has_released(&self, lock: &Lock, owner: Owner) -> bool {
        self.grants.get(&(lock.id, owner)).is_some_and(|number| self.state(*number).owner.is_none())
    }

    /// Lets `heir` use the token of `owner`.
    pub(in crate::services) fn share(&mut self, lock: &Lock, owner: Owner, heir: Owner) {
        if let Some(number) = self.grants.get(&(lock.id, owner)).copied() {
            self.grants.insert((lock.id, heir), number);
        }
    }

    /// Presents an owner's tokens for `locks` to a resource.
    pub(in crate::services) fn access(
        &mut self,
        locks: impl Iterator<Item = Lock>,
        owner: Owner,
        resource: Subject,
    ) -> Access {
        let present = |lock: Lock| {
            let LockState { key, token, origin, .. } = self.state(*self.grants.get(&(lock.id, owner))?);
            let newest = self.fences.entry((key, resource)).or_default();
            if lock.spec.fencing && token < newest.0 {
                return Some(Access::Fenced);
            }
            *newest = (newest.0.max(token), newest.1.max(origin));
            (origin < newest.1).then_some(Access::Stale)
        };
        locks.filter_map(present).max().unwrap_or(Access::Current)
    }
}
