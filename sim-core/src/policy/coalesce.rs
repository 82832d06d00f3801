//! Request coalescing ("single flight"): while a call for a key is pending, other calls for the same key wait for its
//! reply. Callers are identified by numeric ids. The first caller for a key is the leader, which sends the call.

use std::collections::BTreeMap;

/// Pending calls by key.
#[derive(Clone, Debug, Default)]
pub struct Coalesce {
    flights: BTreeMap<u64, Vec<u32>>,
}

impl Coalesce {
    /// Adds a caller for `key`. Returns true if the caller is the leader and must send the call.
    pub fn join(&mut self, key: u64, caller: u32) -> bool {
        let flight = self.flights.entry(key).or_default();
        flight.push(caller);
        flight.len() == 1
    }
    /// Completes the call for a key. Returns all its callers, the leader first.
    pub fn complete(&mut self, key: u64) -> Vec<u32> {
        self.flights.remove(&key).unwrap_or_default()
    }
    /// Removes a caller. If that caller was the leader and others are waiting, returns the new leader, which must send
    /// the call.
    pub fn leave(&mut self, key: u64, caller: u32) -> Option<u32> {
        let flight = self.flights.get_mut(&key)?;
        let index = flight.iter().position(|member| *member == caller)?;
        flight.remove(index);
        let next_leader = flight.first().copied();
        if next_leader.is_none() {
            self.flights.remove(&key);
        }
        next_leader.filter(|_| index == 0)
    }
    /// Returns the number of keys with a pending call.
    #[must_use]
    pub fn flights(&self) -> usize {
        self.flights.len()
    }
}
