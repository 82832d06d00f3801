//! Reproductions of published figures, over many seeds: `cargo test --release --test figures -- --ignored`.

mod quorum;
mod raft;
