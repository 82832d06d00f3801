//! What `explore`, `compare`, `sweep`, `advise` and `metastable` share: the folder of `--out`, the runs that are in it already, and
//! worlds that panicked.

use std::ops::Range;
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::AtomicBool;

use scenarios::campaign::folder::Folder;
use scenarios::campaign::part::Part;
use scenarios::campaign::{Campaign, Candidate, WorldKey, Worlds};
use scenarios::plain::quoted;
use scenarios::replay::command;
use scenarios::sim_core::lists::CollectVec as _;
use scenarios::{Loaded, ScenarioError, program};

use crate::progress::Meter;
use crate::trouble::{self, Trouble, cannot};
use crate::{atomic_write, own, unwritten};

/// A file that squall did not write, and would replace.
pub fn foreign(path: &Path) -> Trouble {
    cannot(format!(
        "{}: squall did not write this file and would overwrite it; choose another --out",
        path.display()
    ))
}

/// Opens the folder of `--out` for a command whose only result is its files. No other process writes into it from now on.
///
/// # Errors
/// The folder cannot be written, or squall would replace somebody else's file in it.
pub fn folder(out: Option<&Path>) -> Result<Option<Folder>, Trouble> {
    out.map(|dir| enter(dir, Folder::open)?).transpose()
}

/// Opens the folder of `--out` for a command that prints a result. If the folder cannot be written, returns `None` and defers
/// the error: write only to the path of the returned folder.
///
/// A shard has no result but its files, so it fails at once. A cluster may restart a shard while its previous process is still
/// ending, so a shard waits for the lock.
///
/// # Errors
/// Another process is writing into the folder, probably for the same job.
pub fn folder_of(out: Option<&Path>, shard: Option<Part>) -> Result<Option<Folder>, Trouble> {
    let Some(dir) = out else { return Ok(None) };
    match shard {
        Some(_) => enter(dir, Folder::open_when_free)?.map(Some),
        None => Ok(unwritten::defer_and_warn(enter(dir, Folder::open)?)),
    }
}

/// The outer error means that another process holds the lock, the inner one that the folder cannot be written.
fn enter(
    dir: &Path,
    open: fn(&Path) -> Result<Folder, ScenarioError>,
) -> Result<Result<Folder, Trouble>, Trouble> {
    if let Err(trouble) = atomic_write::make_dir(dir) {
        return Ok(Err(trouble));
    }
    if let Some(path) = own::foreign(dir) {
        return Ok(Err(foreign(&path)));
    }
    let folder = match open(dir) {
        Ok(folder) => folder,
        Err(busy @ ScenarioError::Folder(_)) => return Err(busy.into()),
        Err(error) => return Ok(Err(error.into())),
    };
    if !folder.is_locked() {
        say!("squall: {}: this file system has no locks; run only one squall here at a time", dir.display());
    }
    Ok(Ok(folder))
}

/// A campaign that resumes from the runs in the folder. `mine` recognises its scenarios by their hashes. If the folder's log
/// cannot be used, the campaign runs without one, and a shard fails.
pub fn open<'a>(
    (folder, shard): (Option<&'a Folder>, Option<Part>),
    log: &'static str,
    (jobs, meter, stop): (usize, &'a Meter, &'a AtomicBool),
    mine: impl Fn(&str) -> bool,
) -> Result<Campaign<'a>, Trouble> {
    let in_memory = || Campaign::new(jobs, meter, stop);
    let Some(folder) = folder else { return Ok(in_memory()) };
    let stored = in_memory().keep_in(folder, log, &own_command());
    let campaign = match shard {
        Some(_) => stored?,
        None => unwritten::defer_and_warn(stored).unwrap_or_else(in_memory),
    };
    let (known, others) = campaign.log().map_or((0, 0), |log| log.found().sizes(mine));
    let dir = folder.path().display();
    if known > 0 {
        say!("squall: reusing {known} finished runs already in {dir}");
    }
    if others > 0 {
        say!("squall: keeping {others} runs of other scenarios or builds in {dir}");
    }
    Ok(campaign)
}

/// Closes a campaign and writes its result into the folder. Returns the folder's path if everything was written, and defers the
/// error otherwise.
pub fn finish<'a>(
    campaign: &mut Campaign,
    folder: Option<&'a Folder>,
    write: impl FnOnce(&Folder) -> Result<(), Trouble>,
) -> Option<&'a Path> {
    let folder = folder.filter(|_| campaign.log().is_some())?;
    unwritten::defer(campaign.close())?;
    unwritten::defer(write(folder)).map(|()| folder.path())
}

/// How many runs these candidates have with these seeds, and their hashes.
pub fn extent(candidates: &[Candidate], seeds: &Range<u64>) -> (u64, Vec<String>) {
    let runs = (seeds.end - seeds.start).saturating_mul(candidates.len() as u64);
    (runs, candidates.iter().map(|own| own.loaded.hash.clone()).collect_vec())
}

/// The command that was typed, without the options that change no result.
fn own_command() -> String {
    let mut words = vec![program().to_string()];
    let mut typed = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
    while let Some(word) = typed.next() {
        let name = word.split('=').next().unwrap_or_default();
        if ["--jobs", "--out", "--shard"].contains(&name) {
            if name == word {
                typed.next();
            }
        } else if word != "--json" {
            words.push(quoted(&word));
        }
    }
    words.join(" ")
}

/// Tells of worlds that a limit ended, which lack what would have come later, and of those that panicked: exit code 3, if
/// there are any.
pub fn cut_short(candidates: &[Candidate], worlds: &Worlds) -> Option<ExitCode> {
    let loaded = |key: WorldKey| &candidates[key.candidate].loaded;
    if let Some((key, why)) = worlds.limited().next() {
        let (count, own) = (worlds.limited().count(), loaded(key));
        let replay = command("run", &own.name, &own.overrides, key.seed);
        say!(
            "squall: {count} run{} cut short; the first {why}\n  {replay}",
            if count == 1 { "" } else { "s" }
        );
    }
    panicked(worlds.panics().map(|(key, why)| (loaded(key), key.seed, why)))
}

/// How many panics are listed before the rest is only counted.
const PANICS_SHOWN: usize = 3;

/// Reports worlds that panicked: no result follows from them. Exit code 3, if there are any.
pub fn panicked<'a>(panics: impl Iterator<Item = (&'a Loaded, u64, &'a str)>) -> Option<ExitCode> {
    let mut count = 0;
    for (loaded, seed, message) in panics {
        count += 1;
        if count <= PANICS_SHOWN {
            let replay = command("run", &loaded.name, &loaded.overrides, seed);
            say!("squall: a run panicked, which is {}: {message}\n  {replay}", trouble::fault());
        }
    }
    if count > PANICS_SHOWN {
        say!("squall: {} more runs panicked", count - PANICS_SHOWN);
    }
    (count > 0).then(|| ExitCode::from(3))
}
