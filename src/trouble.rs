//! The error that ends a command, and its exit code.

use std::fmt::Display;
use std::process::ExitCode;

use scenarios::{ScenarioError, program};

/// An error that stops a command before it has a result.
#[derive(Debug)]
pub enum Trouble {
    /// The command cannot run; exits with code 2.
    CannotRun(anyhow::Error),
}

impl Trouble {
    /// Prints the error and returns the exit code.
    pub fn report(self) -> ExitCode {
        let Trouble::CannotRun(error) = self;
        say!("squall: {}", crate::usage::explained(&format!("{error:#}")));
        ExitCode::from(2)
    }
}

impl From<ScenarioError> for Trouble {
    fn from(error: ScenarioError) -> Trouble {
        Trouble::CannotRun(error.into())
    }
}

impl From<anyhow::Error> for Trouble {
    fn from(error: anyhow::Error) -> Trouble {
        Trouble::CannotRun(error)
    }
}

/// Returns a phrase that says whose bug a panic is: squall's, or possibly a custom model's.
pub fn fault() -> &'static str {
    if program() == "squall" { "a fault in squall itself" } else { "a fault in a model or in squall" }
}

/// Creates a command error from a message.
pub fn cannot(message: impl Display) -> Trouble {
    Trouble::CannotRun(anyhow::anyhow!("{message}"))
}
