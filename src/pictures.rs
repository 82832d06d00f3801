//! The files of a run's `--out`: the record with its verdicts, the history, the pictures and the page.

use std::path::{Path, PathBuf};

use anyhow::Context;
use reports::{Finding, Played, Player, Run, Source};
use scenarios::capsule::{CAPSULE, Capsule};
use scenarios::checks::format::{KeyNames, write_jepsen_edn_of, write_json_lines_of};
use scenarios::checks::verdict::Verdict;
use scenarios::limits::CHECK;
use scenarios::recording::{self, Annotations, Recording};
use scenarios::replay::command;
use scenarios::run::{History, Outcome, Part, Record, RunOptions, run};
use scenarios::sim_core::lists::CollectVec as _;
use scenarios::time::Time;
use scenarios::{Loaded, registry};
use serde::{Deserialize, Serialize};

use crate::own::{self, HISTORY_EDN, HISTORY_JSON, RECORD};
use crate::trouble::{Trouble, cannot};
use crate::{atomic_write, service_csv};

type Recorded = (Recording, Annotations);

/// The contents of `record.json`: everything needed to regenerate a run's report.
#[derive(Serialize, Deserialize)]
struct Kept {
    schema: u32,
    record: Record,
    checks: Vec<KeptCheck>,
    metrics: Vec<(String, f64)>,
    replay: String,
    #[serde(default)]
    about: String,
    #[serde(default)]
    as_expected: Option<bool>,
}

#[derive(Serialize, Deserialize)]
struct KeptCheck {
    name: String,
    verdict: Verdict,
    detail: String,
}

/// Writes a run's record, charts and player to `dir`. Returns the paths, `report.html` first. The player's recording
/// starts at `from`, or at an automatically chosen time.
pub fn write_run(
    loaded: &Loaded,
    outcome: Outcome,
    from: Option<Time>,
    dir: &Path,
) -> Result<Vec<PathBuf>, Trouble> {
    let recording = recording::record_annotated(loaded, &outcome, from);
    write_recorded(loaded, outcome, recording.as_ref(), dir)
}

/// Like `write_run`, for a run that was interrupted. Omits the player, which would require repeating the run.
pub fn write_part(part: Part, dir: &Path) -> Result<Vec<PathBuf>, Trouble> {
    write_recorded(&part.loaded, part.outcome, None, dir)
}

fn write_recorded(
    loaded: &Loaded,
    outcome: Outcome,
    recording: Option<&Recorded>,
    dir: &Path,
) -> Result<Vec<PathBuf>, Trouble> {
    atomic_write::make_dir(dir)?;
    let cut = outcome.checks.iter().find(|check| check.name == CHECK).map(|check| check.detail.clone());
    let replay = command("replay", &loaded.name, &loaded.overrides, outcome.record.seed);
    // Leave this unknown if the expectation concerns most runs, because one run cannot decide that.
    let as_expected = Some(outcome.as_expected).filter(|_| outcome.seldom_passed(loaded).is_none());
    let checks = outcome.checks.into_iter();
    let kept = Kept {
        schema: 1,
        checks: checks
            .map(|c| KeptCheck { name: c.name, verdict: c.verdict, detail: c.detail })
            .collect_vec(),
        metrics: outcome.metrics.into_iter().collect_vec(),
        replay,
        about: loaded.scenario.about.trim().to_string(),
        as_expected,
        record: outcome.record,
    };
    let (seed, fingerprint) = (kept.record.seed, Some(kept.record.fingerprint));
    let capsule = Capsule { loaded: loaded.clone(), seed, fingerprint, check: None, build: None };
    atomic_write::write_whole(&dir.join(CAPSULE), capsule.to_text().as_bytes())?;
    atomic_write::write_by(&dir.join(RECORD), |out| Ok(serde_json::to_writer(out, &kept)?))?;
    let tables = service_csv::write(loaded, &kept.record, dir)?;
    let histories = write_history(&kept.record.history, cut.as_deref(), dir)?;
    let mut written = show(kept, recording.map(|recording| (recording, loaded)), dir)?;
    written.extend(tables);
    written.extend([dir.join(RECORD), dir.join(CAPSULE)]);
    written.extend(histories);
    Ok(written)
}

/// Writes the client history as EDN and JSON Lines, for external checkers. `cut` is the reason why the run ended early,
/// if it did.
fn write_history(history: &History, cut: Option<&str>, dir: &Path) -> Result<Vec<PathBuf>, Trouble> {
    let (names, edn, json) = (KeyNames::default(), dir.join(HISTORY_EDN), dir.join(HISTORY_JSON));
    atomic_write::write_by(&edn, |mut out| write_jepsen_edn_of(history, &names, cut, &mut out))?;
    atomic_write::write_by(&json, |mut out| write_json_lines_of(history, &names, cut, &mut out))?;
    Ok(vec![edn, json])
}

