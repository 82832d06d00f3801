//! Hides the features of the CPU that differ between runs.
//!
//! The registers `rndr` and `rndrrs` cannot be trapped, but libraries ask the auxiliary vector before they read them.

use nix::libc;
use syscalls::Sysno;

use super::registers::Registers;
use crate::traced::arguments::Address;
use crate::traced::events::Events;
use crate::traced::launch::TRAP_COUNTER;
use crate::traced::tracee::{CallError, Result, Tracee};
use crate::traced::vdso::SPARE_CALL;

/// `HWCAP_CPUID` offers the identity of the current core and its features, and `HWCAP2_RNG` the random numbers.
const HIDDEN: [(u64, u64); 2] = [(libc::AT_HWCAP, 1 << 11), (libc::AT_HWCAP2, 1 << 16)];
/// `PR_PAC_SET_ENABLED_KEYS` without any of the four keys, which are random and would show in return addresses.
const NO_POINTER_KEYS: [u64; 3] = [60, 0xf, 0];

/// Prepares a process that has stopped at the return of `execve`. The caller restores its registers.
pub(in crate::traced) fn hide_randomness(tracee: Tracee, events: &mut Events) -> Result<()> {
    // The vector is on the stack, below the random bytes.
    let (stack, vector) = (Registers::of(tracee)?.stack(), tracee.auxiliary_vector()?);
    let length = vector.get(&libc::AT_RANDOM).ok_or(CallError::Gone)? - stack;
    let mut words = tracee.read_words(Address(stack), length as usize / 8)?;
    // It follows the number of arguments, and the lists of arguments and variables.
    let start = 1 + words[1..].split_inclusive(|word| *word == 0).take(2).flatten().count();
    for [key, value] in
        words[start..].as_chunks_mut().0.iter_mut().take_while(|[key, _]| *key != libc::AT_NULL)
    {
        HIDDEN.iter().filter(|(name, _)| name == key).for_each(|(_, bit)| *value &= !bit);
    }
    tracee.write_words(Address(stack), &words)?;
    // On ARM64, `execve` lifts the trap. Both calls fail where the kernel or the CPU lacks the feature.
    events.inject(tracee, SPARE_CALL, Sysno::prctl, &TRAP_COUNTER)?;
    events.inject(tracee, SPARE_CALL, Sysno::prctl, &NO_POINTER_KEYS).map(drop)
}
