//! Verifies an output directory by rerunning every logged run from the saved scenarios and comparing the results with
//! the log.

use std::path::PathBuf;

use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::{RUNS, WORLDS};
use scenarios::campaigns::log_format::{Builds, Lines};
use scenarios::campaigns::manifest::{ManifestEntry, RUN_MANIFEST, RunManifest};
use scenarios::campaigns::seeds::Seeds;
use scenarios::campaigns::{Campaign, RunKey, RunSummary, Summarize};
use scenarios::explore::{Exploration, LoggedRun};
use scenarios::format::build_id::{VERSION, build, program};
use scenarios::format::capsule::Capsule;
use scenarios::format::error::ScenarioError;
use scenarios::format::escape::file_argument;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::replay::command;
use serde_json::{Value, json};

use crate::regressions::settle_exploration;

/// A rerun whose result differs from the logged result.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference {
    /// The scenario's name.
    pub scenario: String,
    /// Overrides applied to the scenario.
    pub overrides: Vec<String>,
    pub seed: u64,
    /// The first field that differs, with its logged and current values.
    pub what: String,
    /// The build that logged the run, if different from the current build.
    pub build: Option<String>,
}

/// Builds a capsule (a file that replays one run) for a run logged in an output directory. The capsule holds the
/// fingerprint from the log. If the directory has several scenarios, the overrides in `set` select one.
///
/// # Errors
/// `set` does not match exactly one scenario.
pub fn capsule(folder: &Folder, seed: u64, set: &[String]) -> Result<Capsule, ScenarioError> {
    let recipe = RunManifest::read(folder)?;
    let has_all = |listed: &ManifestEntry| set.iter().all(|wanted| listed.set.contains(wanted));
    let mut matching: Vec<_> = recipe.scenarios().iter().filter(|(_, listed)| has_all(listed)).collect();
    let mut logs = Vec::new();
    for name in [RUNS, WORLDS] {
        logs.push(Lines::read(folder, name, Builds::All)?.unwrap_or_default());
    }
    // After an edit of the file, or in another release, the same arguments give another hash. Keep the one that ran last.
    let last_run = |hash: &str| logs.iter().filter_map(|log| log.offset_of(hash, seed)).max();
    let all = matching.clone();
    matching.retain(|(hash, listed)| {
        let versions = all.iter().filter(|(_, other)| other.has_same_arguments(listed));
        versions.max_by_key(|(hash, _)| last_run(hash)).is_some_and(|(latest, _)| latest == hash)
    });
    let [(hash, _)] = matching.as_slice() else {
        let listed =
            if matching.is_empty() { recipe.scenarios().iter().collect::<Vec<_>>() } else { matching };
        let path = folder.path().display();
        // If overrides do not distinguish the scenarios, suggest their file names instead.
        let overrides_differ =
            listed.iter().enumerate().all(|(i, (_, a))| listed[..i].iter().all(|(_, b)| a.set != b.set));
        let how =
            if overrides_differ { "add the --set of one of them" } else { "replay the file of one of them" };
        let lines = listed.iter().take(LISTED_MAX).map(|(_, listed)| {
            let of = if overrides_differ { path.to_string() } else { listed.name.clone() };
            command("replay", &of, &listed.set, seed)
        });
        return Err(ScenarioError::Folder(format!(
            "{path}: runs of {} scenarios; {how}:\n  {}",
            listed.len(),
            lines.collect::<Vec<_>>().join("\n  ")
        )));
    };
    let mut fingerprint = None;
    for lines in &logs {
        let run = lines.get::<Value>(hash, seed).unwrap_or_default();
        fingerprint = fingerprint.or(fingerprint_of(&run).and_then(|text| text.parse().ok()));
    }
    Ok(Capsule { loaded: recipe.scenario(hash)?, seed, fingerprint, check: None, build: None })
}

/// Maximum number of scenarios listed in an error message.
const LISTED_MAX: usize = 5;

