//! Packs the binary of a wheel into an archive, with completions and the manual.

use std::path::{Path, PathBuf};

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::platforms::runner::Runner;
use crate::platforms::target::Target;

const RELEASE: &str = concat!("squall-", env!("CARGO_PKG_VERSION"));

/// The manual and the files that its tutorials use. They keep their paths, and so do the links between them.
const DOCUMENTS: [&str; 7] = [
    "README.md",
    "CHANGELOG.md",
    "LICENSE-MIT",
    "LICENSE-APACHE",
    "book/src",
    "examples",
    "programs/starter",
];

/// Each shell, and the name under which it looks for completions.
const COMPLETIONS: [(&str, &str); 5] = [
    ("bash", "squall.bash"),
    ("elvish", "squall.elv"),
    ("fish", "squall.fish"),
    ("powershell", "_squall.ps1"),
    ("zsh", "_squall"),
];

/// The name of an archive without its ending, and of the one folder in it.
pub fn name(target: Target) -> String {
    format!("{RELEASE}-{}", target.tuple())
}

pub fn pack(sh: &Shell, runner: &Runner, wheel: &Path, work: &Path) -> Result<PathBuf> {
    let (name, binary) = (name(runner.target), runner.target.binary());
    let folder = sh.create_dir(work.join(&name))?;
    for file in cmd!(sh, "git ls-files -z {DOCUMENTS...}").read()?.split_terminator('\0') {
        sh.copy_file(file, sh.create_dir(folder.join(file).with_file_name(""))?)?;
    }
    let _folder = sh.push_dir(work);
    cmd!(sh, "python3 -m zipfile --extract {wheel} unpacked").run()?;
    cmd!(sh, "install unpacked/{RELEASE}.data/scripts/{binary} {folder}").run()?;
    let squall = || runner.command(&folder.join(binary));
    for (shell, file) in COMPLETIONS {
        sh.write_file(
            folder.join("completions").join(file),
            squall().args(["completions", shell]).output()?.stdout,
        )?;
    }
    sh.write_file(folder.join("squall.1"), squall().arg("man").output()?.stdout)?;
    let (ending, module) = format_of(runner.target);
    cmd!(sh, "python3 -m {module} --create {name}.{ending} {name}").run()?;
    Ok(work.join(format!("{name}.{ending}")))
}

/// The ending of an archive, and Python's module for it.
pub fn format_of(target: Target) -> (&'static str, &'static str) {
    if target == Target::Windows { ("zip", "zipfile") } else { ("tar.gz", "tarfile") }
}
