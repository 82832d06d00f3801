//! Random programs, against a model that simply keeps a copy of the disk, and against laws.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::{Bench, FILE_SYSTEMS, Memory, PAGE, WHOLE};
use crate::random::Random;
use crate::{
    Bytes, Disk, FileId, FileSystem, Handle, Lost, NameChange, NameKind, PowerLoss, Scope, SyncOutcome,
};

/// POSIX's rules for one file, with a copy of what is on the disk.
struct Twin {
    disk: Vec<u8>,
    dirty: BTreeSet<usize>,
    resizes: Vec<usize>,
}

impl Twin {
    fn sync(&mut self, cache: &[u8]) {
        self.resizes.drain(..).for_each(|length| self.disk.resize(length, 0));
        for page in std::mem::take(&mut self.dirty) {
            let range = page * PAGE as usize..cache.len().min((page + 1) * PAGE as usize);
            if !range.is_empty() {
                self.disk.resize(self.disk.len().max(range.end), 0);
                self.disk[range.clone()].copy_from_slice(&cache[range]);
            }
        }
    }
}

/// Runs a random program. It fails syncs, or syncs ranges, only if `is_hostile`.
fn run(file_system: FileSystem, seed: u64, is_hostile: bool) -> (Bench, Twin) {
    let (mut random, mut bench) = (Random::new(seed), Bench::new(file_system, 5000));
    let mut twin = Twin { disk: bench.bytes(), dirty: BTreeSet::new(), resizes: Vec::new() };
    let mut tickets = Vec::new();
    for byte in 1..=random.below(16) as u8 {
        let start = random.below(3 * PAGE);
        let range = start..start + 1 + random.below(PAGE);
        let pages = (range.start / PAGE) as usize..range.end.div_ceil(PAGE) as usize;
        match random.below(if is_hostile { 11 } else { 7 }) {
            0..3 => {
                bench.write(range, byte);
                twin.dirty.extend(pages);
            }
            3 if range.end <= bench.file.length().unwrap() => {
                bench.map();
                bench.file.write(start, &vec![byte; (range.end - start) as usize]).unwrap();
                twin.dirty.extend(pages);
            }
            3 | 4 => {
                bench.resize(start / 3000 * 3000);
                twin.resizes.push(bench.bytes().len());
            }
            5 => {
                bench.sync(WHOLE, SyncOutcome::Durable);
                twin.sync(&bench.bytes());
            }
            6 => {
                bench.name(NameKind::Link, "other");
                bench.sync_folder(SyncOutcome::Durable);
            }
            7 | 8 => tickets.extend(bench.begin(if byte % 2 == 0 { range } else { WHOLE })),
            _ if tickets.is_empty() => {}
            _ => {
                let ticket = tickets.swap_remove(random.below(tickets.len() as u64) as usize);
                let outcomes = [SyncOutcome::Durable, SyncOutcome::Failed, SyncOutcome::Pretended];
                bench.disk.finish_sync(ticket, outcomes[random.below(3) as usize]);
            }
        }
    }
    (bench, twin)
}

#[test]
fn posix_keeps_exactly_what_was_synced() {
    for seed in 0..1000 {
        let (mut bench, twin) = run(FileSystem::Posix, seed, false);
        bench.lose_power(PowerLoss::Clean);
        assert!(bench.bytes() == twin.disk, "seed {seed}: {}", bench.text());
    }
}

#[test]
fn a_synced_file_survives_any_power_loss() {
    for (seed, file_system) in (0..1000).zip(FILE_SYSTEMS.into_iter().cycle()) {
        let (mut bench, _) = run(file_system, seed, false);
        bench.sync(WHOLE, SyncOutcome::Durable);
        let before = bench.bytes();
        assert_eq!(bench.lose_power(PowerLoss::Torn(seed)), [], "seed {seed}");
        assert!(bench.bytes() == before, "seed {seed}");
    }
}

