//! The layout of a process's memory; see proc_pid_maps(5) and proc_pid_pagemap(5).

use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

use nix::libc;

use super::arguments::Address;
use super::tracee::{PAGE_BYTES, Tracee};

/// A larger mapping is a sanitizer's shadow of the other memory, and its pages would take too long to list.
const MAPPING_BYTES_MAX: u64 = 256 << 30;
const PAGES_AT_ONCE: u64 = 1024;

pub(super) struct Mapping {
    pub(super) range: Range<u64>,
    is_readable: bool,
    pub(super) is_writable: bool,
    pub(super) is_code: bool,
    is_shared: bool,
    /// The device and the inode of its file, and its position there.
    pub(super) identity: (String, u64),
    pub(super) offset: u64,
    pub(super) file: Option<PathBuf>,
}

/// Adjacent pages of one mapping. A used span is small enough to be read at once.
pub(super) struct Span {
    pub(super) start: Address,
    pub(super) length: u64,
    /// Whether the pages are in memory or in swap. Others have zeros, or the contents of their file.
    pub(super) is_used: bool,
    pub(super) has_file: bool,
}

/// Returns the shared mappings that overlap a range of addresses, even those that cannot be read.
pub(super) fn shared(tracee: Tracee, addresses: Range<u64>) -> io::Result<Vec<Mapping>> {
    select(tracee, |own| own.is_shared && own.range.start < addresses.end && addresses.start < own.range.end)
}

/// Returns the readable mappings.
pub(super) fn mappings(tracee: Tracee) -> io::Result<Vec<Mapping>> {
    select(tracee, |own| own.is_readable)
}

fn select(tracee: Tracee, is_wanted: impl Fn(&Mapping) -> bool) -> io::Result<Vec<Mapping>> {
    let hex = |text: &str| u64::from_str_radix(text, 16).ok();
    let parse = |line: &str| {
        let mut fields = line.split(' ');
        let (range, access, offset) = (fields.next()?, fields.next()?, fields.next()?);
        let (device, inode) = (fields.next()?, fields.next()?);
        let (start, end) = range.split_once('-')?;
        Some(Mapping {
            range: hex(start)?..hex(end)?,
            is_readable: access.contains('r'),
            is_writable: access.contains('w'),
            is_code: access.contains('x'),
            is_shared: access.contains('s'),
            identity: (device.into(), inode.parse().ok()?),
            offset: hex(offset)?,
            file: line.find('/').map(|start| line[start..].into()),
        })
    };
    Ok(String::from_utf8_lossy(&fs::read(tracee.proc("maps"))?)
        .lines()
        .filter_map(parse)
        .filter(is_wanted)
        .collect())
}

pub(super) fn spans(tracee: Tracee, is_wanted: fn(&Mapping) -> bool) -> io::Result<Vec<Span>> {
    let table = File::open(tracee.proc("pagemap"))?;
    let page_bytes = tracee.auxiliary_vector()?.get(&libc::AT_PAGESZ).copied().unwrap_or(PAGE_BYTES);
    let mut spans = Vec::new();
    for Mapping { range, file, .. } in mappings(tracee)?.into_iter().filter(is_wanted) {
        // The table ends before the kernel's half of the addresses.
        if range.end - range.start > MAPPING_BYTES_MAX || range.start.cast_signed() < 0 {
            continue;
        }
        for mut address in range.clone().step_by((PAGES_AT_ONCE * page_bytes) as usize) {
            let mut entries = vec![0; 8 * PAGES_AT_ONCE.min((range.end - address) / page_bytes) as usize];
            table.read_exact_at(&mut entries, address / page_bytes * 8)?;
            let is_used = |entry: &[u8; 8]| u64::from_ne_bytes(*entry) >> 62 != 0;
            for pages in entries.as_chunks().0.chunk_by(|a, b| is_used(a) == is_used(b)) {
                let length = pages.len() as u64 * page_bytes;
                spans.push(Span {
                    start: Address(address),
                    length,
                    is_used: is_used(&pages[0]),
                    has_file: file.is_some(),
                });
                address += length;
            }
        }
    }
    Ok(spans)
}
