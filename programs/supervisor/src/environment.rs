//! The fixed environment of a program.

use std::collections::BTreeMap;
use std::env;
use std::ffi::OsString;
use std::path::PathBuf;

use crate::command::Command;
use crate::shims;

/// These choose the code that a program runs, so they pass from the user if they name something that exists.
const LIBRARIES: &[&str] = &[
    "LD_LIBRARY_PATH",
    "VIRTUAL_ENV",
    "CONDA_PREFIX",
    "PYTHONPATH",
    "PYTHONHOME",
    "NODE_PATH",
    "GEM_HOME",
    "GEM_PATH",
    "RUBYLIB",
    "JAVA_HOME",
    "CLASSPATH",
    "DOTNET_ROOT",
    "ERL_LIBS",
];

/// On the wall clock a program finds its interpreter itself, with these.
const SHELL: &[&str] = &[
    "PATH",
    "HOME",
    "PYENV_ROOT",
    "PYENV_VERSION",
    "ASDF_DIR",
    "ASDF_DATA_DIR",
    "RBENV_ROOT",
    "RBENV_VERSION",
];

/// Programs on Windows find the system's and the user's libraries with these.
const WINDOWS: &[&str] = &[
    "SYSTEMROOT",
    "SYSTEMDRIVE",
    "WINDIR",
    "COMSPEC",
    "PATHEXT",
    "PROGRAMFILES",
    "USERPROFILE",
    "APPDATA",
    "LOCALAPPDATA",
];

const FIXED: &[(&str, &str)] = &[
    ("LANG", "C.UTF-8"),
    ("TZ", "UTC"),
    // Caches and logs would pass from one run to the next.
    ("PYTHONDONTWRITEBYTECODE", "1"),
    ("npm_config_logs_dir", "/dev/null"),
    ("npm_config_logs_max", "0"),
    // These would use sockets and rings that the supervisor refuses.
    ("npm_config_update_notifier", "false"),
    ("DOTNET_EnableDiagnostics", "0"),
    ("UV_USE_IO_URING", "0"),
];

type Variables = BTreeMap<OsString, OsString>;

/// Returns the variables of `command`. `places` are those that name its folders.
pub(crate) fn variables(
    command: &Command,
    places: impl IntoIterator<Item = (&'static str, OsString)>,
) -> Variables {
    // Java's class path may end in `*`.
    let exists = |path: PathBuf| path.ends_with("*") || path.exists();
    let libraries = inherited(LIBRARIES).filter(|(_, paths)| env::split_paths(paths).any(exists));
    // The program runs in another folder.
    let absolute =
        |paths: &OsString| env::join_paths(env::split_paths(paths).flat_map(std::path::absolute)).ok();
    let libraries = libraries.map(|(name, paths)| (name, absolute(&paths).unwrap_or(paths)));
    let fixed = FIXED.iter().map(|(name, value)| (*name, value.into()));
    let own = command.env.iter().map(|(name, value)| (name.into(), value.into()));
    libraries.chain(fixed).chain(places).map(|(name, value)| (name.into(), value)).chain(own).collect()
}

/// Returns the variables of a program that sees the real machine.
pub(crate) fn real(command: &Command) -> Variables {
    let path = shims::interpreter_path(&command.program).map(|path| ("PATH", path));
    let folder = |name| (name, command.folder.clone().into());
    let mut places = Vec::from_iter(inherited(SHELL).chain(path).chain([folder("TMPDIR")]));
    if cfg!(windows) {
        // Python ignores `LANG` there, and would read messages in the local code page.
        places.extend(inherited(WINDOWS).chain([folder("TEMP"), folder("TMP"), ("PYTHONUTF8", "1".into())]));
    }
    variables(command, places)
}

fn inherited(names: &[&'static str]) -> impl Iterator<Item = (&'static str, OsString)> {
    names.iter().filter_map(|name| Some((*name, env::var_os(name)?)))
}
