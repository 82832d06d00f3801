//! Checks and writes the single files that options such as `--trace` name.

use std::path::Path;

use output::{Kind, Target};

use crate::cli::error::CliError;

/// Checks the file of an option, if there is one. Call it after reading the inputs, and before the first run.
pub fn check(path: Option<&Path>, kind: Kind) -> Result<Option<Target>, CliError> {
    Ok(path.map(|path| Target::check(path, kind)).transpose()?)
}

/// Names the copies of old outputs that this command has made.
pub fn report_copies() {
    let copies = Vec::from_iter(output::take_copies().iter().map(|copy| copy.display().to_string()));
    if !copies.is_empty() {
        say!(
            "squall: old outputs had no checksum that would show an edit, so they stay as {}",
            copies.join(", ")
        );
    }
}
