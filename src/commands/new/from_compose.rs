//! `squall new --from compose.yaml`: writes a scenario of real servers, and says what it still lacks.

use std::path::Path;
use std::process::ExitCode;

use scenarios::format::build_id::program;
use scenarios::format::escape::{file_argument, visible};
use scenarios::format::rewrite::{Notation, rewrite};

use super::{new_file, write_schema};
use crate::cli::error::{CliError, file_error};
use crate::conversion::FileKind;
use crate::terminal::{self, phrases};

pub fn from_compose(compose: &Path, path: &Path, notation: Notation) -> Result<ExitCode, CliError> {
    let current = std::env::current_dir().map_err(|error| file_error(Path::new("."), error))?;
    let translation = import::compose::translate(compose, &current)?;
    let file = new_file(path)?;
    let schema = if notation == Notation::Ron { None } else { Some(write_schema(path, FileKind::Scenario)?) };
    let text =
        rewrite(&translation.text, "compose.yaml", FileKind::Scenario.shape(), notation, schema.as_deref())?;
    file.write(&text)?;
    let mut report = format!("{} has the services of {}.\n", path.display(), compose.display());
    for (heading, sentences) in translation.remarks.sections() {
        report += &format!("\n{heading}:\n");
        for sentence in sentences {
            report += &format!("- {}\n", phrases::wrapped(&visible(sentence), "  ").trim_start());
        }
    }
    let name = file_argument(&path.display().to_string());
    terminal::print(&format!("{report}\nThen run\n  {} run {name} --allow-programs\n", program()))?;
    Ok(ExitCode::SUCCESS)
}
