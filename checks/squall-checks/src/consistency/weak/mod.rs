//! Checkers for consistency models weaker than linearizability.
//!
//! - [`isolation`]: read committed, read atomic and causal consistency.
//! - [`sessions`]: the four session guarantees.
//! - [`convergence`]: reads eventually agree.
//! - [`agreement`]: replica states eventually agree.
//! - [`staleness`]: the age of reads, in versions and in time.
//! - [`durability`]: acknowledged writes that disappeared, and old versions that reappeared.
//! - [`lost_update`]: acknowledged writes overwritten by writers that had not seen them.
//! - [`sequential`]: a total order of operations that respects each session's order.
//!
//! For registers, written values must be unique, so that a value identifies its writer.

mod accesses;
pub mod agreement;
pub mod convergence;
pub mod durability;
mod elements;
pub mod isolation;
pub mod lost_update;
pub(crate) mod lost_writes;
pub(crate) mod reads_from;
pub mod sequential;
pub mod sessions;
pub mod staleness;
mod version_order;
