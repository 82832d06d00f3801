//! Writes the folder `servers` of a run of real servers.

use std::path::{Path, PathBuf};

use bugs::explain::server_report::ServerEvidence;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;

use super::SERVERS;
use crate::cli::error::CliError;

/// Returns the path of the report, if the run has servers. `story` is the explanation of its failure, or null.
pub fn write(
    loaded: &ValidScenario,
    outcome: &Outcome,
    evidence: Option<ServerEvidence>,
    story: &serde_json::Value,
    dir: &Path,
) -> Result<Option<PathBuf>, CliError> {
    let Some(evidence) = evidence else { return Ok(None) };
    let causes = story["causes"].as_array().into_iter().flatten().filter_map(|cause| cause["text"].as_str());
    let fill = |draft: &Path| evidence.write_report(loaded, outcome, &Vec::from_iter(causes), draft);
    output::folder::write_tree(dir, SERVERS, fill)?;
    Ok(Some(dir.join(SERVERS).join("README.txt")))
}
