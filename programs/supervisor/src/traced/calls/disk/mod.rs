//! The calls that change or sync the contents of files on a machine's disk. `names` has those that change folders.

mod direct;
mod mappings;
mod names;

use std::os::fd::AsRawFd;
use std::path::Path;

use disk::{FileId, Handle, Scope};
use nix::errno::Errno;
use nix::libc;
use rustix::fs::{FileType, OFlags, SeekFrom, Stat, fcntl_getfl, seek};

use super::futex::locate;
use super::transfer::total;
use super::{Buffers, Outcome};
use crate::traced::Program;
use crate::traced::arch::calls::MAKE_FOLDER;
use crate::traced::arguments::{Address, Fd};
use crate::traced::descriptor::Descriptor;
use crate::traced::machine::Place;
use crate::traced::machine::disk::{Disk, Target};
use crate::traced::state::Wait;
use crate::traced::tracee::{PAGE_BYTES, Result, own_failure};

/// Linux writes at most this many bytes in one call; see write(2).
const WRITE_BYTES_MAX: u64 = 0x7fff_f000;
/// The offset with which `preadv2` and `pwritev2` use the descriptor's own.
const OWN_OFFSET: u64 = u64::MAX;
/// The other flags are refused, as on a file system that lacks them. `RWF_NOWAIT` would reveal the real cache.
const FLAGS: i32 = libc::RWF_HIPRI | libc::RWF_DSYNC | libc::RWF_SYNC | libc::RWF_APPEND;

/// A descriptor through which a program can change a regular file of its machine.
struct Writable {
    copy: Descriptor,
    stat: Stat,
    flags: OFlags,
}

impl Program {
    /// Handles a write to a file that never blocks. Without `offset`, it writes at the descriptor's own.
    pub(super) fn write_file(
        &mut self,
        copy: Descriptor,
        buffers: &[(Address, u64)],
        offset: Option<u64>,
    ) -> Result<Outcome> {
        self.write_with(copy, buffers, offset, 0)
    }

    pub(in crate::traced) fn write_at(
        &mut self,
        number: Fd,
        buffers: Buffers,
        offset: u64,
    ) -> Result<Outcome> {
        let (copy, buffers) = (self.descriptor(number)?, buffers.ranges(self.tracee())?);
        self.write_file(copy, &buffers, Some(size(offset)?))
    }

    /// Handles `pwritev2`; see readv(2).
    pub(in crate::traced) fn write_flagged(
        &mut self,
        number: Fd,
        buffers: Buffers,
        offset: u64,
        flags: i32,
    ) -> Result<Outcome> {
        let copy = self.descriptor(number)?;
        let offset = (offset != OWN_OFFSET).then(|| size(offset)).transpose()?;
        if flags & !FLAGS != 0 {
            return self.refuse("pwritev2(flags)", Errno::EOPNOTSUPP);
        }
        if offset.is_none() && !copy.is_file() {
            return self.scheduled(|program| program.write(number, buffers, 0));
        }
        let buffers = buffers.ranges(self.tracee())?;
        self.write_with(copy, &buffers, offset, flags)
    }

    /// Handles `preadv2`.
    pub(in crate::traced) fn read_flagged(
        &mut self,
        number: Fd,
        buffers: Buffers,
        offset: u64,
        flags: i32,
    ) -> Result<Outcome> {
        if flags & !FLAGS != 0 {
            return self.refuse("preadv2(flags)", Errno::EOPNOTSUPP);
        }
        if offset == OWN_OFFSET {
            self.read(number, buffers, 0)
        } else {
            self.read_at(number, buffers, offset)
        }
    }

    pub(in crate::traced) fn resize(&mut self, number: Fd, length: u64) -> Result<Outcome> {
        let (copy, length) = (self.descriptor(number)?, size(length)?);
        // Antithesis' SDK for Go drops its output unless it can empty its file, which is a named pipe here.
        if length == 0 && copy.file_type() == FileType::Fifo {
            return Ok(Outcome::Return(0));
        }
        if let Some(file) = self.writable(copy)? {
            self.change_file(&file, |disk, target| disk.resize(target, length))?;
        }
        Ok(Outcome::Pass)
    }

