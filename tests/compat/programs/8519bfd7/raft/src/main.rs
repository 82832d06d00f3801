//! Squall's command line with the store: `cargo run -- hunt cluster.ron`.

squall::main!(raft_kv::RaftKv);
