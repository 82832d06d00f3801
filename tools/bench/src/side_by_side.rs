//! The default command: measures Squall, its peers and the bare loops in turn.

use std::collections::BTreeMap;
use std::path::Path;

use crate::binary::{Binary, Scenario};
use crate::jobs::{ANSWERS, Job, Sample};
use crate::options::Compare;
use crate::outside::{self, LeftOut};
use crate::plan::{self, CASES, Case, Engine, Program};
use crate::report::{self, Failed, Results};
use crate::worker::{self, Measured};

/// Each round of a job has seeds of its own, so that its runs add to those of the other rounds.
const SEEDS_PER_ROUND: u64 = 1_000_000_000;

/// Measures each selected engine on each selected case and prints the results.
///
/// # Errors
/// Fails if a measurement fails, or if the engines' answers to a job disagree.
pub fn compare(home: &Path, options: &Compare) -> Result<(), String> {
    let cases: Vec<(usize, Case)> =
        CASES.into_iter().enumerate().filter(|(_, case)| options.asks(*case)).collect();
    let (engines, left_out) = engines(home, options, &cases)?;
    let takes =
        |case: Case| engines.iter().enumerate().filter(move |(_, engine)| engine.takes(case, options.full));
    let all: Vec<_> = cases
        .iter()
        .flat_map(|&(c, case)| takes(case).map(move |(e, engine)| (c, e, case, engine)))
        .collect();
    if all.is_empty() {
        let why = left_out.iter().map(|one| format!("; {} is left out: {}", one.engine, one.why));
        return Err(format!(
            "there is nothing to measure: no engine that is here does any of these workloads, at these sizes without --full{}",
            why.collect::<String>()
        ));
    }
    let (mut results, mut seed_counts) = (Results::default(), BTreeMap::new());
    for round in 1..=options.rounds {
        for &(c, e, case, engine) in &all {
            let Case { workload, size } = case;
            eprintln!("round {round}: {workload} {size} on {}", engine.name);
            let first_seed = Job::of(workload, size).map(|_| u64::from(round) * SEEDS_PER_ROUND);
            let measured = match &engine.program {
                Program::Worker(command) => worker::start(command, case, options.seconds, first_seed),
                Program::Squall(squall) => {
                    explore(squall, case, options.seconds, first_seed, seed_counts.entry(c).or_default())
                }
            };
            match measured {
                Ok(measured) => results.add(c, e, measured),
                Err(why) => {
                    eprintln!("  no result: {why}");
                    results.failed.push(Failed { workload, size, engine: engine.name, why });
                }
            }
        }
        options.write(&results.report(&engines, &left_out))?;
    }
    let report = results.report(&engines, &left_out);
    let (answers, all_agree) = report::answers(&report);
    crate::print(&(report::table(&report) + &answers))?;
    if !results.failed.is_empty() {
        return Err("not everything was measured".into());
    }
    if all_agree { Ok(()) } else { Err("the answers of the engines disagree".into()) }
}

/// Builds the selected engines that take one of `cases`. Also returns the peers that cannot be built.
fn engines(
    home: &Path,
    options: &Compare,
    cases: &[(usize, Case)],
) -> Result<(Vec<Engine>, Vec<LeftOut>), String> {
    let is_needed = |name: &str, workloads: plan::Workloads| {
        options.wants(name) && cases.iter().any(|(_, case)| plan::covers(workloads, *case, options.full))
    };
    let mut engines = Vec::new();
    if is_needed("squall", plan::SCENARIOS) {
        let program = Program::Squall(Binary::given_or_built(options.squall.as_deref())?);
        engines.push(Engine { name: "squall", program, workloads: plan::SCENARIOS, bare: false });
    }
    engines.extend(plan::inside(&std::env::current_exe().map_err(|error| error.to_string())?));
    engines.retain(|engine| is_needed(engine.name, engine.workloads));
    let (built, mut left_out) = outside::build(home, is_needed);
    // The release check must not pass without a peer that it provides.
    let provided = std::env::var("SQUALL_TEST_TOOLS").unwrap_or_default();
    if let Some(peer) =
        left_out.iter().find(|peer| provided.split_whitespace().any(|tool| tool == peer.engine))
    {
        return Err(format!("SQUALL_TEST_TOOLS names {}, so it must run: {}", peer.engine, peer.why));
    }
    engines.extend(built);
    if !cfg!(feature = "peers") {
        engines.retain(|engine| {
            let is_missing = plan::LINKED_PEERS.contains(&engine.name);
            if is_missing {
                left_out.push(LeftOut { engine: engine.name, why: "the feature `peers` is off".into() });
            }
            !is_missing
        });
    }
    Ok((engines, left_out))
}

/// Measures a workload that is a scenario: a job in user requests, and R in simulated seconds. The first measurement
/// chooses `seed_count`.
fn explore(
    squall: &Binary,
    case: Case,
    seconds: f64,
    first_seed: Option<u64>,
    seed_count: &mut Option<u64>,
) -> Result<Measured, String> {
    let scenario =
        Scenario::of_workload(crate::repository(), case.workload, case.size).ok_or("no scenario")?;
    let runs = match *seed_count {
        Some(runs) => runs,
        None => *seed_count.insert(squall.seeds_in(&scenario, seconds)?),
    };
    let first = first_seed.unwrap_or(1);
    let (exploration, usage) = squall.explore(&scenario, first..first + runs, 1)?;
    if !exploration.as_expected {
        return Err(format!("{} does not have the result that it expects", scenario.file.display()));
    }
    let (per_run, sample) = if first_seed.is_some() {
        let [mean, p99, share] = ANSWERS.map(|metric| exploration.mean(metric));
        (exploration.mean("operations")?, Some(Sample { runs, means: [mean?, p99?, share?] }))
    } else {
        (squall.run(&scenario, first)?.0.simulated_ns as f64 / 1e9, None)
    };
    let events = (per_run * runs as f64).round() as u64;
    Ok(Measured { events, seconds: usage.cpu_s, peak_kib: usage.peak_kib, sample })
}
