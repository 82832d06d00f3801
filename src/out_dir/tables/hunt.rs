//! Formats `runs.csv` for a hunt, whose runs have no metrics and each have their own faults and settings.

use std::io::{self, Write};

use bugs::hunt::ListedRun;

use super::runs::{VERDICT_COLUMNS, list_cell, text_cell};

pub fn write(scenario: &str, runs: &[ListedRun], out: &mut dyn Write) -> io::Result<()> {
    writeln!(out, "candidate,{VERDICT_COLUMNS},run,strategy,anomalies,nodes,faults,events,simulated_s")?;
    let candidate = text_cell(scenario);
    for run in runs {
        let ListedRun { number, seed, nodes, faults, events, .. } = run;
        let checks = list_cell(run.failures.iter().map(|(check, _)| check.as_str()));
        let anomalies = list_cell(run.failures.iter().map(|(_, anomaly)| anomaly.as_str()));
        let fingerprint = run.fingerprint.map(|fingerprint| fingerprint.to_string()).unwrap_or_default();
        let strategy = run.strategy.map_or("exhaustive", |strategy| strategy.name_and_help().0);
        write!(
            out,
            "{candidate},{seed},{},{checks},{fingerprint},{number},{strategy},{anomalies}",
            run.verdict()
        )?;
        match run.fingerprint {
            Some(_) => writeln!(out, ",{nodes},{faults},{events},{}", run.ended.0 as f64 / 1e9),
            None => writeln!(out, ",,,,"),
        }?;
    }
    Ok(())
}
