//! Tests of Raft.

mod bulk;
mod mistakes;
mod random;
mod scripts;
