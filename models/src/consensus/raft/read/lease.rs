//! A description of a leader's read lease (dissertation §6.4.1) for debugging views. It shows when the lease expires,
//! the leader's clock, and the bound on clock drift that the lease relies on.

use std::fmt;

use serde_json::{Value, json};
use sim_core::{SimDuration, Time};

use crate::consensus::raft::config::Reads;
use crate::consensus::raft::node::RaftNode;
use crate::interface::ObservedAt;

/// State of a leader's read lease at one instant.
#[derive(Clone, Debug, PartialEq)]
pub struct Lease {
    /// Expiry on the leader's monotonic clock; [`Time::ZERO`] if there is no lease.
    pub until: Time,
    /// Current reading of the leader's monotonic clock.
    pub reading: Time,
    /// Rate by which the leader's clock runs faster than true time, in parts per billion.
    pub drift_ppb: i64,
    /// Expiry in true time at the clock's current rate; [`Time::NEVER`] if the clock is frozen.
    pub ends: Time,
    /// True time remaining until `ends`.
    pub left: SimDuration,
    /// Lease duration on the leader's clock, counted from the start of the heartbeat round that renewed it.
    pub length: SimDuration,
    /// Maximum clock drift under which the lease is safe, in parts per million.
    pub bound_ppm: f64,
}

impl RaftNode {
    /// Returns the lease, or `None` unless this server is a leader configured with `Reads::Lease`.
    #[must_use]
    pub fn lease(&self, moment: &ObservedAt) -> Option<Lease> {
        let Reads::Lease { drift_ppm } = self.shared.raft.reads else { return None };
        let until = self.leading.as_ref()?.rounds.lease();
        let (at, clock) = (moment.at, &moment.clock);
        let ends = clock.when(at, until);
        Some(Lease {
            until,
            reading: clock.monotonic(at),
            drift_ppb: clock.drift_ppb(),
            ends,
            left: ends.since(at),
            length: self.lease_length(),
            bound_ppm: drift_ppm,
        })
    }
}

impl Lease {
    /// Returns whether the lease has not yet expired.
    #[must_use]
    pub fn is_active(&self) -> bool {
        self.reading < self.until
    }

    /// Returns whether the leader's clock is currently within the drift bound.
    #[must_use]
    pub fn is_within_bound(&self) -> bool {
        self.drift_ppb.unsigned_abs() as f64 <= self.bound_ppm * 1e3
    }

    #[must_use]
    pub fn json(&self) -> Value {
        json!({
            "clock": "own, monotonic",
            "clock_ns": self.reading.0,
            "clock_drift_ppm": self.drift_ppb as f64 / 1e3,
            "until_ns": self.until.0,
            "runs": self.is_active(),
            "length_ns": self.length.0,
            "ends_at_ns": self.is_active().then_some(self.ends).filter(|ends| *ends != Time::NEVER).map(|ends| ends.0),
            "drift_bound_ppm": self.bound_ppm,
            "within_bound": self.is_within_bound(),
        })
    }
}

impl fmt::Display for Lease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.until == Time::ZERO {
            return write!(f, "no lease");
        }
        let verb = if self.is_active() { "lease until" } else { "lease ended at" };
        write!(f, "{verb} {} on its own clock, which reads {}", self.until, self.reading)?;
        match self.drift_ppb {
            0 => {}
            ppb if ppb > 0 => write!(f, " and runs {} ppm fast", ppb as f64 / 1e3)?,
            ppb => write!(f, " and runs {} ppm slow", -ppb as f64 / 1e3)?,
        }
        match (self.is_active(), self.ends) {
            (false, _) => {}
            (true, Time::NEVER) => write!(f, ": it never ends")?,
            (true, ends) => write!(f, ": for {} more of true time, until {ends}", self.left)?,
        }
        write!(f, "; safe while no clock drifts by more than {} ppm", self.bound_ppm)?;
        if self.is_within_bound() { Ok(()) } else { write!(f, ", which the leader's clock exceeds") }
    }
}
