//! Finds the programs and files that a group's commands name.

use std::fs;
use std::path::{self, Path, PathBuf};

use crate::config::ServerGroup;

/// Servers are often installed here, which is not in an ordinary user's `PATH`.
const SYSTEM_FOLDERS: [&str; 3] = ["/usr/local/sbin", "/usr/sbin", "/sbin"];

/// Returns the folders in which to look after `PATH`.
pub(crate) fn folders(group: &ServerGroup) -> Vec<PathBuf> {
    let own = group.path.iter().filter_map(|pattern| path::absolute(expand(pattern)?).ok());
    own.chain(SYSTEM_FOLDERS.map(PathBuf::from)).collect()
}

/// Returns the absolute path of a program or file.
pub(crate) fn find(name: &str, group: &ServerGroup) -> Result<PathBuf, String> {
    file(name, group).map(|path| supervisor::behind(&path).unwrap_or(path))
}

/// Returns the file of a command in `PATH` or in a folder of servers. It starts no program.
#[must_use]
pub fn command(name: &str) -> Option<PathBuf> {
    file(name, &ServerGroup::empty("n")).ok().filter(|path| supervisor::is_program(path))
}

/// Like [`find`], but returns the shim of a version manager, which it would have to ask.
pub(crate) fn file(name: &str, group: &ServerGroup) -> Result<PathBuf, String> {
    let command = || {
        let mut others = folders(group).into_iter().map(|folder| folder.join(name));
        supervisor::in_path(name)
            .or_else(|| others.find(|path| path.is_file()))
            .filter(|_| !name.contains('/'))
    };
    let found = command().or_else(|| Path::new(name).is_file().then(|| path::absolute(name).ok())?);
    found.ok_or_else(|| match &group.packages[..] {
        _ if group.files.contains_key(name.trim_start_matches("./")) => {
            format!("{name} is one of `files`; start it through its interpreter, as in `sh {name}`")
        }
        [] if name.contains('/') => format!("there is no file {name}"),
        [] => format!("there is no program {name} in PATH; install it, or add its folder to `path`"),
        packages => format!("{name} is not installed; on Debian, run `apt install {}`", packages.join(" ")),
    })
}

fn expand(pattern: &str) -> Option<PathBuf> {
    let Some((parent, rest)) = pattern.split_once("/*/") else { return Some(pattern.into()) };
    let version = |entry: &fs::DirEntry| -> Vec<u64> {
        let name = entry.file_name();
        name.to_string_lossy()
            .split(|c: char| !c.is_ascii_digit())
            .filter_map(|part| part.parse().ok())
            .collect()
    };
    let entries = fs::read_dir(parent).ok()?.flatten().filter(|entry| entry.path().join(rest).is_dir());
    entries.max_by_key(|entry| (version(entry), entry.file_name())).map(|entry| entry.path().join(rest))
}
