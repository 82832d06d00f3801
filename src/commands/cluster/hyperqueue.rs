//! HyperQueue: a task array in a job definition file,
//! <https://it4innovations.github.io/hyperqueue/stable/jobs/jobfile/>.
//!
//! No test runs `hq`, so this module is based on the source of HyperQueue 0.26. The job file follows `JobDef` in
//! `client/commands/submit/defs.rs`, and the commands follow `client/commands/job.rs` and `client/output/quiet.rs`.

use std::path::Path;

use super::engine::SHARD_SCRIPT;
use super::job::Job;
use super::shell::{last_line, run, run_in};
use crate::cli::error::CliError;

/// Name of the job file.
pub const FILE: &str = "hyperqueue.toml";
/// Command that submits the job file and prints the job ID.
pub const SUBMIT: [&str; 5] = ["hq", "--output-mode=quiet", "job", "submit-file", FILE];

/// Returns the job file's contents. HyperQueue allows one `array` per job, with a list of alternative resource
/// requests.
pub fn text(job: &Job<'_>) -> String {
    let (heading, last, cpus) = (job.heading(), job.shards - 1, job.args.cpus);
    format!(
        r#"{heading}
name = "squall"

[array]
ids = "0-{last}"
command = ["sh", "{SHARD_SCRIPT}"]
cwd = "%{{SUBMIT_DIR}}"
stdout = "none"
stderr = "logs/%{{TASK_ID}}.txt"

[[array.request]]
resources = {{ "cpus" = {cpus} }}
"#
    )
}

/// Submits the job in a directory and returns its id.
pub fn submit(dir: &Path) -> Result<String, CliError> {
    Ok(last_line(&run_in(dir, &SUBMIT)?).to_string())
}

/// Returns true if the job is waiting or running. `hq` prints lines such as `7 RUNNING`.
pub fn is_active(id: &str) -> Result<bool, CliError> {
    let jobs = run(&["hq", "--output-mode=quiet", "job", "list", "--filter", "waiting,running"])?;
    Ok(jobs.lines().any(|line| line.split_whitespace().next() == Some(id)))
}

/// Cancels the job's remaining shards.
pub fn cancel(id: &str) -> Result<(), CliError> {
    run(&["hq", "job", "cancel", id]).map(drop)
}
