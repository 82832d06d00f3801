//! Locations in the repository, and helpers that several tasks share.

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use xshell::{Cmd, Shell, cmd};

/// The prefix of the README's command that writes a report.
pub const RUN_COMMAND: &str = "cargo run -- run";

/// Parts of the names of the models' ignored tests that take minutes in any build.
pub const MANUAL_MODEL_TESTS: [&str; 2] = ["raft::bulk::", "thousands_of_seeds"];

pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("xtask is in the repository")
}

/// A file of `tools/xtask/scripts`.
pub fn script(name: &str) -> PathBuf {
    root().join("tools/xtask/scripts").join(name)
}

/// `CARGO_TARGET_DIR`, or `default` in the repository.
pub fn target_dir(sh: &Shell, default: &str) -> PathBuf {
    root().join(variable(sh, "CARGO_TARGET_DIR").unwrap_or_else(|| default.into()))
}

/// The value of an environment variable, unless it is empty.
pub fn variable(sh: &Shell, name: &str) -> Option<PathBuf> {
    sh.var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from)
}

/// The absolute path of the given binary, or of the release build.
pub fn binary(sh: &Shell, given: Option<&Path>) -> Result<PathBuf> {
    let path = given.map_or_else(|| target_dir(sh, "target").join("release/squall"), PathBuf::from);
    path.canonicalize().with_context(|| format!("{} is missing; run: cargo build --release", path.display()))
}

/// The binary that `SQUALL` names, or else the release build, which this brings up to date.
pub fn given_or_built_binary(sh: &Shell) -> Result<PathBuf> {
    if let Some(given) = variable(sh, "SQUALL") {
        return Ok(given);
    }
    cmd!(sh, "cargo build --release").run()?;
    binary(sh, None)
}

/// Finds a program on the `PATH`.
pub fn which(program: &str) -> Option<PathBuf> {
    env::split_paths(&env::var_os("PATH")?).map(|folder| folder.join(program)).find(|path| path.is_file())
}

pub fn require(program: &str, packages: &str) -> Result<()> {
    which(program)
        .map(drop)
        .with_context(|| format!("{program} is missing; on Debian, run: apt install {packages}"))
}

/// Adds the standard library of a target, unless the compiler has it.
pub fn add_target(sh: &Shell, tuple: &str) -> Result<()> {
    let folder = cmd!(sh, "rustc --print target-libdir --target {tuple}").read()?;
    if !Path::new(&folder).is_dir() {
        cmd!(sh, "rustup target add {tuple}").run()?;
    }
    Ok(())
}

/// The first line of the README that begins with `start`.
pub fn readme_command(start: &str) -> Result<String> {
    let readme = fs::read_to_string(root().join("README.md"))?;
    let line = readme.lines().find(|line| line.starts_with(start));
    line.map(String::from).with_context(|| format!("README.md has no line that begins with `{start}`"))
}

/// A command line as a user would type it.
pub fn bash<'a>(sh: &'a Shell, line: &str) -> Cmd<'a> {
    cmd!(sh, "bash -euo pipefail -c {line}")
}

pub fn ensure_written(path: &Path) -> Result<()> {
    ensure!(path.metadata().is_ok_and(|file| file.len() > 0), "{} is missing or empty", path.display());
    Ok(())
}

/// The CPU time of all child processes that have ended, and of theirs.
#[cfg(unix)]
pub fn cpu_seconds_of_children() -> Result<f64> {
    use nix::sys::resource::{UsageWho, getrusage};
    use nix::sys::time::TimeValLike;

    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    Ok((usage.user_time() + usage.system_time()).num_microseconds() as f64 / 1e6)
}

#[cfg(not(unix))]
pub fn cpu_seconds_of_children() -> Result<f64> {
    anyhow::bail!("measuring CPU time requires Unix")
}

/// All files below a folder that have this extension.
pub fn files_below(folder: &Path, extension: &str) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(files_below(&path, extension)?);
        } else if path.extension().is_some_and(|found| found == extension) {
            files.push(path);
        }
    }
    Ok(files)
}

/// The text of a manifest from `[profile.dev]` to its end.
pub fn dev_profile(manifest: &Path) -> Result<String> {
    let text = fs::read_to_string(manifest)?;
    let start = text.find("\n[profile.dev]");
    Ok(text[start.with_context(|| format!("{} has no [profile.dev]", manifest.display()))?..].into())
}

