//! The engines: the file that each takes, and how a job is submitted, watched and cancelled.
//!
//! HyperQueue: <https://it4innovations.github.io/hyperqueue/stable/jobs/jobfile/>. Slurm: <https://slurm.schedmd.com/job_array.html>.
//! Kubernetes: <https://kubernetes.io/docs/concepts/workloads/controllers/job/>.

use std::path::Path;
use std::process::Command;

use clap::ValueEnum;
use scenarios::sim_core::fingerprint::content;

use crate::output::{Trouble, cannot};

/// The script that runs a shard.
pub const SHARD: &str = "shard.sh";

/// What runs jobs on many machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Engine {
    /// HyperQueue
    Hyperqueue,
    /// Slurm, by a job array
    Slurm,
    /// Kubernetes, by an indexed job
    Kubernetes,
}

/// What a job's file names besides its shards.
pub struct Place<'a> {
    /// The command that it does.
    pub title: String,
    /// The container's image.
    pub image: &'a str,
    /// The claim of the volume that holds the directory in which the command was typed.
    pub volume: &'a str,
    /// The job's folder from there, quoted for a shell.
    pub dir: String,
}

impl Engine {
    /// The first one that is installed here.
    pub fn installed() -> Option<Engine> {
        Engine::value_variants().iter().copied().find(|engine| engine.is_installed())
    }

