//! A copy of a machine's disk in memory.

use std::fs::{self, File, Permissions};
use std::hash::Hash;
use std::io;
use std::os::unix::fs::{FileExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use xxhash_rust::xxh3::Xxh3;

use super::disk::RealFile;
use crate::traced::tracee::PAGE_BYTES;

/// The files of a disk, each with its path below the disk's real folder. A folder precedes its entries.
#[derive(Debug, Default)]
pub struct Image(Vec<(PathBuf, Permissions, Entry)>);

#[derive(Debug, Hash)]
enum Entry {
    Folder,
    /// Each run of pages that are not all zeros with its offset, and the length.
    File(Vec<(u64, Vec<u8>)>, u64),
    Link(PathBuf),
}

impl Image {
    /// Reads a folder.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn of(disk: &Path) -> io::Result<Image> {
        let (mut image, mut waiting) = (Image::default(), vec![PathBuf::new()]);
        while let Some(name) = waiting.pop() {
            let path = disk.join(&name);
            let metadata = path.symlink_metadata()?;
            let entry = if metadata.is_symlink() {
                Entry::Link(fs::read_link(&path)?)
            } else if metadata.is_file() {
                Entry::File(runs(&path)?, metadata.len())
            } else if metadata.is_dir() {
                for entry in fs::read_dir(&path)? {
                    waiting.push(name.join(entry?.file_name()));
                }
                Entry::Folder
            } else {
                continue;
            };
            image.0.push((name, metadata.permissions(), entry));
        }
        image.0.sort_by(|a, b| a.0.cmp(&b.0));
        Ok(image)
    }

    /// Returns a hash of all names, permissions and contents.
    #[must_use]
    pub fn checksum(&self) -> u64 {
        let mut hasher = Xxh3::new();
        self.0
            .iter()
            .for_each(|(name, permissions, entry)| (name, permissions.mode(), entry).hash(&mut hasher));
        hasher.digest()
    }

    /// Returns whether the contents of any file pass a test. Pages of zeros divide them.
    #[must_use]
    pub fn has_bytes(&self, test: &dyn Fn(&[u8]) -> bool) -> bool {
        self.0
            .iter()
            .any(|(.., entry)| matches!(entry, Entry::File(runs, _) if runs.iter().any(|(_, run)| test(run))))
    }

    /// Writes the files to a folder.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn write_to(&self, disk: &Path) -> io::Result<()> {
        for (name, permissions, entry) in &self.0 {
            let path = disk.join(name);
            match entry {
                Entry::Folder => fs::create_dir_all(&path)
                    .and_then(|()| fs::set_permissions(&path, permissions.clone()))?,
                Entry::File(runs, length) => {
                    let file = File::create(path)?;
                    runs.iter().try_for_each(|(offset, bytes)| file.write_all_at(bytes, *offset))?;
                    file.set_len(*length)?;
                    file.set_permissions(permissions.clone())?;
                }
                Entry::Link(target) => symlink(target, path)?,
            }
        }
        Ok(())
    }
}

/// Reads a file without its holes. The result does not depend on which zeros the real file system stores.
fn runs(path: &Path) -> io::Result<Vec<(u64, Vec<u8>)>> {
    let mut runs: Vec<(u64, Vec<u8>)> = Vec::new();
    disk::scan(&RealFile::open(path)?, 0, |page, bytes| match runs.last_mut() {
        _ if bytes.iter().all(|byte| *byte == 0) => {}
        Some((start, run)) if *start + run.len() as u64 == page * PAGE_BYTES => run.extend(bytes),
        _ => runs.push((page * PAGE_BYTES, bytes.into())),
    })?;
    runs.iter_mut().for_each(|(_, run)| run.shrink_to_fit());
    Ok(runs)
}
