//! Formatting, lints and types of the Rust and Python code.

use std::path::PathBuf;

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::project;
use crate::servers::antithesis;

/// The folders of typed Python. Each has its settings for Ruff and mypy.
const PYTHON_FOLDERS: [&str; 9] = [
    "book/src/finds",
    "programs/nodes/python",
    "programs/servers/example",
    "programs/starter/python",
    "python",
    "sim-core/disk/cases",
    "tests/stories",
    "tools/bench/peers/jobs",
    "tools/validation",
];

/// Test programs, which need no types.
const PYTHON_TESTS: [&str; 3] = [
    "programs/supervisor/tests/programs/prints.py",
    "reports/player/tests/programs",
    "tests/outside/windows",
];

/// The linters, and the packages that the code imports.
const PYTHON_PACKAGES: [&str; 8] = [
    "ruff==0.17.8",
    "mypy==2.5.0",
    antithesis::PYTHON_SDK,
    "flask==3.1.3",
    "pandas-stubs==3.1.2.261202",
    "prometheus-client==0.27.0",
    "simpy",
    "urllib3==2.8.1",
];

pub fn formatting(sh: &Shell) -> Result<()> {
    cmd!(sh, "cargo fmt --all --check").run()?;
    for workspace in [
        "examples",
        "examples/async",
        "programs/nodes/rust",
        "tools/bench",
        "tools/bench/async",
        "tools/hunts/rust",
    ] {
        let _folder = sh.push_dir(workspace);
        cmd!(sh, "cargo fmt --check").run()?;
    }
    Ok(())
}

pub fn clippy(sh: &Shell) -> Result<()> {
    cmd!(sh, "cargo clippy --workspace --all-targets --features devtools/bins --locked -- -D warnings")
        .run()?;
    clippy_of_hunted_systems(sh)?;
    let _folder = sh.push_dir("tools/bench");
    Ok(cmd!(sh, "cargo clippy --all-targets --locked -- -D warnings").run()?)
}

/// Uses the libraries of the tests. In its own workspace, Cargo would check all of Squall again.
fn clippy_of_hunted_systems(sh: &Shell) -> Result<()> {
    let built = project::artifacts(cmd!(sh, "cargo test --workspace --locked --no-run"))?;
    let flags = project::library_flags(&built, &["serde", "squall", "squall_tokio", "tokio"])?;
    let work = tempfile::tempdir()?;
    let work = work.path();
    let clippy = || {
        cmd!(sh, "clippy-driver --edition 2024 --emit metadata -D warnings --out-dir {work} -L {work}")
            .args(&flags)
            .quiet()
    };
    clippy().args(["tools/hunts/rust/src/lib.rs", "--crate-type=lib", "--crate-name=hunted"]).run()?;
    for file in sh.read_dir("tools/hunts/rust/src/bin")?.iter().filter(|path| path.is_file()) {
        clippy().arg(file).arg("--extern=hunted").run()?;
    }
    Ok(())
}

pub fn documentation(sh: &Shell) -> Result<()> {
    super::signatures::check(sh)?;
    Ok(cmd!(sh, "cargo doc --workspace --no-deps --locked").env("RUSTDOCFLAGS", "-D warnings").run()?)
}

pub fn python(sh: &Shell) -> Result<()> {
    let work = tempfile::tempdir()?;
    let work = work.path();
    let programs = project::python_environment(sh, work, &PYTHON_PACKAGES)?;
    let mut folders = Vec::from(PYTHON_FOLDERS.map(PathBuf::from));
    // These systems have modules of the same names, so mypy takes them one by one.
    folders.extend(
        sh.read_dir("tools/hunts/systems")?.into_iter().filter(|system| system.join("mypy.ini").exists()),
    );
    for folder in folders {
        println!("{}", folder.display());
        let _folder = sh.push_dir(folder);
        cmd!(sh, "{programs}/ruff format --no-cache --check").run()?;
        cmd!(sh, "{programs}/ruff check --no-cache").run()?;
        cmd!(sh, "{programs}/mypy --cache-dir {work}/mypy .").run()?;
    }
    cmd!(sh, "{programs}/ruff format --no-cache --check --line-length 120 {PYTHON_TESTS...}").run()?;
    Ok(cmd!(sh, "{programs}/ruff check --no-cache {PYTHON_TESTS...}").run()?)
}
