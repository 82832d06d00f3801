//! Runs async Rust on the real tokio inside Squall. A node is an async function with a runtime of its own, and a crash
//! drops that runtime. Its time, scheduling, network and disk follow the run's seed.
//!
//! [`sim`] has tests whose hosts are closures. For scenario files, clients and checkers, implement [`Service`] for your
//! settings. [`Tokio`] then makes them a model, for `squall::main!` and `squall::testing`:
//!
//! ```
//! use std::time::Duration;
//!
//! use squall_tokio::{Node, Service, Tokio};
//!
//! #[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
//! struct Pings {
//!     period_ms: u64,
//! }
//!
//! impl Service for Pings {
//!     const NAME: &'static str = "Pings";
//!     type Message = u32;
//!     type Response = u32;
//!
//!     async fn run(self, node: Node<Pings>) -> squall_tokio::Result {
//!         node.serve(|_from, number| async move { number + 1 });
//!         loop {
//!             tokio::time::sleep(Duration::from_millis(self.period_ms)).await;
//!             let reply = tokio::time::timeout(Duration::from_secs(1), node.call(node.peers()[0], 1)).await;
//!             tracing::info!(?reply);
//!         }
//!     }
//! }
//!
//! # fn is_model<M: models::interface::Model>() {}
//! # is_model::<Tokio<Pings>>();
//! ```
//!
//! [`net`], [`fs`] and [`signal`] replace tokio's modules of the same names. The features `axum`, `hyper` and `tonic` connect those
//! crates to [`net`]. Squall's book has a tutorial, and says what follows the seed on which platform.

#[cfg(not(any(tokio_unstable, doc)))]
compile_error!(
    "squall-tokio can seed tokio only with `--cfg tokio_unstable`. Add this to .cargo/config.toml:\n\n\
     [build]\nrustflags = [\"--cfg\", \"tokio_unstable\"]\n\n\
     If the variable RUSTFLAGS is set, it replaces that list, so add the flag there too."
);

pub mod fs;
mod host;
mod kernel;
mod mailbox;
pub mod net;
mod node;
mod platform;
mod runtime;
mod service;
mod shared;
pub mod signal;
pub mod sim;
mod wire;

pub use node::{Node, Responder};
pub use service::{Result, Service, Tokio};
pub use wire::CallError;
