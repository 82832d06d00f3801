//! All integration tests of this crate, in one binary.

mod advise;
mod aliases;
mod pairing;
mod requests;
