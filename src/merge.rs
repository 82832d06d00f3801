//! `squall merge`: combines the shards of a job. The result is byte-identical to running the job on one machine.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::campaign::folder::Folder;
use scenarios::campaign::log::Log;
use scenarios::campaign::recipe::{RECIPE, Recipe};
use scenarios::shard::{self, Found, Manifest, Merged};

use crate::trouble::Trouble;
use crate::{campaign, compare, explore, hunt, sweep, unwritten};

/// Options of `merge`.
#[derive(Debug, Args)]
pub struct MergeArgs {
    /// Directories written by `explore`, `compare`, `sweep` or `hunt` with --shard and --out
    #[arg(value_name = "DIR", required = true, value_hint = ValueHint::DirPath)]
    pub dirs: Vec<PathBuf>,
    /// Write the merged result to DIR
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Merges directories of shards.
pub fn merge(args: &MergeArgs) -> Result<ExitCode, Trouble> {
    let merged = shard::merge(&args.dirs)?;
    finish(&merged, args)?;
    Ok(match &merged.found {
        Found::Exploration(_, found) => explore::code(found),
        Found::Comparison(plan, found, worlds) => compare::code(plan, found, worlds),
        Found::Sweep(plan, found, worlds) => sweep::code(plan, found, worlds),
        Found::Hunt(_, found) => hunt::code(found),
    })
}

/// Merges the finished runs of an exploration that was cancelled early. Returns exit code 1, because the result is
/// incomplete.
pub fn stopped(whole: &Manifest, args: &MergeArgs) -> Result<ExitCode, Trouble> {
    finish(&shard::merge_stopped(whole, &args.dirs)?, args)?;
    Ok(ExitCode::from(1))
}

/// Writes and prints a merged result.
fn finish(merged: &Merged, args: &MergeArgs) -> Result<(), Trouble> {
    let folder = campaign::folder_of(args.out.as_deref(), None)?;
    let written = folder.as_ref().and_then(|own| unwritten::defer(write(own, merged)).map(|()| own.path()));
    match &merged.found {
        Found::Exploration(loaded, found) => {
            explore::print(loaded, found, written, args.json)?;
        }
        Found::Comparison(_, found, _) => compare::print(found, args.json)?,
        Found::Sweep(plan, found, _) => sweep::print(plan, found, args.json)?,
        Found::Hunt(loaded, found) => {
            if let Some(build) = found.bugs.iter().find_map(|bug| bug.capsule.build.as_ref()) {
                say!(
                    "squall: squall {build} found these failures; run their capsules to see whether they still fail"
                );
            }
            hunt::print_merged(loaded, found, written, args.json)?;
        }
    }
    Ok(())
}

/// Writes a merged result to `folder`, keeping the runs already stored there.
fn write(folder: &Folder, merged: &Merged) -> Result<(), Trouble> {
    let log = Log::open(folder, merged.log)?;
    let mut recipe = Recipe::read(folder)?;
    recipe.add_all(merged.recipe.clone());
    folder.write(RECIPE, recipe.to_text().as_bytes())?;
    log.add_lines(&merged.lines);
    log.close()?;
    match &merged.found {
        Found::Exploration(loaded, found) => explore::write_result(folder, loaded, found),
        Found::Comparison(_, found, _) => compare::write_result(folder, found, false),
        Found::Sweep(plan, found, _) => sweep::write_result(folder, plan, found),
        // `hunt::print_merged` writes a hunt's files, because it prints their names.
        Found::Hunt(..) => Ok(()),
    }
}
