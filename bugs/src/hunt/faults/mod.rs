//! The generators of a hunt's faults.

pub(super) mod aims;
pub(super) mod chaos;
pub(super) mod checklist;
mod outages;
pub(super) mod pct;
mod server_faults;
pub(super) mod stretch;
mod weather;
