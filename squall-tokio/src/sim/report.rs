//! Turns a test into a scenario, searches it, and words a failure.

use std::io::Write as _;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use bugs::explain::{Budget, narrate};
use bugs::hunt;
use bugs::shrink::shrink;
use checks::findings::Kind;
use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::campaigns::test_seed::{SEED_VARIABLE, only_seed};
use scenarios::campaigns::{RunKey, Summarize as _};
use scenarios::explore::{Exploration, LoggedRun};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::caveats::Caveat;
use scenarios::runner::panics;
use scenarios::runner::parallel::par_map;
use scenarios::runner::replay::whole_trace;
use scenarios::runner::{Outcome, attempt, determinism};
use sim_core::SimDuration;

use super::script::{FINISHED, HEAD_START, TestHosts};
use super::{Test, power};
use crate::kernel::nanoseconds;

/// The time that a hunt adds to a client's limit. TCP waits up to two minutes between two attempts.
const RECOVERY: Duration = Duration::from_secs(300);
const EVENTS_SHOWN: usize = 30;

static NEVER: AtomicBool = AtomicBool::new(false);

pub(super) fn explore(test: Test) -> Result<(), String> {
    let seeds = only_seed().map_or(1..=test.seeds, |seed| seed..=seed);
    let loaded = load_plain(&test)?;
    only_seed().inspect(|seed| println!("{}", whole_trace(&loaded, *seed)));
    // An escape would stop each seed alike, and a busy loop takes long to do so.
    let first = attempt(&loaded, *seeds.start());
    if first.verdict() == "unknown" && first.is_unexpected() {
        return Err(format!("seed {} has no verdict\n{}", seeds.start(), verdict(&first).join("\n")));
    }
    let logged =
        |outcome: Outcome| (RunKey { seed: outcome.record.seed, candidate: 0 }, LoggedRun::of(outcome));
    let mut runs = vec![logged(first)];
    runs.extend(par_map(&Vec::from_iter(seeds.skip(1)), |seed| logged(attempt(&loaded, *seed))));
    let found = Exploration::of(&loaded, runs, false);
    let failing = Vec::from_iter(found.runs.notable().filter(|run| run.is_unexpected()).map(|run| run.seed));
    let Some(&seed) = failing.first() else {
        warn(&loaded, &found.caveats);
        return without_doubt(&found.unexpected);
    };
    Err(format!(
        "{} of {} seeds do not pass, first seed {seed}\n{}\nall its events: {SEED_VARIABLE}={seed} cargo test {}",
        failing.len(),
        found.runs.count(),
        explain(&test, &loaded, seed)?,
        loaded.name,
    ))
}

pub(super) fn hunt(test: Test) -> Result<(), String> {
    let plain = load_plain(&test)?;
    let first = attempt(&plain, 1);
    if first.is_unexpected() {
        return Err(format!("seed 1 does not pass, even without faults\n{}", explain(&test, &plain, 1)?));
    }
    // Faults belong in the time in which the clients work. The hunt lengthens it for a long fault.
    let duration = SimDuration(first.record.ended.0).times(1.5);
    let time_limit =
        test.time_limit.saturating_add(RECOVERY + duration.saturating_add(hunt::STRETCH_MAX).into());
    let patient = Test { time_limit, ..test };
    let loaded = load(&patient, duration)?;
    let goes_on = &mut |found: &hunt::Hunt| found.runs < patient.seeds && found.bugs.is_empty();
    let seed = only_seed().unwrap_or(1);
    let found = hunt::hunt(&loaded, hunt::HuntOptions::seeded(seed), &NEVER, goes_on)?;
    if let Some(bug) = found.bugs.first() {
        let report = explain(&patient, &bug.capsule.loaded, bug.capsule.seed)?;
        return Err(format!(
            "run {} of the hunt fails\n{report}\nrepeat it: {SEED_VARIABLE}={seed} cargo test {}",
            bug.first, loaded.name
        ));
    }
    print!("{} runs without a failure\n{}", found.runs, found.tried.summary(&loaded.scenario, true));
    warn(&loaded, &found.caveats.clone().without_chaos());
    match found.unjudged.get(&hunt::Cause::Limit) {
        Some(cut) => Err(format!("{} of {} runs have no verdict: {}", cut.runs, found.runs, cut.detail)),
        None if found.has_judged_nothing() => Err("no run of the hunt has a verdict".into()),
        None => without_doubt(&found.doubts(&loaded.scenario)),
    }
}

fn without_doubt(doubts: &[String]) -> Result<(), String> {
    if doubts.is_empty() {
        Ok(())
    } else {
        Err(format!("the test has no verdict\n  {}", doubts.join("\n  ")))
    }
}

fn load_plain(test: &Test) -> Result<ValidScenario, String> {
    load(test, SimDuration(nanoseconds(test.time_limit.saturating_add(HEAD_START))))
}

