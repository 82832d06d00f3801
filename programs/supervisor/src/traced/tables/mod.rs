//! Maps each system call that the filter stops to its handler. A call that is missing here is refused.

mod contents;
mod filter;
mod machine;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno;

use crate::traced::Program;
use crate::traced::arch::calls::{CLONE_CHILD_ID, STAT_AT, TABLE};
use crate::traced::arguments::{Address, Fd};
use crate::traced::calls::{Buffers, Outcome, Timeout};
use crate::traced::tracee::{Result, TIMESPEC, TIMEVAL};
pub(super) use filter::{filter, protection_filter, write_filter};

pub(super) type Table = fn(&mut Program, Sysno, [u64; 6]) -> Option<Result<Outcome>>;

pub(in crate::traced) fn handle(program: &mut Program, number: u64, args: [u64; 6]) -> Result<Outcome> {
    let Some(call) = Sysno::new(number as usize) else {
        return program.refuse(&format!("system call {number}"), Errno::ENOSYS);
    };
    let tables: [Table; 8] = [waits, descriptors, TABLE, paths, processes, signals, system, refusals];
    let first = if program.seat.is_some() { &machine::TABLES[..] } else { &[] };
    let outcome = first.iter().chain(&tables).find_map(|table| table(program, call, args));
    outcome.unwrap_or_else(|| program.refuse(call.name(), Errno::ENOSYS))
}

fn waits(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, d, e, f] = args;
    Some(match call {
        Sysno::futex if program.has_interpreter_lock() => program.futex_of_interpreter(args),
        Sysno::futex => program.scheduled(|p| p.futex(args)),
        Sysno::nanosleep => program.scheduled(|p| p.sleep(libc::CLOCK_MONOTONIC, 0, Address(a), Address(b))),
        Sysno::clock_nanosleep => program.scheduled(|p| p.sleep(a as i32, b as i32, Address(c), Address(d))),
        Sysno::sched_yield => program.scheduled(Program::yield_now),
        Sysno::clock_gettime => program.scheduled(|p| p.read_clock(a as i32, Address(b), TIMESPEC)),
        Sysno::gettimeofday => program.scheduled(|p| p.read_clock(libc::CLOCK_REALTIME, Address(a), TIMEVAL)),
        Sysno::epoll_pwait => {
            program.scheduled(|p| p.epoll_wait(Fd::of(a), Timeout::Milliseconds(d), Address(e)))
        }
        Sysno::epoll_pwait2 => {
            program.scheduled(|p| p.epoll_wait(Fd::of(a), Timeout::At(Address(d), TIMESPEC), Address(e)))
        }
        Sysno::ppoll => {
            program.scheduled(|p| p.poll(Address(a), b, Timeout::At(Address(c), TIMESPEC), Address(d)))
        }
        Sysno::pselect6 => program.scheduled(|p| {
            p.select(a, [b, c, d].map(Address), Timeout::At(Address(e), TIMESPEC), Address(f))
        }),
        _ => return None,
    })
}

