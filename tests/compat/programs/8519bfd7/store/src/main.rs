//! Squall's command line with the store: `cargo run -- explore failover.ron`.

squall::main!(store::Store);
