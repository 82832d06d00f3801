//! Writes the files in the `--out` folder: a run's record with its verdicts, its history, the tables, the charts and
//! the HTML report.

#[cfg_attr(not(feature = "reports"), path = "no_charts.rs")]
pub(crate) mod charts;
#[cfg(feature = "programs")]
mod core_file;
pub(crate) mod deferred_errors;
pub(crate) mod folder;
pub(crate) mod junit;
mod observations;
pub(crate) mod page_engine;
#[cfg(feature = "programs")]
mod server_report;
mod service_csv;
#[cfg_attr(not(feature = "programs"), path = "no_sharing.rs")]
pub(crate) mod sharing;
pub(crate) mod tables;
pub(crate) mod target;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use bugs::explain::story_for_player;
use checks::histories::{KeyNames, write_jepsen_edn, write_json_lines};
use checks::verdict::Verdict;
use reports::data::{Finding, Run};
use reports::pages::player::{EngineLocation, Player, PlayerData, Source};
use scenarios::format::capsule::{CAPSULE, Capsule};
use scenarios::format::check_name;
use scenarios::format::limits::CHECK;
use scenarios::format::schema::registry;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::caveats::{self, Caveat};
use scenarios::runner::recording::WholeRecording;
use scenarios::runner::replay::command;
use scenarios::runner::verdicts::CheckResult;
use scenarios::runner::{Outcome, PartialRun};
use scenarios::teaching::for_player;
use serde::{Deserialize, Serialize};
use sim_core::observers::recording::{Annotations, Recording};
use sim_core::records::Record;
use sim_core::{History, Time};

use crate::cli::error::{CliError, cli_error};
pub use observations::Observations;

/// The names of a run's files and subfolders.
pub const RECORD: &str = "record.json";
pub const HISTORY_EDN: &str = "history.edn";
pub const HISTORY_JSON: &str = "history.jsonl";
const CORE: &str = "squall-crash.core";
const SERVERS: &str = "servers";
const SLIDES: &str = "slides";
/// It has Maelstrom's name.
pub const NODE_LOGS: &str = "node-logs";

/// A page holds the story of a violation if the run has at most this many events. The page of a longer run gets it
/// from its engine, on request.
const EXPLAINED_EVENTS_MAX: u64 = 1_000_000;

/// The parts of the player's data that take further runs.
struct Recorded {
    recording: Recording,
    annotations: Annotations,
    /// The story of the run's violation, or null.
    explanation: serde_json::Value,
}

impl Recorded {
    fn of(
        loaded: &ValidScenario,
        (outcome, whole): (&Outcome, WholeRecording),
        from: Option<Time>,
        has_story: bool,
    ) -> Option<Recorded> {
        let (recording, annotations) = whole.window(loaded, outcome, from)?;
        let is_explained =
            has_story && cfg!(feature = "reports") && outcome.record.events <= EXPLAINED_EVENTS_MAX;
        let explanation =
            if is_explained { story_for_player(loaded, outcome) } else { serde_json::Value::Null };
        Some(Recorded { recording, annotations, explanation })
    }
}

/// The contents of `record.json`: everything needed to regenerate a run's report.
#[derive(Serialize, Deserialize)]
struct StoredRun {
    schema: u32,
    record: Record,
    checks: Vec<StoredCheck>,
    metrics: Vec<(String, f64)>,
    replay: String,
    #[serde(default)]
    about: String,
    #[serde(default)]
    as_expected: Option<bool>,
    #[serde(default)]
    caveats: Vec<Caveat>,
}

#[derive(Serialize, Deserialize)]
struct StoredCheck {
    #[serde(deserialize_with = "check_name::read")]
    name: String,
    verdict: Verdict,
    detail: String,
}

/// Writes a run's record, charts and player (the page that steps through the run) to `dir`. Returns the paths,
/// `report.html` first. The player's recording starts at `from`, or at an automatically chosen time if `from` is
/// `None`.
pub fn write_run(
    loaded: &ValidScenario,
    (outcome, observations): (Outcome, Observations),
    from: Option<Time>,
    dir: &Path,
) -> Result<Vec<PathBuf>, CliError> {
    sharing::run(loaded, (outcome, observations), |run| {
        write_run_for(EngineLocation::Embedded, loaded, run, from, dir)
    })
}

