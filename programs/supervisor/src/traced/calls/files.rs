//! Hides what differs between two copies of the same files: times, inode numbers, free space and the order of entries.
//! File locks are here too, since they may block.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, File, Metadata};
use std::io;
use std::mem::offset_of;
use std::ops::RangeInclusive;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{DirEntryExt, FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;
use rustix::fs::{FlockOperation, SeekFrom, seek};

use super::{FOLDER, Outcome};
use crate::command::Command;
use crate::shims::Choice;
use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::clock::{EPOCH_NS, SECOND_NS};
use crate::traced::machine::{Place, SHADOWED, is_mentioned};
use crate::traced::stat::{self, Stat};
use crate::traced::state::{Id, Wait};
use crate::traced::tracee::{CallError, PAGE_BYTES, Result};

/// The kernel cannot report that a lock has become free, so a waiter tries again at this interval.
const LOCK_RETRY_NS: u64 = 1_000_000;
/// Beyond this number of files, another one is no sign of progress.
const MODULES_MAX: u64 = 20_000;
const F_SETOWN_EX: i32 = 15;

pub(in crate::traced) struct Files {
    /// The real, canonical name of the program's folder.
    pub(super) folder: PathBuf,
    /// The text of the command and its environment, and Squall's own folder.
    pub(super) mentions: Vec<u8>,
    /// The choice of versions of the last command that the program has executed.
    pub(super) choice: Choice,
    /// The synthetic file that the last call named.
    pub(super) synthetic: Option<File>,
    /// On a machine: the name by which the program has last opened each mounted real file.
    pub(super) names: BTreeMap<PathBuf, PathBuf>,
    /// On a machine: folders that have their real names, without links or mounts on the way.
    pub(super) plain_folders: BTreeSet<OsString>,
    /// On a machine: the bytes that replace the real path which `execve` has put on the new stack.
    pub(in crate::traced) executed: Option<Vec<u8>>,
    /// Whether Python has looked for modules beside its script.
    pub(super) has_listed_modules: bool,
    /// Inode numbers in the order of discovery, by real device and inode.
    inodes: BTreeMap<(u64, u64), u64>,
    last_inode: u64,
    /// The folders being listed, by process and descriptor. The descriptor's offset is an index into the entries.
    listings: BTreeMap<(Id, Fd), Vec<Entry>>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Entry {
    pub(super) name: Vec<u8>,
    pub(super) kind: u8,
    pub(super) inode: u64,
}

impl Files {
    pub(in crate::traced) fn new(command: &Command) -> io::Result<Files> {
        let folder = command.folder.canonicalize()?;
        let values = crate::environment::variables(command, []).into_values();
        let paths = [command.program.clone(), std::env::current_dir().unwrap_or_default()]
            .map(PathBuf::into_os_string);
        let words = values.chain(paths).chain(command.args.iter().map(Into::into));
        Ok(Files {
            folder,
            mentions: words.flat_map(|word| word.into_vec().into_iter().chain([0])).collect(),
            names: BTreeMap::new(),
            plain_folders: BTreeSet::new(),
            executed: None,
            has_listed_modules: false,
            choice: Choice::default(),
            synthetic: None,
            inodes: BTreeMap::new(),
            last_inode: 1,
            listings: BTreeMap::new(),
        })
    }

    /// Gives a new file a new number, whether or not the file system reused an inode for it.
    pub(super) fn renumber(&mut self, file: &Metadata) {
        self.inodes.remove(&(file.dev(), file.ino()));
    }

    pub(super) fn mention(&mut self, path: &Path) {
        let is_shadowed = SHADOWED.iter().any(|folder| path.starts_with(folder));
        if is_shadowed && !is_mentioned(&self.mentions, path) {
            self.mentions.extend(path.as_os_str().as_encoded_bytes().iter().chain(&[0]));
        }
    }

    pub(super) fn forget_listings(&mut self, process: Id, numbers: &RangeInclusive<Fd>) {
        self.listings.retain(|(owner, number), _| *owner != process || !numbers.contains(number));
    }

    fn inode(&mut self, device: u64, inode: u64) -> u64 {
        *self.inodes.entry((device, inode)).or_insert_with(|| {
            self.last_inode += 1;
            self.last_inode
        })
    }

    /// Returns the entries of a folder with their real inodes.
    fn list(folder: &str) -> io::Result<Vec<Entry>> {
        let own = fs::metadata(folder)?;
        let dot = |name: &str| Entry { name: name.into(), kind: libc::DT_DIR, inode: own.ino() };
        let mut entries = vec![dot("."), dot("..")];
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            let kind = match entry.file_type() {
                Ok(kind) if kind.is_dir() => libc::DT_DIR,
                Ok(kind) if kind.is_file() => libc::DT_REG,
                Ok(kind) if kind.is_symlink() => libc::DT_LNK,
                Ok(kind) if kind.is_fifo() => libc::DT_FIFO,
                _ => libc::DT_UNKNOWN,
            };
            entries.push(Entry { name: entry.file_name().into_vec(), kind, inode: entry.ino() });
        }
        entries[2..].sort();
        Ok(entries)
    }
}

impl Program {
    /// `index` is the position of the path among the arguments.
    pub(in crate::traced) fn stat(
        &mut self,
        args: [u64; 6],
        index: Option<usize>,
        buffer: Address,
        flags: i32,
    ) -> Result<Outcome> {
        let path = index.and_then(|index| self.path_at(Address(args[index])).ok()).unwrap_or_default();
        let real = self.real_args(args, index.as_slice())?;
        let result = self.execute(real)?;
        if result < 0 {
            return Ok(Outcome::Return(result));
        }
        let mut file = Stat(self.tracee().read(buffer, stat::BYTES)?);
        file.set(stat::INODE, self.note_module((file.get(stat::DEVICE), file.get(stat::INODE))));
        file.set(stat::DEVICE, 1);
        if flags & libc::AT_SYMLINK_NOFOLLOW != 0 && self.command_at(&path)?.is_some() {
            file.set(stat::MODE, (libc::S_IFLNK | 0o777).into());
        }
        if file.get(stat::MODE) as u32 & libc::S_IFMT == libc::S_IFDIR {
            file.set(stat::LINKS, 1);
            file.set(stat::SIZE, PAGE_BYTES);
        }
        file.set(stat::BLOCK_SIZE, PAGE_BYTES);
        file.set(stat::BLOCKS, file.get(stat::SIZE).div_ceil(512));
        // Python would compile its whole library at each start if the times did not match those in its caches.
        let is_module =
            path.is_absolute() && !path.starts_with(FOLDER) && path.extension() == Some("py".as_ref());
        for time in [stat::ACCESSED, stat::CHANGED].into_iter().chain((!is_module).then_some(stat::MODIFIED))
        {
            file.set_time(time, [EPOCH_NS / SECOND_NS, 0]);
        }
        self.tracee().write(buffer, &file.0)?;
        Ok(Outcome::Return(result))
    }

    /// Returns the program's own number for a file. A program that loads its modules makes progress, and is not timing
    /// itself.
    pub(super) fn note_module(&mut self, file: (u64, u64)) -> u64 {
        if !self.files.inodes.contains_key(&file) && self.files.last_inode < MODULES_MAX {
            self.renew_cpu_limit();
            self.clock.tick();
        }
        self.files.inode(file.0, file.1)
    }

    pub(in crate::traced) fn stat_file_system(&mut self, args: [u64; 6], paths: &[usize]) -> Result<Outcome> {
        let real = self.real_args(args, paths)?;
        let result = self.execute(real)?;
        if result == 0 {
            // After the type: the block size, three counts of blocks, two of inodes, and the id.
            let count = 1 << 24;
            let space = self.seat.as_ref().map_or((None, None), |seat| seat.machine.lock().disk.space());
            let [size, free] =
                <[_; 2]>::from(space).map(|bytes| bytes.map_or(count, |bytes| bytes / PAGE_BYTES));
            self.tracee()
                .write_words(Address(args[1]) + 8, &[PAGE_BYTES, size, free, free, count, count, 0])?;
        }
        Ok(Outcome::Return(result))
    }

    pub(in crate::traced) fn list_folder(
        &mut self,
        number: Fd,
        buffer: Address,
        size: u64,
    ) -> Result<Outcome> {
        let copy = self.descriptor(number)?;
        let start = seek(&copy, SeekFrom::Current(0)).map_err(|_| Errno::ENOTDIR)?;
        let key = (self.process_id(), number);
        if start == 0 || !self.files.listings.contains_key(&key) {
            let folder = format!("/proc/self/fd/{}", copy.as_raw_fd());
            let mut entries = Files::list(&folder)?;
            if self.seat.is_some() {
                self.show_entries(number, &mut entries)?;
            } else {
                entries
                    .iter_mut()
                    .for_each(|entry| entry.inode = self.files.inode(copy.stat().st_dev, entry.inode));
            }
            self.files.listings.insert(key, entries);
            fs::read_link(folder).into_iter().for_each(|real| self.note_listing(real));
        }
        let (mut bytes, mut next) = (Vec::new(), start);
        for Entry { name, kind, inode } in self.files.listings[&key].iter().skip(start as usize) {
            // A `struct linux_dirent64` has 19 bytes before the name.
            let length = (19 + name.len() + 1).next_multiple_of(8);
            let end = bytes.len() + length;
            if end > size as u32 as usize {
                if bytes.is_empty() {
                    return Err(Errno::EINVAL.into());
                }
                break;
            }
            next += 1;
            bytes.extend(
                [
                    &inode.to_ne_bytes()[..],
                    &next.to_ne_bytes(),
                    &(length as u16).to_ne_bytes(),
                    &[*kind],
                    name,
                ]
                .concat(),
            );
            bytes.resize(end, 0);
        }
        self.tracee().write(buffer, &bytes)?;
        seek(&copy, SeekFrom::Start(next))?;
        Ok(Outcome::Return(bytes.len() as i64))
    }

    pub(in crate::traced) fn fcntl(&mut self, number: Fd, command: i32, lock: Address) -> Result<Outcome> {
        let without_waiting = match command {
            libc::F_SETLK | libc::F_SETLKW | libc::F_OFD_SETLK | libc::F_OFD_SETLKW
                if self.is_shared(number) =>
            {
                return Ok(Outcome::Return(0));
            }
            libc::F_GETLK | libc::F_OFD_GETLK if self.seat.is_some() => return self.test_lock(number, lock),
            libc::F_SETLKW => libc::F_SETLK,
            libc::F_OFD_SETLKW => libc::F_OFD_SETLK,
            libc::F_GETFL | libc::F_SETFL if self.is_own_file(number)? => {
                return self.file_flags(number, (command == libc::F_SETFL).then_some(lock.0));
            }
            libc::F_SETFL => return self.set_blocking(number),
            // nginx requires this, but does not rely on the signals.
            libc::F_SETOWN if self.seat.is_some() => return Ok(Outcome::Return(0)),
            // These would send signals to a real process id.
            libc::F_SETOWN | libc::F_SETLEASE | libc::F_NOTIFY | F_SETOWN_EX => {
                return self.refuse("fcntl with a signal", Errno::EINVAL);
            }
            _ => return Ok(Outcome::Pass),
        };
        match self.execute([number.register(), without_waiting as u64, lock.0, 0, 0, 0])? {
            result if result == -(Errno::EAGAIN as i64) => {
                Err(CallError::Unsupported("fcntl(F_SETLKW) on a held lock".into()))
            }
            result => Ok(Outcome::Return(result)),
        }
    }

    /// Handles `F_GETLK` on a machine. A holder in another program has the id 0, as in another PID namespace.
    fn test_lock(&mut self, number: Fd, lock: Address) -> Result<Outcome> {
        if self.is_shared(number) {
            return self
                .tracee()
                .write(lock, &(libc::F_UNLCK as i16).to_ne_bytes())
                .map(|()| Outcome::Return(0));
        }
        let (args, holder) = (self.call().registers.args(), lock + offset_of!(libc::flock, l_pid) as u64);
        let result = self.execute(args)?;
        if result == 0
            && self.tracee().read_u32(lock)? as i16 != libc::F_UNLCK as i16
            && let real @ 1.. = self.tracee().read_u32(holder)?.cast_signed()
        {
            let member = self.members.iter().find(|(_, member)| member.leader.id() == real);
            self.tracee().write_i32(holder, member.map_or(0, |(id, _)| *id))?;
        }
        Ok(Outcome::Return(result))
    }

    /// Returns whether a machine's program shares an open file with other runs, which a real lock would reach.
    fn is_shared(&self, number: Fd) -> bool {
        self.seat.as_ref().is_some_and(|seat| {
            self.find_open(number).is_ok_and(|file| {
                file.place == Place::Outside && seat.machine.layout.keeper(&file.real).is_none()
            })
        })
    }

    /// The lock belongs to the open file, so the supervisor can take it through its copy.
    pub(in crate::traced) fn flock(&mut self, number: Fd, flags: i32) -> Result<Outcome> {
        let operation = match flags & !libc::LOCK_NB {
            libc::LOCK_SH | libc::LOCK_EX if self.is_shared(number) => return Ok(Outcome::Return(0)),
            libc::LOCK_SH => FlockOperation::NonBlockingLockShared,
            libc::LOCK_EX => FlockOperation::NonBlockingLockExclusive,
            _ => return Ok(Outcome::Pass),
        };
        match rustix::fs::flock(self.descriptor(number)?, operation) {
            Err(rustix::io::Errno::AGAIN) if flags & libc::LOCK_NB == 0 => {
                self.call().deadline = Some(self.clock.after(LOCK_RETRY_NS));
                Ok(Outcome::Block(Wait::Time))
            }
            result => Ok(result.map(|()| Outcome::Return(0))?),
        }
    }
}
