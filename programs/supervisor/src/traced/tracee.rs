//! Access to the memory of a stopped thread, and the ways in which handling its call can fail.

use std::collections::BTreeMap;
use std::io::{self, IoSlice, IoSliceMut};

use nix::errno::Errno;
use nix::sys::ptrace::{self, AddressType};
use nix::sys::uio::{RemoteIoVec, process_vm_readv, process_vm_writev};
use nix::unistd::Pid;

use super::arguments::Address;
use super::clock::SECOND_NS;

/// The smallest size of a page.
pub(super) const PAGE_BYTES: u64 = 4096;
/// The units of the fraction in a `timespec` and in a `timeval`.
pub(super) const TIMESPEC: u64 = 1;
pub(super) const TIMEVAL: u64 = 1_000;
/// The kernel's own result for a call that restarts if the handler has `SA_RESTART`, and otherwise fails with EINTR.
pub(super) const ERESTARTSYS: i64 = 512;

pub(super) type Result<T> = std::result::Result<T, CallError>;

#[derive(Debug)]
pub(super) enum CallError {
    /// The call fails with this error, and the program goes on.
    Errno(Errno),
    /// The program ends because of this call.
    Unsupported(String),
    /// The thread was killed.
    Gone,
}

/// A traced thread, by its real id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Tracee(pub(super) Pid);

impl Tracee {
    pub(super) fn id(self) -> i32 {
        self.0.as_raw()
    }

    /// Returns the path of `name` in the thread's folder of `/proc`.
    pub(super) fn proc(self, name: impl std::fmt::Display) -> String {
        format!("/proc/{}/{name}", self.0)
    }

