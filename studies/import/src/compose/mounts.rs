//! The files of a service's container: what its image copies, its volumes, its secrets and its configs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use servers::is_program;

use super::command::Line;
use super::dockerfile::Image;
use super::files::Layer;
use super::group::Group;
use super::project::{normalized, text_of};
use super::variables::string;
use super::volumes::{self, Source, Volume};
use super::{Context, Remarks};
use crate::error::ImportError;

/// A mount there would hide programs of this machine.
const SYSTEM_FOLDERS: [&str; 16] = [
    "/",
    "/bin",
    "/etc",
    "/home",
    "/lib",
    "/opt",
    "/root",
    "/run",
    "/sbin",
    "/tmp",
    "/usr",
    "/usr/bin",
    "/usr/local",
    "/usr/local/bin",
    "/usr/sbin",
    "/var",
];
/// The images of databases run its scripts in their first start, and so do the recipes.
pub(super) const INIT_FOLDER: &str = "/docker-entrypoint-initdb.d";

#[derive(Default)]
pub(super) struct Mounts {
    /// By the absolute path on the node.
    pub(super) table: BTreeMap<PathBuf, Mount>,
    /// An absolute path on the node, or a path within the project.
    pub(super) workdir: Option<PathBuf>,
    /// The named volumes, and the folders of the project that only Compose would create.
    volumes: Vec<String>,
    /// Whether Compose lets it write to a folder of the project.
    has_bound_folder: bool,
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Mount {
    /// A path within the project.
    Project(PathBuf),
    Disk,
    /// A template.
    Text(String),
}

impl Mounts {
    pub(super) fn of(
        group: &Group<'_>,
        image: &Image,
        context: &Context<'_>,
        remarks: &mut Remarks,
    ) -> Result<Mounts, ImportError> {
        let (service, project) = (group.service, context.project);
        let mut mounts = Mounts::default();
        let copies = image.copies.iter().filter_map(|(at, real)| Some((at, project.within(real, ".")?)));
        copies.for_each(|(at, source)| mounts.copy(at, source, &project.root));
        let stated = service.last("working_dir").node;
        let stated =
            context.variables.constant(stated).filter(|_| group.recipe.is_none()).inspect(|_| stated.apply());
        let workdir = stated
            .map(|text| normalized(&Path::new("/").join(text)))
            .or(image.workdir.clone())
            .unwrap_or("/".into());
        mounts.enter_folders(&workdir, &project.root);
        mounts.join_copies(&workdir);
        mounts.add_volumes(group, &workdir, context, remarks);
        if let Some(recipe) = group.recipe {
            mounts.table.retain(|at, _| is_for_recipe(at, group));
            // A configuration for the image may name its folder.
            if let Some((_, folder)) =
                recipe.include.as_ref().filter(|(option, _)| group.line().template.contains(option))
            {
                mounts.table.entry(folder.into()).or_insert(Mount::Disk);
            }
        } else {
            mounts.settle(&workdir, group.line(), &project.root);
        }
        for (kind, folder) in [("secrets", "/run/secrets"), ("configs", "/")] {
            for item in service.items(kind) {
                mounts.add_file(item, kind, Path::new(folder), context, remarks)?;
            }
        }
        Ok(mounts)
    }

    /// Returns the path within the project that a path of the container leads to.
    pub(super) fn in_project(&self, path: &Path) -> Option<PathBuf> {
        let path = normalized(&self.workdir.as_deref().unwrap_or(Path::new("")).join(path));
        if path.is_relative() {
            return Some(path);
        }
        match self.holder(&path)? {
            (at, Mount::Project(source)) => Some(normalized(&source.join(path.strip_prefix(at).ok()?))),
            _ => None,
        }
    }

    /// Gives the program its path, if the image has it in a folder of `PATH`.
    pub(super) fn locate_program(&self, line: &mut Line) {
        let Some((name, arguments)) = line.words.first().zip(line.arguments()) else { return };
        let mut paths =
            ["/usr/local/bin", "/usr/bin", "/bin"].into_iter().map(|folder| Path::new(folder).join(name));
        if let Some(path) = paths.find(|path| self.table.contains_key(path)) {
            *line = Line::literal(&[text_of(&path)]).then(arguments);
        }
    }

    /// Returns the scripts that are not executable in the project, of those that have a mount or that `line` names.
    pub(super) fn scripts_without_mode(&self, line: &Line, root: &Path) -> BTreeSet<PathBuf> {
        let words =
            line.words.iter().flat_map(|word| word.split([' ', ';'])).filter(|word| word.contains('/'));
        let lacks_mode = |path: &&Path| {
            let real = self.in_project(path).map(|source| root.join(source));
            real.is_some_and(|real| {
                fs::read(&real).is_ok_and(|bytes| bytes.starts_with(b"#!")) && !is_program(&real)
            })
        };
        words
            .map(Path::new)
            .chain(self.table.keys().map(PathBuf::as_path))
            .filter(lacks_mode)
            .map(Path::to_owned)
            .collect()
    }

