//! `squall show`: prints a library scenario or comparison, or converts a file.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use scenarios::format::rewrite::Notation;

use crate::cli::error::CliError;
use crate::conversion::{convert, source_text};
use crate::terminal;

/// Options of `show`.
#[derive(Debug, Args)]
pub struct ShowArgs {
    /// Library scenario or comparison; a file with a scenario, a comparison or requirements; a capsule; a link;
    /// or - for standard input
    #[arg(add = crate::cli::complete::comparisons())]
    pub name: String,
    /// Notation to print. A conversion keeps the opening comment, and no others
    #[arg(long, default_value = "ron")]
    format: Format,
    /// Same as --format json, and also prints errors as JSON
    #[arg(long, conflicts_with = "format")]
    json: bool,
}

/// A notation, as `--format` and the endings of files name it.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Format {
    #[value(alias = "yml")]
    Yaml,
    Json,
    Ron,
}

impl From<Format> for Notation {
    fn from(format: Format) -> Notation {
        match format {
            Format::Yaml => Notation::Yaml,
            Format::Json => Notation::Json,
            Format::Ron => Notation::Ron,
        }
    }
}

/// Runs `squall show`.
pub fn show(ShowArgs { name, format, json }: &ShowArgs) -> Result<ExitCode, CliError> {
    let text = source_text(name)?;
    let notation = if *json { Notation::Json } else { (*format).into() };
    terminal::print(&convert(&text, name, notation, None)?)?;
    Ok(ExitCode::SUCCESS)
}
