//! Monitors a running job by polling its shards' folders.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use scenarios::campaigns::log::{RUNS, WORLDS};
use scenarios::explore::causes;
use scenarios::runner::failure::FailureId;
use sim_core::types::number::{counted, rough_duration};

use super::engine::{Pending, Queue};
use super::job::Job;
use crate::cli::error::{CliError, cli_error};
use crate::terminal::progress_format::{Update, clear, has_line, is_json, now};

/// The reason why monitoring a job stopped.
pub enum WatchResult {
    /// All shards finished.
    Done,
    /// The `--stop-after` number of failures was reached, and the remaining shards were cancelled.
    Enough,
    /// The user pressed Ctrl-C. The job keeps running.
    Left,
}

/// Interval between polls of the shards' folders.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between scheduler queries. The first query also waits this long, because a new job may not be listed yet.
const QUERY_INTERVAL: Duration = Duration::from_secs(5);
/// Interval between progress messages when standard error is not a terminal.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// Shows a job's progress until it finishes, `enough` distinct failures are found, or `stop` is set.
pub fn watch(
    job: &Job<'_>,
    queue: &Queue,
    id: &str,
    enough: Option<u64>,
    stop: &AtomicBool,
) -> Result<WatchResult, CliError> {
    let terminal = has_line();
    let mut logs: Vec<Log> = job.folders().into_iter().map(Log::new).collect();
    let (started, mut last_query, mut last_logged) = (now(), now(), now());
    let mut failures = BTreeSet::new();
    let mut is_idle = false;
    let mut status = Status::default();
    loop {
        logs.iter_mut().for_each(|log| log.poll(&mut failures));
        let missing = job.missing();
        if missing.is_empty() {
            clear(terminal);
            return Ok(WatchResult::Done);
        }
        if enough.is_some_and(|enough| failures.len() as u64 >= enough) {
            clear(terminal);
            say!("squall: {} distinct failures are known; cancelling the rest", failures.len());
            queue.cancel(id)?;
            while queue.is_active(id)? {
                std::thread::sleep(POLL_INTERVAL);
            }
            return Ok(WatchResult::Enough);
        }
        if stop.load(Ordering::Relaxed) {
            return Ok(WatchResult::Left);
        }
        if is_idle {
            clear(terminal);
            return Err(unfinished(job, &missing, &queue.log_hint(id, &job.dir, missing[0])));
        }
        if last_query.elapsed() >= QUERY_INTERVAL {
            // If the job has ended, poll the folders once more to catch shards that just finished.
            is_idle = status.has_ended(queue, id, terminal);
            last_query = now();
        }
        let line = progress(job, &logs, (missing.len(), failures.len()), started) + &status.summary(queue);
        if terminal || is_json() {
            let done = logs.iter().map(|log| log.runs).sum();
            Update { done, total: job.runs, unit: "runs", text: &line }.show();
        } else if last_logged.elapsed() >= LOG_INTERVAL {
            say!("squall: {line}");
            last_logged = now();
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// The job's status as last reported by the scheduler.
#[derive(Default)]
struct Status {
    pending: Pending,
    /// Pending reasons that were already printed.
    printed: BTreeSet<String>,
    /// Whether the latest query failed.
    is_failing: bool,
}

impl Status {
    /// Queries the scheduler and returns true if the job has ended. Prints each new reason why shards are pending. A
    /// failed query returns false, to be retried later.
    fn has_ended(&mut self, queue: &Queue, id: &str, terminal: bool) -> bool {
        let pending = match queue.is_active(id) {
            Ok(false) => return true,
            Ok(true) => queue.pending(id),
            Err(error) => Err(error),
        };
        let was_failing = std::mem::replace(&mut self.is_failing, pending.is_err());
        match pending {
            Ok(pending) => self.pending = pending,
            Err(CliError::CannotRun(why)) if !was_failing => {
                clear(terminal);
                say!("squall: {why}; still watching the shards");
            }
            Err(_) => {}
        }
        for (reason, waiting) in
            self.pending.iter().filter(|(reason, _)| self.printed.insert(reason.to_string()))
        {
            let subject = match waiting.count {
                0 => format!("no {} was created", queue.unit()),
                count => format!("{} pending", counted(count, queue.unit())),
            };
            let separator = if waiting.detail.is_empty() { "" } else { ": " };
            clear(terminal);
            say!("squall: {subject}: {reason}{separator}{}", waiting.detail);
        }
        false
    }

    /// Returns the pending count as a suffix for the progress line.
    fn summary(&self, queue: &Queue) -> String {
        match self.pending.values().map(|waiting| waiting.count).sum() {
            0 => String::new(),
            count => format!(", {} pending", counted(count, queue.unit())),
        }
    }
}

fn progress(job: &Job<'_>, logs: &[Log], (missing, failures): (usize, usize), started: Instant) -> String {
    let runs: u64 = logs.iter().map(|log| log.runs).sum();
    let of = job.runs.map_or(String::new(), |all| format!("/{all}"));
    let ended = job.shards - missing as u64;
    let seconds = started.elapsed().as_secs_f64();
    let left = match job.runs {
        Some(all) if runs > 0 => {
            format!(", {} left", rough_duration(seconds * all.saturating_sub(runs) as f64 / runs as f64))
        }
        _ => String::new(),
    };
    format!("{runs}{of} runs, {ended} of {} shards, {failures} distinct failures{left}", job.shards)
}

/// Returns the error for a job that ended with unfinished shards.
fn unfinished(job: &Job<'_>, missing: &[u64], hint: &str) -> CliError {
    let names: Vec<String> = missing.iter().take(10).map(u64::to_string).collect();
    let more = if missing.len() > names.len() { ", …" } else { "" };
    cli_error(format!(
        "{} of {} shards did not end: {}{more}. {hint}. The same command submits them again",
        missing.len(),
        job.shards,
        names.join(", ")
    ))
}

/// A reader that follows a shard's run log as the log grows.
struct Log {
    dir: PathBuf,
    offset: u64,
    runs: u64,
}

impl Log {
    fn new(dir: PathBuf) -> Log {
        Log { dir, offset: 0, runs: 0 }
    }

    /// Reads the complete lines added since the last poll. Each line is one finished run. Adds the causes of the failed
    /// runs to `failures`.
    fn poll(&mut self, failures: &mut BTreeSet<FailureId>) {
        let opened = [RUNS, WORLDS].iter().find_map(|name| File::open(self.dir.join(name)).ok());
        let mut text = Vec::new();
        let found = opened.map(|mut file| {
            file.seek(SeekFrom::Start(self.offset)).and_then(|_| file.read_to_end(&mut text))
        });
        // If the log cannot be read, try again at the next poll.
        let Some(Ok(_)) = found else { return };
        let whole = text.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
        for line in text[..whole].split_inclusive(|byte| *byte == b'\n') {
            self.runs += 1;
            failures.extend(causes(line));
        }
        self.offset += whole as u64;
    }
}
