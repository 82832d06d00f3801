//! Says whether stored runs of programs or servers still count: every file that they read must be as it was.
//!
//! The build ID covers the programs that a scenario names. These are the files that only a run reveals.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use sim_core::env::fingerprint::content_hash;
use supervisor::{Command, Input};

use crate::{consent, secrets};

/// Another machine has its own files here.
const SYSTEM_FOLDERS: [&str; 8] = ["/bin", "/etc", "/lib", "/lib64", "/run", "/sbin", "/usr", "/var/lib"];

/// A condition under which stored runs count.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Premise {
    /// The programs start from the same paths, with the same environment.
    Surroundings(u64),
    /// An input has this stamp.
    Input(#[serde(with = "StoredInput")] Input, u64),
    /// Never holds: Squall cannot tell what the runs have read.
    Unknown,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Input", rename_all = "snake_case")]
enum StoredInput {
    File(PathBuf),
    Listing(PathBuf),
    Modules(PathBuf),
    Command(PathBuf, Vec<PathBuf>),
}

/// Lists the premises of this process's runs, each once.
#[derive(Debug, Default)]
pub struct Premises {
    inputs: usize,
    has_begun: bool,
    is_unknown: bool,
}

fn surroundings() -> u64 {
    let bare = Command::new(PathBuf::new(), PathBuf::new(), 0);
    content_hash(&(supervisor::environment_stamp(&bare), consent::places()))
}

fn with_paths(input: &Input, change: fn(&str) -> String) -> Input {
    let changed = |path: &PathBuf| PathBuf::from(change(&path.to_string_lossy()));
    match input {
        Input::File(path) => Input::File(changed(path)),
        Input::Listing(path) => Input::Listing(changed(path)),
        Input::Modules(path) => Input::Modules(changed(path)),
        Input::Command(name, folders) => Input::Command(changed(name), folders.iter().map(changed).collect()),
    }
}

impl Premise {
    /// Returns the premise that an input is as it is now.
    #[must_use]
    pub fn of(input: Input) -> Premise {
        let stamp = input.stamp();
        Premise::stamped(input, stamp)
    }

    /// Returns a premise that never holds, for an input that has changed during the runs.
    fn broken(input: Input) -> Premise {
        Premise::stamped(input, 0)
    }

    fn stamped(input: Input, stamp: u64) -> Premise {
        let premise = Premise::Input(input, stamp);
        // A path need not be text.
        if serde_json::to_vec(&premise).is_ok() { premise } else { Premise::Unknown }
    }

    /// Puts names in the place of any secret values in its paths.
    fn masked(self) -> Premise {
        let Premise::Input(input, stamp) = &self else { return self };
        let masked = with_paths(input, secrets::masked);
        if with_paths(&masked, secrets::unmasked) == *input {
            Premise::Input(masked, *stamp)
        } else {
            Premise::Unknown
        }
    }

    /// Returns whether this holds now.
    #[must_use]
    pub fn holds(&self) -> bool {
        match self {
            Premise::Surroundings(stamp) => *stamp == surroundings(),
            Premise::Input(input, stamp) => with_paths(input, secrets::unmasked).stamp() == *stamp,
            Premise::Unknown => false,
        }
    }

    /// Returns whether this may be about a file of the user's on this machine, if the runs were made on any.
    #[must_use]
    pub fn is_of_user(&self) -> bool {
        let is_here = |path: &Path| path.parent().is_some_and(Path::exists);
        let Premise::Input(input, _) = self else { return false };
        let is_users = |path: &Path| !SYSTEM_FOLDERS.iter().any(|own| path.starts_with(own));
        // The folder in which shards are merged gets their downloads.
        let is_around = |path: &Path| std::env::current_dir().is_ok_and(|current| current.starts_with(path));
        match with_paths(input, secrets::unmasked) {
            Input::File(path) => is_here(&path) && !path.is_dir() && is_users(&path),
            Input::Listing(path) => path.is_dir() && is_users(&path) && !is_around(&path),
            Input::Modules(path) => path.is_dir() && is_users(&path),
            Input::Command(..) => false,
        }
    }

    /// Says why this does not hold.
    #[must_use]
    pub fn failure(&self) -> String {
        match self {
            Premise::Surroundings(_) => "the programs' paths or environment have changed".into(),
            Premise::Input(Input::Command(name, _), _) => {
                format!("the command {} leads to another file", name.display())
            }
            Premise::Input(Input::File(path) | Input::Listing(path) | Input::Modules(path), _) => {
                format!("{} has changed", path.display())
            }
            Premise::Unknown => "Squall cannot tell whether the programs' files are the same".into(),
        }
    }
}

impl Premises {
    /// Returns the premises that the runs since the last call have added.
    pub fn take_new(&mut self) -> Vec<Premise> {
        if self.is_unknown || consent::identity().is_none() {
            return Vec::new();
        }
        let inputs = supervisor::inputs_after(self.inputs);
        self.inputs += inputs.len();
        let mut new = Vec::from_iter((!self.has_begun).then(|| Premise::Surroundings(surroundings())));
        let stamped = Vec::from_iter(inputs.into_iter().map(Premise::of));
        // A file that the programs change themselves, such as a log, says nothing about the user's edits.
        let (own, edited): (BTreeSet<Input>, _) =
            supervisor::changed_inputs().into_iter().partition(Input::is_written);
        let is_own = |premise: &Premise| matches!(premise, Premise::Input(input, _) if own.contains(input));
        let premises = stamped.into_iter().filter(|premise| !is_own(premise));
        new.extend(premises.chain(edited.into_iter().map(Premise::broken)).map(Premise::masked));
        new.extend((!own.is_empty()).then_some(Premise::Unknown));
        (self.has_begun, self.is_unknown) = (true, !supervisor::inputs_are_known());
        new.extend(self.is_unknown.then_some(Premise::Unknown));
        new
    }
}
