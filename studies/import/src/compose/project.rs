//! The folder of the project. The scenario uses no file outside it.

use std::path::{Component, Path, PathBuf};

use servers::outside::DOTENV;

use super::service::Service;
use super::variables::Variables;

pub(super) struct Project {
    pub(super) root: PathBuf,
    /// The root as the scenario names it. Empty for the current folder.
    pub(super) name: PathBuf,
    /// The files of the Compose files' own variables, unless that is only the root's `.env`.
    pub(super) dotenv: Vec<PathBuf>,
}

impl Project {
    /// The project is the folder of the Compose file. It grows to include each build context within `current`.
    pub(super) fn around(
        path: &Path,
        current: &Path,
        services: &[Service<'_>],
        variables: &Variables,
    ) -> Project {
        let file = normalized(&current.join(path));
        let mut root = file.parent().unwrap_or(current).to_owned();
        for service in services {
            let Some(context) = service.build_context(variables) else { continue };
            let common = root.ancestors().find(|above| context.starts_with(above));
            if let Some(wider) = common.filter(|common| common.starts_with(current)) {
                root = wider.into();
            }
        }
        let name = root
            .strip_prefix(current)
            .map_or_else(|_| normalized(path.parent().unwrap_or(path)), Path::to_owned);
        let mut dotenv = Vec::from_iter(
            variables.files.iter().map(|own| own.strip_prefix(&root).unwrap_or(own).to_owned()),
        );
        if dotenv == [Path::new(DOTENV)] {
            dotenv.clear();
        }
        Project { root, name, dotenv }
    }

    /// Returns the path within the project of `text`, which counts from `folder`. A link must stay within it too.
    pub(super) fn within(&self, folder: &Path, text: impl AsRef<Path>) -> Option<PathBuf> {
        let real = normalized(&folder.join(&text));
        let escapes = real
            .canonicalize()
            .ok()
            .zip(self.root.canonicalize().ok())
            .is_some_and(|(own, root)| !own.starts_with(root));
        let inner = real.strip_prefix(&self.root).ok()?;
        (!escapes && !text.as_ref().starts_with("~")).then(|| inner.into())
    }
}

/// Removes each `.`, and each `..` that follows a name.
pub(super) fn normalized(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        match (part, plain.components().next_back()) {
            (Component::CurDir, _) | (Component::ParentDir, Some(Component::RootDir)) => {}
            (Component::ParentDir, Some(Component::Normal(_))) => _ = plain.pop(),
            _ => plain.push(part),
        }
    }
    plain
}

/// Returns a path as a scenario writes it.
pub(super) fn text_of(path: &Path) -> String {
    if path.as_os_str().is_empty() { ".".into() } else { path.to_string_lossy().replace('\\', "/") }
}
