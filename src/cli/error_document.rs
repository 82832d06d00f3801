//! The JSON document of a command that was given `--json` and fails before it has a result.
//!
//! Commands record their errors here. The last one is printed when the process ends, and only if standard output is
//! still empty, so that it never holds two documents.

use std::error::Error;
use std::ffi::OsString;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

use checks::histories::FormatError;
use clap::error::{ContextKind, ContextValue};
use scenarios::format::error::ScenarioError;
use serde_json::{Value, json};

use crate::input::file_error::FileError;
use crate::terminal;

static IS_REQUESTED: AtomicBool = AtomicBool::new(false);
static RECORDED: Mutex<Option<ErrorDetails>> = Mutex::new(None);

/// The value of the key `error`. A part that is unknown is `None`.
#[derive(Debug, Default)]
pub struct ErrorDetails {
    /// One sentence.
    message: String,
    /// The whole message, as on standard error.
    text: String,
    file: Option<String>,
    line: Option<usize>,
    column: Option<usize>,
    field: Option<String>,
    expected: Option<String>,
    help: Option<String>,
}

impl ErrorDetails {
    /// Describes an error that has only a text.
    pub fn plain(text: &str) -> ErrorDetails {
        let message = text.lines().next().unwrap_or_default().into();
        ErrorDetails { message, text: text.into(), ..ErrorDetails::default() }
    }

    /// Describes `error`, whose rendered form is `text`, by the first of its causes that has a position or a hint.
    pub fn of(error: &anyhow::Error, text: &str) -> ErrorDetails {
        let typed = error.chain().find_map(|cause| ErrorDetails::plain(text).with_cause(cause));
        typed.unwrap_or_else(|| ErrorDetails::plain(text))
    }

    /// Describes an error in the arguments, whose rendered form is `text`.
    pub fn of_usage(error: &clap::Error, text: &str) -> ErrorDetails {
        let values = |kind| match error.get(kind)? {
            ContextValue::String(value) => Some(vec![value.clone()]),
            ContextValue::Strings(values) if !values.is_empty() => Some(values.clone()),
            _ => None,
        };
        let suggestions =
            [ContextKind::SuggestedArg, ContextKind::SuggestedValue, ContextKind::SuggestedSubcommand];
        let nearest = suggestions.into_iter().find_map(values);
        // The first paragraph of clap's text states the error, and the others are tips and the usage.
        let paragraph: Vec<&str> = text.lines().map(str::trim).take_while(|line| !line.is_empty()).collect();
        ErrorDetails {
            message: paragraph.join(" ").trim_start_matches("error: ").into(),
            expected: values(ContextKind::ValidValue).map(|valid| format!("one of {}", valid.join(", "))),
            help: nearest.map(|names| did_you_mean(&names.join("\" or \""))),
            ..ErrorDetails::plain(text)
        }
    }

    fn with_cause(self, cause: &(dyn Error + 'static)) -> Option<ErrorDetails> {
        if let Some(FileError { file, line, .. }) = cause.downcast_ref() {
            return Some(ErrorDetails { file: Some(file.clone()), line: *line, ..self });
        }
        if let Some(error) = cause.downcast_ref::<FormatError>() {
            let (file, line) = match error {
                FormatError::Io { file, .. } => (file, None),
                FormatError::Malformed { file, line, .. } => (file, Some(*line)),
            };
            return Some(ErrorDetails { file: Some(file.clone()), line, ..self });
        }
        match cause.downcast_ref::<ScenarioError>()? {
            ScenarioError::Invalid(diagnostic) => Some(ErrorDetails {
                message: diagnostic.message.clone(),
                text: self.text,
                file: Some(diagnostic.file.clone()),
                line: Some(diagnostic.line),
                column: Some(diagnostic.column),
                field: Some(diagnostic.path.clone()).filter(|path| !path.is_empty()),
                expected: diagnostic.expected.clone(),
                help: diagnostic.help.clone(),
            }),
            ScenarioError::Unreadable { path, .. } => Some(ErrorDetails { file: Some(path.clone()), ..self }),
            ScenarioError::NotFound { nearest, .. } | ScenarioError::NoTag { nearest, .. } => {
                Some(ErrorDetails { help: nearest.as_deref().map(did_you_mean), ..self })
            }
            ScenarioError::Word { meant, .. } => {
                Some(ErrorDetails { help: meant.as_deref().map(did_you_mean), ..self })
            }
            _ => None,
        }
    }

    pub fn to_json(&self) -> Value {
        let ErrorDetails { message, text, file, line, column, field, expected, help } = self;
        json!({
            "message": message,
            "text": text,
            "file": file,
            "line": line,
            "column": column,
            "field": field,
            "expected": expected,
            "help": help,
        })
    }

    /// Makes this the error that [`print`] prints.
    pub fn record(self) {
        *RECORDED.lock().unwrap_or_else(PoisonError::into_inner) = Some(self);
    }
}

fn did_you_mean(name: &str) -> String {
    format!("did you mean \"{name}\"?")
}

/// Enables the document if the process's arguments have the flag `--json`. They need not be valid.
pub fn enable_if_requested(grammar: fn() -> clap::Command) {
    let words: Vec<OsString> = std::env::args_os().skip(1).collect();
    let is_requested = words.iter().any(|word| word == "--json") && has_json_flag(&grammar(), &words);
    IS_REQUESTED.store(is_requested, Ordering::Relaxed);
}

/// Returns whether `--json` is among `words`, before any `--` and not as the value of an option.
fn has_json_flag(mut command: &clap::Command, words: &[OsString]) -> bool {
    let mut words = words.iter().map(|word| word.to_string_lossy());
    while let Some(word) = words.next() {
        match word.strip_prefix("--") {
            Some("") => return false,
            Some("json") => return true,
            Some(name) if requires_value(command, name) => drop(words.next()),
            Some(_) => {}
            None => command = command.find_subcommand(&*word).unwrap_or(command),
        }
    }
    false
}

fn requires_value(command: &clap::Command, name: &str) -> bool {
    command.get_arguments().any(|option| {
        let mut names = option.get_long().into_iter().chain(option.get_all_aliases().unwrap_or_default());
        names.any(|long| long == name)
            && option.get_action().takes_values()
            && option.get_num_args().is_none_or(|count| count.min_values() > 0)
    })
}

/// Prints the recorded error, if `--json` was given and standard output is empty.
pub fn print() {
    let recorded = RECORDED.lock().unwrap_or_else(PoisonError::into_inner).take();
    if let Some(error) = recorded.filter(|_| IS_REQUESTED.load(Ordering::Relaxed) && !terminal::has_printed())
    {
        // Standard error already has the message.
        let _ = terminal::print_json(&json!({ "schema": 1, "error": error.to_json() }));
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::has_json_flag;
    use crate::cli::Cli;

    #[test]
    fn only_the_flag_counts() {
        for (line, expected) in [
            ("run x --json", true),
            ("--json run", true),
            ("run --set a=1 --metrics --json", true),
            ("run --unknown --json", true),
            ("replay x --why --json", true),
            ("cluster --out jobs explore x --json", true),
            ("run x --set --json", false),
            ("run x --set=--json", false),
            ("hunt x --seeds --json", false),
            ("check x --total --json", false),
            ("run -- --json", false),
        ] {
            let words: Vec<_> = line.split(' ').map(Into::into).collect();
            assert_eq!(has_json_flag(&Cli::command(), &words), expected, "{line}");
        }
    }
}
