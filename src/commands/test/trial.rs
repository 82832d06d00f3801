//! Runs one test, with one seed or many, and reports its result.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, fs};

use checks::verdict::Verdict;
use clap::ValueEnum as _;
use models::__private::external;
use scenarios::__private::{
    Capsule, CheckSpec, Nondeterminism, Outcome, RUNS, Scenario, SeedShard, ValidScenario, attempt, command,
    convert, determinism, narrate, replay, run_with_pulse,
};
use scenarios::{RunOptions, Seeds};
use serde_json::Value;

use super::options::TestOptions;
use super::scenario;
use crate::cli::error::{CliError, file_error};
use crate::cli::signals::on_ctrl_c;
use crate::cli::{arguments, campaign};
use crate::commands::show::Format;
use crate::commands::{diagnose, explore};
use crate::findings::findings;
use crate::out_dir::atomic_write::write_atomic;
use crate::terminal::colour;
use crate::terminal::progress::ProgressMeter;
use crate::terminal::run_progress::{self, StopConditions};
use crate::terminal::summary::{SummaryOptions, summary};

/// The folder for the scenarios of tests, which has Maelstrom's name.
const STORE: &str = "store";

/// A test that is ready to run.
pub struct Trial {
    scenario: Scenario,
    name: String,
    seed: u64,
    seeds: Option<arguments::Seeds>,
}

/// The result of a test.
pub struct Report {
    pub text: String,
    pub document: Value,
    pub code: ExitCode,
    /// Whether every check passed with every seed.
    pub is_passed: bool,
}

impl Trial {
    /// Prepares the test that `options` describe, with further `checks`.
    pub fn new(options: &TestOptions, bin: &str, checks: &[CheckSpec]) -> Result<Trial, String> {
        let mut scenario = scenario::build(options, bin)?;
        scenario.checks.extend_from_slice(checks);
        let mut set = options.set.clone();
        options.limits.set(&mut set);
        let loaded = ValidScenario::parse("the test", &scenario.to_brief_text(), &set)
            .map_err(|error| error.to_string())?;
        let name = format!("{}-{}.ron", options.workload.name(), &loaded.hash[..8]);
        Ok(Trial { scenario: loaded.scenario, name, seed: options.seed, seeds: options.seeds })
    }

    /// Writes the scenario, in the notation that the file's name asks for.
    pub fn write_to(&self, path: &Path) -> Result<(), CliError> {
        let mut scenario = self.scenario.clone();
        scenario.seed = Some(self.seed).filter(|seed| *seed != 1);
        let format = path.extension().and_then(|ending| Format::from_str(ending.to_str()?, true).ok());
        let text =
            convert(&scenario.to_brief_text(), &self.name, format.unwrap_or(Format::Ron).into(), None)?;
        write_atomic(path, text.as_bytes())
    }

    /// Saves the scenario where the printed commands find it, and loads it under that name.
    fn save(&self) -> Result<ValidScenario, CliError> {
        let text = self.scenario.to_brief_text();
        let write = |folder: PathBuf| {
            fs::create_dir_all(&folder).map_err(|error| file_error(&folder, error))?;
            let path = folder.join(&self.name);
            write_atomic(&path, text.as_bytes()).map(|()| path)
        };
        let path = write(STORE.into()).or_else(|_| write(env::temp_dir()))?;
        Ok(ValidScenario::parse(&path.display().to_string(), &text, &[])?)
    }

    /// Runs the test. With one seed, first prints the trace's lines of the kinds in `logs` to standard error.
    pub fn run(
        &self,
        jobs: usize,
        logs: &[&str],
        tells_story: bool,
    ) -> Result<Result<Report, Nondeterminism>, CliError> {
        let loaded = self.save()?;
        loaded.notes.iter().for_each(|note| say!("squall: {note}"));
        let mut report = match self.seeds {
            Some(seeds) => run_seeds(&loaded, seeds, jobs, tells_story)?,
            None => run_seed(&loaded, self.seed, logs, tells_story),
        };
        if let Ok(report) = &mut report {
            report.document["reproducible"] = determinism::is_repeatable(&loaded.scenario).into();
            // Scripts that wrap Maelstrom look for these words.
            report.text +=
                if report.is_passed { "\nEverything looks good!\n" } else { "\nAnalysis invalid!\n" };
        }
        Ok(report)
    }
}

