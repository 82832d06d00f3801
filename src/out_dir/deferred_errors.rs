//! Collects errors from writing output files, so that they do not stop the command. The command prints its result first
//! and these errors after it, and exits with code 2.

use std::sync::{Mutex, PoisonError};

use crate::cli::error::CliError;
use crate::cli::error_document::ErrorDetails;

static ERRORS: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Returns the value of a successful write. On failure, stores the error for [`report`] and returns `None`.
pub fn defer<T>(written: Result<T, impl Into<CliError>>) -> Option<T> {
    let CliError::CannotRun(error) = match written {
        Ok(value) => return Some(value),
        Err(error) => error.into(),
    };
    let (message, mut errors) = (format!("{error:#}"), ERRORS.lock().unwrap_or_else(PoisonError::into_inner));
    if !errors.contains(&message) {
        ErrorDetails::of(&error, &message).record();
        errors.push(message);
    }
    None
}

/// Prints the stored errors, and returns whether there were any.
pub fn report() -> bool {
    let errors = std::mem::take(&mut *ERRORS.lock().unwrap_or_else(PoisonError::into_inner));
    errors.iter().for_each(|message| say!("squall: {message}"));
    !errors.is_empty()
}
