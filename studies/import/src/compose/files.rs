//! The YAML files of a Compose project: the main file, its override, and those that `include` and `extends` name.

use std::path::{Path, PathBuf};

use servers::outside::DOTENV;

use super::Remarks;
use super::project::normalized;
use super::variables::Variables;
use crate::document::{File, Node};
use crate::error::ImportError;

/// The default names, in the order in which Compose tries them.
const NAMES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];
const OVERRIDES: [&str; 4] = [
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
];

pub(super) struct Files(Vec<Source>);

struct Source {
    file: File,
    real: PathBuf,
    /// Whether all its services belong to the project. Otherwise only `extends` reads it.
    is_member: bool,
}

/// A value of a file, with the folder from which its paths count.
#[derive(Clone, Copy)]
pub(super) struct Layer<'a> {
    pub(super) node: Node<'a>,
    pub(super) folder: &'a Path,
}

struct Loader<'a> {
    current: PathBuf,
    variables: &'a mut Variables,
    remarks: &'a mut Remarks,
    sources: Vec<Source>,
}

/// Returns the Compose file that `path` stands for: itself, or the one in that folder.
#[must_use]
pub fn find(path: &Path) -> Option<PathBuf> {
    if path.is_dir() {
        return NAMES.iter().map(|name| normalized(&path.join(name))).find(|path| path.is_file());
    }
    let text = files::read(path).ok()?;
    let has_key = |key: &str| text.lines().any(|line| line.trim_start_matches(['"', '\'']).starts_with(key));
    let name = path.file_name()?.to_string_lossy();
    let has_name = name.contains("compose") && (name.ends_with(".yaml") || name.ends_with(".yml"));
    let is_own = ["model:", "scenario:", "candidates:"].into_iter().any(has_key);
    ((has_name || has_key("services")) && !is_own).then(|| path.into())
}

impl Files {
    pub(super) fn load(
        path: &Path,
        current: &Path,
        variables: &mut Variables,
        remarks: &mut Remarks,
    ) -> Result<Files, ImportError> {
        let mut loader = Loader { current: current.into(), variables, remarks, sources: Vec::new() };
        let real = normalized(&current.join(path));
        loader.add(&real, true, None)?;
        // Compose merges the override only into a file with a default name.
        let has_default_name = NAMES.iter().any(|name| real.ends_with(name));
        if let Some(name) =
            OVERRIDES.iter().find(|name| has_default_name && real.with_file_name(name).is_file())
        {
            loader.remarks.notes.push(format!("{name} is merged in, as in `docker compose up`."));
            loader.add(&real.with_file_name(name), true, None)?;
        }
        Ok(Files(loader.sources))
    }

    /// Returns the project's documents. A later one overrides an earlier one.
    pub(super) fn members(&self) -> impl Iterator<Item = Layer<'_>> {
        self.0.iter().filter(|source| source.is_member).flat_map(Source::documents)
    }

    /// Returns the documents of all files.
    pub(super) fn all(&self) -> impl Iterator<Item = Layer<'_>> {
        self.0.iter().flat_map(Source::documents)
    }

    /// Returns the documents of a file that `extends` names.
    pub(super) fn at<'a>(&'a self, real: &'a Path) -> impl Iterator<Item = Layer<'a>> + use<'a> {
        self.0.iter().filter(move |source| source.real == real).flat_map(Source::documents)
    }

    /// Returns the real path of the file that has a value.
    pub(super) fn path_of(&self, node: Node<'_>) -> Option<&Path> {
        self.0.iter().find(|source| source.file.name == node.file()).map(|source| source.real.as_path())
    }

    /// Returns the real path of a loaded file.
    pub(super) fn known(&self, real: &Path) -> Option<&Path> {
        self.0.iter().map(|source| source.real.as_path()).find(|own| *own == real)
    }

    /// Returns the definition of a secret or a config.
    pub(super) fn definition(&self, kind: &'static str, name: &str) -> Option<Layer<'_>> {
        let all = self.members().flat_map(|document| document.get(kind).fields());
        all.filter(|definition| definition.node.key() == name).last()
    }

    pub(super) fn main_name(&self) -> &str {
        self.0.last().map_or("", |source| &source.file.name)
    }
}

