//! Writes the folder `servers` of a run of real servers, whole or not at all.

use std::fs;
use std::path::{Path, PathBuf};

use scenarios::__private::{Outcome, SERVER_REPORT_TITLE, ServerEvidence, ValidScenario};

use super::overwrite_guard::has_signature;
use crate::cli::error::{CliError, cli_error};

const README: &str = "README.txt";

/// Returns the path of the report, if the run has servers. `story` is the explanation of its failure, or null.
pub fn write(
    loaded: &ValidScenario,
    outcome: &Outcome,
    evidence: Option<ServerEvidence>,
    story: &serde_json::Value,
    dir: &Path,
) -> Result<Option<PathBuf>, CliError> {
    let Some(evidence) = evidence else { return Ok(None) };
    let (folder, draft) = (dir.join("servers"), dir.join(".servers.tmp"));
    let is_own = fs::metadata(folder.join(README)).is_ok_and(|file| file.len() > 0)
        && has_signature(&folder.join(README), SERVER_REPORT_TITLE);
    if folder.symlink_metadata().is_ok() && !is_own {
        return Err(cli_error(format!(
            "{} is not a report that squall wrote; move it, or choose another --out",
            folder.display()
        )));
    }
    let causes = story["causes"].as_array().into_iter().flatten().filter_map(|cause| cause["text"].as_str());
    let _ = fs::remove_dir_all(&draft);
    evidence
        .write_report(loaded, outcome, &Vec::from_iter(causes), &draft)
        .and_then(|()| if is_own { fs::remove_dir_all(&folder) } else { Ok(()) })
        .and_then(|()| fs::rename(&draft, &folder))
        .inspect_err(|_| drop(fs::remove_dir_all(&draft)))
        .map_err(|error| cli_error(format!("{}: {error}", folder.display())))?;
    Ok(Some(folder.join(README)))
}
