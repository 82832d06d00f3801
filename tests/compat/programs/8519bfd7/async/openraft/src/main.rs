//! Squall's command line with the store: `cargo run -- hunt cluster.ron`.

squall::main!(squall_tokio::Tokio<openraft_kv::OpenraftKv>);
