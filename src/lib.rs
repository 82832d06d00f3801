//! Squall: a deterministic simulator for distributed systems, as a command line and for protocols of other crates.
//!
//! A crate with a protocol of its own implements [`Model`](models::model::Model) and gets everything that Squall does
//! with built-in models. [`main!`] is the whole command line; [`testing`] runs scenarios in `cargo test`:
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
//! The command line has one file for each command, with its arguments. `cli` lists the commands.
//! Results go to standard output; progress and wall-clock figures to standard error. Exit codes: 0 expected result,
//! 1 unexpected result, 2 cannot run, 3 internal error or nondeterminism.

/// Prints a line to standard error with control characters made visible. Unlike `eprintln!`, ignores write errors
/// instead of panicking.
macro_rules! say {
    ($($words:tt)*) => {{
        use std::io::Write as _;
        let _ = writeln!(std::io::stderr(), "{}", scenarios::plain::visible(&format!($($words)*)));
    }};
}

mod advise;
mod arguments;
mod atomic_write;
mod budgets;
mod campaign;
mod check;
mod cli;
mod cluster;
mod colour;
mod compare;
mod complete;
mod completions;
mod diagnose;
mod estimate;
mod explain;
mod explain_path;
mod explore;
mod export;
mod finds;
mod hunt;
mod hunt_report;
mod junit;
mod list;
mod man;
mod merge;
mod metastable;
mod meter;
mod new;
mod new_crate;
mod output;
mod own;
mod pace;
mod phases;
mod phrases;
mod pictures;
mod play;
pub mod prelude;
mod progress;
mod repeatable;
mod replay;
mod report;
mod room;
mod run;
mod sequence;
mod service_csv;
mod services;
mod show;
mod shrink;
mod stop;
mod studies;
mod summary;
mod summary_faults;
mod summary_metrics;
mod sweep;
mod table;
pub mod testing;
mod trouble;
mod unwritten;
mod usage;

use std::process::ExitCode;

use clap::CommandFactory;
use scenarios::parallel::with_jobs;
use scenarios::program;

use crate::cli::{Cli, Command};
use crate::trouble::Trouble;

pub use scenarios::{checks, models, registry, schema, sim_core};

/// Defines a `main` function that runs Squall's command line with the given models, checks and metrics in addition to
/// the built-in ones: `squall::main!(MyModel, MyCheck);`.
#[macro_export]
macro_rules! main {
    ($($part:ty),* $(,)?) => {
        fn main() -> ::std::process::ExitCode {
            $crate::add!($($part),*);
            $crate::command_line()
        }
    };
}

/// Registers models, checks and metrics, so that scenario files can use them: `squall::add!(MyCheck, MyMetrics)`.
#[macro_export]
macro_rules! add {
    ($($part:ty),* $(,)?) => {{
        $($crate::registry::register::<$part, _>();)*
    }};
}

/// Parses this process's arguments and runs the command. Add custom models to the [`registry`] first.
#[must_use]
pub fn command_line() -> ExitCode {
    // If a shell is requesting completions, this prints them and exits.
    clap_complete::CompleteEnv::with_factory(Cli::command).complete();
    let cli = usage::parse();
    let mut command = cli.command;
    command.set_limits();
    let result = std::panic::catch_unwind(|| dispatch(command));
    let lacks_files = unwritten::report();
    match result {
        Ok(Ok(_)) if lacks_files => ExitCode::from(2),
        Ok(Ok(code)) => code,
        Ok(Err(trouble)) => trouble.report(),
        // The panic hook has already printed the message and location.
        Err(_) => {
            match trouble::fault() {
                ours if program() == "squall" => {
                    say!("squall: this is {ours}; please report it with the command you ran")
                }
                either => say!("squall: the run panicked, which is {either}; the message above says where"),
            }
            ExitCode::from(3)
        }
    }
}

fn dispatch(command: Command) -> Result<ExitCode, Trouble> {
    match command {
        Command::Run(args) => run::run(&args),
        Command::Play(args) => play::play(&args),
        Command::Explore(args) => explore::explore(&args),
        Command::Compare(args) => compare::compare(&args),
        Command::Advise(args) => advise::advise(&args),
        Command::Sweep(args) => sweep::sweep(&args),
        Command::Metastable(args) => metastable::metastable(&args),
        Command::Check(args) => check::run(&args),
        Command::Merge(args) => merge::merge(&args),
        Command::Replay(args) => replay::replay(&args),
        Command::Export(args) => export::export(&args),
        Command::Hunt(args) => with_jobs(args.jobs, || hunt::run(&args)),
        Command::Cluster(args) => cluster::cluster(&args),
        Command::Shrink(args) => with_jobs(args.jobs, || shrink::run(&args)),
        Command::Diagnose(args) => with_jobs(args.jobs, || diagnose::run(&args)),
        Command::List(args) => list::list(&args),
        Command::Show(args) => show::show(&args),
        Command::Explain(args) => explain::explain(&args),
        Command::New(args) => new::new(&args),
        Command::Report(args) => report::report(&args),
        Command::Completions(args) => completions::completions(&args),
        Command::Man => man::man(),
    }
}
