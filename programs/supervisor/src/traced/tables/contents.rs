//! The handlers of the calls that change or sync the contents of a machine's files.

use syscalls::Sysno;

use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::calls::{Buffers, Outcome};
use crate::traced::tracee::Result;

pub(super) fn contents(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, d, e, f] = args;
    Some(match call {
        Sysno::pwrite64 => program.write_at(Fd::of(a), Buffers::One(Address(b), c), d),
        Sysno::pwritev => program.write_at(Fd::of(a), Buffers::Vector(Address(b), c), d),
        Sysno::pwritev2 => program.write_flagged(Fd::of(a), Buffers::Vector(Address(b), c), d, f as i32),
        Sysno::preadv2 => program.read_flagged(Fd::of(a), Buffers::Vector(Address(b), c), d, f as i32),
        Sysno::ftruncate => program.resize(Fd::of(a), b),
        Sysno::truncate => program.resize_path(args),
        Sysno::fallocate => program.allocate(Fd::of(a), b as i32, c, d),
        Sysno::mmap => program.map_file(c as i32, d as i32, Fd::of(e)),
        Sysno::mprotect | Sysno::pkey_mprotect => program.unprotect(Address(a), b),
        Sysno::fsync | Sysno::fdatasync => {
            program.scheduled(|p| p.sync_file(Fd::of(a), call == Sysno::fdatasync))
        }
        Sysno::msync => program.scheduled(|p| p.sync_mapping(Address(a), b, c as i32)),
        Sysno::sync | Sysno::syncfs => program.scheduled(Program::sync_all),
        // Its manual page says that it makes nothing durable.
        Sysno::sync_file_range => Ok(Outcome::Return(0)),
        _ => return None,
    })
}
