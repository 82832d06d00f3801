//! Another name for `squall-checks`, for programs that depend on it by path or git: `checks = { path = "…/checks" }`.

pub use squall_checks::*;
