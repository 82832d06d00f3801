//! The local program that stands in for an image. Its version comes from the records of its package, so nothing runs.

use std::fs;
use std::path::{Path, PathBuf};

use servers::lookup::command;
use servers::plan::Installed;

use super::command::{Line, Ready};
use super::dockerfile::Image;
use super::group::{Group, Start};
use super::image::short_name;
use super::mounts::Mount;
use super::{Context, Remarks};

/// The images of languages, and the program of each.
const RUNTIMES: [(&str, &str); 7] = [
    ("python uv", "python3"),
    ("node", "node"),
    ("ruby", "ruby"),
    ("php", "php"),
    ("golang", "go"),
    ("openjdk eclipse-temurin amazoncorretto", "java"),
    ("bun", "bun"),
];

/// These only hand their arguments on, so they stand in for no image.
const LAUNCHERS: [&str; 4] = ["sh", "bash", "env", "sleep"];

pub(super) fn describe(group: &Group<'_>, image: &Image, context: &Context<'_>, remarks: &mut Remarks) {
    let (name, project) = (group.service.name, context.project);
    let shown = if group.image.is_empty() { "its image" } else { &group.image };
    let finder = Finder::of(group, context);
    let missing = format!("{name}: nothing stands in for {shown} yet.");
    let local = |path: PathBuf| {
        let version = version(&path).unwrap_or("of unknown version".into());
        let place = path.strip_prefix(&project.root).map_or(path.clone(), |own| project.name.join(own));
        format!("{name}: {} ({version}) stands in for {shown}.", place.display())
    };
    if group.recipe.is_some() && image.has_run {
        remarks.todo(format!("{name}: install here what the `RUN` lines of its Dockerfile add to the server, if the test needs that."));
    }
    let sentence = match (group.recipe, &group.start) {
        (Some(recipe), _) => recipe
            .server()
            .inspect_err(|reason| remarks.todo(format!("{name}: {reason}.")))
            .map_or(missing, local),
        (None, Start::Command(line)) => {
            finder.note_missing(line, image, remarks);
            let runtime = RUNTIMES
                .iter()
                .find(|(images, _)| images.split(' ').any(|own| own == short_name(&image.base)));
            let is_launcher =
                line.program().is_some_and(|own| LAUNCHERS.contains(&own)) || finder.is_own(line);
            match runtime {
                Some((_, runtime)) => finder.command(runtime).map_or(missing, local),
                None if is_launcher => {
                    format!("{name}: its command uses this machine's programs in place of those of {shown}.")
                }
                None => finder.program(line).map_or(missing, local),
            }
        }
        (None, _) => {
            remarks.todo(format!("{name}: Squall does not know the command of {shown}. Fill in a local one, or delete the group."));
            missing
        }
    };
    remarks.stand_ins.push(sentence);
}

/// Finds programs as the group's nodes will.
struct Finder<'a> {
    group: &'a Group<'a>,
    root: &'a Path,
    installed: Installed,
}

