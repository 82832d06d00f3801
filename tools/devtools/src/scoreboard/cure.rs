//! Searches for a known bug from the library, and decides whether its documented fix makes a failing run pass.
//! The root's `tests/sweeps/museum.rs` shares this file.

use std::cell::LazyCell;
use std::fmt;

use bugs::hunt::{Bug, Strategy, find};
use bugs::regressions::failure_of;
use bugs::safety::judges;
use checks::verdict::Verdict;
use scenarios::format::capsule::Capsule;
use scenarios::format::header_comment::{Action, Header};
use scenarios::format::limits;
use scenarios::format::schema::Expect;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::verdicts::CheckResult;
use scenarios::runner::{attempt, panics};

use super::ordinary::{self, EAGER_CHANGES};

/// Number of extra seeds that must not fail once a fix is applied. A fix also shifts timing, so a single seed could
/// pass by chance.
const OTHER_SEEDS: u64 = 3;

/// Extra setting overrides, by scenario name, for bugs that a hunt (an automatic search for a failing run) finds only
/// after a rare event.
const SETTINGS: [(&str, &[&str]); 1] = [("raft/early-change", &["model.Raft.eligible=None", EAGER_CHANGES])];

/// Number of seeds to try with the scenario's own fault plan.
const SEEDS_MAX: u64 = 100;

/// The result of searching for one bug.
pub struct Search {
    /// The first failing run that passes with the fix.
    pub find: Option<Find>,
    /// Earlier failing runs, each with the reason it does not count.
    pub rejected: Vec<(Bug, Rejection)>,
}

/// A failing run that passes with the fix.
pub struct Find {
    pub capsule: Capsule,
    /// The run's number in the hunt, or its seed.
    pub run: u64,
    /// The hunt strategy that found the run, or `None` if the run was found with the scenario's own fault plan.
    pub strategy: Option<Strategy>,
}

/// The reason a failing run does not count as finding the bug.
#[derive(Debug)]
pub enum Rejection {
    /// A check still fails with the fix.
    Fails(String),
    /// The fix cannot be applied to the run, or the verdict with it is unknown.
    NoVerdict(String),
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Rejection::Fails(reason) => write!(f, "with the fix, it fails: {reason}"),
            Rejection::NoVerdict(reason) => write!(f, "with the fix, it has no verdict: {reason}"),
        }
    }
}

/// Searches for the bug in scenario `name`. First tries up to `runs` runs with generated faults instead of the
/// scenario's fault plan. If none shows the bug, tries seeds with that plan.
pub fn search(name: &str, runs: u64) -> Search {
    let original = load(name, &[]).expect("a scenario of the library");
    let check = &failing_check(&original);
    let settings = SETTINGS.iter().filter(|(of, _)| *of == name).flat_map(|(_, settings)| *settings);
    let mut bare =
        load(name, &settings.map(ToString::to_string).collect::<Vec<_>>()).expect("valid settings");
    bare.scenario.faults.clear();
    let runs = if judges(&original, check) { runs } else { 0 };
    let Search { find: hunted, rejected } = hunt(&original, &bare, runs, &|bug| bug.check == *check);
    let with_own_faults = |seed| {
        let capsule = Capsule {
            loaded: original.clone(),
            seed,
            fingerprint: None,
            check: Some(check.clone()),
            build: None,
        };
        let is_find = failure_of(&capsule).is_some() && cures(name, &capsule).is_ok();
        is_find.then_some(Find { capsule, run: seed, strategy: None })
    };
    Search { find: hunted.or_else(|| (1..=SEEDS_MAX).find_map(with_own_faults)), rejected }
}

/// Hunts the bug of scenario `name` from its model's ordinary scenario, where any safety check may show it. Returns
/// `None` if no hunt can find the bug, because it breaks no safety check.
pub fn search_ordinary(name: &str, runs: u64) -> Option<Search> {
    let original = load(name, &[]).expect("a scenario of the library");
    judges(&original, &failing_check(&original))
        .then(|| hunt(&original, &ordinary::with_bug(&original), runs, &|_| true))
}

fn failing_check(original: &ValidScenario) -> String {
    let Expect::Violates { check, .. } = &original.scenario.expect else {
        panic!("{} expects no violation", original.name)
    };
    check.clone()
}