impl Source {
    fn documents(&self) -> impl Iterator<Item = Layer<'_>> {
        self.file.documents().map(|node| Layer { node, folder: self.real.parent().unwrap_or(&self.real) })
    }
}

impl<'a> Layer<'a> {
    pub(super) fn get(self, path: &'a str) -> Layer<'a> {
        Layer { node: self.node.get(path), ..self }
    }

    pub(super) fn fields(self) -> impl Iterator<Item = Layer<'a>> {
        self.node.fields().map(move |node| Layer { node, ..self })
    }

    /// Returns the items of a list. Any other value is its own only item.
    pub(super) fn items(self) -> impl Iterator<Item = Layer<'a>> {
        let only = (self.node.is_scalar() || self.node.is_map()).then_some(self.node);
        self.node.items().chain(only).map(move |node| Layer { node, ..self })
    }

    /// Returns the value itself in its short syntax, or this field of its long syntax.
    pub(super) fn short_or(self, field: &'a str) -> Layer<'a> {
        if self.node.is_scalar() { self } else { self.get(field) }
    }
}

impl Loader<'_> {
    /// Reads the `env_file` of an item of `include`, or else the `.env` beside its file.
    fn add_variables(&mut self, item: Layer<'_>) -> Result<(), ImportError> {
        let real = |path: Layer<'_>| normalized(&path.folder.join(self.variables.peek(path.node)));
        let mut files = Vec::from_iter(item.get("env_file").items().map(real));
        item.get("env_file").node.apply();
        if files.is_empty() {
            let beside = item.short_or("path").items().next().map(|path| real(path).with_file_name(DOTENV));
            files.extend(beside.filter(|file| file.is_file()));
        }
        for file in files.iter().rev() {
            let name = file.strip_prefix(&self.current).unwrap_or(file).display().to_string();
            let conflicts = self.variables.add_defaults(file, &name)?.join(", ");
            if !conflicts.is_empty() {
                self.remarks.notes.push(format!("All services share one set of variables, so an earlier file overrides these of {name}: {conflicts}."));
            }
        }
        Ok(())
    }

    /// Loads a file, and those that it names. `reference` is the file and the line that name this one.
    fn add(
        &mut self,
        real: &Path,
        is_member: bool,
        reference: Option<(&str, usize)>,
    ) -> Result<(), ImportError> {
        if let Some(known) = self.sources.iter_mut().find(|source| source.real == real) {
            known.is_member |= is_member;
            return Ok(());
        }
        let name = real.strip_prefix(&self.current).unwrap_or(real).display().to_string();
        let text = files::read(real).map_err(|error| match reference {
            Some((file, line)) => ImportError::at(file, line, format!("cannot read {name}: {error}")),
            None => ImportError::in_file(&name, error),
        })?;
        let source = Source { file: File::parse(&name, &text)?, real: real.into(), is_member };
        let mut others = Vec::new();
        for document in source.documents() {
            for item in document.get("include").items().filter(|_| is_member) {
                self.add_variables(item)?;
            }
            let includes = document.get("include").items().flat_map(|item| item.short_or("path").items());
            let bases = document.get("services").fields().map(|service| service.get("extends.file"));
            let all = includes
                .filter(|_| is_member)
                .map(|path| (path, true))
                .chain(bases.map(|path| (path, false)));
            for (path, is_member) in all.filter(|(path, _)| path.node.exists()) {
                let text = self.variables.peek(path.node);
                if text.contains("://") {
                    return Err(path
                        .node
                        .error("Squall reads only local files; download this one, and write its path"));
                }
                path.node.apply();
                others.push((normalized(&path.folder.join(text)), is_member, path.node.line()));
            }
        }
        let position = self.sources.len();
        self.sources.push(source);
        for (other, is_member, line) in others {
            self.add(&other, is_member, Some((&name, line)))?;
        }
        // A file overrides those that it includes.
        self.sources[position..].rotate_left(1);
        Ok(())
    }
}
