//! The items that Squall's other crates and this crate's tests use. They are outside the promise of compatibility.

pub use supervisor::is_program;

pub use crate::checks::{Lapse, lapses, node_of, refused_calls, slow_start};
pub use crate::consent::{Consent, admit_cluster, admit_file, identity, only_read};
pub use crate::diagnosis::REPORT;
pub use crate::signs::{Sign, report_of};
pub use crate::starter::{GOSSIP_GLOMERS, STARTERS, Starter};

pub mod consent {
    pub use crate::consent::is_only_reading;
}
