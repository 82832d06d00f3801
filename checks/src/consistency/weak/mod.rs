//! Checkers for consistency models weaker than linearizability.
//!
//! - [`isolation`]: read committed, read atomic and causal convergence.
//! - `causal_memory`: causal consistency without a common order of writes.
//! - [`sessions`]: the four session guarantees.
//! - [`convergence`]: reads eventually agree.
//! - [`agreement`]: replica states eventually agree.
//! - [`staleness`]: the age of reads, in versions and in time.
//! - [`durability`]: acknowledged writes that disappeared, and old versions that reappeared.
//! - [`lost_update`]: acknowledged writes overwritten by writers that had not seen them.
//! - [`sequential`]: a total order of operations that respects each session's order.
//!
//! A register's value identifies its writer. `ambiguity` handles the reads of values that do not.

mod accesses;
pub mod agreement;
pub(crate) mod ambiguity;
mod causal_memory;
pub mod convergence;
pub mod durability;
pub(crate) mod elements;
pub mod isolation;
pub mod lost_update;
pub(crate) mod lost_writes;
pub(crate) mod reads_from;
pub mod reported_losses;
pub mod sequential;
pub mod sessions;
pub(crate) mod sources;
pub mod staleness;
mod version_order;
mod visibility;
mod writers;
