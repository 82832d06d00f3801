//! Squall's command line with two-phase commit: `cargo run -- explore crash.ron`.

squall::main!(commit::Commit);
