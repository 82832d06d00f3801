//! Writes the tidy tables of `--out`: `runs.csv` for a campaign, and `timeseries.csv` for a run.
//!
//! A table that cannot be written costs none of the other files: its error is reported when the command ends.

mod hunt;
mod runs;
mod settings;

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use bugs::hunt::Hunt;
use scenarios::campaigns::{Candidate, RunTable};
use scenarios::explore::Exploration;
use scenarios::exports;
use scenarios::format::validated::ValidScenario;
use sim_core::records::Record;
use studies::advise::Study;
use studies::metastable::Probe;
use studies::varied;

use super::deferred_errors;
use runs::Candidates;

pub(super) const RUNS: &str = "runs.csv";
pub(super) const TIMESERIES: &str = "timeseries.csv";

/// Writes the curves of a run. Returns the file's path if that succeeded.
pub fn write_timeseries(dir: &Path, record: &Record) -> Option<PathBuf> {
    deferred_errors::defer(output::folder::write_with(dir, TIMESERIES, |out| {
        exports::write_timeseries(record, out)
    }))
}

/// Writes the runs of an exploration.
pub fn write_exploration(dir: &Path, result: &Exploration) {
    write_runs(dir, |out| runs::write_exploration(result, out));
}

/// Writes the runs of a comparison or a sweep. The metrics in `asked` come first.
pub fn write_candidates(dir: &Path, candidates: &[Candidate], asked: &[String], table: &RunTable) {
    let labels = candidates.iter().map(|candidate| candidate.label.clone()).collect();
    let candidates = Candidates { labels, settings: varied::varied(candidates) };
    write_runs(dir, |out| runs::write_table(&candidates, asked, table, out));
}

/// Writes the runs of a search for metastable failures. `metric` decides whether a run recovered.
pub fn write_probes(dir: &Path, probes: &[Probe], metric: &str, table: &RunTable) {
    let overrides: Vec<&[String]> = probes.iter().map(|probe| probe.settings.as_slice()).collect();
    let labels = overrides.iter().map(|settings| settings.join(" ")).collect();
    let candidates = Candidates { labels, settings: varied::all(&overrides) };
    write_runs(dir, |out| runs::write_table(&candidates, &[metric.to_string()], table, out));
}

/// Writes the runs behind an advice, judged by its requirements.
pub fn write_advice(dir: &Path, study: &Study, table: &RunTable) {
    let column = |path: &str, values| varied::Setting { path: path.into(), values };
    let settings = vec![
        column(
            "architecture",
            study.designs.iter().map(|(design, _)| Some(design.name.to_string())).collect(),
        ),
        column("nodes", study.designs.iter().map(|(_, nodes)| Some(nodes.to_string())).collect()),
    ];
    let labels = study.plan.candidates.iter().map(|candidate| candidate.label.clone()).collect();
    let asked: Vec<String> = study.plan.metrics.iter().map(|metric| metric.name.clone()).collect();
    let judged = study.judged_runs(table);
    write_runs(dir, |out| runs::write_table(&Candidates { labels, settings }, &asked, &judged, out));
}

/// Writes the runs of a hunt. Writes nothing for shards of an earlier release, which do not list their runs.
pub fn write_hunt(dir: &Path, loaded: &ValidScenario, found: &Hunt) {
    if let Some(listed) = &found.listed {
        write_runs(dir, |out| hunt::write(&loaded.name, listed, out));
    }
}

fn write_runs(dir: &Path, content: impl FnOnce(&mut dyn Write) -> io::Result<()>) {
    deferred_errors::defer(output::folder::write_with(dir, RUNS, content));
}
