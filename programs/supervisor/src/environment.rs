//! The fixed environment of a program.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};

use crate::command::Command;

/// The variables that pass from the user to the program, because they locate interpreters and libraries.
const INHERITED: &[&str] = &[
    "PATH",
    "HOME",
    "LD_LIBRARY_PATH",
    "VIRTUAL_ENV",
    "CONDA_PREFIX",
    "PYTHONPATH",
    "PYTHONHOME",
    "PYENV_ROOT",
    "PYENV_VERSION",
    "ASDF_DIR",
    "ASDF_DATA_DIR",
    "NODE_PATH",
    "RBENV_ROOT",
    "RBENV_VERSION",
    "GEM_HOME",
    "GEM_PATH",
    "RUBYLIB",
    "JAVA_HOME",
    "CLASSPATH",
    "DOTNET_ROOT",
    "SYSTEMROOT",
];

const FIXED: &[(&str, &str)] = &[("LANG", "C.UTF-8"), ("TZ", "UTC"), ("PYTHONDONTWRITEBYTECODE", "1")];

/// Returns the variables of `command`, given the name by which the program knows its folder.
pub(crate) fn variables(command: &Command, folder: &OsStr) -> BTreeMap<OsString, OsString> {
    let inherited = INHERITED.iter().filter_map(|name| Some((name.into(), std::env::var_os(name)?)));
    let fixed = FIXED.iter().map(|(name, value)| (name.into(), value.into()));
    let own = command.env.iter().map(|(name, value)| (name.into(), value.into()));
    inherited.chain(fixed).chain([("TMPDIR".into(), folder.into())]).chain(own).collect()
}
