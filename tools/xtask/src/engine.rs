//! Compiles Squall to WebAssembly and packs it into `reports/player/built/engine.txt`.

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

use crate::project::{self, root};

pub const WASM: &str = "wasm32-unknown-unknown";

pub fn run(sh: &Shell) -> Result<()> {
    let player = root().join("reports/player");
    let target = project::target_dir(sh, "target").join("page");
    let cargo_home = project::variable(sh, "CARGO_HOME")
        .or_else(|| Some(project::variable(sh, "HOME")?.join(".cargo")))
        .context("neither CARGO_HOME nor HOME is set")?;
    // The module's bytes must not depend on where it is compiled. Without the last flag, the linker pads every index
    // and address to five bytes.
    let flags = format!(
        "--remap-path-prefix={}=squall\x1f--remap-path-prefix={}=cargo\x1f-Clink-arg=--compress-relocations",
        root().display(),
        cargo_home.display()
    );
    project::add_target(sh, WASM)?;
    cmd!(sh, "cargo build --release --locked --target {WASM} --target-dir {target}")
        .arg("--manifest-path")
        .arg(player.join("engine/Cargo.toml"))
        .env("CARGO_INCREMENTAL", "0")
        .env("CARGO_ENCODED_RUSTFLAGS", flags)
        .run()?;
    let module = target.join(WASM).join("release/squall_engine.wasm");
    Ok(cmd!(sh, "node {player}/pack.mjs {module} {player}/built/engine.txt").run()?)
}
