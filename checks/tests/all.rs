//! All integration tests of this crate, in one binary.

mod broken;
mod brought;
mod changed_bytes;
mod consumed;
mod linearizability_corpora;
mod scripts;
mod services;
#[path = "../../tests/common/skip.rs"]
mod skip;
mod transactional;
mod written;
