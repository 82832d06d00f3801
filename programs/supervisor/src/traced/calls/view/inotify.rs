//! The calls of inotify(7). An instance is a real pipe, so that the kernel can poll it.

use std::os::fd::AsRawFd;

use nix::errno::Errno;
use nix::libc;
use rustix::event::PollFlags;
use rustix::fs::{OFlags, fcntl_setfl, fstat};
use rustix::io::ioctl_fionread;
use syscalls::Sysno;

use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::calls::transfer::total;
use crate::traced::calls::{Buffers, Outcome};
use crate::traced::descriptor::Descriptor;
use crate::traced::machine::Watcher;
use crate::traced::tracee::Result;
use crate::traced::vdso::SCRATCH;

impl Program {
    pub(in crate::traced) fn create_watcher(&mut self, flags: i32) -> Result<Outcome> {
        if flags & !(libc::IN_NONBLOCK | libc::IN_CLOEXEC) != 0 {
            return Err(Errno::EINVAL.into());
        }
        let (reader, bell) = std::io::pipe()?;
        fcntl_setfl(&bell, OFlags::NONBLOCK)?;
        let name = format!("/proc/{}/fd/{}\0", std::process::id(), reader.as_raw_fd());
        self.tracee().write(SCRATCH[0], name.as_bytes())?;
        // The two flags have the values of `O_NONBLOCK` and `O_CLOEXEC`.
        let args = [Fd::CWD.register(), SCRATCH[0].0, flags as u64, 0, 0, 0];
        let result = self.execute_as(Sysno::openat.id() as u64, args)?;
        let stat = fstat(reader)?;
        self.machine().lock().add_watcher(Watcher::new((stat.st_dev, stat.st_ino), bell, self.seat().number));
        Ok(Outcome::Return(result))
    }

    pub(in crate::traced) fn add_watch(&mut self, number: Fd, path: Address, mask: u32) -> Result<Outcome> {
        let (copy, has) = (self.descriptor(number)?, |flags: u32| mask & flags == flags);
        if mask == 0 || has(libc::IN_MASK_ADD | libc::IN_MASK_CREATE) {
            return Err(Errno::EINVAL.into());
        }
        let flags = if has(libc::IN_DONT_FOLLOW) { libc::AT_SYMLINK_NOFOLLOW } else { 0 };
        let found = self.find_existing(Fd::CWD, &self.path_at(path)?, flags as u64)?;
        if has(libc::IN_ONLYDIR) && !found.existing()?.is_dir() {
            return Err(Errno::ENOTDIR.into());
        }
        let (device, inode) = self.inode(&found)?;
        let added = self.with_watcher(&copy, |watcher| watcher.add((device, inode.number), mask));
        Ok(Outcome::Return(added.ok_or(Errno::EINVAL)?.ok_or(Errno::EEXIST)?.into()))
    }

    pub(in crate::traced) fn remove_watch(&mut self, number: Fd, watch: i32) -> Result<Outcome> {
        let copy = self.descriptor(number)?;
        self.has_transferred = true;
        match self.with_watcher(&copy, |watcher| watcher.remove(watch)) {
            Some(true) => Ok(Outcome::Return(0)),
            _ => Err(Errno::EINVAL.into()),
        }
    }

    /// Returns the bytes of all queued events, if the descriptor is an instance.
    pub(in crate::traced::calls) fn queued_events(&self, copy: &Descriptor) -> Option<usize> {
        self.with_watcher(copy, |watcher| watcher.events.iter().map(Vec::len).sum())
    }

    /// Reads whole events.
    pub(in crate::traced::calls) fn read_events(
        &mut self,
        copy: Descriptor,
        buffers: Buffers,
    ) -> Result<Outcome> {
        let ranges = buffers.ranges(self.tracee())?;
        let (room, mut bytes) = (total(&ranges), Vec::new());
        let has_more = self.with_watcher(&copy, |watcher| {
            while let Some(event) =
                watcher.events.pop_front_if(|event| (bytes.len() + event.len()) as u64 <= room)
            {
                bytes.extend(event);
            }
            !watcher.events.is_empty()
        });
        match (bytes.is_empty(), has_more == Some(true)) {
            (true, true) => return Err(Errno::EINVAL.into()),
            (true, false) => return self.wait_on(copy, PollFlags::IN, 0),
            (false, true) => {}
            (false, false) => _ = rustix::io::read(&copy, &mut vec![0; ioctl_fionread(&copy)? as usize])?,
        }
        let mut rest = &bytes[..];
        for (address, length) in ranges {
            let (part, after) = rest.split_at(rest.len().min(length as usize));
            self.tracee().write(address, part)?;
            rest = after;
        }
        self.thread().spin = None;
        Ok(Outcome::Return(bytes.len() as i64))
    }

    fn with_watcher<T>(&self, copy: &Descriptor, action: impl FnOnce(&mut Watcher) -> T) -> Option<T> {
        let (mut kernel, pipe) =
            (self.seat.as_ref()?.machine.lock(), (copy.stat().st_dev, copy.stat().st_ino));
        kernel.watchers.iter_mut().find(|watcher| watcher.pipe == pipe).map(action)
    }
}
