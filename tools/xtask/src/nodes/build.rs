//! Builds the test programs.

use std::fs;
use std::path::Path;

use anyhow::Result;
use xshell::{PushEnv, Shell, cmd};

use crate::project;

/// Sends the output of Cargo and Go to `target/nodes`, and makes Go independent of git and of a C compiler.
pub fn compiler_environment(sh: &Shell) -> [PushEnv<'_>; 4] {
    let target = project::target_dir(sh, "target").join("nodes");
    [
        sh.push_env("CARGO_TARGET_DIR", &target),
        sh.push_env("GOCACHE", target.join("go")),
        sh.push_env("GOFLAGS", "-buildvcs=false"),
        sh.push_env("CGO_ENABLED", "0"),
    ]
}

/// Copies the scripts to `work`, and builds the other programs beside their sources there.
pub fn run(sh: &Shell, work: &Path, profile: &str) -> Result<()> {
    cmd!(sh, "cp -r programs/starter programs/nodes {work}").run()?;
    for module in ["starter/go", "nodes/go"] {
        let _folder = sh.push_dir(work.join(module));
        cmd!(sh, "go build -trimpath -o bin/ ./...").run()?;
    }
    cmd!(sh, "cc -O2 -Wall -Wextra -Werror -pthread -o {work}/nodes/c/gossip programs/nodes/c/gossip.c")
        .run()?;
    cmd!(
        sh,
        "cargo build --quiet --locked --profile {profile} --manifest-path programs/nodes/rust/Cargo.toml"
    )
    .run()?;
    let built = project::target_dir(sh, "target").join(profile.replace("dev", "debug"));
    for program in ["gossip-threads", "gossip-tokio"] {
        fs::copy(built.join(program), work.join("nodes/rust").join(program))?;
    }
    Ok(())
}
