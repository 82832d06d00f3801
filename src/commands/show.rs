//! `squall show`: prints the file of a library scenario or comparison.

use std::process::ExitCode;

use clap::Args;
use scenarios::ScenarioError;
use scenarios::format::library;

use crate::cli::error::CliError;
use crate::terminal;

/// Options of `show`.
#[derive(Debug, Args)]
pub struct ShowArgs {
    /// Library scenario or comparison
    #[arg(add = crate::cli::complete::comparisons())]
    pub name: String,
}

/// Prints a library scenario's file.
pub fn show(args: &ShowArgs) -> Result<ExitCode, CliError> {
    terminal::print(library::either(&args.name).ok_or_else(|| ScenarioError::not_in_library(&args.name))?)?;
    Ok(ExitCode::SUCCESS)
}
