//! The present state of what programs take from the real machine. Equal inputs give an equal run.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, SystemTime};

use xxhash_rust::xxh3::{Xxh3, xxh3_64};

use crate::command::Command;
use crate::inputs::Input;
use crate::traced::calls::{find_command, variables};

/// A larger file counts as changed whenever it has been written.
const HASHED_BYTES_MAX: u64 = 1 << 28;

pub(crate) fn stamp(input: &Input) -> u64 {
    let found = match input {
        Input::File(path) => {
            let mode = path.symlink_metadata().ok().map(|file| file.mode());
            format!("{mode:?} {:?} {:?}", contents(path), fs::read_link(path).ok())
        }
        Input::Listing(path) => {
            let is_output =
                |entry: &Path| ["squall.lock", ".squall-files"].iter().any(|own| entry.join(own).exists());
            format!("{:?}", names(path, &|entry| !is_output(entry)))
        }
        Input::Modules(path) => {
            let is_package = |entry: &Path| entry.is_dir() && !names(entry, &is_module).is_empty();
            format!("{:?}", names(path, &|entry| is_module(entry) || is_package(entry)))
        }
        Input::Command(name, folders) => {
            format!("{:?}", find_command(name.as_os_str(), folders, &Default::default()))
        }
    };
    xxh3_64(found.as_bytes())
}

pub(crate) fn environment_stamp(command: &Command) -> u64 {
    // The current folder stays visible in `/tmp`.
    xxh3_64(
        format!("{:?}", (variables(command), std::env::home_dir(), std::env::current_dir().ok())).as_bytes(),
    )
}

/// Returns the time of a regular file's last change, which no program can set.
pub(crate) fn changed_at(path: &Path) -> Option<SystemTime> {
    let file = path.metadata().ok().filter(fs::Metadata::is_file)?;
    Some(
        SystemTime::UNIX_EPOCH
            + Duration::new(file.ctime().try_into().ok()?, file.ctime_nsec().try_into().ok()?),
    )
}

fn contents(path: &Path) -> Option<u64> {
    let length = path.metadata().ok().filter(fs::Metadata::is_file)?.len();
    if length > HASHED_BYTES_MAX {
        return Some(xxh3_64(format!("{length} {:?}", changed_at(path)).as_bytes()));
    }
    let (mut file, mut hasher, mut buffer) = (File::open(path).ok()?, Xxh3::new(), vec![0; 1 << 16]);
    loop {
        match file.read(&mut buffer).ok()? {
            0 => return Some(hasher.digest()),
            count => hasher.update(&buffer[..count]),
        }
    }
}

fn names(folder: &Path, counts: &dyn Fn(&Path) -> bool) -> Vec<OsString> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut names =
        Vec::from_iter(entries.filter(|entry| counts(&entry.path())).map(|entry| entry.file_name()));
    names.sort();
    names
}

/// Python finds a cached module only through its source.
fn is_module(path: &Path) -> bool {
    let is_cached = path.parent().is_some_and(|folder| folder.ends_with("__pycache__"));
    !is_cached && path.extension().is_some_and(|ending| ["py", "pyc", "so"].iter().any(|own| ending == *own))
}

/// Returns whether an input is part of the real machine, and not of a run, whose own files are in `root`.
pub(in crate::traced) fn is_outside(input: &Input, root: &Path) -> bool {
    let (Input::File(path) | Input::Listing(path) | Input::Modules(path)) = input else { return true };
    let own = [root, "/proc".as_ref(), "/sys".as_ref(), "/dev".as_ref()];
    path.is_absolute() && !own.iter().any(|own| path.starts_with(own))
}
