//! `squall man`: prints the manual page.

use std::process::ExitCode;

use clap::CommandFactory;

use crate::cli::Cli;
use crate::output;
use crate::trouble::{Trouble, cannot};

/// Prints the manual page, followed by a page for each subcommand.
pub fn man() -> Result<ExitCode, Trouble> {
    let mut page = Vec::new();
    let command = Cli::command();
    let render = |command: clap::Command, page: &mut Vec<u8>| {
        clap_mangen::Man::new(command)
            .render(page)
            .map_err(|why| cannot(format!("cannot generate the manual page: {why}")))
    };
    render(command.clone(), &mut page)?;
    for sub in command.get_subcommands() {
        let name = format!("squall-{}", sub.get_name());
        render(sub.clone().name(name), &mut page)?;
    }
    output::print(&String::from_utf8_lossy(&page))?;
    Ok(ExitCode::SUCCESS)
}