/// The result of rerunning the runs in an output directory.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct VerifyResult {
    /// Number of runs repeated.
    pub runs: u64,
    /// Runs whose results differ from the log.
    pub differences: Vec<Difference>,
    /// Number of logged runs whose scenario is missing from the directory, because an older version did not save it.
    pub lost: u64,
    /// One message for each expectation that an exploration does not meet.
    pub unexpected: Vec<String>,
}

impl VerifyResult {
    /// Returns the JSON document that `replay --json` prints for a directory.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let difference = |diff: &Difference| {
            json!({ "scenario": diff.scenario, "overrides": diff.overrides, "seed": diff.seed, "what": diff.what,
                    "kept_by": diff.build })
        };
        json!({
            "schema": 1,
            "version": VERSION,
            "runs": self.runs,
            "without_scenario": self.lost,
            "unexpected": self.unexpected,
            "differences": self.differences.iter().map(difference).collect::<Vec<_>>(),
        })
    }
}

/// Reruns all runs logged in `folder` and compares the results. Returns early if the campaign is interrupted.
///
/// A run that another build logged is no difference if its fingerprint is unchanged. Such runs differ only in their
/// measurements, and are in the second list.
///
/// # Errors
/// The directory has no logged runs, or this build cannot load one of its scenarios.
pub fn repeat(
    folder: &Folder,
    campaign: &mut Campaign,
) -> Result<(VerifyResult, Vec<Difference>), ScenarioError> {
    let (recipe, mut found, mut remeasured) =
        (RunManifest::read(folder)?, VerifyResult::default(), Vec::new());
    let mut logs = 0;
    for name in [RUNS, WORLDS] {
        let Some(lines) = Lines::read(folder, name, Builds::All)? else { continue };
        logs += 1;
        if name == RUNS {
            rerun_log(&recipe, &lines, campaign, &mut found, &mut remeasured, unmet)?;
        } else {
            // A study tries candidates that are meant to lose.
            rerun_log::<RunSummary>(&recipe, &lines, campaign, &mut found, &mut remeasured, |_, _| {
                Vec::new()
            })?;
        }
    }
    if found.runs == 0 && !campaign.is_stopped() {
        let what = match (logs, found.lost) {
            (0, _) => "no log of runs".into(),
            (_, 0) => "no run in its log".into(),
            _ => format!("no {RUN_MANIFEST} with the scenarios"),
        };
        let path = folder.path().display();
        let is_capsule = |path: &PathBuf| path.extension().is_some_and(|ending| ending == "capsule");
        let files =
            std::fs::read_dir(folder.path()).into_iter().flatten().flatten().map(|entry| entry.path());
        let hint = match files.filter(is_capsule).min() {
            Some(capsule) => {
                let file = file_argument(&capsule.display().to_string());
                format!("replay its capsules one by one: {} replay {file}", program())
            }
            None => "so nothing can be repeated".into(),
        };
        return Err(ScenarioError::Folder(format!("{path}: there is {what}; {hint}")));
    }
    Ok((found, remeasured))
}

fn unmet(loaded: &ValidScenario, runs: Vec<(RunKey, LoggedRun)>) -> Vec<String> {
    let mut exploration = Exploration::of(loaded, runs, false);
    settle_exploration(loaded, &mut exploration);
    exploration.unexpected
}

/// Extracts the fingerprint from a log entry.
fn fingerprint_of(run: &Value) -> Option<&str> {
    run["fingerprint"].as_str().or(run["run"]["fingerprint"].as_str())
}

