//! The real folders behind a machine's writable folders, and its own files in `/etc`.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::traced::calls::FOLDER;

/// The user and the group of all programs. Many servers refuse to run as root.
pub(in crate::traced) const USER_ID: u32 = 1000;

/// Each name that programs use, and the real name below the root.
const MOUNTS: [(&str, &str); 13] = [
    (FOLDER, "disk/node"),
    ("/tmp", "disk/tmp"),
    ("/var/tmp", "disk/var"),
    ("/dev/shm", "memory/shm"),
    ("/run", "memory/run"),
    ("/var/run", "memory/run"),
    ("/etc/hosts", "etc/hosts"),
    ("/etc/hostname", "etc/hostname"),
    ("/etc/resolv.conf", "etc/resolv.conf"),
    ("/etc/nsswitch.conf", "etc/nsswitch.conf"),
    ("/etc/passwd", "etc/passwd"),
    ("/etc/group", "etc/group"),
    ("/etc/machine-id", "etc/machine-id"),
];

pub(in crate::traced) struct Layout {
    root: PathBuf,
    pub(in crate::traced) hosts: Vec<(String, Ipv4Addr)>,
    index: usize,
}

/// The kind of storage that holds a file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::traced) enum Place {
    Disk,
    Memory,
    /// Programs may only read it.
    Outside,
}

impl Layout {
    pub(super) fn create(root: &Path, hosts: Vec<(String, Ipv4Addr)>, index: usize) -> io::Result<Layout> {
        fs::create_dir_all(root.join("etc"))?;
        let layout = Layout { root: root.canonicalize()?, hosts, index };
        layout.create_folders()?;
        let lines: Vec<String> =
            layout.hosts.iter().map(|(name, address)| format!("{address} {name}\n")).collect();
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
        Ok(layout)
    }

    pub(in crate::traced) fn name(&self) -> &str {
        &self.hosts[self.index].0
    }

    pub(in crate::traced) fn address(&self) -> Ipv4Addr {
        self.hosts[self.index].1
    }

    pub(in crate::traced) fn root(&self) -> &Path {
        &self.root
    }

    pub(super) fn folder(&self) -> PathBuf {
        self.root.join(MOUNTS[0].1)
    }

    pub(super) fn disk(&self) -> PathBuf {
        self.root.join("disk")
    }

    /// Holds the deleted files that a power loss can bring back.
    pub(super) fn trash(&self) -> PathBuf {
        self.root.join("trash")
    }

    /// Returns the real name of a path on the machine. An entry of the real `/tmp` or `/run` stays visible if
    /// `mentions` names it, because a program may be installed there.
    pub(in crate::traced) fn real(&self, path: &Path, mentions: &[u8]) -> Option<PathBuf> {
        let (shown, real, rest) =
            MOUNTS.iter().find_map(|(shown, real)| Some((shown, real, path.strip_prefix(shown).ok()?)))?;
        let Some(first) = rest.iter().next() else { return Some(self.root.join(real)) };
        if *shown != FOLDER {
            let entry = Path::new(shown).join(first);
            let name = entry.as_os_str().as_bytes();
            if mentions.windows(name.len()).any(|window| window == name) && entry.exists() {
                return None;
            }
        }
        Some(self.root.join(real).join(rest))
    }

    /// Returns the name that programs use for a real path on the machine.
    pub(in crate::traced) fn shown(&self, real: &Path) -> Option<PathBuf> {
        let below = real.strip_prefix(&self.root).ok()?;
        let (shown, rest) =
            MOUNTS.iter().find_map(|(shown, real)| Some((shown, below.strip_prefix(real).ok()?)))?;
        Some(Path::new(shown).iter().chain(rest).collect())
    }

    pub(in crate::traced) fn place(&self, real: &Path) -> Place {
        match real.strip_prefix(&self.root) {
            Ok(below) if below.starts_with("disk") => Place::Disk,
            Ok(below) if below.starts_with("memory") => Place::Memory,
            _ => Place::Outside,
        }
    }

    /// Empties the folders in memory, and returns the device and inode of each.
    pub(super) fn clear_memory(&self) -> io::Result<BTreeSet<(u64, u64)>> {
        let memory = self.root.join("memory");
        fs::remove_dir_all(&memory)?;
        self.create_folders()?;
        fs::read_dir(memory)?
            .map(|entry| entry?.metadata().map(|folder| (folder.dev(), folder.ino())))
            .collect()
    }

    fn create_folders(&self) -> io::Result<()> {
        let folders = MOUNTS.iter().map(|(_, real)| *real).filter(|real| !real.starts_with("etc"));
        folders.chain(["trash"]).try_for_each(|real| fs::create_dir_all(self.root.join(real)))
    }
}