    /// Handles `fallocate`. The new part is a hole in the real file.
    pub(in crate::traced) fn allocate(
        &mut self,
        number: Fd,
        mode: i32,
        offset: u64,
        length: u64,
    ) -> Result<Outcome> {
        let (copy, end) = (self.descriptor(number)?, size(size(offset)? + size(length)?)?);
        let Some(file) = self.writable(copy)? else { return Ok(Outcome::Pass) };
        if length == 0 {
            return Err(Errno::EINVAL.into());
        } else if mode & !libc::FALLOC_FL_KEEP_SIZE != 0 {
            return Err(Errno::EOPNOTSUPP.into());
        }
        let grows = mode == 0 && end > file.stat.st_size.cast_unsigned();
        self.change_file(&file, |disk, target| {
            disk.allocate(target, &(offset..end))?;
            if grows { disk.resize(target, end) } else { Ok(()) }
        })?;
        if grows {
            rustix::fs::ftruncate(&file.copy, end).map_err(|errno| own_failure(errno.into()))?;
        }
        Ok(Outcome::Return(0))
    }

    /// Handles `fsync`, or with `is_data_only` `fdatasync`.
    pub(in crate::traced) fn sync_file(&mut self, number: Fd, is_data_only: bool) -> Result<Outcome> {
        let copy = self.descriptor(number)?;
        let id = FileId(copy.stat().st_ino);
        let scope = match copy.file_type() {
            FileType::RegularFile => Scope::File { id, range: 0..u64::MAX, is_data_only },
            FileType::Directory => Scope::Folder(id),
            _ => return Err(Errno::EINVAL.into()),
        };
        self.sync(scope, Some(number), 0)
    }

    /// Handles `msync`. If the range has several mappings, it syncs the whole disk.
    pub(in crate::traced) fn sync_mapping(
        &mut self,
        address: Address,
        length: u64,
        flags: i32,
    ) -> Result<Outcome> {
        if !address.0.is_multiple_of(PAGE_BYTES) {
            return Err(Errno::EINVAL.into());
        } else if flags & libc::MS_SYNC == 0 || length == 0 {
            return Ok(Outcome::Return(0));
        }
        let last = address.0.checked_add(length - 1).ok_or(Errno::ENOMEM)?;
        let scope = match [address, Address(last)].map(|address| locate(self.tracee(), address)) {
            [None, None] => return Ok(Outcome::Return(0)),
            [Some((file, start)), Some((other, last))]
                if file == other && last.wrapping_sub(start) == length - 1 =>
            {
                Scope::File { id: FileId(file.1), range: start..last + 1, is_data_only: true }
            }
            _ => Scope::All,
        };
        self.sync(scope, None, 0)
    }

    pub(in crate::traced) fn sync_all(&mut self) -> Result<Outcome> {
        self.sync(Scope::All, None, 0)
    }

    /// Precedes a call that creates a name in `place`.
    fn admit_name(&mut self, place: Place) -> Result<()> {
        let is_folder = MAKE_FOLDER.iter().any(|call| self.call().registers.is_call(*call));
        if place == Place::Disk {
            self.machine().lock().disk.admit_name(is_folder)?;
        }
        Ok(())
    }

