//! Merges the output directories of a job's shards into one result.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

use bugs::hunt::Hunt;
use bugs::hunt::shard::{HUNTS, seeds_of};
use scenarios::campaigns::RunTable;
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::{RUNS, WORLDS};
use scenarios::campaigns::log_format::Builds;
use scenarios::campaigns::manifest::RunManifest;
use scenarios::campaigns::premises::PremiseFile;
use scenarios::campaigns::seeds::{SeedShard, Seeds};
use scenarios::explore::{Exploration, LoggedRun};
use scenarios::format::build_id::build;
use scenarios::format::error::ScenarioError;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use studies::compare::dominance::MARGIN;
use studies::compare::file::sources;
use studies::compare::study::{Findings, Study};
use studies::compare::{Plan, Vary, candidates};
use studies::looks::Looks;
use studies::sweep;
use tempfile::SpooledTempFile;

use super::collector::{RunCollector, Shard};
use super::manifest::{ComparisonJob, Job, MANIFEST, Manifest};

/// The combined result and run log of a job's shards.
pub struct Merged {
    pub found: MergedResult,
    /// File name of the log to write `lines` to.
    pub log: &'static str,
    /// The combined log lines of all shards.
    pub lines: SpooledTempFile,
    /// The scenarios that the logged runs used.
    pub recipe: RunManifest,
}

/// The merged result, by kind of job.
pub enum MergedResult {
    Exploration(Box<ValidScenario>, Box<Exploration>),
    Comparison(Box<Findings>),
    Sweep(Box<sweep::Findings>),
    Hunt(Box<ValidScenario>, Box<Hunt>),
}

/// Merges the runs that an interrupted exploration completed. `whole` is the manifest of the entire job.
///
/// # Errors
/// A log is unreadable, or the local scenario differs from the one that the shards ran.
pub fn merge_stopped(whole: &Manifest, dirs: &[PathBuf]) -> Result<Merged, ScenarioError> {
    let (mut parts, mut recipe): (BTreeMap<SeedShard, Shard>, RunManifest) =
        (BTreeMap::new(), RunManifest::default());
    for (dir, index) in dirs.iter().zip(0..) {
        let (folder, part) = (Folder::to_read(dir), SeedShard { index, of: dirs.len() as u64 });
        recipe.add_all(RunManifest::read(&folder)?);
        parts.insert(part, Shard { dir: dir.clone(), manifest: whole.clone(), builds: Builds::This });
    }
    let mut collector = RunCollector::new(&parts, RUNS, false);
    let found = merge_exploration(whole, &recipe, &mut collector)?;
    Ok(Merged { found, log: RUNS, lines: collector.lines, recipe })
}

/// Merges the shards in `dirs`.
///
/// # Errors
/// A directory has no manifest. Shards belong to different jobs or builds. A shard is missing, duplicated or
/// unfinished. The local scenario differs from the one that the shards ran.
pub fn merge(dirs: &[PathBuf]) -> Result<Merged, ScenarioError> {
    let (mut parts, mut recipe): (BTreeMap<SeedShard, Shard>, RunManifest) =
        (BTreeMap::new(), RunManifest::default());
    for dir in dirs {
        let folder = Folder::to_read(dir);
        let manifest = manifest(dir, &folder)?;
        if let Some(first) = parts.values().next() {
            check_same_job(&first.dir, &first.manifest, dir, &manifest)?;
        }
        let log = log_of(&manifest.job);
        if !dir.join(log).exists() {
            return refuse(format!("{}: there is no {log}", dir.display()));
        }
        // The programs that a scenario starts are a part of the build, from the moment when it is loaded.
        let own = RunManifest::read(&folder)?;
        if manifest.version.starts_with(&format!("{}.", build())) {
            own.scenarios().keys().try_for_each(|hash| own.scenario(hash).map(drop))?;
        }
        if let Some(reason) = PremiseFile::read(&folder, log)?.failure_of_shard() {
            return refuse(format!("{}: {reason} since this shard ran; run it again", dir.display()));
        }
        // Accept hunt logs from other builds too: a hunt's failures are capsules, and each capsule records its own
        // build.
        let builds =
            if manifest.job.hunt && manifest.version != build() { Builds::All } else { Builds::This };
        let part = manifest.part;
        if let Some(other) = parts.insert(part, Shard { dir: dir.clone(), manifest, builds }) {
            let (a, b) = (other.dir.display(), dir.display());
            return refuse(format!("{a} and {b} are both part {}/{}", part.index, part.of));
        }
        recipe.add_all(own);
    }
    let Some(Shard { dir, manifest: first, .. }) = parts.values().next() else {
        return refuse("there is nothing to merge".into());
    };
    if first.version != build() && !first.job.hunt {
        let (dir, theirs) = (dir.display(), &first.version);
        return refuse(format!(
            "{dir} was made by squall {theirs}, this is {}: merge it with the build that made it",
            build()
        ));
    }
    let of = first.part.of;
    let missing: Vec<u64> =
        (0..of).filter(|i| !parts.contains_key(&SeedShard { index: *i, of })).take(10).collect();
    if !missing.is_empty() {
        let names: Vec<String> = missing.iter().map(|i| format!("{i}/{of}")).collect();
        let count = of - parts.len() as u64;
        let more = if count > 10 { ", …" } else { "" };
        return refuse(format!("{count} of {of} parts are missing: {}{more}", names.join(", ")));
    }
    let mut collector = RunCollector::new(&parts, log_of(&first.job), true);
    let found = match (&first.job.comparison, &first.job.sweep) {
        (Some(comparison), _) => merge_comparison(&first.job, comparison, &mut collector)?,
        (None, Some(spec)) => merge_sweep(&first.job, spec, &mut collector)?,
        (None, None) if first.job.hunt => merge_hunt(first, &recipe, &mut collector)?,
        (None, None) => merge_exploration(first, &recipe, &mut collector)?,
    };
    Ok(Merged { found, log: log_of(&first.job), lines: collector.lines, recipe })
}

