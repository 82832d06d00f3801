//! `squall new --node` and `--lab`: write a library for Maelstrom's protocol, and a node to start from.

use std::path::Path;
use std::process::ExitCode;

use clap::builder::TypedValueParser;
use programs::starter::{GOSSIP_GLOMERS, LAB_STARTERS, RAFT_LAB, STARTERS, Starter};
use scenarios::format::build_id::program;
use scenarios::format::escape::file_argument;

use super::new_crate::require_empty;
use crate::cli::arguments::one_of;
use crate::cli::error::CliError;
use crate::terminal;

pub fn language() -> impl TypedValueParser<Value = Starter> {
    one_of(&STARTERS)
}

pub fn lab_language() -> impl TypedValueParser<Value = Starter> {
    one_of(&LAB_STARTERS)
}

fn write(folder: &Path, files: &[(&str, &str)]) -> Result<(), CliError> {
    require_empty(folder)?;
    for (name, text) in files {
        let path = folder.join(name);
        // The book includes parts of the files by such comments.
        let text: String = text.split_inclusive('\n').filter(|line| !line.contains("# ANCHOR")).collect();
        super::new_file(&path)?.write(&format!("{}\n", text.trim_end()))?;
        #[cfg(unix)]
        if text.starts_with("#!") {
            let executable = std::os::unix::fs::PermissionsExt::from_mode(0o755);
            std::fs::set_permissions(&path, executable)
                .map_err(|error| crate::cli::error::file_error(&path, error))?;
        }
    }
    Ok(())
}

pub fn new_lab(folder: &Path, Starter { files, build, bin }: Starter) -> Result<ExitCode, CliError> {
    write(folder, files)?;
    let (name, squall, (suite, _)) = (file_argument(&folder.display().to_string()), program(), RAFT_LAB);
    let build = build.map(|command| format!("  {command}\n")).unwrap_or_default();
    terminal::print(&format!(
        "{name} has the skeleton of a Raft server. `{squall} play` opens the course, whose lab leads through four stages.\n\
         Test the first with\n  cd {name}\n{build}  {squall} test --suite {suite} --bin {bin} --only 1\n"
    ))?;
    Ok(ExitCode::SUCCESS)
}

pub fn new_node(folder: &Path, Starter { files, build, bin }: Starter) -> Result<ExitCode, CliError> {
    write(folder, files)?;
    let (name, squall, (suite, _)) =
        (file_argument(&folder.display().to_string()), program(), GOSSIP_GLOMERS);
    let build = build.map(|command| format!("  {command}\n")).unwrap_or_default();
    let programs = Path::new(bin).parent().unwrap_or(folder).display();
    terminal::print(&format!(
        "{name} has a node that solves echo. Test it with\n  cd {name}\n{build}  \
         {squall} test -w echo --bin {bin} --node-count 1 --time-limit 10\n\
         Add a program for each challenge, and see which are solved with\n  {squall} test --suite {suite} --bin {programs}\n"
    ))?;
    Ok(ExitCode::SUCCESS)
}
