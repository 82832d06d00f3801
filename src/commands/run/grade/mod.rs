//! `squall grade`: grades a file of links to a puzzle, checks the puzzle's variants, or prints its handout.

mod marks;
mod output;
mod submissions;
mod variants;

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, ValueHint};
use scenarios::format::input::read;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::RunRequest;
use scenarios::teaching::{Judgement, Referee};
use sim_core::SimDuration;

use crate::cli::error::{CliError, file_error};
use crate::commands::run::attempt::required_referee;
use crate::terminal::run_progress::{StopConditions, with_progress};
use crate::terminal::{print, print_json};

/// Options of `grade`.
#[derive(Debug, Args)]
pub struct GradeArgs {
    /// A text or CSV file with a student's name and link in each row; - is standard input
    #[arg(value_name = "LINKS", value_hint = ValueHint::FilePath, required_unless_present_any = ["variants", "handout"])]
    links: Option<String>,
    /// The assignment, a library name or a file
    #[arg(long, value_name = "SCENARIO", value_hint = ValueHint::FilePath, add = crate::cli::complete::scenarios())]
    puzzle: String,
    /// The column of the students' names, by title or number [default: "student" or "name"]
    #[arg(long, value_name = "COLUMN")]
    name_column: Option<String>,
    /// Stop a run after this much wall-clock time; only its row gets an error
    #[arg(long, value_name = "TIME", default_value = "10s")]
    max_time: SimDuration,
    /// Check that each variant needs a move and has a solution, and count the others that this solves
    #[arg(long, conflicts_with_all = ["links", "name_column", "csv"])]
    variants: bool,
    /// Print the puzzle's file for students, without solutions and the prediction's answer
    #[arg(long, conflicts_with_all = ["links", "name_column", "csv", "json", "variants"])]
    handout: bool,
    /// Print the table as CSV
    #[arg(long, conflicts_with = "json")]
    csv: bool,
    /// Print one JSON document
    #[arg(long)]
    json: bool,
}

/// Runs `squall grade`. The students' results do not affect the exit code.
pub fn grade(args: &GradeArgs) -> Result<ExitCode, CliError> {
    let referee = required_referee(&args.puzzle)?;
    if args.handout {
        print(&referee.handout())?;
        return Ok(ExitCode::SUCCESS);
    }
    let Some(file) = &args.links else { return variants::check(&referee, args) };
    let text = read(file).map_err(|why| file_error(Path::new(file), why))?;
    let sheet = submissions::parse(&text, args.name_column.as_deref())
        .map_err(|why| file_error(Path::new(file), why))?;
    sheet.notes.iter().for_each(|note| say!("squall: {file}: {note}"));
    let marks = marks::of(&referee, &sheet.submissions, args.max_time);
    if args.json {
        print_json(&output::json(&referee.scenario().name, &marks, &sheet.notes))?;
    } else {
        print(&if args.csv { output::csv(&marks) } else { output::text(&marks) })?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Judges an attempt. One that breaks a rule does not run, because it could be of any size.
fn judge(referee: &Referee, loaded: &ValidScenario, max_time: SimDuration) -> Result<Judgement, String> {
    let seed = loaded.seed();
    let broken_rules = referee.judge(loaded, seed, &[]).broken_rules;
    if !broken_rules.is_empty() {
        return Ok(referee.refuse(broken_rules));
    }
    let ends = StopConditions { longest: Some(Duration::from_nanos(max_time.0)), stop: None };
    match with_progress(loaded, ends, |pulse| RunRequest::new(loaded, seed).pulse(pulse).outcome_and_part()) {
        (outcome, None) => Ok(referee.judge(loaded, seed, &outcome.checks)),
        (_, Some(_)) => Err(format!("the run exceeded --max-time {max_time} or the available memory")),
    }
}