/// Like `write_run`, for a page that finds its engine at `engine`. It has the logs, unless `sharing` surrounds the call.
pub fn write_run_for(
    engine: EngineLocation<'_>,
    loaded: &ValidScenario,
    (outcome, observations): (Outcome, Observations),
    from: Option<Time>,
    dir: &Path,
) -> Result<Vec<PathBuf>, CliError> {
    if !scenarios::runner::determinism::is_repeatable(&loaded.scenario)
        && !observations.recording.has_window(loaded, &outcome, from)
    {
        say!(
            "squall: the player shows a second run on the wall clock, which differs from that of the verdict and the charts"
        );
    }
    // The runs of a story take long with real processes, and a server computes it on request.
    let is_story_deferred =
        matches!(engine, EngineLocation::Server(_)) && loaded.scenario.model.external().is_some();
    #[cfg(feature = "programs")]
    let observations = match engine {
        EngineLocation::Server(_) => observations,
        _ => observations.with_evidence(loaded, outcome.record.seed),
    };
    let recording = Recorded::of(loaded, (&outcome, observations.recording), from, !is_story_deferred);
    #[cfg(feature = "programs")]
    if !matches!(engine, EngineLocation::Server(_)) {
        let story = recording.as_ref().map_or(&serde_json::Value::Null, |recorded| &recorded.explanation);
        let report = server_report::write(loaded, &outcome, observations.evidence, story, dir);
        let core = core_file::write(loaded, &outcome, dir);
        let mut written = write_recorded(loaded, outcome, recording.as_ref(), engine, dir)?;
        written.extend(report?);
        written.extend(core?);
        return Ok(written);
    }
    write_recorded(loaded, outcome, recording.as_ref(), engine, dir)
}

/// Like `write_run`, for a run that was interrupted. Omits the player, which would require repeating the run.
pub fn write_partial_run(part: PartialRun, dir: &Path) -> Result<Vec<PathBuf>, CliError> {
    let write = |(outcome, _)| write_recorded(&part.loaded, outcome, None, EngineLocation::Embedded, dir);
    sharing::run(&part.loaded, (part.outcome, Observations::default()), write)
}

/// Writes the capsule, from which all other files of the run can be computed again. Returns its path.
pub fn write_capsule(loaded: &ValidScenario, outcome: &Outcome, dir: &Path) -> Result<PathBuf, CliError> {
    let record = &outcome.record;
    // After an edit of a program, `replay` searches nearby for this failure.
    let failed = outcome.checks.iter().find(|check| check.verdict.is_fail() && !outcome.as_expected);
    let check = loaded.scenario.model.external().and(failed).map(|check| check.name.clone());
    let check = check.or_else(|| loaded.saved_failure.clone().filter(|_| loaded.seed == Some(record.seed)));
    let (seed, fingerprint, path) = (record.seed, Some(record.fingerprint), dir.join(CAPSULE));
    let capsule = Capsule { loaded: loaded.clone(), seed, fingerprint, check, build: None };
    // `folder::open` has checked that the run is this capsule's own.
    if files::is_input(&path) {
        return Ok(path);
    }
    Ok(output::folder::write(dir, CAPSULE, capsule.to_text())?)
}

