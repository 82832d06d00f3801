//! A job's folder: what is written before it runs, readable and fit for a repository, and what is noted of it afterwards.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

use scenarios::plain::quoted;
use scenarios::shard::MANIFEST;
use scenarios::sim_core::fingerprint::content;
use scenarios::sim_core::lists::CollectVec as _;
use scenarios::{build, program};
use serde::{Deserialize, Serialize};

use super::Planned;
use super::arguments::ClusterArgs;
use super::engine::{Engine, Queue, SHARD};
use super::shell::script_word;
use crate::atomic_write;
use crate::merge::MergeArgs;
use crate::trouble::{Trouble, cannot};

/// The file that says what a job was.
pub const JOB: &str = "job.json";
/// The folder of its result.
pub const RESULT: &str = "result";

/// A job on a cluster.
pub struct Job<'a> {
    /// The options of `cluster`.
    pub args: &'a ClusterArgs,
    /// Its folder.
    pub dir: PathBuf,
    /// What runs it.
    pub engine: Engine,
    /// How many shards it has.
    pub shards: u64,
    /// How many runs, if that is known.
    pub runs: Option<u64>,
    /// The build and the scenarios, as one hash.
    inputs: String,
    /// The command's name.
    name: String,
    /// The command's arguments.
    words: &'a [String],
    /// Where the command was typed: its files are named from there.
    home: PathBuf,
}

/// What is noted of a job.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct State {
    schema: u32,
    /// The engine's name of it.
    pub id: String,
    /// Where it was submitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queue: Option<Queue>,
    /// The command, as one would type it for one machine.
    pub command: String,
    /// The build and the scenarios that it runs, as one hash.
    inputs: String,
    /// The commit of the repository that the command was typed in; empty if there is none.
    pub commit: String,
    /// Whether files there differed from the commit.
    pub is_changed: bool,
    /// When it was submitted, in seconds since 1970.
    pub began: u64,
    /// When its last shard had ended; 0 before.
    pub ended: u64,
}

impl State {
    /// The same job, which the engine has just taken under this name.
    pub fn begun(&self, queue: Queue, id: String) -> State {
        State { id, queue: Some(queue), began: now(), ended: 0, ..self.clone() }
    }

    /// The same job, ended.
    pub fn ended(&self) -> State {
        let ended = if self.ended == 0 { now() } else { self.ended };
        State { ended, ..self.clone() }
    }

    /// The commit as one names it for people.
    pub fn commit_name(&self) -> String {
        let short = self.commit.get(..12).unwrap_or(&self.commit);
        match (short, self.is_changed) {
            ("", _) => "no repository".into(),
            (short, true) => format!("{short} with changes"),
            (short, false) => short.into(),
        }
    }

    /// Reads what is noted of the job in a folder; `None` if there is none.
    pub fn read(dir: &Path) -> Result<Option<State>, Trouble> {
        let path = dir.join(JOB);
        match std::fs::read(&path) {
            Ok(text) => serde_json::from_slice(&text)
                .map(Some)
                .map_err(|why| cannot(format!("{}: not a job of squall's: {why}", path.display()))),
            Err(why) if why.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(why) => Err(cannot(format!("{}: {why}", path.display()))),
        }
    }
}

