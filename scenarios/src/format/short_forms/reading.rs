//! How Squall has read the overrides that a user typed, so that a command can print it.

/// One step from the typed overrides to those with full paths.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Reading {
    /// A name stands for one path, with the same value.
    Name { name: String, path: String },
    /// A common setting stands for these paths, with values that follow from its own.
    Word { name: String, value: String, paths: Vec<String> },
    /// The model has a field with the name of a common setting, and that field has stayed as it was.
    Namesake { name: String, path: String },
    /// The name sets the rate of each client, not the load of all.
    RateOfEach { name: String },
    /// Squall has added this override, because its setting depends on a changed one.
    Follower(String),
    /// The faults from this index on have been added as lines.
    FaultsFrom(usize),
    /// This line among the faults has changed the load.
    Surge(String),
}

impl Reading {
    /// Returns the name that the user has typed in place of a path.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        match self {
            Reading::Name { name, .. } | Reading::Word { name, .. } => Some(name),
            _ => None,
        }
    }

    /// Returns the one path for which `typed` stands.
    pub(crate) fn path_of(&self, typed: &str) -> Option<&str> {
        match self {
            Reading::Name { name, path } if name == typed => Some(path),
            _ => None,
        }
    }
}
