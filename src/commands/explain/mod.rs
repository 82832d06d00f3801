//! `squall explain`: describes a model, fault, check, metric, scenario or field.

mod path;

use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::{catalog, program};

use crate::cli::error::{CliError, cli_error};
use crate::terminal;

/// Options of `explain`.
#[derive(Debug, Args)]
pub struct ExplainArgs {
    /// Model, fault, check, metric, scenario or field; or `path` for the fields that --set and --vary accept
    pub name: String,
    /// With `path`: only fields that start with PREFIX, as in model.Raft
    #[arg(add = crate::cli::complete::paths())]
    pub prefix: Option<String>,
    /// With `path`: the fields of SCENARIO, with their values and defaults
    #[arg(long, value_name = "SCENARIO", value_hint = ValueHint::FilePath, add = crate::cli::complete::scenarios())]
    pub of: Option<String>,
    /// With `path`: print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Runs `squall explain`.
pub fn explain(args: &ExplainArgs) -> Result<ExitCode, CliError> {
    if args.name == "path" {
        return path::explain_path(args);
    }
    if args.prefix.is_some() || args.of.is_some() || args.json {
        return Err(cli_error("PREFIX, --of and --json require `squall explain path`"));
    }
    // Only the plain `squall` binary needs the hint about custom models; a user's crate already knows its own.
    let is_type = args.name.starts_with(char::is_uppercase) && program() == "squall";
    let hint =
        if is_type { "; a model of your own crate is known to `cargo run -- explain` there" } else { "" };
    match catalog::explain(&args.name) {
        Ok(text) => terminal::print(&format!("{}\n", text.trim_end()))?,
        Err(nearest) if nearest.is_empty() => {
            return Err(cli_error(format!(
                "unknown name \"{}\"; `squall list --help` shows the kinds of names{hint}",
                args.name
            )));
        }
        Err(nearest) => {
            let nearest = nearest.join("\", \"");
            return Err(cli_error(format!(
                "unknown name \"{}\"; did you mean \"{nearest}\"?{hint}",
                args.name
            )));
        }
    }
    Ok(ExitCode::SUCCESS)
}
