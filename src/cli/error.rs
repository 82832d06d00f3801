//! The error that ends a command, and its exit code.

use std::fmt::Display;
use std::path::Path;
use std::process::ExitCode;

use scenarios::format::build_id::program;
use scenarios::format::error::ScenarioError;

use crate::cli::error_document::ErrorDetails;
use crate::input::file_error::FileError;

/// An error that stops a command before it has a result.
#[derive(Debug)]
pub enum CliError {
    /// The command cannot run; exits with code 2.
    CannotRun(anyhow::Error),
}

impl CliError {
    /// Prints the error, and then the text `more`. Returns the exit code.
    pub fn report_with(&self, more: &str) -> ExitCode {
        let CliError::CannotRun(error) = self;
        let text = crate::cli::usage_errors::with_typo_hint(&self.to_string()) + more;
        say!("squall: {text}");
        ErrorDetails::of(error, &text).record();
        ExitCode::from(2)
    }

    pub fn of_scenario(&self) -> Option<&ScenarioError> {
        let CliError::CannotRun(error) = self;
        error.downcast_ref()
    }
}

impl Display for CliError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let CliError::CannotRun(error) = self;
        write!(f, "{error:#}")
    }
}

impl From<ScenarioError> for CliError {
    fn from(error: ScenarioError) -> CliError {
        CliError::CannotRun(error.into())
    }
}

impl From<FileError> for CliError {
    fn from(error: FileError) -> CliError {
        CliError::CannotRun(error.into())
    }
}

impl From<output::Error> for CliError {
    fn from(error: output::Error) -> CliError {
        file_error(&error.path, error.reason)
    }
}

impl From<anyhow::Error> for CliError {
    fn from(error: anyhow::Error) -> CliError {
        CliError::CannotRun(error)
    }
}

/// Returns a phrase that says whose bug a panic is: squall's, or possibly a custom model's.
pub fn panic_blame() -> &'static str {
    if program() == "squall" { "a fault in squall itself" } else { "a fault in a model or in squall" }
}

/// Creates a command error about a file or folder.
pub fn file_error(path: &Path, reason: impl Display) -> CliError {
    CliError::CannotRun(FileError::new(path, reason).into())
}

/// Creates a command error from a message.
pub fn cli_error(message: impl Display) -> CliError {
    CliError::CannotRun(anyhow::anyhow!("{message}"))
}

#[cfg(any(feature = "services", feature = "programs"))]
impl From<import::ImportError> for CliError {
    fn from(import::ImportError { file, line, reason }: import::ImportError) -> CliError {
        match file {
            Some(file) => CliError::CannotRun(FileError { file, line, reason }.into()),
            None => cli_error(reason),
        }
    }
}
