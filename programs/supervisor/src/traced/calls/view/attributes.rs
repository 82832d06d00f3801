//! Reads and sets the attributes of a machine's files: stat(2), access(2), chmod(2) and utimensat(2).

use std::fs::{self, Metadata};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::{DirEntryExt, MetadataExt};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;

use super::{Found, Last, Name, is_hidden};
use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::calls::Outcome;
use crate::traced::calls::files::Entry;
use crate::traced::clock::SECOND_NS;
use crate::traced::machine::{Inode, Key, Place, Time, USER_ID};
use crate::traced::stat::{self, Stat};
use crate::traced::tracee::{PAGE_BYTES, Result, TIMEVAL};

/// The form in which a call takes the times of access and modification.
#[derive(Clone, Copy)]
pub(in crate::traced) enum TimeFormat {
    Seconds,
    Timeval,
    Timespec,
}

impl Program {
    pub(in crate::traced) fn stat_on_machine(
        &mut self,
        (base, path): (Fd, Address),
        flags: u64,
        buffer: Address,
    ) -> Result<Outcome> {
        let path = self.path_or_empty(path, flags)?;
        let found = self.find_existing(base, &path, flags)?;
        let (metadata, (device, inode)) = (found.existing()?, self.inode(&found)?);
        self.note_module((device, inode.number));
        let is_command = Last::of(flags) == Last::Keep && self.command_at(&path)?.is_some();
        let mode = if is_command { libc::S_IFLNK | 0o777 } else { metadata.mode() };
        let is_own = metadata.uid() == rustix::process::geteuid().as_raw();
        let (user, group) = if is_own { (USER_ID, USER_ID) } else { (metadata.uid(), metadata.gid()) };
        let (links, size) =
            if metadata.is_dir() { (1, PAGE_BYTES) } else { (self.links(&found, metadata), metadata.len()) };
        let mut file = Stat(vec![0; stat::BYTES]);
        for (field, value) in [
            (stat::DEVICE, device),
            (stat::INODE, inode.number),
            (stat::LINKS, links),
            (stat::MODE, mode.into()),
            (stat::USER, user.into()),
            (stat::GROUP, group.into()),
            (stat::SPECIAL, metadata.rdev()),
            (stat::SIZE, size),
            (stat::BLOCK_SIZE, PAGE_BYTES),
            (stat::BLOCKS, size.div_ceil(512)),
        ] {
            file.set(field, value);
        }
        // Python would compile its whole library at each start if the times did not match those in its caches.
        let is_module =
            path.extension() == Some("py".as_ref()) && self.machine().layout.keeper(&found.real).is_none();
        let modified = if is_module { [metadata.mtime().cast_unsigned(), 0] } else { inode.modified };
        file.set_time(stat::ACCESSED, inode.accessed);
        file.set_time(stat::MODIFIED, modified);
        file.set_time(stat::CHANGED, inode.changed);
        self.tracee().write(buffer, &file.0).map(|()| Outcome::Return(0))
    }

    pub(in crate::traced) fn stat_file_system_on_machine(&mut self, args: [u64; 6]) -> Result<Outcome> {
        let found = self.find_argument(args, (Fd::CWD, 0), Last::Follow)?;
        let real = self.substituted(args, &[(0, &found)])?;
        self.stat_file_system(real, &[])
    }

    /// The mode follows the path among the arguments.
    pub(in crate::traced) fn access(&mut self, args: [u64; 6], name: Name, flags: u64) -> Result<Outcome> {
        let found = self.find_argument(args, name, Last::of(flags))?;
        let metadata = found.existing()?;
        if args[name.1 + 1] as i32 & libc::W_OK != 0 && (metadata.is_file() || metadata.is_dir()) {
            found.writable_place()?;
        }
        self.pass_on(args, name.1, &found)
    }

    /// Handles `chmod` and `fchmodat`, and without the index of a path `fchmod`.
    pub(in crate::traced) fn change_mode(
        &mut self,
        args: [u64; 6],
        base: Fd,
        index: Option<usize>,
    ) -> Result<Outcome> {
        let found = match index {
            Some(index) => self.find_argument(args, (base, index), Last::Follow)?,
            None => self.find_open(base)?,
        };
        found.existing()?;
        found.writable_place()?;
        let result = self.execute_on(args, index.map(|index| (index, &found)).as_slice())?;
        if result == 0 {
            self.note_attributes(&found, libc::IN_ATTRIB)?;
        }
        Ok(Outcome::Return(result))
    }

