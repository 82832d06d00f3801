//! The CSV files that `--out` writes for a graph of services.

use std::path::{Path, PathBuf};

use checks::__private::{graph_stats, tables};
use scenarios::__private::{ValidScenario, goals};
use sim_core::__private::Record;

use crate::cli::error::CliError;
use crate::out_dir::atomic_write;

/// Writes the service metrics as CSV files and returns their paths. Writes nothing if the run has no services.
pub fn write(loaded: &ValidScenario, record: &Record, dir: &Path) -> Result<Vec<PathBuf>, CliError> {
    if graph_stats(record).is_none() {
        return Ok(Vec::new());
    }
    let mut files = vec![
        ("services.csv".to_string(), tables::services(record)),
        ("edges.csv".to_string(), tables::edge_windows(record)),
        ("goodput.csv".to_string(), tables::goodput(record)),
        ("traces.csv".to_string(), tables::traces(record)),
    ];
    for (index, (goal, _)) in goals(&loaded.scenario).enumerate() {
        let number = if index == 0 { String::new() } else { format!("-{}", index + 1) };
        files.push((format!("objective{number}.csv"), tables::objective(record, &goal)));
    }
    let mut written = Vec::new();
    for (name, text) in files {
        let path = dir.join(name);
        atomic_write::write_atomic(&path, text.as_bytes())?;
        written.push(path);
    }
    Ok(written)
}
