//! Type-checks the examples that need only Squall and serde, against the libraries of the dev build.
//!
//! Cargo would compile Squall again for the examples' workspace, so this calls the compiler itself. `outside` builds
//! and runs all examples.

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::project::{self, Library, root};

const DEPENDENCIES: [&str; 2] = ["serde", "squall"];

pub fn check(sh: &Shell) -> Result<()> {
    let built = project::artifacts(cmd!(sh, "cargo build --locked"))?;
    let flags = project::library_flags(&built, &DEPENDENCIES)?;
    let mut examples = project::libraries(sh, &root().join("examples"))?;
    examples.retain(|example| example.dependencies.iter().all(|name| DEPENDENCIES.contains(&name.as_str())));
    ensure!(!examples.is_empty(), "every example needs more than Squall and serde");
    for example in &examples {
        check_example(sh, example, &flags)
            .with_context(|| format!("the example {} does not compile", example.package))?;
        println!("{} compiles", example.package);
    }
    Ok(())
}

/// Checks the library, and then each target with its tests.
fn check_example(sh: &Shell, example: &Library, flags: &[String]) -> Result<()> {
    let temporary = tempfile::tempdir()?;
    let (work, name) = (temporary.path(), &example.name);
    let rustc = || {
        cmd!(sh, "rustc --edition 2024 --emit metadata -A warnings --out-dir {work} -L {work} {flags...}")
            .env("CARGO_MANIFEST_DIR", &example.folder)
            .env("CARGO_TARGET_TMPDIR", work)
            .env(format!("CARGO_BIN_EXE_{}", example.package), name)
            .quiet()
    };
    rustc().arg(example.folder.join("src/lib.rs")).args(["--crate-type=lib", "--crate-name", name]).run()?;
    for source in &example.sources {
        rustc().arg(source).args(["--test", "--crate-name=target", "--extern", name]).run()?;
    }
    Ok(())
}
