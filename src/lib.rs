//! Squall is a deterministic simulator for distributed systems.
//!
//! ```
//! use squall::sim::Sim;
//!
//! let run = Sim::open("raft/minority-partition").set("loss=1%").run(7)?;
//! println!("{}, availability {:?}, caveats {:?}", run.verdict(), run.metric("availability"), run.caveats());
//! # Ok::<(), squall::sim::Error>(())
//! ```
//!
//! | to | start with |
//! |---|---|
//! | run, explore, compare or sweep a scenario, or find its capacity | [`sim::Sim`] |
//! | test your own state machine, with closures as invariants | [`sim::Nodes`] |
//! | plug in your own policy for retries, admission, balancing or scaling | [`policy`] |
//!
//! # Your own model
//!
//! Implement [`Model`](models::Model) for your protocol to get every feature that the built-in models have. [`main!`]
//! provides the whole command line; [`testing`] runs scenarios in `cargo test`:
//!
//! ```no_run
//! use squall::prelude::*;
//! # use serde::{Deserialize, Serialize};
//!
//! /// Nodes that count the requests of their clients.
//! #[derive(Clone, Debug, Serialize, Deserialize, Describe)]
//! #[serde(deny_unknown_fields)]
//! pub struct Counter {
//!     /// First number.
//!     pub start: i64,
//! }
//!
//! pub struct CounterNode(i64);
//!
//! impl Node for CounterNode {
//!     type Config = i64;
//!     type Message = ();
//!     type Timer = ();
//!     fn boot(start: &i64, _: &mut Context<'_, (), ()>) -> CounterNode { CounterNode(*start) }
//!     fn on_message(&mut self, _: Peer, (): (), _: &mut Context<'_, (), ()>) {}
//!     fn on_timer(&mut self, (): (), _: &mut Context<'_, (), ()>) {}
//!     fn on_request(&mut self, request: Request, ctx: &mut Context<'_, (), ()>) {
//!         self.0 += 1;
//!         ctx.reply(request.id, Reply::value(Value::Int(self.0)));
//!     }
//! }
//!
//! impl Model for Counter {
//!     type Node = CounterNode;
//!     type Invariants = ();
//!     const NAME: &'static str = "Counter";
//!     const SUMMARY: &'static str = "nodes that count";
//!     fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<i64>> { cluster.alike(self.start) }
//! }
//!
//! squall::main!(Counter);
//! ```
//!
//! A scenario file then says `model: Counter(start: 0)`, and `cargo run -- explore my.ron` runs it with many seeds.
//!
//! # Features
//!
//! All features are on by default. [`sim`], [`policy`], [`testing`] and [`prelude`] need none of them.
//!
//! | feature | adds |
//! |---|---|
//! | `cli` | the command line: [`main!`] and [`command_line`], and the studies of [`sim`] |
//! | `reports` | charts, HTML reports and the player, for the command line |
//! | `consensus`, `stores`, `epidemic`, `messaging`, `coordination`, `services` | one family of built-in [`models`] each |
//! | `programs` | `squall test` and the supervisor, which run programs in other languages |

#![warn(missing_docs)]

/// Prints a line to standard error with control characters made visible. Unlike `eprintln!`, ignores write errors
/// instead of panicking.
macro_rules! say {
    ($($words:tt)*) => {{
        use std::io::Write as _;
        let _ = writeln!(std::io::stderr(), "{}", scenarios::format::escape::visible(&format!($($words)*)));
    }};
}

pub mod checks;
#[cfg(feature = "cli")]
mod cli;
#[cfg(feature = "cli")]
mod commands;
#[cfg(feature = "cli")]
mod conversion;
mod findings;
mod input;
pub mod models;
#[cfg(feature = "cli")]
mod out_dir;
pub mod policy;
pub mod prelude;
mod scenario;
#[cfg(feature = "cli")]
mod shards;
pub mod sim;
pub mod sim_core;
#[cfg(feature = "cli")]
mod terminal;
pub mod testing;

pub use scenarios::format::schema::registry::{Extension, register};

#[cfg(feature = "cli")]
pub use crate::commands::command_line;
pub use crate::scenario::Scenario;

/// Defines a `main` function that runs Squall's command line with the given models, checks and metrics in addition to
/// the built-in ones: `squall::main!(MyModel, MyCheck);`.
#[cfg(feature = "cli")]
#[macro_export]
macro_rules! main {
    ($($part:ty),* $(,)?) => {
        fn main() -> ::std::process::ExitCode {
            $crate::add!($($part),*);
            $crate::command_line()
        }
    };
}

/// Registers models, checks, metrics and policies, so that scenario files can use them: `squall::add!(MyCheck, MyMetrics)`.
#[macro_export]
macro_rules! add {
    ($($part:ty),* $(,)?) => {{
        $($crate::register::<$part, _>();)*
    }};
}
