//! Packs the libraries for a registry.

use std::path::Path;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

/// The engine's name appears to be taken on the registry. It stays in the repository, because path dependencies use it.
const ENGINE: &str = "sim-core";
const PUBLISHED_ENGINE: &str = "squall-sim-core";

/// The files of a package that git ignores.
const BUILT: &str = "reports/player/built";

pub fn published_name(package: &str) -> &str {
    if package == ENGINE { PUBLISHED_ENGINE } else { package }
}

/// Gives the engine its published name in a manifest's profiles.
pub fn with_published_profiles(manifest: &str) -> String {
    manifest.replace(&format!("\n{ENGINE} = {{ opt-level"), &format!("\n{PUBLISHED_ENGINE} = {{ opt-level"))
}

/// Writes the packages of the tracked files to `target/package`, for the given `target`.
pub fn pack(sh: &Shell, target: &Path) -> Result<()> {
    let copy = tempfile::tempdir()?;
    let tracked = cmd!(sh, "git -c safe.directory=* ls-files -z").read()?;
    let built = cmd!(sh, "git -c safe.directory=* ls-files -z --others {BUILT}").read()?;
    for file in (tracked + &built).split_terminator('\0').filter(|file| sh.current_dir().join(file).is_file())
    {
        sh.write_file(copy.path().join(file), sh.read_binary_file(file)?)?;
    }
    let _folder = sh.push_dir(copy.path());
    let edit = |file: &str, old: &str, new: &str| -> Result<()> {
        let text = with_published_profiles(&sh.read_file(file)?);
        ensure!(text.contains(old), "{file} lacks `{old}`");
        Ok(sh.write_file(file, text.replacen(old, new, 1))?)
    };
    let path = format!("path = {ENGINE:?}");
    edit("Cargo.toml", &path, &format!("package = {PUBLISHED_ENGINE:?}, {path}"))?;
    edit("sim-core/Cargo.toml", &format!("name = {ENGINE:?}"), &format!("name = {PUBLISHED_ENGINE:?}"))?;
    let private =
        ["devtools", "typescript", "xtask", "workspace-hack"].map(|name| format!("--exclude={name}"));
    Ok(cmd!(sh, "cargo package --workspace {private...} --no-verify --quiet --target-dir {target}").run()?)
}