/// Compares `outcome` with the run stored in `dir`. Returns a line for each verdict or metric that differs.
pub fn differences(dir: &Path, outcome: &Outcome) -> Result<Vec<String>, Trouble> {
    let kept = read(dir)?;
    let mut lines = Vec::new();
    for then in &kept.checks {
        let now = outcome.checks.iter().find(|check| check.name == then.name).map(|own| own.verdict.word());
        if now != Some(then.verdict.word()) {
            let (name, was) = (&then.name, then.verdict.word());
            lines.push(format!("{name} was {was}, is {}", now.unwrap_or("missing")));
        }
    }
    for (name, was) in &kept.metrics {
        match outcome.metrics.get(name) {
            Some(now) if now == was => {}
            Some(now) => lines.push(format!("{name} was {was}, is {now}")),
            None => lines.push(format!("{name} was {was}, is missing")),
        }
    }
    Ok(lines)
}

/// Returns the replay command stored in `record.json`, for old folders that have no capsule.
pub fn replay_command(dir: &Path) -> Result<String, Trouble> {
    Ok(read(dir)?.replay)
}

fn read(dir: &Path) -> Result<Kept, Trouble> {
    let path = dir.join(RECORD);
    if !path.exists() {
        let dir = dir.display();
        return Err(cannot(format!("{dir} has no {RECORD}; `squall run SCENARIO --out DIR` writes one")));
    }
    let text = std::fs::read(&path).map_err(|why| cannot(format!("{}: {why}", path.display())))?;
    serde_json::from_slice(&text)
        .map_err(|why| cannot(format!("{}: not a run record: {why}", path.display())))
}

/// Regenerates the charts and report of the run stored in `dir`.
pub fn show_again(dir: &Path) -> Result<Vec<PathBuf>, Trouble> {
    let path = dir.join(RECORD);
    if !path.exists()
        && let Some((other, _)) = own::RESULTS.iter().find(|(name, _)| dir.join(name).exists())
    {
        return Err(cannot(format!(
            "{}: {other} is here, but no run record; to regenerate the page, repeat the command that wrote this directory",
            dir.display()
        )));
    }
    let kept = read(dir)?;
    let recorded = record_again(&kept, dir);
    show(kept, recorded.as_ref().map(|(recording, loaded)| (recording, loaded)), dir)
}

/// Reruns a stored run to record it for the player. Returns `None` if this build produces a different run.
fn record_again(kept: &Kept, dir: &Path) -> Option<(Recorded, Loaded)> {
    let text = files::read(&dir.join(CAPSULE)).ok()?;
    let capsule = Capsule::parse(&text, CAPSULE).ok()?;
    let outcome = run(&capsule.loaded, capsule.seed, &RunOptions::default());
    if outcome.record.fingerprint != kept.record.fingerprint {
        say!("squall: this build runs the scenario differently; the page has no player");
        return None;
    }
    let recording = recording::record_annotated(&capsule.loaded, &outcome, None)?;
    Some((recording, capsule.loaded))
}

/// Writes slides for the run stored in `dir`.
pub fn write_slides(dir: &Path) -> Result<Vec<PathBuf>, Trouble> {
    let kept = read(dir)?;
    let findings = findings(kept.checks);
    let run = Run { findings: &findings, metrics: &kept.metrics, ..Run::of(&kept.record) };
    Ok(reports::write_slides(&run, &dir.join("slides")).context("cannot write the slides")?)
}

fn findings(checks: Vec<KeptCheck>) -> Vec<Finding> {
    let finding =
        |check: KeptCheck| Finding { check: check.name, verdict: check.verdict, detail: check.detail };
    checks.into_iter().map(finding).collect_vec()
}

fn show(kept: Kept, recorded: Option<(&Recorded, &Loaded)>, dir: &Path) -> Result<Vec<PathBuf>, Trouble> {
    let findings = findings(kept.checks);
    let run = Run {
        record: &kept.record,
        findings: &findings,
        metrics: &kept.metrics,
        replay: &kept.replay,
        about: &kept.about,
        as_expected: kept.as_expected,
        is_slide: false,
    };
    let written = match recorded {
        Some(((recording, annotations), loaded)) => {
            let played = Played {
                recording,
                notes: &loaded.opening().paragraphs("run", &loaded.name),
                fault_lines: &loaded.scenario.fault_ids(),
                duration: loaded.scenario.run.duration,
            };
            let source =
                Source { text: &loaded.text, overrides: &loaded.overrides, build: scenarios::build() };
            let player = Player::new(played, annotations);
            // The in-browser engine has only the built-in models, so it cannot rerun custom ones.
            let player = if registry::is_extended() { player } else { player.live(&source) };
            reports::write_player(&run, &player, dir)
        }
        None => reports::write_run(&run, dir),
    };
    Ok(written.context("cannot write the pictures")?)
}
