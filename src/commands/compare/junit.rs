//! Writes the results of `compare --gate` as JUnit XML for CI systems.

use output::Target;
use studies::compare::all_days::review::Review;

use crate::cli::error::CliError;
use crate::out_dir::junit::{self, TestCase, TestSuite};

/// Writes one test case for each day, candidate and gate. An undecided gate is a failure, which says so.
pub fn write(file: &Target, review: &Review) -> Result<(), CliError> {
    let mut cases = Vec::new();
    for day in &review.days {
        for passage in &day.found.passages {
            let summary = passage.summary();
            let (failure, output) =
                if passage.passes() { (None, summary) } else { (Some(summary), String::new()) };
            let gate = &passage.gate;
            let name = if day.is_bad_day() { format!("{gate}, {}", day.name()) } else { gate.to_string() };
            cases.push(TestCase {
                class: passage.candidate.clone(),
                name,
                properties: Vec::new(),
                failure,
                output,
            });
        }
    }
    let found = &review.usual().found;
    let name = format!("squall compare against {}", found.labels[found.baseline]);
    junit::write(file, &[TestSuite { name, cases }])
}