#[test]
fn every_byte_that_changes_is_reported() {
    for (seed, file_system) in (0..1500).zip(FILE_SYSTEMS.into_iter().cycle()) {
        let (mut bench, _) = run(file_system, seed, true);
        let mut before = bench.bytes();
        let losses = bench.lose_power(if seed % 2 == 0 { PowerLoss::Clean } else { PowerLoss::Torn(seed) });
        let mut after = bench.bytes();
        if losses.iter().any(|loss| matches!(loss.what, Lost::Length { .. })) {
            continue;
        }
        assert!(after.len() <= before.len(), "seed {seed}");
        after.resize(before.len(), 0);
        for loss in losses {
            let Lost::Data(ranges) = loss.what else { continue };
            for range in ranges.into_iter().map(|range| range.start as usize..range.end as usize) {
                before[range.clone()].copy_from_slice(&after[range]);
            }
        }
        assert!(before == after, "seed {seed}");
    }
}

/// The id of each folder.
type Tree = BTreeMap<PathBuf, FileId>;

/// Takes back a change, and panics if a real file system could not.
type Undo = Box<dyn FnOnce(&mut Tree)>;

fn insert(tree: &mut Tree, path: PathBuf, id: FileId) {
    assert!(tree.contains_key(path.parent().unwrap()), "{path:?} has no folder");
    assert_eq!(tree.insert(path, id), None);
}

fn rename(tree: &mut Tree, from: &Path, to: &Path) {
    let moved: Vec<_> = tree.extract_if(.., |path, _| path.starts_with(from)).collect();
    assert!(!moved.is_empty(), "{from:?} is missing");
    for (path, id) in moved {
        insert(tree, to.iter().chain(path.strip_prefix(from).unwrap()).collect(), id);
    }
}

/// Changes `path`: creates it, deletes it, or renames it to `to`.
fn change(tree: &mut Tree, path: PathBuf, to: Option<PathBuf>, new: FileId) -> Option<NameChange<Undo>> {
    let folder = *tree.get(path.parent()?)?;
    let (mut folders, own) = ([folder; 2], path.clone());
    let (kind, path, file, undo): (_, _, _, Undo) = match (tree.get(&path).copied(), to) {
        (None, _) => {
            insert(tree, path.clone(), new);
            let undo = move |tree: &mut Tree| {
                assert_eq!(tree[&own], new);
                tree.retain(|path, _| !path.starts_with(&own));
            };
            (NameKind::Create, path, new, Box::new(undo))
        }
        (Some(id), Some(to)) if !tree.contains_key(&to) && !to.starts_with(&path) => {
            folders[0] = *tree.get(to.parent()?)?;
            rename(tree, &path, &to);
            (
                NameKind::Rename { from: path, replaced: None },
                to.clone(),
                id,
                Box::new(move |tree| rename(tree, &to, &own)),
            )
        }
        (Some(id), _) if tree.keys().all(|other| other.parent() != Some(&path)) => {
            tree.remove(&path);
            (NameKind::Delete, path, id, Box::new(move |tree| insert(tree, own, id)))
        }
        _ => return None,
    };
    Some(NameChange { kind, path, file, folders, undo })
}

#[test]
fn any_changes_of_names_that_posix_loses_can_be_taken_back() {
    for seed in 0..1000 {
        let (mut random, mut tree) = (Random::new(seed), Tree::from([("/".into(), FileId(0))]));
        let mut disk: Disk<Memory, Undo> = Disk::default();
        disk.file_system = FileSystem::Posix;
        for step in 1..40 {
            let [path, to] = [(); 2].map(|()| {
                let depth = 1 + random.below(3);
                Path::new("/")
                    .join((0..depth).map(|_| ["a", "b"][random.below(2) as usize]).collect::<PathBuf>())
            });
            if let Some(folder) =
                path.parent().and_then(|folder| tree.get(folder)).filter(|_| random.below(8) == 0)
            {
                let ticket = disk.begin_sync(Scope::Folder(*folder), Handle(0)).unwrap();
                ticket.into_iter().for_each(|ticket| _ = disk.finish_sync(ticket, SyncOutcome::Durable));
            } else if let Some(change) = change(&mut tree, path, (step % 3 > 0).then_some(to), FileId(step)) {
                disk.record(change).unwrap();
            }
        }
        let loss = if seed % 2 == 0 { PowerLoss::Clean } else { PowerLoss::Torn(seed) };
        disk.lose_power(loss, BTreeMap::new).unwrap().1.into_iter().for_each(|undo| undo(&mut tree));
    }
}
