//! The faults that damage the contents of a node's files.

use std::path::Path;

use disk::{Damage, SECTOR_BYTES};
use sim_core::faults::Fault;
use sim_core::nodes::machine::DelegatedFault;
use sim_core::{Context, Ratio, Rng};

use super::names::shown;
use super::store::{IN_MEMORY, Store};

impl Store {
    pub(crate) fn damage<M>(&mut self, injection: &DelegatedFault, ctx: &mut Context<'_, M, ()>) {
        let damage = match injection.fault {
            Fault::BitFlips(bits) => Damage::FlipBits(bits),
            Fault::Truncate(bytes) => Damage::Truncate(bytes.0),
            Fault::Misdirect(sectors) => Damage::Misdirect(sectors),
            Fault::Stale(share) => return self.follow_stale(injection, share, ctx),
            _ => return,
        };
        let files = self.names.tree(Path::new("")).filter(|(_, inode)| !inode.is_folder);
        let files = Vec::from_iter(files.map(|(path, inode)| (inode.id, path.clone())));
        let open = |index: usize| self.names.get(&files[index].1).cloned();
        for damaged in self.disk.damage(damage, injection.seed, &files, open).expect(IN_MEMORY) {
            injection.note_effect();
            ctx.log(format!("squall: the fault {}", damaged.describe(damage, shown)));
        }
    }

    /// Copies the files at the fault's start, and takes a share of their sectors back to that copy at its end.
    fn follow_stale<M>(&mut self, injection: &DelegatedFault, share: Ratio, ctx: &mut Context<'_, M, ()>) {
        let start = ctx.delegated_faults().iter().find(|other| other.id == injection.id).unwrap_or(injection);
        let files = self
            .names
            .tree(Path::new(""))
            .map(|(path, file)| (path, file, file.contents.lock().bytes.clone()));
        if std::ptr::eq(start, injection) {
            self.snapshots.insert(start.id, files.map(|(_, file, bytes)| (file.id, bytes)).collect());
            return;
        }
        let (snapshot, mut rng) =
            (self.snapshots.remove(&start.id).unwrap_or_default(), Rng::from_key(start.seed));
        for (path, file, new) in files {
            let (mut old, size) =
                (snapshot.get(&file.id).cloned().unwrap_or_default(), SECTOR_BYTES as usize);
            old.resize(new.len(), 0);
            for (number, (old, new)) in (0..).zip(old.chunks(size).zip(new.chunks(size))) {
                if old != new && rng.chance(share.get()) {
                    self.disk.overwrite(file.id, file, number * SECTOR_BYTES, old).expect(IN_MEMORY);
                    injection.note_effect();
                    ctx.log(format!("squall: the fault reverts sector {number} of {}", shown(path)));
                }
            }
        }
    }
}
