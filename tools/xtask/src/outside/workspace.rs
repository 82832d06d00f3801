//! Generates a workspace from copies of crates that depend on Squall.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use xshell::Shell;

use super::packages::{self, Packages};
use super::tree::{self, Tree};
use crate::project::{self, root};
use crate::release::crates::with_published_profiles;

/// The dependencies that async examples inherit.
const INHERITED: &str = "[workspace.dependencies]
squall = { path = \"../..\", default-features = false, features = [\"cli\"] }
squall-tokio = { path = \"../../squall-tokio\" }
";

/// Optimising the generic code of their libraries takes longer than it saves in the tests of these crates.
const UNOPTIMISED: [&str; 4] = ["grpc", "libraries", "my-service", "notes"];

/// The origin of Squall's crates.
pub enum Source<'a> {
    Packages(&'a Packages),
    Git(&'a str),
}

pub struct Member {
    /// The name of its package and its main binary.
    pub name: String,
    pub folder: PathBuf,
}

pub struct Workspace<'a> {
    pub members: Vec<Member>,
    folder: PathBuf,
    source: Source<'a>,
}

impl<'a> Workspace<'a> {
    pub fn new(folder: PathBuf, source: Source<'a>) -> Workspace<'a> {
        Workspace { members: Vec::new(), folder, source }
    }

    /// Adds every crate below `folder`.
    pub fn add_crates(&mut self, folder: &Path) -> Result<()> {
        let all = tree::read(folder)?;
        for (manifest, text) in all.iter().filter(|(path, _)| path.ends_with("Cargo.toml")) {
            let (true, Some(inner)) = (str::from_utf8(text)?.contains("[package]"), manifest.parent()) else {
                continue;
            };
            self.add(tree::read(&folder.join(inner))?)?;
        }
        Ok(())
    }

    pub fn add(&mut self, mut files: Tree) -> Result<()> {
        let manifest = str::from_utf8(&files[Path::new("Cargo.toml")])?;
        // A new crate ends with its own workspace and profile.
        let manifest = self.redirect(manifest.split("\n[workspace]").next().unwrap_or_default());
        let name = manifest.lines().find_map(|line| line.strip_prefix("name = "));
        let name = name.context("a crate has no name")?.trim_matches('"').to_string();
        files.insert("Cargo.toml".into(), manifest.into());
        let folder = self.folder.join(&name);
        tree::write(&folder, &files)?;
        self.members.push(Member { name, folder });
        Ok(())
    }

    /// Writes the manifest, and returns the workspace's folder.
    pub fn write(&self, sh: &Shell) -> Result<&Path> {
        let members = Vec::from_iter(self.members.iter().map(|member| &member.name));
        let mut manifest = format!("[workspace]\nmembers = {members:?}\nresolver = \"3\"\n\n");
        manifest += &self.redirect(INHERITED);
        manifest += &project::dev_profile(&root().join("examples/async/Cargo.toml"))?;
        if let Source::Packages(packages) = self.source {
            manifest = with_published_profiles(&manifest) + &packages::patches(packages);
        }
        for member in self.members.iter().filter(|member| UNOPTIMISED.contains(&&*member.name)) {
            manifest += &format!("[profile.dev.package.{}]\nopt-level = 0\n", member.name);
        }
        sh.write_file(self.folder.join("Cargo.toml"), manifest)?;
        Ok(&self.folder)
    }

    /// Makes a manifest take Squall's crates from this workspace's source. Their lines begin with a `path`, except that
    /// a new crate may name a version of squall-tokio.
    fn redirect(&self, manifest: &str) -> String {
        let redirected = |line: &str| {
            let (name, rest) = line.split_once(" = { ")?;
            let is_squall =
                rest.starts_with("path = ") || name == "squall-tokio" && rest.starts_with("version = ");
            let others = rest.splitn(3, '"').nth(2).filter(|_| is_squall)?;
            let source = match self.source {
                Source::Packages(packages) => format!("path = {:?}", packages.get(name)?),
                Source::Git(address) => format!("git = {address:?}"),
            };
            Some(format!("{name} = {{ {source}{others}"))
        };
        manifest.lines().map(|line| redirected(line).unwrap_or(line.into()) + "\n").collect()
    }
}

/// A lock file with the published crates of the examples' lock files. It lacks Squall's packages, so Cargo resolves
/// all dependencies again, and prefers these versions.
pub fn locked_versions(sh: &Shell) -> Result<String> {
    let mut entries = BTreeMap::new();
    for file in ["examples/Cargo.lock", "examples/async/Cargo.lock"] {
        let text = sh.read_file(root().join(file))?;
        for entry in text.split("\n\n").filter(|entry| entry.contains("\nsource = ")) {
            let name_and_version = String::from_iter(entry.lines().take(3));
            entries.insert(name_and_version, format!("\n{}\n", entry.trim_end()));
        }
    }
    Ok(format!("version = 4\n{}", String::from_iter(entries.into_values())))
}
