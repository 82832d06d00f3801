//! Keeps the player's engine, whose bytes do not depend on the folder of its build.

use std::path::Path;

use anyhow::Result;
use xshell::{Shell, cmd};

use super::sources;
use crate::engine;

const BUILT: &str = "reports/player/built/engine.txt";
/// The engine may depend on any other file.
const UNRELATED: [&str; 12] = [
    ".github/",
    "CHANGELOG.md",
    "book/",
    "examples/",
    "programs/supervisor/tests/",
    "python/",
    "squall-tokio/",
    "tests/",
    "tools/container/",
    "tools/xtask/src/ci/",
    "tools/xtask/src/platforms/",
    "tools/xtask/src/release/",
];

/// Builds the engine, unless the cache has one of the same sources and compiler.
pub fn build(sh: &Shell, cache: &Path) -> Result<()> {
    let mut files = sources::read(sh)?;
    files.retain(|name, _| !UNRELATED.iter().any(|folder| name.starts_with(folder)));
    let hashes = Vec::from_iter(files.iter().map(|(name, (hash, _))| (name, hash)));
    let (folder, key) = (cache.join("engine"), sources::hash((hashes, cmd!(sh, "rustc -vV").read()?)));
    let kept = folder.join(format!("{key:016x}"));
    if let Ok(text) = sh.read_file(&kept) {
        println!("the engine's sources are those of {}", kept.display());
        // Writing it again would make Cargo compile the player again.
        if sh.read_file(BUILT).ok().as_ref() != Some(&text) {
            sh.write_file(BUILT, text)?;
        }
        return Ok(());
    }
    engine::run(sh)?;
    sh.remove_path(&folder)?;
    let partial = sh.create_dir(folder)?.join("partial");
    sh.copy_file(BUILT, &partial)?;
    Ok(std::fs::rename(partial, kept)?)
}