    pub(super) fn read(self, address: Address, length: usize) -> Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        let remote = [RemoteIoVec { base: address.0 as usize, len: length }];
        let read = process_vm_readv(self.0, &mut [IoSliceMut::new(&mut bytes)], &remote);
        if read == Ok(length) { Ok(bytes) } else { Err(Errno::EFAULT.into()) }
    }

    /// Fails unless each page of a buffer can be read.
    pub(super) fn probe(self, address: Address, length: u64) -> Result<()> {
        let end = address.0.checked_add(length).ok_or(Errno::EFAULT)?;
        let mut pages = (address.0 - address.0 % PAGE_BYTES..end).step_by(PAGE_BYTES as usize).peekable();
        while length > 0 && pages.peek().is_some() {
            let mut bytes = [0; 256];
            let remote: Vec<_> = pages
                .by_ref()
                .take(bytes.len())
                .map(|page| RemoteIoVec { base: page as usize, len: 1 })
                .collect();
            if process_vm_readv(self.0, &mut [IoSliceMut::new(&mut bytes)], &remote) != Ok(remote.len()) {
                return Err(Errno::EFAULT.into());
            }
        }
        Ok(())
    }

    pub(super) fn write(self, address: Address, bytes: &[u8]) -> Result<()> {
        let remote = [RemoteIoVec { base: address.0 as usize, len: bytes.len() }];
        let written = process_vm_writev(self.0, &[IoSlice::new(bytes)], &remote);
        if written == Ok(bytes.len()) { Ok(()) } else { Err(Errno::EFAULT.into()) }
    }

    pub(super) fn read_code(self, address: u64) -> Result<[u8; 8]> {
        ptrace::read(self.0, address as AddressType).map(i64::to_ne_bytes).map_err(gone)
    }

    /// Unlike [`Tracee::write`], this reaches read-only pages, and updates the CPU's cache of instructions.
    pub(super) fn write_code(self, address: u64, code: &[u8]) -> Result<()> {
        for (part, address) in code.chunks(8).zip((address..).step_by(8)) {
            let mut word = if part.len() < 8 { self.read_code(address)? } else { [0; 8] };
            word[..part.len()].copy_from_slice(part);
            ptrace::write(self.0, address as AddressType, i64::from_ne_bytes(word))
                .map_err(|_| CallError::Unsupported("patching code".into()))?;
        }
        Ok(())
    }

    /// Returns the entries of getauxval(3).
    pub(super) fn auxiliary_vector(self) -> Result<BTreeMap<u64, u64>> {
        let bytes = std::fs::read(self.proc("auxv"))?;
        let entries = bytes.as_chunks().0.as_chunks::<2>().0.iter();
        Ok(entries.map(|entry| entry.map(u64::from_ne_bytes).into()).collect())
    }

    pub(super) fn read_u32(self, address: Address) -> Result<u32> {
        Ok(u32::from_ne_bytes(self.read(address, 4)?.as_chunks().0[0]))
    }

    pub(super) fn write_i32(self, address: Address, value: i32) -> Result<()> {
        self.write(address, &value.to_ne_bytes())
    }

    pub(super) fn read_words(self, address: Address, count: usize) -> Result<Vec<u64>> {
        Ok(self
            .read(address, count * 8)?
            .as_chunks()
            .0
            .iter()
            .map(|word| u64::from_ne_bytes(*word))
            .collect())
    }

    pub(super) fn read_pointer(self, address: Address) -> Result<Address> {
        Ok(Address(self.read_words(address, 1)?[0]))
    }

    pub(super) fn write_words(self, address: Address, words: &[u64]) -> Result<()> {
        self.write(address, &words.iter().flat_map(|word| word.to_ne_bytes()).collect::<Vec<u8>>())
    }

    /// Reads a path up to its terminating zero, without crossing into a page that may be unmapped.
    pub(super) fn read_path(self, address: Address) -> Result<Vec<u8>> {
        let mut path = Vec::new();
        while (path.len() as u64) < PAGE_BYTES {
            let start = address + path.len() as u64;
            let part = self.read(start, (PAGE_BYTES - start.0 % PAGE_BYTES).min(256) as usize)?;
            path.extend(part.iter().take_while(|byte| **byte != 0));
            if part.contains(&0) {
                return Ok(path);
            }
        }
        Err(Errno::ENAMETOOLONG.into())
    }

    /// Reads a `timespec` or a `timeval` as nanoseconds.
    pub(super) fn read_time(self, address: Address, unit_ns: u64) -> Result<u64> {
        match self.read_words(address, 2)?[..] {
            [seconds, fraction] if seconds.cast_signed() >= 0 && fraction < SECOND_NS / unit_ns => {
                Ok(seconds.saturating_mul(SECOND_NS).saturating_add(fraction * unit_ns))
            }
            _ => Err(Errno::EINVAL.into()),
        }
    }

    /// Reads a timeout, which is absent if `address` is null.
    pub(super) fn read_timeout(self, address: Address, unit_ns: u64) -> Result<Option<u64>> {
        (!address.is_null()).then(|| self.read_time(address, unit_ns)).transpose()
    }

    /// Writes a `timespec` or a `timeval`, unless `address` is null.
    pub(super) fn write_time(self, address: Address, time_ns: u64, unit_ns: u64) -> Result<()> {
        if address.is_null() {
            return Ok(());
        }
        self.write_words(address, &[time_ns / SECOND_NS, time_ns % SECOND_NS / unit_ns])
    }
}

/// Converts the error of a ptrace request, which fails only if the thread is no longer stopped.
pub(super) fn gone(_: Errno) -> CallError {
    CallError::Gone
}

/// Converts a failure of Squall's own I/O. The program must not see it, or it would get the blame.
pub(super) fn own_failure(error: io::Error) -> CallError {
    CallError::Unsupported(format!("a call for which Squall's own I/O fails: {error}"))
}

impl From<Errno> for CallError {
    fn from(errno: Errno) -> CallError {
        CallError::Errno(errno)
    }
}

impl From<rustix::io::Errno> for CallError {
    fn from(errno: rustix::io::Errno) -> CallError {
        io::Error::from(errno).into()
    }
}

impl From<io::Error> for CallError {
    fn from(error: io::Error) -> CallError {
        match error.raw_os_error().map_or(Errno::EIO, Errno::from_raw) {
            Errno::EMFILE | Errno::ENFILE => own_failure(error),
            errno => CallError::Errno(errno),
        }
    }
}

impl From<CallError> for io::Error {
    fn from(error: CallError) -> io::Error {
        match error {
            CallError::Errno(errno) => errno.into(),
            CallError::Unsupported(call) => io::Error::other(format!("{call} is not permitted")),
            CallError::Gone => io::Error::other("the process was killed while it started"),
        }
    }
}
