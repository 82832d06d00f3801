//! Squall's command line with the lock: `cargo run -- explore pause.ron`.

squall::main!(lock::Lock);
