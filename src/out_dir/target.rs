//! Checks and writes the single files that options such as `--trace` name.

use std::path::Path;

use output::{Kind, Target};

use crate::cli::error::CliError;

/// Checks the file of an option, if there is one. Call it after reading the inputs, and before the first run.
pub fn check(path: Option<&Path>, kind: Kind) -> Result<Option<Target>, CliError> {
    Ok(path.map(|path| Target::check(path, kind)).transpose()?)
}

/// Writes a text, and names the copy if the old file needed one.
pub fn write(target: &Target, text: &str) -> Result<(), CliError> {
    if let Some(copy) = target.write(text)? {
        let (path, copy) = (target.path().display(), copy.display());
        say!("squall: {path} had no checksum that would show an edit, so {copy} keeps its old text");
    }
    Ok(())
}
