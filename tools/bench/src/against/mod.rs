//! `--against COMMIT`: measures today's code beside an earlier commit. Both sides run the earlier commit's
//! scenario files, with the same seeds.

mod commit;
pub mod rows;
mod table;
mod waits;

use std::path::Path;

use crate::binary::Binary;
use crate::options::Compare;
use commit::Commit;
use rows::{Prepared, Row};
use table::{Comparison, Line, Note, Report};

/// Compares today's code with each commit of `--against`, and prints a table for each.
///
/// # Errors
/// Fails if a build or a measurement fails. A slower row is no error.
pub fn compare(home: &Path, options: &Compare) -> Result<(), String> {
    let commits = options.against.iter().map(|name| Commit::export(home, name));
    let commits = commits.collect::<Result<Vec<_>, _>>()?;
    let rows: Vec<Row> = Row::all().filter(|row| options.asks_row(*row)).collect();
    let has_scenarios = rows.iter().any(|row| row.scenario(home).is_some());
    let today = has_scenarios.then(|| Binary::given_or_built(options.squall.as_deref())).transpose()?;
    let mut report = Report { schema: 1, against: Vec::new() };
    for commit in &commits {
        let mut comparison = Comparison::new(&commit.name, &commit.hash);
        let prepared = prepare(&rows, commit, today.as_ref(), options.seconds, &mut comparison)?;
        report.against.push(comparison);
        for round in 1..=options.rounds {
            measure_round(round, &prepared, report.against.last_mut().expect("just added"));
            options.write(&report)?;
        }
        crate::print(&report.against.last().expect("just added").table())?;
    }
    if report.against.iter().any(|comparison| !comparison.failed.is_empty()) {
        return Err("not everything was measured".into());
    }
    if report.against.iter().all(|comparison| comparison.rows.is_empty()) {
        return Err("there is nothing to measure".into());
    }
    Ok(())
}

/// Builds the commit's programs that the rows need. Adds a line to `comparison` for each row that it returns.
fn prepare(
    rows: &[Row],
    commit: &Commit,
    today: Option<&Binary>,
    seconds: f64,
    comparison: &mut Comparison,
) -> Result<Vec<Prepared>, String> {
    let mut prepared = Vec::new();
    for &row in rows {
        match (row, row.scenario(&commit.tree).zip(today)) {
            (_, Some((scenario, _))) if !scenario.file.is_file() => comparison.left_out.push(row.name()),
            (_, Some((scenario, today))) => {
                let binaries = [today.clone(), commit.squall()?];
                eprintln!("choosing seeds for {}", row.name());
                match Prepared::scenario(row, binaries, scenario, seconds) {
                    Ok((ready, events)) => {
                        prepared.push(ready);
                        comparison.rows.push(Line::new(row, Some(events)));
                    }
                    Err(why) => comparison.failed.push(Note { row: row.name(), why }),
                }
            }
            (Row::Workload(case), None) => {
                let program = std::env::current_exe().map_err(|error| error.to_string())?;
                prepared.push(Prepared::Engine { workers: [program, commit.worker()?], case, seconds });
                comparison.rows.push(Line::new(row, None));
            }
            (_, None) => unreachable!("today's binary exists if a row has a scenario"),
        }
    }
    Ok(prepared)
}

/// Measures both sides of each row.
fn measure_round(round: u32, prepared: &[Prepared], comparison: &mut Comparison) {
    for (ready, line) in prepared.iter().zip(&mut comparison.rows) {
        eprintln!("round {round}: {} against {}", line.row, comparison.commit);
        match ready.measure_both() {
            Ok(readings) => line.add(readings),
            Err(why) => {
                eprintln!("  no result: {why}");
                comparison.failed.push(Note { row: line.row.clone(), why });
            }
        }
    }
}
