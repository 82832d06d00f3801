//! The command line: the list of commands and the top-level help. Each command's file declares its own arguments.
//!
//! Submodules have what the commands share: arguments, errors, shell completion, signal handling, and the guards
//! against nondeterminism and memory exhaustion.

pub(crate) mod arguments;
pub(crate) mod campaign;
pub(crate) mod complete;
#[cfg(feature = "programs")]
pub(crate) mod consent;
pub(crate) mod determinism_guard;
pub(crate) mod error;
pub(crate) mod error_document;
mod help;
pub(crate) mod memory_guard;
pub(crate) mod notes;
pub(crate) mod saved_failure;
pub(crate) mod signals;
pub(crate) mod study_options;
pub(crate) mod usage_errors;
#[cfg(feature = "programs")]
pub(crate) mod variables;

use std::slice::from_ref;

use clap::{Parser, Subcommand};
pub(crate) use help::grammar;

use crate::commands::advise::AdviseArgs;
use crate::commands::check::CheckArgs;
use crate::commands::cluster::arguments::ClusterArgs;
use crate::commands::compare::CompareArgs;
use crate::commands::diagnose::DiagnoseArgs;
use crate::commands::explain::ExplainArgs;
use crate::commands::explore::ExploreArgs;
use crate::commands::export::ExportArgs;
use crate::commands::hunt::HuntArgs;
use crate::commands::limits::capacity::CapacityArgs;
use crate::commands::limits::metastable::MetastableArgs;
use crate::commands::lint::LintArgs;
use crate::commands::list::ListArgs;
use crate::commands::merge::MergeArgs;
use crate::commands::new::NewArgs;
use crate::commands::play::PlayArgs;
use crate::commands::replay::ReplayArgs;
use crate::commands::run::RunArgs;
use crate::commands::run::grade::GradeArgs;
use crate::commands::run::report::ReportArgs;
use crate::commands::shell::completions::CompletionsArgs;
use crate::commands::shell::schema::SchemaArgs;
use crate::commands::show::ShowArgs;
use crate::commands::shrink::ShrinkArgs;
use crate::commands::sweep::SweepArgs;
use arguments::{OverrideArgs, ScenarioArgs};

/// A deterministic simulator for distributed systems.
#[derive(Debug, Parser)]
#[command(name = "squall", version, about, long_about = LONG, after_help = AFTER, max_term_width = 110)]
pub struct Cli {
    /// The subcommand to run.
    #[command(subcommand)]
    pub command: Command,
    /// The consent to start programs.
    #[cfg(feature = "programs")]
    #[command(flatten)]
    pub consent: consent::ConsentArgs,
}

const LONG: &str = "A deterministic simulator for distributed systems.\n\n\
    A scenario describes a system: model, cluster, network, clients, faults and checks. A run is a pure function of \
    the scenario and a seed. A model gives the same bytes on every machine. Programs and servers repeat with the \
    same binaries on the same machine.";

const AFTER: &str = "Start with:
  squall play
  squall run raft --fault \"crash leader at 5s for 2s\"
  squall sweep paxos --vary nodes=3,5,7 --metric write_p99,messages
  squall compare service --vary web.retries=0,2 --fault \"slow stock 3x for 10s\" --require \"p99 < 500ms\"
`squall list models`, `list faults` and `list metrics` have the words.\n\n\
    Exit codes: 0 expected result, 1 unexpected result, 2 cannot run, 3 internal error or nondeterminism.";

