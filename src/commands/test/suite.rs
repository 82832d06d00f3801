//! Grades a program with a suite. The JSON document has the fields of Gradescope's `results.json`.

use std::process::ExitCode;
use std::sync::atomic::Ordering;

use clap::Parser as _;
use scenarios::__private::{Suite, SuiteTest};
use serde_json::json;
use sim_core::__private::number;

use super::options::OptionLine;
use super::trial::Trial;
use super::{TestArgs, scenario};
use crate::cli::error::CliError;
use crate::cli::signals;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;
use crate::terminal::{self, colour};

/// The result of one test of a suite.
struct Grade {
    test: SuiteTest,
    is_passed: bool,
    output: String,
}

impl Grade {
    fn score(&self) -> f64 {
        if self.is_passed { self.test.points } else { 0.0 }
    }
}

/// Runs every test of the suite at `path`. The exit code is 0 if all pass.
pub fn grade(path: &str, bin: &str, args: &TestArgs) -> Result<ExitCode, CliError> {
    // A student's program that cannot start earns no points. That is no error in the suite.
    let cannot_start = scenario::check_program(bin, &args.options.args).err();
    let prepare = |test: &SuiteTest| {
        let words =
            shlex::split(&test.options).ok_or(("options", "a quotation mark is not closed".into()))?;
        let parsed = OptionLine::try_parse_from(words).map_err(|error| ("options", first_paragraphs(&error)));
        let OptionLine { mut options } = parsed?;
        options.args.splice(..0, args.options.args.iter().cloned());
        if let Some(reason) = &cannot_start {
            return Ok(Err(reason));
        }
        // The rest of a message quotes the generated scenario.
        let first_line = |reason: String| reason.lines().next().unwrap_or_default().to_string();
        Trial::new(&options, bin, &[]).map_err(|reason| ("options", first_line(reason)))?;
        Trial::new(&options, bin, &test.checks).map(Ok).map_err(|reason| ("checks", first_line(reason)))
    };
    let (stopping, mut grades) = (signals::on_ctrl_c()?, Vec::new());
    for (test, trial) in Suite::load(path, &prepare)? {
        let (is_passed, output) = match trial {
            Ok(trial) => match trial.run(args.jobs, &[], true)? {
                Ok(report) => (report.is_passed, report.text),
                Err(nondeterminism) => (false, nondeterminism.to_string()),
            },
            Err(reason) => (false, reason.clone()),
        };
        if stopping.load(Ordering::Relaxed) {
            say!("squall: stopped early, so there is no grade");
            return Ok(signals::stopped_code());
        }
        grades.push(Grade { test, is_passed, output });
    }
    if args.json {
        terminal::print_json(&document(&grades))?;
    } else {
        terminal::print(&summary(&grades))?;
    }
    Ok(ExitCode::from(u8::from(grades.iter().any(|grade| !grade.is_passed))))
}

/// Returns clap's message and its suggestion, without the usage.
fn first_paragraphs(error: &clap::Error) -> String {
    let text = error.render().to_string();
    let lines = text.lines().take_while(|line| !line.starts_with("Usage") && !line.starts_with("For more"));
    let lines: Vec<&str> = lines.map(str::trim).filter(|line| !line.is_empty()).collect();
    lines.join("; ").trim_start_matches("error: ").into()
}

/// Returns the points earned, and those of all tests.
fn totals(grades: &[Grade]) -> (f64, f64) {
    grades.iter().fold((0.0, 0.0), |(score, max), grade| (score + grade.score(), max + grade.test.points))
}

fn document(grades: &[Grade]) -> serde_json::Value {
    let test = |grade: &Grade| {
        json!({
            "name": grade.test.name,
            "score": grade.score(),
            "max_score": grade.test.points,
            "status": if grade.is_passed { "passed" } else { "failed" },
            "output": grade.output,
        })
    };
    let (score, max_score) = totals(grades);
    json!({ "schema": 1, "score": score, "max_score": max_score, "tests": grades.iter().map(test).collect::<Vec<_>>() })
}

fn summary(grades: &[Grade]) -> String {
    let points = |(score, max): (f64, f64)| format!("{} of {}", number(score), number(max));
    let (mut text, mut table) = (String::new(), Table::new(0, &[Left(0), Left(0), Right(0)]));
    for grade in grades {
        if !grade.is_passed {
            text += &format!("== {}\n{}\n", grade.test.name, grade.output);
        }
        let verdict =
            colour::verdict_word(if grade.is_passed { "pass" } else { "fail" }, colour::is_enabled());
        table.row([&grade.test.name, &verdict, &points((grade.score(), grade.test.points))]);
    }
    table.row(["total", "", &points(totals(grades))]);
    text + &table.render()
}
