//! A common interface to the job schedulers (Slurm, HyperQueue, Kubernetes): write a job file, then submit, poll and
//! cancel the job.

use std::collections::BTreeMap;
use std::path::Path;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use super::arguments::ClusterArgs;
use super::job::Job;
use super::kubernetes::{self, Target};
use super::{hyperqueue, slurm};
use crate::trouble::{Trouble, cannot};

/// File name of the script that runs one shard.
pub const SHARD: &str = "shard.sh";

/// Supported job schedulers, in order of preference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Engine {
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

impl Engine {
    /// Returns the scheduler that `--on` or a scheduler-specific option selects, if any. Options of different
    /// schedulers are an error.
    pub fn named(args: &ClusterArgs) -> Result<Option<Engine>, Trouble> {
        let mut named = args.on;
        for (option, is_given, engine) in [
            ("--partition", args.slurm.partition.is_some(), Engine::Slurm),
            ("--account", args.slurm.account.is_some(), Engine::Slurm),
            ("--time", args.slurm.time.is_some(), Engine::Slurm),
            ("--context", args.kubernetes.context.is_some(), Engine::Kubernetes),
            ("--namespace", args.kubernetes.namespace.is_some(), Engine::Kubernetes),
        ] {
            if is_given && *named.get_or_insert(engine) != engine {
                let name = format!("{engine:?}").to_lowercase();
                return Err(cannot(format!("{option} requires --on {name}")));
            }
        }
        Ok(named)
    }

    /// Returns the first scheduler that is installed on this machine.
    pub fn installed() -> Option<Engine> {
        Engine::value_variants().iter().copied().find(|engine| engine.is_installed())
    }

    /// Returns the name of the program that submits jobs.
    pub fn program(self) -> &'static str {
        match self {
            Engine::Slurm => "sbatch",
            Engine::Hyperqueue => "hq",
            Engine::Kubernetes => "kubectl",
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
            Engine::Slurm => slurm::FILE,
            Engine::Hyperqueue => hyperqueue::FILE,
            Engine::Kubernetes => kubernetes::FILE,
        }
    }

    /// Returns the contents of the scheduler's job file.
    pub fn text(self, job: &Job<'_>) -> String {
        match self {
            Engine::Slurm => slurm::text(job),
            Engine::Hyperqueue => hyperqueue::text(job),
            Engine::Kubernetes => kubernetes::text(job),
        }
    }

    /// Returns the shell command that submits the job file manually from its directory.
    pub fn by_hand(self, args: &ClusterArgs) -> String {
        match self {
            Engine::Slurm => slurm::SUBMIT.join(" "),
            Engine::Hyperqueue => hyperqueue::SUBMIT.join(" "),
            Engine::Kubernetes => Target::named(&args.kubernetes).by_hand(),
        }
    }

    /// Submits a job whose files are already written. Returns the queue and the job ID.
    pub fn submit(self, job: &Job<'_>) -> Result<(Queue, String), Trouble> {
        let (queue, id) = match self {
            Engine::Slurm => (Queue::Slurm, slurm::submit(&job.dir)?),
            Engine::Hyperqueue => (Queue::Hyperqueue, hyperqueue::submit(&job.dir)?),
            Engine::Kubernetes => {
                let target = kubernetes::confirmed(job)?;
                let id = target.submit(&job.dir)?;
                (Queue::Kubernetes(target), id)
            }
        };
        if id.is_empty() {
            return Err(cannot(format!("`{}` printed no job id", self.by_hand(job.args))));
        }
        Ok((queue, id))
    }
}

impl Queue {
    /// Returns true if this queue matches the scheduler and options that `job` requests.
    pub fn serves(&self, job: &Job<'_>) -> bool {
        match self {
            Queue::Slurm => job.engine == Engine::Slurm,
            Queue::Hyperqueue => job.engine == Engine::Hyperqueue,
            Queue::Kubernetes(target) => {
                job.engine == Engine::Kubernetes && target.matches(&job.args.kubernetes)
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
    pub fn is_active(&self, id: &str) -> Result<bool, Trouble> {
        match self {
            Queue::Slurm => slurm::is_active(id),
            Queue::Hyperqueue => hyperqueue::is_active(id),
            Queue::Kubernetes(target) => target.is_active(id),
        }
    }

    /// Returns the shards that cannot start yet. Always empty for HyperQueue, which reports no reasons.
    pub fn pending(&self, id: &str) -> Result<Pending, Trouble> {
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
    pub fn cancel(&self, id: &str) -> Result<(), Trouble> {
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
