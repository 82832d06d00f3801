//! Tests that the run log survives a power loss after any operation, on a simulated disk with the ordering rules of
//! ext4 and XFS.
//!
//! Unsynced data may be lost in part or whole, or read as zeros. Directory changes are journalled in order, so a power
//! loss may undo any number of the latest ones. A file's name may survive although its contents do not. By default ext4
//! flushes a file before renaming it over another, but XFS does not. The simulation follows XFS.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use output::disk::{Contents, Disk, Source};

use super::folder::Folder;
use super::log::{Log, RUNS};
use super::log_format::{Builds, Lines, line};

/// A file's contents, and the length of the synced prefix.
#[derive(Clone, Debug, Default)]
struct File {
    bytes: Vec<u8>,
    synced: usize,
}

/// The simulated file system. `names` is the journal of directory states since the last folder sync, ending with the
/// current state.
#[derive(Clone, Debug)]
struct State {
    files: Vec<File>,
    names: Vec<BTreeMap<PathBuf, usize>>,
    /// A snapshot after each operation.
    past: Vec<Snapshot>,
    /// If true, syncs do nothing, which simulates code that forgets to sync.
    skip_syncs: bool,
}

/// A snapshot of all files and the directory journal.
type Snapshot = (Vec<File>, Vec<BTreeMap<PathBuf, usize>>);

#[derive(Clone)]
struct CrashDisk(Arc<Mutex<State>>);

impl CrashDisk {
    fn with(names: BTreeMap<PathBuf, Vec<u8>>, forgetful: bool) -> CrashDisk {
        let mut state = State {
            files: Vec::new(),
            names: vec![BTreeMap::new()],
            past: Vec::new(),
            skip_syncs: forgetful,
        };
        for (path, bytes) in names {
            state.names[0].insert(path, state.files.len());
            state.files.push(File { synced: bytes.len(), bytes });
        }
        CrashDisk(Arc::new(Mutex::new(state)))
    }

    fn change<T>(&self, change: impl FnOnce(&mut State) -> T) -> io::Result<T> {
        let mut state = self.0.lock().expect("no panic before");
        let result = change(&mut state);
        let now = (state.files.clone(), state.names.clone());
        state.past.push(now);
        Ok(result)
    }

    /// Returns every disk state that a power loss after any operation could leave.
    fn after_losses(&self) -> Vec<BTreeMap<PathBuf, Vec<u8>>> {
        let mut all = Vec::new();
        for (files, journal) in &self.0.lock().expect("no panic before").past {
            for names in journal {
                // Unsynced bytes are lost, half written, zeroed, or intact.
                for survival in 0..4 {
                    let content = |file: &File| {
                        let unsynced = &file.bytes[file.synced..];
                        let rest = match survival {
                            0 => Vec::new(),
                            1 => unsynced[..unsynced.len() / 2].to_vec(),
                            2 => vec![0; unsynced.len()],
                            _ => unsynced.to_vec(),
                        };
                        [&file.bytes[..file.synced], &rest].concat()
                    };
                    all.push(names.iter().map(|(path, i)| (path.clone(), content(&files[*i]))).collect());
                }
            }
        }
        all
    }
}

impl State {
    fn names(&self) -> &BTreeMap<PathBuf, usize> {
        self.names.last().expect("there is always the present")
    }

    fn rename(&mut self, change: impl FnOnce(&mut BTreeMap<PathBuf, usize>)) {
        let mut names = self.names().clone();
        change(&mut names);
        self.names.push(names);
    }
}

impl Disk for CrashDisk {
    fn open(&self, path: &Path) -> io::Result<Option<Box<dyn Source>>> {
        let state = self.0.lock().expect("no panic before");
        Ok(state.names().get(path).map(|i| Box::new(io::Cursor::new(state.files[*i].bytes.clone())) as _))
    }

    fn create(&self, path: &Path, contents: Contents<'_>) -> io::Result<()> {
        let mut bytes = Vec::new();
        contents(&mut bytes)?;
        self.change(|state| {
            state.files.push(File { bytes, synced: 0 });
            let new = state.files.len() - 1;
            state.rename(|names| {
                names.insert(path.into(), new);
            });
        })
    }