/// The subcommands of `squall`.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run a scenario once and print its verdict and metrics
    Run(RunArgs),
    /// Open the lessons, puzzles and sandbox in the browser, or step through a run
    Play(PlayArgs),
    /// Grade a file of students' links to a puzzle into a table
    Grade(GradeArgs),
    /// Run a scenario with many seeds in parallel; print failures and metric distributions
    Explore(ExploreArgs),
    /// Test your own program, in any language, with Maelstrom's workloads and options
    #[cfg(feature = "programs")]
    Test(Box<crate::commands::test::TestArgs>),
    /// Compare candidates on the same seeds and recommend one
    Compare(CompareArgs),
    /// Recommend an architecture for given requirements
    Advise(AdviseArgs),
    /// Plot a metric over a setting; find the best value, or where a check begins to fail
    Sweep(SweepArgs),
    /// Find the highest load that meets an objective, healthy and after each single failure
    Capacity(CapacityArgs),
    /// Find the smallest disturbance that a scenario does not recover from, at each load
    Metastable(MetastableArgs),
    /// Build a scenario from your traces, metrics, and Kubernetes and Istio manifests
    #[cfg(feature = "services")]
    Import(crate::commands::import::ImportArgs),
    /// Simulate a recorded period, and compare each route with traces or Prometheus histograms
    #[cfg(feature = "services")]
    Validate(crate::commands::import::validate::ValidateArgs),
    /// Check recorded histories: Jepsen EDN, JSON lines, Porcupine logs
    Check(CheckArgs),
    /// Merge the shards of an exploration, comparison, sweep or hunt
    Merge(MergeArgs),
    /// Run an exploration, comparison, sweep or hunt on Slurm, HyperQueue or Kubernetes
    Cluster(ClusterArgs),
    /// Replay a run event by event
    Replay(ReplayArgs),
    /// Write a run for another tool: Perfetto, OpenTelemetry, ShiViz, Mermaid, Prometheus …
    Export(ExportArgs),
    /// Hunt for rare failures under random faults, guided by the coverage of earlier runs
    Hunt(HuntArgs),
    /// Shrink a failing run to the smallest scenario that still fails the same check
    Shrink(ShrinkArgs),
    /// Find out why a run fails: its causes, when it became inevitable, and which faults it needs
    Diagnose(DiagnoseArgs),
    /// Stop a program or a server at any moment of a run, and open it in gdb
    #[cfg(feature = "programs")]
    Debug(crate::commands::replay::debug::DebugArgs),
    /// List models, faults, checks, scenarios, comparisons, metrics or the fields of a scenario
    List(ListArgs),
    /// Print a library scenario or comparison, or convert a file to YAML, JSON or RON
    Show(ShowArgs),
    /// Print the JSON Schema with which editors complete and check YAML and JSON files
    Schema(SchemaArgs),
    /// Explain a term, model, fault, check, metric or field
    Explain(ExplainArgs),
    /// Copy a library scenario to a new file, or create a crate for your own protocol
    New(NewArgs),
    /// Check scenario files for errors, without running them
    Lint(LintArgs),
    /// Regenerate the charts and the HTML report in a directory written by `run --out`
    Report(ReportArgs),
    /// Print a shell completion script
    Completions(CompletionsArgs),
    /// Print the manual page
    Man,
}

impl Command {
    /// Returns whether the command makes many runs.
    pub(crate) fn is_campaign(&self) -> bool {
        match self {
            Command::Explore(_)
            | Command::Compare(_)
            | Command::Advise(_)
            | Command::Sweep(_)
            | Command::Capacity(_)
            | Command::Metastable(_)
            | Command::Cluster(_)
            | Command::Hunt(_)
            | Command::Shrink(_)
            | Command::Diagnose(_) => true,
            #[cfg(feature = "programs")]
            Command::Test(_) => true,
            #[cfg(feature = "services")]
            Command::Validate(_) => true,
            _ => false,
        }
    }

    /// Returns the scenarios that the command loads, and the options that change them.
    pub(crate) fn scenarios(&mut self) -> Option<(&[String], &mut OverrideArgs)> {
        let ScenarioArgs { scenario, overrides } = match self {
            Command::Run(RunArgs { scenario, .. })
            | Command::Play(PlayArgs { scenario, .. })
            | Command::Explore(ExploreArgs { scenario, .. })
            | Command::Sweep(SweepArgs { scenario, .. })
            | Command::Hunt(HuntArgs { scenario, .. })
            | Command::Shrink(ShrinkArgs { scenario, .. })
            | Command::Diagnose(DiagnoseArgs { scenario, .. })
            | Command::Capacity(CapacityArgs { scenario, .. })
            | Command::Metastable(MetastableArgs { scenario, .. }) => scenario,
            Command::Compare(CompareArgs { scenarios, overrides, .. })
            | Command::Lint(LintArgs { files: scenarios, overrides, .. }) => {
                return Some((scenarios, overrides));
            }
            Command::Replay(ReplayArgs { scenario, overrides, .. })
            | Command::Export(ExportArgs { scenario, overrides, .. }) => {
                return Some((from_ref(scenario), overrides));
            }
            #[cfg(feature = "services")]
            Command::Validate(args) => &mut args.scenario,
            #[cfg(feature = "programs")]
            Command::Debug(args) => &mut args.scenario,
            _ => return None,
        };
        Some((from_ref(scenario), overrides))
    }

    /// Turns `@FILE`, `--fault`, the measurements of single runs and the limits into overrides.
    pub fn complete_overrides(&mut self) -> Result<(), error::CliError> {
        if let Command::Run(RunArgs { scenario, measure, .. })
        | Command::Explore(ExploreArgs { scenario, measure, .. }) = self
        {
            measure.move_to(&mut scenario.overrides);
        }
        Ok(self.scenarios().map_or(Ok(()), |(scenarios, overrides)| overrides.complete(scenarios))?)
    }
}
