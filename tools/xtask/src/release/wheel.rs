//! Builds the Python wheel, and tests it as its users get it: installed in an empty environment outside the checkout.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

use super::{archive, trial};
use crate::engine;
use crate::outside::packages;
use crate::platforms::runner::Runner;
use crate::platforms::target::Target;
use crate::project::{self, root};

const MATURIN: &str = "maturin==1.17.1";
/// Its linker can target an older glibc than the machine's.
const ZIG: &str = "ziglang==0.15.2";

const PYTEST: &str = "pytest==9.2.0";
const PANDAS: &str = "pandas==3.1.2";

/// The packages that the tests and the example notebook import.
const TEST_PACKAGES: &[&str] =
    &["pip", PYTEST, PANDAS, "matplotlib==3.11.2", "nbclient==0.11.0", "ipykernel==7.4.0"];

/// Builds the engine, and then the wheel with the profile of `pyproject.toml`.
pub fn run(sh: &Shell) -> Result<()> {
    engine::run(sh)?;
    let work = tempfile::tempdir()?;
    let programs = project::python_environment(sh, work.path(), &[MATURIN])?;
    let wheel = build(sh, &programs, work.path(), &[])?;
    let folder = sh.create_dir(project::target_dir(sh, "target").join("wheels"))?;
    sh.copy_file(&wheel, &folder)?;
    println!("{}", folder.join(wheel.file_name().unwrap_or_default()).display());
    Ok(())
}

/// The part that a build has in profile-guided optimisation.
#[derive(Clone, Copy)]
pub enum Guidance<'a> {
    None,
    /// The binary writes its counts into this folder.
    Counting(&'a Path),
    /// The compiler reads this file of merged counts.
    Guided(&'a Path),
}

impl Guidance<'_> {
    fn flags(self, target: Target) -> Vec<String> {
        match self {
            Guidance::None => Vec::new(),
            Guidance::Counting(folder) => {
                // Zig cannot link the code that counts.
                let linker = target.is_linux().then(|| "-Clinker=cc".into());
                [format!("-Cprofile-generate={}", folder.display())].into_iter().chain(linker).collect()
            }
            Guidance::Guided(file) => vec![format!("-Cprofile-use={}", file.display())],
        }
    }
}

/// Builds the wheel of a release. On Linux, maturin verifies that it needs only glibc 2.17.
pub fn build_for(
    sh: &Shell,
    target: Target,
    (profile, guidance): (&str, Guidance<'_>),
    work: &Path,
) -> Result<PathBuf> {
    let (sh, mut packages) = (&target.shell_with(sh, guidance.flags(target))?, vec![MATURIN]);
    let mut options = vec!["--target", target.tuple(), "--profile", profile];
    if target.is_linux() {
        packages.push(ZIG);
        let stays_here = matches!(guidance, Guidance::Counting(_));
        // Both builds need `--zig`, which changes the hashes in the functions' names.
        options.extend(["--zig", "--compatibility", if stays_here { "linux" } else { "manylinux2014" }]);
    }
    // With the linker in another folder, Cargo would compile everything again.
    let programs =
        project::python_environment(sh, &project::target_dir(sh, "target").join("maturin"), &packages)?;
    sh.set_var("CARGO_ZIGBUILD_PYTHON_PATH", programs.join("python"));
    // The binary is stripped anyway.
    sh.set_var("CARGO_PROFILE_DIST_DEBUG", "0");
    maturin(sh, &programs, work, &options)
}

/// Packs the release build into a wheel, installs it, and runs the Python tests, which execute the notebook.
/// Also tries an archive of that build.
pub fn check(sh: &Shell) -> Result<()> {
    let temporary = tempfile::tempdir()?;
    let work = temporary.path();
    let programs = project::python_environment(sh, work, &[MATURIN])?;
    // Stripping is a flag of the compiler, with which Cargo would build the binary again.
    let wheel = build(sh, &programs, work, &["--profile", "release", "--strip", "false"])?;
    let runner = Runner::new(sh, Target::host()?)?;
    trial::archive(&runner, &archive::pack(sh, &runner, &wheel, work)?, trial::Examples::First)?;
    let install = || project::pip_install(sh, &programs);
    install().arg("--no-index").arg(&wheel).run()?;
    packages::run_first_scenario(sh, &programs.join("squall"), work, "wheel")?;

    let _folder = sh.push_dir(work);
    // So far, the environment has no other package to import.
    cmd!(sh, "{programs}/python -I -m squall --version").env_remove("SQUALL").run()?;
    install().args(TEST_PACKAGES).run()?;
    let python = root().join("python");
    let _copy = sh.push_dir(sh.create_dir("copy")?);
    cmd!(sh, "cp -r {python}/tests {python}/examples .").run()?;
    let pytest = cmd!(sh, "{programs}/pytest --quiet -rs --durations=3 tests").env("SQUALL_WHEEL", &wheel);
    Ok(pytest.env_remove("SQUALL").env_remove("PYTHONPATH").run()?)
}

/// Tests the package in the checkout with a binary. The notebook needs the player's engine, so only `check` runs it.
pub fn check_sources(sh: &Shell, squall: &Path) -> Result<()> {
    let work = tempfile::tempdir()?;
    let programs = project::python_environment(sh, work.path(), &[PYTEST, PANDAS])?;
    Ok(cmd!(
        sh,
        "{programs}/pytest --quiet -p no:cacheprovider python/tests --ignore python/tests/test_notebook.py"
    )
    .env("SQUALL", squall)
    .env("PYTHONPATH", root().join("python"))
    .run()?)
}

/// Builds a wheel in `work`, and returns its path. Fails if its pages lack the engine.
fn build(sh: &Shell, programs: &Path, work: &Path, options: &[&str]) -> Result<PathBuf> {
    let wheel = maturin(sh, programs, work, options)?;
    cmd!(sh, "{programs}/python python/backend/engine_check.py {wheel}").run()?;
    Ok(wheel)
}

fn maturin(sh: &Shell, programs: &Path, work: &Path, options: &[&str]) -> Result<PathBuf> {
    cmd!(sh, "{programs}/maturin build --locked --out {work}/wheels {options...}")
        .env("MATURIN_NO_MISSING_BUILD_BACKEND_WARNING", "1")
        .run()?;
    project::files_below(&work.join("wheels"), "whl")?.pop().context("maturin wrote no wheel")
}