/// Returns whether a file that the runs of a finished shard have read has changed.
#[must_use]
pub fn is_stale(dir: &Path) -> bool {
    let folder = Folder::to_read(dir);
    let premises = manifest(dir, &folder).and_then(|own| PremiseFile::read(&folder, log_of(&own.job)));
    premises.is_ok_and(|premises| premises.failure_of_shard().is_some())
}

fn log_of(job: &Job) -> &'static str {
    match job {
        Job { hunt: true, .. } => HUNTS,
        Job { comparison: None, sweep: None, .. } => RUNS,
        _ => WORLDS,
    }
}

fn refuse<T>(message: String) -> Result<T, ScenarioError> {
    Err(ScenarioError::Comparison(message))
}

fn manifest(dir: &Path, folder: &Folder) -> Result<Manifest, ScenarioError> {
    let path = dir.join(MANIFEST);
    let Some(text) = folder.read(MANIFEST)? else {
        if !dir.is_dir() {
            return refuse(format!("{}: there is no such folder", dir.display()));
        }
        return refuse(format!(
            "{} is not a finished shard: it has no {MANIFEST}. A command with --shard and --out writes it at its end",
            dir.display()
        ));
    };
    serde_json::from_slice(&text).map_err(|reason| {
        ScenarioError::Comparison(format!("{}: not a shard's manifest: {reason}", path.display()))
    })
}

/// Checks that two shards belong to the same job, and reports the first difference.
fn check_same_job(a_dir: &Path, a: &Manifest, b_dir: &Path, b: &Manifest) -> Result<(), ScenarioError> {
    let (a_name, b_name) = (a_dir.display(), b_dir.display());
    let differ = |what: &str, x: String, y: String| {
        refuse(format!("{a_name} and {b_name} differ in {what}: {x} and {y}"))
    };
    if a.version != b.version {
        return differ("version", a.version.clone(), b.version.clone());
    }
    if a.part.of != b.part.of {
        return differ("the number of parts", a.part.of.to_string(), b.part.of.to_string());
    }
    if a.job.seeds != b.job.seeds {
        let words = |seeds: &Range<u64>| format!("{} to {}", seeds.start, seeds.end.saturating_sub(1));
        return differ("seeds", words(&a.job.seeds), words(&b.job.seeds));
    }
    if a.job.scenarios != b.job.scenarios {
        return differ("scenario", a.job.scenarios.join(" "), b.job.scenarios.join(" "));
    }
    if a.job.overrides != b.job.overrides {
        return differ("--set", a.job.overrides.join(" "), b.job.overrides.join(" "));
    }
    if a.job.hashes != b.job.hashes {
        return differ("scenario (its contents or varied fields)", a.job.varied(), b.job.varied());
    }
    if a.job != b.job {
        return refuse(format!("{a_name} and {b_name} differ in metrics, baseline, precision or design"));
    }
    Ok(())
}

fn check_hashes(names: &[String], here: &[&str], there: &[String]) -> Result<(), ScenarioError> {
    if here.len() == there.len() && here.iter().zip(there).all(|(here, there)| here == there) {
        return Ok(());
    }
    refuse(format!("{}: the local scenario differs from the one that the shards ran", names.join(" ")))
}

/// Loads the single scenario of an exploration or hunt. Prefers the copy saved with the shards, since the original file
/// may have moved.
fn load_job_scenario(manifest: &Manifest, recipe: &RunManifest) -> Result<ValidScenario, ScenarioError> {
    let job = &manifest.job;
    let kept = recipe.scenario(job.hashes.first().map_or("", String::as_str));
    // Another build may hash the same scenario differently, so only the saved copy is known to be the right one.
    if manifest.version != build() {
        crate::cli::notes::dropped_in(recipe);
        return kept;
    }
    let name = job.scenarios.first().cloned().unwrap_or_default();
    let loaded = kept.or_else(|_| load(&name, &job.overrides))?;
    check_hashes(&job.scenarios, &[&loaded.hash], &job.hashes)?;
    Ok(loaded)
}

