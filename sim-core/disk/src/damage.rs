//! Chooses the bytes that a fault of the disk damages.

use std::io;
use std::ops::Range;
use std::path::PathBuf;

use crate::bytes::{Bytes, PAGE_BYTES, SECTOR_BYTES, is_zero, read, scan};
use crate::random::Random;

/// A fault that changes durable data. Data is the part of a sector from its first byte that is not zero to its last.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Damage {
    /// Flips one bit in each of this many bytes of data.
    FlipBits(u32),
    /// Cuts this many bytes from the end of the data in the file that has the most.
    Truncate(u64),
    /// Overwrites this many sectors of data, each with a copy of another.
    Misdirect(u32),
}

/// Bytes that a fault has changed or removed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Damaged {
    /// The file.
    pub path: PathBuf,
    /// Offsets in the file.
    pub range: Range<u64>,
}

pub(crate) enum Edit {
    /// An offset, and bytes within one sector.
    Write(u64, Vec<u8>),
    Truncate(u64),
}

/// The data of one sector.
struct Span {
    file: usize,
    range: Range<u64>,
}

/// Returns the edits to `count` files, each with the index of its file.
pub(crate) fn plan<B: Bytes>(
    damage: Damage,
    seed: u64,
    count: usize,
    open: impl Fn(usize) -> io::Result<B>,
) -> io::Result<Vec<(usize, Edit)>> {
    let mut spans = Vec::new();
    for file in 0..count {
        scan(&open(file)?, 0, |page, bytes| {
            let sectors =
                (page * PAGE_BYTES..).step_by(SECTOR_BYTES as usize).zip(bytes.chunks(SECTOR_BYTES as usize));
            for (start, sector) in sectors.filter(|(_, sector)| !is_zero(sector)) {
                let first = sector.iter().position(|byte| *byte != 0).unwrap_or(0) as u64;
                let last = sector.iter().rposition(|byte| *byte != 0).unwrap_or(0) as u64;
                spans.push(Span { file, range: start + first..start + last + 1 });
            }
        })?;
    }
    match damage {
        Damage::FlipBits(count) => flip(&spans, count, Random::new(seed), open),
        Damage::Misdirect(count) => misdirect(&spans, count, Random::new(seed), open),
        Damage::Truncate(bytes) => {
            let largest = spans.chunk_by(|a, b| a.file == b.file).max_by_key(|spans| total(spans));
            let last = largest.and_then(<[Span]>::last).filter(|_| bytes > 0);
            Ok(Vec::from_iter(
                last.map(|last| (last.file, Edit::Truncate(last.range.end.saturating_sub(bytes)))),
            ))
        }
    }
}

fn total(spans: &[Span]) -> u64 {
    spans.iter().map(|span| span.range.end - span.range.start).sum()
}

fn flip<B: Bytes>(
    spans: &[Span],
    count: u32,
    mut random: Random,
    open: impl Fn(usize) -> io::Result<B>,
) -> io::Result<Vec<(usize, Edit)>> {
    let (chosen, mut before, mut edits) = (random.sample(count.into(), total(spans)), 0, Vec::new());
    for span in spans {
        let after = before + span.range.end - span.range.start;
        for offset in chosen.range(before..after).map(|index| span.range.start + index - before) {
            let byte = read(&open(span.file)?, &(offset..offset + 1))?[0];
            edits.push((span.file, Edit::Write(offset, vec![byte ^ (1 << random.below(8))])));
        }
        before = after;
    }
    Ok(edits)
}

fn misdirect<B: Bytes>(
    spans: &[Span],
    count: u32,
    mut random: Random,
    open: impl Fn(usize) -> io::Result<B>,
) -> io::Result<Vec<(usize, Edit)>> {
    let sector = |span: &Span| {
        let (file, start) = (open(span.file)?, span.range.start / SECTOR_BYTES * SECTOR_BYTES);
        read(&file, &(start..file.length()?.min(start + SECTOR_BYTES))).map(|bytes| (start, bytes))
    };
    let mut edits = Vec::new();
    for index in random.sample(count.into(), spans.len() as u64) {
        let target = &spans[index as usize];
        let (start, old) = sector(target)?;
        // The source is the first sector from a random one on that differs.
        let (earlier, later) = spans.split_at(random.below(spans.len() as u64) as usize);
        for source in later.iter().chain(earlier) {
            let (_, mut new) = sector(source)?;
            new.resize(old.len(), 0);
            if new != old {
                edits.push((target.file, Edit::Write(start, new)));
                break;
            }
        }
    }
    Ok(edits)
}
