//! Reads a folder into memory, and writes it without touching the files that are unchanged.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

/// The contents of files, by their relative paths.
pub type Tree = BTreeMap<PathBuf, Vec<u8>>;

/// Reads all files below `folder`, except for those that Cargo writes.
pub fn read(folder: &Path) -> Result<Tree> {
    let mut tree = Tree::new();
    for entry in fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))? {
        let name = PathBuf::from(entry?.file_name());
        let path = folder.join(&name);
        if path.is_file() && !name.ends_with("Cargo.lock") {
            tree.insert(name, fs::read(path)?);
        } else if path.is_dir() && !path.join("CACHEDIR.TAG").exists() {
            tree.extend(read(&path)?.into_iter().map(|(inner, bytes)| (name.join(inner), bytes)));
        }
    }
    Ok(tree)
}

/// Makes `folder` hold `tree`. An unchanged file keeps its time, so Cargo does not compile it again.
pub fn write(folder: &Path, tree: &Tree) -> Result<()> {
    fs::create_dir_all(folder)?;
    let old = read(folder)?;
    for name in old.keys().filter(|name| !tree.contains_key(*name)) {
        fs::remove_file(folder.join(name))?;
    }
    for (name, bytes) in tree.iter().filter(|(name, bytes)| old.get(*name) != Some(bytes)) {
        let path = folder.join(name);
        fs::create_dir_all(path.parent().unwrap_or(folder))?;
        fs::write(path, bytes)?;
    }
    Ok(())
}
