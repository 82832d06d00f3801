//! Regression files: failing runs saved next to their scenario (`failover.capsules` for `failover.ron`) and replayed
//! before any new runs.
//!
//! A saved run keeps the cluster, clients, faults and seed with which it failed. It uses the scenario's current model
//! settings, because the fix may be a changed setting, except for the knobs that a hunt turned. `nearby` decides whether a
//! saved run's bug is still there, with the runs that `variants` generates.

mod nearby;
mod saved_run;
mod settle;
mod variants;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use scenarios::format::build_id::program;
use scenarios::format::capsule::Capsule;
use scenarios::format::error::ScenarioError;
use scenarios::format::library;
use scenarios::format::schema::{ModelSpec, Scenario};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::failure::{FailureId, Strictness};
use scenarios::runner::knobs::Knobs;
use scenarios::runner::{CheckResult, Outcome, attempt, panics};

use crate::safety::judges;
pub use nearby::{Recheck, failing_nearby, failure_of, recheck};
pub use settle::{settle, settle_exploration};

/// File extension of regression files.
const EXTENSION: &str = "capsules";

/// A scenario's regression file and the failing runs saved in it.
#[derive(Debug)]
pub struct Regressions {
    path: PathBuf,
    runs: Vec<SavedRun>,
    /// The scenario's model, whose settings replace those of the saved runs.
    model: ModelSpec,
}

/// One saved run in a regression file.
#[derive(Debug)]
struct SavedRun {
    /// Source text of the capsule, including the comment before it.
    text: String,
    capsule: Capsule,
}

/// The way in which a replayed run failed.
#[derive(Clone, Debug)]
pub enum Failure {
    /// A check fails.
    Check(Box<Outcome>),
    /// The run panics.
    Panic,
}

/// A saved regression run that still fails.
#[derive(Clone, Debug)]
pub struct Failing {
    /// Name that commands accept for this run, such as `failover.capsules:2`.
    pub name: String,
    pub capsule: Capsule,
    pub failure: Failure,
}

/// The result of [`Regressions::review`].
#[derive(Clone, Debug, Default)]
pub struct Review {
    /// Runs that fail: saved runs, and runs near saved runs that pass.
    pub failing: Vec<Failing>,
    /// Number of saved runs that pass, as do the runs near them.
    pub passing: usize,
    /// Name and state of each saved run that does not fail itself.
    pub others: Vec<(String, Recheck)>,
    /// Names of the saved runs that have no result, because the review ended early.
    pub undecided: Vec<String>,
}

impl Review {
    /// Returns the name of each saved run that tests nothing any more, with the reasons.
    pub fn stale(&self) -> impl Iterator<Item = (&str, &[String])> {
        self.others.iter().filter_map(|(name, state)| match state {
            Recheck::Stale(reasons) => Some((name.as_str(), reasons.as_slice())),
            _ => None,
        })
    }
}

/// Returns the first failed check, or the first with this name.
pub(crate) fn failed_check<'a>(checks: &'a [CheckResult], name: Option<&str>) -> Option<&'a CheckResult> {
    checks.iter().find(|check| name.is_none_or(|name| check.name == name) && check.verdict.is_fail())
}

impl Failing {
    /// Returns the failed check, or `None` if the run panicked.
    #[must_use]
    pub fn check(&self) -> Option<&CheckResult> {
        let Failure::Check(outcome) = &self.failure else { return None };
        failed_check(&outcome.checks, self.capsule.check.as_deref())
    }

    /// Returns the failed check, or the panic as a failed check. For a panic, repeats the run, because [`Failure`] does
    /// not store the panic's source line.
    #[must_use]
    pub fn result(&self) -> Option<CheckResult> {
        let Failure::Panic = self.failure else { return self.check().cloned() };
        attempt(&self.capsule.loaded, self.capsule.seed)
            .checks
            .into_iter()
            .find(|check| check.name == panics::CHECK)
    }

    fn id(&self) -> Option<FailureId> {
        FailureId::of(&self.result()?)
    }