fn descriptors(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, d, e, _] = args;
    Some(match call {
        Sysno::read => program.read(Fd::of(a), Buffers::One(Address(b), c), 0),
        Sysno::readv => program.read(Fd::of(a), Buffers::Vector(Address(b), c), 0),
        Sysno::recvfrom => program.read(Fd::of(a), Buffers::One(Address(b), c), d as i32),
        Sysno::recvmsg => program.read(Fd::of(a), Buffers::Message(Address(b)), c as i32),
        Sysno::pread64 => program.read_at(Fd::of(a), Buffers::One(Address(b), c), d),
        Sysno::preadv => program.read_at(Fd::of(a), Buffers::Vector(Address(b), c), d),
        Sysno::write => program.scheduled(|p| p.write(Fd::of(a), Buffers::One(Address(b), c), 0)),
        Sysno::writev => program.scheduled(|p| p.write(Fd::of(a), Buffers::Vector(Address(b), c), 0)),
        Sysno::sendto if e != 0 => program.refuse("sendto(address)", Errno::ENOENT),
        Sysno::sendto => program.scheduled(|p| p.write(Fd::of(a), Buffers::One(Address(b), c), d as i32)),
        Sysno::sendmsg => program.scheduled(|p| p.send_message(Fd::of(a), Address(b), c as i32)),
        Sysno::socket => program.socket(a as i32, b as i32),
        Sysno::connect => program.connect_nowhere(Address(b)),
        Sysno::getsockopt => program.socket_option(args),
        Sysno::close => program.close(Fd::of(a)..=Fd::of(a)),
        Sysno::dup3 => program.close(Fd::of(b)..=Fd::of(b)),
        Sysno::close_range => program.close(Fd::of(a)..=Fd(i32::try_from(b as u32).unwrap_or(i32::MAX))),
        Sysno::fcntl => program.fcntl(Fd::of(a), b as i32, Address(c)),
        // The filter stops only `FIONBIO`.
        Sysno::ioctl => program.set_blocking(Fd::of(a)),
        Sysno::sendfile => program.copy(call, [a, b].map(Fd::of)),
        Sysno::copy_file_range => program.copy(call, [a, c].map(Fd::of)),
        Sysno::flock => program.scheduled(|p| p.flock(Fd::of(a), b as i32)),
        Sysno::getdents64 => program.list_folder(Fd::of(a), Address(b), c),
        Sysno::fstat => program.stat(args, None, Address(b), 0),
        Sysno::fstatfs => program.stat_file_system(args, &[]),
        _ => return None,
    })
}

/// The numbers in brackets are the indices of the arguments that are paths.
fn paths(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, ..] = args;
    Some(match call {
        Sysno::openat => program.open(args, Fd::of(a), 1, c as i32),
        Sysno::mkdirat | Sysno::mknodat => program.open(args, Fd::of(a), 1, libc::O_CREAT),
        STAT_AT => program.stat(args, Some(1), Address(c), args[3] as i32),
        Sysno::statfs => program.stat_file_system(args, &[0]),
        Sysno::readlinkat => program.read_link(args, 1),
        Sysno::getcwd => program.working_folder(Address(a), b),
        Sysno::chdir | Sysno::truncate => program.with_paths(args, &[0]),
        Sysno::faccessat | Sysno::faccessat2 | Sysno::fchmodat | Sysno::fchownat => {
            program.with_paths(args, &[1])
        }
        Sysno::unlinkat | Sysno::utimensat => program.with_paths(args, &[1]),
        Sysno::linkat | Sysno::renameat | Sysno::renameat2 => program.with_paths(args, &[1, 3]),
        Sysno::symlinkat => program.with_paths(args, &[0, 2]),
        _ => return None,
    })
}

fn processes(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, d, ..] = args;
    Some(match call {
        Sysno::clone => {
            if a as i32 & libc::CLONE_THREAD != 0 && program.has_interpreter_lock() {
                program.keep_running();
            }
            program.scheduled(|p| p.clone_thread(a as i32, Address(c), Address(args[CLONE_CHILD_ID])))
        }
        Sysno::execve => program.scheduled(|p| p.execute_program(args, 0)),
        Sysno::execveat => program.scheduled(|p| p.execute_program(args, 1)),
        Sysno::exit => program.scheduled(Program::exit_thread),
        Sysno::exit_group => program.scheduled(Program::exit_process),
        Sysno::wait4 => program.scheduled(|p| p.wait4(a as i32, Address(b), c, Address(d))),
        Sysno::waitid => program.scheduled(|p| p.waitid(a as u32, b as i32, Address(c), d, Address(args[4]))),
        Sysno::set_tid_address => program.set_exit_futex(Address(a)),
        Sysno::gettid => Ok(Outcome::Return(program.current.into())),
        Sysno::getpid => Ok(Outcome::Return(program.process_id().into())),
        Sysno::getppid => Ok(Outcome::Return(program.member().parent.into())),
        Sysno::getpgid | Sysno::getsid => program.group_of(a as i32),
        Sysno::setpgid => program.set_group(a as i32, b as i32).map(|_| Outcome::Return(0)),
        Sysno::setsid => program.set_group(0, 0).map(|group| Outcome::Return(group.into())),
        Sysno::prlimit64 => program.with_real_id(args),
        _ => return None,
    })
}