fn write_recorded(
    loaded: &ValidScenario,
    outcome: Outcome,
    recording: Option<&Recorded>,
    engine: EngineLocation<'_>,
    dir: &Path,
) -> Result<Vec<PathBuf>, CliError> {
    write_capsule(loaded, &outcome, dir)?;
    let cut = outcome.checks.iter().find(|check| check.name == CHECK).map(|check| check.detail.clone());
    let replay = command("replay", &loaded.name, &loaded.overrides, outcome.record.seed);
    // `as_expected` stays unknown if the scenario's expectation is about most runs, because a single run cannot decide
    // that.
    let as_expected = outcome.rare_pass_note(loaded).is_none().then_some(outcome.as_expected);
    let checks = outcome.checks.into_iter();
    let stored = StoredRun {
        schema: 1,
        checks: checks.map(|c| StoredCheck { name: c.name, verdict: c.verdict, detail: c.detail }).collect(),
        metrics: outcome.metrics.into_iter().collect(),
        replay,
        about: loaded.about(),
        as_expected,
        caveats: outcome.caveats,
        record: outcome.record,
    };
    output::folder::write_with(dir, RECORD, |out| Ok(serde_json::to_writer(out, &stored)?))?;
    let mut tables = service_csv::write(loaded, &stored.record, dir)?;
    tables.extend(tables::write_timeseries(dir, &stored.record));
    let histories = write_history(&stored.record.history, cut.as_deref(), dir)?;
    let mut written = write_report(stored, recording.map(|recording| (recording, loaded)), engine, dir)?;
    written.extend(tables);
    written.extend([dir.join(RECORD), dir.join(CAPSULE)]);
    written.extend(histories);
    Ok(written)
}

/// Writes the client history as EDN and JSON Lines, for external checkers. `cut` is the reason why the run ended early,
/// if it did.
fn write_history(history: &History, cut: Option<&str>, dir: &Path) -> Result<Vec<PathBuf>, CliError> {
    let names = KeyNames::default();
    Ok(vec![
        output::folder::write_with(dir, HISTORY_EDN, |mut out| {
            write_jepsen_edn(history, &names, cut, &mut out)
        })?,
        output::folder::write_with(dir, HISTORY_JSON, |mut out| {
            write_json_lines(history, &names, cut, &mut out)
        })?,
    ])
}

/// Compares `outcome` with the run stored in `dir`. Returns a line for each verdict or metric that differs.
pub fn differences(dir: &Path, outcome: &Outcome) -> Result<Vec<String>, CliError> {
    let stored = read(dir)?;
    let mut lines = Vec::new();
    for then in &stored.checks {
        let now =
            outcome.checks.iter().find(|check| check.name == then.name).map(|result| result.verdict.word());
        if now != Some(then.verdict.word()) {
            let (name, was) = (&then.name, then.verdict.word());
            lines.push(format!("{name} was {was}, is {}", now.unwrap_or("missing")));
        }
    }
    for (name, was) in &stored.metrics {
        match outcome.metrics.get(name) {
            Some(now) if now == was => {}
            Some(now) => lines.push(format!("{name} was {was}, is {now}")),
            None => lines.push(format!("{name} was {was}, is missing")),
        }
    }
    Ok(lines)
}

/// Returns the first check that the run stored in `dir` has failed.
pub fn failed_check(dir: &Path) -> Option<String> {
    read(dir).ok()?.checks.into_iter().find(|check| check.verdict.is_fail()).map(|check| check.name)
}

/// Returns the replay command stored in `record.json`, for old folders that have no capsule.
pub fn replay_command(dir: &Path) -> Result<String, CliError> {
    Ok(read(dir)?.replay)
}

fn read(dir: &Path) -> Result<StoredRun, CliError> {
    let path = dir.join(RECORD);
    if !path.exists() {
        let dir = dir.display();
        return Err(cli_error(format!("{dir} has no {RECORD}; `squall run SCENARIO --out DIR` writes one")));
    }
    let text = std::fs::read(&path).map_err(|error| cli_error(format!("{}: {error}", path.display())))?;
    serde_json::from_slice(&text)
        .map_err(|error| cli_error(format!("{}: not a run record: {error}", path.display())))
}

/// Regenerates the charts and report of the run stored in `dir`.
pub fn regenerate_report(dir: &Path) -> Result<Vec<PathBuf>, CliError> {
    let path = dir.join(RECORD);
    if !path.exists()
        && let Some(other) = folder::RESULTS.iter().find(|name| dir.join(name).exists())
    {
        return Err(cli_error(format!(
            "{}: {other} is here, but no run record; to regenerate the page, repeat the command that wrote this directory",
            dir.display()
        )));
    }
    let stored = read(dir)?;
    let recorded = record_again(&stored, dir);
    if let Some((_, loaded)) = &recorded {
        page_engine::warn_if_missing(loaded, false);
    }
    write_report(
        stored,
        recorded.as_ref().map(|(recording, loaded)| (recording, loaded)),
        EngineLocation::Embedded,
        dir,
    )
}

