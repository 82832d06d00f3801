//! Finds the test templates in a folder, and the commands of each.

use std::fs;
use std::path::{Path, PathBuf};

/// The folder in which Antithesis looks for templates.
const HOME: &str = "/opt/antithesis/test/v1";
/// The names of the two commands of an application.
pub(crate) const LOAD: &str = "load";
pub(crate) const CHECK: &str = "check";
const HELPER: &str = "helper_";
/// Stops the search for files in a cycle of links.
const DEPTH_MAX: usize = 16;

/// The time at which a command runs. The prefix of its name decides that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    First,
    Parallel,
    Serial,
    Singleton,
    Anytime,
    Eventually,
    Finally,
}

const PREFIXES: [(&str, Phase); 7] = [
    ("first_", Phase::First),
    ("parallel_driver_", Phase::Parallel),
    ("serial_driver_", Phase::Serial),
    ("singleton_driver_", Phase::Singleton),
    ("anytime_", Phase::Anytime),
    ("eventually_", Phase::Eventually),
    ("finally_", Phase::Finally),
];

pub(crate) struct Template {
    pub(crate) name: String,
    pub(crate) folder: PathBuf,
}

impl Phase {
    pub(crate) fn is_last(self) -> bool {
        matches!(self, Phase::Eventually | Phase::Finally)
    }

    /// Returns the phase of `load`, of `check`, or of a file whose name follows that of its template and a slash.
    pub(crate) fn of(name: &str) -> Option<Phase> {
        match name {
            LOAD => Some(Phase::Singleton),
            CHECK => Some(Phase::Finally),
            _ => Phase::of_file(name.rsplit('/').next()?),
        }
    }

    fn of_file(file: &str) -> Option<Phase> {
        PREFIXES.iter().find(|(prefix, _)| file.starts_with(prefix)).map(|(_, phase)| *phase)
    }

    pub(crate) fn is_driver(self) -> bool {
        matches!(self, Phase::Parallel | Phase::Serial | Phase::Singleton)
    }
}

impl Template {
    /// Returns the templates of a folder: itself if it has commands, and otherwise its folders or those in its `test/v1`.
    pub(crate) fn all_in(folder: &str) -> Result<Vec<Template>, String> {
        let root =
            Path::new(folder).canonicalize().map_err(|error| format!("cannot read {folder}: {error}"))?;
        let own = Template { name: name_of(&root), folder: root.clone() };
        if !own.commands()?.is_empty() {
            return Ok(vec![own]);
        }
        let parent = Some(root.join("test/v1")).filter(|parent| parent.is_dir()).unwrap_or(root);
        let mut all = Vec::new();
        for folder in entries(&parent)?.into_iter().filter(|path| path.is_dir()) {
            let template = Template { name: name_of(&folder), folder };
            if !template.name.starts_with(HELPER) && !template.commands()?.is_empty() {
                all.push(template);
            }
        }
        if all.is_empty() {
            let prefixes = PREFIXES.map(|(prefix, _)| prefix).join(", ");
            return Err(format!("{folder} has no test command; the name of one begins with {prefixes}"));
        }
        Ok(all)
    }

    /// Returns the path at which a node sees the template.
    pub(crate) fn home(&self) -> PathBuf {
        Path::new(HOME).join(&self.name)
    }

    /// Returns the file name and the phase of each command.
    pub(crate) fn commands(&self) -> Result<Vec<(String, Phase)>, String> {
        let names =
            entries(&self.folder)?.into_iter().filter(|path| !path.is_dir()).map(|path| name_of(&path));
        Ok(names.filter_map(|name| Phase::of_file(&name).map(|phase| (name, phase))).collect())
    }

    /// Returns the names of the executable files that are neither commands nor helpers.
    pub(crate) fn strays(&self) -> Vec<String> {
        let files = entries(&self.folder).unwrap_or_default().into_iter().filter(|path| is_executable(path));
        let names = files.map(|path| name_of(&path));
        names.filter(|name| Phase::of_file(name).is_none() && !name.starts_with(HELPER)).collect()
    }

    /// Returns all files, with those of the helpers, as paths within the template.
    pub(crate) fn files(&self) -> Result<Vec<PathBuf>, String> {
        let (mut files, mut folders) = (Vec::new(), vec![PathBuf::new()]);
        while let Some(folder) = folders.pop() {
            for path in entries(&self.folder.join(&folder))? {
                let name = name_of(&path);
                if path.is_file() {
                    files.push(folder.join(name));
                } else if path.is_dir() && name != "__pycache__" && !name.starts_with('.') {
                    if folder.iter().count() == DEPTH_MAX {
                        return Err(format!("{} is more than {DEPTH_MAX} folders deep", path.display()));
                    }
                    folders.push(folder.join(name));
                }
            }
        }
        Ok(files)
    }
}

fn entries(folder: &Path) -> Result<Vec<PathBuf>, String> {
    let listed = fs::read_dir(folder).and_then(|all| all.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<PathBuf> =
        listed.map_err(|error| format!("cannot read {}: {error}", folder.display()))?;
    paths.sort();
    Ok(paths)
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn is_executable(path: &Path) -> bool {
    #[cfg(unix)]
    let has_mode = |file: fs::Metadata| std::os::unix::fs::MetadataExt::mode(&file) & 0o111 != 0;
    #[cfg(not(unix))]
    let has_mode = |_| false;
    path.is_file() && path.metadata().is_ok_and(has_mode)
}
