//! The error that ends a command, and its exit code.

use std::fmt::Display;
use std::process::ExitCode;

use scenarios::{ScenarioError, program};

/// Why a command ends without a result.
#[derive(Debug)]
pub enum Trouble {
    /// It cannot run: exit code 2.
    CannotRun(anyhow::Error),
}

impl Trouble {
    /// Prints it, and answers the exit code.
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

/// Whose fault a panic is, as far as that can be told.
pub fn fault() -> &'static str {
    if program() == "squall" { "a fault in squall itself" } else { "a fault in a model or in squall" }
}

/// A trouble in words.
pub fn cannot(message: impl Display) -> Trouble {
    Trouble::CannotRun(anyhow::anyhow!("{message}"))
}
