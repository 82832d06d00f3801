//! Measures the first build of one closure test, with Squall and with turmoil.

use std::fs;
use std::io;
use std::path::Path;
use std::process::Command;

use crate::child;

const LIGHT_PROFILE: &str = include_str!("../first_build/profile.toml");
const EXAMPLES: &str = include_str!("../../../examples/async/Cargo.toml");
const SQUALL_TEST: &str = include_str!("../../../examples/async/libraries/tests/first.rs");
const TURMOIL_TEST: &str = include_str!("../first_build/turmoil.rs");

/// Prints the CPU time of `cargo test` in a new crate, for both profiles of the book.
///
/// # Errors
/// Fails if a test does not build or pass.
pub fn compare(home: &Path) -> Result<(), String> {
    let optimised = &EXAMPLES[EXAMPLES.find("[profile.dev]").ok_or("the examples have no profile")?..];
    let folder = home.join("target/first-build");
    let dependency = format!("squall-tokio.path = {:?}", crate::repository().join("squall-tokio"));
    for (name, profile) in [("light", LIGHT_PROFILE), ("optimised", optimised)] {
        let squall = measure(&folder, &format!("{dependency}\n{profile}"), SQUALL_TEST)?;
        let turmoil = measure(&folder, &format!("turmoil = \"0.7.2\"\n{profile}"), TURMOIL_TEST)?;
        crate::print(&format!(
            "{name}: Squall {squall:.0} s, turmoil {turmoil:.0} s, ratio {:.1}",
            squall / turmoil
        ))?;
    }
    Ok(())
}

fn measure(folder: &Path, manifest_end: &str, test: &str) -> Result<f64, String> {
    write_crate(folder, manifest_end, test).map_err(|error| format!("{}: {error}", folder.display()))?;
    child::build_step(Command::new("cargo").args(["fetch", "--quiet"]).current_dir(folder))?;
    let finished = child::run(
        Command::new("cargo").args(["test", "--quiet", "--target-dir", "target"]).current_dir(folder),
    )?;
    if finished.status.success() { Ok(finished.usage.cpu_s) } else { Err(finished.complaint()) }
}

fn write_crate(folder: &Path, manifest_end: &str, test: &str) -> io::Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::create_dir_all(folder.join("tests"))?;
    let manifest = r#"[workspace]
[package]
name = "first"
edition = "2024"
[dev-dependencies]
tokio = { version = "1", features = ["io-util", "time"] }"#;
    fs::write(folder.join("Cargo.toml"), format!("{manifest}\n{manifest_end}"))?;
    fs::write(folder.join("tests/first.rs"), test)
}