fn rerun_log<T: Summarize>(
    recipe: &RunManifest,
    lines: &Lines,
    campaign: &mut Campaign,
    found: &mut VerifyResult,
    remeasured: &mut Vec<Difference>,
    unmet: impl Fn(&ValidScenario, Vec<(RunKey, T)>) -> Vec<String>,
) -> Result<(), ScenarioError> {
    for (hash, seeds) in lines.runs() {
        if !recipe.scenarios().contains_key(hash) {
            found.lost += seeds.count() as u64;
            continue;
        }
        let (loaded, mut runs) = (recipe.scenario(hash)?, Vec::new());
        for seeds in seed_ranges(seeds) {
            for (key, run) in campaign.run_all::<T>(&[(0, &loaded)], &Seeds::all(seeds)) {
                found.runs += 1;
                let then = lines.get::<Value>(hash, key.seed).unwrap_or_default();
                // Compare both results as this build logs them, so that a check's former name is no difference.
                let logged = lines.get::<T>(hash, key.seed).and_then(|run| serde_json::to_value(run).ok());
                let now = serde_json::to_value(&run).unwrap_or_default();
                if let Some(what) = difference("", logged.as_ref().unwrap_or(&then), &now) {
                    let build =
                        then["version"].as_str().filter(|theirs| *theirs != build()).map(str::to_string);
                    let is_same_run =
                        fingerprint_of(&then).is_some_and(|then| Some(then) == fingerprint_of(&now));
                    let list = if build.is_some() && is_same_run {
                        &mut *remeasured
                    } else {
                        &mut found.differences
                    };
                    let (scenario, overrides) = (loaded.name.clone(), loaded.overrides.clone());
                    list.push(Difference { scenario, overrides, seed: key.seed, what, build });
                }
                runs.push((key, run));
            }
        }
        if !campaign.is_stopped() {
            found.unexpected.extend(unmet(&loaded, runs));
        }
    }
    Ok(())
}

/// Groups consecutive seeds into ranges.
fn seed_ranges(seeds: impl Iterator<Item = u64>) -> Vec<std::ops::Range<u64>> {
    let mut all: Vec<std::ops::Range<u64>> = Vec::new();
    for seed in seeds {
        match all.last_mut() {
            Some(last) if last.end == seed => last.end += 1,
            _ => all.push(seed..seed + 1),
        }
    }
    all
}

/// Describes the first value that differs between the logged result `then` and the rerun's result `now`. Ignores fields
/// that only `now` has, which a newer build may have added.
fn difference(path: &str, then: &Value, now: &Value) -> Option<String> {
    if let (Value::Array(then), Value::Array(now)) = (then, now)
        && then.len() == now.len()
        && then.iter().all(Value::is_object)
    {
        return then.iter().zip(now).find_map(|(then, now)| difference(path, then, now));
    }
    let Value::Object(fields) = then else {
        return (then != now).then(|| format!("{path} was {then}, is {now}"));
    };
    let head = |name: &str| path.is_empty() && ["scenario", "version", "seed"].contains(&name);
    fields.iter().filter(|(name, _)| !head(name)).find_map(|(name, then)| {
        let inner = if path.is_empty() || path == "run" { name.clone() } else { format!("{path} {name}") };
        difference(&inner, then, now.get(name).unwrap_or(&Value::Null))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{difference, seed_ranges};

    #[test]
    fn seeds_that_follow_each_other_run_together() {
        assert_eq!(seed_ranges([1, 2, 3, 7, 9, 10].into_iter()), [1..4, 7..8, 9..11]);
        assert!(seed_ranges(std::iter::empty()).is_empty());
    }

    #[test]
    fn the_first_difference_is_named() {
        let then =
            json!({ "version": "1", "run": { "fingerprint": "a", "metrics": { "x": 1.0, "y": 2.0 } } });
        let now =
            |y: f64| json!({ "run": { "fingerprint": "a", "metrics": { "x": 1.0, "y": y, "z": 0.0 } } });
        assert_eq!(difference("", &then, &now(2.0)), None);
        assert_eq!(difference("", &then, &now(3.0)).as_deref(), Some("metrics y was 2.0, is 3.0"));
    }

    #[test]
    fn a_field_that_a_stored_check_lacks_is_no_difference() {
        let stored = json!({ "name": "fresh", "verdict": "fail", "detail": "c0 read 1" });
        let stored: scenarios::explore::FailedCheck = serde_json::from_value(stored).expect("a stored check");
        let then = json!({ "not_passed": [stored] });
        let now = |detail: &str| {
            let check = json!({ "name": "no stale reads", "verdict": "fail", "anomaly": "stale read", "detail": detail });
            json!({ "not_passed": [check] })
        };
        assert_eq!(difference("", &then, &now("c0 read 1")), None);
        assert!(difference("", &then, &now("c0 read 2")).is_some());
    }
}