/// Returns the kind of violation that the museum's scenario shows on its own seed.
fn own_anomaly(original: &ValidScenario) -> Option<String> {
    let check = failing_check(original);
    let own = attempt(original, original.seed()).checks.into_iter().find(|result| result.name == check)?;
    if let Verdict::Fail(witness) = own.verdict { Some(witness.anomaly) } else { None }
}

/// Hunts `hunted` for a failure that `counts`, and that the fix of the museum's scenario `original` cures.
fn hunt(
    original: &ValidScenario,
    hunted: &ValidScenario,
    runs: u64,
    counts: &dyn Fn(&Bug) -> bool,
) -> Search {
    let name = &original.name;
    let own_anomaly = LazyCell::new(|| own_anomaly(original));
    let mut rejected: Vec<(Bug, Rejection)> = Vec::new();
    let mut accept = |bug: &Bug| {
        assert_ne!(bug.check, panics::CHECK, "{name}: {}\n{}", bug.detail, bug.capsule.to_text());
        if !counts(bug) {
            return false;
        }
        // Of many failures that the fix does not address, one passes with it by chance.
        let outlasts_fix = |(other, reason): &(Bug, Rejection)| {
            other.anomaly == bug.anomaly && matches!(reason, Rejection::Fails(_))
        };
        let verdict = if rejected.iter().any(outlasts_fix) && own_anomaly.as_ref() != Some(&bug.anomaly) {
            Err(Rejection::Fails(format!("earlier runs showed the same anomaly, {}", bug.anomaly)))
        } else {
            cures(name, &bug.capsule)
        };
        verdict.map_err(|reason| rejected.push((bug.clone(), reason))).is_ok()
    };
    let bug = if runs > 0 { find(hunted, 1, runs, &mut accept).expect("a check to judge") } else { None };
    let find = bug.map(|bug| Find { capsule: bug.capsule, run: bug.first, strategy: bug.strategy });
    Search { find, rejected }
}

/// Checks that the documented fix of scenario `name` makes the failing run in `capsule` pass.
///
/// With the fix, the check that failed must pass; an unknown verdict is not enough. Also, no safety check may fail with
/// the capsule's seed or the next `OTHER_SEEDS` seeds.
pub fn cures(name: &str, capsule: &Capsule) -> Result<(), Rejection> {
    let fixed = fixed(name, &capsule.loaded).map_err(Rejection::NoVerdict)?;
    for seed in capsule.seed..=capsule.seed + OTHER_SEEDS {
        let is_own = |check: &CheckResult| Some(&check.name) == capsule.check.as_ref();
        let objects = |check: &CheckResult| match check.verdict {
            Verdict::Pass => false,
            Verdict::Fail(_) => is_own(check) || judges(&fixed, &check.name),
            Verdict::Unknown(_) => seed == capsule.seed && (is_own(check) || check.name == limits::CHECK),
        };
        // Search from the end: an exceeded limit or a panic is listed last and explains the other results.
        if let Some(check) = attempt(&fixed, seed).checks.into_iter().rfind(objects) {
            let reason = format!("seed {seed}: {}: {}", check.name, check.detail);
            return Err(if check.verdict.is_fail() {
                Rejection::Fails(reason)
            } else {
                Rejection::NoVerdict(reason)
            });
        }
    }
    Ok(())
}

/// Applies the fix of library scenario `name` to `loaded`. The fix is the item that starts with "the fix" under
/// `Change next:` in the scenario's header comment.
pub fn fixed(name: &str, loaded: &ValidScenario) -> Result<ValidScenario, String> {
    let comment = Header::of_library(name);
    let mut fixes = comment.changes.iter().filter(|change| change.effect.starts_with("the fix. "));
    let fixed = match fixes.next().map(|fix| &fix.action) {
        Some(Action::Set(overrides)) => ValidScenario::parse(name, &loaded.text, overrides),
        // This fix is a separate scenario, so it applies only to the unmodified original.
        Some(Action::Other(other)) if load(name, &[]).is_ok_and(|original| original.hash == loaded.hash) => {
            load(other, &[])
        }
        Some(Action::Other(other)) => return Err(format!("the fix is another scenario, {other}")),
        Some(Action::Command(_) | Action::None) | None => {
            return Err("no item of \"Change next:\" is the fix".into());
        }
    };
    fixed.map_err(|reason| reason.to_string())
}
