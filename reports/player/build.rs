//! Embeds the simulation engine for the player page, if `cargo xtask engine` compiled it. Without the engine, pages
//! only play their recording.

use std::path::PathBuf;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let folder = PathBuf::from(variable("CARGO_MANIFEST_DIR")).join("built");
    let file = folder.join("engine.txt");
    let mut code = "None".to_string();
    // The wasm engine generates no pages, so it does not embed itself.
    if variable("CARGO_CFG_TARGET_ARCH") != "wasm32" && folder.is_dir() {
        // Watch the folder: Cargo would rerun this script on every build if it watched a missing file.
        println!("cargo::rerun-if-changed={}", folder.display());
        if file.is_file() {
            code = format!("Some(include_str!({:?}))", file.display().to_string());
        }
    }
    fs::write(PathBuf::from(variable("OUT_DIR")).join("engine.rs"), code)
}

#[expect(
    clippy::disallowed_methods,
    reason = "cargo tells a build script where it is by the environment alone"
)]
fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}