    /// Returns the innermost mount at or above a path.
    fn holder<'p>(&self, path: &'p Path) -> Option<(&'p Path, &Mount)> {
        path.ancestors().find_map(|at| Some((at, self.table.get(at)?)))
    }

    /// Two folders that are copied to one place merge.
    fn copy(&mut self, at: &Path, source: PathBuf, root: &Path) {
        let is_taken = self.table.get(at).is_some_and(|earlier| *earlier != Mount::Project(source.clone()));
        if is_taken && root.join(&source).is_dir() {
            self.table.extend(
                entries(root, &source).map(|name| (at.join(&name), Mount::Project(source.join(name)))),
            );
        } else {
            self.table.insert(at.into(), Mount::Project(source));
        }
    }

    /// A file that is copied to the working folder, or above another copy, has gone into an existing folder.
    fn enter_folders(&mut self, workdir: &Path, root: &Path) {
        for (at, mount) in self.table.clone() {
            let Mount::Project(source) = &mount else { continue };
            let is_folder = workdir.starts_with(&at)
                || self.table.keys().any(|inner| inner.starts_with(&at) && *inner != at);
            if let Some(name) = source.file_name().filter(|_| is_folder && root.join(source).is_file()) {
                self.table.remove(&at);
                self.table.insert(at.join(name), mount.clone());
            }
        }
    }

    /// A Dockerfile often copies a folder piece by piece. The whole folder also has the installed packages.
    fn join_copies(&mut self, workdir: &Path) {
        let whole = self.table.iter().find_map(|(at, mount)| {
            let (Mount::Project(source), Ok(rest)) = (mount, at.strip_prefix(workdir)) else { return None };
            source
                .ancestors()
                .nth(rest.components().count())
                .filter(|_| source.ends_with(rest))
                .map(Path::to_owned)
        });
        if let Some(whole) = whole.filter(|_| !is_system(workdir)) {
            self.table.entry(workdir.into()).or_insert(Mount::Project(whole));
        }
    }

    fn add_volumes(
        &mut self,
        group: &Group<'_>,
        workdir: &Path,
        context: &Context<'_>,
        remarks: &mut Remarks,
    ) {
        let root = &context.project.root;
        for item in group.service.items("tmpfs") {
            let at = context
                .variables
                .constant(item.node)
                .and_then(|text| text.split(':').next().map(PathBuf::from));
            self.table.extend(at.filter(|at| at.has_root() && !is_system(at)).map(|at| (at, Mount::Disk)));
        }
        let mut options = Vec::new();
        for (at, Volume { source, node, has_options }) in volumes::of(group.service, context, remarks) {
            let is_read = group.recipe.is_none() || is_for_recipe(&at, group);
            match source {
                // A recipe can only read the project, and a folder that its command names is for its data.
                Source::Bind(path)
                    if group.recipe.is_some()
                        && (!is_read || is_named(&at, group) && root.join(&path).is_dir()) =>
                {
                    remarks.omit("volumes", node, "a recipe starts with empty data and its own settings");
                    self.table.insert(at, Mount::Disk);
                }
                Source::Bind(path) if root.join(&path).exists() && (!is_system(&at) || at == workdir) => {
                    self.has_bound_folder |= root.join(&path).is_dir() && !has_options;
                    self.table.retain(|inner, _| !inner.starts_with(&at));
                    self.table.insert(at, Mount::Project(path));
                }
                _ if is_system(&at) => remarks.omit("volumes", node, "it would hide a folder of the node"),
                Source::Bind(path) => self.add_disk(at, Some(text_of(&path)), root),
                Source::Named(name) => self.add_disk(at, name, root),
            }
            options.extend((has_options && group.recipe.is_none()).then(|| node.place()));
        }
        if !options.is_empty() {
            let name = group.service.name;
            remarks.notes.push(format!(
                "{name}: options of `volumes` have no effect, so even a read-only one is writable ({}).",
                options.join(", ")
            ));
        }
    }

    /// A new volume begins with what the image has there.
    fn add_disk(&mut self, at: PathBuf, name: Option<String>, root: &Path) {
        let is_installed = at.ends_with("node_modules") || at.ends_with(".venv");
        if !is_installed {
            self.volumes.extend(name);
        }
        if !is_installed && !self.in_project(&at).is_some_and(|source| root.join(source).exists()) {
            self.table.insert(at, Mount::Disk);
        }
    }

