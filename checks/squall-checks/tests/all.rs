//! All integration tests of this crate, in one binary.

mod broken;
mod brought;
mod changed_bytes;
mod consumed;
mod linearizability_corpora;
mod scripts;
mod services;
mod transactional;
mod written;
