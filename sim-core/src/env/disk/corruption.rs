//! Silent corruption of durable disk data. The running node does not notice; it reads the corrupted data at its next
//! boot.

use super::file::{File, size};
use super::{Disk, FileId, SECTOR};
use crate::env::fingerprint::content_hash;
use crate::env::random::Rng;
use crate::types::units::Bytes;

/// A snapshot of the durable data, taken when a stale-sector fault began.
#[derive(Clone, Debug)]
pub(super) struct DiskSnapshot {
    fault: u32,
    files: Vec<(FileId, Vec<u8>)>,
    rng: Rng,
}

impl Disk {
    /// Applies the corruption `change`. If the durable data changed, adds `fault` to `damaged_by`.
    pub(crate) fn damage_by(&mut self, fault: u32, change: impl FnOnce(&mut Disk)) {
        let digest = |disk: &Disk| content_hash(&disk.files.iter().map(File::durable).collect::<Vec<_>>());
        let before = digest(self);
        change(self);
        if digest(self) != before {
            self.damaged_by.push(fault);
        }
    }

    /// Flips `bits` random bits of the durable data.
    pub(crate) fn flip_bits(&mut self, bits: u32, rng: &mut Rng) {
        let total: u64 = self.files.iter().map(|file| file.durable_len() as u64).sum();
        for _ in 0..bits {
            let (offset, bit) = (rng.below(total.max(1)), rng.below(8));
            let mut remaining = offset as usize;
            for file in &mut self.files {
                let len = file.durable_len();
                if remaining < len {
                    file.change_durable(|durable| durable[remaining] ^= 1 << bit);
                    file.damaged = true;
                    break;
                }
                remaining -= len;
            }
        }
    }

    /// Cuts `bytes` off the end of the longest durable file.
    pub(crate) fn truncate_longest(&mut self, bytes: Bytes) {
        let Some(file) = self.files.iter_mut().max_by_key(|file| file.durable_len()) else { return };
        let rest = file.durable_len().saturating_sub(size(bytes.0));
        file.change_durable(|durable| durable.truncate(rest));
        file.damaged = true;
    }

    /// Simulates misdirected writes by overwriting random durable sectors with the contents of other sectors.
    pub(crate) fn misdirect(&mut self, sectors: u32, rng: &mut Rng) {
        let sectors_of = |file: &File| file.durable_len().div_ceil(SECTOR);
        let total: usize = self.files.iter().map(sectors_of).sum();
        let locate = |mut sector: usize, files: &[File]| {
            let at = files.iter().position(|file| {
                let count = sectors_of(file);
                let is_here = sector < count;
                sector -= if is_here { 0 } else { count };
                is_here
            });
            at.map(|file| (file, sector * SECTOR))
        };
        for _ in 0..sectors {
            let (from, to) =
                (rng.below(total.max(1) as u64) as usize, rng.below(total.max(1) as u64) as usize);
            let (Some((source, begin)), Some((file, at))) =
                (locate(from, &self.files), locate(to, &self.files))
            else {
                return;
            };
            let content = self.files[source].durable();
            let content = content[begin..content.len().min(begin + SECTOR)].to_vec();
            let file = &mut self.files[file];
            file.change_durable(|durable| {
                let end = durable.len().min(at + content.len());
                durable[at..end].copy_from_slice(&content[..end - at]);
            });
            file.damaged = true;
        }
    }

    /// Snapshots the durable data, so [`Disk::restore_stale`] can later restore some of its sectors.
    pub(crate) fn take_snapshot(&mut self, fault: u32, rng: Rng) {
        let files = self.files.iter().map(|file| (file.id, file.durable().to_vec())).collect();
        self.snapshots.push(DiskSnapshot { fault, files, rng });
    }

    /// Reverts a fraction `share` of the durable sectors to the snapshot taken when the fault began.
    pub(crate) fn restore_stale(&mut self, fault: u32, share: f64) {
        let Some(index) = self.snapshots.iter().position(|snapshot| snapshot.fault == fault) else { return };
        let DiskSnapshot { files, mut rng, .. } = self.snapshots.remove(index);
        for file in &mut self.files {
            let before = files.iter().find(|(id, _)| *id == file.id).map_or(&[][..], |(_, bytes)| bytes);
            file.change_durable(|durable| {
                for (number, sector) in durable.chunks_mut(SECTOR).enumerate().filter(|_| rng.chance(share)) {
                    let begin = (number * SECTOR).min(before.len());
                    let old = &before[begin..before.len().min(begin + sector.len())];
                    sector[..old.len()].copy_from_slice(old);
                    // Zero the bytes beyond the end of the snapshot.
                    sector[old.len()..].fill(0);
                }
            });
            file.damaged = true;
        }
    }

    /// Discards all snapshots. Called when all faults heal.
    pub(crate) fn drop_snapshots(&mut self) {
        self.snapshots.clear();
    }

    /// Edits a file's durable data while the node is down. The node reads the result at its next boot.
    pub(crate) fn damage(&mut self, file: FileId, change: impl FnOnce(&mut Vec<u8>)) {
        let damaged = self.file(file);
        damaged.survives_crash = true;
        damaged.change_durable(change);
        self.crash();
    }
}
