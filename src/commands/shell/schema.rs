//! `squall schema`: prints the JSON Schema of a kind of file.

use std::process::ExitCode;

use clap::Args;
use clap::builder::PossibleValuesParser;

use crate::cli::error::CliError;
use crate::conversion::FileKind;
use crate::terminal;

/// Options of `schema`.
#[derive(Debug, Args)]
pub struct SchemaArgs {
    /// Kind of file
    #[arg(default_value = FileKind::Scenario.name(), value_parser = PossibleValuesParser::new(FileKind::ALL.map(FileKind::name)))]
    kind: String,
}

/// Runs `squall schema`.
pub fn schema(args: &SchemaArgs) -> Result<ExitCode, CliError> {
    let kind = FileKind::ALL.into_iter().find(|kind| kind.name() == args.kind).expect("clap knows the kinds");
    terminal::print(&format!("{:#}\n", kind.json_schema()))?;
    Ok(ExitCode::SUCCESS)
}
