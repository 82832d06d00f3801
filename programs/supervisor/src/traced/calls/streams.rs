//! A program's standard streams. Input flows through a real pipe. So do short writes to standard error, which need no
//! stop. Other output is copied from the program's memory.

use std::collections::VecDeque;
use std::io::{self, PipeReader, PipeWriter, Read, Write};

use rustix::fs::{OFlags, Stat, fcntl_setfl, fstat};

/// The capacity of a pipe with pages of 4 KiB; see pipe(7).
const PIPE_BYTES: usize = 1 << 16;

pub(in crate::traced) struct Streams {
    stdin: PipeWriter,
    /// Input that did not fit in the pipe.
    queued: VecDeque<u8>,
    /// The device and inode of the pipes of standard output and standard error.
    identities: [(u64, u64); 2],
    output: [Vec<u8>; 2],
    limit: u64,
    /// The bytes written since the program was last idle.
    written: u64,
    /// Open reading ends keep both sides from SIGPIPE.
    _readers: [PipeReader; 2],
    log: PipeReader,
    buffer: Vec<u8>,
}

/// The program's ends of the pipes.
pub(in crate::traced) struct Pipes {
    pub(in crate::traced) stdin: PipeReader,
    pub(in crate::traced) stdout: PipeWriter,
    pub(in crate::traced) stderr: PipeWriter,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stream {
    Stdout,
    Stderr,
}

impl Streams {
    pub(in crate::traced) fn new(limit: u64) -> io::Result<(Streams, Pipes)> {
        let (input, output, errors) = (io::pipe()?, io::pipe()?, io::pipe()?);
        fcntl_setfl(&input.1, OFlags::NONBLOCK)?;
        fcntl_setfl(&errors.0, OFlags::NONBLOCK)?;
        let streams = Streams {
            stdin: input.1,
            queued: VecDeque::new(),
            identities: [fstat(&output.1)?, fstat(&errors.1)?].map(|stat| (stat.st_dev, stat.st_ino)),
            output: Default::default(),
            limit,
            written: 0,
            _readers: [input.0.try_clone()?, output.0],
            log: errors.0,
            buffer: vec![0; PIPE_BYTES],
        };
        Ok((streams, Pipes { stdin: input.0, stdout: output.1, stderr: errors.1 }))
    }

    pub(in crate::traced) fn queue(&mut self, input: &[u8]) {
        self.queued.extend(input);
    }

    /// Moves as much input into the pipe as fits, and returns whether any did.
    pub(in crate::traced) fn feed(&mut self) -> bool {
        if self.queued.is_empty() {
            return false;
        }
        let length = self.stdin.write(self.queued.make_contiguous()).unwrap_or(0);
        self.queued.drain(..length);
        length > 0
    }

    /// Empties the pipe of standard error. Returns whether it may have been full.
    pub(in crate::traced) fn drain_log(&mut self) -> bool {
        let length = self.log.read(&mut self.buffer).unwrap_or(0);
        self.output[Stream::Stderr as usize].extend_from_slice(&self.buffer[..length]);
        self.admit(length as u64);
        if length == PIPE_BYTES {
            self.drain_log();
        }
        length >= PIPE_BYTES / 4
    }

    pub(in crate::traced) fn is_within_limit(&self) -> bool {
        self.written <= self.limit
    }

    /// Returns the standard output and standard error since the last call.
    pub(in crate::traced) fn take(&mut self) -> (Vec<u8>, Vec<u8>) {
        std::mem::take(&mut self.output).into()
    }

    pub(in crate::traced) fn renew_limit(&mut self) {
        self.written = 0;
    }

    pub(super) fn identify(&self, file: &Stat) -> Option<Stream> {
        let index = self.identities.iter().position(|identity| *identity == (file.st_dev, file.st_ino))?;
        Some([Stream::Stdout, Stream::Stderr][index])
    }

    /// Counts `length` more bytes, and returns whether they are within the limit.
    pub(super) fn admit(&mut self, length: u64) -> bool {
        self.written = self.written.saturating_add(length);
        self.is_within_limit()
    }

    pub(super) fn append(&mut self, stream: Stream, bytes: &[u8]) {
        if stream == Stream::Stderr {
            self.drain_log();
        }
        self.output[stream as usize].extend_from_slice(bytes);
    }
}
