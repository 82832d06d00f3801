//! A command of a node, and the real files that it starts from.

use std::path::{self, Component, Path, PathBuf};
use std::sync::Arc;

use supervisor::Command;

use super::installed::Installed;
use super::project::Project;
use super::{FOLDER, NodePlan, Source};
use crate::config::ServerGroup;
use crate::lookup;

/// A command, and the setting that it comes from.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    /// The program as the scenario names it.
    pub(crate) name: String,
    pub(super) setting: String,
    pub(crate) command: Command,
    /// The program `env` and its arguments, if the command needs another folder or the node's copy of its program.
    launcher: Option<(PathBuf, Vec<String>)>,
}

/// The project as one node sees it.
pub(super) struct View {
    project: Option<Arc<Project>>,
    installed: Installed,
    workdir: Option<PathBuf>,
    mounts: Vec<(PathBuf, Source)>,
}

impl Job {
    pub(super) fn new(name: String, setting: String, command: Command) -> Job {
        Job { name, setting, command, launcher: None }
    }

    /// Returns the command that the supervisor starts.
    pub(crate) fn launched(&self) -> Command {
        let mut command = self.command.clone();
        if let Some((program, words)) = self.launcher.clone() {
            command.program = program;
            command.args.splice(..0, words);
        }
        command
    }

    /// Returns the same program with other arguments, for a machine without the project.
    pub(crate) fn alone(&self, args: Vec<String>) -> Job {
        let mut job = Job { launcher: None, ..self.clone() };
        job.command.args = args;
        job
    }

    /// Makes the paths absolute, because each node runs in a folder of its own.
    pub(super) fn resolve(
        &mut self,
        program: &str,
        group: &ServerGroup,
        view: &View,
        record: &mut impl FnMut(&str, &Path) -> Result<(), String>,
    ) -> Result<(), String> {
        let command = &mut self.command;
        command.program = view.program(program).map_or_else(|| lookup::find(program, group), Ok)?;
        // A script finds the files beside it by its own path, so the node's copy must run. `setup` may change that.
        let is_copy = view.project.as_ref().is_some_and(|own| own.has_copy(&command.program));
        if !is_copy || group.setup.is_empty() {
            command.check().map_err(|error| error.to_string())?;
        }
        record(&self.name, &command.program)?;
        if is_copy || view.workdir.is_some() {
            let folder = view.workdir.iter().map(|folder| format!("--chdir={}", folder.display()));
            let program =
                if is_copy { program.into() } else { command.program.to_string_lossy().into_owned() };
            self.launcher = Some((lookup::find("env", group)?, folder.chain([program]).collect()));
        }
        let is_real = |arg: &str| {
            !group.files.contains_key(arg.trim_start_matches("./"))
                && view.in_project(Path::new(arg)).is_none()
                && Path::new(arg).is_file()
        };
        for arg in command.args.iter_mut().filter(|arg| is_real(arg)) {
            let absolute = path::absolute(&arg).map_err(|error| format!("{arg}: {error}"))?;
            record(arg, &absolute)?;
            *arg = absolute.to_string_lossy().into_owned();
        }
        command.path = lookup::folders(group);
        if view.project.is_some() {
            command.env.splice(..0, view.installed.variables());
        }
        // Python finds the packages of `pip install --user` through the home folder, which is now the node's.
        command.env.insert(0, ("PYTHONUSERBASE".into(), "/squall-home/.local".into()));
        Ok(())
    }
}

impl View {
    /// The node also looks for installed packages in the project's folders `further_homes`.
    pub(super) fn of(node: &NodePlan, further_homes: &[PathBuf]) -> View {
        let (project, workdir, mounts) = (node.project.clone(), node.workdir.clone(), node.mounts.clone());
        let mut view = View { project, installed: Installed::default(), workdir, mounts };
        if let Some(project) = &view.project {
            view.installed = Installed::near(&project.root, &[&view.homes(), further_homes].concat());
        }
        view
    }

    /// Returns the paths within the project at which the node works, or to which it has a link.
    pub(super) fn homes(&self) -> Vec<PathBuf> {
        let links = self.mounts.iter().filter(|(_, source)| source.is_link()).map(|(at, _)| at.as_path());
        [Path::new(".")].into_iter().chain(links).filter_map(|place| self.in_project(place)).collect()
    }

    /// Returns the real file of a program that the project has or has installed.
    fn program(&self, name: &str) -> Option<PathBuf> {
        if !name.contains('/') {
            return self.installed.program(name);
        }
        Some(self.project.as_ref()?.root.join(self.in_project(Path::new(name))?))
            .filter(|path| path.is_file())
    }

    /// Returns the path within the project that a path of a command leads to.
    pub(super) fn in_project(&self, path: &Path) -> Option<PathBuf> {
        self.project.as_ref()?;
        let folder = self.workdir.as_deref().unwrap_or(Path::new(FOLDER));
        Some(followed(&folder.join(path), &self.mounts).strip_prefix(FOLDER).ok()?.into())
    }
}

/// Returns an absolute path of a node without `..`, and without the links among its `mounts`.
pub(super) fn followed(path: &Path, mounts: &[(PathBuf, Source)]) -> PathBuf {
    let mut reached = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir {
            reached.pop();
        } else {
            reached.push(part);
        }
        if let Some((_, Source::Link(target))) = mounts.iter().find(|(at, _)| *at == reached) {
            reached.clone_from(target);
        }
    }
    reached
}
