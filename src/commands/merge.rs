//! `squall merge`: combines the shards of a job. The result is byte-identical to running the job on one machine.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::Log;
use scenarios::campaigns::manifest::RunManifest;

use crate::cli::arguments::Detail;
use crate::cli::error::CliError;
use crate::commands::{compare, explore, hunt, sweep};
use crate::out_dir::deferred_errors;
use crate::out_dir::folder::{self, Contents};
use crate::shards::{self, Manifest, Merged, MergedResult};

/// Options of `merge`.
#[derive(Debug, Args)]
pub struct MergeArgs {
    /// Directories written by `explore`, `compare`, `sweep` or `hunt` with --shard and --out
    #[arg(value_name = "DIR", required = true, value_hint = ValueHint::DirPath)]
    pub dirs: Vec<PathBuf>,
    /// Write the merged result to DIR
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print every metric, point or changed setting instead of a summary of one screen
    #[arg(long)]
    pub all: bool,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Merges directories of shards.
pub fn merge(args: &MergeArgs) -> Result<ExitCode, CliError> {
    let mut merged = shards::merge(&args.dirs)?;
    finish(&mut merged, args)?;
    Ok(match &merged.found {
        MergedResult::Exploration(_, found) => explore::exit_code(found),
        MergedResult::Comparison(findings) => compare::exit_code(findings),
        MergedResult::Sweep(findings) => sweep::exit_code(findings),
        MergedResult::Hunt(loaded, found) => hunt::exit_code(loaded, found),
    })
}

/// Merges the finished runs of an exploration that was cancelled early. Returns exit code 1, because the result is
/// incomplete.
pub fn merge_partial(whole: &Manifest, args: &MergeArgs) -> Result<ExitCode, CliError> {
    finish(&mut shards::merge_stopped(whole, &args.dirs)?, args)?;
    Ok(ExitCode::from(1))
}

/// Writes and prints a merged result.
fn finish(merged: &mut Merged, args: &MergeArgs) -> Result<(), CliError> {
    let contents = match &merged.found {
        MergedResult::Exploration(..) => Contents::Study("explore.json"),
        MergedResult::Comparison(..) => Contents::Study("compare.json"),
        MergedResult::Sweep(..) => Contents::Study("sweep.json"),
        MergedResult::Hunt(..) => Contents::Hunt,
    };
    let folder = folder::open(args.out.as_deref(), contents)?;
    let written =
        folder.as_ref().and_then(|dir| deferred_errors::defer(write(dir, merged)).map(|()| dir.path()));
    let detail = Detail::of(args.json, args.all);
    match &merged.found {
        MergedResult::Exploration(loaded, found) => {
            if found.may_hide_failures() {
                say!(
                    "squall: a failed assertion ends its run, and may hide others; explore those seeds without --shard to see them"
                );
            }
            explore::print(loaded, found, written, detail)?;
        }
        MergedResult::Comparison(findings) => compare::print(findings, written, detail)?,
        MergedResult::Sweep(findings) => sweep::print(findings, written, detail)?,
        MergedResult::Hunt(loaded, found) => {
            if let Some(build) = found.bugs.iter().find_map(|bug| bug.capsule.build.as_ref()) {
                say!(
                    "squall: squall {build} found these failures; run their capsules to see whether they still fail"
                );
            }
            hunt::print_merged(loaded, found, written, detail)?;
        }
    }
    Ok(())
}

/// Writes a merged result to `folder`, keeping the runs already stored there.
fn write(folder: &Folder, merged: &mut Merged) -> Result<(), CliError> {
    let mut log = Log::open(folder, merged.log)?;
    let mut recipe = RunManifest::read(folder)?;
    recipe.add_all(merged.recipe.clone());
    recipe.write(folder)?;
    log.add_lines(&mut merged.lines).map_err(shards::collector::temporary)?;
    log.close()?;
    match &merged.found {
        MergedResult::Exploration(loaded, found) => explore::write_result(folder, loaded, found),
        MergedResult::Comparison(findings) => compare::write_result(folder, findings, false),
        MergedResult::Sweep(findings) => sweep::write_result(folder, findings),
        // Nothing to write for a hunt. `hunt::print_merged` writes those files, because it also prints their names.
        MergedResult::Hunt(..) => Ok(()),
    }
}