impl<'a> Finder<'a> {
    fn of(group: &'a Group<'a>, context: &'a Context<'_>) -> Finder<'a> {
        let linked = group
            .mounts
            .table
            .values()
            .filter_map(|mount| if let Mount::Project(path) = mount { Some(path.clone()) } else { None });
        let homes = Vec::from_iter(group.mounts.in_project(Path::new(".")).into_iter().chain(linked));
        Finder {
            group,
            root: &context.project.root,
            installed: Installed::near(&context.project.root, &homes),
        }
    }

    /// Adds the steps for the programs that `line` and the group's probe need.
    fn note_missing(&self, line: &Line, image: &Image, remarks: &mut Remarks) {
        let name = self.group.service.name;
        let lacked = |line: &Line| {
            line.words.first().filter(|first| !first.contains("${") && self.program(line).is_none()).cloned()
        };
        match lacked(line) {
            Some(first) if image.has_run => remarks.todo(format!("{name}: install or build `{first}`, since Squall runs no `RUN` of its Dockerfile.")),
            Some(first) => remarks.todo(format!(
                "{name}: this machine has no program `{first}`. Install it, or if it is an argument for the image's entrypoint, add that."
            )),
            None if image.has_run && self.installed.is_empty() => {
                remarks.todo(format!("{name}: install or build here what the `RUN` lines of its Dockerfile do. A built file needs its path in `command` or `mounts`."));
            }
            None => {}
        }
        if let Some(Ready::Command(probe)) = &self.group.ready {
            remarks.todos.extend(lacked(probe).map(|first| {
                format!("{name}: this machine has no program `{first}`. Install it, or change `ready`.")
            }));
        }
    }

    /// Returns whether a line starts a file of the project.
    fn is_own(&self, line: &Line) -> bool {
        line.words.first().is_some_and(|first| {
            first.contains('/') && self.group.mounts.in_project(Path::new(first)).is_some()
        })
    }

    fn command(&self, name: &str) -> Option<PathBuf> {
        self.installed.program(name).or_else(|| command(name))
    }

    fn program(&self, line: &Line) -> Option<PathBuf> {
        let first = line.words.first()?;
        match self.group.mounts.in_project(Path::new(first)) {
            _ if !first.contains('/') => self.command(first),
            Some(path) => Some(self.root.join(path)).filter(|real| real.is_file()),
            None => command(first),
        }
    }
}

/// Returns a package with its version, as in `redis-tools 7.0.15`.
fn version(program: &Path) -> Option<String> {
    let real = program.canonicalize().ok()?;
    of_conda(&real).or_else(|| of_debian(&real)).or_else(|| of_path(&real))
}

/// conda has a file `NAME-VERSION-BUILD.json` for each package, which lists its files.
fn of_conda(real: &Path) -> Option<String> {
    let prefix = real.ancestors().find(|folder| folder.join("conda-meta").is_dir())?;
    let record = file_with(
        &prefix.join("conda-meta"),
        "json",
        &format!("\"{}\"", real.strip_prefix(prefix).ok()?.display()),
    )?;
    let (name, version) = record.rsplit_once('-')?.0.rsplit_once('-')?;
    Some(format!("{name} {version}"))
}

/// dpkg has a file `NAME[:ARCHITECTURE].list` for each package; see deb-version(7) for the parts of a version.
fn of_debian(real: &Path) -> Option<String> {
    let folder = Path::new("/var/lib/dpkg");
    let without_usr = real.strip_prefix("/usr").map(|rest| Path::new("/").join(rest));
    let mut paths = [real.into()].into_iter().chain(without_usr);
    let record = paths.find_map(|path: PathBuf| {
        file_with(&folder.join("info"), "list", &format!("\n{}\n", path.display()))
    })?;
    let name = record.split(':').next()?;
    let status = fs::read_to_string(folder.join("status")).ok()?;
    let entry = status
        .split("\n\n")
        .find(|entry| entry.lines().next().and_then(|line| line.strip_prefix("Package: ")) == Some(name))?;
    let full = entry.lines().find_map(|line| line.strip_prefix("Version: "))?;
    let version = full.split_once(':').map_or(full, |(_, rest)| rest).split(['-', '+']).next()?;
    Some(format!("{name} {version}"))
}

/// pyenv, nvm, asdf and Homebrew keep each version in a folder of that name.
fn of_path(real: &Path) -> Option<String> {
    let is_version =
        |name: &&str| name.split('.').count() == 3 && name.split('.').all(|part| part.parse::<u32>().is_ok());
    let names = real.parent()?.iter().filter_map(|part| Some(part.to_str()?.trim_start_matches('v')));
    names.rev().find(is_version).map(|version| format!("version {version}"))
}

/// Returns the stem of a file in `folder` that has a text.
fn file_with(folder: &Path, ending: &str, text: &str) -> Option<String> {
    let paths = fs::read_dir(folder).ok()?.flatten().map(|entry| entry.path());
    let found = paths
        .filter(|path| path.extension().is_some_and(|own| own == ending))
        .filter(|path| fs::read_to_string(path).is_ok_and(|own| own.contains(text)))
        .min()?;
    Some(found.file_stem()?.to_string_lossy().into_owned())
}