    /// Returns whether the run fails the check of `failure` with its anomaly.
    #[must_use]
    pub fn has(&self, failure: &FailureId) -> bool {
        self.id().is_some_and(|own| own.is_same(failure, Strictness::Anomaly))
    }
}

impl Regressions {
    /// Reads the regression file next to a scenario. Returns `None` if the scenario is not a file (library, generated
    /// or capsule), or has overrides other than limits.
    ///
    /// # Errors
    /// The file exists but cannot be read.
    pub fn of_scenario(loaded: &ValidScenario) -> Result<Option<Regressions>, ScenarioError> {
        let source = Path::new(&loaded.name);
        let is_experiment = loaded.overrides.iter().any(|line| !line.starts_with("run.limits."));
        let is_file = library::text(&loaded.name).is_none() && source.is_file();
        if is_experiment || loaded.seed.is_some() || !is_file {
            return Ok(None);
        }
        let path = source.with_extension(EXTENSION);
        let text = match files::read(&path) {
            Ok(text) => text,
            Err(reason) if reason.kind() == io::ErrorKind::NotFound => String::new(),
            Err(reason) => {
                return Err(ScenarioError::Unreadable { path: path.display().to_string(), why: reason });
            }
        };
        let runs = saved_runs(&text, &path, &loaded.scenario.model)?;
        Ok(Some(Regressions { path, runs, model: loaded.scenario.model.clone() }))
    }

    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the number of saved runs.
    #[must_use]
    pub fn len(&self) -> usize {
        self.runs.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    /// Returns the comma-separated model settings that differ between `loaded` and any saved run. Such a change may be
    /// the fix, or may only have shifted the random draws.
    #[must_use]
    pub fn changes_from(&self, loaded: &ValidScenario) -> String {
        let mut changed = BTreeSet::new();
        for saved in &self.runs {
            let Ok(then) = Capsule::parse(&saved.text, &loaded.name) else { continue };
            let (then, now) = (settings(&then.loaded.scenario), settings(&saved.capsule.loaded.scenario));
            let differs = |(name, value): &(&String, &String)| then.get(*name) != Some(*value);
            changed.extend(now.iter().filter(differs).map(|(name, _)| name.clone()));
        }
        changed.into_iter().collect::<Vec<_>>().join(", ")
    }

    /// Replays all saved runs, and searches near those that pass with another fingerprint. Saves a failing run that the
    /// search finds, so that commands can name it, unless a saved run has the same failure. Also returns the error if the
    /// file cannot be written.
    pub fn review(&mut self) -> (Review, io::Result<()>) {
        self.review_until(&AtomicBool::new(false), &|| false)
    }

    /// Like [`Regressions::review`], but ends once `stop` is set. Once `is_late` returns true, still replays each saved
    /// run, but searches no more.
    pub fn review_until(
        &mut self,
        stop: &AtomicBool,
        is_late: &(dyn Fn() -> bool + Sync),
    ) -> (Review, io::Result<()>) {
        let is_stopped = || stop.load(Ordering::Relaxed);
        let is_over = || is_stopped() || is_late();
        let (mut review, mut found, mut written) = (Review::default(), Vec::new(), Ok(()));
        for (index, saved) in self.runs.iter().enumerate() {
            let name = self.name(index);
            let state = if is_stopped() { None } else { nearby::recheck_until(&saved.capsule, &is_over) };
            let Some(state) = state else {
                review.undecided.push(name);
                continue;
            };
            match state.clone() {
                Recheck::Fails(failure) => {
                    review.failing.push(Failing { name, capsule: saved.capsule.clone(), failure });
                    continue;
                }
                Recheck::FailsNearby(capsule, failure) => {
                    found.push(Failing { name: name.clone(), capsule: *capsule, failure });
                }
                Recheck::Moved(_) | Recheck::Passes => review.passing += 1,
                Recheck::Stale(_) => {}
            }
            review.others.push((name, state));
        }
        for mut run in found {
            let is_known =
                run.id().is_some_and(|failure| review.failing.iter().any(|known| known.has(&failure)));
            if !is_known {
                match self.add(run.capsule.clone()) {
                    Ok(name) => run.name = name,
                    Err(reason) => written = Err(reason),
                }
                review.failing.push(run);
            }
        }
        (review, written)
    }

    /// Returns the name that commands accept for a saved run, such as `failover.capsules:2`.
    fn name(&self, index: usize) -> String {
        format!("{}:{}", self.path.display(), index + 1)
    }

    /// Saves a run, replacing any entry with the same seed, check and scenario. Returns the run's name.
    ///
    /// # Errors
    /// The file cannot be written. It is left unchanged.
    pub fn add(&mut self, capsule: Capsule) -> io::Result<String> {
        let same = |saved: &SavedRun| {
            let existing = &saved.capsule;
            (existing.seed, &existing.check, &existing.loaded.hash)
                == (capsule.seed, &capsule.check, &capsule.loaded.hash)
        };
        let (path, mut index) = (self.path.clone(), 0);
        // A person or another process may have changed the file since it was read.
        let change = |text: &str| {
            if text != self.text() {
                self.runs = saved_runs(text, &path, &self.model).map_err(io::Error::other)?;
            }
            index = self.runs.iter().position(same).unwrap_or(self.runs.len());
            let (before, after) = text.split_at(self.text().len());
            let comment = match self.runs.get(index) {
                Some(saved) => saved.text.split("Capsule(").next().unwrap_or_default().to_string(),
                None if text.trim().is_empty() => file_header(&path),
                None if before.is_empty() || before.ends_with('\n') => format!("{after}\n"),
                None => "\n\n".into(),
            };
            let rest = if index < self.runs.len() { after } else { "" };
            let saved = SavedRun { text: comment + &capsule.body(), capsule: capsule.clone() };
            self.runs.splice(index..self.runs.len().min(index + 1), [saved]);
            Ok(self.text() + rest)
        };
        output::update(&path, change).map_err(|error| io::Error::from(error.reason))?;
        Ok(self.name(index))
    }

    /// Returns the scenarios of the saved runs.
    pub fn scenarios(&self) -> impl Iterator<Item = &ValidScenario> {
        self.runs.iter().map(|saved| &saved.capsule.loaded)
    }

    /// Returns the file's text up to the end of its last run.
    fn text(&self) -> String {
        self.runs.iter().map(|saved| saved.text.as_str()).collect()
    }
}

fn saved_runs(text: &str, path: &Path, model: &ModelSpec) -> Result<Vec<SavedRun>, ScenarioError> {
    let capsules = Capsule::parse_all(text, &path.display().to_string(), model)?;
    let saved = |(text, capsule): (String, _)| SavedRun { capsule: with_saved_knobs(capsule, &text), text };
    Ok(capsules.into_iter().map(saved).collect())
}

/// Gives a run with the current model settings the knobs that a hunt had turned in its `text`. The failure may need them,
/// and a knob cannot fix a safety bug. It can fix any other failure.
fn with_saved_knobs(capsule: Capsule, text: &str) -> Capsule {
    let ValidScenario { name, scenario, seed, dropped, .. } = &capsule.loaded;
    let is_safety = capsule.check.as_ref().is_some_and(|check| judges(&capsule.loaded, check));
    let (true, Ok(saved), Ok(knobs)) = (is_safety, Capsule::parse(text, name), Knobs::of(scenario, &[]))
    else {
        return capsule;
    };
    let mut scenario = scenario.clone();
    knobs.restore(&mut scenario, &saved.loaded.scenario);
    let loaded = ValidScenario { seed: *seed, dropped: dropped.clone(), ..ValidScenario::of(name, scenario) };
    Capsule { loaded, ..capsule }
}

/// Returns the settings of a scenario's model, by name.
fn settings(scenario: &Scenario) -> BTreeMap<String, String> {
    let model = serde_json::to_value(&scenario.model).unwrap_or_default();
    let fields = model.as_object().and_then(|model| model.values().next()?.as_object().cloned());
    fields.into_iter().flatten().map(|(name, value)| (name, value.to_string())).collect()
}

/// Returns the header comment for a new regression file.
fn file_header(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let program = program();
    format!(
        "// Failing runs. `cargo test` and `{program} hunt` run them before all others. Commit this file with the scenario.\n\
         // `{program} replay {name}:1` replays the first; remove a capsule to forget its run.\n"
    )
}

#[cfg(test)]
mod tests {
    use scenarios::format::capsule::Capsule;
    use scenarios::resolve::load;

