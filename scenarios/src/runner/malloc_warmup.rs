//! Tunes the allocator to reuse memory between runs.
//!
//! Each run allocates a few megabytes. glibc returns freed memory to the OS, so the next run faults the pages in again,
//! which costs about a tenth of its time and interrupts the other threads. Freeing one large block raises glibc's
//! thresholds, so that it retains smaller blocks.

use std::hint::black_box;

/// Size of the warm-up allocation. glibc then retains up to twice this much freed memory for each thread. It ignores
/// blocks of 32 MiB or more.
const BLOCK_BYTES: usize = 31 << 20;

/// Makes glibc retain freed memory for later runs. Call before executing many runs in sequence.
pub fn keep_freed() {
    drop(black_box(Vec::<u8>::with_capacity(BLOCK_BYTES)));
}
