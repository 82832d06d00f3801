//! `squall explain path`: lists the fields that `--set` and `--vary` accept, with type, unit and default.

use std::process::ExitCode;

use scenarios::catalog;
use scenarios::catalog::field_paths::{self, FieldPath};
use scenarios::resolve::load;

use crate::cli::error::{CliError, cli_error};
use crate::commands::explain::ExplainArgs;
use crate::terminal;

/// Lists the fields of the scenario given with `--of`, or else the fields common to all scenarios.
pub fn explain_path(args: &ExplainArgs) -> Result<ExitCode, CliError> {
    let prefix = args.prefix.as_deref().unwrap_or("");
    let fields = match &args.of {
        Some(name) => field_paths::of_scenario(&load(name, &[])?, prefix, true)?,
        None => field_paths::of_any(prefix),
    };
    if fields.is_empty() {
        let near = match &args.of {
            Some(name) => field_paths::near(&load(name, &[])?, prefix)?,
            None => catalog::explain(prefix).err().and_then(|near| near.into_iter().next()),
        };
        let hint = near.map_or(String::new(), |near| format!("; did you mean \"{near}\"?"));
        return Err(cli_error(format!("no field starts with \"{prefix}\"{hint}")));
    }
    if args.json {
        terminal::print_json(&serde_json::json!({ "schema": 1, "of": args.of, "fields": fields }))?;
        return Ok(ExitCode::SUCCESS);
    }
    let mut text: String = fields.iter().map(|field| lines(field, args.of.is_some())).collect();
    if args.of.is_none() {
        text.push_str(
            "\n`squall explain path --of SCENARIO` lists the fields of a scenario, with values and defaults.\n",
        );
    }
    terminal::print(&text)?;
    Ok(ExitCode::SUCCESS)
}

fn lines(field: &FieldPath, of_scenario: bool) -> String {
    let rest = match (of_scenario, &field.default) {
        (true, None) => format!("{}; now {}", field.of, field.value),
        (true, Some(default)) => format!("{}; now {}; default {default}", field.of, field.value),
        (false, None) => field.of.clone(),
        (false, Some(_)) => format!("{}; optional", field.of),
    };
    let about = if field.about.is_empty() { String::new() } else { format!("\n    {}", field.about) };
    format!("{}\n    {rest}{about}\n", field.path)
}
