//! Command-line arguments of `squall cluster`.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueHint};

use super::engine::Scheduler;
use super::kubernetes::KubernetesArgs;
use super::slurm::SlurmArgs;

/// Options of `cluster`.
#[derive(Debug, Args)]
pub struct ClusterArgs {
    /// Job scheduler that runs the shards: slurm, hyperqueue or kubernetes [default: the first one installed; asks before
    /// using Kubernetes]
    #[arg(long, value_name = "ENGINE", value_enum, hide_possible_values = true)]
    pub on: Option<Scheduler>,
    /// Directory for the job's files, its shards and the result, on a file system that all workers share
    #[arg(long = "out", value_name = "DIR", default_value = "squall-cluster", value_hint = ValueHint::DirPath)]
    pub dir: PathBuf,
    /// Number of shards; every command except hunt uses at least 2
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    pub shards: u64,
    /// Number of CPUs per shard
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=1024))]
    pub cpus: u32,
    /// Write the job's files and submit nothing
    #[arg(long)]
    pub write: bool,
    /// Cancel the rest of an exploration once N distinct failures are known
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub stop_after: Option<u64>,
    /// Options for Slurm.
    #[command(flatten)]
    pub slurm: SlurmArgs,
    /// Options for Kubernetes.
    #[command(flatten)]
    pub kubernetes: KubernetesArgs,
    /// The command to run on the cluster.
    #[command(subcommand)]
    pub what: ClusterCommand,
}

/// The subcommands of `squall cluster`.
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Explore a scenario in shards; takes the arguments of `squall explore`
    Explore(RawArgs),
    /// Compare candidates in shards; takes the arguments of `squall compare`
    Compare(RawArgs),
    /// Sweep a parameter space in shards; takes the arguments of `squall sweep`
    Sweep(RawArgs),
    /// Hunt in shards; takes the arguments of `squall hunt`
    Hunt(RawArgs),
    /// Write an HTML report on finished jobs: runs per day, and failures by cause with the seed that fails fastest
    Report(ReportArgs),
}

/// Arguments passed through unparsed to another squall command.
#[derive(Debug, Args)]
#[command(disable_help_flag = true)]
pub struct RawArgs {
    /// Arguments of the command
    #[arg(value_name = "ARGUMENTS", trailing_var_arg = true, allow_hyphen_values = true, required = true)]
    pub words: Vec<String>,
}

/// Options of `cluster report`.
#[derive(Debug, Args)]
pub struct ReportArgs {
    /// Job directories, as given to `squall cluster --out`, or their parent directories
    #[arg(value_name = "DIR", required = true, value_hint = ValueHint::DirPath)]
    pub dirs: Vec<PathBuf>,
    /// Write the report to DIR
    #[arg(long, value_name = "DIR", required = true, value_hint = ValueHint::DirPath)]
    pub out: PathBuf,
}
