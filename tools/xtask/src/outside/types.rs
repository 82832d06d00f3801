//! Type-checks the released paths and synchronous programs against the libraries of the dev build.
//!
//! Cargo would compile Squall again for another workspace, so this calls the compiler itself. The dev build lacks
//! squall-tokio and most dependencies of programs; `outside` covers those, and runs the programs.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use xshell::{Cmd, Shell, cmd};

use super::paths;
use crate::project::{self, root};

/// The file of each library, by the name under which code imports it.
type Libraries = BTreeMap<String, PathBuf>;

pub fn check(sh: &Shell) -> Result<()> {
    let mut libraries = dev_libraries(sh)?;
    let work = tempfile::tempdir()?;
    let _folder = sh.push_dir(work.path());
    // The binary does not depend on this other name of squall-checks.
    rustc(sh, &libraries).arg(root().join("checks/src/lib.rs")).args(["--crate-name", "checks"]).run()?;
    libraries.insert("checks".into(), "libchecks.rmeta".into());
    let probes = paths::probes(sh, |line| !line.contains(" squall_tokio"))?;
    rustc(sh, &libraries).arg("-").stdin(probes.concrete).run().context("a released path is broken")?;
    let generic = rustc(sh, &libraries).args(["-", "--error-format", "json"]).stdin(probes.generic);
    let said = String::from_utf8(generic.ignore_status().output()?.stderr)?;
    let messages: Vec<Value> = said.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    // The count of the errors is an error too, without a place in the code.
    let located = messages.iter().filter(|message| !message["spans"][0].is_null());
    paths::judge(located.filter(|message| !paths::is_inference_error(message)), &said)?;

    for release in sh.read_dir(root().join("tests/compat/programs"))? {
        let mut programs = sh.read_dir(&release)?;
        // Each new crate is a copy of an example, and the other two folders need more dependencies.
        programs.retain(|folder| !["async", "new", "raft"].iter().any(|name| folder.ends_with(name)));
        ensure!(!programs.is_empty(), "{} has no program", release.display());
        for folder in &programs {
            check_program(sh, folder, libraries.clone())?;
        }
        println!("the synchronous programs of {} compile", release.file_name().unwrap_or_default().display());
    }
    Ok(())
}

/// Returns Squall's libraries and serde, by the names of their packages.
fn dev_libraries(sh: &Shell) -> Result<Libraries> {
    let own = project::libraries(sh, root())?;
    let mut libraries = Libraries::new();
    for artifact in project::artifacts(cmd!(sh, "cargo build --locked"))? {
        let package = match own.iter().find(|library| library.source == artifact.source) {
            Some(library) => library.package.replace('-', "_"),
            None if artifact.name == "serde" => artifact.name,
            None => continue,
        };
        libraries.insert(package, artifact.file);
    }
    Ok(libraries)
}

fn check_program(sh: &Shell, folder: &Path, mut libraries: Libraries) -> Result<()> {
    let name = folder.file_name().and_then(|name| name.to_str()).context("a program has no name")?;
    let _environment = [
        sh.push_env("CARGO_MANIFEST_DIR", folder),
        sh.push_env("CARGO_TARGET_TMPDIR", sh.current_dir()),
        sh.push_env(format!("CARGO_BIN_EXE_{name}"), name),
    ];
    let broken = || format!("the released program {} is broken", folder.display());
    rustc(sh, &libraries)
        .arg(folder.join("src/lib.rs"))
        .args(["--crate-name", name])
        .run()
        .with_context(broken)?;
    libraries.insert(name.into(), format!("lib{name}.rmeta").into());
    let others = ["src/bin", "tests"].map(|inner| sh.read_dir(folder.join(inner)).unwrap_or_default());
    for file in others.concat().into_iter().chain([folder.join("src/main.rs")]) {
        rustc(sh, &libraries)
            .arg(file)
            .args(["--test", "--crate-name", "user"])
            .run()
            .with_context(broken)?;
    }
    Ok(())
}

fn rustc<'a>(sh: &'a Shell, libraries: &Libraries) -> Cmd<'a> {
    let dependencies = project::target_dir(sh, "target").join("debug/deps");
    let externs = libraries.iter().map(|(name, file)| format!("--extern={name}={}", file.display()));
    cmd!(
        sh,
        "rustc --edition 2024 --crate-type lib --emit metadata -A warnings -L . -L dependency={dependencies}"
    )
    .args(externs)
    .quiet()
}
