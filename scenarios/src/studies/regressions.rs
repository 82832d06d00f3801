//! Regression files: failing runs saved next to their scenario (`failover.capsules` for `failover.ron`) and replayed
//! before any new runs.
//!
//! A saved run keeps the cluster, clients, faults and seed with which it failed. It uses the scenario's current model
//! settings, because the fix may be a changed setting.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use checks::verdict::Verdict;

use crate::campaigns::disk::{RealDisk, replace};
use crate::format::build_id::program;
use crate::format::capsule::Capsule;
use crate::format::error::ScenarioError;
use crate::format::schema::Scenario;
use crate::format::validated::ValidScenario;
use crate::format::{library, limits};
use crate::runner::{CheckResult, Outcome, attempt, panics};

/// File extension of regression files.
const EXTENSION: &str = "capsules";

/// A scenario's regression file and the failing runs saved in it.
#[derive(Debug)]
pub struct Regressions {
    path: PathBuf,
    runs: Vec<SavedRun>,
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

impl Capsule {
    /// Replays the capsule and returns its failure, if any. If the capsule names a check, only that check or a panic
    /// counts as a failure.
    #[must_use]
    pub fn failure(&self) -> Option<Failure> {
        self.rerun().err()
    }

    /// Replays the capsule. Returns `Err` if the run fails, and otherwise any reasons why the pass is inconclusive.
    fn rerun(&self) -> Result<Vec<String>, Failure> {
        let outcome = attempt(&self.loaded, self.seed);
        if outcome.checks.iter().any(|check| check.name == panics::CHECK) {
            return Err(Failure::Panic);
        }
        let fails = match &self.check {
            Some(name) => outcome.checks.iter().any(|check| check.name == *name && check.verdict.is_fail()),
            None => !outcome.as_expected,
        };
        if fails {
            return Err(Failure::Check(Box::new(outcome)));
        }
        if let Some(limit) = outcome.checks.iter().find(|check| check.name == limits::CHECK) {
            return Ok(vec![limit.detail.clone()]);
        }
        let matching = outcome.checks.iter().filter(|check| Some(&check.name) == self.check.as_ref());
        let undecided = matching.filter(|check| check.verdict != Verdict::Pass);
        let undecided = undecided.map(|check| format!("\"{}\" is undecided: {}", check.name, check.detail));
        Ok(undecided.chain(outcome.unapplied(&self.loaded)).collect())
    }
}

/// The result of replaying all saved regression runs.
#[derive(Clone, Debug, Default)]
pub struct ReplayResult {
    /// Runs that still fail.
    pub failing: Vec<Failing>,
    /// Name and reasons for each run that passed inconclusively, because the scenario changed or the run has no
    /// verdict.
    pub stale: Vec<(String, Vec<String>)>,
}

impl Failing {
    /// Returns the failed check, or `None` if the run panicked.
    #[must_use]
    pub fn check(&self) -> Option<&CheckResult> {
        let Failure::Check(outcome) = &self.failure else { return None };
        let is_own =
            |check: &&CheckResult| self.capsule.check.as_ref().is_none_or(|name| check.name == *name);
        outcome.checks.iter().filter(is_own).find(|check| check.verdict.is_fail())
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

    /// Returns whether the run fails the check `name` with the given anomaly.
    #[must_use]
    pub fn is_like(&self, name: &str, anomaly: &str) -> bool {
        self.result().is_some_and(|check| match &check.verdict {
            Verdict::Fail(witness) => check.name == name && witness.anomaly == anomaly,
            _ => false,
        })
    }
}

impl Regressions {
    /// Reads the regression file next to a scenario. Returns `None` if the scenario is not a file (library, generated
    /// or capsule), or has overrides other than limits.
    ///
    /// # Errors
    /// The file exists but cannot be read.
    pub fn beside(loaded: &ValidScenario) -> Result<Option<Regressions>, ScenarioError> {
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
        let capsules = Capsule::parse_all(&text, &path.display().to_string(), &loaded.scenario.model)?;
        let runs: Vec<_> = capsules.into_iter().map(|(text, capsule)| SavedRun { text, capsule }).collect();
        Ok(Some(Regressions { path, runs }))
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
    pub fn changed_settings(&self, loaded: &ValidScenario) -> String {
        let now = settings(&loaded.scenario);
        let mut changed = BTreeSet::new();
        for saved in self.runs.iter().filter_map(|saved| Capsule::parse(&saved.text, &loaded.name).ok()) {
            let then = settings(&saved.loaded.scenario);
            let differs = |(name, value): &(&String, &String)| then.get(*name) != Some(*value);
            changed.extend(now.iter().filter(differs).map(|(name, _)| name.clone()));
        }
        changed.into_iter().collect::<Vec<_>>().join(", ")
    }

    /// Replays all saved runs.
    #[must_use]
    pub fn repeat(&self) -> ReplayResult {
        let mut repeated = ReplayResult::default();
        for (index, saved) in self.runs.iter().enumerate() {
            let (name, capsule) = (self.name(index), saved.capsule.clone());
            match capsule.rerun() {
                Err(failure) => repeated.failing.push(Failing { name, failure, capsule }),
                Ok(unapplied) if !unapplied.is_empty() => repeated.stale.push((name, unapplied)),
                Ok(_) => {}
            }
        }
        repeated
    }

    /// Returns the name that commands accept for a saved run, such as `failover.capsules:2`.
    fn name(&self, index: usize) -> String {
        format!("{}:{}", self.path.display(), index + 1)
    }

    /// Saves a run, replacing any entry with the same seed, check and scenario. Returns the run's name.
    ///
    /// # Errors
    /// The file cannot be written. It is left unchanged.
    pub fn keep(&mut self, capsule: Capsule) -> io::Result<String> {
        let same = |saved: &SavedRun| {
            let existing = &saved.capsule;
            (existing.seed, &existing.check, &existing.loaded.hash)
                == (capsule.seed, &capsule.check, &capsule.loaded.hash)
        };
        let index = self.runs.iter().position(same).unwrap_or(self.runs.len());
        let before = match self.runs.get(index) {
            Some(saved) => saved.text.split("Capsule(").next().unwrap_or_default().to_string(),
            None if index == 0 => file_header(&self.path),
            None => "\n".to_string(),
        };
        let saved = SavedRun { text: before + &capsule.body(), capsule };
        if self.runs.get(index).is_none_or(|existing| existing.text != saved.text) {
            self.runs.splice(index..self.runs.len().min(index + 1), [saved]);
            let text: String = self.runs.iter().map(|saved| saved.text.as_str()).collect();
            replace(&RealDisk, &self.path, text.as_bytes())?;
        }
        Ok(self.name(index))
    }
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
    use super::Regressions;
    use crate::format::capsule::Capsule;
    use crate::resolve::load;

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
            let saved = Regressions::beside(&loaded).unwrap_or_else(|reason| panic!("{reason}"));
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
        let fails = |seed: &u64| capsule(*seed).failure().is_some();
        let seeds: Vec<u64> = (1..50).filter(fails).take(2).collect();
        let names: Vec<String> =
            seeds.iter().map(|seed| saved.keep(capsule(*seed)).expect("written")).collect();
        let text = std::fs::read_to_string(saved.path()).expect("the file");
        assert_eq!(saved.keep(capsule(seeds[0])).expect("written"), names[0], "it is there already");
        assert_eq!(std::fs::read_to_string(saved.path()).expect("the file"), text);

        let failing = beside(&[]).1.expect("a scenario with a file").repeat().failing;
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
        assert!(beside(&[]).1.expect("a scenario with a file").repeat().failing.is_empty());
        std::fs::remove_dir_all(&folder).expect("removed");
    }

    #[test]
    fn a_scenario_of_the_library_has_no_file_beside_it() {
        let loaded = load("solo/restart", &[]).expect("a scenario");
        assert!(Regressions::beside(&loaded).expect("nothing to read").is_none());
    }
}
