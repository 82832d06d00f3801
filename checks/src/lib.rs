//! Consistency checkers, property checks and metrics for simulated runs and external histories.
//!
//! `histories` reads and writes history files, `query` checks them by model name, and `stats` summarizes many runs. All
//! depend only on histories and run records, never on a protocol's internals.

#[doc(hidden)]
pub mod __private;
#[doc(hidden)]
mod compat;
#[doc(hidden)]
mod consistency;
pub mod details;
#[doc(hidden)]
mod findings;
#[doc(hidden)]
mod histories;
mod intern;
#[doc(hidden)]
mod metric;
mod properties;
#[doc(hidden)]
mod query;
#[doc(hidden)]
mod stats;
mod tables;
pub mod verdict;

// Types for writing a custom check or metric.
pub use crate::compat::released::{Check, Finished, MetricSet};
pub use crate::metric::{MetricDescriptor, Metrics, Phases};

// Types and a function for checking the linearizability of a custom object.
pub use crate::consistency::linearizability::{Object, Options, check_object};

// Reading and writing of history files.
pub use crate::histories::{
    Format, FormatError, ParsedHistory, ReadOptions, read_file, read_history, write_jepsen_edn,
};

// Statistics over runs.
pub use crate::stats::summary::Summary;

// The paths of released versions.
#[doc(hidden)]
#[deprecated]
pub use crate::compat::*;
