//! Rules and helpers for the settings of the stores that a hunt may vary.
//!
//! Timers only get shorter, because checks such as `Converges` have a deadline. Absent are the settings on which safety
//! rests: quorums, versions, persistence, the commit rule, fencing and the age of tombstones.

/// Factors that bring a failover of half a minute within the length of a hunt's faults.
pub(super) const SOONER: [f64; 2] = [0.05, 0.2];
