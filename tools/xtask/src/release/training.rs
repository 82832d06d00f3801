//! Profile-guided optimisation: an instrumented binary runs the library, and the compiler then reads its counts.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use super::archive;
use super::wheel::{self, Guidance};
use crate::platforms::target::Target;
use crate::project::{self, RUN_COMMAND, root};

/// Limits each run, so that no scenario outweighs the others.
const EVENTS_MAX: &str = "1000000";

/// Returns a file with the counts of the library's scenarios.
pub fn train(sh: &Shell, target: Target, profile: &str) -> Result<PathBuf> {
    // The folder's path is in the compiler's flags. With another path, Cargo would compile everything again.
    let (profdata, work) = (llvm_profdata(sh, target)?, project::target_dir(sh, "target").join("training"));
    sh.remove_path(&work)?;
    sh.create_dir(&work)?;
    // Any other difference between the two builds would rename the functions.
    let counts = work.join("counts");
    let wheel = wheel::build_for(sh, target, (profile, Guidance::Counting(&counts)), &work)?;
    let squall = archive::unpack_binary(sh, target, &wheel, &work)?;
    let _folder = sh.push_dir(&work);
    let run = |arguments: &[&str]| -> Result<()> {
        let output = cmd!(sh, "{squall} {arguments...}").ignore_status().output()?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(matches!(output.status.code(), Some(0 | 1)), "squall {}: {errors}", arguments.join(" "));
        Ok(())
    };
    let library = root().join("scenarios/library");
    // Real servers need their programs, which take most of their time.
    let is_model = |file: &PathBuf| !file.starts_with(library.join("server"));
    for scenario in project::files_below(&library, "ron")?.into_iter().filter(is_model) {
        run(&["run", &scenario.to_string_lossy(), "--max-events", EVENTS_MAX])?;
    }
    for start in [RUN_COMMAND, "squall hunt"] {
        let line = project::readme_command(start)?.replace("cargo run --", "squall");
        run(&Vec::from_iter(line.split(' ').skip(1)))?;
    }
    let merged = work.join("squall.profdata");
    cmd!(sh, "{profdata} merge --output {merged} {counts}").run()?;
    Ok(merged)
}

/// Returns the tool that merges counts. Its LLVM must be the compiler's, because the format of counts changes.
fn llvm_profdata(sh: &Shell, target: Target) -> Result<PathBuf> {
    let sysroot = PathBuf::from(cmd!(sh, "rustc --print sysroot").read()?);
    let own = sysroot.join("lib/rustlib").join(target.tuple()).join("bin/llvm-profdata");
    if own.is_file() || cmd!(sh, "rustup component add llvm-tools").ignore_stderr().run().is_ok() {
        return Ok(own);
    }
    let compiler = cmd!(sh, "rustc --version --verbose").read()?;
    let version = llvm_version(&compiler).context("rustc names no version of LLVM")?;
    let prefix = project::target_dir(sh, "target").join(format!("llvm-{version}"));
    if !prefix.is_dir() {
        cmd!(sh, "micromamba create -qy --prefix {prefix} -c conda-forge llvm-tools={version}")
            .run()
            .context("llvm-profdata is missing; run: rustup component add llvm-tools")?;
    }
    Ok(prefix.join("bin/llvm-profdata"))
}

/// Returns the major version.
fn llvm_version(compiler: &str) -> Option<&str> {
    compiler.lines().find_map(|line| line.strip_prefix("LLVM version: "))?.split('.').next()
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_compiler_names_its_llvm() {
        assert_eq!(super::llvm_version("rustc 1.95.0\nrelease: 1.95.0\nLLVM version: 22.1.2"), Some("22"));
        assert_eq!(super::llvm_version("rustc 1.95.0"), None);
    }
}
