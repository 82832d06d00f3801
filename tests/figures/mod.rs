//! Reproductions of published figures, over many seeds: `cargo test --release --test figures -- --include-ignored`.

mod gossip;
#[cfg(unix)]
mod import_how_to;
mod quorum;
mod raft;
