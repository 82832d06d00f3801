//! Tests that were written for Antithesis. `template` finds their commands, `output` reads what their SDKs write, and
//! `checks` judges a run by the marks that this module names.

mod checks;
pub(crate) mod output;
pub(crate) mod template;

pub use checks::{Assertions, Commands};
pub(crate) use checks::{lapses, stall, untested};

/// The marks that count an evaluated assertion, and a command that a fault or an `eventually_` command has killed.
pub(crate) const EVALUATED: &str = "assertion evaluated";
pub(crate) const KILLED: &str = "command killed";
/// The mark of an `eventually_` or `finally_` command that has succeeded.
pub(crate) const FINISHED: &str = "test finished";
/// The mark of a run in which a killed command has ruled out `finally_`.
pub(crate) const FINALLY_SKIPPED: &str = "finally skipped";

/// The mark of a failed attempt of `check` that another follows.
pub(crate) const REPEATED: &str = "check repeated";

/// The beginning of the mark of a command that starts.
pub(crate) const STARTED: &str = "started ";

/// The beginnings of the marks of a run's end. A property, a command, a group or a line of output follows.
pub(crate) const SILENT: &str = "silent ";
pub(crate) const UNSATISFIED: &str = "unsatisfied ";
pub(crate) const UNFINISHED: &str = "unfinished ";
pub(crate) const MALFORMED: &str = "malformed output of an SDK: ";

/// The kind of a property. Its name is the kind, a colon and a message. That is the mark of a run that satisfies it, and
/// the anomaly of a run that violates it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Always,
    AlwaysOrUnreachable,
    Sometimes,
    Reachable,
    Unreachable,
    /// A test command exits with status 0.
    Command,
}

impl Kind {
    const ALL: [Kind; 6] = [
        Kind::Always,
        Kind::AlwaysOrUnreachable,
        Kind::Sometimes,
        Kind::Reachable,
        Kind::Unreachable,
        Kind::Command,
    ];

    pub(crate) fn name(self, message: &str) -> String {
        format!("{self:?}: {message}")
    }

    /// Returns the kind and the message of a property's name.
    pub(crate) fn split(name: &str) -> Option<(Kind, &str)> {
        let (word, message) = name.split_once(": ")?;
        Some((Kind::ALL.into_iter().find(|kind| format!("{kind:?}") == word)?, message))
    }

    /// Returns whether at least one run of a campaign must satisfy such a property.
    pub(crate) fn is_required(self) -> bool {
        !matches!(self, Kind::AlwaysOrUnreachable | Kind::Unreachable)
    }
}

/// Returns the property that a mark is about, and whether the run has satisfied it.
pub(crate) fn property(mark: &str) -> Option<(&str, bool)> {
    let name = mark.strip_prefix(UNSATISFIED).unwrap_or(mark);
    Kind::split(name).map(|_| (name, name.len() == mark.len()))
}

/// Returns the name of the check that a violation of this property fails.
pub(crate) fn check_of(property: &str) -> Option<&'static str> {
    Kind::split(property).map(|(kind, _)| if kind == Kind::Command { "commands" } else { "assertions" })
}