/// Reruns a stored run to record it for the player. Returns `None` if this build produces a different run.
fn record_again(stored: &StoredRun, dir: &Path) -> Option<(Recorded, ValidScenario)> {
    let text = files::read(&dir.join(CAPSULE)).ok()?;
    let capsule = Capsule::parse(&text, CAPSULE).ok()?;
    crate::input::notes::print_dropped([&capsule.loaded]);
    let record = || {
        let (outcome, _, observations) =
            Observations::for_page(&capsule.loaded, capsule.seed, &Arc::default());
        if outcome.record.fingerprint != stored.record.fingerprint {
            say!("squall: this build runs the scenario differently; the page has no player");
            return None;
        }
        let outcome = sharing::outcome(&capsule.loaded, outcome);
        Recorded::of(&capsule.loaded, (&outcome, observations.recording), None, true)
    };
    Some((sharing::runs(record)?, capsule.loaded))
}

/// Writes slides for the run stored in `dir`.
pub fn write_slides(dir: &Path) -> Result<Vec<PathBuf>, CliError> {
    let stored = read(dir)?;
    let findings = findings(stored.checks);
    let run = Run { findings: &findings, metrics: &stored.metrics, ..Run::of(&stored.record) };
    charts::write_slides(&run, &dir.join(SLIDES))
}

fn findings(checks: Vec<StoredCheck>) -> Vec<Finding> {
    let finding =
        |check: StoredCheck| Finding { check: check.name, verdict: check.verdict, detail: check.detail };
    checks.into_iter().map(finding).collect()
}

fn write_report(
    stored: StoredRun,
    recorded: Option<(&Recorded, &ValidScenario)>,
    engine: EngineLocation<'_>,
    dir: &Path,
) -> Result<Vec<PathBuf>, CliError> {
    let findings = findings(stored.checks);
    let result = |Finding { check, verdict, detail }| CheckResult { name: check, verdict, detail };
    let checks: Vec<CheckResult> = findings.iter().cloned().map(result).collect();
    let caveats = match recorded {
        Some((_, loaded)) => caveats::beside(&loaded.scenario, &stored.caveats, &checks),
        None => caveats::unstated(&stored.caveats, &checks),
    };
    let run = Run {
        caveats: &caveats,
        findings: &findings,
        metrics: &stored.metrics,
        replay: &stored.replay,
        about: &stored.about,
        as_expected: stored.as_expected,
        ..Run::of(&stored.record)
    };
    match recorded {
        Some((Recorded { recording, annotations, explanation }, loaded)) => {
            let played = PlayerData {
                recording,
                fault_lines: &loaded.scenario.fault_ids(),
                duration: loaded.scenario.run.duration,
            };
            let source = Source {
                text: own_text(loaded),
                overrides: &loaded.overrides,
                build: scenarios::format::build_id::build(),
            };
            let mut teaching = for_player(loaded, None, &stored.record, &checks, &stored.metrics);
            teaching.insert("explanation".into(), explanation.clone());
            let player = Player::new(played, annotations).with(&teaching);
            let is_served = matches!(engine, EngineLocation::Server(_));
            // The in-browser engine has only the built-in models, so it cannot rerun custom ones.
            let can_rerun = is_served || !registry::is_extended();
            let player = if can_rerun { player.live(&source).with_engine(engine) } else { player };
            let written = charts::write_run(&run, Some(&player), dir)?;
            // Any other page is useful without an engine, and says itself how to change the run.
            if !is_served && teaching.get("puzzle").is_some_and(|puzzle| !puzzle.is_null()) {
                page_engine::warn_if_missing(loaded, true);
            }
            Ok(written)
        }
        None => charts::write_run(&run, None, dir),
    }
}

/// Returns a scenario's text as its user wrote it, unless that needs other files.
fn own_text(loaded: &ValidScenario) -> &str {
    let is_whole = |text: &&str| {
        ValidScenario::embedded(&loaded.name, text, &[]).is_ok_and(|own| own.text == loaded.text)
    };
    loaded.original.as_deref().filter(is_whole).unwrap_or(&loaded.text)
}
