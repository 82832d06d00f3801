//! Writes the core file of a stopped process; see elf(5) and <sys/procfs.h>. The kernel's own would go wherever the
//! machine's `core_pattern` says.

use std::io::{self, Write};

use nix::libc;

use crate::traced::arch::debug::{MACHINE, core_registers};
use crate::traced::memory::{self, Span};
use crate::traced::state::Id;
use crate::traced::tracee::Tracee;

const HEADER_BYTES: u16 = 64;
const SEGMENT_HEADER_BYTES: u16 = 56;
/// Offsets in `struct elf_prstatus`.
const STATUS_SIGNAL: usize = 12;
const STATUS_ID: usize = 32;
const STATUS_REGISTERS: usize = 112;

/// The first of `threads` has received `signal`.
pub(super) fn write(threads: &[(Id, Tracee)], signal: i32, out: &mut dyn Write) -> io::Result<()> {
    let (_, tracee) = threads[0];
    let notes = notes(threads, signal)?;
    // A debugger takes code and untouched data from their files.
    let mut spans = memory::spans(tracee, |mapping| !mapping.is_code || mapping.file.is_none())?;
    spans.retain(|span| span.is_used || !span.has_file);
    let count = u16::try_from(spans.len() + 2)
        .map_err(|_| io::Error::other("the process has too many mappings"))?
        - 1;

    out.write_all(&header(count))?;
    let mut offset = u64::from(HEADER_BYTES) + u64::from(SEGMENT_HEADER_BYTES) * u64::from(count);
    let mut segment = |kind: u32, address: u64, stored: u64, length: u64| {
        let kind_and_flags = u64::from(kind) | u64::from(libc::PF_R | libc::PF_W) << 32;
        let words = [kind_and_flags, offset, address, 0, stored, length, 1];
        offset += stored;
        out.write_all(words.map(u64::to_le_bytes).as_flattened())
    };
    segment(libc::PT_NOTE, 0, notes.len() as u64, 0)?;
    for span in &spans {
        segment(libc::PT_LOAD, span.start.0, if span.is_used { span.length } else { 0 }, span.length)?;
    }
    out.write_all(&notes)?;
    for Span { start, length, .. } in spans.into_iter().filter(|span| span.is_used) {
        // Only the process itself can read the kernel's page of clocks.
        out.write_all(&tracee.read(start, length as usize).unwrap_or_else(|_| vec![0; length as usize]))?;
    }
    out.flush()
}

fn header(segments: u16) -> Vec<u8> {
    let mut bytes = b"\x7fELF\x02\x01\x01".to_vec();
    bytes.resize(libc::EI_NIDENT, 0);
    bytes.extend([libc::ET_CORE, MACHINE].map(u16::to_le_bytes).as_flattened());
    bytes.extend(libc::EV_CURRENT.to_le_bytes());
    // The entry point, the offsets of the segments and of the sections, and the flags.
    bytes.extend([0, u64::from(HEADER_BYTES), 0].map(u64::to_le_bytes).as_flattened());
    bytes.extend([0; 4]);
    bytes
        .extend([HEADER_BYTES, SEGMENT_HEADER_BYTES, segments, 0, 0, 0].map(u16::to_le_bytes).as_flattened());
    assert_eq!(bytes.len(), usize::from(HEADER_BYTES));
    bytes
}

fn notes(threads: &[(Id, Tracee)], signal: i32) -> io::Result<Vec<u8>> {
    let mut notes = Vec::new();
    let mut add = |kind: i32, contents: &[u8]| {
        notes.extend([5, contents.len() as i32, kind].map(i32::to_le_bytes).as_flattened());
        notes.extend(b"CORE\0\0\0\0");
        notes.extend(contents);
    };
    for (id, tracee) in threads {
        let mut status = vec![0; STATUS_REGISTERS];
        status[STATUS_SIGNAL] = signal as u8;
        status[STATUS_ID..][..size_of::<Id>()].copy_from_slice(&id.to_le_bytes());
        // The last word says that the registers for floating point are absent.
        status.extend(core_registers(*tracee)?.into_iter().chain([0]).flat_map(u64::to_le_bytes));
        add(libc::NT_PRSTATUS, &status);
    }
    add(libc::NT_AUXV, &std::fs::read(threads[0].1.proc("auxv"))?);
    Ok(notes)
}
