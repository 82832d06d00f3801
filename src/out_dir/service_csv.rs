//! The CSV files that `--out` writes for a graph of services.

use std::path::{Path, PathBuf};

use checks::metric::services::graph_stats;
use checks::tables;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::objectives::goals;
use sim_core::records::Record;

use crate::cli::error::CliError;

pub(super) const TABLES: [&str; 4] = ["services.csv", "edges.csv", "goodput.csv", "traces.csv"];

/// Writes the service metrics as CSV files and returns their paths. Writes nothing if the run has no services.
pub fn write(loaded: &ValidScenario, record: &Record, dir: &Path) -> Result<Vec<PathBuf>, CliError> {
    if graph_stats(record).is_none() {
        return Ok(Vec::new());
    }
    let texts =
        [tables::services, tables::edge_windows, tables::goodput, tables::traces].map(|table| table(record));
    let mut files = Vec::from_iter(TABLES.map(String::from).into_iter().zip(texts));
    for (index, (goal, _)) in goals(&loaded.scenario).enumerate() {
        let number = if index == 0 { String::new() } else { format!("-{}", index + 1) };
        files.push((format!("objective{number}.csv"), tables::objective(record, &goal)));
    }
    files.iter().map(|(name, text)| Ok(output::folder::write(dir, name, text)?)).collect()
}