    use super::Regressions;

    /// A scenario with one server that replies before syncing its disk and then loses power.
    const FORGETFUL: &str = r#"(
        about: "A server that forgets",
        model: Solo(durable: false),
        cluster: (nodes: 1, disk: (sync: "50ms")),
        network: (link: (latency: "1ms")),
        clients: [(count: 2, load: Open(rate: "50/s"), mix: (operations: [(Read, 1), (Write, 1)], keys: 1),
            retry: (timeout: "100ms", attempts: 5))],
        faults: [(when: At("1s"), target: All, fault: Crash(LoseUnsynced), lasts: Fixed("10ms"))],
        run: (duration: "2s"),
        checks: [Linearizable],
    )"#;

    #[test]
    fn a_kept_run_fails_until_the_model_is_cured() {
        let folder = std::env::temp_dir().join(format!("squall-kept-{}", std::process::id()));
        std::fs::create_dir_all(&folder).expect("a folder");
        let path = folder.join("mine.ron").display().to_string();
        std::fs::write(&path, FORGETFUL).expect("a file");
        let beside = |overrides: &[String]| {
            let loaded = load(&path, overrides).unwrap_or_else(|reason| panic!("{reason}"));
            let saved = Regressions::of_scenario(&loaded).unwrap_or_else(|reason| panic!("{reason}"));
            (loaded, saved)
        };
        let (loaded, saved) = beside(&[]);
        let mut saved = saved.expect("a scenario with a file");
        assert!(saved.is_empty() && !saved.path().exists());
        let capsule = |seed| Capsule {
            loaded: loaded.clone(),
            seed,
            fingerprint: None,
            check: Some("linearizable".into()),
            build: None,
        };
        let fails = |seed: &u64| super::failure_of(&capsule(*seed)).is_some();
        let seeds: Vec<u64> = (1..50).filter(fails).take(2).collect();
        let names: Vec<String> =
            seeds.iter().map(|seed| saved.add(capsule(*seed)).expect("written")).collect();
        let text = std::fs::read_to_string(saved.path()).expect("the file");
        assert_eq!(saved.add(capsule(seeds[0])).expect("written"), names[0], "it is there already");
        assert_eq!(std::fs::read_to_string(saved.path()).expect("the file"), text);

        let failing = beside(&[]).1.expect("a scenario with a file").review().0.failing;
        let found: Vec<&String> = failing.iter().map(|run| &run.name).collect();
        assert_eq!(found, names.iter().collect::<Vec<_>>());
        assert!(failing[0].check().is_some_and(|check| check.name == "linearizable"));
        // A saved run can be loaded by name. An ambiguous name gives an error that says what to type.
        assert_eq!(load(&names[1], &[]).expect("the second").seed(), seeds[1]);
        let several = load(&saved.path().display().to_string(), &[]).expect_err("two runs").to_string();
        assert!(several.contains("holds 2 runs") && several.contains(&names[0]), "{several}");
        assert!(load(&names[0].replace(":1", ":7"), &[]).is_err());

        // Saved runs are skipped when overrides are given. They pass once the fix is in the scenario file itself.
        assert!(beside(&["model.Solo.durable=true".into()]).1.is_none());
        std::fs::write(&path, FORGETFUL.replace("durable: false", "durable: true")).expect("a file");
        assert!(beside(&[]).1.expect("a scenario with a file").review().0.failing.is_empty());
        std::fs::remove_dir_all(&folder).expect("removed");
    }

    #[test]
    fn a_scenario_of_the_library_has_no_file_beside_it() {
        let loaded = load("solo/restart", &[]).expect("a scenario");
        assert!(Regressions::of_scenario(&loaded).expect("nothing to read").is_none());
    }
}
