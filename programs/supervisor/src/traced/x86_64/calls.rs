//! The peculiarities of x86-64's system calls, and the old calls that newer architectures lack.

use nix::libc;
use syscalls::Sysno;

use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::calls::{Outcome, TimeFormat, Timeout};
use crate::traced::tables::Table;
use crate::traced::tracee::{Result, TIMEVAL};
use crate::traced::vdso::SCRATCH;

pub(in crate::traced) const AUDIT_ARCH: u32 = 0xc000_003e;
pub(in crate::traced) const STAT_AT: Sysno = Sysno::newfstatat;
pub(in crate::traced) const MAKE_FOLDER: &[Sysno] = &[Sysno::mkdir, Sysno::mkdirat];
/// The index of the argument `child_tid`; see clone(2).
pub(in crate::traced) const CLONE_CHILD_ID: usize = 3;
pub(in crate::traced) const UNTRACED: &[Sysno] =
    &[Sysno::arch_prctl, Sysno::pipe, Sysno::eventfd, Sysno::epoll_create];
/// The call behind poll(3).
pub(in crate::traced) const POLL: Sysno = Sysno::poll;
pub(in crate::traced) const TABLE: Table = old_calls;
pub(in crate::traced) const MACHINE_TABLE: Table = old_calls_on_machine;

impl Program {
    /// Sets the blocked signals of the current thread, and returns the old ones.
    pub(in crate::traced) fn swap_signal_mask(&mut self, mask: u64) -> Result<u64> {
        let [new, old] = SCRATCH;
        self.tracee().write_words(new, &[mask])?;
        self.call_aside(Sysno::rt_sigprocmask, &[libc::SIG_SETMASK as u64, new.0, old.0, 8])?;
        Ok(self.tracee().read_words(old, 1)?[0])
    }
}

fn old_calls(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, d, e, _] = args;
    Some(match call {
        Sysno::time => program.scheduled(|p| p.time(Address(a))),
        Sysno::epoll_wait => {
            program.scheduled(|p| p.epoll_wait(Fd::of(a), Timeout::Milliseconds(d), Address::NULL))
        }
        Sysno::poll => program.scheduled(|p| p.poll(Address(a), b, Timeout::Milliseconds(c), Address::NULL)),
        Sysno::select => program.scheduled(|p| {
            p.select(a, [b, c, d].map(Address), Timeout::At(Address(e), TIMEVAL), Address::NULL)
        }),
        Sysno::dup2 => program.close(Fd::of(b)..=Fd::of(b)),
        Sysno::open => program.open(args, Fd::CWD, 0, b as i32),
        Sysno::creat | Sysno::mkdir | Sysno::mknod => program.open(args, Fd::CWD, 0, libc::O_CREAT),
        Sysno::stat => program.stat(args, Some(0), Address(b), 0),
        Sysno::lstat => program.stat(args, Some(0), Address(b), libc::AT_SYMLINK_NOFOLLOW),
        Sysno::readlink => program.read_link(args, 0),
        Sysno::access | Sysno::chmod | Sysno::chown | Sysno::lchown => program.with_paths(args, &[0]),
        Sysno::rmdir | Sysno::unlink | Sysno::utime | Sysno::utimes => program.with_paths(args, &[0]),
        Sysno::link | Sysno::rename | Sysno::symlink => program.with_paths(args, &[0, 1]),
        Sysno::fork => program.scheduled(|p| p.clone_thread(0, Address::NULL, Address::NULL)),
        Sysno::vfork => {
            program.scheduled(|p| p.clone_thread(libc::CLONE_VFORK, Address::NULL, Address::NULL))
        }
        Sysno::getpgrp => program.group_of(0),
        Sysno::pause => program.scheduled(|p| p.suspend(Address::NULL)),
        Sysno::alarm => program.alarm(a as u32),
        _ => return None,
    })
}

fn old_calls_on_machine(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, ..] = args;
    let (path, path_at) = ((Fd::CWD, Address(a)), (Fd::of(a), Address(b)));
    Some(match call {
        Sysno::open => program.open_on_machine(args, (Fd::CWD, 0), Some(1)),
        Sysno::creat => program.open_on_machine(args, (Fd::CWD, 0), None),
        Sysno::mkdir => program.create(args, (Fd::CWD, 0)),
        Sysno::mknod => program.create_node(args, (Fd::CWD, 0)),
        Sysno::symlink => program.create(args, (Fd::CWD, 1)),
        Sysno::link => program.link(args, [(Fd::CWD, 0), (Fd::CWD, 1)], 0),
        Sysno::readlink => program.read_link_on_machine(args, (Fd::CWD, 0)),
        Sysno::unlink | Sysno::rmdir => program.delete(args, (Fd::CWD, 0)),
        Sysno::rename => program.rename(args, [(Fd::CWD, 0), (Fd::CWD, 1)], 0),
        Sysno::stat => program.stat_on_machine(path, 0, Address(b)),
        Sysno::lstat => program.stat_on_machine(path, libc::AT_SYMLINK_NOFOLLOW as u64, Address(b)),
        Sysno::access => program.access(args, (Fd::CWD, 0), 0),
        Sysno::chmod => program.change_mode(args, Fd::CWD, Some(0)),
        Sysno::utime => program.set_times(path, Address(b), TimeFormat::Seconds, 0),
        Sysno::utimes => program.set_times(path, Address(b), TimeFormat::Timeval, 0),
        Sysno::futimesat => program.set_times(path_at, Address(c), TimeFormat::Timeval, 0),
        Sysno::inotify_init => program.create_watcher(0),
        Sysno::chown | Sysno::lchown => Ok(Outcome::Return(0)),
        Sysno::signalfd => program.signal_descriptor(Fd::of(a), Address(b), 0),
        _ => return None,
    })
}
