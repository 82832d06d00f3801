//! Collects all that the programs of this process have taken from the real machine. Only virtual time can see that.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use crate::command::Command;
use crate::traced;

/// A program that asks for more paths makes them up.
const INPUTS_MAX: usize = 200_000;

/// Something that a program has asked for, whether or not it exists.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Input {
    /// The kind, the permissions and the contents of a file, or the target of a link.
    File(PathBuf),
    /// The names in a folder.
    Listing(PathBuf),
    /// The names in a folder that Python can import.
    Modules(PathBuf),
    /// The file that a command's name stands for, with these folders after those of `PATH`.
    Command(PathBuf, Vec<PathBuf>),
}

#[derive(Default)]
struct Collected {
    known: BTreeSet<Input>,
    in_order: Vec<FirstUse>,
    /// The files that a program has opened for writing.
    written: BTreeSet<Input>,
}

#[derive(Clone)]
struct FirstUse {
    input: Input,
    at: SystemTime,
    /// See [`Input::outline`].
    outline: u64,
}

fn collected() -> MutexGuard<'static, Collected> {
    static ALL: Mutex<Collected> =
        Mutex::new(Collected { known: BTreeSet::new(), in_order: Vec::new(), written: BTreeSet::new() });
    ALL.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Input {
    /// Returns a hash of what a program would find now.
    #[must_use]
    pub fn stamp(&self) -> u64 {
        traced::stamp(self)
    }

    /// Adds this to the inputs of the process.
    #[expect(clippy::disallowed_methods, reason = "decides only whether a stored run is reused")]
    pub fn note(&self) {
        let mut all = collected();
        if all.known.len() < INPUTS_MAX && !all.known.contains(self) {
            all.known.insert(self.clone());
            all.in_order.push(FirstUse {
                input: self.clone(),
                at: SystemTime::now(),
                outline: self.outline(),
            });
        }
    }

    /// Declares that a program writes this file.
    pub fn note_written(self) {
        let mut all = collected();
        if all.written.len() < INPUTS_MAX {
            all.written.insert(self);
        }
    }

    /// Returns whether a program has opened this file for writing.
    #[must_use]
    pub fn is_written(&self) -> bool {
        collected().written.contains(self)
    }

    /// Returns a stamp that reads no contents. For a file, it says only whether it exists.
    fn outline(&self) -> u64 {
        if let Input::File(path) = self { path.exists().into() } else { self.stamp() }
    }
}

/// Returns the inputs after the first `count`, in the order of their first use.
#[must_use]
pub fn inputs_after(count: usize) -> Vec<Input> {
    collected().in_order.iter().skip(count).map(|first| first.input.clone()).collect()
}

/// Returns whether the inputs are all that the programs have taken.
#[must_use]
pub fn inputs_are_known() -> bool {
    crate::virtual_time().is_ok() && collected().in_order.len() < INPUTS_MAX
}

/// Returns the inputs that have changed since their first use.
#[must_use]
pub fn changed_inputs() -> Vec<Input> {
    let mut all = collected().in_order.clone();
    all.retain(|FirstUse { input, at, outline }| match input {
        Input::File(path) => match traced::changed_at(path) {
            Some(changed) => changed >= *at || *outline == 0,
            None => input.outline() != *outline,
        },
        _ => input.outline() != *outline,
    });
    all.into_iter().map(|first| first.input).collect()
}

/// Returns a hash of the variables that `command` gets, the home folder, and the current one.
#[must_use]
pub fn environment_stamp(command: &Command) -> u64 {
    traced::environment_stamp(command)
}
