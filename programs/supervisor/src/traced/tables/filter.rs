//! The seccomp filter. It stops every call except those that neither block nor reveal anything that differs between
//! runs, so that a call unknown to the supervisor cannot break determinism unnoticed.

use nix::libc::{self, BPF_ABS, BPF_JEQ, BPF_JGT, BPF_JMP, BPF_JSET, BPF_K, BPF_LD, BPF_RET, BPF_W};
use syscalls::Sysno;

use crate::traced::arch;

/// Offsets in `struct seccomp_data`.
const NUMBER: u32 = 0;
const ARCHITECTURE: u32 = 4;
const DESCRIPTOR: u32 = 16;
const COMMAND: u32 = 24;
const LENGTH: u32 = 32;
const PROTECTION: u32 = 32;
const MAP_FLAGS: u32 = 40;

const UNTRACED: &[Sysno] = &[
    // Memory.
    Sysno::brk,
    Sysno::munmap,
    Sysno::mremap,
    Sysno::mprotect,
    Sysno::madvise,
    Sysno::mlock,
    Sysno::mlock2,
    Sysno::munlock,
    Sysno::mlockall,
    Sysno::munlockall,
    Sysno::membarrier,
    Sysno::memfd_create,
    Sysno::pkey_alloc,
    Sysno::pkey_free,
    Sysno::pkey_mprotect,
    Sysno::get_mempolicy,
    Sysno::set_mempolicy,
    Sysno::mbind,
    // Threads and signals.
    Sysno::set_robust_list,
    Sysno::rt_sigaction,
    Sysno::rt_sigprocmask,
    Sysno::rt_sigreturn,
    Sysno::rt_sigpending,
    Sysno::sigaltstack,
    // Descriptors.
    Sysno::dup,
    Sysno::pipe2,
    Sysno::socketpair,
    Sysno::eventfd2,
    Sysno::epoll_create1,
    Sysno::epoll_ctl,
    // Open files.
    Sysno::lseek,
    Sysno::fadvise64,
    Sysno::readahead,
    Sysno::fchdir,
    Sysno::umask,
    // Constants of the user and the machine.
    Sysno::getrlimit,
    Sysno::setrlimit,
    Sysno::sched_get_priority_max,
    Sysno::sched_get_priority_min,
];

/// These reach a machine's network, disk or user. Only programs without a machine make them untraced.
const OF_MACHINE: &[Sysno] = &[
    Sysno::mmap,
    Sysno::msync,
    Sysno::shutdown,
    Sysno::getsockname,
    Sysno::getpeername,
    Sysno::setsockopt,
    Sysno::ioctl,
    Sysno::pwrite64,
    Sysno::pwritev,
    Sysno::ftruncate,
    Sysno::fallocate,
    Sysno::fsync,
    Sysno::fdatasync,
    Sysno::sync_file_range,
    Sysno::fchmod,
    Sysno::fchown,
    Sysno::getuid,
    Sysno::geteuid,
    Sysno::getgid,
    Sysno::getegid,
    Sysno::getresuid,
    Sysno::getresgid,
    Sysno::getgroups,
    Sysno::uname,
];

/// Returns the filter's instructions, each a `struct sock_filter`.
pub(in crate::traced) fn filter(is_on_machine: bool, stops_log: bool) -> Vec<u64> {
    let free_bytes = if stops_log { 0 } else { libc::PIPE_BUF as u32 };
    let mut filter = vec![
        load(ARCHITECTURE),
        skip_if(arch::calls::AUDIT_ARCH, [1, 0]),
        decide(libc::SECCOMP_RET_KILL_PROCESS),
        load(NUMBER),
        // A short write to the log passes. The kernel writes it whole or not at all.
        skip_if(Sysno::write.id().cast_unsigned(), [0, 6]),
        load(DESCRIPTOR),
        skip_if(libc::STDERR_FILENO.cast_unsigned(), [0, 3]),
        load(LENGTH),
        instruction(BPF_JMP | BPF_JGT | BPF_K, [1, 0], free_bytes),
        decide(libc::SECCOMP_RET_ALLOW),
        decide(libc::SECCOMP_RET_TRACE),
        skip_if(Sysno::ioctl.id().cast_unsigned(), [0, 4]),
        load(COMMAND),
        skip_if(libc::FIONBIO as u32, [0, 1]),
        decide(libc::SECCOMP_RET_TRACE),
        load(NUMBER),
    ];
    let untraced = [UNTRACED, arch::calls::UNTRACED, if is_on_machine { &[] } else { OF_MACHINE }].concat();
    // Each jump leads to one of the last two instructions. Of the mappings, only shared ones stop.
    let mappings = [
        skip_if(Sysno::mmap.id().cast_unsigned(), [0, 2]),
        load(MAP_FLAGS),
        skip_unless_set(libc::MAP_SHARED, 1),
    ];
    for (index, call) in untraced.iter().enumerate() {
        filter.push(skip_if(call.id().cast_unsigned(), [untraced.len() - index + mappings.len(), 0]));
    }
    filter.extend(mappings);
    filter.extend([decide(libc::SECCOMP_RET_TRACE), decide(libc::SECCOMP_RET_ALLOW)]);
    filter
}

/// Returns a filter that stops every `write`, whatever an earlier one allows; see seccomp(2).
pub(in crate::traced) fn write_filter() -> [u64; 4] {
    let is_write = skip_if(Sysno::write.id().cast_unsigned(), [0, 1]);
    [load(NUMBER), is_write, decide(libc::SECCOMP_RET_TRACE), decide(libc::SECCOMP_RET_ALLOW)]
}

/// Returns a filter that stops every `mprotect` that allows writes.
pub(in crate::traced) fn protection_filter() -> [u64; 7] {
    [
        load(NUMBER),
        skip_if(Sysno::mprotect.id().cast_unsigned(), [1, 0]),
        skip_if(Sysno::pkey_mprotect.id().cast_unsigned(), [0, 3]),
        load(PROTECTION),
        skip_unless_set(libc::PROT_WRITE, 1),
        decide(libc::SECCOMP_RET_TRACE),
        decide(libc::SECCOMP_RET_ALLOW),
    ]
}

fn instruction(code: u32, [if_true, if_false]: [usize; 2], value: u32) -> u64 {
    assert!(if_true.max(if_false) <= usize::from(u8::MAX), "a jump has eight bits");
    u64::from(code) | (if_true as u64) << 16 | (if_false as u64) << 24 | u64::from(value) << 32
}

fn load(offset: u32) -> u64 {
    instruction(BPF_LD | BPF_W | BPF_ABS, [0, 0], offset)
}

fn skip_if(value: u32, skips: [usize; 2]) -> u64 {
    instruction(BPF_JMP | BPF_JEQ | BPF_K, skips, value)
}

fn skip_unless_set(bit: i32, skip: usize) -> u64 {
    instruction(BPF_JMP | BPF_JSET | BPF_K, [0, skip], bit.cast_unsigned())
}

fn decide(action: u32) -> u64 {
    instruction(BPF_RET | BPF_K, [0, 0], action)
}
