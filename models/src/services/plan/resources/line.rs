//! The holders and waiters of one pool or lock.
//!
//! Claims are granted strictly from the head of the queue, so a waiting exclusive claim blocks the shared ones behind it.

use std::collections::BTreeMap;

use sim_core::Peer;

use super::{Admission, Resource};
use crate::services::settings::resources::LockMode;

/// Identifies a claim. The smallest ticket is at the head of the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Ticket {
    pub(super) class: u16,
    pub(super) number: i64,
}

/// A job's request for a unit of a pool, or for a lock.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Claim {
    pub(crate) node: Peer,
    pub(crate) job: u32,
    /// `Shared` for a pool.
    pub(crate) mode: LockMode,
    /// The same request's shared hold of the lock, which does not block this claim.
    pub(crate) upgrades: Option<Ticket>,
}

/// The claims on one copy of a resource. A line with waiters has a holder.
#[derive(Debug, Default)]
pub(crate) struct Line {
    pub(crate) holders: BTreeMap<Ticket, Claim>,
    pub(crate) waiters: BTreeMap<Ticket, Claim>,
}

impl Line {
    pub(super) fn claim(&mut self, ticket: Ticket, claim: Claim, resource: &Resource) -> Admission {
        let is_first = self.waiters.first_key_value().is_none_or(|(head, _)| ticket < *head);
        if is_first && self.admits(&claim, resource) {
            self.holders.insert(ticket, claim);
            Admission::Granted(ticket)
        } else if resource.queue_capacity.is_some_and(|capacity| self.waiters.len() >= capacity as usize) {
            Admission::Rejected
        } else {
            self.waiters.insert(ticket, claim);
            Admission::Waiting(ticket)
        }
    }

    /// Removes a claim, and returns the claims that this grants.
    pub(super) fn withdraw(&mut self, ticket: Ticket, resource: &Resource) -> Vec<Claim> {
        self.holders.remove(&ticket).or_else(|| self.waiters.remove(&ticket));
        self.grant(resource)
    }

    /// Removes all claims of a node.
    pub(super) fn evict(&mut self, node: Peer, resource: &Resource) {
        self.holders.retain(|_, claim| claim.node != node);
        self.waiters.retain(|_, claim| claim.node != node);
        self.grant(resource);
    }

    /// Returns whether a job holds this lock exclusively.
    pub(crate) fn is_exclusive(&self) -> bool {
        // Beside an exclusive holder, there is at most the hold that it upgraded.
        self.holders.values().take(2).any(|holder| holder.mode == LockMode::Exclusive)
    }

    fn grant(&mut self, resource: &Resource) -> Vec<Claim> {
        let mut granted = Vec::new();
        while let Some((&ticket, &claim)) = self.waiters.first_key_value()
            && self.admits(&claim, resource)
        {
            self.waiters.remove(&ticket);
            self.holders.insert(ticket, claim);
            granted.push(claim);
        }
        granted
    }

    fn admits(&self, claim: &Claim, resource: &Resource) -> bool {
        match (resource.size, claim.mode) {
            (Some(size), _) => self.holders.len() < size as usize,
            (None, LockMode::Shared) => !self.is_exclusive(),
            (None, LockMode::Exclusive) => self.holders.keys().all(|held| Some(*held) == claim.upgrades),
        }
    }
}
