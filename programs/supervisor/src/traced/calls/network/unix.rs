//! Unix sockets. The real kernel serves them, under names that only the programs of one machine share.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use nix::errno::Errno;
use nix::libc;
use rustix::event::{PollFd, PollFlags};

use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::calls::view::{Found, Last};
use crate::traced::calls::{Outcome, any_ready};
use crate::traced::machine::Place;
use crate::traced::tracee::{CallError, Result};
use crate::traced::vdso::SCRATCH;

const FAMILY_BYTES: usize = size_of::<libc::sa_family_t>();
const ADDRESS_BYTES_MAX: usize = size_of::<libc::sockaddr_un>();

impl Program {
    pub(super) fn bind_unix(&mut self, args: [u64; 6]) -> Result<Outcome> {
        let (name, file) = self.unix_name(Address(args[1]), args[2], Last::Entry)?;
        file.as_ref().map(Found::writable_place).transpose()?;
        let result = self.execute_named(args, 1, &name)?;
        if let (0, Some(mut file)) = (result, file) {
            self.created(&mut file, false)?;
        }
        Ok(Outcome::Return(result))
    }

    /// Handles `connect` and `sendto`. The address is the argument at `index`, and its length follows.
    pub(super) fn with_unix_address(&mut self, args: [u64; 6], index: usize) -> Result<Outcome> {
        let (name, file) = self.unix_name(Address(args[index]), args[index + 1], Last::Follow)?;
        if file.is_some_and(|file| file.place == Place::Outside) {
            return Err(Errno::ENOENT.into());
        }
        self.execute_named(args, index, &name).map(Outcome::Return)
    }

    pub(super) fn accept_unix(&mut self, number: Fd, address: Address, length: Address) -> Result<Outcome> {
        let copy = self.descriptor(number)?;
        if any_ready([PollFd::new(&copy, PollFlags::IN)]) {
            self.with_unix_name(address, length)
        } else {
            self.wait_on(copy, PollFlags::IN, 0)
        }
    }

    /// Runs a call that stores a socket's name at `address` and its size at `length`, and hides the real name.
    pub(in crate::traced::calls) fn with_unix_name(
        &mut self,
        address: Address,
        length: Address,
    ) -> Result<Outcome> {
        if address.is_null() {
            return Ok(Outcome::Pass);
        }
        let (tracee, args) = (self.tracee(), self.call().registers.args());
        let room = (tracee.read_u32(length)? as usize).min(ADDRESS_BYTES_MAX);
        let result = self.execute(args)?;
        let size = tracee.read_u32(length)? as usize;
        if result < 0 || size <= FAMILY_BYTES {
            return Ok(Outcome::Return(result));
        }
        let real = tracee.read(address + FAMILY_BYTES as u64, size.min(room).saturating_sub(FAMILY_BYTES))?;
        let root = self.machine().layout.root().as_os_str().as_bytes();
        let mut name = match &real[..] {
            // The buffer has only a part of the real name, so the socket passes for one without a name.
            _ if size > room => Vec::new(),
            [0, rest @ ..] => rest.strip_prefix(root).unwrap_or_default().into(),
            [path @ .., 0] | path => [self.shown_path(path.into()), vec![0]].concat(),
        };
        tracee.write_i32(length, (FAMILY_BYTES + name.len()) as i32)?;
        name.resize(name.len().max(real.len()).min(room.saturating_sub(FAMILY_BYTES)), 0);
        tracee.write(address + FAMILY_BYTES as u64, &name).map(|()| Outcome::Return(result))
    }

    /// Returns the real `sun_path` of an address, and its file unless the address is abstract.
    fn unix_name(&mut self, address: Address, length: u64, last: Last) -> Result<(Vec<u8>, Option<Found>)> {
        let bytes = self.tracee().read(address, (length as u32 as usize).min(ADDRESS_BYTES_MAX))?;
        let name = bytes.strip_prefix(&(libc::AF_UNIX as u16).to_ne_bytes()).ok_or(Errno::EINVAL)?;
        match name.split(|byte| *byte == 0).next().unwrap_or_default() {
            [] => {
                let end = name.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
                Ok(([&[0], self.machine().layout.root().as_os_str().as_bytes(), &name[..end]].concat(), None))
            }
            path => {
                let file = self.find(Fd::CWD, Path::new(OsStr::from_bytes(path)), last)?;
                Ok((
                    file.substitute.as_ref().map_or(path, |real| real.as_os_str().as_bytes()).into(),
                    Some(file),
                ))
            }
        }
    }

    fn execute_named(&mut self, mut args: [u64; 6], index: usize, name: &[u8]) -> Result<i64> {
        let address = [&(libc::AF_UNIX as u16).to_ne_bytes(), name].concat();
        if address.len() > ADDRESS_BYTES_MAX {
            return Err(CallError::Unsupported(
                "a Unix socket with a long name; set TMPDIR to a shorter path".into(),
            ));
        }
        self.tracee().write(SCRATCH[0], &address)?;
        (args[index], args[index + 1]) = (SCRATCH[0].0, address.len() as u64);
        let result = self.execute(args)?;
        if result >= 0 {
            self.has_transferred = true;
            self.machine().lock().neighbours.insert(self.seat().number);
        }
        Ok(result)
    }
}
