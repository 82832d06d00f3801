//! Checks Squall from outside its workspace: its packages, the examples, new crates, and a dependency by git.
//!
//! Generating Squall's code takes most of the time, so all crates share one workspace on the unpacked packages. Cargo
//! compiles Squall again if a command resolves other features. Each command therefore selects the whole workspace and
//! a test target.

mod bugs;
pub mod packages;
mod tree;
mod workspace;

use std::path::Path;

use anyhow::Result;
use xshell::{Shell, cmd};

use self::workspace::{Source, Workspace};
use crate::project::{self, root};

pub fn run(sh: &Shell) -> Result<()> {
    for examples in ["examples", "examples/async"] {
        let _folder = sh.push_dir(examples);
        cmd!(sh, "cargo tree --quiet --locked --depth 0").ignore_stdout().run()?;
    }
    let folder = sh.create_dir(project::target_dir(sh, "target").join("outside"))?;
    let (temporary, programs) = (tempfile::tempdir()?, folder.join("target/debug"));
    let work = temporary.path();
    let _environment = [
        sh.push_env("CARGO_TARGET_DIR", folder.join("target")),
        sh.push_env("CARGO_INCREMENTAL", "0"),
        sh.push_env("CARGO_PROFILE_DEV_DEBUG", "0"),
        sh.push_env("RUSTFLAGS", "--cfg tokio_unstable"),
    ];
    let packages = packages::unpack(sh, &folder.join("packages"))?;
    let address = packages::commit_to_repository(sh, &folder.join("repository"))?;

    let mut workspace = Workspace::new(folder.join("workspace"), Source::Packages(&packages));
    workspace.add(packages::binary_crate(&packages)?)?;
    workspace.add_crates(&root().join("examples"))?;
    let _folder = sh.push_dir(workspace.write(sh)?);
    sh.write_file("Cargo.lock", workspace::locked_versions(sh)?)?;
    cmd!(sh, "cargo build --quiet --workspace --bins --tests").run()?;
    packages::run_first_scenario(sh, &programs.join("squall"), work, "package")?;

    // These crates need the binary. They use no feature that the examples do not, so Squall stays compiled.
    write_new_crates(sh, &programs.join("squall"), &work.join("new"), &packages::patches(&packages))?;
    workspace.add_crates(&work.join("new"))?;
    // Its code is that of the example `notes`, as tests/tidy.rs checks, so the lints are enough.
    workspace.members.retain(|member| member.name != "my-service");
    workspace.write(sh)?;
    cmd!(sh, "cargo build --quiet --workspace --bins --tests").run()?;
    cmd!(sh, "cargo test --quiet --workspace").run()?;
    bugs::find_all(sh, &workspace.members, &programs)?;
    lint_on_git(sh, work, &address)
}

/// Writes both crates of `squall new --crate` into `folder`, and lets Cargo resolve their own manifests.
fn write_new_crates(sh: &Shell, squall: &Path, folder: &Path, patches: &str) -> Result<()> {
    sh.write_file(folder.join("patches.toml"), patches)?;
    for (name, option) in [("my-protocol", None), ("my-service", Some("--async"))] {
        cmd!(sh, "{squall} new --crate {folder}/{name} {option...}").ignore_stdout().run()?;
        sh.copy_file("Cargo.lock", folder.join(name))?;
        let _folder = sh.push_dir(folder.join(name));
        cmd!(sh, "cargo tree --quiet --depth 0 --config {folder}/patches.toml").run()?;
    }
    Ok(())
}

/// Lints the async examples and the new crates, with Squall from a git address. These crates select few features, so
/// this also checks that they need no others. The versions of other crates are those of the current workspace.
fn lint_on_git(sh: &Shell, work: &Path, address: &str) -> Result<()> {
    let mut workspace = Workspace::new(work.join("git"), Source::Git(address));
    workspace.add_crates(&root().join("examples/async"))?;
    workspace.add_crates(&work.join("new"))?;
    let folder = workspace.write(sh)?;
    sh.copy_file("Cargo.lock", folder)?;
    let _folder = sh.push_dir(folder);
    sh.copy_file(root().join("examples/async/clippy.toml"), ".")?;
    // The protocols of the examples have no lints to pass, and this crate is a copy of one.
    let manifest = "my-protocol/Cargo.toml";
    sh.write_file(manifest, sh.read_file(manifest)? + "[lints.clippy]\nall = \"allow\"\n")?;
    // Outside the repository, only the new crate's own file sets the flag that squall-tokio requires.
    cmd!(sh, "cp -r {work}/new/my-service/.cargo .").run()?;
    Ok(cmd!(sh, "cargo clippy --quiet --workspace --all-targets -- -D warnings")
        .env_remove("RUSTFLAGS")
        .run()?)
}
