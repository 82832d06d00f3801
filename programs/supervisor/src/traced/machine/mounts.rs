//! The table that maps the names that a machine's programs use to real files and folders.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::{Component, Path, PathBuf};

use crate::command::COMMANDS;
use crate::traced::calls::FOLDER;

/// Each name that all machines have, and the real name below the root.
const BUILT_IN: [(&str, &str); 12] = [
    (FOLDER, "disk/node"),
    ("/tmp", "disk/tmp"),
    ("/var/tmp", "disk/var"),
    ("/dev/shm", "memory/shm"),
    ("/run", "memory/run"),
    ("/etc/hosts", "etc/hosts"),
    ("/etc/hostname", "etc/hostname"),
    ("/etc/resolv.conf", "etc/resolv.conf"),
    ("/etc/nsswitch.conf", "etc/nsswitch.conf"),
    ("/etc/passwd", "etc/passwd"),
    ("/etc/group", "etc/group"),
    ("/etc/machine-id", "etc/machine-id"),
];

/// The supervisor makes up the contents of these.
const RESERVED: [&str; 4] = ["/proc", "/sys", COMMANDS, "/squall-home"];

/// A file or folder that a machine's programs see under a name of their own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mount {
    /// The absolute name. Its parents seem to exist. Of nested mounts, the inner one wins.
    pub at: PathBuf,
    /// The contents.
    pub source: MountSource,
}

/// The contents of a [`Mount`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MountSource {
    /// A real file or folder, which programs can only read. It may be on another machine's disk.
    Real(PathBuf),
    /// A folder on the machine's own disk, which is empty at first.
    Disk,
}

/// The real name of each mount, by the name that programs use. No name has a link among its parents.
pub(super) type Table = BTreeMap<OsString, PathBuf>;

/// Returns the mounts of a machine whose files are in `root`.
pub(super) fn table(root: &Path, mounts: &[Mount]) -> io::Result<Table> {
    let mut table: Table = BUILT_IN.iter().map(|(shown, real)| (shown.into(), root.join(real))).collect();
    let mut mounts: Vec<&Mount> = mounts.iter().collect();
    mounts.sort_by_key(|mount| &mount.at);
    let mut taken = Vec::new();
    for mount in mounts {
        let invalid = |reason: &str| {
            io::Error::new(
                io::ErrorKind::InvalidInput,
                format!("cannot mount at {}: {reason}", mount.at.display()),
            )
        };
        if !mount.at.is_absolute() || mount.at.components().any(|part| part == Component::ParentDir) {
            return Err(invalid("the path must be absolute, without `..`"));
        }
        let at = without_links(&mount.at, &table).ok_or_else(|| invalid("choose a folder below it"))?;
        if let Some(reserved) = RESERVED.iter().find(|reserved| at.starts_with(reserved)) {
            return Err(invalid(&format!("Squall provides {reserved}")));
        }
        if at == Path::new(FOLDER) || taken.contains(&at) {
            return Err(invalid("another mount is there"));
        }
        let real = match &mount.source {
            MountSource::Real(real) => canonical(&std::path::absolute(real)?),
            MountSource::Disk => {
                let name = mount.at.to_string_lossy().trim_matches('/').replace('%', "%25");
                root.join("disk/mounts").join(name.replace('-', "%2d").replace('/', "-"))
            }
        };
        table.insert(at.clone().into(), real);
        taken.push(at);
    }
    Ok(table)
}

/// Resolves the real machine's links among the parents of a mount point, such as `/lib` or `/var/run`.
fn without_links(at: &Path, table: &Table) -> Option<PathBuf> {
    let mut folder = PathBuf::new();
    for part in at.parent()? {
        folder.push(part);
        if folder == Path::new("/var/run") {
            folder = "/run".into();
        } else if !folder.ancestors().any(|above| table.contains_key(above.as_os_str())) {
            folder = canonical(&folder);
        }
    }
    Some(folder.join(at.file_name()?))
}

/// Resolves the links in the part of `path` that exists.
fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| match (path.parent(), path.file_name()) {
        (Some(parent), Some(name)) => canonical(parent).join(name),
        _ => path.into(),
    })
}
