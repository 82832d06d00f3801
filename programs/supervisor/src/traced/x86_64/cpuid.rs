//! Hides `rdrand`, `rdseed` and the number of the current core from `cpuid`, on CPUs that can trap it. The random
//! instructions themselves cannot be trapped, but libraries ask before they use them.
//!
//! In a virtual machine the trap can double the cost of a stop. Go and Python ask only when they start, so their threads
//! then go without it, unless they load foreign code: C++ asks for each `random_device`.

use std::arch::x86_64::{__cpuid_count, CpuidResult};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use syscalls::Sysno;

use crate::traced::Program;
use crate::traced::events::Events;
use crate::traced::tracee::{Result, Tracee};
use crate::traced::vdso::SPARE_CALL;

/// The arguments of the `arch_prctl` that makes `cpuid` raise SIGSEGV until the next `execve`.
const TRAP_CPUID: [u64; 2] = [0x1012, 0];

const RDRAND: u32 = 1 << 30;
const RDSEED: u32 = 1 << 18;

/// Parts of the names of libraries that may ask at any time.
const FOREIGN: [&str; 4] = ["c++.so", "libgcrypt", "site-packages/", "dist-packages/"];

/// Prepares a process that has stopped at the return of `execve`. The caller restores its registers.
pub(in crate::traced) fn hide_randomness(tracee: Tracee, events: &mut Events) -> Result<()> {
    // This fails on CPUs that lack the feature.
    events.inject(tracee, SPARE_CALL, Sysno::arch_prctl, &TRAP_CPUID).map(drop)
}

impl Program {
    /// Sets or lifts the current thread's trap, before its call returns.
    pub(in crate::traced) fn adjust_cpuid_trap(&mut self) -> Result<()> {
        if self.has_served && self.member().is_past_cpuid.is_none() {
            let (process, maps) = (self.process_id(), std::fs::read_to_string(self.tracee().proc("maps"))?);
            let is_go = self.threads.values().any(|thread| thread.process == process && thread.is_monitor);
            let is_plain =
                (is_go || maps.contains("/bin/python3")) && !FOREIGN.iter().any(|part| maps.contains(part));
            self.member().is_past_cpuid = Some(is_plain);
        }
        let is_past = self.member().is_past_cpuid == Some(true);
        let args = [TRAP_CPUID[0], is_past.into(), 0, 0, 0, 0];
        if self.thread().has_real_cpuid != is_past && !self.member().is_signalled {
            self.thread().has_real_cpuid = is_past;
            if self.thread().call.is_executed {
                self.call_aside(Sysno::arch_prctl, &args)?;
            } else {
                self.execute_as(Sysno::arch_prctl.id() as u64, args)?;
            }
        }
        Ok(())
    }

    /// Precedes the opening of a file.
    pub(in crate::traced) fn note_library(&mut self, path: &Path) {
        let name = path.to_string_lossy();
        if name.contains(".so") && FOREIGN.iter().any(|part| name.contains(part)) {
            self.member().is_past_cpuid = Some(false);
        }
    }
}

pub(super) fn cpuid(leaf: u32, subleaf: u32) -> CpuidResult {
    // In a virtual machine the instruction is slow, and the C library repeats it at every start.
    static RESULTS: Mutex<BTreeMap<(u32, u32), CpuidResult>> = Mutex::new(BTreeMap::new());
    let mut results = RESULTS.lock().unwrap_or_else(PoisonError::into_inner);
    let mut result = *results.entry((leaf, subleaf)).or_insert_with(|| __cpuid_count(leaf, subleaf));
    match (leaf, subleaf) {
        (1, _) => (result.ebx, result.ecx) = (result.ebx & 0x00ff_ffff, result.ecx & !RDRAND),
        (7, 0) => result.ebx &= !RDSEED,
        (0xb | 0x1f | 0x8000_0026, _) => result.edx = 0,
        (0x8000_001e, _) => (result.eax, result.ebx) = (0, result.ebx & !0xff),
        _ => {}
    }
    result
}
