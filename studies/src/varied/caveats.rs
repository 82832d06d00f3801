//! The caveats of a study: those of its runs, and those that only the candidates together show.

use std::collections::BTreeMap;

use checks::metric::declaration::Kind;
use checks::metric::{is_latency, kind};
use indexmap::IndexSet;
use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::campaigns::run_summary::RunSummary;
use scenarios::campaigns::{Candidate, RunKey, RunTable};
use scenarios::catalog::field_paths::{outline, standard};
use scenarios::format::validated::ValidScenario;
use scenarios::format::warnings::{self, Warning};
use scenarios::runner::caveats::Caveat;
use scenarios::syntax::path_steps;
use sim_core::{Distribution, ProcessorConfig, SimDuration};

use super::{Setting, varied};

#[must_use]
pub fn of_study(candidates: &[Candidate], metrics: &[String], runs: &RunTable) -> CaveatTally {
    let settings = varied(candidates);
    let mut tally = of_runs(candidates, &settings, runs);
    let seeds: IndexSet<u64> = runs.iter().map(|(key, ..)| key.seed).collect();
    let Some(first) = seeds.first() else { return tally };
    let are_identical = |a: usize, b: usize| {
        let result = |seed: u64, candidate| {
            let run = runs.get(RunKey { seed, candidate }).filter(|run| !run.metrics.is_empty())?;
            Some((&run.fingerprint, &run.metrics, &run.failed_checks))
        };
        let is_shared =
            |seed: &&u64| [a, b].iter().all(|&candidate| runs.contains(RunKey { seed: **seed, candidate }));
        let mut shared = seeds.iter().filter(is_shared).peekable();
        shared.peek().is_some()
            && shared.all(|seed| result(*seed, a).is_some() && result(*seed, a) == result(*seed, b))
    };
    let are_all_identical = (1..candidates.len()).all(|other| are_identical(0, other));
    for setting in &settings {
        let pairs = pairs_that_differ_in(setting, &settings, candidates);
        let is_idle =
            are_all_identical || !pairs.is_empty() && pairs.iter().all(|(a, b)| are_identical(*a, *b));
        let warning = match is_idle {
            true => Some(Warning::WithoutEffect { setting: setting.path.clone() }),
            false => loses_randomness(setting, candidates)
                .then(|| Warning::NotRandom { setting: setting.path.clone() }),
        };
        if let Some(warning) = warning {
            tally.add_to_all(*first, Caveat::Setting(warning));
        }
    }
    if let Some(warning) = candidates.iter().find_map(|own| warnings::under_loss(&own.loaded.scenario)) {
        tally.add_to_all(*first, Caveat::Setting(warning));
    }
    let is_about_speed = metrics.iter().any(|name| is_latency(name) || kind(name) == Some(Kind::Throughput));
    let is_overloaded = runs.iter().filter_map(|(key, ..)| runs.get(key)).any(RunSummary::is_overloaded);
    if is_about_speed
        && !is_overloaded
        && settings.iter().any(is_load)
        && candidates.iter().all(works_for_free)
    {
        let reason =
            "computing takes no time, so no load can saturate it; set processor.request to its cost".into();
        tally.add_to_all(
            *first,
            Caveat::Setting(Warning::Doubtful { setting: "cluster.processor".into(), reason }),
        );
    }
    tally
}

fn is_load(setting: &Setting) -> bool {
    matches!(&path_steps(&setting.path)[..], [list, _, field, ..] if list == "clients" && (field == "load" || field == "count"))
}

/// Returns whether a setting gives the strength or the duration of a fault.
fn is_size(setting: &Setting, fault: usize) -> bool {
    let path = standard(&setting.path);
    let field = path.strip_prefix(&format!("faults[{fault}].")).and_then(|rest| rest.split('.').next());
    matches!(field, Some("fault" | "duration"))
}

/// A model that lays out its own nodes also describes their work.
fn works_for_free(candidate: &Candidate) -> bool {
    let scenario = &candidate.loaded.scenario;
    scenario.cluster.processor == ProcessorConfig::default() && scenario.model.get().size().is_none()
}

/// Counts the caveats of the runs. A candidate that sets a fault's size to zero means it to have no effect.
fn of_runs(candidates: &[Candidate], settings: &[Setting], runs: &RunTable) -> CaveatTally {
    let is_off = |candidate: usize, fault: usize| {
        let mut own = settings.iter().filter(|setting| is_size(setting, fault));
        own.any(|setting| setting.number(candidate) == Some(0.0))
    };
    let mut tally = CaveatTally::default();
    for (key, ..) in runs.iter() {
        let (Some(candidate), Some(run)) = (candidates.get(key.candidate), runs.get(key)) else {
            continue;
        };
        let is_meant = |caveat: &Caveat| {
            // A study judges metrics, so it needs no checks.
            *caveat == Caveat::NoCheck
                || matches!(caveat, Caveat::FaultWithoutEffect { faults, .. } | Caveat::FaultNeverInjected { faults, .. }
                if is_off(key.candidate, faults[0]))
        };
        let mut caveats: Vec<Caveat> =
            run.caveats.iter().flat_map(Caveat::split).filter(|own| !is_meant(own)).collect();
        // A doubtful setting is often the cause of the others.
        caveats.sort_by_key(|own| !matches!(own, Caveat::Setting(_)));
        tally.add(key.seed, Some(&candidate.label), &caveats);
    }
    tally
}

/// Returns the warning for the first setting that the candidates make fixed.
pub(crate) fn lost_randomness(candidates: &[Candidate]) -> Option<Warning> {
    let setting = varied(candidates).into_iter().find(|setting| loses_randomness(setting, candidates))?;
    Some(Warning::NotRandom { setting: setting.path })
}

/// Pairs each candidate with the first one that has the same scenario and the same values of the other settings.
fn pairs_that_differ_in(setting: &Setting, all: &[Setting], candidates: &[Candidate]) -> Vec<(usize, usize)> {
    let mut firsts = BTreeMap::new();
    let mut pairs = Vec::new();
    for (index, candidate) in candidates.iter().enumerate() {
        let others = all.iter().filter(|other| other.path != setting.path);
        let others: Vec<_> = others.map(|other| other.value(index)).collect();
        let first = *firsts.entry((&candidate.loaded.name, others)).or_insert(index);
        if setting.value(first) != setting.value(index) {
            pairs.push((first, index));
        }
    }
    pairs
}

/// Returns whether a plain duration replaces a random one. A user who writes `Fixed(…)` means it.
fn loses_randomness(setting: &Setting, candidates: &[Candidate]) -> bool {
    let is_plain = |line: &String| {
        line.split_once('=').is_some_and(|(path, value)| {
            path.trim() == setting.path && value.trim().trim_matches('"').parse::<SimDuration>().is_ok()
        })
    };
    let random = |loaded: &ValidScenario| {
        let durations = outline(&loaded.scenario).durations;
        durations.iter().filter(|(_, duration)| !matches!(duration, Distribution::Fixed(_))).count()
    };
    let mut examples: Vec<_> =
        candidates.iter().map(|own| &own.loaded).filter(|own| own.overrides.iter().any(is_plain)).collect();
    examples.dedup_by_key(|loaded| &loaded.name);
    examples.into_iter().any(|loaded| {
        let others: Vec<String> = loaded.overrides.iter().filter(|line| !is_plain(line)).cloned().collect();
        ValidScenario::embedded(&loaded.name, &loaded.text, &others)
            .is_ok_and(|before| random(&before) > random(loaded))
    })
}
