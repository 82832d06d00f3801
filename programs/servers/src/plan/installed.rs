//! The packages that a project has installed for itself: a virtual environment of Python, and `node_modules`.

use std::fs;
use std::path::{Path, PathBuf};

pub(super) const NODE_MODULES: &str = "node_modules";

/// The packages that apply to one group.
#[derive(Debug, Default)]
pub struct Installed {
    environment: Option<PathBuf>,
    /// The folders with their commands.
    folders: Vec<PathBuf>,
}

impl Installed {
    /// Looks in each of the project's folders `homes`, and above it up to the `root`. The first find counts.
    #[must_use]
    pub fn near(root: &Path, homes: &[PathBuf]) -> Installed {
        let above = homes.iter().flat_map(|home| home.ancestors());
        let places = Vec::from_iter(above.map(|folder| root.join(folder)).chain([root.into()]));
        let environment_in = |place: &PathBuf| {
            let entries = fs::read_dir(place).ok()?.flatten().map(|entry| entry.path());
            entries.filter(|path| is_environment(path)).min()
        };
        let environment = places.iter().find_map(environment_in);
        let modules =
            places.iter().map(|place| place.join(NODE_MODULES).join(".bin")).find(|folder| folder.is_dir());
        let folders = environment.iter().map(|folder| folder.join("bin")).chain(modules).collect();
        Installed { environment, folders }
    }

    /// Returns the real file of a command.
    #[must_use]
    pub fn program(&self, name: &str) -> Option<PathBuf> {
        self.folders.iter().map(|folder| folder.join(name)).find(|path| path.is_file())
    }

    /// Returns whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.folders.is_empty()
    }

    /// Returns the variables that an activated environment sets.
    pub(super) fn variables(&self) -> Vec<(String, String)> {
        let text = |path: &PathBuf| path.to_string_lossy().into_owned();
        let folders = Vec::from_iter(self.folders.iter().map(text).chain([supervisor::COMMANDS.into()]));
        let environment = self.environment.iter().map(|folder| ("VIRTUAL_ENV".into(), text(folder)));
        environment.chain([("PATH".into(), folders.join(":"))]).collect()
    }
}

pub(super) fn is_environment(real: &Path) -> bool {
    real.join("pyvenv.cfg").is_file()
}

/// Returns a text that changes with the versions of the packages, if this folder has installed ones.
pub(super) fn versions_in(real: &Path) -> Option<Vec<String>> {
    let entries = |folder: PathBuf| fs::read_dir(folder).into_iter().flatten().flatten();
    if real.ends_with(NODE_MODULES) {
        // npm, pnpm and Yarn each list what they have installed.
        let lists = [".package-lock.json", ".pnpm/lock.yaml", ".yarn-integrity", ".yarn-state.yml"];
        return Some(lists.iter().filter_map(|name| fs::read_to_string(real.join(name)).ok()).collect());
    }
    if !is_environment(real) {
        return None;
    }
    let packages = entries(real.join("lib")).flat_map(|python| entries(python.path().join("site-packages")));
    let mut names = Vec::from_iter(packages.filter_map(|entry| entry.file_name().into_string().ok()));
    names.retain(|name| name.ends_with(".dist-info"));
    names.sort();
    Some(names)
}
