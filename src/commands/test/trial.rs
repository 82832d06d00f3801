//! Runs one test, with one seed or many, and reports its result.

use std::env;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use bugs::explain::Budget;
use bugs::safety::judges;
use checks::verdict::Verdict;
use clap::ValueEnum as _;
use models::interface::external;
use output::{Kind, Target};
use programs::checks::slow_start;
use reports::pages::folder::PAGE;
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::RUNS;
use scenarios::campaigns::seeds::{SeedShard, Seeds};
use scenarios::format::capsule::Capsule;
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::with_typed;
use scenarios::runner::determinism::{self, Nondeterminism};
use scenarios::runner::replay::command;
use scenarios::runner::verdicts::CheckResult;
use scenarios::runner::{Outcome, RunRequest};
use serde_json::{Value, json};
use sim_core::{Peer, SimDuration};

use super::brief::{self, Failure};
use super::logs::{Excerpt, Logs};
use super::options::TestOptions;
use super::scenario::{self, Additions};
use crate::cli::error::CliError;
use crate::cli::signals::on_ctrl_c;
use crate::cli::{arguments, campaign};
use crate::commands::explore;
use crate::commands::show::Format;
use crate::conversion::convert;
use crate::findings::findings;
use crate::out_dir;
use crate::out_dir::folder::{self, Contents};
use crate::terminal::progress::ProgressMeter;
use crate::terminal::run_progress::{self, StopConditions};
use crate::terminal::summary::{SummaryOptions, summary};
use crate::terminal::{self, colour};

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
    /// A check that has not passed, if a run has shown one again.
    pub cause: Option<CheckResult>,
    /// In a brief report: the first seed that has not passed, and the caveats that all seeds of a pass have.
    pub failure: Option<Failure>,
    pub caveats: Vec<String>,
    /// Whether any seed has failed a check that no slow start can excuse.
    has_bug: bool,
    /// The time of a setup that may be the only reason why the test has not passed.
    slow_start: Option<SimDuration>,
}

/// How to run a test, and what to show of it.
pub struct Wishes<'a> {
    pub jobs: usize,
    /// With one seed: the kinds of the trace's lines that go to standard error.
    pub shown: &'a [&'a str],
    pub story: Story,
    pub out: Option<&'a Path>,
}

/// The place of a failure's story, which takes further runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Story {
    Omitted,
    InReport,
    /// The verdict is printed at once, and the report has only the rest.
    AfterVerdict,
    /// The report has only the first failure, and the commands that show and explain it.
    OnRequest,
}

impl Trial {
    /// Prepares the test that `options` describe.
    pub fn new(options: &TestOptions, bin: &str, additions: &Additions<'_>) -> Result<Trial, String> {
        let scenario = scenario::build(options, bin, additions)?;
        let text = scenario.to_brief_text();
        let loaded =
            with_typed(&options.overrides.lines(), &|set| ValidScenario::parse("the test", &text, set))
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
        Ok(Target::check(path, Kind::Scenario)?.write(&text)?)
    }

    /// Saves the scenario where the printed commands find it, and loads it under that name.
    fn save(&self) -> Result<ValidScenario, CliError> {
        let text = self.scenario.to_brief_text();
        let write = |folder: PathBuf| {
            output::folder::create(&folder)?;
            output::write_numbered(&folder.join(&self.name), &text)
        };
        let path = write(STORE.into()).or_else(|_| write(env::temp_dir()))?;
        Ok(ValidScenario::parse(&path.display().to_string(), &text, &[])?)
    }

    /// Runs the test. Maelstrom's clock begins after the setup, so a test that a slow start may have spoilt runs again.
    pub fn run(&self, wishes: &Wishes<'_>) -> Result<Result<Report, Nondeterminism>, CliError> {
        let first = self.run_once(wishes)?;
        let Ok(Report { slow_start: Some(start), .. }) = first else { return Ok(first) };
        let delay = SimDuration::secs((2.0 * start.as_secs_f64()).ceil() as u64);
        say!(
            "squall: the nodes took {:.1} s to start, so the test runs again and begins after {delay}",
            start.as_secs_f64()
        );
        let (scenario, name) =
            (scenario::postponed(self.scenario.clone(), delay), format!("after-{delay}-{}", self.name));
        Trial { scenario, name, ..*self }.run_once(wishes)
    }

