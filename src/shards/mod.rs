//! Splits a campaign into shards that run on different machines, and merges their results.
//!
//! A shard runs every n-th seed. Its manifest identifies the job, and its log contains the results. Merging computes
//! the result from the log lines exactly as a single machine would, so the output is byte-identical. Missing,
//! unfinished or mismatched shards are rejected.

pub(crate) mod collector;
pub(crate) mod manifest;
pub(crate) mod merge;

pub use manifest::{MANIFEST, Manifest};
pub use merge::{Merged, MergedResult, is_stale, merge, merge_stopped};
