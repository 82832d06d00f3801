//! Grades a program with a suite.

mod output;

use sim_core::ConfigError;
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::Ordering;

use bugs::suite::{Suite, SuiteTest};
use clap::Parser as _;
use programs::consent::Consent;
use programs::starter::SUITES;
use scenarios::format::error::ScenarioError;

use super::brief::Failure;
use super::options::OptionLine;
use super::scenario::Additions;
use super::trial::{Report, Story, Trial, Wishes};
use super::{TestArgs, scenario, solutions};
use crate::cli::error::{CliError, cli_error};
use crate::cli::signals;
use crate::out_dir::{deferred_errors, junit};
use crate::terminal;

/// The result of one test of a suite.
struct Grade {
    test: SuiteTest,
    is_passed: bool,
    /// `None` if the program has not started.
    verdict: Option<&'static str>,
    /// The reason for the verdict, in a line.
    cause: String,
    output: String,
    failure: Option<Failure>,
    caveats: Vec<String>,
}

/// A test's program and trial, or the reason why the program cannot start.
type Prepared = Result<(String, Trial), String>;

impl Grade {
    fn of(test: SuiteTest, prepared: Prepared, wishes: &Wishes<'_>) -> Result<Grade, CliError> {
        let (bin, trial) = match prepared {
            Ok(both) => both,
            Err(cause) => return Ok(Grade::without_report(test, None, cause.clone(), cause)),
        };
        say!("squall: {}, with {bin}", test.name);
        consent_to(&bin);
        let Report { is_passed, text, cause, failure, caveats, .. } = match trial.run(wishes)? {
            Ok(report) => report,
            Err(nondeterminism) => {
                let cause = "it is not deterministic".into();
                return Ok(Grade::without_report(test, Some("unknown"), cause, nondeterminism.to_string()));
            }
        };
        let (verdict, cause) = match cause {
            _ if is_passed => ("pass", String::new()),
            Some(check) => (check.verdict.word(), check.detail),
            None => ("fail", String::new()),
        };
        let about = test.about.as_ref().map(|about| format!("{}\n", about.trim_end()));
        let output = about.unwrap_or_default() + &text;
        Ok(Grade { test, is_passed, verdict: Some(verdict), cause, output, failure, caveats })
    }

    fn without_report(
        test: SuiteTest,
        verdict: Option<&'static str>,
        cause: String,
        output: String,
    ) -> Grade {
        Grade { test, is_passed: false, verdict, cause, output, failure: None, caveats: Vec::new() }
    }

    fn score(&self) -> f64 {
        if self.is_passed { self.test.points } else { 0.0 }
    }
}

/// Runs the tests of the suite at `path`. The exit code is 0 if all pass.
pub fn grade(path: &str, bin: &str, args: &TestArgs) -> Result<ExitCode, CliError> {
    let (name, text) = read(path)?;
    let all: Vec<SuiteTest> =
        Suite::parse(&text, &name, &|_| Ok(()))?.into_iter().map(|(test, ())| test).collect();
    let has =
        |test: &SuiteTest, start: &str| test.name.to_lowercase().starts_with(&start.trim().to_lowercase());
    if let Some(unknown) = args.only.iter().find(|start| !all.iter().any(|test| has(test, start))) {
        let names: Vec<&str> = all.iter().map(|test| test.name.as_str()).collect();
        return Err(cli_error(format!(
            "--only: no test begins with \"{unknown}\"; the tests are: {}",
            names.join("; ")
        )));
    }
    args.out.as_deref().map(::output::folder::create).transpose()?;
    let report = crate::out_dir::target::check(args.junit.as_deref(), ::output::Kind::Junit)?;
    let ignored = args.options.unused_by_suites();
    if !ignored.is_empty() {
        say!(
            "squall: a suite's tests have their own options, so these have no effect: {}",
            ignored.join(", ")
        );
    }
    let best: Vec<String> = all.iter().filter_map(|test| test.programs.first().cloned()).collect();
    let program = |test: &SuiteTest| {
        if Path::new(bin).is_dir() {
            solutions::find(bin.as_ref(), &test.programs, &best)
        } else {
            Ok(bin.into())
        }
    };
    let (stopping, mut grades) = (signals::on_ctrl_c()?, Vec::new());
    for (test, prepared) in Suite::parse(&text, &name, &|test| prepare(test, program(test), args))? {
        if args.only.is_empty() || args.only.iter().any(|start| has(&test, start)) {
            let out = args
                .out
                .as_ref()
                .map(|dir| dir.join(format!("test{}", solutions::words(&test.name).trim_end_matches('-'))));
            let story = if test.brief { Story::OnRequest } else { Story::InReport };
            let wishes = Wishes { jobs: args.jobs, shown: &[], story, out: out.as_deref() };
            let grade = Grade::of(test, prepared, &wishes)?;
            if let Some(verdict) = grade.verdict.filter(|_| !stopping.load(Ordering::Relaxed)) {
                say!("squall: {}: {verdict}", grade.test.name);
            }
            grades.push(grade);
        }
        if stopping.load(Ordering::Relaxed) {
            say!("squall: stopped early, so there is no grade");
            return Ok(signals::stopped_code());
        }
    }
    if let Some(file) = &report {
        deferred_errors::defer(junit::write(file, &output::test_suites(path, &grades)));
    }
    if args.json {
        terminal::print_json(&output::document(&grades))?;
    } else {
        terminal::print(&output::summary(&grades))?;
    }
    Ok(ExitCode::from(u8::from(grades.iter().any(|grade| !grade.is_passed))))
}

