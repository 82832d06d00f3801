//! The peculiarities of ARM64's system calls. It has only the modern form of each.

use syscalls::Sysno;

use crate::traced::tables::Table;

pub(in crate::traced) const AUDIT_ARCH: u32 = 0xc000_00b7;
pub(in crate::traced) const STAT_AT: Sysno = Sysno::fstatat;
pub(in crate::traced) const MAKE_FOLDER: &[Sysno] = &[Sysno::mkdirat];
/// The index of the argument `child_tid`; see clone(2).
pub(in crate::traced) const CLONE_CHILD_ID: usize = 4;
pub(in crate::traced) const UNTRACED: &[Sysno] = &[];
pub(in crate::traced) const TABLE: Table = |_, _, _| None;
pub(in crate::traced) const MACHINE_TABLE: Table = TABLE;
