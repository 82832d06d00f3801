//! The contents and the times of a checkout's files. Cargo compares only the times, which a new checkout lacks.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash};
use std::time::SystemTime;

use anyhow::Result;
use xshell::{Shell, cmd};

/// The hash and the time of each file that git does not ignore.
pub type Sources = BTreeMap<String, (u64, SystemTime)>;

pub fn hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(value)
}

pub fn read(sh: &Shell) -> Result<Sources> {
    let names =
        cmd!(sh, "git -c safe.directory=* ls-files -z --cached --others --exclude-standard").read()?;
    let files = names.split('\0').map(|name| (name, sh.current_dir().join(name)));
    files
        .filter(|(_, path)| path.is_file())
        .map(|(name, path)| Ok((name.into(), (hash(fs::read(&path)?), path.metadata()?.modified()?))))
        .collect()
}

/// Gives each unchanged file its earlier time, and all others the present time.
#[expect(clippy::disallowed_methods, reason = "a changed file must be newer than every build")]
pub fn restore_times(sh: &Shell, earlier: &Sources) -> Result<()> {
    for (name, (hash, _)) in read(sh)? {
        let time = earlier.get(&name).filter(|(old, _)| *old == hash).map(|(_, time)| *time);
        File::open(sh.current_dir().join(name))?.set_modified(time.unwrap_or_else(SystemTime::now))?;
    }
    Ok(())
}