fn merge_exploration(
    manifest: &Manifest,
    recipe: &RunManifest,
    collector: &mut RunCollector,
) -> Result<MergedResult, ScenarioError> {
    let job = &manifest.job;
    let loaded = load_job_scenario(manifest, recipe)?;
    let seeds = |part| Seeds::of(part, job.seeds.start, job.seeds.clone());
    let is_stopped = !collector.require_all;
    let mut exploration = collector
        .fold::<LoggedRun, _>(&job.hashes, seeds, |runs| Exploration::of(&loaded, runs, is_stopped))?;
    bugs::regressions::settle_exploration(&loaded, &mut exploration);
    Ok(MergedResult::Exploration(Box::new(loaded), Box::new(exploration)))
}

fn merge_hunt(
    manifest: &Manifest,
    recipe: &RunManifest,
    collector: &mut RunCollector,
) -> Result<MergedResult, ScenarioError> {
    let job = &manifest.job;
    let loaded = load_job_scenario(manifest, recipe)?;
    // The log has one line per hunt, keyed by its first seed.
    let seeds = |part| {
        let first = seeds_of(part, &job.seeds).start;
        Seeds::all(first..first.saturating_add(1))
    };
    let parts = collector.runs::<Hunt>(&job.hashes, seeds)?;
    let hunts: Vec<_> = collector
        .parts
        .values()
        .zip(&parts)
        .map(|(shard, (_, hunt))| (shard.dir.display(), hunt.options()))
        .collect();
    for ((a, first), (b, second)) in hunts.iter().zip(hunts.iter().skip(1)) {
        if let Some(flags) = first.difference(second) {
            return refuse(format!("{a} and {b} differ in --by or --keep-settings: {flags}"));
        }
    }
    let found = Hunt::of_parts(job.seeds.start, parts.into_iter().map(|(_, part)| part));
    Ok(MergedResult::Hunt(Box::new(loaded), Box::new(found)))
}

fn merge_comparison(
    job: &Job,
    comparison: &ComparisonJob,
    collector: &mut RunCollector,
) -> Result<MergedResult, ScenarioError> {
    let vary: Vec<Vary> = comparison
        .vary
        .iter()
        .map(|(path, values)| Vary { path: path.clone(), values: values.clone() })
        .collect();
    let candidates = candidates(&sources(&job.scenarios)?.0, &job.overrides, &vary)?;
    let here: Vec<&str> = candidates.iter().map(|candidate| candidate.loaded.hash.as_str()).collect();
    check_hashes(&job.scenarios, &here, &job.hashes)?;
    let read = |text: &String| text.parse().unwrap_or_else(|never| match never {});
    let plan = Plan {
        candidates,
        baseline: comparison.baseline,
        metrics: comparison.metrics.iter().map(read).collect(),
        bounds: comparison
            .bounds
            .iter()
            .map(|text| text.parse())
            .collect::<Result<_, _>>()
            .or_else(refuse)?,
        seeds: job.seeds.clone(),
        precision: comparison.precision,
        seeds_max: comparison.seeds_max,
        looks: Looks::default(),
        part: SeedShard::WHOLE,
        margin: comparison.margin.unwrap_or(MARGIN),
        typed_names: Default::default(),
    };
    let mut worlds = plan.empty_table();
    worlds.add(collector.runs(&job.hashes, |part| plan.seeds_of(part, plan.seeds.clone()))?);
    let rest = plan.seeds.end..plan.until(&worlds);
    worlds.add(collector.runs(&job.hashes, |part| plan.seeds_of(part, rest.clone()))?);
    let study = Study::of_shards(job.scenarios.clone(), job.overrides.clone(), vary, plan);
    let mut findings = study.judge(worlds);
    findings.settle(&|loaded, outcome| drop(bugs::regressions::settle(loaded, outcome)));
    Ok(MergedResult::Comparison(Box::new(findings)))
}

fn merge_sweep(
    job: &Job,
    spec: &sweep::Spec,
    collector: &mut RunCollector,
) -> Result<MergedResult, ScenarioError> {
    let name = job.scenarios.first().cloned().unwrap_or_default();
    let plan = sweep::Plan::new(&name, &job.overrides, spec.clone(), job.seeds.clone())?;
    let here: Vec<&str> = plan.candidates.iter().map(|candidate| candidate.loaded.hash.as_str()).collect();
    check_hashes(&job.scenarios, &here, &job.hashes)?;
    let mut worlds = RunTable::default();
    worlds.add(collector.runs(&job.hashes, |part| Seeds::of(part, job.seeds.start, job.seeds.clone()))?);
    let mut findings = sweep::Findings::of_shards(plan, &job.overrides, worlds);
    findings.settle(&|loaded, outcome| drop(bugs::regressions::settle(loaded, outcome)));
    Ok(MergedResult::Sweep(Box::new(findings)))
}
