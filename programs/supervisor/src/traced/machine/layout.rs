//! The real folders behind a machine's writable folders, and its own files in `/etc`.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::net::Ipv4Addr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::{fs, io};

use super::inodes::{Inode, Inodes, Key};
use super::mounts::{self, Mount, Table};
use crate::traced::calls::FOLDER;

/// The user and the group of all programs. Many servers refuse to run as root.
pub(in crate::traced) const USER_ID: u32 = 1000;

/// The folders that the real machine has too, and in which a program may be installed.
pub(in crate::traced) const SHADOWED: [&str; 4] = ["/tmp", "/var/tmp", "/run", "/dev/shm"];

/// A mount names another machine's folder by its real path only, and this leads from there to the machine.
static LAYOUTS: Mutex<Vec<Weak<Layout>>> = Mutex::new(Vec::new());

pub(in crate::traced) struct Layout {
    root: PathBuf,
    pub(in crate::traced) hosts: Vec<(String, Ipv4Addr)>,
    index: usize,
    mounts: Table,
    /// The real files and folders that are mounted.
    sources: Vec<PathBuf>,
    inodes: Mutex<Inodes>,
}

/// The kind of storage that holds a file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::traced) enum Place {
    Disk,
    Memory,
    /// Programs may only read it.
    Outside,
}

impl Place {
    /// MariaDB skips its syncs for a log that is on the device of `/dev/shm`.
    pub(in crate::traced) fn device(self) -> u64 {
        1 + u64::from(self == Place::Memory)
    }
}

impl Layout {
    pub(super) fn create(
        root: &Path,
        hosts: Vec<(String, Ipv4Addr)>,
        index: usize,
        mounts: &[Mount],
    ) -> io::Result<Arc<Layout>> {
        fs::create_dir_all(root.join("etc"))?;
        let root = root.canonicalize()?;
        let mounts = mounts::table(&root, mounts)?;
        let sources = mounts.values().filter(|real| !real.starts_with(&root)).cloned().collect();
        let layout = Arc::new(Layout { mounts, sources, inodes: Mutex::default(), root, hosts, index });
        layout.create_folders()?;
        let lines: Vec<String> = layout
            .addresses()
            .iter()
            .map(|address| format!("{address} {}\n", layout.names(*address).collect::<Vec<_>>().join(" ")))
            .collect();
        for (name, text) in [
            ("hosts", format!("127.0.0.1 localhost\n{}", lines.concat())),
            ("hostname", format!("{}\n", layout.name())),
            ("resolv.conf", "nameserver 127.0.0.1\n".into()),
            ("nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n".into()),
            (
                "passwd",
                format!("root:x:0:0::/root:/bin/sh\nsquall:x:{USER_ID}:{USER_ID}::{FOLDER}:/bin/sh\n"),
            ),
            ("group", format!("root:x:0:\nsquall:x:{USER_ID}:\n")),
            ("machine-id", format!("{:032x}\n", layout.address().to_bits())),
        ] {
            fs::write(layout.root.join("etc").join(name), text)?;
        }
        let mut layouts = LAYOUTS.lock().unwrap_or_else(PoisonError::into_inner);
        layouts.retain(|other| other.strong_count() > 0);
        layouts.push(Arc::downgrade(&layout));
        Ok(layout)
    }

    pub(in crate::traced) fn name(&self) -> &str {
        self.names(self.address()).next().unwrap_or_default()
    }

    /// Returns the names of a host. The first is the canonical one.
    fn names(&self, address: Ipv4Addr) -> impl Iterator<Item = &str> {
        self.hosts.iter().filter(move |(_, other)| *other == address).map(|(name, _)| name.as_str())
    }

    /// Returns the address of each host once.
    pub(super) fn addresses(&self) -> Vec<Ipv4Addr> {
        let mut seen = BTreeSet::new();
        self.hosts.iter().map(|(_, address)| *address).filter(|address| seen.insert(*address)).collect()
    }

    pub(in crate::traced) fn address(&self) -> Ipv4Addr {
        self.hosts[self.index].1
    }

    pub(in crate::traced) fn root(&self) -> &Path {
        &self.root
    }

    pub(super) fn folder(&self) -> PathBuf {
        self.mounts[OsStr::new(FOLDER)].clone()
    }

    pub(super) fn disk(&self) -> PathBuf {
        self.root.join("disk")
    }

    /// Holds the deleted files that a power loss can bring back.
    pub(in crate::traced) fn trash(&self) -> PathBuf {
        self.root.join("trash")
    }

    /// Returns the real name of an entry that is not in the real folder behind `folder`. An entry of the real `/tmp`
    /// or `/run` stays visible if `mentions` names it, because a program may be installed there.
    pub(super) fn mounted(&self, folder: &Path, name: &OsStr, mentions: &[u8]) -> Option<PathBuf> {
        let shown = folder.join(name);
        if let Some(real) = self.mounts.get(shown.as_os_str()) {
            return Some(real.clone());
        }
        let is_shadowed = SHADOWED.iter().any(|shadowed| folder.as_os_str() == *shadowed);
        (is_shadowed && is_mentioned(mentions, &shown) && shown.exists()).then_some(shown)
    }