fn signals(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, d, ..] = args;
    Some(match call {
        Sysno::kill => program.scheduled(|p| p.kill(a as i32, b as i32)),
        Sysno::tkill => program.kill_thread(a as i32, b as i32),
        Sysno::tgkill => program.kill_thread(b as i32, c as i32),
        Sysno::rt_sigsuspend => program.scheduled(|p| p.suspend(Address(a))),
        Sysno::rt_sigtimedwait => program.scheduled(|p| p.accept_signal(args)),
        Sysno::setitimer => program.interval_timer(a as i32, Some(Address(b)), Address(c)),
        Sysno::getitimer => program.interval_timer(a as i32, None, Address(b)),
        Sysno::timer_create => program.create_timer(a as i32, Address(b), Address(c)),
        Sysno::timer_settime => program.posix_timer(a as i32, Some((b as i32, Address(c))), Address(d)),
        Sysno::timer_gettime => program.posix_timer(a as i32, None, Address(b)),
        Sysno::timer_getoverrun => Ok(Outcome::Return(0)),
        Sysno::timer_delete => program.delete_timer(a as i32),
        Sysno::timerfd_create => program.create_timer_descriptor(a as i32, b),
        Sysno::timerfd_settime => {
            program.descriptor_timer(Fd::of(a), Some((b as i32, Address(c))), Address(d))
        }
        Sysno::timerfd_gettime => program.descriptor_timer(Fd::of(a), None, Address(b)),
        _ => return None,
    })
}

fn system(program: &mut Program, call: Sysno, args: [u64; 6]) -> Option<Result<Outcome>> {
    let [a, b, c, ..] = args;
    Some(match call {
        Sysno::getrandom => program.fill_randomly(Buffers::One(Address(a), b)),
        Sysno::sched_getaffinity => program.affinity(b, Address(c)),
        Sysno::getcpu => program.zero(Address(a), 4).and_then(|_| program.zero(Address(b), 4)),
        Sysno::getrusage => program.resource_usage(Address(b)),
        Sysno::times => program.times(Address(a)),
        Sysno::sysinfo => program.system_information(Address(a)),
        Sysno::clock_getres => {
            program.tracee().write_time(Address(b), 1, TIMESPEC).map(|()| Outcome::Return(0))
        }
        Sysno::prctl => program.prctl(a as i32),
        Sysno::sched_getparam => program.zero(Address(b), 4),
        // The kernel's encoding of a nice value of 0.
        Sysno::getpriority => Ok(Outcome::Return(20)),
        Sysno::sched_getscheduler | Sysno::sched_setscheduler | Sysno::sched_setparam => {
            Ok(Outcome::Return(0))
        }
        Sysno::sched_setaffinity | Sysno::setpriority | Sysno::sync | Sysno::syncfs => Ok(Outcome::Return(0)),
        Sysno::capget => program.zero(Address(b), 24),
        Sysno::setuid | Sysno::setgid | Sysno::setresuid | Sysno::setresgid => Ok(Outcome::Pass),
        Sysno::setreuid | Sysno::setregid | Sysno::setgroups => Ok(Outcome::Pass),
        _ => return None,
    })
}

/// Calls that fail as on an old kernel, or on a file system that lacks them.
fn refusals(program: &mut Program, call: Sysno, _: [u64; 6]) -> Option<Result<Outcome>> {
    let errno = match call {
        // The C library and other runtimes try these all the time, and fall back by themselves.
        Sysno::clone3 | Sysno::rseq | Sysno::statx | Sysno::fchmodat2 => {
            return Some(Err(Errno::ENOSYS.into()));
        }
        Sysno::bind => Errno::EACCES,
        Sysno::splice | Sysno::listen | Sysno::accept | Sysno::accept4 => Errno::EINVAL,
        // No file has extended attributes.
        Sysno::getxattr | Sysno::lgetxattr | Sysno::fgetxattr => return Some(Err(Errno::ENODATA.into())),
        Sysno::setxattr | Sysno::lsetxattr | Sysno::fsetxattr => Errno::EOPNOTSUPP,
        Sysno::listxattr | Sysno::llistxattr | Sysno::flistxattr => return Some(Ok(Outcome::Return(0))),
        _ => return None,
    };
    Some(program.refuse(call.name(), errno))
}
