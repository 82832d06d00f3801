//! All integration tests of this crate, in one binary.

mod advise;
mod pairing;
