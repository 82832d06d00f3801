//! Unpacks gzip, up to a limit that keeps a small file from filling the memory.

use std::io::{Error, ErrorKind, Read, Result};

use flate2::read::MultiGzDecoder;

/// The first bytes of a gzip file.
pub(crate) const MAGIC: [u8; 2] = [0x1f, 0x8b];
/// A file may unpack to this many times its size, or to `BYTES_ALLOWED` if that is more.
const RATIO_MAX: u64 = 100;
const BYTES_ALLOWED: u64 = 64_000_000;

/// A reader that counts its bytes.
struct Counted<R>(R, u64);

impl<R: Read> Read for Counted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize> {
        self.0.read(buffer).inspect(|count| self.1 += *count as u64)
    }
}

/// A reader of the unpacked bytes.
pub(crate) struct Unpacked<R>(Counted<MultiGzDecoder<Counted<R>>>);

impl<R: Read> Unpacked<R> {
    pub(crate) fn of(source: R) -> Unpacked<R> {
        Unpacked(Counted(MultiGzDecoder::new(Counted(source, 0)), 0))
    }
}

impl<R: Read> Read for Unpacked<R> {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize> {
        let refuse = |reason: String| Error::new(ErrorKind::InvalidData, reason);
        let damaged =
            |reason| refuse(format!("this gzip file is cut off or damaged ({reason}); get it again"));
        let count = self.0.read(buffer).map_err(damaged)?;
        let Counted(decoder, unpacked) = &self.0;
        if *unpacked > BYTES_ALLOWED.max(RATIO_MAX.saturating_mul(decoder.get_ref().1)) {
            return Err(refuse(format!(
                "this gzip file unpacks to more than {} MB and {RATIO_MAX} times its size, which is the limit; \
                 if it is genuine, unpack it first with gunzip",
                BYTES_ALLOWED / 1_000_000
            )));
        }
        Ok(count)
    }
}
