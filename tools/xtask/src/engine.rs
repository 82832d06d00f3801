//! Compiles Squall to WebAssembly and packs it into `reports/player/built/engine.txt`.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use xshell::{Cmd, Shell, cmd};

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
    let mut build = cmd!(sh, "cargo build --release --locked --target {WASM} --target-dir {target}")
        .arg("--manifest-path")
        .arg(player.join("engine/Cargo.toml"))
        .env("CARGO_INCREMENTAL", "0")
        .env("CARGO_ENCODED_RUSTFLAGS", flags);
    if !project::add_target(sh, WASM) {
        build = with_debian_compiler(sh, build, &target.join("debian"))?;
    }
    build.run()?;
    let module = target.join(WASM).join("release/squall_engine.wasm");
    Ok(cmd!(sh, "node {player}/pack.mjs {module} {player}/built/engine.txt").run()?)
}

/// Debian's compiler comes with the source of its library. It conflicts with rustup, so it is unpacked, not installed.
fn with_debian_compiler<'a>(sh: &Shell, build: Cmd<'a>, folder: &Path) -> Result<Cmd<'a>> {
    let rustc = folder.join("root/usr/bin/rustc");
    if !rustc.is_file() {
        unpack_debian_compiler(sh, folder)?;
    }
    let sysroot = PathBuf::from(cmd!(sh, "rustc --print sysroot").read()?);
    let host = cmd!(sh, "rustc --print host-tuple").read()?;
    let machine = cmd!(sh, "uname -m").read()?;
    Ok(build
        .args(["-Z", "build-std=std,panic_abort"])
        .env(
            "CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_LINKER",
            sysroot.join(format!("lib/rustlib/{host}/bin/rust-lld")),
        )
        .env("RUSTC_BOOTSTRAP", "1")
        .env("RUSTC", rustc)
        .env("LD_LIBRARY_PATH", folder.join(format!("root/usr/lib/{machine}-linux-gnu"))))
}

fn unpack_debian_compiler(sh: &Shell, folder: &Path) -> Result<()> {
    let missing = || format!("no compiler for {WASM}; run: rustup target add {WASM}");
    let library =
        versioned_dependency(sh, "libstd-rust-web-dev", "libstd-rust-web-").with_context(missing)?;
    let llvm = versioned_dependency(sh, &library, "libllvm").with_context(missing)?;
    let _folder = sh.push_dir(sh.create_dir(folder)?);
    cmd!(sh, "apt-get download rustc-web {library} libstd-rust-web-dev rust-web-src {llvm}").run()?;
    for package in sh.read_dir(".")? {
        if package.extension().is_some_and(|extension| extension == "deb") {
            cmd!(sh, "dpkg -x {package} root").run()?;
            sh.remove_path(package)?;
        }
    }
    Ok(())
}

/// The first dependency of a Debian package whose name is `prefix` and a version.
fn versioned_dependency(sh: &Shell, package: &str, prefix: &str) -> Option<String> {
    let listing = cmd!(sh, "apt-cache depends {package}").read().ok()?;
    let is_version = |text: &str| text.chars().all(|c| c.is_ascii_digit() || c == '.');
    let mut names = listing.lines().filter_map(|line| Some(line.split_once("Depends: ")?.1));
    names.find(|name| name.strip_prefix(prefix).is_some_and(is_version)).map(String::from)
}
