//! Opens the folder of `--out` before a command's first run: locks it, and checks that the command may write its files.

use std::path::Path;

use reports::pages::folder::PAGE;
use scenarios::campaigns::folder::Folder;
use scenarios::format::capsule::CAPSULE;
use scenarios::format::validated::ValidScenario;

use super::charts::{is_picture, is_study_chart};
use super::tables::{RUNS, TIMESERIES};
use super::{CORE, HISTORY_EDN, HISTORY_JSON, NODE_LOGS, RECORD, SERVERS, SLIDES};
use crate::cli::error::CliError;
use crate::shards::MANIFEST;

/// The results of the commands with many runs.
pub const RESULTS: [&str; 7] = [
    "capacity.json",
    "advise.json",
    "explore.json",
    "compare.json",
    "sweep.json",
    "metastable.json",
    "validate.json",
];

/// The files that a command writes into its folder.
#[derive(Clone, Copy)]
pub enum Contents<'a> {
    /// All files of the run with this seed.
    Run(&'a ValidScenario, u64),
    /// The page and the charts of a run.
    Report,
    /// The table, the page and the charts of many runs, and this one of the [`RESULTS`].
    Study(&'static str),
    /// The finished runs of a shard. It waits for the lock, because a cluster may start it again while it is exiting.
    Shard,
    /// The table and the page of a hunt. Its capsules take free names.
    Hunt,
    /// Files whose names the command finds out later.
    Other,
}

impl Contents<'_> {
    /// Returns those of a study, or of one of its shards.
    pub fn of_study(result: &'static str, is_shard: bool) -> Contents<'static> {
        if is_shard { Contents::Shard } else { Contents::Study(result) }
    }

    fn has(self, name: &str) -> bool {
        // Few commands need a chart such as `curve-2.svg`, so a user's copy can stay until one does.
        let is_chart = is_picture(name) && !name.trim_end_matches(".svg").ends_with(char::is_numeric);
        let is_of_study = is_chart && is_study_chart(name.trim_end_matches(".svg"));
        match self {
            Contents::Run(loaded, seed) => {
                let node = name.strip_prefix("node-logs/n").and_then(|rest| rest.strip_suffix(".log"));
                let is_log = node.is_some_and(|number| number.parse::<u32>().is_ok());
                let is_objective = name.starts_with("objective") && name.ends_with(".csv");
                let is_of_programs =
                    is_log || [CORE, NODE_LOGS, SERVERS, "servers/README.txt"].contains(&name);
                Contents::Report.has(name)
                    || [RECORD, HISTORY_EDN, HISTORY_JSON, TIMESERIES].contains(&name)
                    || is_objective
                    || super::service_csv::TABLES.contains(&name)
                    || name == CAPSULE && !is_run_of_capsule(loaded, seed)
                    || is_of_programs && loaded.scenario.model.external().is_some()
            }
            Contents::Report => name == PAGE || is_chart && !is_of_study,
            Contents::Study(result) => [PAGE, RUNS, result].contains(&name) || is_of_study,
            Contents::Shard => name == MANIFEST,
            Contents::Hunt => name == RUNS || name == PAGE && cfg!(feature = "reports"),
            Contents::Other => false,
        }
    }
}

/// Returns whether a run is that of a capsule as it is. If the capsule is the folder's own, it then stays.
fn is_run_of_capsule(loaded: &ValidScenario, seed: u64) -> bool {
    loaded.is_capsule && loaded.overrides.is_empty() && loaded.seed == Some(seed)
}

/// Opens the folder, if there is one. The command holds its lock until it drops the result.
///
/// # Errors
/// If another process has the lock, or a file cannot be written or would replace a user's work.
pub fn open(out: Option<&Path>, contents: Contents<'_>) -> Result<Option<Folder>, CliError> {
    let Some(dir) = out else { return Ok(None) };
    // A refusal leaves no lock file behind. A process that holds the lock may be about to list a new file.
    let check = || output::folder::check(dir, &|name| contents.has(name));
    if !dir.join(output::LOCK).exists() {
        check()?;
    }
    let folder = Folder::lock(dir, matches!(contents, Contents::Shard))?;
    check()?;
    if !matches!(contents, Contents::Shard) {
        super::sharing::protect(dir);
    }
    if !folder.is_locked() {
        say!("squall: {}: this file system has no locks; run only one squall here at a time", dir.display());
    }
    Ok(Some(folder))
}

/// Checks the subfolder of `--slides`.
pub fn check_slides(out: Option<&Path>, has_slides: bool) -> Result<(), CliError> {
    let is_slide = |name: &str| is_picture(&name.replace("-dark.svg", ".svg"));
    let dir = out.filter(|_| has_slides).map(|dir| dir.join(SLIDES));
    Ok(dir.iter().try_for_each(|dir| output::folder::check(dir, &is_slide))?)
}
