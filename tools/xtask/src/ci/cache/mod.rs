//! Keeps compiled crates between runs of the gate. Cargo decides whether each is still valid.
//!
//! It judges local crates by the times of their files. So those go only to a new checkout, together with these times.

pub mod engine;
mod sources;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::project;

/// The folder of each build, and its lock file.
const BUILDS: [(&str, &str); 9] = [
    ("target/debug", "Cargo.lock"),
    ("target/release", "Cargo.lock"),
    ("target/platforms/debug", "Cargo.lock"),
    ("target/platforms/aarch64-unknown-linux-gnu/debug", "Cargo.lock"),
    ("target/platforms/x86_64-pc-windows-gnu/debug", "Cargo.lock"),
    ("target/antithesis/debug", "tools/xtask/antithesis/Cargo.lock"),
    ("target/outside/target/debug", "target/outside/workspace/Cargo.lock"),
    ("tools/bench/target/debug", "tools/bench/Cargo.lock"),
    ("tools/bench/target/release", "tools/bench/Cargo.lock"),
];

/// The cache's folder for the workspace's own crates, and the file in it that describes their sources.
const LOCAL: &str = "local";
const SOURCES: &str = "sources.json";

pub fn folder(sh: &Shell) -> Option<PathBuf> {
    project::variable(sh, "SQUALL_CI_CACHE").filter(|folder| !folder.as_os_str().is_empty())
}

/// Fills the builds that the checkout lacks.
pub fn restore(sh: &Shell, cache: &Path) -> Result<()> {
    let is_new = !sh.path_exists("target/page") && BUILDS.iter().all(|(build, _)| !sh.path_exists(build));
    let mut origins = vec![cache.to_path_buf()];
    if is_new && let Ok(text) = sh.read_file(cache.join(LOCAL).join(SOURCES)) {
        sources::restore_times(sh, &serde_json::from_str(&text)?)?;
        origins.push(cache.join(LOCAL));
    }
    for (build, _) in BUILDS.iter().filter(|(build, _)| !sh.path_exists(build)) {
        for origin in origins.iter().filter(|origin| origin.join(build).is_dir()) {
            sh.create_dir(build)?;
            cmd!(sh, "cp -a {origin}/{build}/. {build}").run()?;
        }
    }
    Ok(())
}

/// Replaces the cache's copy of each build that the checkout has.
pub fn save(sh: &Shell, cache: &Path) -> Result<()> {
    let cache = sh.create_dir(cache)?;
    let temporary = tempfile::tempdir_in(&cache)?;
    let partial = temporary.path();
    let replace = |part: &str| -> Result<()> {
        sh.remove_path(cache.join(part))?;
        Ok(fs::rename(partial.join(part), sh.create_dir(cache.join(part))?)?)
    };
    for (build, lock) in BUILDS {
        let (Ok(text), Ok(units)) = (sh.read_file(lock), sh.read_dir(format!("{build}/.fingerprint"))) else {
            continue;
        };
        let packages = registry_packages(&text);
        let (published, mut local): (Vec<_>, Vec<_>) = units
            .into_iter()
            .partition(|unit| name_and_hash(unit).is_some_and(|(name, _)| packages.contains(name)));
        copy_units(sh, build, &published, partial)?;
        replace(build)?;
        // Other workspaces name Squall's crates by their absolute paths.
        if lock == "Cargo.lock" {
            let outputs = sh.read_dir(format!("{build}/deps"))?;
            local.retain(|unit| is_movable(sh, unit, &outputs) == Some(true));
            copy_units(sh, build, &local, &partial.join(LOCAL))?;
        }
    }
    sh.write_file(partial.join(LOCAL).join(SOURCES), serde_json::to_string(&sources::read(sh)?)?)?;
    replace(LOCAL)
}

