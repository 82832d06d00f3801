//! Everything specific to x86-64: registers, machine code, `cpuid`, and the system calls that only it has.

pub(super) mod calls;
pub(super) mod code;
mod cpuid;
pub(super) mod debug;
mod log_poll;
mod registers;

pub(super) use cpuid::hide_randomness;
pub(super) use registers::{Position, Registers, can_step, emulate_instruction, vector_registers};

impl super::Program {
    pub(super) fn file_of_architecture(&self, _: &str) -> Option<String> {
        None
    }
}
