//! Deduplication by idempotency key: a server stores its replies for a while, and replies to a retried request without
//! repeating the work. The work runs again if the reply has expired or was evicted.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};
use sim_core::policy::Outcome;
use sim_core::{Describe, SimDuration, Time};

/// Deduplication settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct DedupConfig {
    /// Time to live of a stored reply.
    pub ttl: SimDuration,
    /// Maximum number of stored replies. A full store drops the oldest.
    #[serde(alias = "room")]
    #[describe(size)]
    pub capacity: u32,
}

/// The state of an idempotency key when a request arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyState {
    /// Unknown: the server must do the work.
    New,
    /// An earlier request with this key is still in progress.
    Running,
    /// Completed, with this outcome.
    Done(Outcome),
}

/// A store of idempotency keys and their outcomes.
#[derive(Clone, Debug)]
pub struct Dedup {
    config: DedupConfig,
    keys: BTreeMap<u64, (Time, Option<Outcome>)>,
    order: VecDeque<(Time, u64)>,
}

impl Dedup {
    pub(crate) fn heap_bytes(&self) -> usize {
        self.keys.len() * size_of::<(u64, Time, Option<Outcome>)>()
            + self.order.len() * size_of::<(Time, u64)>()
    }

    /// Creates an empty store.
    #[must_use]
    pub fn new(config: DedupConfig) -> Dedup {
        Dedup { config, keys: BTreeMap::new(), order: VecDeque::new() }
    }

    /// Returns the state of a request's key, and marks a new key as in progress.
    pub(crate) fn admit(&mut self, key: u64, now: Time) -> KeyState {
        self.expire(now);
        match self.keys.get(&key) {
            Some((_, Some(outcome))) => KeyState::Done(*outcome),
            Some((_, None)) => KeyState::Running,
            None => {
                self.keys.insert(key, (now, None));
                self.order.push_back((now, key));
                KeyState::New
            }
        }
    }

    /// Registers the outcome of a request. The store keeps successes and fatal failures; after other failures, a retry
    /// repeats the work.
    pub(crate) fn complete(&mut self, key: u64, outcome: Outcome) {
        if outcome.is_ok() || outcome == Outcome::Fatal {
            if let Some(entry) = self.keys.get_mut(&key) {
                entry.1 = Some(outcome);
            }
        } else {
            self.keys.remove(&key);
        }
    }

    fn expire(&mut self, now: Time) {
        while let Some(&(since, key)) = self.order.front() {
            let old = since + self.config.ttl <= now;
            if !old && self.keys.len() < self.config.capacity as usize {
                break;
            }
            self.order.pop_front();
            if self.keys.get(&key).is_some_and(|(at, _)| *at == since) {
                self.keys.remove(&key);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{SimDuration, Time};

    use super::{Dedup, DedupConfig, KeyState, Outcome};

    #[test]
    fn a_key_is_done_once_until_it_is_forgotten() {
        let mut store = Dedup::new(DedupConfig { ttl: SimDuration(100), capacity: 2 });
        assert_eq!(store.admit(1, Time(0)), KeyState::New);
        assert_eq!(store.admit(1, Time(5)), KeyState::Running);
        store.complete(1, Outcome::Ok);
        assert_eq!(store.admit(1, Time(99)), KeyState::Done(Outcome::Ok));
        assert_eq!(store.admit(1, Time(100)), KeyState::New);
        store.complete(1, Outcome::Failed);
        assert_eq!(store.admit(1, Time(101)), KeyState::New);
        assert_eq!((store.admit(2, Time(102)), store.admit(3, Time(103))), (KeyState::New, KeyState::New));
        assert_eq!(store.admit(1, Time(104)), KeyState::New, "it fell out of a full store");
    }
}