    /// The program that submits jobs to it.
    pub fn program(self) -> &'static str {
        match self {
            Engine::Hyperqueue => "hq",
            Engine::Slurm => "sbatch",
            Engine::Kubernetes => "kubectl",
        }
    }

    /// Whether that is there.
    pub fn is_installed(self) -> bool {
        let paths = std::env::var_os("PATH").unwrap_or_default();
        std::env::split_paths(&paths).any(|dir| dir.join(self.program()).is_file())
    }

    /// The name of the file that it takes.
    pub fn file(self) -> &'static str {
        match self {
            Engine::Hyperqueue => "hyperqueue.toml",
            Engine::Slurm => "slurm.sh",
            Engine::Kubernetes => "kubernetes.yaml",
        }
    }

    /// The command that submits a job, typed in its folder.
    fn submit_words(self) -> Vec<&'static str> {
        match self {
            Engine::Hyperqueue => vec!["hq", "--output-mode=quiet", "job", "submit-file", "hyperqueue.toml"],
            Engine::Slurm => vec!["sbatch", "--parsable", "slurm.sh"],
            Engine::Kubernetes => {
                // Makes the job anew where an earlier one of its name has ended.
                vec!["kubectl", "replace", "--force", "--output=name", "--filename", "kubernetes.yaml"]
            }
        }
    }

    /// The same as one types it.
    pub fn by_hand(self) -> String {
        self.submit_words().join(" ")
    }

    /// Submits the job in a folder; returns its name there.
    pub fn submit(self, dir: &Path) -> Result<String, Trouble> {
        let said = ask(&self.submit_words(), dir)?;
        // Slurm puts the cluster's name behind a semicolon.
        let id = said.lines().last().and_then(|line| line.split(';').next()).unwrap_or_default().trim();
        if id.is_empty() {
            return Err(cannot(format!("`{}` named no job", self.by_hand())));
        }
        Ok(id.to_string())
    }

    /// Whether a job waits or runs. An error says that the engine does not answer, and nothing of the job.
    pub fn is_active(self, id: &str) -> Result<bool, Trouble> {
        let ask = |words: &[&str]| ask(words, Path::new("."));
        Ok(match self {
            Engine::Hyperqueue => {
                let jobs = ask(&["hq", "--output-mode=quiet", "job", "list", "--filter", "waiting,running"])?;
                jobs.lines().any(|line| line.split_whitespace().next() == Some(id))
            }
            Engine::Slurm => {
                let jobs = ask(&["squeue", "--me", "--noheader", "--format=%F"])?;
                jobs.lines().any(|line| line.trim() == id)
            }
            Engine::Kubernetes => {
                let state = "--output=jsonpath={.kind} {.status.conditions[*].type}";
                let state = ask(&["kubectl", "get", id, "--ignore-not-found", state])?;
                state.contains("Job") && !state.contains("Complete") && !state.contains("Failed")
            }
        })
    }

    /// Cancels what is left of a job.
    pub fn cancel(self, id: &str) -> Result<(), Trouble> {
        let words = match self {
            Engine::Hyperqueue => vec!["hq", "job", "cancel", id],
            Engine::Slurm => vec!["scancel", id],
            Engine::Kubernetes => vec!["kubectl", "delete", id],
        };
        ask(&words, Path::new(".")).map(drop)
    }

    /// The file that it takes, for so many shards with so many processors each.
    pub fn text(self, shards: u64, cpus: u32, place: &Place<'_>) -> String {
        let (last, title) = (shards - 1, &place.title);
        let submit = self.by_hand();
        match self {
            Engine::Hyperqueue => format!(
                "# {title}\n\
                 # Submit it in this folder: {submit}\n\
                 name = \"squall\"\n\
                 \n\
                 [[array]]\n\
                 ids = \"0-{last}\"\n\
                 command = [\"sh\", \"{SHARD}\"]\n\
                 cwd = \"%{{SUBMIT_DIR}}\"\n\
                 stdout = \"none\"\n\
                 stderr = \"logs/%{{TASK_ID}}.txt\"\n\
                 \n\
                 [[array.request]]\n\
                 resources = {{ \"cpus\" = {cpus} }}\n"
            ),
            Engine::Slurm => format!(
                "#!/bin/sh\n\
                 # {title}\n\
                 # Submit it in this folder: {submit}\n\
                 #SBATCH --job-name=squall\n\
                 #SBATCH --array=0-{last}\n\
                 #SBATCH --cpus-per-task={cpus}\n\
                 #SBATCH --requeue\n\
                 #SBATCH --output=logs/%a.txt\n\
                 exec sh {SHARD}\n"
            ),
            Engine::Kubernetes => {
                let run = yaml(&format!("exec sh {}/{SHARD}", place.dir));
                let (image, volume) = (yaml(place.image), yaml(place.volume));
                let name = format!("squall-{:016x}", content(&(title, &place.dir)));
                format!(
                    "# {title}\n\
                     # Submit it in this folder: {submit}\n\
                     # The volume holds the directory in which the command was typed.\n\
                     apiVersion: batch/v1\n\
                     kind: Job\n\
                     metadata:\n  name: {name}\n\
                     spec:\n  \
                     completions: {shards}\n  \
                     parallelism: {shards}\n  \
                     completionMode: Indexed\n  \
                     backoffLimitPerIndex: 5\n  \
                     template:\n    \
                     spec:\n      \
                     restartPolicy: Never\n      \
                     containers:\n        \
                     - name: shard\n          \
                     image: {image}\n          \
                     command: [\"sh\", \"-c\", {run}]\n          \
                     workingDir: /work\n          \
                     resources:\n            \
                     requests: {{ cpu: {cpus} }}\n          \
                     volumeMounts:\n            \
                     - {{ name: work, mountPath: /work }}\n      \
                     volumes:\n        \
                     - name: work\n          \
                     persistentVolumeClaim: {{ claimName: {volume} }}\n"
                )
            }
        }
    }
}

/// Runs a command of an engine in a folder; returns what it prints.
fn ask(words: &[&str], dir: &Path) -> Result<String, Trouble> {
    let output = Command::new(words[0]).args(&words[1..]).current_dir(dir).output();
    let output = output.map_err(|why| cannot(format!("{}: {why}", words[0])))?;
    if !output.status.success() {
        let why = String::from_utf8_lossy(&output.stderr);
        return Err(cannot(format!("`{}` failed: {}", words.join(" "), why.trim())));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// A text as YAML has it between quotation marks, which is as JSON has it.
fn yaml(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}
