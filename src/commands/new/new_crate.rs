//! `squall new --crate`: creates a starter crate with a sample protocol or service, a scenario and a test.
//!
//! The files are copied from `src/templates/`, with the new crate's name substituted.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use scenarios::format::escape::quoted;

use super::starters::Starter;
use crate::cli::error::{CliError, cli_error};
use crate::terminal;

/// Creates the crate in `folder`, which must be empty or not exist yet.
pub fn new_crate(folder: &Path, starter: &Starter) -> Result<ExitCode, CliError> {
    let name = folder.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let fits = name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '_'));
    let (library, manifest) = (name.replace('-', "_"), manifest(&name, starter));
    let taken = ["squall", "serde", "test", "std", "core"];
    let taken_by_async = ["axum", "hyper_util", "squall_tokio", "tokio", "tracing"];
    if !fits || taken.contains(&&*library) || starter.is_async && taken_by_async.contains(&&*library) {
        return Err(cli_error(format!(
            "\"{name}\" cannot be the name of this crate; use lower-case letters, digits and hyphens, as in my-protocol"
        )));
    }
    require_empty(folder)?;
    let write = |path: &str, text: &str| Ok::<_, CliError>(super::new_file(&folder.join(path))?.write(text)?);
    let (example, model) = starter.model;
    for (path, text) in starter.files {
        write(path, &text.replace(&format!("{example}::{model}"), &format!("{library}::{model}")))?;
    }
    write(".gitignore", "target/\n")?;
    write("Cargo.toml", &manifest)?;
    write("README.md", &format!("# {name}\n\n{}", starter.readme))?;
    if !has_sources() {
        say!(
            "squall: this machine lacks Squall's sources; get them, and replace {NO_SOURCES} in the new Cargo.toml with their path"
        );
    }
    terminal::print(&format!(
        "{name} is {}. Start with\n  cd {}\n  cargo test\n",
        starter.summary,
        quoted(&folder.display().to_string())
    ))?;
    Ok(ExitCode::SUCCESS)
}

pub fn require_empty(folder: &Path) -> Result<(), CliError> {
    if folder.is_file() {
        return Err(cli_error(format!("{}: this file exists; choose another name", folder.display())));
    }
    if std::fs::read_dir(folder).is_ok_and(|mut files| files.next().is_some()) {
        return Err(cli_error(format!("{}: this folder has files; choose another name", folder.display())));
    }
    Ok(())
}

/// Stands for the sources. With a version in their place, Cargo might download a stranger's crate.
const NO_SOURCES: &str = "/path/to/squall";

fn has_sources() -> bool {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("Cargo.toml").is_file()
}

/// Returns the source of a dependency on the package in `folder`: the path of this build's sources if they still exist.
/// A package of Squall lacks the folders of the others, which come from its registry.
fn source(folder: Option<&str>) -> String {
    let mut sources = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    sources.extend(folder);
    if sources.join("Cargo.toml").is_file() {
        format!("path = {:?}", sources.display().to_string())
    } else if !has_sources() {
        format!("path = \"{NO_SOURCES}/{}\"", folder.unwrap_or_default())
    } else {
        format!("version = {:?}", env!("CARGO_PKG_VERSION"))
    }
}

fn manifest(name: &str, starter: &Starter) -> String {
    let (mut dependencies, mut optimised) = (starter.dependencies.to_owned(), "");
    if starter.is_async {
        let source = source(Some("squall-tokio"));
        dependencies += &format!("squall-tokio = {{ {source}, features = [\"axum\", \"hyper\"] }}\n");
        optimised = "squall-tokio.opt-level = 1\nsquall-transport.opt-level = 1\ntokio.opt-level = 1\n";
    }
    let template = format!(
        include_str!("../../templates/manifest.toml"),
        engine = sim_core::PACKAGE,
        name = name,
        source = source(None),
        dependencies = dependencies
    );
    template + optimised
}