/// Returns the name and the text of a suite. A pipe can be read only once.
fn read(path: &str) -> Result<(String, String), CliError> {
    match (scenarios::format::input::read(path), SUITES.iter().find(|(name, _)| *name == path)) {
        (Ok(text), _) => Ok((path.into(), text)),
        (Err(_), Some((name, text))) => Ok((format!("{name}.yaml"), (*text).into())),
        (Err(why), None) => {
            let names = SUITES.map(|(name, _)| name).join(" and ");
            let error = ScenarioError::Unreadable { path: path.into(), why };
            Err(cli_error(format!("{error}; the built-in suites are {names}")))
        }
    }
}

fn prepare(test: &SuiteTest, bin: Result<String, String>, args: &TestArgs) -> Result<Prepared, ConfigError> {
    let words = shlex::split(&test.options)
        .ok_or_else(|| ConfigError::new("options", "a quotation mark is not closed"))?;
    let parsed = OptionLine::try_parse_from(words)
        .map_err(|error| ConfigError::new("options", first_paragraphs(&error)));
    let (OptionLine { mut options }, own) = (parsed?, &args.options);
    options.args.splice(..0, own.args.iter().cloned());
    options.overrides.set.extend(own.overrides.lines());
    (options.seeds, options.topology) = (own.seeds.or(options.seeds), options.topology.or(own.topology));
    // A student's program that cannot start earns no points. That is no error in the suite.
    let bin = match bin
        .inspect(|bin| consent_to(bin))
        .and_then(|bin| scenario::check_program(&bin, &own.args).map(|()| bin))
    {
        Ok(bin) => bin,
        Err(reason) => return Ok(Err(reason)),
    };
    // The rest of a message quotes the generated scenario.
    let first_line = |reason: String| reason.lines().next().unwrap_or_default().to_string();
    let with = |field: &str, additions: &Additions<'_>| {
        Trial::new(&options, &bin, additions).map_err(|reason| ConfigError::new(field, first_line(reason)))
    };
    let mut additions = Additions { description: test.about.as_deref(), ..Additions::default() };
    with("options", &additions)?;
    additions.clients = &test.clients;
    with("clients", &additions)?;
    additions.faults = &test.faults;
    with("faults", &additions)?;
    additions.checks = &test.checks;
    let trial = with("checks", &additions)?;
    Ok(Ok((bin, trial)))
}

/// Narrows the consent of `--bin` to the program of one test.
fn consent_to(bin: &str) {
    let mut consent = Consent::granted();
    consent.bin = Some(bin.into());
    consent.grant();
}

/// Returns clap's message and its suggestion, without the usage.
fn first_paragraphs(error: &clap::Error) -> String {
    let text = error.render().to_string();
    let lines = text.lines().take_while(|line| !line.starts_with("Usage") && !line.starts_with("For more"));
    let lines: Vec<&str> = lines.map(str::trim).filter(|line| !line.is_empty()).collect();
    lines.join("; ").trim_start_matches("error: ").into()
}