    /// Returns the entries of a folder that are mounts or lead to one. A name may repeat.
    pub(in crate::traced) fn mounts_in(&self, folder: &Path) -> impl Iterator<Item = &OsStr> {
        let prefix: OsString = folder.join("").into();
        let below = self.mounts.range(prefix.clone()..);
        let rests = below.map_while(move |(at, _)| at.as_bytes().strip_prefix(prefix.as_bytes()));
        rests.filter_map(|rest| Path::new(OsStr::from_bytes(rest)).iter().next())
    }

    /// Returns whether a path is a mount or one of its parents.
    pub(in crate::traced) fn holds_mount(&self, shown: &Path) -> bool {
        self.mounts.contains_key(shown.as_os_str()) || self.mounts_in(shown).next().is_some()
    }

    pub(super) fn is_mounted(&self, shown: &Path) -> bool {
        shown.ancestors().any(|above| self.mounts.contains_key(above.as_os_str()))
    }

    /// Returns the real folder in memory that holds a path, and the rest of the path, unless a mount is in the way.
    pub(super) fn in_memory<'a>(&self, shown: &'a Path) -> Option<(&Path, &'a Path)> {
        let (at, real) = shown.ancestors().find_map(|at| Some((at, self.mounts.get(at.as_os_str())?)))?;
        let is_free = self.place(real) == Place::Memory && !self.holds_mount(shown);
        is_free.then_some((real.as_path(), shown.strip_prefix(at).ok()?))
    }

    pub(in crate::traced) fn is_in_source(&self, real: &Path) -> bool {
        self.sources.iter().any(|source| real.starts_with(source))
    }

    /// Returns the machine that a real file belongs to, if any.
    pub(in crate::traced) fn keeper(self: &Arc<Layout>, real: &Path) -> Option<Arc<Layout>> {
        if real.starts_with(&self.root) {
            return Some(self.clone());
        }
        let layouts =
            self.is_in_source(real).then(|| LAYOUTS.lock().unwrap_or_else(PoisonError::into_inner))?;
        layouts.iter().filter_map(Weak::upgrade).find(|other| real.starts_with(&other.root))
    }

    pub(in crate::traced) fn inodes(&self) -> MutexGuard<'_, Inodes> {
        self.inodes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the device and the inode that programs see for a file at or below `real`.
    pub(in crate::traced) fn identify(self: &Arc<Layout>, real: &Path, key: Key) -> (u64, Inode) {
        match self.keeper(real).filter(|keeper| !Arc::ptr_eq(keeper, self)) {
            Some(other) => (Place::Memory.device() + 1 + other.index as u64, *other.inodes().get(key)),
            None => (self.place(real).device(), *self.inodes().get(key)),
        }
    }

    /// Returns the empty real folder that stands for a missing parent of a mount.
    pub(super) fn stand_in(&self, shown: &Path) -> PathBuf {
        self.root.join("parents").iter().chain(shown.iter().skip(1)).collect()
    }

    /// Returns the name that programs use for a real path on the machine.
    pub(in crate::traced) fn shown(&self, real: &Path) -> Option<PathBuf> {
        if !real.starts_with(&self.root) && !self.is_in_source(real) {
            return None;
        }
        let stand_ins = self.stand_in("/".as_ref());
        let all = self
            .mounts
            .iter()
            .map(|(shown, real)| (shown.as_os_str(), real))
            .chain([("/".as_ref(), &stand_ins)]);
        let (shown, rest) = all
            .filter_map(|(shown, source)| Some((shown, real.strip_prefix(source).ok()?)))
            .min_by_key(|(_, rest)| rest.as_os_str().len())?;
        Some(Path::new(shown).iter().chain(rest).collect())
    }

    pub(in crate::traced) fn place(&self, real: &Path) -> Place {
        match real.strip_prefix(&self.root) {
            Ok(below) if below.starts_with("disk") => Place::Disk,
            Ok(below) if below.starts_with("memory") => Place::Memory,
            _ => Place::Outside,
        }
    }

    /// Empties the folders in memory.
    pub(super) fn clear_memory(&self) -> io::Result<()> {
        fs::remove_dir_all(self.root.join("memory"))?;
        self.create_folders()
    }

    fn create_folders(&self) -> io::Result<()> {
        for (at, real) in &self.mounts {
            let parent = Path::new(at).parent().unwrap_or(Path::new("/"));
            let outer =
                parent.ancestors().find_map(|above| Some((above, self.mounts.get(above.as_os_str())?)));
            let holder = outer.and_then(|(above, real)| Some(real.join(parent.strip_prefix(above).ok()?)));
            // The parents of a mount in a writable folder are writable too.
            let own = holder
                .iter()
                .chain([real])
                .filter(|real| self.place(real) != Place::Outside && !real.exists());
            own.chain([&self.stand_in(parent)]).try_for_each(fs::create_dir_all)?;
        }
        ["trash", "memory"].iter().try_for_each(|name| fs::create_dir_all(self.root.join(name)))
    }
}

/// Returns whether `text` has `path`, other than as the beginning of a longer name.
pub(in crate::traced) fn is_mentioned(text: &[u8], path: &Path) -> bool {
    let name = path.as_os_str().as_bytes();
    let goes_on = |byte: &u8| byte.is_ascii_alphanumeric() || b"._-".contains(byte);
    (0..text.len())
        .any(|start| text[start..].strip_prefix(name).is_some_and(|rest| !rest.first().is_some_and(goes_on)))
}