    fn run_once(&self, wishes: &Wishes<'_>) -> Result<Result<Report, Nondeterminism>, CliError> {
        let loaded = self.save()?;
        loaded.notes.iter().for_each(|note| say!("squall: {note}"));
        let folder = folder::open(wishes.out, Contents::Run(&loaded, self.seed))?;
        let is_brief = wishes.story == Story::OnRequest;
        let only_seed = arguments::Seeds { from: self.seed, until: self.seed.saturating_add(1) };
        let result = match self.seeds {
            _ if is_brief => brief::run(&loaded, self.seeds.unwrap_or(only_seed), wishes)?,
            Some(seeds) => run_seeds(&loaded, seeds, wishes)?,
            None => run_seed(&loaded, self.seed, wishes),
        };
        let (mut report, example) = match result {
            Ok(both) => both,
            Err(nondeterminism) => return Ok(Err(nondeterminism)),
        };
        report.document["reproducible"] = determinism::is_repeatable(&loaded.scenario).into();
        report.document["evidence"] = json!([]);
        if let Some((outcome, logs)) = example {
            report.add_example(&loaded, &outcome, &logs);
            if matches!(wishes.story, Story::InReport | Story::AfterVerdict)
                && report.slow_start.is_none()
                && diagnosis(&loaded, &outcome).is_none()
            {
                if wishes.story == Story::AfterVerdict {
                    terminal::print(&std::mem::take(&mut report.text))?;
                }
                report.text += &story(&loaded, &outcome);
            }
            if let Some(dir) = folder.as_ref().map(Folder::path) {
                let (seed, nodes) = (outcome.record.seed, 0..loaded.scenario.cluster.nodes);
                let logs = logs.write(nodes.map(|node| outcome.record.name_of(Peer::node(node))), dir)?;
                out_dir::write_run(&loaded, (outcome, Default::default()), None, dir)?;
                let page = dir.join(PAGE).display().to_string();
                report.text += &format!("\nreport       {page}, of seed {seed}\nlogs         {logs}\n");
            }
        }
        if is_brief {
            return Ok(Ok(report));
        }
        if report.is_passed && self.seeds.is_none() {
            let seeds = if determinism::is_repeatable(&loaded.scenario) { 100 } else { 5 };
            report.text +=
                &format!("\nThis is one seed, and a bug may show in few. Try more with --seeds {seeds}.\n");
        }
        if report.is_passed && determinism::is_repeatable(&loaded.scenario) {
            let hunt = command("hunt", &loaded.name, &[], None);
            report.text += &format!("\nrarer bugs   {hunt} --first --max-time 2m\n");
        }
        // Scripts that wrap Maelstrom look for these words.
        report.text += if report.is_passed { "\nEverything looks good!\n" } else { "\nAnalysis invalid!\n" };
        Ok(Ok(report))
    }
}

impl Report {
    pub fn new(text: String, document: Value, code: ExitCode, is_passed: bool) -> Report {
        let caveats = Vec::new();
        Report {
            text,
            document,
            code,
            is_passed,
            cause: None,
            failure: None,
            caveats,
            has_bug: false,
            slow_start: None,
        }
    }

    /// Adds the evidence of the run that stands for the test.
    fn add_example(&mut self, loaded: &ValidScenario, outcome: &Outcome, logs: &Logs) {
        let mut failed = outcome.checks.iter().filter(|check| check.verdict.is_fail());
        self.has_bug |= failed.any(|check| judges(loaded, &check.name));
        if !self.is_passed && !self.has_bug {
            self.slow_start = slow_start(&outcome.record);
        }
        self.cause = cause(outcome).cloned();
        let evidence = if Logs::may_explain(outcome) { logs.evidence(outcome) } else { Vec::new() };
        self.text.extend(evidence.iter().map(Excerpt::to_text));
        self.document["evidence"] = json!(evidence);
    }
}

/// Returns the check that says best why a run has not passed.
pub fn cause(outcome: &Outcome) -> Option<&CheckResult> {
    let failed = outcome.checks.iter().find(|check| check.verdict.is_fail());
    failed.or(outcome.checks.iter().rfind(|check| check.verdict != Verdict::Pass))
}

/// A report, and the run that it is about or has as an example.
pub type Judged = Result<(Report, Option<(Outcome, Logs)>), Nondeterminism>;

