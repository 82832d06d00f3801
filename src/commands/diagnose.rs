//! `squall diagnose`: explains why a run fails.

use std::fmt::Write as _;
use std::process::ExitCode;
use std::sync::atomic::Ordering;

use bugs::explain::diagnose::{
    CERTAIN_FAILURE_RATE, Diagnosis, FUTURES, FUTURES_PER_ENTITY, FailingRun, FaultLine, FaultRole,
};
use bugs::explain::{Budget, Narrative, TrialResult};
use checks::verdict::Verdict;
use clap::Args;
use scenarios::format::capsule::Capsule;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::caveats::Caveat;
use scenarios::runner::replay::{command, numbered};
use scenarios::runner::verdicts::CheckResult;
use scenarios::traces::message_labels::label_messages;
use sim_core::Time;
use sim_core::faults::intervention::{Change, Entity};

use crate::cli::arguments::ScenarioArgs;
use crate::cli::determinism_guard;
use crate::cli::error::CliError;
use crate::cli::signals::{self, on_ctrl_c};
use crate::terminal;
use crate::terminal::screen::Screen;
use crate::terminal::story::{self, seconds};

/// A story with fewer findings leads to the trace.
const FINDINGS_MIN: usize = 3;

/// Options of `diagnose`.
#[derive(Debug, Args)]
pub struct DiagnoseArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Seed that fails [default: the scenario's, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Check to diagnose, or `panic` [default: the first check that fails]
    #[arg(long, value_name = "NAME")]
    pub check: Option<String>,
    /// Print the witness, all findings and trials, a diagram, and the part of chance and of each fault
    #[arg(long)]
    pub all: bool,
    /// With --all or --json, omit the runs on other seeds
    #[arg(long)]
    pub brief: bool,
    /// Maximum number of runs that test the story's claims [default: 1000]
    #[arg(long, value_name = "N")]
    pub trials: Option<u64>,
    /// Maximum number of events in all these runs [default: 5000000, or 250000 for programs and servers]
    #[arg(long, value_name = "N")]
    pub trial_events: Option<u64>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
}

