//! The local program that stands in for an image. Its version comes from the records of its package, so nothing runs.

use std::fs;
use std::path::{Path, PathBuf};

use servers::__private::{Installed, command};

use super::command::{Line, Ready};
use super::dockerfile::Image;
use super::group::{Group, Start, short_name};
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

pub(super) fn describe(group: &Group<'_>, image: &Image, context: &Context<'_>, remarks: &mut Remarks) {
    let name = group.service.name;
    let shown = if group.image.is_empty() { "its image" } else { &group.image };
    let finder = Finder::of(group, context);
    let found = match (group.recipe, &group.start) {
        (Some(recipe), _) => {
            recipe.server().inspect_err(|reason| remarks.todo(format!("{name}: {reason}."))).ok()
        }
        (None, Start::Command(line)) => {
            let program = finder.program(line);
            if program.is_none() {
                let first = &line.words[0];
                remarks.todo(format!("{name}: this machine lacks `{first}`. Install or build it, or change the command. Squall runs no `RUN`, and knows no other image's entrypoint."));
            }
            let runtime = RUNTIMES
                .iter()
                .find(|(images, _)| images.split(' ').any(|own| own == short_name(&image.base)));
            runtime.map_or(program, |(_, runtime)| finder.command(runtime))
        }
        (None, _) => {
            remarks.todo(format!("{name}: Squall does not know the command of {shown}. Fill in a local one, or delete the group."));
            None
        }
    };
    if let Some(Ready::Command(probe)) = &group.ready
        && matches!(group.start, Start::Command(_))
        && finder.program(probe).is_none()
    {
        remarks
            .todo(format!("{name}: this machine lacks `{}`. Install it, or change `ready`.", probe.words[0]));
    }
    remarks.stand_ins.push(match found {
        Some(path) => {
            let version = version(&path).unwrap_or("of unknown version".into());
            let place = path
                .strip_prefix(&context.project.root)
                .map_or(path.clone(), |own| context.project.name.join(own));
            format!("{name}: {} ({version}) stands in for {shown}.", place.display())
        }
        None => format!("{name}: nothing stands in for {shown} yet."),
    });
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
