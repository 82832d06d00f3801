//! The files in a cluster job's folder: the generated scripts, and `job.json` with the job's state. The scripts are
//! meant to be readable, and can be kept in version control.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

use scenarios::format::build_id::{build, command_name, program};
use scenarios::format::escape::quoted;
use serde::{Deserialize, Serialize};
use sim_core::env::fingerprint::content_hash;

use super::CommandPlan;
use super::arguments::ClusterArgs;
use super::engine::{Queue, SHARD_SCRIPT, Scheduler};
use super::shell::sh_quote;
use crate::cli::error::{CliError, cli_error};
use crate::commands::merge::MergeArgs;
use crate::shards::MANIFEST;

/// Name of the file that stores a job's `State`.
pub const STATE_FILE: &str = "job.json";
/// Name of the subfolder for the merged result.
pub const RESULT: &str = "result";

/// A squall command split into shards to run on a cluster.
pub struct Job<'a> {
    /// Options of `squall cluster`.
    pub args: &'a ClusterArgs,
    /// The job's folder.
    pub dir: PathBuf,
    /// The scheduler that runs the shards.
    pub engine: Scheduler,
    /// Number of shards.
    pub shards: u64,
    /// Total number of runs, if known in advance.
    pub runs: Option<u64>,
    /// Hash of the build ID and the scenarios.
    inputs: String,
    /// The subcommand, such as `explore`.
    name: String,
    /// The subcommand's arguments.
    words: &'a [String],
    /// The user's working directory, against which relative paths in the arguments are resolved.
    work_dir: PathBuf,
}

/// A job's persistent state, stored in `job.json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct State {
    schema: u32,
    /// The job ID that the scheduler assigned.
    pub id: String,
    /// The scheduler instance to which the job was submitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queue: Option<Queue>,
    /// The equivalent single-machine command.
    pub command: String,
    /// Hash of the build ID and the scenarios.
    inputs: String,
    /// Git commit of the working directory; empty outside a repository.
    pub commit: String,
    /// True if tracked files had uncommitted changes.
    pub is_changed: bool,
    /// Submission time, in seconds since the Unix epoch.
    pub began: u64,
    /// Time at which the last shard finished, in seconds since the Unix epoch; 0 until then.
    pub ended: u64,
}

impl State {
    /// Returns a copy of the state, marked as just submitted to `queue` under `id`.
    pub fn submitted(&self, queue: Queue, id: String) -> State {
        State { id, queue: Some(queue), began: now(), ended: 0, ..self.clone() }
    }

    /// Returns a copy of the state with the end time set, unless it is already set.
    pub fn ended(&self) -> State {
        let ended = if self.ended == 0 { now() } else { self.ended };
        State { ended, ..self.clone() }
    }

    /// Formats the commit for display: its short hash, and whether there were uncommitted changes.
    #[cfg(feature = "reports")]
    pub fn commit_name(&self) -> String {
        let short = self.commit.get(..12).unwrap_or(&self.commit);
        match (short, self.is_changed) {
            ("", _) => "no repository".into(),
            (short, true) => format!("{short} with changes"),
            (short, false) => short.into(),
        }
    }

    /// Reads `job.json` in `dir`. Returns `None` if the file does not exist.
    pub fn read(dir: &Path) -> Result<Option<State>, CliError> {
        let path = dir.join(STATE_FILE);
        match std::fs::read(&path) {
            Ok(text) => serde_json::from_slice(&text).map(Some).map_err(|error| {
                cli_error(format!("{}: not a valid squall job file: {error}", path.display()))
            }),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(cli_error(format!("{}: {error}", path.display()))),
        }
    }
}