    /// `flags` are those of `pwritev2`. The first argument of every call that gets here is the descriptor.
    fn write_with(
        &mut self,
        copy: Descriptor,
        buffers: &[(Address, u64)],
        offset: Option<u64>,
        flags: i32,
    ) -> Result<Outcome> {
        let length = total(buffers);
        let Some(file) = self.writable(copy)?.filter(|_| length > 0) else { return Ok(Outcome::Pass) };
        let has = |per_file: i32, per_call: i32| {
            file.flags.bits().cast_signed() & per_file == per_file || flags & per_call != 0
        };
        let offset = match offset {
            _ if has(libc::O_APPEND, libc::RWF_APPEND) => file.stat.st_size.cast_unsigned(),
            Some(offset) => offset,
            None => seek(&file.copy, SeekFrom::Current(0))?,
        };
        let (mut args, range) =
            (self.call().registers.args(), offset..size(offset + length.min(WRITE_BYTES_MAX))?);
        let number = Some(Fd::of(args[0]));
        let (handle, is_direct) = (self.handle(number), file.flags.contains(direct::MARK));
        // The model records a write before it happens, so the kernel must not refuse it.
        buffers.iter().try_for_each(|(address, length)| self.tracee().probe(*address, *length))?;
        self.change_file(&file, |disk, target| disk.write(target, range.clone(), handle, is_direct))?;
        // `O_SYNC` includes the bit of `O_DSYNC`.
        if !has(libc::O_DSYNC, libc::RWF_DSYNC | libc::RWF_SYNC) {
            return Ok(Outcome::Pass);
        }
        let is_data_only = !has(libc::O_SYNC, libc::RWF_SYNC);
        // The real disk need not sync.
        args[5] &= !(flags & (libc::RWF_DSYNC | libc::RWF_SYNC)) as u64;
        match self.execute(args)? {
            written @ 0.. => {
                self.sync(Scope::File { id: FileId(file.stat.st_ino), range, is_data_only }, number, written)
            }
            error => Ok(Outcome::Return(error)),
        }
    }

    /// Waits for a sync, and then returns `result`.
    fn sync(&mut self, scope: Scope, number: Option<Fd>, result: i64) -> Result<Outcome> {
        let (handle, owner) = (self.handle(number), self.seat().number);
        let ticket = self.machine().lock().disk.begin_sync(scope, handle, owner)?;
        Ok(ticket.map_or(Outcome::Return(result), |ticket| Outcome::Block(Wait::Disk { ticket, result })))
    }

    /// Identifies one of the current process's descriptors, or else its mappings.
    fn handle(&mut self, number: Option<Fd>) -> Handle {
        let parts = [
            self.seat().number,
            self.process_id() as u32,
            number.map_or(u32::MAX, |number| number.0.cast_unsigned()),
        ];
        Handle(parts.into_iter().fold(0, |all, part| all << 32 | u128::from(part)))
    }

    /// Programs cannot open other files for writing, so the device suffices to tell.
    fn writable(&self, copy: Descriptor) -> Result<Option<Writable>> {
        let Some(seat) = &self.seat else { return Ok(None) };
        let (stat, flags) = (*copy.stat(), fcntl_getfl(&copy)?);
        let is_writable = FileType::from_raw_mode(stat.st_mode) == FileType::RegularFile
            && stat.st_dev == seat.machine.lock().disk.device
            && stat.st_nlink > 0
            && flags.intersects(OFlags::WRONLY | OFlags::RDWR);
        Ok(is_writable.then_some(Writable { copy, stat, flags }))
    }

    fn change_file(
        &self,
        file: &Writable,
        change: impl FnOnce(&mut Disk, &Target) -> Result<()>,
    ) -> Result<()> {
        let (name, size) = (own_name(&file.copy), file.stat.st_size.cast_unsigned());
        let target = Target { path: Path::new(&name), inode: file.stat.st_ino, size };
        change(&mut self.machine().lock().disk, &target)?;
        self.note_write(&file.copy);
        Ok(())
    }
}

fn own_name(copy: &Descriptor) -> String {
    format!("/proc/self/fd/{}", copy.as_raw_fd())
}

/// Rejects a negative `off_t`.
fn size(argument: u64) -> Result<u64> {
    if argument.cast_signed() < 0 { Err(Errno::EINVAL.into()) } else { Ok(argument) }
}
