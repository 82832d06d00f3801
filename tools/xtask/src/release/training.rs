//! Profile-guided optimisation: an instrumented binary runs the library, and the compiler then reads its counts.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use super::archive;
use super::wheel::{self, Guidance};
use crate::platforms::target::Target;
use crate::project::{self, RUN_COMMAND, root};

const ENGINE: &str = "sim_core";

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

/// Fails unless the latest build of the engine has functions that `counts` names. The compiler ignores the counts of
/// other names without a word.
pub fn ensure_used(sh: &Shell, target: Target, profile: &str, counts: &Path) -> Result<()> {
    let profdata = llvm_profdata(sh, target)?;
    let listing = cmd!(sh, "{profdata} show --topn=200 {counts}").read()?;
    let folder = project::target_dir(sh, "target").join(target.tuple()).join(profile);
    let is_engine = |file: &PathBuf| file.to_string_lossy().contains(&format!("lib{ENGINE}-"));
    let engines = project::files_below(&folder, "rlib")?.into_iter().filter(is_engine);
    let latest = engines.max_by_key(|file| fs::metadata(file).and_then(|data| data.modified()).ok());
    let library = fs::read(latest.with_context(|| format!("{} has no engine", folder.display()))?)?;
    let library = String::from_utf8_lossy(&library);
    ensure!(
        engine_functions(&listing).any(|name| library.contains(name)),
        "the two builds give the functions different names, so the compiler has used no counts"
    );
    Ok(())
}

/// Returns the engine's symbols in a listing of `llvm-profdata`. A private one follows the name of its file.
fn engine_functions(listing: &str) -> impl Iterator<Item = &str> {
    let names =
        listing.lines().filter_map(|line| line.split_once(", max count")?.0.trim().rsplit(';').next());
    names.filter(|name| name.contains(ENGINE))
}

/// Returns the tool that merges counts. Its LLVM must be the compiler's, because the format of counts changes.
fn llvm_profdata(sh: &Shell, target: Target) -> Result<PathBuf> {
    let sysroot = PathBuf::from(cmd!(sh, "rustc --print sysroot").read()?);
    let own = sysroot.join("lib/rustlib").join(target.tuple()).join("bin/llvm-profdata");
    if !own.is_file() {
        // The compiler may not be rustup's.
        let _ = cmd!(sh, "rustup component add llvm-tools").ignore_stderr().run();
    }
    if own.is_file() {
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
    fn a_listing_names_the_functions_of_the_engine() {
        let listing = "Total functions: 3\n  _ZN8sim_core1aE, max count = 9\n  \
            sim_core.1-cgu.0;_ZN4libm1bE, max count = 8\n  models.2-cgu.0;_ZN8sim_core1cE, max count = 7";
        assert_eq!(Vec::from_iter(super::engine_functions(listing)), ["_ZN8sim_core1aE", "_ZN8sim_core1cE"]);
    }

    #[test]
    fn the_compiler_names_its_llvm() {
        assert_eq!(super::llvm_version("rustc 1.95.0\nrelease: 1.95.0\nLLVM version: 22.1.2"), Some("22"));
        assert_eq!(super::llvm_version("rustc 1.95.0"), None);
    }
}