impl<'a> Job<'a> {
    /// The job of a command that was typed here.
    pub(super) fn new(
        args: &'a ClusterArgs,
        engine: Engine,
        name: &str,
        words: &'a [String],
        planned: &Planned,
    ) -> Result<Job<'a>, Trouble> {
        let home = std::env::current_dir().map_err(|why| cannot(format!("the current directory: {why}")))?;
        // Except in a hunt, `--shard 0/1` runs the whole command and leaves no shard to merge.
        let shards_min = if name == "hunt" { 1 } else { 2 };
        Ok(Job {
            args,
            dir: args.dir.clone(),
            engine,
            shards: args.shards.min(planned.runs.unwrap_or(u64::MAX)).max(shards_min),
            runs: planned.runs,
            inputs: format!("{:016x}", content(&(build(), &planned.scenarios))),
            name: name.to_string(),
            words,
            home,
        })
    }

    /// Writes the job's files, and returns what is noted of it.
    pub fn write(&self) -> Result<State, Trouble> {
        let known = self.known()?;
        atomic_write::make_dir(&self.dir.join("logs"))?;
        atomic_write::make_dir(&self.dir.join("shards"))?;
        atomic_write::write_whole(&self.dir.join(SHARD), self.script().as_bytes())?;
        let text = self.engine.text(self);
        atomic_write::write_whole(&self.dir.join(self.engine.file()), text.as_bytes())?;
        self.keep(&known)?;
        Ok(known)
    }

    /// The command as one would type it for one machine.
    fn line(&self) -> String {
        let words: String = self.words.iter().map(|word| format!(" {}", quoted(word))).collect();
        format!("{} {}{words}", program(), self.name)
    }

    /// The comment that opens the engine's file.
    pub fn heading(&self) -> String {
        let heading =
            format!("# {}\n# Submit it in this folder: {}", self.line(), self.engine.by_hand(self.args));
        // `quoted` escapes all line breaks but these, which end a comment in YAML.
        heading.replace(['\u{2028}', '\u{2029}'], " ")
    }

    /// The script that runs one shard, wherever the engine starts it.
    fn script(&self) -> String {
        let (back, there) = self.paths();
        let [back, there, program] = [back, there, self.program()].map(|word| script_word(&word));
        let (name, shards) = (&self.name, self.shards);
        let jobs = if name == "hunt" { String::new() } else { format!(" --jobs {}", self.args.cpus) };
        let words: String = self.words.iter().map(|word| format!(" {}", script_word(word))).collect();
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

    /// The paths from the job's folder to the current directory, and back. They are relative if the folder is inside that
    /// directory, so that a repository can be moved with the job in it.
    pub fn paths(&self) -> (String, String) {
        let (dir, home) = (absolute(&self.dir), absolute(&self.home));
        let Ok(below) = dir.strip_prefix(&home) else {
            return (home.display().to_string(), dir.display().to_string());
        };
        match below.display().to_string() {
            there if there.is_empty() => (".".into(), ".".into()),
            there => {
                let back = vec![".."; below.components().count()].join("/");
                (back, if there.starts_with(['-', '+']) { format!("./{there}") } else { there })
            }
        }
    }

    /// This program as workers find it: by its name if that is what the name leads to here.
    fn program(&self) -> String {
        let Ok(own) = std::env::current_exe() else { return program().into() };
        let paths = std::env::var_os("PATH").unwrap_or_default();
        let named = std::env::split_paths(&paths).map(|dir| dir.join(program())).find(|path| path.is_file());
        let is_own = |path: PathBuf| std::fs::canonicalize(path).ok() == std::fs::canonicalize(&own).ok();
        if self.engine == Engine::Kubernetes || named.is_some_and(is_own) {
            return program().into();
        }
        own.display().to_string()
    }

    /// What is noted of the job that is in the folder, or of a new one.
    fn known(&self) -> Result<State, Trouble> {
        let dir = self.dir.display();
        match State::read(&self.dir)? {
            None => {
                let (commit, is_changed) = commit(&self.home);
                let (command, inputs) = (self.line(), self.inputs.clone());
                Ok(State { schema: 1, command, inputs, commit, is_changed, ..State::default() })
            }
            Some(other) if other.command != self.line() => {
                Err(cannot(format!("{dir} holds another job, `{}`; choose another --dir", other.command)))
            }
            Some(other) if other.inputs != self.inputs => Err(cannot(format!(
                "{dir} holds the job of another build, or of a scenario that has changed since; choose another --dir"
            ))),
            Some(known) => Ok(known),
        }
    }

    /// Notes how the job stands.
    pub fn keep(&self, state: &State) -> Result<(), Trouble> {
        let text = serde_json::to_string_pretty(state).map_err(cannot)? + "\n";
        atomic_write::write_whole(&self.dir.join(JOB), text.as_bytes())
    }

    /// The folders of its shards.
    pub fn folders(&self) -> Vec<PathBuf> {
        (0..self.shards).map(|shard| self.dir.join("shards").join(shard.to_string())).collect_vec()
    }

    /// The shards that have not ended.
    pub fn missing(&self) -> Vec<u64> {
        let folders = self.folders().into_iter().zip(0..);
        folders.filter(|(dir, _)| !dir.join(MANIFEST).exists()).map(|(_, shard)| shard).collect_vec()
    }

    /// The merge of its shards into its result.
    pub fn merged(&self, json: bool) -> MergeArgs {
        MergeArgs { dirs: self.folders(), out: Some(self.dir.join(RESULT)), json }
    }

    /// The command that merges them by hand.
    pub fn collect_command(&self) -> String {
        let dir = quoted(&self.dir.display().to_string());
        format!("{} merge {dir}/shards/* --out {dir}/{RESULT}", program())
    }
}

fn absolute(path: &Path) -> PathBuf {
    std::fs::canonicalize(path).or_else(|_| std::path::absolute(path)).unwrap_or_else(|_| path.to_path_buf())
}

/// The commit of the repository around a folder, and whether files there differ from it.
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

/// Seconds since 1970.
#[expect(clippy::disallowed_methods, reason = "when a job ran is noted beside its result, never in it")]
pub fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}
