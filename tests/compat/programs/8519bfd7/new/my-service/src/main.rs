//! Squall's command line with the service: `cargo run -- explore crashes.ron`.

squall::main!(squall_tokio::Tokio<my_service::Notes>);
