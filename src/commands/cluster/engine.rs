//! A common interface to the job schedulers (Slurm, HyperQueue, Kubernetes): write a job file, then submit, poll and
//! cancel the job.

use std::collections::BTreeMap;
use std::path::Path;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use super::arguments::ClusterArgs;
use super::job::Job;
use super::kubernetes::Target;
use super::{hyperqueue, kubernetes, slurm};
use crate::cli::error::{CliError, cli_error};

/// File name of the script that runs one shard.
pub const SHARD_SCRIPT: &str = "shard.sh";

/// Supported job schedulers, in order of preference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Scheduler {
    /// Slurm, as a job array
    Slurm,
    /// HyperQueue
    Hyperqueue,
    /// Kubernetes, as an indexed job
    Kubernetes,
}

/// The scheduler instance to which a job was submitted.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Queue {
    /// The Slurm cluster of this machine.
    Slurm,
    /// The user's HyperQueue server.
    Hyperqueue,
    /// A namespace of a Kubernetes cluster.
    Kubernetes(Target),
}

/// A job's pending shards, grouped by the reason that the scheduler reports.
pub type Pending = BTreeMap<String, Waiting>;

/// Shards that are pending for the same reason.
#[derive(Default)]
pub struct Waiting {
    pub count: u64,
    /// The scheduler's message for one of these shards; may be empty.
    pub detail: String,
}

impl Scheduler {
    /// Returns the scheduler that `--on` or a scheduler-specific option selects, if any. Options of different
    /// schedulers are an error.
    pub fn named(args: &ClusterArgs) -> Result<Option<Scheduler>, CliError> {
        let mut named = args.on;
        for (option, is_given, engine) in [
            ("--partition", args.slurm.partition.is_some(), Scheduler::Slurm),
            ("--account", args.slurm.account.is_some(), Scheduler::Slurm),
            ("--time", args.slurm.time.is_some(), Scheduler::Slurm),
            ("--context", args.kubernetes.context.is_some(), Scheduler::Kubernetes),
            ("--namespace", args.kubernetes.namespace.is_some(), Scheduler::Kubernetes),
        ] {
            if is_given && *named.get_or_insert(engine) != engine {
                let name = format!("{engine:?}").to_lowercase();
                return Err(cli_error(format!("{option} requires --on {name}")));
            }
        }
        Ok(named)
    }

    /// Returns the first scheduler that is installed on this machine.
    pub fn installed() -> Option<Scheduler> {
        Scheduler::value_variants().iter().copied().find(|engine| engine.is_installed())
    }

    /// Returns the name of the program that submits jobs.
    pub fn program(self) -> &'static str {
        match self {
            Scheduler::Slurm => "sbatch",
            Scheduler::Hyperqueue => "hq",
            Scheduler::Kubernetes => "kubectl",
        }
    }

    /// Returns true if the scheduler's submit program is on `PATH`.
    pub fn is_installed(self) -> bool {
        let paths = std::env::var_os("PATH").unwrap_or_default();
        std::env::split_paths(&paths).any(|dir| dir.join(self.program()).is_file())
    }

    /// Returns the name of the scheduler's job file.
    pub fn file(self) -> &'static str {
        match self {
            Scheduler::Slurm => slurm::FILE,
            Scheduler::Hyperqueue => hyperqueue::FILE,
            Scheduler::Kubernetes => kubernetes::FILE,
        }
    }

    /// Returns the contents of the scheduler's job file.
    pub fn text(self, job: &Job<'_>) -> String {
        match self {
            Scheduler::Slurm => slurm::text(job),
            Scheduler::Hyperqueue => hyperqueue::text(job),
            Scheduler::Kubernetes => kubernetes::text(job),
        }
    }

    /// Returns the shell command that submits the job file manually from its directory.
    pub fn submit_command(self, args: &ClusterArgs) -> String {
        match self {
            Scheduler::Slurm => slurm::SUBMIT.join(" "),
            Scheduler::Hyperqueue => hyperqueue::SUBMIT.join(" "),
            Scheduler::Kubernetes => Target::named(&args.kubernetes).submit_command(),
        }
    }

    /// Submits a job whose files are already written. Returns the queue and the job ID.
    pub fn submit(self, job: &Job<'_>) -> Result<(Queue, String), CliError> {
        let (queue, id) = match self {
            Scheduler::Slurm => (Queue::Slurm, slurm::submit(&job.dir)?),
            Scheduler::Hyperqueue => (Queue::Hyperqueue, hyperqueue::submit(&job.dir)?),
            Scheduler::Kubernetes => {
                let target = kubernetes::confirm_target(job)?;
                let id = target.submit(&job.dir)?;
                (Queue::Kubernetes(target), id)
            }
        };
        if id.is_empty() {
            return Err(cli_error(format!("`{}` printed no job id", self.submit_command(job.args))));
        }
        Ok((queue, id))
    }
}

impl Queue {
    /// Returns true if this queue matches the scheduler and options that `job` requests.
    pub fn matches(&self, job: &Job<'_>) -> bool {
        match self {
            Queue::Slurm => job.engine == Scheduler::Slurm,
            Queue::Hyperqueue => job.engine == Scheduler::Hyperqueue,
            Queue::Kubernetes(target) => {
                job.engine == Scheduler::Kubernetes && target.matches(&job.args.kubernetes)
            }
        }
    }

    /// Formats a job's name for messages, such as `Slurm job 42`.
    pub fn describe(&self, id: &str) -> String {
        match self {
            Queue::Slurm => format!("Slurm job {id}"),
            Queue::Hyperqueue => format!("HyperQueue job {id}"),
            Queue::Kubernetes(target) => format!("Kubernetes job {id} ({target})"),
        }
    }

    /// Returns true if the job is pending or running. Fails if the scheduler does not respond.
    pub fn is_active(&self, id: &str) -> Result<bool, CliError> {
        match self {
            Queue::Slurm => slurm::is_active(id),
            Queue::Hyperqueue => hyperqueue::is_active(id),
            Queue::Kubernetes(target) => target.is_active(id),
        }
    }

    /// Returns the shards that cannot start yet. Always empty for HyperQueue, which reports no reasons.
    pub fn pending(&self, id: &str) -> Result<Pending, CliError> {
        match self {
            Queue::Slurm => slurm::pending(id),
            Queue::Hyperqueue => Ok(Pending::new()),
            Queue::Kubernetes(target) => target.pending(id),
        }
    }

    /// Returns the scheduler's term for the unit that runs a shard: "pod" or "task".
    pub fn unit(&self) -> &'static str {
        if matches!(self, Queue::Kubernetes(_)) { "pod" } else { "task" }
    }

    /// Cancels the job's remaining shards.
    pub fn cancel(&self, id: &str) -> Result<(), CliError> {
        match self {
            Queue::Slurm => slurm::cancel(id),
            Queue::Hyperqueue => hyperqueue::cancel(id),
            Queue::Kubernetes(target) => target.cancel(id),
        }
    }

    /// Returns a sentence that tells the user where to find an unfinished shard's log.
    pub fn log_hint(&self, id: &str, dir: &Path, shard: u64) -> String {
        match self {
            Queue::Kubernetes(target) => target.log_hint(id),
            _ => format!("See {}", dir.join("logs").join(format!("{shard}.txt")).display()),
        }
    }
}