/// Creates a Python environment with these packages in `folder`, and returns the folder of its programs.
pub fn python_environment(sh: &Shell, folder: &Path, packages: &[&str]) -> Result<PathBuf> {
    cmd!(sh, "python3 -m venv --without-pip {folder}/venv").run()?;
    let programs = folder.join("venv/bin");
    pip_install(sh, &programs).args(packages).run()?;
    Ok(programs)
}

/// Installs into the environment with these programs. The environment is used once, so it gets no pip and no bytecode.
pub fn pip_install<'a>(sh: &'a Shell, programs: &Path) -> Cmd<'a> {
    cmd!(
        sh,
        "python3 -m pip --python {programs}/python install --quiet --disable-pip-version-check --no-compile"
    )
}

/// A target that Cargo has built.
pub struct Artifact {
    pub name: String,
    /// Its outputs, such as an rlib and its metadata.
    pub files: Vec<PathBuf>,
    /// The executable of a binary or a test.
    pub program: Option<PathBuf>,
}

/// Runs a command of Cargo that compiles, and returns its targets and their dependencies.
pub fn artifacts(cargo: Cmd) -> Result<Vec<Artifact>> {
    let messages = cargo.arg("--message-format=json-render-diagnostics").read()?;
    let artifact = |line| {
        let message: Value = serde_json::from_str(line).ok()?;
        Some(Artifact {
            name: message["target"]["name"].as_str()?.into(),
            files: serde_json::from_value(message["filenames"].clone()).ok()?,
            program: message["executable"].as_str().map(PathBuf::from),
        })
    };
    Ok(messages.lines().filter_map(artifact).collect())
}

/// Returns the flags with which the compiler finds the libraries `names` of a build, and their dependencies.
pub fn library_flags(built: &[Artifact], names: &[&str]) -> Result<Vec<String>> {
    let libraries = Vec::from_iter(built.iter().filter(|artifact| artifact.program.is_none()));
    let folders = libraries.iter().flat_map(|library| &library.files).filter_map(|file| file.parent());
    let mut flags = Vec::from_iter(folders.map(|folder| format!("-Ldependency={}", folder.display())));
    for name in names {
        let library = libraries.iter().rfind(|library| library.name == *name);
        let library = library.with_context(|| format!("the build lacks {name}"))?;
        flags.extend(library.files.iter().map(|file| format!("--extern={name}={}", file.display())));
    }
    Ok(flags)
}

/// A library of a workspace.
pub struct Library {
    pub package: String,
    /// The name under which other crates import it by default.
    pub name: String,
    pub folder: PathBuf,
    /// The root file of each target in its package.
    pub sources: Vec<PathBuf>,
    pub is_published: bool,
    /// The package of each dependency.
    pub dependencies: Vec<String>,
}

/// The libraries of the workspace in `folder`, without its tooling.
pub fn libraries(sh: &Shell, folder: &Path) -> Result<Vec<Library>> {
    let metadata =
        cmd!(sh, "cargo metadata --format-version 1 --no-deps --manifest-path {folder}/Cargo.toml");
    let metadata: Value = serde_json::from_str(&metadata.read()?)?;
    let library = |package: &Value| {
        let is_library = |target: &&Value| matches!(target["kind"][0].as_str(), Some("lib" | "proc-macro"));
        let targets = package["targets"].as_array()?;
        let target = targets.iter().find(is_library)?;
        let sources = targets.iter().filter_map(|target| target["src_path"].as_str());
        let dependencies =
            package["dependencies"].as_array()?.iter().filter_map(|other| other["name"].as_str());
        Some(Library {
            package: package["name"].as_str()?.into(),
            name: target["name"].as_str()?.into(),
            folder: Path::new(package["manifest_path"].as_str()?).parent()?.into(),
            sources: sources.map(PathBuf::from).collect(),
            is_published: package["publish"].is_null(),
            dependencies: dependencies.map(String::from).collect(),
        })
    };
    Ok(metadata["packages"]
        .as_array()
        .context("Cargo lists no packages")?
        .iter()
        .filter(|package| {
            ["devtools", "typescript", "workspace-hack"].iter().all(|private| package["name"] != *private)
        })
        .filter_map(library)
        .collect())
}
