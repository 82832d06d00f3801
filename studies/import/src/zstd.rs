//! Decompresses zstd. With `exporter.file.nativeCompression`, the collector writes a frame of zstd for each batch.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};

pub(crate) const MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

/// Returns the content of a file that may be compressed.
pub(crate) fn unpacked<'a>(mut source: impl Read + 'a) -> io::Result<Box<dyn Read + 'a>> {
    let mut head = Vec::new();
    source.by_ref().take(MAGIC.len() as u64).read_to_end(&mut head)?;
    let (is_packed, whole) = (head == MAGIC, Cursor::new(head).chain(source));
    Ok(if is_packed { Box::new(Frames::new(BufReader::new(whole))) } else { Box::new(whole) })
}

/// The content of consecutive frames.
pub(crate) struct Frames<R> {
    source: R,
    decoder: FrameDecoder,
}

impl<R> Frames<R> {
    pub(crate) fn new(source: R) -> Frames<R> {
        Frames { source, decoder: FrameDecoder::new() }
    }
}

impl<R: BufRead> Read for Frames<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let damaged = |_| io::Error::other("this zstd data is cut off or damaged");
        while self.decoder.can_collect() == 0 {
            if !self.decoder.is_finished() {
                self.decoder
                    .decode_blocks(&mut self.source, BlockDecodingStrategy::UptoBlocks(1))
                    .map_err(damaged)?;
            } else if self.source.fill_buf()?.is_empty() {
                return Ok(0);
            } else {
                self.decoder.reset(&mut self.source).map_err(damaged)?;
            }
        }
        self.decoder.read(buffer)
    }
}
