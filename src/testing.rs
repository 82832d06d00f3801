//! Runs scenarios in `cargo test`, with many seeds in parallel. A failure explains what happened and how to reproduce
//! it.
//!
//! ```ignore
//! #[test]
//! fn acknowledged_writes_survive_a_failover() {
//!     squall::testing::check::<Store>("failover.ron", &[], 300);
//! }
//! ```
//!
//! A failure prints the seed, the node, the simulated time and the witness. `SQUALL_SEED=4711 cargo test` runs only
//! that seed. The failing run is saved next to the scenario, in `failover.capsules`, and later tests run it first.
//! When a change of timing makes a saved run pass, the test searches nearby seeds and timings for the same failure.
//!
//! Panics in nodes are failures too, grouped by source line. A test also reruns its first seed and each failure, and
//! fails if the model is not deterministic.
//!
//! A test passes if `squall explore` exits with 0 on the same seeds. It prints that command's caveats on standard error,
//! where `cargo test` shows them even without `--nocapture`.

use std::fmt::Write as _;
use std::sync::atomic::AtomicBool;

use bugs::regressions::recheck;
use bugs::regressions::{Failing, Failure, Recheck, Regressions};
use checks::verdict::Verdict;
use models::interface::Model;
use scenarios::campaigns::Campaign;
use scenarios::campaigns::seeds::Seeds;
use scenarios::campaigns::test_seed::{SEED_VARIABLE, only_seed};
use scenarios::explore::{Exploration, explore};
use scenarios::format::capsule::Capsule;
use scenarios::format::input;
use scenarios::format::schema::{Expect, registry};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::determinism::{self, Nondeterminism};
use scenarios::runner::replay::{self, command};
use scenarios::runner::verdicts::CheckResult;
use scenarios::runner::{Outcome, attempt, panics};
use sim_core::types::number::counted;

use crate::findings::{Finding, findings, recheck_note};
use crate::{Scenario, sim};

/// Runs a scenario file with seeds 1 to `seeds`, after applying `overrides` such as `cluster.nodes=5`. `M` is the
/// custom model that the file uses. A relative path is resolved from the crate's root.
///
/// Without overrides, the regression runs saved next to the scenario run first, and new failures are added to them.
///
/// # Panics
/// Panics if the file cannot be read, the model is not deterministic, a saved run or a run near it still fails, or the
/// results differ from the scenario's expectation.
pub fn check<M: Model>(scenario: &str, overrides: &[&str], seeds: u64) -> sim::Exploration {
    registry::add::<M>();
    let overrides: Vec<String> = overrides.iter().map(ToString::to_string).collect();
    check_named(scenario, &overrides, seeds)
}

pub(crate) fn check_named(scenario: &str, overrides: &[String], seeds: u64) -> sim::Exploration {
    let loaded = scenarios::resolve::load(scenario, overrides).unwrap_or_else(|reason| panic!("{reason}"));
    if let Some(seed) = only_seed().filter(|_| input::is_text(scenario)) {
        println!("{}", replay::whole_trace(&loaded, seed));
    }
    require(determinism::sample(&loaded, only_seed().unwrap_or(1)));
    // Skip the saved regression runs if a single seed was requested.
    let kept = if only_seed().is_some() { Ok(None) } else { Regressions::of_scenario(&loaded) };
    let mut kept = kept.unwrap_or_else(|reason| panic!("{reason}"));
    if let Some(kept) = &mut kept {
        assert_kept_runs_pass(&loaded, kept);
    }
    explore_and_assert(&loaded, seeds, kept)
}

/// Like `check`, for a scenario built in code. `name` identifies the scenario in messages.
///
/// # Panics
/// Panics if the scenario is invalid, the model is not deterministic, or the results differ from the scenario's
/// expectation.
pub fn check_scenario<M: Model>(name: &str, scenario: &Scenario, seeds: u64) -> sim::Exploration {
    registry::add::<M>();
    let loaded =
        ValidScenario::parse(name, &scenario.to_text(), &[]).unwrap_or_else(|reason| panic!("{reason}"));
    require(determinism::sample(&loaded, only_seed().unwrap_or(1)));
    explore_and_assert(&loaded, seeds, None)
}

