//! Linearizability tests: small random histories against brute force, mutated histories against a plain search, and
//! hand-written cases.

mod brute;
mod chains;
mod growth;
mod mutated;
mod pending;
mod plain;
mod sequential;
mod tables;
mod told;
mod witnesses;
