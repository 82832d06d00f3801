//! Exports an earlier commit to `target/commits/HASH`, and builds its programs there.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::binary::{Binary, cargo_build};
use crate::child;

/// The files of a commit.
#[derive(Debug)]
pub struct Commit {
    /// The name that the user gave.
    pub name: String,
    pub hash: String,
    pub tree: PathBuf,
}

impl Commit {
    /// Writes the files of the commit `name` below `home`. They have the commit's date, so Cargo keeps what it has
    /// built from an earlier export.
    ///
    /// # Errors
    /// Fails if the repository has no such commit.
    pub fn export(home: &Path, name: &str) -> Result<Commit, String> {
        let revision = format!("{name}^{{commit}}");
        let found =
            child::run(git().args(["rev-parse", "--verify", "--quiet", "--end-of-options", &revision]))?;
        if !found.status.success() {
            return Err(format!("{name} is no commit of this repository\n{}", found.stderr).trim().into());
        }
        let hash = found.stdout.trim().to_string();
        let tree = home.join("target/commits").join(&hash);
        std::fs::create_dir_all(&tree).map_err(|error| format!("{}: {error}", tree.display()))?;
        let archive = tree.join("commit.tar");
        child::build_step(git().args(["archive", &hash, "--output"]).arg(&archive))?;
        child::build_step(Command::new("tar").arg("-xf").arg(&archive).arg("-C").arg(&tree))?;
        std::fs::remove_file(&archive).map_err(|error| format!("{}: {error}", archive.display()))?;
        Ok(Commit { name: name.into(), hash, tree })
    }

    /// Returns the commit's `squall`, and builds it if it is missing.
    ///
    /// # Errors
    /// Fails if the build fails.
    pub fn squall(&self) -> Result<Binary, String> {
        let binary = Binary::in_tree(&self.tree);
        if binary.0.is_file() { Ok(binary) } else { Binary::build(&self.tree) }
    }

    /// Returns the commit's `squall-bench`, and builds it if it is missing.
    ///
    /// # Errors
    /// Fails if the build fails.
    pub fn worker(&self) -> Result<PathBuf, String> {
        let folder = crate::home_in(&self.tree);
        let program = folder.join("target/release/squall-bench");
        if !folder.is_dir() {
            return Err(format!("{} has no benchmark; select scenarios with --only", self.name));
        }
        if !program.is_file() {
            eprintln!("building the benchmark of {} …", self.name);
            child::build_step(cargo_build(&folder).arg("--no-default-features"))?;
        }
        Ok(program)
    }
}

fn git() -> Command {
    let mut command = Command::new("git");
    command.current_dir(crate::repository());
    command
}
