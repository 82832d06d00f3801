//! The setting that selects the rules of the disks of servers and async nodes.

use serde::{Deserialize, Serialize};
use sim_core::Describe;

/// Rules by which a power loss takes back changes to files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum FileSystem {
    /// Linux's ext4 in its default mode, `data=ordered`.
    #[default]
    Ext4,
    /// Like XFS: a sync covers less of what happened to other files, and a rename does not wait for its data.
    Xfs,
    /// Only what POSIX promises: a file's sync covers that file, and a name needs a sync of its folder.
    Posix,
}

impl FileSystem {
    /// Returns the title of each file system, and the override of `setting` that selects it. This one is first.
    #[must_use]
    pub fn alternatives(self, setting: &str) -> Vec<(&'static str, String)> {
        let others =
            [FileSystem::Ext4, FileSystem::Xfs, FileSystem::Posix].into_iter().filter(|other| *other != self);
        [self]
            .into_iter()
            .chain(others)
            .map(|system| (system.title(), format!("{setting}={system:?}")))
            .collect()
    }

    #[must_use]
    pub fn is_default(&self) -> bool {
        *self == FileSystem::default()
    }

    /// Completes "the disk follows …".
    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            FileSystem::Ext4 => "ext4",
            FileSystem::Xfs => "XFS",
            FileSystem::Posix => "strict POSIX",
        }
    }
}
