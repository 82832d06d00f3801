//! The checksum by which Squall recognises its own files.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use xxhash_rust::xxh3::Xxh3;

/// Passes bytes on to a writer, and sums them.
pub(crate) struct Summing<W> {
    out: W,
    hasher: Xxh3,
}

impl<W> Summing<W> {
    pub(crate) fn new(out: W) -> Summing<W> {
        Summing { out, hasher: Xxh3::new() }
    }

    pub(crate) fn checksum(&self) -> String {
        format!("{:016x}", self.hasher.digest())
    }
}

impl<W: Write> Write for Summing<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let count = self.out.write(bytes)?;
        self.hasher.update(&bytes[..count]);
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Returns the checksum of a file's contents, or of a link's target.
pub(crate) fn of(path: &Path) -> io::Result<String> {
    let mut sum = Summing::new(io::sink());
    if path.is_symlink() {
        sum.write_all(fs::read_link(path)?.as_os_str().as_encoded_bytes())?;
    } else if path.is_file() {
        io::copy(&mut File::open(path)?, &mut sum)?;
    }
    Ok(sum.checksum())
}

/// The extended attribute that holds the checksum of a file whose format has no comments.
#[cfg(any(target_os = "linux", target_os = "macos"))]
const ATTRIBUTE: &str = "user.squall.checksum";

/// Stores a checksum with a file, if its file system has extended attributes.
#[cfg(any(target_os = "linux", target_os = "macos"))]
pub(crate) fn attach(file: &File, checksum: &str) {
    let _ = rustix::fs::fsetxattr(file, ATTRIBUTE, checksum.as_bytes(), rustix::fs::XattrFlags::empty());
}

/// Returns the checksum that [`attach`] has stored.
#[cfg(any(target_os = "linux", target_os = "macos"))]
pub(crate) fn attached(path: &Path) -> Option<String> {
    let mut value = [0; 64];
    let length = rustix::fs::getxattr(path, ATTRIBUTE, &mut value[..]).ok()?;
    String::from_utf8(value[..length].into()).ok()
}

#[cfg(not(any(target_os = "linux", target_os = "macos")))]
pub(crate) fn attach(_: &File, _: &str) {}

#[cfg(not(any(target_os = "linux", target_os = "macos")))]
pub(crate) fn attached(_: &Path) -> Option<String> {
    None
}
