//! Bypasses the shims of version managers such as pyenv, rbenv and asdf.
//!
//! A shim is a shell script that would run at every start of a node, for longer than most runs take. It would also miss
//! a project's `.python-version`, because a node has a folder of its own.

use std::collections::BTreeMap;
use std::env;
use std::ffi::OsString;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};

/// Returns the program behind `path` if that is a shim, as its manager chooses it for the current folder.
pub fn behind(path: &Path) -> Option<PathBuf> {
    chosen(path, &Choice::default())
}

/// What a manager chooses a version by, where it differs from Squall's own.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Choice {
    pub(crate) folder: Option<PathBuf>,
    /// Such as `PYENV_VERSION`.
    pub(crate) variables: Vec<(String, String)>,
}

pub(crate) fn chosen(path: &Path, choice: &Choice) -> Option<PathBuf> {
    static KNOWN: Mutex<BTreeMap<(PathBuf, Choice), Option<PathBuf>>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    known.entry((path.into(), choice.clone())).or_insert_with(|| ask_manager(path, choice)).clone()
}

fn ask_manager(path: &Path, choice: &Choice) -> Option<PathBuf> {
    let root = path.parent().filter(|folder| folder.ends_with("shims"))?.parent()?;
    let manager = root.file_name()?.to_str()?.trim_start_matches('.');
    let manager =
        Some(root.join("bin").join(manager)).filter(|own| own.is_file()).or_else(|| in_path(manager))?;
    let (name, mut manager) = (path.file_name()?, Command::new(manager));
    manager.envs(choice.variables.clone()).current_dir(choice.folder.as_deref().unwrap_or(".".as_ref()));
    let which = crate::forking(|| manager.arg("which").arg(name).stderr(Stdio::null()).output()).ok()?;
    let found = PathBuf::from(String::from_utf8(which.stdout).ok()?.trim_end());
    (found.is_absolute() && found.is_file()).then_some(found)
}

/// Returns a `PATH` in which a script that begins with `#!/usr/bin/env NAME` finds the interpreter before its shim.
pub(crate) fn interpreter_path(script: &Path) -> Option<OsString> {
    let mut head = Vec::new();
    File::open(script).ok()?.take(256).read_to_end(&mut head).ok()?;
    let line = head.strip_prefix(b"#!/usr/bin/env ")?.split(|byte| *byte == b'\n').next()?;
    let name = str::from_utf8(line).ok()?.split_whitespace().find(|word| *word != "-S")?;
    let folder = behind(&in_path(name)?)?.parent()?.to_path_buf();
    let others = env::var_os("PATH")?;
    env::join_paths([folder].into_iter().chain(env::split_paths(&others))).ok()
}

/// Looks a command up as a shell does.
#[must_use]
pub fn in_path(name: &str) -> Option<PathBuf> {
    let folders = Vec::from_iter(env::split_paths(&env::var_os("PATH")?));
    if cfg!(windows) {
        return crate::windows::find(name, &folders);
    }
    folders.iter().find_map(|folder| program_at(&folder.join(name)))
}

/// Returns the file of a command. On Windows, its path may lack an ending such as `.exe`.
#[must_use]
pub fn program_at(path: &Path) -> Option<PathBuf> {
    let with_ending = if cfg!(windows) { crate::windows::with_ending(path) } else { None };
    with_ending.or_else(|| path.is_file().then(|| path.into()))
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    #[test]
    fn a_manager_names_the_program_behind_its_shim() {
        let home = tempfile::tempdir().unwrap();
        let root = home.path().join(".manager");
        fs::create_dir_all(root.join("bin")).unwrap();
        // `env which sh` prints the shell's path, as `pyenv which python` does the interpreter's.
        symlink("/usr/bin/env", root.join("bin/manager")).unwrap();
        if super::in_path("which").is_some() {
            assert!(super::behind(&root.join("shims/sh")).is_some_and(|path| path.ends_with("bin/sh")));
        }
        assert_eq!(super::behind(&root.join("bin/sh")), None);
    }
}