/// Replays the run stored in a capsule's text. `squall shrink --test` generates tests that call this function.
///
/// A change to the model can make the run pass without fixing its bug. So if the run passes and its fingerprint is not
/// the capsule's, this function tries up to 2,000 runs with nearby seeds and timings.
///
/// # Panics
/// Panics if the text is invalid or the model is not deterministic. Also panics if the run or a nearby run panics or
/// fails the capsule's check, or if these runs do not test that check any more.
pub fn check_capsule<M: Model>(text: &str) {
    registry::add::<M>();
    let capsule = Capsule::parse(text, "capsule").unwrap_or_else(|reason| panic!("{reason}"));
    crate::input::notes::print_dropped([&capsule.loaded]);
    require(determinism::sample(&capsule.loaded, capsule.seed));
    let name = &capsule.loaded.name;
    match recheck(&capsule) {
        Recheck::Fails(failure) => {
            panic!("{name}\n\nseed {}\n{}", capsule.seed, describe_failure(&capsule, &failure));
        }
        Recheck::FailsNearby(nearby, failure) => panic!(
            "{name}\n  the saved run passes by a change of timing: a run with nearby seed and times still fails\n\n\
             seed {}\n{}\nTo replay or diagnose it, save this capsule as a file. It can also replace the test's \
             capsule.\n\n{}",
            nearby.seed,
            describe_failure(&nearby, &failure),
            nearby.to_text(),
        ),
        state => {
            if let Some(note) = recheck_note("the capsule", &state) {
                panic!("{name}\n  {note}");
            }
        }
    }
}

fn assert_kept_runs_pass(loaded: &ValidScenario, kept: &mut Regressions) {
    crate::input::notes::print_dropped(kept.scenarios());
    let (review, written) = kept.review();
    let notes = review.others.iter().filter_map(|(name, state)| recheck_note(name, state));
    let notes: String = notes.map(|note| format!("\n  {note}")).collect();
    let Some(first) = review.failing.first() else {
        return assert!(notes.is_empty(), "{}{notes}", loaded.name);
    };
    let unsaved = written.err().map(|reason| {
        format!("not kept:         {}: {reason}\n\n{}", kept.path().display(), first.capsule.to_text())
    });
    panic!("{}{}{notes}", still_fails_message(loaded, first), unsaved.unwrap_or_default());
}

fn require(deterministic: Result<(), Nondeterminism>) {
    deterministic.unwrap_or_else(|reason| panic!("{reason}"));
}

fn explore_and_assert(loaded: &ValidScenario, seeds: u64, kept: Option<Regressions>) -> sim::Exploration {
    assert!(seeds > 0, "a test requires at least one seed");
    let seeds = only_seed().map_or(1..seeds.saturating_add(1), |seed| seed..seed.saturating_add(1));
    let stop = AtomicBool::new(false);
    let mut found = explore(loaded, &Seeds::all(seeds), &mut Campaign::new(0, &(), &stop));
    bugs::regressions::settle_exploration(loaded, &mut found);
    let doubts = doubts(loaded, &found);
    let findings = findings(loaded, &found);
    findings.iter().for_each(|finding| require(determinism::confirm(&finding.capsule)));
    if !found.as_expected {
        let kept = kept.map(|kept| save_regressions(kept, loaded, &findings)).unwrap_or_default();
        let doubts: String = doubts.iter().map(|(kind, text)| format!("{kind}: {text}\n")).collect();
        panic!("{}{kept}{doubts}", report(loaded, &found, &findings));
    }
    let test = test_name().unwrap_or_else(|| loaded.name.clone());
    for (kind, text) in doubts {
        say!("{kind} in {test}: {text}");
    }
    sim::Exploration::of(loaded, found)
}

/// The standard harness names each test's thread after the test.
fn test_name() -> Option<String> {
    std::thread::current().name().filter(|name| *name != "main").map(String::from)
}

/// Returns the notes and caveats that `squall explore` prints beside its verdict, each with the word for its kind.
fn doubts(loaded: &ValidScenario, explored: &Exploration) -> Vec<(&'static str, String)> {
    // The caveats have the warnings already.
    let warnings: Vec<String> = loaded.warnings.iter().map(ToString::to_string).collect();
    let notes = loaded.notes.iter().filter(|note| !warnings.contains(note));
    let notes = notes.map(|note| ("note", note.clone()));
    notes.chain(caveats(loaded, explored).into_iter().map(|caveat| ("caveat", caveat))).collect()
}

pub(crate) fn caveats(loaded: &ValidScenario, explored: &Exploration) -> Vec<String> {
    let mut caveats = explored.caveat_sentences(&loaded.scenario);
    caveats.extend(explored.undecided(&loaded.scenario));
    if let Some(seed) = loaded.seed.filter(|seed| !explored.has_seed(*seed)) {
        caveats.push(format!("the saved run has seed {seed}, which is not among these"));
    }
    caveats
}

/// Saves the first run of each unexpected failure as a regression run. Returns a line of text for each.
fn save_regressions(mut kept: Regressions, loaded: &ValidScenario, findings: &[Finding]) -> String {
    let expected = match &loaded.scenario.expect {
        Expect::Violates { check, .. } => Some(check),
        Expect::Holds => None,
    };
    let path = kept.path().display().to_string();
    let unexpected = findings.iter().filter(|finding| finding.capsule.check.as_ref() != expected);
    let lines = unexpected.map(|finding| match kept.add(finding.capsule.clone()) {
        Ok(name) => format!("kept:             {name}, which runs first from now on\n"),
        Err(reason) => format!("not kept:         {path}: {reason}\n"),
    });
    lines.collect()
}

