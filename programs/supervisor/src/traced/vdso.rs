//! Redirects the vDSO, through which programs read clocks without a system call, to a page that holds virtual time.
//!
//! The page begins with three words: the number of reads left, and the monotonic and the wall time after the last of
//! them. Each read takes 1 ns. When none is left, the code makes the system call, which is a scheduling point.

use std::sync::OnceLock;

use nix::libc;
use object::read::elf::{FileHeader, Sym};
use object::{LittleEndian, elf};
use syscalls::Sysno;

use super::arch::code::{SYSCALL, functions, jump};
use super::arch::{self, Registers};
use super::arguments::Address;
use super::clock::TICK_NS;
use super::events::Events;
use super::tracee::{CallError, PAGE_BYTES, Result, Tracee};

/// Below 4 GB, so that a jump to it is short. The clocks need only its first half.
pub(super) const PAGE: u64 = 0x7000_0000;
const CODE_START: u64 = PAGE + 0x100;
/// The address of a system call instruction.
pub(super) const SPARE_CALL: u64 = PAGE + 0x80;
/// Two pages for the arguments of rewritten calls.
pub(super) const SCRATCH: [Address; 2] = [Address(PAGE + PAGE_BYTES), Address(PAGE + 2 * PAGE_BYTES)];

/// Maps the page into a process that has stopped at the return of `execve`, and patches its vDSO.
pub(super) fn install_clock(tracee: Tracee, events: &mut Events, vdso: Option<u64>) -> Result<()> {
    let registers = Registers::of(tracee)?;
    let entry = registers.next_instruction();
    let original = tracee.read_code(entry)?;
    tracee.write_code(entry, &SYSCALL)?;
    let protection = (libc::PROT_READ | libc::PROT_WRITE | libc::PROT_EXEC) as u64;
    let flags = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED_NOREPLACE) as u64;
    let mapped =
        events.inject(tracee, entry, Sysno::mmap, &[PAGE, 3 * PAGE_BYTES, protection, flags, u64::MAX])?;
    if mapped.cast_unsigned() != PAGE {
        return Err(CallError::Unsupported("mmap of the clock page".into()));
    }
    tracee.write_code(entry, &original)?;
    tracee.write_code(SPARE_CALL, &SYSCALL)?;
    arch::hide_randomness(tracee, events)?;
    registers.store(tracee)?;

    let Some(vdso) = vdso else { return Ok(()) };
    static OFFSETS: OnceLock<Vec<Option<u64>>> = OnceLock::new();
    let offsets = match OFFSETS.get() {
        Some(offsets) => offsets,
        None => {
            let found = offsets(tracee, vdso).ok_or(CallError::Unsupported("reading the vDSO".into()))?;
            OFFSETS.get_or_init(|| found)
        }
    };
    let mut code = Vec::new();
    for ((_, instructions), offset) in functions().iter().zip(offsets) {
        if let Some(offset) = offset {
            tracee.write_code(vdso + offset, &jump(CODE_START as u32 + code.len() as u32))?;
        }
        code.extend(instructions);
    }
    assert!(CODE_START + code.len() as u64 <= PAGE + PAGE_BYTES / 2, "the clocks fit their half of the page");
    tracee.write_code(CODE_START, &code)
}

pub(super) fn publish_time(tracee: Tracee, (monotonic, wall): (u64, u64), reads: u64) {
    assert!(reads < TICK_NS, "the free readings end before the next tick");
    // This fails only in a dying process, or in one that unmapped the page and will crash on its next read.
    let _ = tracee.write_words(Address(PAGE), &[reads, monotonic + reads + 1, wall.wrapping_add(reads + 1)]);
}

/// Returns the offset of each of `functions` in the vDSO, which is the same in all processes.
fn offsets(tracee: Tracee, vdso: u64) -> Option<Vec<Option<u64>>> {
    let pages =
        (0..8).map_while(|page| tracee.read(Address(vdso) + page * PAGE_BYTES, PAGE_BYTES as usize).ok());
    let image: Vec<u8> = pages.flatten().collect();
    let sections =
        elf::FileHeader64::<LittleEndian>::parse(&*image).ok()?.sections(LittleEndian, &*image).ok()?;
    let symbols = sections.symbols(LittleEndian, &*image, elf::SHT_DYNSYM).ok()?;
    let offset = |name: &str| {
        let symbol =
            symbols.iter().find(|symbol| symbols.symbol_name(LittleEndian, symbol) == Ok(name.as_bytes()));
        symbol.map(|symbol| symbol.st_value(LittleEndian))
    };
    let offsets: Vec<Option<u64>> = functions().iter().map(|(name, _)| offset(name)).collect();
    offsets[0].is_some().then_some(offsets)
}