/// Runs `squall diagnose`.
pub fn run(args: &DiagnoseArgs) -> Result<ExitCode, CliError> {
    let loaded = scenarios::resolve::load(&args.scenario.scenario, &args.scenario.overrides.set)?;
    let seed = args.seed.unwrap_or(loaded.seed());
    say!("squall: {} with seed {seed}", loaded.name);
    if let Some(code) = determinism_guard::check_sample([&loaded], seed) {
        return Ok(code);
    }
    let (stop, _waiting) = (on_ctrl_c()?, signals::waiting());
    let run = match FailingRun::of(&loaded, seed, args.check.as_deref(), stop) {
        Ok(run) => run,
        Err(reason) => return determinism_guard::no_failure(&args.scenario, seed, &reason),
    };
    let print = |text: &str| if args.json { Ok(()) } else { terminal::print(text) };
    print(&format!("{}: {}\n", run.failed.name, run.failed.detail))?;
    if args.all {
        print(&story::indented(witness(&run.failed)))?;
    }
    let (check, fingerprint, build) = (Some(run.failed.name.clone()), None, None);
    if let Some(code) =
        determinism_guard::confirm([&Capsule { loaded: loaded.clone(), seed, fingerprint, check, build }])
    {
        return Ok(code);
    }
    let Budget { trials, events } = Budget::of(&loaded.scenario);
    let budget =
        Budget { trials: args.trials.unwrap_or(trials), events: args.trial_events.unwrap_or(events) };
    let mut told = story::tell(&loaded, &run.outcome, &run.failed, budget);
    let (mut document, explanation) = (
        if args.json { story::document(&told, &run.failed, seed) } else { serde_json::json!({}) },
        told.explanation(),
    );
    if args.all && !args.json {
        label_messages(&loaded, seed, &mut told.lines);
    }
    print(&if args.all { story::full_text(&told) } else { story::short_text(&told, witness(&run.failed)) })?;
    if told.findings().len() < FINDINGS_MIN {
        let again = command("replay", &args.scenario.scenario, &args.scenario.overrides.set, seed);
        let has_start = run.outcome.blamed().is_some() || run.outcome.record.violation.is_some();
        print(&format!("\nevent by event\n  {again}{}\n", if has_start { " --why" } else { "" }))?;
    }
    let rest = ((args.all || args.json) && !args.brief).then(|| {
        say!("squall: trying other seeds and random draws; --brief omits that");
        run.diagnose(&loaded, explanation)
    });
    if stop.load(Ordering::Relaxed) {
        say!("squall: stopped early, so the diagnosis is incomplete");
        return Ok(ExitCode::FAILURE);
    }
    if let Some((diagnosis, lines)) = rest {
        print(&summary(&diagnosis, &lines, &told))?;
        add_to(&mut document, &diagnosis, &lines);
    }
    let caveats = run.outcome.caveats.iter().map(Caveat::to_string).collect();
    print(&format!("\n{}", ending(args, &loaded, seed, &told, caveats)))?;
    document["caveats"] = run.outcome.caveats.iter().map(Caveat::to_json).collect();
    if args.json {
        terminal::print_json(&document)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the caveats and the next commands.
fn ending(
    args: &DiagnoseArgs,
    loaded: &ValidScenario,
    seed: u64,
    told: &Narrative,
    caveats: Vec<String>,
) -> Screen {
    let command = |verb: &str| command(verb, &args.scenario.scenario, &args.scenario.overrides.set, seed);
    let mut end = Screen { caveats, ..Screen::default() };
    if !args.all {
        end.suggest("details", "add --all");
    }
    end.suggest("smaller", command("shrink"));
    end.suggest("step by step", command("play"));
    if let Some(line) = story::deciding(told, loaded, &command) {
        end.suggest("look inside", line);
    }
    end
}

fn entity(entity: &Entity) -> String {
    match entity {
        Entity::Node(name) => format!("node {name}"),
        Entity::Client(name) => format!("client {name}"),
        Entity::Link(from, to) => format!("link {from} → {to}"),
        Entity::Fault(id) => format!("fault line {id}"),
        Entity::All => "all entities".into(),
    }
}

fn runs(share: f64, of: u64) -> String {
    format!("{} of {of}", (share * of as f64).round())
}

/// Maximum number of nodes, links, clients and faults listed as deciding the failure (see `DECISIVE_MAX_RATE`).
const SHOWN: usize = 5;
/// A moment counts as the point of no return only if the share of reruns that fail rises by at least this much at that
/// moment.
const MIN_RATE_JUMP: f64 = 0.25;
/// A node, link, client or fault counts as decisive if, when only its random draws are changed, at most this fraction
/// of the runs still fail.
const DECISIVE_MAX_RATE: f64 = 0.75;

/// Returns the argument of a failed check.
fn witness(failed: &CheckResult) -> &[String] {
    if let Verdict::Fail(witness) = &failed.verdict { &witness.story } else { &[] }
}

/// Formats the time at which the failure became inevitable, and the nodes, links, clients or faults whose random draws
/// decided it.
fn decision(diagnosis: &Diagnosis) -> String {
    let other = runs(diagnosis.chance, FUTURES);
    let Some(decided) = &diagnosis.decided else {
        let certain =
            if diagnosis.chance < CERTAIN_FAILURE_RATE { "" } else { ": the scenario decides, not luck" };
        return format!("\nchance\n  {other} other seeds fail too{certain}\n");
    };
    let mut text = format!("\nchance\n  {other} other seeds fail too\n");
    let (open, closed) = (runs(decided.shares.0, FUTURES), runs(decided.shares.1, FUTURES));
    let decisive = || decided.by.iter().filter(|(_, still)| *still <= DECISIVE_MAX_RATE);
    let by = decisive().next().map_or_else(String::new, |(actor, _)| format!(" by {}", entity(actor)));
    // Writing to a string does not fail.
    let _ = if decided.open == Time::ZERO {
        writeln!(
            text,
            "  decided at the start{by}: with new random draws after {}, {closed} runs fail",
            seconds(decided.closed)
        )
    } else if decided.shares.1 - decided.shares.0 < MIN_RATE_JUMP {
        writeln!(
            text,
            "  no single moment decides: with new random draws from {} on, {open} runs fail, and from {} on, {closed}",
            seconds(decided.open),
            seconds(decided.closed)
        )
    } else {
        writeln!(
            text,
            "  avoidable until {}: with new random draws from then on, {open} runs fail\n  \
             decided at {}{by}: with new random draws from then on, {closed} runs fail",
            seconds(decided.open),
            seconds(decided.closed)
        )
    };
    if decisive().next().is_none() {
        text.push_str("  no single link, node, client or fault line decides\n");
    }
    for (actor, still) in decisive().take(SHOWN) {
        let still = runs(*still, FUTURES_PER_ENTITY);
        let _ = writeln!(text, "  with new draws of {} alone, {still} runs fail", entity(actor));
    }
    text
}

/// Formats the results that need many extra runs: the point of no return, the necessary faults, and the nearest passing
/// run.
fn summary(diagnosis: &Diagnosis, lines: &[FaultLine], told: &Narrative) -> String {
    let mut text = decision(diagnosis);
    if !lines.is_empty() {
        text.push_str("\nfaults and changes\n");
        for FaultLine { label: line, result, role } in lines {
            let Some(part) = role else {
                _ = writeln!(text, "  {line}: without it, {}", told.failure.phrase(*result));
                continue;
            };
            let _ = match part {
                FaultRole::None => writeln!(text, "  {line}: not needed, the run fails without it"),
                FaultRole::Luck(seeds) => writeln!(
                    text,
                    "  {line}: needed with this seed only: without it, {seeds} of {FUTURES} other seeds fail too"
                ),
                FaultRole::Needed(None) => writeln!(text, "  {line}: needed, the run passes without it"),
                FaultRole::Needed(Some(missing)) => {
                    writeln!(
                        text,
                        "  {line}: needed. The first event that does not happen without it:\n{}",
                        numbered(missing)
                    )
                }
            };
        }
    }
    if let Some(passing) = diagnosis.passing.as_ref().filter(|passing| !passing.differs_in_timer()) {
        if let Change::Reseed { entity: actor, from, seed } = &passing.change {
            let _ = writeln!(
                text,
                "\nnearest run that passes\n  {} draws from seed {seed} from {from} on",
                entity(actor)
            );
        }
        if let Some((here, there)) = &passing.parting {
            let _ = writeln!(
                text,
                "  first difference\n    fails:  {}\n    passes: {}",
                numbered(here),
                numbered(there)
            );
        }
    }
    text
}

fn add_to(document: &mut serde_json::Value, diagnosis: &Diagnosis, lines: &[FaultLine]) {
    let decided = diagnosis.decided.as_ref().map(|decided| {
        let by =
            decided.by.iter().map(|(actor, still)| serde_json::json!({ "entity": actor, "fails": still }));
        serde_json::json!({
            "open_ns": decided.open.0,
            "closed_ns": decided.closed.0,
            "fails_from_open": decided.shares.0,
            "fails_from_closed": decided.shares.1,
            "by": by.collect::<Vec<_>>(),
        })
    });
    let line = |FaultLine { label, result, role }: &FaultLine| {
        let mut line = serde_json::json!({ "line": label, "needed": *result == TrialResult::Elsewhere, "result": result });
        match role {
            Some(FaultRole::Needed(missing)) => {
                (line["needed"], line["missing"]) = (true.into(), serde_json::json!(missing))
            }
            Some(FaultRole::Luck(seeds)) => line["other_seeds_that_fail"] = (*seeds).into(),
            None => line["missing"] = serde_json::Value::Null,
            Some(FaultRole::None) => {}
        }
        line
    };
    document["fails_on_other_seeds"] = diagnosis.chance.into();
    document["decided"] = decided.into();
    document["faults"] = lines.iter().map(line).collect();
    document["passes_with"] = serde_json::json!(diagnosis.passing.as_ref().map(|passing| &passing.change));
}
