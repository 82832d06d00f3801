//! The handlers that take precedence for a program on a machine.

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno;

use super::Table;
use super::contents::contents;
use crate::traced::Program;
use crate::traced::arch::calls::{MACHINE_TABLE, STAT_AT};
use crate::traced::arguments::{Address, Fd};
use crate::traced::calls::{Buffers, Outcome, TimeFormat};
use crate::traced::machine::USER_ID;
use crate::traced::tracee::Result;

pub(super) const TABLES: [Table; 6] = [network, contents, names, attributes, system, MACHINE_TABLE];

fn network(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, d, e, f] = args;
    let addressed = Buffers::Addressed { data: (Address(b), c), name: (Address(e), f) };
    Some(match call {
        Sysno::socket => program.create_socket(a as i32, b as i32, c as i32),
        Sysno::bind => program.bind(args),
        Sysno::listen => program.listen(Fd::of(a)),
        Sysno::accept => program.scheduled(|p| p.accept(Fd::of(a), Address(b), Address(c), 0)),
        Sysno::accept4 => program.scheduled(|p| p.accept(Fd::of(a), Address(b), Address(c), d as i32)),
        Sysno::connect => program.scheduled(|p| p.connect(args)),
        Sysno::shutdown => program.shut_socket(Fd::of(a), b as i32),
        Sysno::getsockname => program.socket_name(Fd::of(a), Address(b), Address(c), false),
        Sysno::getpeername => program.socket_name(Fd::of(a), Address(b), Address(c), true),
        Sysno::setsockopt => program.set_option(Fd::of(a), (b as i32, c as i32), Address(d), e as u32),
        Sysno::getsockopt => program.get_option(Fd::of(a), (b as i32, c as i32), Address(d), Address(e)),
        Sysno::ioctl => program.control(Fd::of(a), b, Address(c)),
        Sysno::recvfrom => program.read(Fd::of(a), addressed, d as i32),
        Sysno::sendto if e != 0 => program.scheduled(|p| p.send_to(args, addressed, d as i32)),
        Sysno::sendmsg => program.scheduled(|p| p.send_to(args, Buffers::Message(Address(b)), c as i32)),
        Sysno::sendmmsg => {
            program.scheduled(|p| p.transfer_one(Fd::of(a), Address(b), c as u32, d as i32, true))
        }
        Sysno::recvmmsg => {
            program.scheduled(|p| p.transfer_one(Fd::of(a), Address(b), c as u32, d as i32, false))
        }
        Sysno::sendfile => program.scheduled(|p| p.send_file(Fd::of(a), Fd::of(b), Address(c), d)),
        Sysno::close => program.close_on_machine(Fd::of(a)),
        _ => return None,
    })
}

/// The numbers are the indices of the arguments that are paths.
fn names(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, _, e, _] = args;
    Some(match call {
        Sysno::openat => program.open_on_machine(args, (Fd::of(a), 1), Some(2)),
        Sysno::mkdirat => program.create(args, (Fd::of(a), 1)),
        Sysno::mknodat => program.create_node(args, (Fd::of(a), 1)),
        Sysno::symlinkat => program.create(args, (Fd::of(b), 2)),
        Sysno::linkat => program.link(args, [(Fd::of(a), 1), (Fd::of(c), 3)], e as i32),
        Sysno::readlinkat => program.read_link_on_machine(args, (Fd::of(a), 1)),
        Sysno::chdir => program.change_folder(args),
        Sysno::unlinkat => program.delete(args, (Fd::of(a), 1)),
        Sysno::renameat => program.rename(args, [(Fd::of(a), 1), (Fd::of(c), 3)], 0),
        Sysno::renameat2 => program.rename(args, [(Fd::of(a), 1), (Fd::of(c), 3)], e as u32),
        _ => return None,
    })
}

fn attributes(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, d, ..] = args;
    let path_at = (Fd::of(a), Address(b));
    Some(match call {
        Sysno::fstat => {
            program.stat_on_machine((Fd::of(a), Address::NULL), libc::AT_EMPTY_PATH as u64, Address(b))
        }
        STAT_AT => program.stat_on_machine(path_at, d, Address(c)),
        Sysno::statfs => program.stat_file_system_on_machine(args),
        Sysno::faccessat => program.access(args, (Fd::of(a), 1), 0),
        Sysno::faccessat2 => program.access(args, (Fd::of(a), 1), d),
        Sysno::fchmod => program.change_mode(args, Fd::of(a), None),
        Sysno::fchmodat => program.change_mode(args, Fd::of(a), Some(1)),
        Sysno::utimensat => program.set_times(path_at, Address(c), TimeFormat::Timespec, d),
        Sysno::inotify_init1 => program.create_watcher(a as i32),
        Sysno::inotify_add_watch => program.add_watch(Fd::of(a), Address(b), c as u32),
        Sysno::inotify_rm_watch => program.remove_watch(Fd::of(a), b as i32),
        _ => return None,
    })
}

fn system(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, d, ..] = args;
    Some(match call {
        Sysno::getuid | Sysno::geteuid | Sysno::getgid | Sysno::getegid => {
            Ok(Outcome::Return(USER_ID.into()))
        }
        Sysno::getresuid | Sysno::getresgid => {
            let tracee = program.tracee();
            let written = [a, b, c]
                .map(Address)
                .into_iter()
                .try_for_each(|address| tracee.write_i32(address, USER_ID as i32));
            written.map(|()| Outcome::Return(0))
        }
        Sysno::fchown | Sysno::fchownat => Ok(Outcome::Return(0)),
        Sysno::setuid | Sysno::setgid | Sysno::setresuid | Sysno::setresgid => Ok(Outcome::Return(0)),
        Sysno::setreuid | Sysno::setregid | Sysno::setgroups | Sysno::getgroups => Ok(Outcome::Return(0)),
        Sysno::uname => program.system_name(args),
        Sysno::signalfd4 => program.signal_descriptor(Fd::of(a), Address(b), d as i32),
        Sysno::shmget => program.get_segment(a as i32, b, c as i32),
        Sysno::shmat => program.attach_segment(a as i32, Address(b)),
        Sysno::shmctl => program.control_segment(a as i32, b as i32, Address(c)),
        Sysno::shmdt | Sysno::ioprio_set | Sysno::ioprio_get => Ok(Outcome::Return(0)),
        Sysno::capset | Sysno::chroot | Sysno::unshare | Sysno::mount => Err(Errno::EPERM.into()),
        Sysno::settimeofday | Sysno::clock_settime | Sysno::adjtimex | Sysno::clock_adjtime => {
            Err(Errno::EPERM.into())
        }
        _ => return None,
    })
}