    /// Sets the working folder, and removes the mounts that are needless or would hide the machine's own files.
    fn settle(&mut self, workdir: &Path, line: &Line, root: &Path) {
        let mut words = line
            .words
            .iter()
            .flat_map(|word| word.split([' ', ':']))
            .filter(|word| Path::new(word).is_relative());
        let is_needed = words.any(|word| {
            [word, &format!("{word}.py")].iter().any(|own| self.in_project(&workdir.join(own)).is_some())
        });
        self.workdir = match self.in_project(workdir) {
            Some(source)
                if is_system(workdir) || self.holder(workdir).is_some_and(|(at, _)| is_system(at)) =>
            {
                Some(source)
            }
            // That folder is read-only, so the node's own is better unless the command names a file in it.
            None if is_system(workdir) => is_needed.then(|| workdir.into()),
            Some(source) if root.join(&source).exists() => Some(workdir.into()),
            _ => {
                self.table.insert(workdir.into(), Mount::Disk);
                Some(workdir.into())
            }
        };
        self.workdir.take_if(|own| own.as_os_str().is_empty());
        for (at, mount) in std::mem::take(&mut self.table) {
            match mount {
                Mount::Project(source) if is_system(&at) => {
                    let is_used = at == workdir || at.ends_with("bin");
                    let files = entries(root, &source)
                        .filter(|name| is_used && root.join(&source).join(name).is_file());
                    let scripts = files.filter(|name| {
                        at.ends_with("bin") || name.extension().is_some_and(|ending| ending == "sh")
                    });
                    self.table
                        .extend(scripts.map(|name| (at.join(&name), Mount::Project(source.join(name)))));
                }
                Mount::Project(source) if self.in_project(&at).as_ref() == Some(&source) => {}
                mount => _ = self.table.insert(at, mount),
            }
        }
    }

    /// Adds a secret or a config. `folder` is the default place of that kind.
    fn add_file(
        &mut self,
        item: Layer<'_>,
        kind: &'static str,
        folder: &Path,
        context: &Context<'_>,
        remarks: &mut Remarks,
    ) -> Result<(), ImportError> {
        let Context { variables, project, files, .. } = context;
        let (source, target) = (item.short_or("source").node, item.get("target").node);
        let name = variables.shown(source);
        let Some(definition) = files.definition(kind, &name) else {
            return Err(item.node.error(format!("`{name}` is not among the top-level `{kind}`")));
        };
        let [file, variable, content] =
            ["file", "environment", "content"].map(|key| definition.get(key).node);
        let path = variables.constant(file).and_then(|text| project.within(definition.folder, text));
        let mount = match path {
            Some(path) => {
                if !project.root.join(&path).exists() {
                    remarks.todo(format!("Create {}.", text_of(&project.name.join(&path))));
                }
                file.apply();
                let is_binary =
                    fs::read(project.root.join(&path)).is_ok_and(|bytes| str::from_utf8(&bytes).is_err());
                if kind == "secrets" && !is_binary {
                    Mount::Text(format!("{{{{ file({}) }}}}", string(&text_of(&path))))
                } else {
                    Mount::Project(path)
                }
            }
            None if variable.is_scalar() => Mount::Text(variables.reference(variable.applied())),
            None if content.is_scalar() => Mount::Text(variables.template(content.text(), content)?),
            None => {
                remarks.todo(format!("Fill in `{name}` of the `{kind}`, which is not in the project."));
                Mount::Text(format!(
                    "{{{{ todo({}) }}}}",
                    string(&format!("the text of {name}, as in env.NAME or file(\"PATH\")"))
                ))
            }
        };
        let at = folder.join(variables.constant(target).inspect(|_| target.apply()).unwrap_or(name));
        source.apply();
        self.table.insert(normalized(&at), mount);
        Ok(())
    }
}

pub(super) fn note_shared_volumes(groups: &[Group<'_>], remarks: &mut Remarks) {
    let mut users: BTreeMap<&str, Vec<&Group<'_>>> = BTreeMap::new();
    for group in groups {
        group.mounts.volumes.iter().for_each(|volume| users.entry(volume).or_default().push(group));
    }
    let mut shared = Vec::new();
    for (volume, mut groups) in users {
        groups.dedup_by_key(|group| group.service.name);
        if groups.iter().map(|group| group.count).sum::<u32>() > 1 {
            let names = Vec::from_iter(groups.iter().map(|group| group.service.name)).join(", ");
            shared.push(format!("the volume {volume} ({names})"));
        }
    }
    if groups.iter().filter(|group| group.mounts.has_bound_folder).map(|group| group.count).sum::<u32>() > 1 {
        shared.push("the project's folders".into());
    }
    if !shared.is_empty() {
        remarks.notes.push(format!(
            "Each node has its own copy of {}, so no other sees what it writes there. If two commands must share files, make one \
             a member of the other's `sidecars`.",
            shared.join(", and of ")
        ));
    }
}

/// A recipe has its own data folder. It reads only the scripts of its first start, and the files that its service names.
fn is_for_recipe(at: &Path, group: &Group<'_>) -> bool {
    let mut texts = group
        .line()
        .words
        .iter()
        .chain(group.env.iter().filter(|(name, _)| name.ends_with("_FILE")).map(|(_, path)| path));
    at.starts_with(INIT_FOLDER) || !is_system(at) && texts.any(|text| text.contains(&text_of(at)))
}

/// Returns whether a group's command has this very path.
fn is_named(at: &Path, group: &Group<'_>) -> bool {
    let mut words = group.line().words.iter().flat_map(|word| word.split([' ', '=']));
    words.any(|word| Path::new(word) == at)
}

fn is_system(at: &Path) -> bool {
    SYSTEM_FOLDERS.iter().any(|own| Path::new(own) == at)
}

fn entries(root: &Path, folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(root.join(folder)).into_iter().flatten().flatten().map(|entry| entry.file_name().into())
}