fn copy_units(sh: &Shell, build: &str, units: &[PathBuf], to: &Path) -> Result<()> {
    let hashes = BTreeSet::from_iter(units.iter().filter_map(|unit| Some(name_and_hash(unit)?.1)));
    for part in [".fingerprint", "build", "deps"] {
        let mut files = sh.read_dir(format!("{build}/{part}"))?;
        files.retain(|file| name_and_hash(file).is_some_and(|(_, hash)| hashes.contains(hash)));
        let folder = sh.create_dir(to.join(build).join(part))?;
        for some in files.chunks(500) {
            cmd!(sh, "cp -a {some...} {folder}").quiet().run()?;
        }
    }
    Ok(())
}

/// Returns false for a unit that would go on using this checkout, through `env!` or a file outside its package. Returns
/// `None` for a build script.
fn is_movable(sh: &Shell, unit: &Path, outputs: &[PathBuf]) -> Option<bool> {
    let ending = format!("-{}.d", name_and_hash(unit)?.1);
    let rules = sh.read_file(outputs.iter().find(|file| file.to_string_lossy().ends_with(&ending))?).ok()?;
    let mut text = String::from_iter(rules.lines().filter(|line| line.starts_with("# env-dep:")));
    for file in sh.read_dir(unit).ok()? {
        text += &String::from_utf8_lossy(&fs::read(file).ok()?);
    }
    Some(!text.contains(sh.current_dir().canonicalize().ok()?.to_str()?))
}

fn name_and_hash(path: &Path) -> Option<(&str, &str)> {
    path.file_stem()?.to_str()?.rsplit_once('-')
}

/// Returns the names in a lock file that only packages of a registry have.
fn registry_packages(lock: &str) -> BTreeSet<&str> {
    let names = |of_registry: bool| -> BTreeSet<&str> {
        let all = lock
            .split("[[package]]")
            .filter(|package| package.contains("source = \"registry+") == of_registry);
        all.filter_map(|package| package.split('"').nth(1)).collect()
    };
    &names(true) - &names(false)
}

#[cfg(test)]
mod tests {
    #[test]
    #[cfg(unix)]
    fn a_new_checkout_compiles_what_has_changed_or_names_the_old_one() -> anyhow::Result<()> {
        use xshell::cmd;
        let (sh, work) = (xshell::Shell::new()?, tempfile::tempdir()?);
        for (checkout, edit) in [("new", "// edited"), ("old", "")] {
            let _folder = sh.push_dir(work.path().join(checkout));
            sh.write_file(".gitignore", "target")?;
            sh.write_file("Cargo.toml", "[workspace]\nmembers = [\"crates/*\"]\nresolver = \"3\"")?;
            sh.write_file("shared.rs", edit)?;
            for (name, code) in [
                ("same", ""),
                ("edited", edit),
                ("placed", r#"pub const HOME: &str = env!("CARGO_MANIFEST_DIR");"#),
                ("sharing", r#"#[path = "../../../shared.rs"] mod shared;"#),
            ] {
                sh.write_file(
                    format!("crates/{name}/Cargo.toml"),
                    format!("[package]\nname = {name:?}\nedition = \"2024\""),
                )?;
                sh.write_file(format!("crates/{name}/src/lib.rs"), code)?;
            }
            cmd!(sh, "git init --quiet").run()?;
        }
        let build = |checkout: &str| -> anyhow::Result<Vec<&str>> {
            let (_folder, cache) = (sh.push_dir(work.path().join(checkout)), work.path().join("cache"));
            super::restore(&sh, &cache)?;
            let log = cmd!(sh, "cargo build --color never --target-dir target").read_stderr()?;
            super::save(&sh, &cache)?;
            let all = ["same", "edited", "placed", "sharing"].into_iter();
            Ok(all.filter(|name| log.contains(&format!("Compiling {name}"))).collect())
        };
        assert_eq!(build("old")?.len(), 4);
        assert_eq!(build("new")?, ["edited", "placed", "sharing"]);
        Ok(())
    }

    #[test]
    fn no_local_crate_counts_as_published() {
        let lock = std::fs::read_to_string(crate::project::root().join("Cargo.lock")).expect("the lock file");
        let lock = lock + "[[package]]\nname = \"ron\"\n";
        let kept = super::registry_packages(&lock);
        assert!(kept.contains("serde") && !kept.contains("sim-core") && !kept.contains("ron"));
    }
}