/// Formats the panic message for a saved regression run that still fails.
fn still_fails_message(loaded: &ValidScenario, failing: &Failing) -> String {
    let (name, seed) = (&failing.name, failing.capsule.seed);
    format!(
        "{}\n  a kept run still fails: {name}\n\nseed {seed}\n{}\nevent by event:   {}\nto forget it:     remove its \
         capsule from {}\n",
        loaded.name,
        describe_failure(&failing.capsule, &failing.failure),
        command("replay", name, &[], seed),
        name.rsplit_once(':').map_or(name.as_str(), |(file, _)| file),
    )
}

/// Formats the full details of a capsule's failure.
fn describe_failure(capsule: &Capsule, failure: &Failure) -> String {
    match failure {
        Failure::Check(outcome) => describe_checks(outcome),
        Failure::Panic => describe_checks(&attempt(&capsule.loaded, capsule.seed)),
    }
}

/// Maximum number of failing seeds listed.
const SEEDS_SHOWN: usize = 10;

/// Maximum number of lines shown from a violation's explanation. The last lines are kept, because they contain the
/// conclusion.
const STORY_LINES: usize = 15;

/// Formats a test failure: the failing seeds on one line, then the first one in detail.
fn report(loaded: &ValidScenario, found: &Exploration, findings: &[Finding]) -> String {
    let unexpected = found.runs.iter().filter(|run| run.is_unexpected() || found.runs.count() == 1);
    let unexpected: Vec<u64> = unexpected.map(|run| run.seed).collect();
    let mut text = format!("{}\n", loaded.name);
    for reason in &found.unexpected {
        // Writing to a string does not fail.
        let _ = writeln!(text, "  {reason}");
    }
    let Some(&seed) = unexpected.first() else { return text };
    if unexpected.len() > 1 {
        let seeds: Vec<String> = unexpected.iter().take(SEEDS_SHOWN).map(u64::to_string).collect();
        let more = if unexpected.len() > SEEDS_SHOWN { ", …" } else { "" };
        let _ = writeln!(text, "  seeds {}{more}", seeds.join(", "));
    }
    for finding in findings.iter().filter(|finding| finding.is_panic()) {
        let (kind, runs) = (finding.kind(), counted(finding.runs, "run"));
        let _ = writeln!(text, "  {kind}: in {runs}, first with seed {}", finding.capsule.seed);
    }
    let _ = writeln!(text, "\nseed {seed}");
    text.push_str(&describe_checks(&attempt(loaded, seed)));
    let test = test_name().map_or(String::new(), |name| format!(" {name}"));
    let replay = if input::is_text(&loaded.name) {
        "that command prints them".into()
    } else {
        command("replay", &loaded.name, &loaded.overrides, seed)
    };
    let _ = write!(
        text,
        "\nrun it again:     {SEED_VARIABLE}={seed} cargo test{test}\nevent by event:   {replay}\n"
    );
    text
}

/// Formats each check that did not pass, with its time, node and witness.
fn describe_checks(outcome: &Outcome) -> String {
    if let Some(panic) = outcome.checks.iter().find(|check| check.name == panics::CHECK) {
        return format!("  panic at {}\n", panic.detail);
    }
    let mut text = String::new();
    for check in outcome.checks.iter().filter(|check| check.verdict != Verdict::Pass) {
        let _ = writeln!(text, "  {}{}: {}", check.name, failure_location(outcome, check), check.detail);
        if let Verdict::Fail(witness) = &check.verdict {
            let hidden = witness.story.len().saturating_sub(STORY_LINES);
            if hidden > 0 {
                let _ = writeln!(text, "    … {hidden} more lines before these");
            }
            text.extend(witness.story.iter().skip(hidden).map(|line| format!("    {line}\n")));
        }
    }
    text
}

/// Formats the time and node of a check's failure. They come from the last reply in the check's witness (the operations
/// that show the failure), or else from the run's property violation.
fn failure_location(outcome: &Outcome, check: &CheckResult) -> String {
    let Verdict::Fail(witness) = &check.verdict else { return String::new() };
    let record = &outcome.record;
    let entry = witness.entries.last().and_then(|index| record.history.entries.get(*index));
    let violation = record.violation.as_ref().map(|violation| (violation.at, violation.node));
    let reply = entry.and_then(|entry| Some((entry.completed, entry.answered_by?)));
    let Some((at, node)) = reply.or(violation) else { return String::new() };
    format!(" at {:.6} s, {}", at.as_secs_f64(), record.name_of(node))
}
