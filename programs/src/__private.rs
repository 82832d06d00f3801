//! The items that Squall's other crates and this crate's tests use. They are outside the promise of compatibility.

pub use crate::consent::{Consent, admit_cluster, admit_file, identity, only_read};

pub mod consent {
    pub use crate::consent::is_only_reading;
}