impl<'a> Job<'a> {
    /// Creates a job for the subcommand `name`, run from the current directory.
    pub(super) fn new(
        args: &'a ClusterArgs,
        engine: Scheduler,
        name: &str,
        words: &'a [String],
        planned: &CommandPlan,
    ) -> Result<Job<'a>, CliError> {
        let home =
            std::env::current_dir().map_err(|error| cli_error(format!("the current directory: {error}")))?;
        // Every command but `hunt` needs at least two shards, because `--shard 0/1` runs the whole command and leaves
        // no shard to merge.
        let shards_min = if name == "hunt" { 1 } else { 2 };
        Ok(Job {
            args,
            dir: args.dir.clone(),
            engine,
            shards: args.shards.min(planned.runs.unwrap_or(u64::MAX)).max(shards_min),
            runs: planned.runs,
            inputs: format!("{:016x}", content_hash(&(build(), &planned.scenarios))),
            name: name.to_string(),
            words,
            work_dir: home,
        })
    }

    /// Writes the job's scripts and state file, and returns the state.
    pub fn write(&self) -> Result<State, CliError> {
        let state = self.load_state()?;
        output::folder::check_names(&self.dir, &[SHARD_SCRIPT, self.engine.file()], false)?;
        output::folder::create(&self.dir.join("logs"))?;
        output::folder::create(&self.dir.join("shards"))?;
        output::folder::write(&self.dir, SHARD_SCRIPT, self.script())?;
        output::folder::write(&self.dir, self.engine.file(), self.engine.text(self))?;
        for stale in self.folders().iter().filter(|dir| crate::shards::is_stale(dir)) {
            output::folder::remove(stale, MANIFEST)?;
        }
        self.save_state(&state)?;
        Ok(state)
    }

    /// Returns the equivalent single-machine command line.
    fn command_line(&self) -> String {
        let words: String = self.words.iter().map(|word| format!(" {}", quoted(word))).collect();
        format!("{} {}{words}", command_name(), self.name)
    }

    /// Returns the header comment of the scheduler's job file.
    pub fn heading(&self) -> String {
        let heading = format!(
            "# {}\n# Submit it in this folder: {}",
            self.command_line(),
            self.engine.submit_command(self.args)
        );
        // `quoted` escapes every line break except U+2028 and U+2029. Replace those two, because they would end a YAML
        // comment.
        heading.replace(['\u{2028}', '\u{2029}'], " ")
    }

    /// Returns the shell script that runs one shard, from any working directory.
    fn script(&self) -> String {
        let (back, there) = self.paths();
        let [back, there, program] = [back, there, self.program()].map(|word| sh_quote(&word));
        let (name, shards) = (&self.name, self.shards);
        let jobs = if name == "hunt" { String::new() } else { format!(" --jobs {}", self.args.cpus) };
        let words: String = self.words.iter().map(|word| format!(" {}", sh_quote(word))).collect();
        format!(
            r#"#!/bin/sh
# Runs shard $1 of {shards}, or the one that the engine names. Running it twice changes nothing.
shard=${{1:-${{HQ_TASK_ID:-${{SLURM_ARRAY_TASK_ID:-$JOB_COMPLETION_INDEX}}}}}}
unset CDPATH
cd -P -- "$(dirname -- "$0")" && cd {back} || exit 2
exec {program} {name} --shard "$shard/{shards}" --out {there}/shards/"$shard"{jobs}{words}
"#
        )
    }

    /// Returns two paths: from the job's folder to the working directory, and the reverse. Both are relative if the
    /// folder is inside the working directory, so that a repository can be moved with the job in it.
    pub fn paths(&self) -> (String, String) {
        let (dir, home) = (absolute(&self.dir), absolute(&self.work_dir));
        let Ok(below) = dir.strip_prefix(&home) else {
            return (home.display().to_string(), dir.display().to_string());
        };
        match below.display().to_string().replace(std::path::MAIN_SEPARATOR, "/") {
            there if there.is_empty() => (".".into(), ".".into()),
            there => {
                let back = vec![".."; below.components().count()].join("/");
                (back, if there.starts_with(['-', '+']) { format!("./{there}") } else { there })
            }
        }
    }

    /// Returns the command with which workers start this program. That is the program's bare name on Kubernetes, or if
    /// `PATH` resolves the name to this executable. Otherwise it is the executable's full path.
    fn program(&self) -> String {
        let Ok(exe) = std::env::current_exe() else { return command_name().into() };
        let paths = std::env::var_os("PATH").unwrap_or_default();
        let named =
            std::env::split_paths(&paths).map(|dir| dir.join(command_name())).find(|path| path.is_file());
        let is_own = |path: PathBuf| std::fs::canonicalize(path).ok() == std::fs::canonicalize(&exe).ok();
        if self.engine == Scheduler::Kubernetes || named.is_some_and(is_own) {
            return command_name().into();
        }
        exe.display().to_string()
    }

    /// Loads the state stored in the job's folder, or creates a new state. Fails if the folder holds a different job.
    fn load_state(&self) -> Result<State, CliError> {
        let dir = self.dir.display();
        match State::read(&self.dir)? {
            None => {
                let (commit, is_changed) = commit(&self.work_dir);
                let (command, inputs) = (self.command_line(), self.inputs.clone());
                Ok(State { schema: 1, command, inputs, commit, is_changed, ..State::default() })
            }
            Some(other) if other.command != self.command_line() => {
                Err(cli_error(format!("{dir} holds another job, `{}`; choose another --out", other.command)))
            }
            Some(other) if other.inputs != self.inputs => Err(cli_error(format!(
                "{dir} holds the job of another build, or of a scenario that has changed since; choose another --out"
            ))),
            Some(state) => Ok(state),
        }
    }

    /// Writes `state` to `job.json`.
    pub fn save_state(&self, state: &State) -> Result<(), CliError> {
        let text = serde_json::to_string_pretty(state).map_err(cli_error)? + "\n";
        // `load_state` has recognised the file as this job's.
        Ok(output::update(&self.dir.join(STATE_FILE), |_| Ok(text))?)
    }

    /// Returns the output folder of each shard.
    pub fn folders(&self) -> Vec<PathBuf> {
        (0..self.shards).map(|shard| self.dir.join("shards").join(shard.to_string())).collect()
    }

    /// Returns the indexes of the unfinished shards.
    pub fn missing(&self) -> Vec<u64> {
        let folders = self.folders().into_iter().zip(0..);
        folders.filter(|(dir, _)| !dir.join(MANIFEST).exists()).map(|(_, shard)| shard).collect()
    }

    /// Returns the `squall merge` arguments that merge the shards into the result folder.
    pub fn merge_args(&self, json: bool, all: bool) -> MergeArgs {
        MergeArgs { dirs: self.folders(), out: Some(self.dir.join(RESULT)), all, json }
    }

    /// Returns the shell command that merges the shards manually.
    pub fn merge_command(&self) -> String {
        let dir = quoted(&self.dir.display().to_string());
        format!("{} merge {dir}/shards/* --out {dir}/{RESULT}", program())
    }
}

fn absolute(path: &Path) -> PathBuf {
    std::fs::canonicalize(path).or_else(|_| std::path::absolute(path)).unwrap_or_else(|_| path.to_path_buf())
}

/// Returns the git commit checked out in `dir`, and whether tracked files have uncommitted changes.
fn commit(dir: &Path) -> (String, bool) {
    let git = |words: &[&str]| {
        let output = Command::new("git").arg("-C").arg(dir).args(words).output().ok()?;
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_string())
    };
    let commit = git(&["rev-parse", "HEAD"]).unwrap_or_default();
    let changed =
        git(&["status", "--porcelain", "--untracked-files=no"]).is_some_and(|text| !text.is_empty());
    (commit, changed)
}

/// Returns the current time in seconds since the Unix epoch.
#[expect(clippy::disallowed_methods, reason = "when a job ran is noted beside its result, never in it")]
pub fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}
