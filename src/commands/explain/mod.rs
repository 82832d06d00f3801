//! `squall explain`: describes a term, model, fault, check, metric, scenario or field.

mod path;

use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::catalog::{self, Term};
use scenarios::format::build_id::program;

use crate::cli::error::{CliError, cli_error};
use crate::terminal;

/// Options of `explain`.
#[derive(Debug, Args)]
pub struct ExplainArgs {
    /// Model, fault, check, metric, scenario or field; or `path` for the fields that --set and --vary accept. Also a
    /// term, or `glossary` for all terms
    pub name: String,
    /// With `path`: only fields that start with PREFIX, as in model.Raft
    #[arg(add = crate::cli::complete::paths())]
    pub prefix: Option<String>,
    /// With `path`: the fields of SCENARIO, with their values and defaults
    #[arg(long, value_name = "SCENARIO", value_hint = ValueHint::FilePath, add = crate::cli::complete::scenarios())]
    pub of: Option<String>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Runs `squall explain`.
pub fn explain(args: &ExplainArgs) -> Result<ExitCode, CliError> {
    if args.name == "path" {
        return path::explain_path(args);
    }
    if args.prefix.is_some() || args.of.is_some() {
        return Err(cli_error(
            "PREFIX and --of require `squall explain path`; put a name of several words in quotes",
        ));
    }
    let (text, terms) = if args.name == "glossary" {
        (catalog::glossary_page(), Term::all().iter().collect())
    } else {
        let text = catalog::explain(&args.name).map_err(|nearest| unknown_name(&args.name, &nearest))?;
        (text, catalog::terms_named(&args.name))
    };
    let text = text.trim_end();
    if args.json {
        let document = serde_json::json!({ "schema": 1, "name": args.name, "terms": terms, "text": text });
        terminal::print_json(&document)?;
    } else {
        terminal::print(&format!("{text}\n"))?;
    }
    Ok(ExitCode::SUCCESS)
}

fn unknown_name(name: &str, nearest: &[String]) -> CliError {
    // Only the plain `squall` binary needs the hint about custom models; a user's crate already knows its own.
    let is_type = name.starts_with(char::is_uppercase) && program() == "squall";
    let hint =
        if is_type { "; a model of your own crate is known to `cargo run -- explain` there" } else { "" };
    if nearest.is_empty() {
        return cli_error(format!(
            "unknown name \"{name}\"; `squall list --help` shows the kinds of names{hint}"
        ));
    }
    cli_error(format!("unknown name \"{name}\"; did you mean \"{}\"?{hint}", nearest.join("\", \"")))
}
