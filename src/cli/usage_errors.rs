//! Improves command-line error messages: points out Unicode look-alike characters in arguments, and shortens long
//! quoted arguments.

use std::ffi::OsString;
use std::path::Path;

use clap::FromArgMatches as _;

use crate::cli::error_document::{self, ErrorDetails};
use crate::cli::{Cli, grammar};

/// Parses the process's arguments. Prints help, the version or a usage error and exits, as clap does. `advice` returns
/// the text that follows such an error.
pub fn parse(advice: fn(&clap::Error) -> String) -> Cli {
    error_document::enable_if_requested(grammar);
    let parsed = checked_words()
        .and_then(|words| grammar().try_get_matches_from(words))
        .and_then(|mut matches| Cli::from_arg_matches_mut(&mut matches));
    parsed.unwrap_or_else(|error| {
        let text = error.render().to_string();
        let is_help = error.kind() == clap::error::ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand;
        let message = with_typo_hint(text.trim_end());
        print_document(&error, &message);
        let message = message + &advice(&error);
        if !error.use_stderr() || is_help || message == text.trim_end() {
            error.exit()
        }
        say!("{message}");
        std::process::exit(error.exit_code())
    })
}

fn checked_words() -> Result<Vec<OsString>, clap::Error> {
    // The shells of Windows leave wildcards to the program.
    let words = Vec::from_iter(wild::args_os());
    #[cfg(feature = "programs")]
    super::variables::check(&words)
        .map_err(|slip| clap::Error::raw(clap::error::ErrorKind::ValueValidation, format!("{slip}\n")))?;
    Ok(words)
}

/// Prints the JSON document of a usage error, if `--json` was given. `text` is the error's rendered form.
pub fn print_document(error: &clap::Error, text: &str) {
    if error.use_stderr() {
        ErrorDetails::of_usage(error, text).record();
        error_document::print();
    }
}

/// Shortens an error message. If the message contains a look-alike character from an argument, appends a help line that
/// names the character.
pub fn with_typo_hint(message: &str) -> String {
    let arguments = std::env::args_os().skip(1).filter(|argument| !Path::new(argument).exists());
    let typed: String = arguments.map(|argument| argument.to_string_lossy().into_owned()).collect();
    let help = typed.chars().find_map(|c| files::lookalike(c).filter(|_| message.contains(c)));
    match help {
        Some(help) if !message.contains(&help) => format!("{}\nhelp: {help}", files::abridged(message)),
        _ => files::abridged(message),
    }
}
