//! The peculiarities of ARM64's system calls. It has only the modern form of each.

use syscalls::Sysno;

use crate::traced::calls::Outcome;
use crate::traced::tables::Table;

pub(in crate::traced) const AUDIT_ARCH: u32 = 0xc000_00b7;
pub(in crate::traced) const STAT_AT: Sysno = Sysno::fstatat;
pub(in crate::traced) const MAKE_FOLDER: &[Sysno] = &[Sysno::mkdirat];
/// The index of the argument `child_tid`; see clone(2).
pub(in crate::traced) const CLONE_CHILD_ID: usize = 4;
pub(in crate::traced) const UNTRACED: &[Sysno] = &[];
/// The call behind poll(3).
pub(in crate::traced) const POLL: Sysno = Sysno::ppoll;
pub(in crate::traced) const TABLE: Table = |_, call, args| {
    (call == Sysno::prctl && VECTOR_LENGTHS.contains(&(args[0] as i32))).then_some(Ok(Outcome::Pass))
};
pub(in crate::traced) const MACHINE_TABLE: Table = |_, _, _| None;

/// The options of `prctl` that set and get the lengths of SVE's and SME's vectors. Java needs them.
const VECTOR_LENGTHS: [i32; 4] = [50, 51, 63, 64];