/// Faults end after `duration`. The run goes on for longer than a client may take, so that its timeout fires.
fn load(test: &Test, duration: SimDuration) -> Result<ValidScenario, String> {
    if test.seeds == 0 {
        return Err("a test requires at least one seed".into());
    }
    let model = TestHosts::register(test.clone())?;
    let (key, nodes, clients) = (&model.test, model.script().names.len(), model.script().clients);
    let lists_delays = test.overrides.iter().any(|setting| setting.starts_with("runtime.delays"));
    let max_delay = if lists_delays { "0s" } else { "1ms" };
    let text = format!(
        r#"(
    model: TestHosts(test: "{key}"),
    cluster: (nodes: {nodes}, disk: (sync: Uniform(min: "1ms", max: "5ms"))),
    network: (link: (latency: Uniform(min: "5ms", max: "6ms"))),
    runtime: (strict: true, max_delay: "{max_delay}"),
    run: (duration: "{duration}", stop: Times("{FINISHED}", {clients}), limits: (events: 10000000)),
    checks: [Count("{FINISHED}", {clients}, {clients})],
)"#
    );
    let recovery =
        format!("run.recovery={}", SimDuration(nanoseconds(test.time_limit.saturating_add(RECOVERY))));
    // The standard harness names each test's thread after the test.
    let name = std::thread::current().name().unwrap_or("test").to_string();
    let loaded = ValidScenario::parse(&name, &text, &[&[recovery][..], &test.overrides].concat());
    let loaded = loaded.map_err(|error| error.to_string())?;
    determinism::sample(&loaded, only_seed().unwrap_or(1)).map_err(|error| error.to_string())?;
    Ok(loaded)
}

/// Returns the failure of a run, and the story and the last events of its shrunk form.
fn explain(test: &Test, loaded: &ValidScenario, seed: u64) -> Result<String, String> {
    determinism::sample(loaded, seed).map_err(|error| error.to_string())?;
    let mut lines = verdict(&attempt(loaded, seed));
    // Shrinking takes a while, and the harness holds `eprintln!` back until the test ends.
    let _ = writeln!(
        std::io::stderr(),
        "{} fails with seed {seed}; shrinking the run\n{}",
        loaded.name,
        lines[0]
    );
    let Ok(mut small) = shrink(loaded, seed, Some(panics::CHECK), &|_| {}, &NEVER) else {
        return Ok(lines.join("\n"));
    };
    // The shrunk run ends just after its failure. A trial has passed only once its clients have returned.
    small.capsule.loaded.scenario.run.recovery = loaded.scenario.run.schedule().end_at;
    let (capsule, failed) = (&small.capsule, small.outcome.checks.last().expect("a panic is the last check"));
    let (least, needs_power_loss) = power::reduce(test, capsule)?;
    let story = narrate(
        &least.loaded,
        &least.outcome,
        least.outcome.checks.last().unwrap_or(failed),
        Budget::of(&loaded.scenario),
        &|_| true,
    );
    let mut causes = Vec::new();
    // The report ends with the panic itself.
    for cause in story.causes.iter().filter(|cause| cause.kind != Kind::Violation) {
        if !cause.trials.is_empty() {
            causes.push(cause.text.clone());
        } else if cause.kind != Kind::UnsyncedWrite {
            causes.push(format!("{} No trial has tested this alone.", cause.text));
        } else if needs_power_loss {
            causes
                .push(format!("{} With `crash` instead of `power_off`, the failure disappears.", cause.text));
        }
    }
    lines.extend((!causes.is_empty()).then(|| format!("\nwhy it fails:\n  {}", causes.join("\n  "))));
    let trace = whole_trace(&capsule.loaded, capsule.seed);
    let hidden = only_seed().map_or(trace.lines().count().saturating_sub(EVENTS_SHOWN), |_| 0);
    lines.push("\nthe end of the shrunk run:".into());
    lines.extend(trace.lines().skip(hidden).map(String::from));
    Ok(lines.join("\n") + &format!("\n  panic at {}\n", failed.detail))
}

fn verdict(outcome: &Outcome) -> Vec<String> {
    let reason = outcome.checks.iter().rfind(|check| check.verdict.word() != "pass");
    let reason = reason
        .map_or("the failure does not repeat".into(), |check| format!("{}: {}", check.name, check.detail));
    let caveats = outcome.caveats.iter().filter(|_| outcome.verdict() == "fail");
    [format!("  {reason}")].into_iter().chain(caveats.map(|caveat| format!("  caveat: {caveat}"))).collect()
}

/// A passing test's `eprintln!` is hidden.
fn warn(loaded: &ValidScenario, caveats: &CaveatTally) {
    for line in caveats.clone().without(&Caveat::OnlyAssertions).without_doubts(&loaded.scenario).sentences()
    {
        let _ = writeln!(std::io::stderr(), "caveat in {}: {line}", loaded.name);
    }
}
