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
    /// Each with the time of its first use.
    in_order: Vec<(Input, SystemTime)>,
}

fn collected() -> MutexGuard<'static, Collected> {
    static ALL: Mutex<Collected> = Mutex::new(Collected { known: BTreeSet::new(), in_order: Vec::new() });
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
            all.in_order.push((self.clone(), SystemTime::now()));
        }
    }
}

/// Returns the inputs after the first `count`, in the order of their first use.
#[must_use]
pub fn inputs_after(count: usize) -> Vec<Input> {
    collected().in_order.iter().skip(count).map(|(input, _)| input.clone()).collect()
}

/// Returns whether all inputs are known, and no file among them has changed since its first use.
#[must_use]
pub fn inputs_are_steady() -> bool {
    let all = collected().in_order.clone();
    let has_changed = |(input, used): &(Input, SystemTime)| match input {
        Input::File(path) => traced::changed_at(path).is_some_and(|changed| changed >= *used),
        Input::Listing(_) | Input::Modules(_) | Input::Command(..) => false,
    };
    crate::virtual_time().is_ok() && all.len() < INPUTS_MAX && !all.iter().any(has_changed)
}

/// Returns a hash of the variables that `command` gets, the home folder, and the current one.
#[must_use]
pub fn environment_stamp(command: &Command) -> u64 {
    traced::environment_stamp(command)
}