fn run_seed(
    loaded: &ValidScenario,
    seed: u64,
    logs: &[&str],
    tells_story: bool,
) -> Result<Report, Nondeterminism> {
    say!("squall: {} with seed {seed}", loaded.name);
    let outcome = if logs.is_empty() {
        let stop = StopConditions { longest: None, stop: None };
        run_progress::with_progress(loaded, stop, |pulse| {
            run_with_pulse(loaded, seed, &RunOptions::default(), pulse)
        })
    } else {
        replay::follow(loaded, seed, &mut |line| {
            if logs.contains(&line.what) {
                say!("{}", replay::text(line));
            }
        })
    };
    match outcome.checks.iter().find(|check| check.verdict.is_fail()) {
        Some(failed) => {
            let (fingerprint, check) = (Some(outcome.record.fingerprint), Some(failed.name.clone()));
            determinism::confirm(&Capsule { loaded: loaded.clone(), seed, fingerprint, check, build: None })?;
        }
        // A limit can take seconds to reach, and the run has no verdict to doubt.
        None if !outcome.as_expected => {}
        None => determinism::sample(loaded, seed)?,
    }
    let text = diagnosis(loaded, &outcome).unwrap_or_else(|| {
        let text = summary(loaded, &outcome, &SummaryOptions { compared: false, all_metrics: false });
        if tells_story { text + &story(loaded, &outcome) } else { text }
    });
    let (code, is_passed) = (ExitCode::from(u8::from(!outcome.as_expected)), outcome.as_expected);
    Ok(Report { text, document: outcome.to_json(), code, is_passed })
}

fn run_seeds(
    loaded: &ValidScenario,
    arguments::Seeds { from, until }: arguments::Seeds,
    jobs: usize,
    tells_story: bool,
) -> Result<Result<Report, Nondeterminism>, CliError> {
    say!("squall: {} with seeds {from} to {}", loaded.name, until - 1);
    if let Err(nondeterminism) = determinism::sample(loaded, from) {
        return Ok(Err(nondeterminism));
    }
    let meter = ProgressMeter::new("runs");
    let mut campaign = campaign::open((None, None), RUNS, (jobs, &meter, on_ctrl_c()?), |_| true)?;
    let seeds = Seeds::of(SeedShard::WHOLE, from, from..until);
    let explored = meter.follow(|| scenarios::__private::explore_with_caveats(loaded, &seeds, &mut campaign));
    let result = &explored.found;
    let found = findings(loaded, result);
    if let Err(nondeterminism) = found.iter().try_for_each(|finding| determinism::confirm(&finding.capsule)) {
        return Ok(Err(nondeterminism));
    }
    let mut text = if result.as_expected {
        explore::summary(loaded, &explored, None)
    } else {
        explore::verdicts(loaded, &explored)
    };
    if let Some(first) = found.first().filter(|_| tells_story && determinism::is_repeatable(&loaded.scenario))
    {
        let outcome = attempt(loaded, first.capsule.seed);
        let diagnosis = diagnosis(loaded, &outcome);
        for check in outcome.checks.iter().filter(|_| diagnosis.is_none()) {
            let Verdict::Fail(witness) = &check.verdict else { continue };
            text += &format!("\nseed {}: {}: {}\n", first.capsule.seed, witness.anomaly, witness.headline);
            witness.story.iter().for_each(|line| text += &format!("  {line}\n"));
        }
        text += &diagnosis.map_or_else(|| story(loaded, &outcome), |diagnosis| format!("\n{diagnosis}"));
    }
    let is_passed = result.as_expected && !result.stopped;
    Ok(Ok(Report { text, document: explored.to_json(), code: explore::exit_code(result), is_passed }))
}

/// Formats the diagnosis of a broken program, if one has ended the run.
fn diagnosis(loaded: &ValidScenario, outcome: &Outcome) -> Option<String> {
    let check = outcome.checks.iter().find(|check| check.name == external::CHECK)?;
    let evidence: Vec<&str> = match &check.verdict {
        Verdict::Fail(witness) => witness.story.iter().map(String::as_str).collect(),
        Verdict::Unknown(reason) => reason.lines().skip(1).collect(),
        Verdict::Pass => return None,
    };
    let (seed, verdict) =
        (outcome.record.seed, colour::verdict_word(check.verdict.word(), colour::is_enabled()));
    let evidence: String = evidence.iter().map(|line| format!("  {line}\n")).collect();
    let replay = command("replay", &loaded.name, &[], seed);
    Some(format!(
        "{} · seed {seed}\n\n{verdict} {}\n{evidence}\nstep by step {replay}\n",
        loaded.name, check.detail
    ))
}

/// Tells how a run came to fail, and what to do next. That takes further runs, which must repeat it.
fn story(loaded: &ValidScenario, outcome: &Outcome) -> String {
    let failed = outcome.checks.iter().find(|check| check.verdict.is_fail());
    let Some(failed) = failed.filter(|_| determinism::is_repeatable(&loaded.scenario)) else {
        return String::new();
    };
    let seed = outcome.record.seed;
    let next = |verb| command(verb, &loaded.name, &[], seed);
    let story = diagnose::format_story(&narrate(loaded, seed, outcome, failed));
    format!("{story}\nsmaller      {}\nin a browser {}\n", next("shrink"), next("play"))
}
