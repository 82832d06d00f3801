//! Bulkheads limit the number of concurrent calls, so that one slow callee cannot take all of a caller's threads
//! (Nygard, "Release It!", ch. 5). A connection pool works the same way: each call holds a connection until it ends.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::describe::Describe;

/// Bulkhead settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct BulkheadConfig {
    /// Maximum number of concurrent calls, at least 1.
    #[serde(rename = "concurrency", alias = "places")]
    #[describe(size)]
    pub places: u32,
    /// Maximum number of calls that wait for a place; the bulkhead rejects any beyond it. A `Timeout` around the
    /// bulkhead limits the wait. Default: 0.
    #[serde(default, alias = "max_queued")]
    #[describe(prefer_alias)]
    pub waiting: u32,
}

/// A running bulkhead. Numbers identify callers.
#[derive(Clone, Debug)]
pub struct Bulkhead {
    config: BulkheadConfig,
    held: u32,
    waiting: VecDeque<u32>,
}

/// Result of a call's arrival.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    /// The call has a place.
    Held,
    /// The call waits.
    Waits,
    /// The bulkhead rejects the call.
    Full,
}

impl BulkheadConfig {
    /// This many concurrent calls; none waits.
    #[must_use]
    pub fn new(places: u32) -> BulkheadConfig {
        BulkheadConfig { places, waiting: 0 }
    }

    /// Checks every field.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self) -> Result<(), String> {
        if self.places == 0 { Err("Bulkhead: concurrency: at least 1".into()) } else { Ok(()) }
    }
}

impl Bulkhead {
    /// An empty bulkhead.
    #[must_use]
    pub fn new(config: BulkheadConfig) -> Bulkhead {
        Bulkhead { config, held: 0, waiting: VecDeque::new() }
    }
    /// Registers the arrival of a call.
    pub fn enter(&mut self, who: u32) -> Entry {
        if self.held < self.config.places {
            self.held += 1;
            Entry::Held
        } else if self.waiting.len() < self.config.waiting as usize {
            self.waiting.push_back(who);
            Entry::Waits
        } else {
            Entry::Full
        }
    }
    /// Frees the place of a call.
    pub fn leave(&mut self) {
        self.held -= 1;
    }
    /// Removes a waiting call.
    pub fn give_up(&mut self, who: u32) {
        self.waiting.retain(|waits| *waits != who);
    }
    /// Gives a free place to the call that has waited longest.
    pub fn seat(&mut self) -> Option<u32> {
        if self.held >= self.config.places {
            return None;
        }
        let who = self.waiting.pop_front()?;
        self.held += 1;
        Some(who)
    }
    /// Number of calls with a place, and number of waiting calls.
    #[must_use]
    pub fn load(&self) -> (u32, u32) {
        (self.held, self.waiting.len() as u32)
    }
}
