//! The files that make up a program: its binary, the files among its arguments, and those beside it that its runs have read.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Component, Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use sim_core::env::fingerprint::content_hash;
use supervisor::Command;

/// Folders of installed libraries.
const FOREIGN: [&str; 3] = ["node_modules", "site-packages", "vendor"];

/// The hash of each file when this process first needed it.
fn hashes() -> MutexGuard<'static, BTreeMap<PathBuf, Option<u64>>> {
    static HASHES: Mutex<BTreeMap<PathBuf, Option<u64>>> = Mutex::new(BTreeMap::new());
    HASHES.lock().unwrap_or_else(PoisonError::into_inner)
}

fn hash(path: &Path) -> Option<u64> {
    let read =
        || path.is_file().then(|| fs::read(path).ok()).flatten().map(|contents| content_hash(&contents));
    *hashes().entry(path.into()).or_insert_with(read)
}

/// Returns the folder of a script, which is the program itself or else the first file among its arguments. Some
/// runtimes follow links and `..` before they import, so the real folder comes too.
pub(crate) fn folders_of(command: &Command, is_script: bool) -> Vec<PathBuf> {
    let mut files = command.args.iter().map(Path::new).filter(|arg| arg.is_absolute() && arg.is_file());
    let main = files.next().filter(|_| !is_script).unwrap_or(&command.program);
    let real = main.canonicalize().ok().filter(|real| real != main);
    let folders = [main].into_iter().chain(real.as_deref()).filter_map(Path::parent);
    // Below the root are all files of the system.
    folders.filter(|folder| folder.parent().is_some()).map(Path::to_owned).collect()
}

/// Notes the files that a run has opened.
pub(crate) fn note(opened: &[PathBuf]) {
    for path in opened.iter().filter(|path| !path.iter().any(|part| FOREIGN.iter().any(|name| part == *name)))
    {
        hash(source_of_bytecode(path).as_ref().unwrap_or(path));
    }
}

/// Python does not open `a.py` if it has a valid `__pycache__/a.cpython-311.pyc`.
fn source_of_bytecode(path: &Path) -> Option<PathBuf> {
    let cache = path.parent().filter(|folder| folder.ends_with("__pycache__"))?;
    Some(cache.with_file_name(path.file_prefix()?).with_extension("py"))
}

/// Returns the name and the hash of each known file. `words` are the scenario's `bin` and `args`, and `stored` the names
/// that a capsule has.
pub(crate) fn of(command: &Command, words: &[&str], stored: &[&str]) -> Vec<(String, u64)> {
    let paths = [command.program.as_path()].into_iter().chain(command.args.iter().map(Path::new));
    let named: BTreeMap<&Path, &str> = paths.zip(words.iter().copied()).collect();
    let mut files =
        Vec::from_iter(named.iter().filter_map(|(path, name)| Some((name.to_string(), hash(path)?))));
    let is_below = |name: &Path| name.components().all(|part| matches!(part, Component::Normal(_)));
    let modules =
        stored.iter().filter(|name| !words.contains(name)).map(Path::new).filter(|name| is_below(name));
    for folder in &command.sources {
        note(&Vec::from_iter(modules.clone().map(|name| folder.join(name))));
        for (path, hash) in hashes().iter().filter(|(path, _)| !named.contains_key(path.as_path())) {
            let name = path.strip_prefix(folder).ok().filter(|name| is_below(name)).and_then(Path::to_str);
            files.extend(name.filter(|name| !words.contains(name)).map(String::from).zip(*hash));
        }
    }
    files
}