    fn append(&self, path: &Path, bytes: &[u8]) -> io::Result<usize> {
        self.change(|state| {
            let file = *state.names().get(path).expect("a log is made before it is added to");
            // Write only half of the bytes, to simulate short writes.
            let taken = bytes.len().div_ceil(2);
            state.files[file].bytes.extend_from_slice(&bytes[..taken]);
            taken
        })
    }

    fn sync(&self, path: &Path) -> io::Result<()> {
        self.change(|state| {
            let file = state.names()[path];
            if !state.skip_syncs {
                state.files[file].synced = state.files[file].bytes.len();
            }
        })
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.change(|state| {
            state.rename(|names| {
                let file = names.remove(from).expect("it was made");
                names.insert(to.into(), file);
            });
        })
    }

    fn sync_folder(&self, _: &Path) -> io::Result<()> {
        self.change(|state| {
            if !state.skip_syncs {
                state.names.drain(..state.names.len() - 1);
            }
        })
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.change(|state| {
            state.rename(|names| {
                names.remove(path);
            })
        })
    }
}

const FOLDER: &str = "out";

/// Returns a folder whose log has 400 runs, a run of another build, and a line of user notes.
fn earlier() -> BTreeMap<PathBuf, Vec<u8>> {
    let runs = (0..400).map(|seed| line("a", seed, &BTreeMap::from([("value", seed)])));
    let other = "{\"scenario\":\"a\",\"version\":\"0.0.1\",\"seed\":1}\nmy notes\n".to_string();
    let log = other + &runs.collect::<String>();
    BTreeMap::from([(Path::new(FOLDER).join(RUNS), log.into_bytes())])
}

/// Appends runs to the existing log and closes it.
fn campaign(disk: &CrashDisk, seeds: std::ops::Range<u64>) {
    let folder = Folder::on(Box::new(disk.clone()), Path::new(FOLDER));
    let mut log = Log::open(&folder, RUNS).expect("a log");
    seeds.rev().for_each(|seed| log.add("b", seed, &BTreeMap::from([("value", seed)])));
    log.close().expect("closed");
}

/// Resumes a campaign from the given disk state, and returns how many earlier runs (and notes) were lost.
fn lost(content: BTreeMap<PathBuf, Vec<u8>>) -> usize {
    let disk = CrashDisk::with(content, false);
    let folder = Folder::on(Box::new(disk.clone()), Path::new(FOLDER));
    if Log::open(&folder, RUNS).is_err() {
        return 400;
    }
    campaign(&disk, 0..3);
    let text = folder.read(RUNS).expect("readable").expect("there");
    let notes = String::from_utf8_lossy(&text).contains("\nmy notes\n");
    let lines = Lines::read(&folder, RUNS, Builds::This).expect("readable").expect("there");
    let there = |seed: &u64| lines.get::<BTreeMap<String, serde_json::Value>>("a", *seed).is_some();
    assert!((0..3).all(|seed| lines.line("b", seed).is_some()), "what ended afterwards is there");
    (0..400).filter(|seed| !there(seed)).count() + usize::from(!notes)
}

#[test]
fn a_loss_of_power_at_any_moment_loses_no_earlier_run() {
    let disk = CrashDisk::with(earlier(), false);
    campaign(&disk, 0..5);
    let losses = disk.after_losses();
    assert!(losses.len() > 50, "{}", losses.len());
    for (moment, content) in losses.into_iter().enumerate() {
        assert_eq!(lost(content), 0, "moment {moment}");
    }
}

/// Shows that the simulated disk loses unsynced data, so the power-loss test is able to fail.
#[test]
fn without_a_sync_all_runs_may_be_lost() {
    let disk = CrashDisk::with(earlier(), true);
    campaign(&disk, 0..5);
    let worst = disk.after_losses().into_iter().map(lost).max();
    assert_eq!(worst, Some(401));
}
