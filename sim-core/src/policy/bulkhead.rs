//! Bulkheads limit the number of concurrent calls, so that one slow callee cannot take all of a caller's threads
//! (Nygard, "Release It!", ch. 5). A connection pool works the same way: each call holds a connection until it ends.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;

/// Bulkhead settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct BulkheadConfig {
    /// Maximum number of concurrent calls, at least 1.
    #[serde(alias = "places")]
    #[describe(size)]
    pub concurrency: u32,
    /// Maximum number of calls that wait for a free slot. Further calls are rejected. A `Timeout` around the bulkhead
    /// limits the wait. Default: 0.
    #[serde(default, alias = "waiting")]
    pub max_queued: u32,
}

/// A bulkhead's runtime state. Calls are identified by numeric ids.
#[derive(Clone, Debug)]
pub struct Bulkhead {
    config: BulkheadConfig,
    active: u32,
    waiting: VecDeque<u32>,
}

/// The bulkhead's decision on an arriving call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BulkheadAdmission {
    /// The call got a slot.
    Held,
    /// The call is queued until a slot is free.
    Waits,
    /// The bulkhead rejects the call.
    Full,
}

impl BulkheadConfig {
    /// Creates settings for the given number of concurrent calls and no queue.
    #[must_use]
    pub fn new(slots: u32) -> BulkheadConfig {
        BulkheadConfig { concurrency: slots, max_queued: 0 }
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.concurrency == 0 {
            Err(ConfigError::new("Bulkhead.concurrency", "at least 1"))
        } else {
            Ok(())
        }
    }
}

impl Bulkhead {
    /// Creates an empty bulkhead.
    #[must_use]
    pub fn new(config: BulkheadConfig) -> Bulkhead {
        Bulkhead { config, active: 0, waiting: VecDeque::new() }
    }
    /// Admits, queues or rejects a call.
    pub fn enter(&mut self, call_id: u32) -> BulkheadAdmission {
        if self.active < self.config.concurrency {
            self.active += 1;
            BulkheadAdmission::Held
        } else if self.waiting.len() < self.config.max_queued as usize {
            self.waiting.push_back(call_id);
            BulkheadAdmission::Waits
        } else {
            BulkheadAdmission::Full
        }
    }
    /// Releases the slot of a finished call.
    pub fn leave(&mut self) {
        self.active -= 1;
    }
    /// Removes a waiting call.
    pub fn give_up(&mut self, call_id: u32) {
        self.waiting.retain(|queued| *queued != call_id);
    }
    /// Gives a free slot to the oldest waiting call and returns its id. `None` if no slot is free or no call is
    /// waiting.
    pub fn admit_next(&mut self) -> Option<u32> {
        if self.active >= self.config.concurrency {
            return None;
        }
        let call_id = self.waiting.pop_front()?;
        self.active += 1;
        Some(call_id)
    }
    /// Returns the numbers of active calls and of waiting calls.
    #[must_use]
    pub fn load(&self) -> (u32, u32) {
        (self.active, self.waiting.len() as u32)
    }
}
