//! Answers a `poll` for room in the log without a stop. GHC's runtime makes one before each byte that it logs.
//!
//! The filter cannot see a descriptor behind a pointer, so the C library's call becomes a jump to code that can.

use super::code::jump;
use super::registers::Registers;
use crate::traced::Program;
use crate::traced::arguments::Address;
use crate::traced::tracee::Result;
use crate::traced::vdso::PAGE;

const SPARE_CODE: u64 = PAGE + 0x800;

/// `mov eax, SYS_poll; syscall`
const CALL: &[u8] = b"\xb8\x07\x00\x00\x00\x0f\x05";
const CODE: &[&[u8]] = &[
    b"\x48\x83\xfe\x01",         // cmp rsi, 1
    b"\x75\x16",                 // jne CALL
    b"\x83\x3f\x02",             // cmp dword [rdi], 2
    b"\x75\x11",                 // jne CALL
    b"\x66\x83\x7f\x04\x04",     // cmp word [rdi + 4], POLLOUT
    b"\x75\x0a",                 // jne CALL
    b"\x66\xc7\x47\x06\x04\x00", // mov word [rdi + 6], POLLOUT
    b"\x89\xf0",                 // mov eax, esi
    b"\xeb\x07",                 // jmp BACK
    CALL,
];
/// Jumps to the address that follows it.
const BACK: &[u8] = b"\xff\x25\x00\x00\x00\x00";

impl Program {
    /// Diverts the place of the current call, if it has the usual code and is the first of its process.
    pub(in crate::traced) fn divert_log_polls(&mut self) -> Result<()> {
        let (tracee, process) = (self.tracee(), self.process_id());
        let end = self.thread().call.registers.next_instruction();
        let start = end - CALL.len() as u64;
        let old = tracee.read(Address(start), 8)?;
        if !old.starts_with(CALL) || tracee.read_u32(Address(SPARE_CODE))? != 0 {
            return Ok(());
        }
        let code = CODE.concat();
        tracee.write(Address(SPARE_CODE), &[&code, BACK, &end.to_le_bytes()].concat())?;
        // The kernel restarts an interrupted call at its instruction, so the threads within this one move too.
        for thread in self.threads.values_mut().filter(|thread| thread.process == process) {
            if let Some(now) = Registers::of(thread.tracee).ok().filter(|now| now.next_instruction() == end) {
                let moved = SPARE_CODE + code.len() as u64;
                thread.call.registers = thread.call.registers.at(moved);
                now.at(moved).store(thread.tracee)?;
            }
        }
        tracee.write_code(start, &jump(SPARE_CODE as u32))
    }
}
