//! `squall debug`: stops a process of a run, and hands it to gdb or to a command.

#[cfg(unix)]
mod gdb;
mod moment;

use std::path::PathBuf;
use std::process::{Child, Command, ExitCode};
use std::sync::mpsc;

use clap::{Args, ValueHint};
use programs::inspection::{self, Plan};
use scenarios::format::capsule::Capsule;
use scenarios::format::escape::visible;
use scenarios::runner::Outcome;
use scenarios::runner::replay::{self, command};
use sim_core::{SimDuration, Time};
use supervisor::{Connection, Stopped};

use crate::cli::arguments::ScenarioArgs;
use crate::cli::error::{CliError, cli_error};
use crate::commands::replay::load_run;
use moment::{Moment, Survey};

/// Options of `debug`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DebugArgs {
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Seed [default: the capsule's or the scenario's, else 1]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Node to stop [default: the one that fails, else the first]
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// Stop before the node's first step from this time on, as in 2.5s [default: the step that goes wrong]
    #[arg(long, value_name = "TIME")]
    at: Option<SimDuration>,
    #[command(flatten)]
    tool: Tool,
}

/// What to do with the stopped process.
#[derive(Clone, Debug, Args)]
struct Tool {
    /// Run this shell command instead of gdb. $PID is the id of the process
    #[arg(long, value_name = "COMMAND", conflicts_with_all = ["listen", "gdb", "gdb_args"])]
    exec: Option<String>,
    /// Start no gdb, but wait for one to connect to the socket at PATH
    #[arg(long, value_name = "PATH", value_hint = ValueHint::FilePath, conflicts_with_all = ["gdb", "gdb_args"])]
    listen: Option<PathBuf>,
    /// The command that starts gdb, such as rust-gdb
    #[arg(long, value_name = "FILE", default_value = "gdb", value_hint = ValueHint::CommandName)]
    gdb: String,
    /// Arguments for gdb
    #[arg(last = true, value_name = "GDB_ARGS")]
    gdb_args: Vec<String>,
}

const EXAMPLES: &str = "Examples:
  squall debug bug.capsule --bin ./node
  squall debug bug.capsule --bin ./node --node n1 --at 2.5s -- -batch -ex backtrace
  squall debug bug.capsule --bin ./node.py --exec 'py-spy dump --nonblocking --pid $PID'";

/// Runs `squall debug`.
pub fn debug(args: &DebugArgs) -> Result<ExitCode, CliError> {
    let mut capsule = load_run(&args.scenario.scenario, &args.scenario.overrides.set)?;
    if let Some(seed) = args.seed.filter(|seed| *seed != capsule.seed) {
        capsule = Capsule { seed, fingerprint: None, ..capsule };
    }
    let Some(model) = capsule.loaded.scenario.model.external() else {
        let replay = command("replay", &args.scenario.scenario, &args.scenario.overrides.set, capsule.seed);
        return Err(cli_error(format!(
            "`debug` requires a program or servers; for a model's state, use: {replay} --at TIME"
        )));
    };
    if let Some(reason) = model.unrepeatable() {
        return Err(cli_error(format!(
            "`debug` cannot stop a program that runs on the wall clock: {reason}"
        )));
    }
    let at = args.at.map(|at| Time::ZERO + at);
    say!("squall: {} with seed {}", capsule.loaded.name, capsule.seed);
    crate::cli::determinism_guard::warn_of_binaries(&capsule.loaded);

    let survey = Survey::of(&capsule.loaded, capsule.seed);
    let expected = survey.outcome.record.fingerprint;
    if capsule.fingerprint.is_some_and(|stored| stored != expected) {
        say!("squall: this run differs from the stored one");
    }
    for check in survey.outcome.checks.iter().filter(|check| check.verdict.is_fail()) {
        say!("squall: {}: {}", check.name, visible(&check.detail));
    }
    let moment = survey.moment(args.node.as_deref(), at).map_err(cli_error)?;
    let found = visit(&capsule, moment, args.tool.clone())?.record.fingerprint;
    if found != expected {
        say!(
            "squall: the run has changed: its fingerprint was {expected}, and is {found}; \
             either the process was changed, or the program is not deterministic"
        );
        return Ok(ExitCode::from(3));
    }
    say!("squall: the run has ended unchanged, with the fingerprint {found}");
    Ok(ExitCode::SUCCESS)
}

/// Makes the run, and uses `tool` at `moment`.
fn visit(capsule: &Capsule, moment: Moment, tool: Tool) -> Result<Outcome, CliError> {
    let Moment { after, image, node, at } = moment;
    let (sender, results) = mpsc::channel();
    let visitor = Box::new(move |stopped: &Stopped| {
        say!("squall: {node} stands still at {:.6} s, and the cluster waits", at.as_secs_f64());
        let (connection, result) = match tool.start(stopped) {
            Ok((connection, child)) => (connection, Ok(child)),
            Err(reason) => (None, Err(reason)),
        };
        sender.send(result).expect("the receiver outlives the run");
        connection
    });
    let run = || replay::follow(&capsule.loaded, capsule.seed, &mut |_| ());
    let outcome = inspection::with_plan(Plan::Stop { after, image, visitor }, run);
    let missed = |_| Err("the process is not there at that moment; choose another with --at TIME".into());
    if let Some(mut gdb) = results.try_recv().unwrap_or_else(missed).map_err(cli_error)? {
        gdb.wait().map_err(|error| cli_error(format!("gdb: {error}")))?;
    }
    Ok(outcome)
}

impl Tool {
    /// Returns the connection to gdb, and gdb itself if Squall has started it.
    fn start(&self, stopped: &Stopped) -> Result<(Option<Connection>, Option<Child>), String> {
        match (&self.exec, &self.listen) {
            (Some(line), _) => execute(line, stopped).map(|()| (None, None)),
            #[cfg(unix)]
            (None, Some(path)) => Ok((Some(gdb::await_at(path, stopped)?), None)),
            #[cfg(unix)]
            (None, None) => gdb::start(&self.gdb, &self.gdb_args, stopped)
                .map(|(connection, gdb)| (Some(connection), Some(gdb))),
            #[cfg(not(unix))]
            _ => unreachable!("only Linux can stop a program"),
        }
    }
}

fn execute(line: &str, stopped: &Stopped) -> Result<(), String> {
    match Command::new("/bin/sh").args(["-c", line]).env("PID", stopped.pid.to_string()).status() {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => {
            let attaches = line.contains("py-spy") && !line.contains("--nonblocking");
            let advice = if attaches {
                "; no tool can attach to the process, so py-spy needs --nonblocking"
            } else {
                ""
            };
            Err(format!("the command of --exec failed ({status}){advice}"))
        }
        Err(error) => Err(format!("--exec: {error}")),
    }
}
