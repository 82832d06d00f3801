//! Writes the core file of a stopped process; see elf(5) and <sys/procfs.h>. The kernel's own would go wherever the
//! machine's `core_pattern` says.

use std::io::{self, Write};

use object::elf::{self, FileHeader64, NoteHeader64, ProgramHeader64};
use object::{LittleEndian, U16, U32, U64, bytes_of};

use crate::traced::arch::debug::{MACHINE, core_registers};
use crate::traced::memory::{self, Span};
use crate::traced::state::Id;
use crate::traced::tracee::Tracee;

const HEADER_BYTES: u16 = size_of::<FileHeader64<LittleEndian>>() as u16;
const SEGMENT_HEADER_BYTES: u16 = size_of::<ProgramHeader64<LittleEndian>>() as u16;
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

    out.write_all(bytes_of(&header(count)))?;
    let mut offset = u64::from(HEADER_BYTES) + u64::from(SEGMENT_HEADER_BYTES) * u64::from(count);
    let mut segment = |kind: elf::ProgramType, address: u64, stored: u64, length: u64| {
        let header = ProgramHeader64 {
            p_type: U32::new(LittleEndian, kind),
            p_flags: U32::new(LittleEndian, elf::PF_R | elf::PF_W),
            p_offset: U64::new(LittleEndian, offset),
            p_vaddr: U64::new(LittleEndian, address),
            p_paddr: U64::default(),
            p_filesz: U64::new(LittleEndian, stored),
            p_memsz: U64::new(LittleEndian, length),
            p_align: U64::new(LittleEndian, 1),
        };
        offset += stored;
        out.write_all(bytes_of(&header))
    };
    segment(elf::PT_NOTE, 0, notes.len() as u64, 0)?;
    for span in &spans {
        segment(elf::PT_LOAD, span.start.0, if span.is_used { span.length } else { 0 }, span.length)?;
    }
    out.write_all(&notes)?;
    for Span { start, length, .. } in spans.into_iter().filter(|span| span.is_used) {
        // Only the process itself can read the kernel's page of clocks.
        out.write_all(&tracee.read(start, length as usize).unwrap_or_else(|_| vec![0; length as usize]))?;
    }
    out.flush()
}

fn header(segments: u16) -> FileHeader64<LittleEndian> {
    FileHeader64 {
        e_ident: elf::Ident {
            magic: elf::ELFMAG,
            class: elf::ELFCLASS64,
            data: elf::ELFDATA2LSB,
            version: elf::EV_CURRENT,
            os_abi: elf::ELFOSABI_NONE,
            abi_version: 0,
            padding: [0; 7],
        },
        e_type: U16::new(LittleEndian, elf::ET_CORE),
        e_machine: U16::new(LittleEndian, MACHINE),
        e_version: U32::new(LittleEndian, elf::EV_CURRENT.0.into()),
        e_entry: U64::default(),
        e_phoff: U64::new(LittleEndian, HEADER_BYTES.into()),
        e_shoff: U64::default(),
        e_flags: U32::default(),
        e_ehsize: U16::new(LittleEndian, HEADER_BYTES),
        e_phentsize: U16::new(LittleEndian, SEGMENT_HEADER_BYTES),
        e_phnum: U16::new(LittleEndian, segments),
        e_shentsize: U16::default(),
        e_shnum: U16::default(),
        e_shstrndx: U16::default(),
    }
}

fn notes(threads: &[(Id, Tracee)], signal: i32) -> io::Result<Vec<u8>> {
    let mut notes = Vec::new();
    let mut add = |kind: elf::NoteType, contents: &[u8]| {
        notes.extend(bytes_of(&NoteHeader64 {
            n_namesz: U32::new(LittleEndian, "CORE\0".len() as u32),
            n_descsz: U32::new(LittleEndian, contents.len() as u32),
            n_type: U32::new(LittleEndian, kind),
        }));
        notes.extend(b"CORE\0\0\0\0");
        notes.extend(contents);
    };
    for (id, tracee) in threads {
        let mut status = vec![0; STATUS_REGISTERS];
        status[STATUS_SIGNAL] = signal as u8;
        status[STATUS_ID..][..size_of::<Id>()].copy_from_slice(&id.to_le_bytes());
        // The last word says that the registers for floating point are absent.
        status.extend(core_registers(*tracee)?.into_iter().chain([0]).flat_map(u64::to_le_bytes));
        add(elf::NT_PRSTATUS, &status);
    }
    add(elf::NT_AUXV, &std::fs::read(threads[0].1.proc("auxv"))?);
    Ok(notes)
}
