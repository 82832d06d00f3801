//! `squall man`: prints the manual page.

use std::process::ExitCode;

use crate::cli::error::{CliError, cli_error};
use crate::terminal;

/// Prints the manual page, followed by a page for each subcommand.
pub fn man() -> Result<ExitCode, CliError> {
    let mut page = Vec::new();
    let command = crate::cli::grammar();
    let render = |command: clap::Command, page: &mut Vec<u8>| {
        clap_mangen::Man::new(command)
            .render(page)
            .map_err(|reason| cli_error(format!("cannot generate the manual page: {reason}")))
    };
    render(command.clone(), &mut page)?;
    for sub in command.get_subcommands() {
        let name = format!("squall-{}", sub.get_name());
        render(sub.clone().name(name), &mut page)?;
    }
    terminal::print(&String::from_utf8_lossy(&page))?;
    Ok(ExitCode::SUCCESS)
}
