//! Keeps the images of `setup` between commands. An image counts only while every file that its commands have asked for
//! is as it was, and its own files have their checksum.

use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use programs::inputs::Premise;
use programs::secrets;
use serde::{Deserialize, Serialize};
use sim_core::env::fingerprint::content_hash;
use supervisor::{Command, Image, Input};
use tempfile::TempDir;

/// The number of images that stay. The oldest go first.
const IMAGES_MAX: usize = 16;
const MANIFEST: &str = "inputs.json";
const DISK: &str = "disk";

/// The place of one image.
pub(super) struct Entry {
    cache: PathBuf,
    folder: PathBuf,
}

#[derive(Serialize, Deserialize)]
struct Manifest {
    checksum: u64,
    inputs: Vec<Premise>,
}

impl Entry {
    /// `key` stands for the scenario's part, and all commands of the setup have the environment of `command`. Returns `None` if there is no cache.
    pub(super) fn new(key: u64, command: &Command) -> Option<Entry> {
        let of_user = || {
            env::var_os("XDG_CACHE_HOME")
                .map(PathBuf::from)
                .filter(|path| path.is_absolute())
                .or_else(|| Some(env::home_dir()?.join(".cache")))
        };
        let cache =
            env::var_os("SQUALL_CACHE").map(PathBuf::from).or_else(|| Some(of_user()?.join("squall")));
        let cache = cache.filter(|path| !path.as_os_str().is_empty())?.join("setup-images");
        // Another build, kernel or processor may run the commands differently.
        let build = fs::metadata("/proc/self/exe").ok()?;
        let boot = fs::read("/proc/sys/kernel/random/boot_id").ok()?;
        let key = content_hash(&(
            key,
            build.len(),
            build.mtime(),
            build.mtime_nsec(),
            boot,
            supervisor::environment_stamp(command),
        ));
        Some(Entry { folder: cache.join(format!("{key:016x}")), cache })
    }

    pub(super) fn load(&self) -> Option<Image> {
        let Manifest { checksum, inputs } =
            serde_json::from_slice(&fs::read(self.folder.join(MANIFEST)).ok()?).ok()?;
        inputs.iter().all(Premise::holds).then_some(())?;
        for premise in &inputs {
            if let Premise::Input(input, _) = premise {
                input.note();
            }
        }
        Image::of(&self.folder.join(DISK)).ok().filter(|image| image.checksum() == checksum)
    }

    /// Stores an image, unless it has a secret or an input has changed since the folder `machine` was made for its commands.
    pub(super) fn store(&self, image: &Image, inputs: &[Input], machine: &Path) -> io::Result<()> {
        let stamped = inputs.iter().cloned().map(Premise::of).collect();
        let changed_at = |path: &Path| path.metadata().ok().map(|file| (file.ctime(), file.ctime_nsec()));
        let has_changed = |input: &Input| match input {
            Input::File(path) => path.is_file() && changed_at(path) >= changed_at(machine),
            Input::Listing(path) | Input::Modules(path) => changed_at(path) >= changed_at(machine),
            Input::Command(..) => false,
        };
        if inputs.iter().any(has_changed) || secrets::are_in_use() && image.has_bytes(&secrets::occur_in) {
            return Ok(());
        }
        // A disk may have a secret in a form that Squall does not know.
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.cache)?;
        let draft = TempDir::new_in(&self.cache)?;
        image.write_to(&draft.path().join(DISK))?;
        let manifest = Manifest { checksum: image.checksum(), inputs: stamped };
        fs::write(draft.path().join(MANIFEST), serde_json::to_vec(&manifest)?)?;
        let _ = fs::remove_dir_all(&self.folder);
        fs::rename(draft.path(), &self.folder)?;
        let mut all: Vec<PathBuf> = fs::read_dir(&self.cache)?.flatten().map(|entry| entry.path()).collect();
        all.sort_by_cached_key(|folder| changed_at(folder));
        all.iter().rev().skip(IMAGES_MAX).try_for_each(fs::remove_dir_all)
    }
}
