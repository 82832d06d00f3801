//! `squall cluster report`: writes a static HTML report on finished jobs.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::UNIX_EPOCH;

use anyhow::Context;
use bugs::findings::{Cause, RunFindings};
use reports::pages::fleet::{Fleet, FleetFailure, fleet_page};
use reports::pages::folder::PAGE;
use scenarios::campaigns::manifest::RUN_MANIFEST;
use scenarios::runner::failure::FailureId;
use scenarios::runner::replay::command;
use scenarios::runner::{RunOptions, run};

use super::arguments::ReportArgs;
use super::job::{RESULT, State};
use crate::cli::error::{CliError, cli_error};
use crate::out_dir;
use crate::out_dir::folder::{self, Contents};
use crate::terminal;

/// A finished job and its results.
struct Finished {
    state: State,
    found: RunFindings,
}

/// Runs `squall cluster report`.
pub fn report(args: &ReportArgs) -> Result<ExitCode, CliError> {
    let mut jobs = Vec::new();
    for dir in &args.dirs {
        let before = jobs.len();
        collect(dir, &mut jobs)?;
        if jobs.len() == before {
            return Err(cli_error(format!("{}: no finished job of `squall cluster` is here", dir.display())));
        }
    }
    jobs.sort_by_key(|job| std::cmp::Reverse(job.state.ended));
    let _folder = folder::open(Some(&args.out), Contents::Report)?;
    let page = output::folder::write(&args.out, PAGE, fleet_page(&fleet(&jobs, &args.out)?))?;
    terminal::print(&format!("{} jobs: {}\n", jobs.len(), page.display()))?;
    Ok(ExitCode::SUCCESS)
}

/// Adds the finished job in `dir` to `jobs`. If `dir` is not a job folder, searches its subfolders.
fn collect(dir: &Path, jobs: &mut Vec<Finished>) -> Result<(), CliError> {
    if let Some(mut state) = State::read(dir)? {
        let result = dir.join(RESULT);
        // A manually merged job has no recorded end time, so use the result's modification time.
        let written = std::fs::metadata(result.join(RUN_MANIFEST)).and_then(|file| file.modified());
        if let Ok(written) = written {
            let written = written.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
            state.ended = if state.ended > 0 { state.ended } else { written };
            jobs.push(Finished { state, found: RunFindings::read(&result)? });
        }
        return Ok(());
    }
    let entries = std::fs::read_dir(dir).with_context(|| dir.display().to_string())?;
    let mut below: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    below.sort();
    below.iter().filter(|path| path.is_dir()).try_for_each(|path| collect(path, jobs))
}

fn fleet(jobs: &[Finished], out: &Path) -> Result<Fleet, CliError> {
    let (mut days, mut commits) =
        (BTreeMap::<String, (u64, u64)>::new(), Vec::<(String, u64, u64, u64)>::new());
    let mut causes: BTreeMap<&FailureId, (u64, &Cause, Vec<String>)> = BTreeMap::new();
    for Finished { state, found } in jobs {
        let day = days.entry(files::format_date(state.ended)).or_default();
        (day.0, day.1) = (day.0 + found.runs, day.1 + found.failed);
        let commit = state.commit_name();
        match commits.iter_mut().find(|row| row.0 == commit) {
            Some(row) => (row.1, row.2) = (row.1 + 1, row.2 + found.runs),
            None => commits.push((commit.clone(), 1, found.runs, 0)),
        }
        for (name, cause) in &found.causes {
            let known = causes.entry(name).or_insert((0, cause, Vec::new()));
            known.0 += cause.runs;
            if cause.events < known.1.events {
                known.1 = cause;
            }
            if !known.2.contains(&commit) {
                known.2.push(commit.clone());
            }
        }
    }
    for (name, .., count) in &mut commits {
        *count = causes.values().filter(|(.., shown)| shown.contains(name)).count() as u64;
    }
    let mut failures = Vec::new();
    for (index, (name, (runs, cause, commits))) in causes.into_iter().enumerate() {
        let below = PathBuf::from("failures").join((index + 1).to_string());
        let outcome = run(&cause.loaded, cause.seed, &RunOptions::default());
        out_dir::write_run(&cause.loaded, (outcome, Default::default()), None, &out.join(&below))?;
        failures.push(FleetFailure {
            cause: name.to_string(),
            detail: cause.detail.clone(),
            runs,
            events: cause.events,
            replay: command("replay", &cause.loaded.name, &cause.loaded.overrides, cause.seed),
            player: below.join(PAGE).display().to_string().replace(std::path::MAIN_SEPARATOR, "/"),
            commits,
        });
    }
    failures.sort_by_key(|failure| std::cmp::Reverse(failure.runs));
    let days: Vec<_> = days.into_iter().map(|(day, (runs, failed))| (day, runs, failed)).collect();
    Ok(Fleet { days, failures, commits })
}
