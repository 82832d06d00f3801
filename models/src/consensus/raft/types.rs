//! Terms and log indexes.

/// A period with at most one leader (§5.1).
pub type Term = u64;

/// A position in the log, starting at 1.
pub type Index = u64;
