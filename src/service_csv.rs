//! The CSV files that `--out` writes for a graph of services.

use std::path::{Path, PathBuf};

use scenarios::Loaded;
use scenarios::checks::services::{figures, tables};
use scenarios::objectives::goals;
use scenarios::run::Record;

use crate::atomic_write;
use crate::trouble::Trouble;

/// Writes the service metrics as CSV files and returns their paths. Writes nothing if the run has no services.
pub fn write(loaded: &Loaded, record: &Record, dir: &Path) -> Result<Vec<PathBuf>, Trouble> {
    if figures(record).is_none() {
        return Ok(Vec::new());
    }
    let mut files = vec![
        ("services.csv".to_string(), tables::services(record)),
        ("edges.csv".to_string(), tables::edge_windows(record)),
        ("goodput.csv".to_string(), tables::goodput(record)),
        ("traces.csv".to_string(), tables::traces(record)),
    ];
    for (place, (goal, _)) in goals(&loaded.scenario).enumerate() {
        let number = if place == 0 { String::new() } else { format!("-{}", place + 1) };
        files.push((format!("objective{number}.csv"), tables::objective(record, &goal)));
    }
    let mut written = Vec::new();
    for (name, text) in files {
        let path = dir.join(name);
        atomic_write::write_whole(&path, text.as_bytes())?;
        written.push(path);
    }
    Ok(written)
}
