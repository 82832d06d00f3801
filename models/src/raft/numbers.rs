//! Terms and log indexes.

/// A period with at most one leader (§5.1).
pub type Term = u64;

/// A place in the log, from 1 up.
pub type Index = u64;