fn run_seed(loaded: &ValidScenario, seed: u64, wishes: &Wishes<'_>) -> Judged {
    say!("squall: {} with seed {seed}", loaded.name);
    let needs_logs =
        !wishes.shown.is_empty() || wishes.out.is_some() || !determinism::is_repeatable(&loaded.scenario);
    let (outcome, logs) = if needs_logs {
        Logs::record(loaded, seed, wishes.shown)
    } else {
        let stop = StopConditions { longest: None, stop: None };
        let outcome = run_progress::with_progress(loaded, stop, |pulse| {
            RunRequest::new(loaded, seed).pulse(pulse).outcome()
        });
        let logs =
            if Logs::may_explain(&outcome) { Logs::record(loaded, seed, &[]).1 } else { Logs::default() };
        (outcome, logs)
    };
    match outcome.checks.iter().find(|check| check.verdict.is_fail()) {
        Some(failed) => {
            let (fingerprint, check) = (Some(outcome.record.fingerprint), Some(failed.name.clone()));
            determinism::confirm(&Capsule { loaded: loaded.clone(), seed, fingerprint, check, build: None })?;
        }
        // A limit can take seconds to reach, and the run has no verdict to doubt.
        None if outcome.is_unexpected() => {}
        None => determinism::sample(loaded, seed)?,
    }
    let text = diagnosis(loaded, &outcome).unwrap_or_else(|| {
        summary(loaded, &outcome, &SummaryOptions { compared: false, all_metrics: false })
    });
    let (code, is_passed) = (ExitCode::from(u8::from(!outcome.as_expected)), outcome.as_expected);
    Ok((Report::new(text, outcome.to_json(), code, is_passed), Some((outcome, logs))))
}

fn run_seeds(
    loaded: &ValidScenario,
    arguments::Seeds { from, until }: arguments::Seeds,
    wishes: &Wishes<'_>,
) -> Result<Judged, CliError> {
    say!("squall: {} with seeds {from} to {}", loaded.name, until - 1);
    if let Err(nondeterminism) = determinism::sample(loaded, from) {
        return Ok(Err(nondeterminism));
    }
    let meter = ProgressMeter::new("runs");
    let stop = on_ctrl_c()?;
    let mut campaign = campaign::open(None, RUNS, (wishes.jobs, &meter, stop), |_| true)?;
    let seeds = Seeds::of(SeedShard::WHOLE, from, from..until);
    let mut result = meter.follow(|| scenarios::explore::explore(loaded, &seeds, &mut campaign));
    result.look_behind(loaded, wishes.jobs, stop);
    let found = findings(loaded, &result);
    if let Err(nondeterminism) = found.iter().try_for_each(|finding| determinism::confirm(&finding.capsule)) {
        return Ok(Err(nondeterminism));
    }
    let mut text = if result.as_expected {
        explore::text::summary(loaded, &result, false).to_string()
    } else {
        explore::text::verdicts(loaded, &result, false).to_string()
    };
    let open = result.runs.notable().filter(|run| run.result.as_ref().is_ok_and(|run| !run.as_expected));
    let undecided = open.filter(|_| !result.as_expected).min_by_key(|run| !run.is_unexpected());
    let seed = found
        .first()
        .map(|first| first.capsule.seed)
        .or(undecided.map(|run| run.seed))
        .or(wishes.out.map(|_| from));
    let example = seed.filter(|_| !result.stopped).map(|seed| Logs::record(loaded, seed, &[]));
    if let Some((outcome, _)) = &example {
        if !determinism::is_repeatable(&loaded.scenario) {
            text += &format!(
                "\nAny details and files are from a second run of seed {}, with the verdict {}. On the wall clock, runs differ \
                 and disturb each other; --jobs 1 runs one at a time.\n",
                outcome.record.seed,
                outcome.verdict()
            );
        }
        let diagnosis = diagnosis(loaded, outcome);
        for check in outcome.checks.iter().filter(|_| diagnosis.is_none()) {
            let Verdict::Fail(witness) = &check.verdict else { continue };
            text += &format!("\nseed {}: {}: {}\n", outcome.record.seed, witness.anomaly, witness.headline);
            witness.story.iter().for_each(|line| text += &format!("  {line}\n"));
        }
        text.extend(diagnosis.map(|diagnosis| format!("\n{diagnosis}")));
    }
    let has_bug = found.iter().flat_map(|finding| &finding.capsule.check).any(|check| judges(loaded, check));
    let (code, is_passed) = (explore::exit_code(&result), result.as_expected && !result.stopped);
    Ok(Ok((Report { has_bug, ..Report::new(text, result.to_json(), code, is_passed) }, example)))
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
    let can_stop = outcome.record.violation.is_some() && determinism::is_repeatable(&loaded.scenario);
    let debug = if can_stop {
        format!("in gdb       {}\n", command("debug", &loaded.name, &[], seed))
    } else {
        String::new()
    };
    Some(format!(
        "{} · seed {seed}\n\n{verdict} {}\n{evidence}\nstep by step {replay}\n{debug}",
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
    let next = |verb: &str| command(verb, &loaded.name, &[], seed);
    let story = terminal::story::tell(loaded, outcome, failed, Budget::of(&loaded.scenario));
    format!(
        "{}\ndetails      {} --all\nsmaller      {}\nin a browser {}\nin gdb       {}\n",
        terminal::story::short_text(&story, &[]),
        next("diagnose"),
        next("shrink"),
        next("play"),
        terminal::story::deciding(&story, loaded, &next).unwrap_or_else(|| next("debug"))
    )
}