    /// Without a path, this sets the times of `base`. The real file keeps its own.
    pub(in crate::traced) fn set_times(
        &mut self,
        (base, path): (Fd, Address),
        times: Address,
        format: TimeFormat,
        flags: u64,
    ) -> Result<Outcome> {
        let [accessed, modified] = self.read_times(times, format)?;
        let found = if path.is_null() && base != Fd::CWD {
            self.find_open(base)?
        } else {
            self.find_existing(base, &self.path_at(path)?, flags)?
        };
        let event = match (accessed, modified) {
            (None, None) => return Ok(Outcome::Return(0)),
            (Some(_), None) => libc::IN_ACCESS,
            (None, Some(_)) => libc::IN_MODIFY,
            (Some(_), Some(_)) => libc::IN_ATTRIB,
        };
        found.writable_place()?;
        let mut inodes = self.machine().layout.inodes();
        let inode = inodes.get(found.key()?);
        (inode.accessed, inode.modified) =
            (accessed.unwrap_or(inode.accessed), modified.unwrap_or(inode.modified));
        drop(inodes);
        self.note_attributes(&found, event).map(|()| Outcome::Return(0))
    }

    /// Turns the real entries of an open folder, after `.` and `..`, into those that the program sees.
    pub(in crate::traced::calls) fn show_entries(
        &mut self,
        number: Fd,
        entries: &mut Vec<Entry>,
    ) -> Result<()> {
        let (folder, layout) = (self.find_open(number)?, self.machine().layout.clone());
        let name = |entry: &Entry| PathBuf::from(std::ffi::OsStr::from_bytes(&entry.name));
        let mounted: Vec<&std::ffi::OsStr> = layout.mounts_in(&folder.shown).collect();
        let mut named = entries.split_off(2);
        named.retain(|entry| {
            !mounted.contains(&name(entry).as_os_str())
                && !is_hidden(&folder.shown.join(name(entry)), &folder.real.join(name(entry)))
        });
        for entry in &mut named {
            let real = folder.real.join(name(entry));
            let key = if entry.kind == libc::DT_DIR {
                Key::Folder(real)
            } else {
                Key::File(folder.existing()?.dev(), entry.inode)
            };
            entry.inode = layout.identify(&folder.real, key).1.number;
        }
        entries.clear();
        for name in [".".as_ref(), "..".as_ref()].into_iter().chain(mounted) {
            // A mount's source may be missing.
            let Ok(found) = self.find(number, name.as_ref(), Last::Keep) else { continue };
            let Some(metadata) = &found.metadata else { continue };
            let kind = ((metadata.mode() & libc::S_IFMT) >> 12) as u8;
            let entry = Entry { name: name.to_owned().into_vec(), kind, inode: self.inode(&found)?.1.number };
            if name == "." || name == ".." { entries.push(entry) } else { named.push(entry) }
        }
        named.sort();
        named.dedup();
        entries.extend(named);
        Ok(())
    }

    /// Returns the device and the inode that programs see.
    pub(super) fn inode(&self, found: &Found) -> Result<(u64, Inode)> {
        let layout = &self.machine().layout;
        let (device, inode) = layout.identify(&found.real, found.key()?);
        Ok((if found.place == Place::Memory { Place::Memory.device() } else { device }, inode))
    }

    /// Counts the names of a file, without those that the disk keeps for a power loss.
    pub(super) fn links(&self, found: &Found, metadata: &Metadata) -> u64 {
        if found.place != Place::Disk || (metadata.nlink() == 1 && !found.is_nameless()) {
            return metadata.nlink();
        }
        let trash = fs::read_dir(self.machine().layout.trash()).into_iter().flatten().flatten();
        metadata.nlink().saturating_sub(trash.filter(|entry| entry.ino() == metadata.ino()).count() as u64)
    }

    fn path_or_empty(&self, path: Address, flags: u64) -> Result<PathBuf> {
        if path.is_null() && flags as i32 & libc::AT_EMPTY_PATH != 0 {
            Ok(Path::new("").into())
        } else {
            self.path_at(path)
        }
    }

    /// Returns the times of access and modification, each unless it is to stay.
    fn read_times(&self, address: Address, format: TimeFormat) -> Result<[Option<Time>; 2]> {
        if address.is_null() {
            return Ok([Some(self.file_time()); 2]);
        }
        let read = |index: u64| {
            if let TimeFormat::Seconds = format {
                return Ok(Some([self.tracee().read_words(address + 8 * index, 1)?[0], 0]));
            }
            let words = self.tracee().read_words(address + 16 * index, 2)?;
            match (format, words[1].cast_signed()) {
                (TimeFormat::Timespec, libc::UTIME_OMIT) => Ok(None),
                (TimeFormat::Timespec, libc::UTIME_NOW) => Ok(Some(self.file_time())),
                (TimeFormat::Timespec, _) if words[1] < SECOND_NS => Ok(Some([words[0], words[1]])),
                (TimeFormat::Timeval, _) if words[1] < SECOND_NS / TIMEVAL => {
                    Ok(Some([words[0], words[1] * TIMEVAL]))
                }
                _ => Result::Err(Errno::EINVAL.into()),
            }
        };
        Ok([read(0)?, read(1)?])
    }
}
