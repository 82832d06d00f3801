//! Runs the README's commands as they are printed there.

use std::path::Path;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::outside::packages;
use crate::project::{self, RUN_COMMAND, root};

/// Installs into an empty folder. Cargo leaves its build in `target/release`.
pub fn install(sh: &Shell) -> Result<()> {
    let work = tempfile::tempdir()?;
    project::bash(sh, &project::readme_command("cargo install")?)
        .env("CARGO_INSTALL_ROOT", work.path())
        .run()?;
    packages::run_first_scenario(sh, &work.path().join("bin/squall"), work.path(), "installation")
}

pub fn run_first_commands(sh: &Shell) -> Result<()> {
    // Without a terminal, `play` writes its page and prints the path.
    let play = project::bash(sh, &project::readme_command("cargo run -- play")?);
    project::ensure_written(Path::new(&play.env_remove("DISPLAY").env_remove("WAYLAND_DISPLAY").read()?))?;
    sh.remove_path("out")?;
    project::bash(sh, &project::readme_command(RUN_COMMAND)?).run()?;
    ["timeline.svg", "latency.svg", "throughput.svg", "record.json", "report.html"]
        .iter()
        .try_for_each(|file| project::ensure_written(&root().join("out").join(file)))
}

/// Also fails if the tests do not share the build of `cargo run`.
pub fn test(sh: &Shell) -> Result<()> {
    let command = project::readme_command("cargo test")?;
    project::bash(sh, &command).run()?;
    let arguments = command.split(' ').skip(1);
    let of_tests = project::artifacts(cmd!(sh, "cargo {arguments...} --no-run --quiet"))?;
    let mut unshared = project::artifacts(cmd!(sh, "cargo build --quiet"))?;
    // Cargo reports a copy of the library that the command selects.
    unshared.retain(|own| own.name != "squall" && !of_tests.iter().any(|other| other.files == own.files));
    let names = Vec::from_iter(unshared.into_iter().map(|artifact| artifact.name)).join(", ");
    ensure!(names.is_empty(), "`{command}` compiles these crates again after `cargo run`: {names}");
    Ok(())
}
