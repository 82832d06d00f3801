//! `squall show`: prints the file of a library scenario or comparison.

use std::process::ExitCode;

use clap::Args;
use scenarios::{ScenarioError, library};

use crate::output;
use crate::trouble::Trouble;

/// Options of `show`.
#[derive(Debug, Args)]
pub struct ShowArgs {
    /// Library scenario or comparison
    #[arg(add = crate::complete::comparisons())]
    pub name: String,
}

/// Prints a library scenario's file.
pub fn show(args: &ShowArgs) -> Result<ExitCode, Trouble> {
    output::print(library::either(&args.name).ok_or_else(|| ScenarioError::not_in_library(&args.name))?)?;
    Ok(ExitCode::SUCCESS)
}
