//! Helpers for the commands that run a campaign (a batch of many runs): `explore`, `compare`, `sweep`, `advise` and
//! `metastable`. The helpers resume from stored runs and report panics.

use std::ops::Range;
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::AtomicBool;

use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::Log;
use scenarios::campaigns::{Campaign, Candidate, RunKey, RunTable};
use scenarios::format::build_id::program;
use scenarios::format::escape::quoted;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::replay::command;
use studies::findings::has_error;

use crate::cli::error::{self, CliError};
use crate::out_dir::deferred_errors;
use crate::shards::{MANIFEST, Manifest};
use crate::terminal::progress::ProgressMeter;

/// Creates a campaign that resumes from the runs stored in the folder. `mine` returns true for the scenario hashes of
/// this campaign.
pub fn open<'a>(
    folder: Option<&'a Folder>,
    log: &'static str,
    (jobs, meter, stop): (usize, &'a ProgressMeter, &'a AtomicBool),
    mine: impl Fn(&str) -> bool,
) -> Result<Campaign<'a>, CliError> {
    let campaign = Campaign::new(jobs, meter, stop);
    let Some(folder) = folder else { return Ok(campaign) };
    let campaign = campaign.keep_in(folder, log, &canonical_command())?;
    campaign.log().into_iter().for_each(|log| announce_stored(log, folder, &mine));
    Ok(campaign)
}

/// Says which of a log's runs count.
pub fn announce_stored(log: &Log<'_>, folder: &Folder, mine: &dyn Fn(&str) -> bool) {
    let ((known, others), dir) = (log.found().sizes(mine), folder.path().display());
    if let Some(reason) = log.staleness() {
        return say!("squall: the runs in {dir} must run again: {reason}");
    }
    if known > 0 {
        say!("squall: reusing {known} finished runs already in {dir}");
    }
    if others > 0 {
        say!("squall: keeping {others} runs of other scenarios or builds in {dir}");
    }
}

/// Closes a campaign and writes its result into the folder. Returns the folder's path if everything was written. A
/// write error is kept and reported when the command ends.
pub fn finish<'a>(
    campaign: &mut Campaign,
    folder: Option<&'a Folder>,
    write: impl FnOnce(&Folder) -> Result<(), CliError>,
) -> Option<&'a Path> {
    let folder = folder?;
    deferred_errors::defer(campaign.close())?;
    deferred_errors::defer(write(folder)).map(|()| folder.path())
}

/// Returns the total number of runs (candidates × seeds) and the candidates' scenario hashes.
pub fn extent(candidates: &[Candidate], seeds: &Range<u64>) -> (u64, Vec<String>) {
    let runs = (seeds.end - seeds.start).saturating_mul(candidates.len() as u64);
    (runs, candidates.iter().map(|candidate| candidate.loaded.hash.clone()).collect::<Vec<_>>())
}

/// Names the report of a study. Standard output stays the same whichever folder has it.
pub fn announce_report(folder: Option<&Path>) {
    if let Some(folder) = folder {
        say!("squall: the charts are in {}", folder.join(reports::pages::folder::PAGE).display());
    }
}

/// Returns this process's command line, without the options that do not affect results. `program` has the names of
/// `--env`.
pub fn canonical_command() -> String {
    let mut words = vec![program().to_string()];
    let mut typed = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
    while let Some(word) = typed.next() {
        let name = word.split('=').next().unwrap_or_default();
        if ["--jobs", "--out", "--shard", "--env"].contains(&name) {
            if name == word {
                typed.next();
            }
        } else if word != "--json" {
            words.push(quoted(&word));
        }
    }
    words.join(" ")
}

/// Reports runs that hit a resource limit (their results are incomplete) and runs that panicked. Returns exit code 3 if
/// any panicked, and 1 for any other error.
pub fn report_incomplete(candidates: &[Candidate], worlds: &RunTable) -> Option<ExitCode> {
    let loaded = |key: RunKey| &candidates[key.candidate].loaded;
    if let Some((key, reason)) = worlds.limited().next() {
        let (count, scenario) = (worlds.limited().count(), loaded(key));
        let replay = command("run", &scenario.name, &scenario.overrides, key.seed);
        say!(
            "squall: {count} run{} cut short; the first {reason}\n  {replay}",
            if count == 1 { "" } else { "s" }
        );
    }
    report_panics(worlds.panics().map(|(key, reason)| (loaded(key), key.seed, reason)))
        .or(has_error(worlds).then_some(ExitCode::FAILURE))
}

/// Maximum number of panics listed. The rest are only counted.
const PANICS_SHOWN: usize = 3;

/// Reports runs that panicked and so have no result. Returns exit code 3 if there are any.
pub fn report_panics<'a>(
    panics: impl Iterator<Item = (&'a ValidScenario, u64, &'a str)>,
) -> Option<ExitCode> {
    let mut count = 0;
    for (loaded, seed, message) in panics {
        count += 1;
        if count <= PANICS_SHOWN {
            let replay = command("run", &loaded.name, &loaded.overrides, seed);
            say!("squall: a run panicked, which is {}: {message}\n  {replay}", error::panic_blame());
        }
    }
    if count > PANICS_SHOWN {
        say!("squall: {} more runs panicked", count - PANICS_SHOWN);
    }
    (count > 0).then(|| ExitCode::from(3))
}

/// Marks a shard as finished unless it was stopped, and returns its exit code. A shard with a failed check exits
/// successfully, so that the scheduler does not retry it. A stopped shard exits with an error, so that the scheduler does.
pub fn end_shard(folder: &Folder, manifest: &Manifest, stopped: bool) -> Result<ExitCode, CliError> {
    if stopped {
        return Ok(super::signals::stopped_code());
    }
    folder.write(MANIFEST, manifest.to_text().as_bytes())?;
    Ok(ExitCode::SUCCESS)
}
