//! The layout of `--help`: commands grouped by job, and shared options only where they apply.

use std::fmt::Write as _;

use clap::builder::Styles;
use clap::{Command, CommandFactory as _};

use crate::cli::Cli;

/// Every command, below the job that it serves. A build may lack some.
const JOBS: [(&str, &[&str]); 4] = [
    ("Learn", &["play", "run", "new", "lint", "grade", "replay", "report", "export"]),
    ("Find bugs", &["explore", "hunt", "test", "shrink", "diagnose", "debug", "check", "cluster", "merge"]),
    ("Compare", &["compare", "sweep", "capacity", "metastable", "advise", "import", "validate"]),
    ("Look things up", &["list", "explain", "show", "schema", "completions", "man"]),
];

/// Returns the grammar of the command line, with its help.
pub(crate) fn grammar() -> Command {
    let command = Cli::command();
    #[cfg(feature = "programs")]
    let command = crate::cli::consent::show_where_needed(command);
    let styles = Styles::default();
    let (heading, literal) = (styles.get_header(), styles.get_literal());
    let mut template =
        format!("{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{heading}Commands:{heading:#}\n");
    for (job, names) in JOBS {
        let _ = writeln!(template, "\n {heading}{job}{heading:#}");
        for subcommand in names.iter().filter_map(|name| command.find_subcommand(name)) {
            let (name, about) = (subcommand.get_name(), subcommand.get_about().cloned().unwrap_or_default());
            let _ = writeln!(template, "  {literal}{name:<11}{literal:#}  {about}");
        }
    }
    command.help_template(format!("{template}\n{heading}Options:{heading:#}\n{{options}}{{after-help}}"))
}

#[cfg(test)]
mod tests {
    use super::{JOBS, grammar};

    #[test]
    fn the_grammar_is_sound() {
        grammar().debug_assert();
    }

    #[test]
    fn each_help_fits_two_screens() {
        let mut grammar = grammar().term_width(100);
        grammar.build();
        for command in grammar.get_subcommands_mut() {
            let lines = command.render_help().to_string().lines().count();
            assert!(lines <= 80, "{} has {lines} lines", command.get_name());
        }
    }

    #[test]
    fn every_command_has_one_job_and_one_line() {
        for command in grammar().get_subcommands() {
            let name = command.get_name();
            assert_eq!(
                JOBS.iter().filter(|(_, names)| names.contains(&name)).count(),
                1,
                "add {name} to JOBS"
            );
        }
        for line in grammar().render_help().to_string().lines() {
            assert!(line.chars().count() <= 110, "shorten: {line}");
        }
    }
}
