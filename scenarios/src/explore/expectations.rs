//! Compares the runs of an exploration with the scenario's expectation, by the rule of `verdicts::rule`.

use checks::stats::summary::wilson;
use indexmap::IndexMap;
use sim_core::Ratio;

use super::Exploration;
use crate::format::schema::{CheckSpec, Expect, Scenario};
use crate::format::validated::ValidScenario;
use crate::runner::caveats::Caveat;
use crate::runner::verdicts::doubts::{FAULTS, about_faults};
use crate::runner::verdicts::rule::shortage;

/// Returns the share of the runs that fail each check, without the checks that never fail.
pub(super) fn shares(found: &Exploration, scenario: &Scenario) -> IndexMap<String, f64> {
    let runs = (found.runs.count() - found.tally.panics) as f64;
    let counts = scenario.all_checks().map(|check| (check.name(), failures(found, &check.name())));
    counts.filter(|(_, failed)| *failed > 0).map(|(name, failed)| (name, failed as f64 / runs)).collect()
}

/// Returns a message for each unmet expectation.
pub(super) fn unmet(found: &Exploration, loaded: &ValidScenario) -> Vec<String> {
    let (scenario, expect) = (&loaded.scenario, loaded.expects());
    let panics = found.tally.panics;
    let runs = found.runs.count() - panics;
    let mut unmet = Vec::new();
    if panics > 0 {
        unmet.push(format!("{panics} of {} runs panicked", found.runs.count()));
    }
    if let Some((count, first)) = found.tally.unexpected {
        unmet.push(format!("{count} of {runs} runs had an unexpected result, the first with seed {first}"));
    }
    // If a fix removed the expected violation, it is acceptable for the marks that led up to it to be missing too.
    let is_cured = matches!(&expect, Expect::Violates { check, share }
        if share.0.get() == 0.0 && failures(found, check) == 0);
    for check in scenario.all_checks().filter(|_| runs > 0 && !is_cured) {
        if let CheckSpec::Sometimes(mark) = check
            && !found.marks.contains_key(mark)
        {
            unmet
                .push(format!("\"{mark}\" never occurred in {runs} runs, so this check was never exercised"));
        }
    }
    if let Expect::Violates { check, share } = &expect
        && let failed = failures(found, check)
        && let Some(reason) = rate_mismatch(failed, runs, share.0, share.1)
    {
        unmet.push(format!("{check} failed in {failed} of {runs} runs ({reason})"));
    }
    // A failure stands whatever the other runs have missed. It also ends its run, perhaps before a fault or a property.
    if found.failed() == 0 {
        unmet.extend(without_evidence(found, scenario));
    }
    unmet
}

/// Returns a message for each check, fault and property that too few runs have tested.
fn without_evidence(found: &Exploration, scenario: &Scenario) -> Vec<String> {
    let runs = found.runs.count();
    let untested = found.tally.untested.iter();
    let of_checks = untested.filter(|(name, _)| *name != FAULTS && !scenario.is_sometimes_check(name));
    let mut messages: Vec<String> =
        of_checks.filter_map(|(name, count)| shortage(name, runs.saturating_sub(*count), runs)).collect();
    if !found.caveats.contains(&Caveat::NoCheck) {
        let of_faults = found.caveats.untested_faults(scenario);
        messages.extend(of_faults.iter().map(|doubt| format!("in every run, {}", about_faults(doubt))));
    }
    let missing = found.properties.unsatisfied().count();
    messages.extend((missing > 0).then(|| format!("no run satisfied {missing} of the test's properties")));
    messages
}

fn failures(found: &Exploration, name: &str) -> u64 {
    found.tally.of_check(name).failed
}

/// Returns a message if the observed failure rate is outside the expected range by more than 3 standard errors (Wilson
/// interval).
fn rate_mismatch(failed: u64, runs: u64, min: Ratio, max: Ratio) -> Option<String> {
    let (low, high) = wilson(failed, runs, 3.0);
    // Tolerate rounding: the upper bound for 100 of 100 comes out slightly below 1.
    let epsilon = 1e-9;
    let fits = runs == 0 || (high >= min.get() - epsilon && low <= max.get() + epsilon);
    (!fits).then(|| format!("expected: {min} to {max}"))
}
