//! Slurm: a job array, <https://slurm.schedmd.com/job_array.html>. `cargo xtask cluster` tests it against real daemons.

use std::path::Path;

use clap::Args;
use sim_core::SimDuration;

use super::engine::{Pending, SHARD_SCRIPT};
use super::job::Job;
use super::shell::{last_line, run, run_in};
use crate::cli::error::CliError;

/// Name of the batch script.
pub const FILE: &str = "slurm.sh";
/// Command that submits the batch script and prints the job ID.
pub const SUBMIT: [&str; 3] = ["sbatch", "--parsable", FILE];

/// Options for Slurm.
#[derive(Debug, Args)]
#[command(next_help_heading = "Slurm")]
pub struct SlurmArgs {
    /// Partition to run in [default: the cluster's]
    #[arg(long, value_name = "NAME", value_parser = name)]
    pub partition: Option<String>,
    /// Account to charge [default: the user's]
    #[arg(long, value_name = "NAME", value_parser = name)]
    pub account: Option<String>,
    /// Time limit of each shard, as in 90min, 01:30:00 or 2-00 [default: the partition's]
    #[arg(long, value_name = "TIME", value_parser = time_limit)]
    pub time: Option<String>,
}

/// Validates a partition or account name, which must be a single word on an `#SBATCH` line.
fn name(text: &str) -> Result<String, String> {
    if text.is_empty() || text.contains(|c: char| c.is_whitespace() || c.is_control() || "#'\"\\".contains(c))
    {
        return Err("expected a name without spaces, quotes, backslashes or #".into());
    }
    Ok(text.into())
}

/// Accepts Slurm's forms of a time limit, and converts a duration with a unit to minutes.
fn time_limit(text: &str) -> Result<String, String> {
    let is_number = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let (days, clock) = text.split_once('-').unwrap_or(("0", text));
    let is_slurm = is_number(days) && clock.split(':').count() <= 3 && clock.split(':').all(is_number);
    if is_slurm || ["unlimited", "infinite"].iter().any(|word| text.eq_ignore_ascii_case(word)) {
        return Ok(text.into());
    }
    match text.parse::<SimDuration>() {
        // Round up to at least 1, because Slurm treats 0 minutes as no limit.
        Ok(span) => Ok(span.0.div_ceil(SimDuration::secs(60).0).max(1).to_string()),
        Err(_) => Err("expected a duration such as 90min, or Slurm's MINUTES, HH:MM:SS or DAYS-HH".into()),
    }
}

/// Returns the contents of the batch script.
pub fn text(job: &Job<'_>) -> String {
    let (heading, last, cpus) = (job.heading(), job.shards - 1, job.args.cpus);
    let SlurmArgs { partition, account, time } = &job.args.slurm;
    let options: String = [("partition", partition), ("account", account), ("time", time)]
        .into_iter()
        .filter_map(|(option, value)| Some(format!("#SBATCH --{option}={}\n", value.as_ref()?)))
        .collect();
    format!(
        r#"#!/bin/sh
{heading}
#SBATCH --job-name=squall
#SBATCH --array=0-{last}
#SBATCH --cpus-per-task={cpus}
{options}#SBATCH --requeue
#SBATCH --output=logs/%a.txt
#SBATCH --open-mode=append
exec sh {SHARD_SCRIPT} "$SLURM_ARRAY_TASK_ID"
"#
    )
}

/// Submits the job in a directory and returns its id. `sbatch` prints `ID` or `ID;CLUSTER`.
pub fn submit(dir: &Path) -> Result<String, CliError> {
    Ok(last_line(&run_in(dir, &SUBMIT)?).split(';').next().unwrap_or_default().to_string())
}

/// Returns the state and reason of each unfinished task of the job. `--all` includes hidden partitions.
fn tasks(id: &str) -> Result<Vec<(String, String)>, CliError> {
    let lines = run(&["squeue", "--me", "--all", "--array", "--noheader", "--format=%F %T %r"])?;
    let task = |line: &str| {
        let mut fields = line.trim().splitn(3, ' ');
        let mut next = || fields.next().unwrap_or_default().to_string();
        (next() == id).then(|| (next(), next()))
    };
    Ok(lines.lines().filter_map(task).collect())
}

/// Returns true if the job is pending or running.
pub fn is_active(id: &str) -> Result<bool, CliError> {
    Ok(!tasks(id)?.is_empty())
}

/// Returns the job's pending tasks by reason. Empty if any task is running, because the pending ones are then only
/// waiting their turn.
pub fn pending(id: &str) -> Result<Pending, CliError> {
    let (tasks, mut pending) = (tasks(id)?, Pending::new());
    if tasks.iter().all(|(state, _)| state == "PENDING") {
        for (_, reason) in tasks.into_iter().filter(|(_, reason)| reason != "None") {
            pending.entry(reason).or_default().count += 1;
        }
    }
    Ok(pending)
}

/// Cancels the job's remaining shards.
pub fn cancel(id: &str) -> Result<(), CliError> {
    run(&["scancel", id]).map(drop)
}
