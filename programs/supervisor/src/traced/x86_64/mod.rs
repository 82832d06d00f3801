//! Everything specific to x86-64: registers, machine code, the layout of `stat`, and the table of system calls.

mod cpuid;
mod filter;
mod machine_table;
mod registers;
pub(super) mod stat;
mod table;
mod vdso;

pub(super) use filter::filter;
pub(super) use registers::{Registers, TRAP_COUNTER, Trapped, emulate_instruction};
pub(super) use table::handle;
pub(super) use vdso::{SCRATCH, install_clock, publish_time};
