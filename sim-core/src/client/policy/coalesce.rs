//! Request coalescing ("single flight"): while a call for a key is pending, other calls for the same key wait for its
//! reply. Numbers identify callers; the first caller for a key is its leader.

use crate::sorted::SortedMap;

/// Pending calls by key.
#[derive(Clone, Debug, Default)]
pub struct Coalesce {
    flights: SortedMap<u64, Vec<u32>>,
}

impl Coalesce {
    /// Adds a caller for a key. Returns whether it leads and must send the call.
    pub fn join(&mut self, key: u64, who: u32) -> bool {
        let flight = self.flights.entry(key).or_default();
        flight.push(who);
        flight.len() == 1
    }
    /// Completes the call for a key. Returns all its callers, the leader first.
    pub fn land(&mut self, key: u64) -> Vec<u32> {
        self.flights.remove(&key).unwrap_or_default()
    }
    /// Removes a caller. Returns the new leader, if the leader left and others wait.
    pub fn leave(&mut self, key: u64, who: u32) -> Option<u32> {
        let flight = self.flights.get_mut(&key)?;
        let place = flight.iter().position(|aboard| *aboard == who)?;
        flight.remove(place);
        let heir = flight.first().copied();
        if heir.is_none() {
            self.flights.remove(&key);
        }
        heir.filter(|_| place == 0)
    }
    /// Number of keys with a pending call.
    #[must_use]
    pub fn flights(&self) -> usize {
        self.flights.len()
    }
}
