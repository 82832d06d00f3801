//! Requests of ptrace(2) that ARM64 needs.
#![expect(unsafe_code, reason = "nix and rustix lack these requests")]

use nix::errno::Errno;
use nix::libc;

use crate::traced::Program;
use crate::traced::tracee::{Result, Tracee, gone};

const NT_ARM_SYSTEM_CALL: usize = 0x404;
const PTRACE_GETSIGMASK: u32 = 0x420a;
const PTRACE_SETSIGMASK: u32 = 0x420b;

/// Reads the number of a thread's call, or sets it.
pub(super) fn call_number(tracee: Tracee, new: Option<i32>) -> Result<i32> {
    let (request, mut number) = new.map_or((libc::PTRACE_GETREGSET, 0), |new| (libc::PTRACE_SETREGSET, new));
    let mut buffer = libc::iovec { iov_base: (&raw mut number).cast(), iov_len: size_of_val(&number) };
    // SAFETY: Both requests access only `buffer` and `number`, which outlive the call.
    let result = unsafe { libc::ptrace(request, tracee.id(), NT_ARM_SYSTEM_CALL, &raw mut buffer) };
    Errno::result(result).map(|_| number).map_err(gone)
}

impl Program {
    /// Sets the blocked signals of the current thread, and returns the old ones. The thread cannot do that itself in the
    /// middle of its work, because a system call discards the registers of SVE.
    pub(in crate::traced) fn swap_signal_mask(&mut self, new: u64) -> Result<u64> {
        let transfer = |request: u32, mut mask: u64| {
            // SAFETY: Both requests access only `mask`, which outlives the call.
            let result =
                unsafe { libc::ptrace(request, self.tracee().id(), size_of_val(&mask), &raw mut mask) };
            Errno::result(result).map(|_| mask).map_err(gone)
        };
        let old = transfer(PTRACE_GETSIGMASK, 0)?;
        transfer(PTRACE_SETSIGMASK, new).map(|_| old)
    }
}
