//! The engines that run a job on many machines, behind one interface: a job file, and commands to submit, watch and cancel.

use std::collections::BTreeMap;
use std::path::Path;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use super::arguments::ClusterArgs;
use super::job::Job;
use super::kubernetes::{self, Target};
use super::{hyperqueue, slurm};
use crate::trouble::{Trouble, cannot};

/// The script that runs a shard.
pub const SHARD: &str = "shard.sh";

/// A system that runs jobs on many machines, in order of preference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Engine {
    /// Slurm, by a job array
    Slurm,
    /// HyperQueue
    Hyperqueue,
    /// Kubernetes, by an indexed job
    Kubernetes,
}

/// Where a job was submitted.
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

/// The shards of a job that cannot start yet, by the engine's name for the reason.
pub type Pending = BTreeMap<String, Waiting>;

/// Shards that wait for the same reason.
#[derive(Default)]
pub struct Waiting {
    /// Their number.
    pub count: u64,
    /// The engine's explanation for one of them; may be empty.
    pub detail: String,
}

impl Engine {
    /// The engine that the options name, if any. An option of another engine is an error.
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

    /// The first one that is installed here.
    pub fn installed() -> Option<Engine> {
        Engine::value_variants().iter().copied().find(|engine| engine.is_installed())
    }

    /// The program that submits jobs to it.
    pub fn program(self) -> &'static str {
        match self {
            Engine::Slurm => "sbatch",
            Engine::Hyperqueue => "hq",
            Engine::Kubernetes => "kubectl",
        }
    }

    /// Whether that program is on the path.
    pub fn is_installed(self) -> bool {
        let paths = std::env::var_os("PATH").unwrap_or_default();
        std::env::split_paths(&paths).any(|dir| dir.join(self.program()).is_file())
    }

    /// The name of its job file.
    pub fn file(self) -> &'static str {
        match self {
            Engine::Slurm => slurm::FILE,
            Engine::Hyperqueue => hyperqueue::FILE,
            Engine::Kubernetes => kubernetes::FILE,
        }
    }

    /// The content of its job file.
    pub fn text(self, job: &Job<'_>) -> String {
        match self {
            Engine::Slurm => slurm::text(job),
            Engine::Hyperqueue => hyperqueue::text(job),
            Engine::Kubernetes => kubernetes::text(job),
        }
    }

    /// The command that submits the job file, to type in its directory.
    pub fn by_hand(self, args: &ClusterArgs) -> String {
        match self {
            Engine::Slurm => slurm::SUBMIT.join(" "),
            Engine::Hyperqueue => hyperqueue::SUBMIT.join(" "),
            Engine::Kubernetes => Target::named(&args.kubernetes).by_hand(),
        }
    }

    /// Submits a job whose files are written. Returns its queue and its id there.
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
    /// Whether a job in this queue is one that the engine and the options ask for.
    pub fn serves(&self, job: &Job<'_>) -> bool {
        match self {
            Queue::Slurm => job.engine == Engine::Slurm,
            Queue::Hyperqueue => job.engine == Engine::Hyperqueue,
            Queue::Kubernetes(target) => {
                job.engine == Engine::Kubernetes && target.matches(&job.args.kubernetes)
            }
        }
    }

    /// A job's name in messages.
    pub fn describe(&self, id: &str) -> String {
        match self {
            Queue::Slurm => format!("Slurm job {id}"),
            Queue::Hyperqueue => format!("HyperQueue job {id}"),
            Queue::Kubernetes(target) => format!("Kubernetes job {id} ({target})"),
        }
    }

    /// Whether a job waits or runs. An error means that the engine does not answer.
    pub fn is_active(&self, id: &str) -> Result<bool, Trouble> {
        match self {
            Queue::Slurm => slurm::is_active(id),
            Queue::Hyperqueue => hyperqueue::is_active(id),
            Queue::Kubernetes(target) => target.is_active(id),
        }
    }

    /// The shards that cannot start yet. HyperQueue gives no reasons.
    pub fn pending(&self, id: &str) -> Result<Pending, Trouble> {
        match self {
            Queue::Slurm => slurm::pending(id),
            Queue::Hyperqueue => Ok(Pending::new()),
            Queue::Kubernetes(target) => target.pending(id),
        }
    }

    /// The engine's word for the unit that runs a shard.
    pub fn unit(&self) -> &'static str {
        if matches!(self, Queue::Kubernetes(_)) { "pod" } else { "task" }
    }

    /// Cancels the rest of a job.
    pub fn cancel(&self, id: &str) -> Result<(), Trouble> {
        match self {
            Queue::Slurm => slurm::cancel(id),
            Queue::Hyperqueue => hyperqueue::cancel(id),
            Queue::Kubernetes(target) => target.cancel(id),
        }
    }

    /// Where to find out why a shard did not end, as a sentence.
    pub fn log_hint(&self, id: &str, dir: &Path, shard: u64) -> String {
        match self {
            Queue::Kubernetes(target) => target.log_hint(id),
            _ => format!("See {}", dir.join("logs").join(format!("{shard}.txt")).display()),
        }
    }
}
