//! Lints the programs in Go, JavaScript and Rust. The C compiler's warnings are errors of the build.

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use super::build;
use crate::project::root;

pub fn run(sh: &Shell) -> Result<()> {
    let _environment = build::compiler_environment(sh);
    for module in ["programs/starter/go", "programs/nodes/go"] {
        let _folder = sh.push_dir(module);
        let changes = cmd!(sh, "gofmt -d .").read()?;
        ensure!(changes.is_empty(), "{changes}\nrun: gofmt -w {module}");
        cmd!(sh, "go vet ./...").run()?;
    }
    lint_javascript(sh)?;
    let _folder = sh.push_dir("programs/nodes/rust");
    // Unlike `cargo clippy`, this shares the compiled dependencies with the quick sample. The manifest denies warnings.
    Ok(cmd!(sh, "cargo build --quiet --locked").env("RUSTC_WORKSPACE_WRAPPER", "clippy-driver").run()?)
}

fn lint_javascript(sh: &Shell) -> Result<()> {
    let tools = root().join("reports/player/node_modules/.bin");
    ensure!(tools.join("biome").exists(), "Biome is missing; run: npm install --prefix reports/player");
    cmd!(sh, "{tools}/biome check --error-on-warnings --config-path programs/nodes/javascript programs/nodes/typescript/gossip.ts").run()?;
    let _folder = sh.push_dir("programs/nodes/javascript");
    cmd!(sh, "{tools}/tsc").run()?;
    Ok(cmd!(sh, "{tools}/biome check --error-on-warnings").run()?)
}
