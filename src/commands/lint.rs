//! `squall lint`: checks scenario files without running them.

use std::path::Path;
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::format::build_id::program;
use scenarios::format::escape::file_argument;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use serde_json::json;
use sim_core::types::number::counted;

use crate::cli::arguments::OverrideArgs;
use crate::cli::error::CliError;
use crate::cli::error_document::ErrorDetails;
use crate::cli::{notes, usage_errors};
use crate::terminal::{print, print_json};

/// The size above which a file that is not named like a scenario is taken for a history.
const SCENARIO_BYTES_MAX: u64 = 1 << 20;

/// Options of `lint`.
#[derive(Debug, Args)]
pub struct LintArgs {
    /// Scenario files or capsules, in RON, YAML or JSON
    #[arg(value_name = "FILE", required = true, value_hint = ValueHint::FilePath)]
    pub files: Vec<String>,
    /// The changes.
    #[command(flatten)]
    pub overrides: OverrideArgs,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
}

/// Runs `squall lint`. It reports every file, and exits with 2 if one is invalid.
pub fn lint(args: &LintArgs) -> Result<ExitCode, CliError> {
    let (mut documents, mut first_error) = (Vec::new(), None);
    for file in &args.files {
        match load(file, &args.overrides.set) {
            Ok(loaded) => {
                notes::readings([&loaded]);
                loaded.notes.iter().for_each(|note| say!("{file}: {note}"));
                if !args.json {
                    print(&format!("{file}: valid; {}\n", summary(&loaded)))?;
                }
                let (hash, notes) = (&loaded.hash, &loaded.notes);
                documents.push(json!({ "file": file, "valid": true, "scenario_hash": hash, "notes": notes }));
            }
            Err(error) => {
                let text = usage_errors::with_typo_hint(&error.to_string())
                    + &super::shell::mistakes::in_file(&error);
                let error = anyhow::Error::from(error);
                say!("squall: {text}");
                let details = ErrorDetails::of(&error, &text).to_json();
                documents.push(json!({ "file": file, "valid": false, "error": details }));
                first_error.get_or_insert(details);
            }
        }
    }
    let is_valid = first_error.is_none();
    if args.json {
        let mut document = json!({ "schema": 1, "valid": is_valid, "files": documents });
        if let Some(error) = first_error {
            document["error"] = error;
        }
        print_json(&document)?;
    }
    Ok(ExitCode::from(if is_valid { 0 } else { 2 }))
}

fn summary(loaded: &ValidScenario) -> String {
    let scenario = &loaded.scenario;
    let nodes = counted(scenario.cluster.nodes.into(), "node");
    let (faults, checks) = (
        counted(scenario.faults.len() as u64, "fault"),
        counted(scenario.all_checks().count() as u64, "check"),
    );
    format!("{} on {nodes}, {faults}, {checks}", scenario.model.name())
}

/// Returns the advice for a scenario that was given to `squall check` in place of a history.
pub(super) fn advice_for_check(file: &Path) -> Option<String> {
    let name = file.to_str()?;
    let extension = file.extension().and_then(|extension| extension.to_str()).unwrap_or_default();
    let is_named =
        file.is_file() && ["ron", "yaml", "yml"].iter().any(|known| extension.eq_ignore_ascii_case(known));
    let is_small = name != scenarios::format::input::STDIN
        && file.metadata().map_or(true, |about| about.is_file() && about.len() <= SCENARIO_BYTES_MAX);
    let (program, file) = (program(), file_argument(name));
    if (is_named || is_small) && load(name, &[]).is_ok() {
        return Some(format!(
            "a scenario, not a history; `{program} lint {file}` checks the file, and `{program} run {file}` runs it"
        ));
    }
    is_named.then(|| format!("not a history; if it is a scenario, `{program} lint {file}` checks it"))
}
