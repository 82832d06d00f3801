//! `squall grade --variants`: runs each variant of a puzzle without a move, and with the solution of every variant.

use std::process::ExitCode;

use scenarios::teaching::{Judgement, Referee};
use serde_json::{Value, json};
use sim_core::SimDuration;

use super::output::first_line;
use super::{GradeArgs, judge};
use crate::cli::error::{CliError, cli_error};
use crate::terminal::table::{Column, Table};
use crate::terminal::{print, print_json};

/// The result for one variant.
#[derive(Default)]
struct Checked {
    description: String,
    /// The reasons not to hand it out.
    problems: Vec<String>,
    /// The numbers of the other variants that its solution solves.
    also_solves: Vec<usize>,
}

/// Prints the table of variants. The exit code is 1 if one has a problem.
pub fn check(puzzle: &Referee, args: &GradeArgs) -> Result<ExitCode, CliError> {
    let (name, count) = (&puzzle.scenario().name, puzzle.variant_count());
    if count == 0 {
        return Err(cli_error(format!("{name}: the puzzle has no `variants`")));
    }
    let load = |index| {
        puzzle.for_variant(index).map_err(|why| cli_error(format!("{name}, variant {}: {why}", index + 1)))
    };
    let variants = (0..count).map(load).collect::<Result<Vec<_>, _>>()?;
    let failed = |why: String| Checked { problems: vec![first_line(&why)], ..Checked::default() };
    let results: Vec<Checked> =
        (0..count).map(|index| check_one(&variants, index, args.max_time).unwrap_or_else(failed)).collect();
    let sound = results.iter().filter(|own| own.problems.is_empty()).count();
    let carried = results.iter().map(|own| own.also_solves.len()).max().unwrap_or(0);
    if args.json {
        let row = |(own, number): (&Checked, usize)| {
            let Checked { description, problems, also_solves } = own;
            json!({ "number": number, "description": description, "problems": problems, "also_solves": also_solves })
        };
        let rows: Value = results.iter().zip(1..).map(row).collect();
        print_json(&json!({ "schema": 1, "scenario": name, "also_solves_max": carried, "variants": rows }))?;
    } else {
        let mut table = Table::new(0, &[Column::Right(0), Column::Right(0), Column::Left(0)]);
        table.row(["variant", "also solves", "description", "result"]);
        for (index, own) in results.into_iter().enumerate() {
            let result = if own.problems.is_empty() { "ok".into() } else { own.problems.join(" ") };
            table.row([(index + 1).to_string(), own.also_solves.len().to_string(), own.description, result]);
        }
        print(&format!(
            "{}\n{sound} of {count} variants are ok. A stated solution also solves at most {carried} of the other {}.\n",
            table.render(),
            count - 1
        ))?;
    }
    Ok(ExitCode::from(u8::from(sound < count)))
}

fn check_one(variants: &[Referee], index: usize, max_time: SimDuration) -> Result<Checked, String> {
    let own = &variants[index];
    let Judgement { solved, variant, .. } = judge(own, own.scenario(), max_time)?;
    let mut problems = Vec::from_iter(solved.then(|| "It meets the goal without any move.".to_string()));
    let reasons = judge(own, &own.with_solution_of(own)?, max_time)?.reasons;
    if !reasons.is_empty() {
        problems.push(format!("Its solution fails. {}", reasons.join(" ")));
    }
    let mut also_solves = Vec::new();
    for (other, variant) in variants.iter().enumerate().filter(|(other, _)| *other != index) {
        // A move may name a node that the other variant lacks.
        if let Ok(loaded) = variant.with_solution_of(own)
            && judge(variant, &loaded, max_time)?.solved
        {
            also_solves.push(other + 1);
        }
    }
    if problems.is_empty() && also_solves.len() + 1 == variants.len() {
        problems.push("Its solution solves every variant.".into());
    }
    Ok(Checked { description: variant.map(|own| own.description).unwrap_or_default(), problems, also_solves })
}
