//! `squall diagnose`: explains why a run fails.

use std::fmt::Write as _;
use std::process::ExitCode;
use std::sync::atomic::Ordering;
use std::sync::{Mutex, OnceLock, PoisonError};

use checks::verdict::Verdict;
use clap::Args;
use scenarios::__private::{
    CERTAIN_FAILURE_RATE, Capsule, Caveat, FUTURES, FUTURES_PER_ENTITY, FaultRole, Narrative, Step, command,
    diagnose_with_causes, numbered,
};
use scenarios::{CheckResult, Diagnosis};
use sim_core::__private::{Change, Entity};
use sim_core::Time;

use crate::cli::arguments::ScenarioArgs;
use crate::cli::determinism_guard;
use crate::cli::error::CliError;
use crate::cli::signals::{self, on_ctrl_c};
use crate::terminal;
use crate::terminal::sequence_diagram::diagram;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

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
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
}

/// Runs `squall diagnose`.
pub fn run(args: &DiagnoseArgs) -> Result<ExitCode, CliError> {
    let loaded = scenarios::__private::load(&args.scenario.scenario, &args.scenario.set)?;
    let seed = args.seed.unwrap_or(loaded.seed());
    say!("squall: {} with seed {seed}", loaded.name);
    determinism_guard::warn_of_binaries(&loaded);
    if let Some(code) = determinism_guard::check_sample([&loaded], seed) {
        return Ok(code);
    }
    let (stop, _waiting) = (on_ctrl_c()?, signals::waiting());
    let (error, told) = (Mutex::new(None), OnceLock::new());
    let again = command("replay", &args.scenario.scenario, &args.scenario.set, seed);
    let on_story = |failed: &CheckResult, story: &Narrative, caveats: &[Caveat]| {
        told.get_or_init(|| (story.causes.clone(), caveats.to_vec()));
        if !args.json {
            let mut story = story.clone();
            scenarios::__private::label_messages(&loaded, seed, &mut story.lines);
            *error.lock().unwrap_or_else(PoisonError::into_inner) =
                terminal::print(&format_steps(failed, &story, &again)).err();
        }
    };
    let diagnosis = match diagnose_with_causes(&loaded, seed, args.check.as_deref(), &on_story, stop) {
        Ok(diagnosis) => diagnosis,
        Err(reason) => return determinism_guard::no_failure(&args.scenario, seed, &reason),
    };
    let check = Some(diagnosis.check.clone());
    if let Some(code) =
        determinism_guard::confirm([&Capsule { loaded, seed, fingerprint: None, check, build: None }])
    {
        return Ok(code);
    }
    if let Some(error) = error.into_inner().unwrap_or_else(PoisonError::into_inner) {
        return Err(error);
    }
    if stop.load(Ordering::Relaxed) {
        say!("squall: stopped early: what was found so far proves nothing");
        return Ok(ExitCode::FAILURE);
    }
    let (causes, caveats) = told.into_inner().unwrap_or_default();
    if args.json {
        let mut document = document(&diagnosis, &causes);
        document["caveats"] = caveats.iter().map(Caveat::to_json).collect();
        terminal::print_json(&document)?;
    } else {
        terminal::print(&(summary(&diagnosis) + &terminal::caveats::lines(caveats)))?;
    }
    Ok(ExitCode::SUCCESS)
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

fn seconds(at: Time) -> String {
    format!("{:.6} s", at.as_secs_f64())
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

/// Formats the causes of a failure and the events that led to it. With fewer than three steps, also
/// prints the witness's own story, and `again`, the command that replays every event.
fn format_steps(failed: &CheckResult, story: &Narrative, again: &str) -> String {
    let mut text = format!("{}: {}\n", failed.name, failed.detail);
    if story.causes.len() + story.events.len() < 3 {
        let witness = if let Verdict::Fail(witness) = &failed.verdict { Some(witness) } else { None };
        witness.iter().flat_map(|witness| &witness.story).for_each(|line| _ = writeln!(text, "  {line}"));
        // A witness that has a story and no operation, such as a deadlock, gives `--why` nothing to start from.
        let has_cause = witness.is_none_or(|witness| witness.story.is_empty() || !witness.entries.is_empty());
        text.push_str(&format!("\nevent by event\n  {again}{}\n", if has_cause { " --why" } else { "" }));
    }
    text + &format_story(story)
}

/// Formats the causes of a failure, the events that led to it, and their messages as a diagram.
pub fn format_story(story: &Narrative) -> String {
    let mut text = String::new();
    if !story.causes.is_empty() {
        text.push_str("\nwhy it fails\n");
        story.causes.iter().for_each(|cause| _ = writeln!(text, "  - {}", cause.text));
    }
    if !story.events.is_empty() {
        text.push_str("\nhow it came about\n");
        let mut table = Table::new(0, &[Right(5), Right(11), Left(0)]);
        for (index, step) in story.events.iter().enumerate() {
            table.row([&format!("{}.", index + 1), &seconds(step.at), &step.text]);
        }
        text.push_str(&table.render());
    }
    if let Some(diagram) = diagram(&story.lines) {
        text.push_str(&format!("\nmessages among these steps\n{diagram}"));
    }
    text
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
fn summary(diagnosis: &Diagnosis) -> String {
    let mut text = decision(diagnosis);
    if !diagnosis.faults.is_empty() {
        text.push_str("\nfaults and changes\n");
        for (line, part) in &diagnosis.faults {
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

fn document(diagnosis: &Diagnosis, causes: &[Step]) -> serde_json::Value {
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
    let faults = diagnosis.faults.iter().map(|(line, part)| match part {
        FaultRole::None => serde_json::json!({ "line": line, "needed": false }),
        FaultRole::Needed(missing) => serde_json::json!({ "line": line, "needed": true, "missing": missing }),
        FaultRole::Luck(seeds) => {
            serde_json::json!({ "line": line, "needed": false, "other_seeds_that_fail": seeds })
        }
    });
    serde_json::json!({
        "schema": 1,
        "check": diagnosis.check,
        "detail": diagnosis.detail,
        "causes": causes,
        "story": diagnosis.story.steps,
        "past": diagnosis.story.lines,
        "fails_on_other_seeds": diagnosis.chance,
        "decided": decided,
        "faults": faults.collect::<Vec<_>>(),
        "passes_with": diagnosis.passing.as_ref().map(|passing| &passing.change),
    })
}
