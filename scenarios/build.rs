//! Build script that embeds the library's scenario and comparison files, so that adding one needs no Rust code. It also
//! hashes the sources that affect runs, so that saved results are never reused by a different build.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn main() -> io::Result<()> {
    embed("library")?;
    embed("comparisons")?;
    ["metric", "setting", "choice", "fault", "role", "model"].into_iter().try_for_each(synonyms)?;
    println!("cargo::rustc-env=SQUALL_SOURCES={:016x}", sources()?);
    Ok(())
}

/// Returns an FNV-1a hash of the paths and contents of the engine, models, checkers, programs, this crate and `Cargo.lock`.
/// Missing parts are skipped, as when the crate is built outside its workspace. Line endings are ignored, so a Windows
/// checkout has the same hash.
fn sources() -> io::Result<u64> {
    let here = PathBuf::from(variable("CARGO_MANIFEST_DIR"));
    let root = here.parent().unwrap_or(&here);
    let mut files = Vec::new();
    for folder in [
        "sim-core/src",
        "models/src",
        "checks/src",
        "programs/supervisor/src",
        "sim-core/disk/src",
        "sim-core/transport/src",
        "programs/src",
        "programs/servers/src",
        "scenarios/src",
        "bugs/src",
        "studies/src",
    ] {
        let folder = root.join(folder);
        if folder.is_dir() {
            collect(&folder, "rs", &mut files)?;
        }
    }
    let lock = root.join("Cargo.lock");
    if lock.is_file() {
        println!("cargo::rerun-if-changed={}", lock.display());
        files.push(lock);
    }
    files.sort();
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    let mut absorb = |bytes: &[u8]| {
        for &byte in bytes.iter().filter(|&&byte| byte != b'\r') {
            hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
    };
    for file in &files {
        let name = file.strip_prefix(root).unwrap_or(file).to_string_lossy().replace('\\', "/");
        absorb(name.as_bytes());
        absorb(&[0]);
        absorb(&fs::read(file)?);
        absorb(&[0]);
    }
    Ok(hash)
}

/// Generates Rust code that embeds the `.ron` files in `folder`.
fn embed(folder: &str) -> io::Result<()> {
    let root = PathBuf::from(variable("CARGO_MANIFEST_DIR")).join(folder);
    println!("cargo::rerun-if-changed={}", root.display());
    let mut files = Vec::new();
    collect(&root, "ron", &mut files)?;
    files.sort();
    let mut code = String::from("&[\n");
    for file in &files {
        let name = file.strip_prefix(&root).unwrap_or(file).with_extension("");
        let name = name.to_string_lossy().replace('\\', "/");
        writeln!(code, "    ({name:?}, include_str!({:?})),", file.display().to_string())
            .map_err(io::Error::other)?;
    }
    code.push(']');
    fs::write(PathBuf::from(variable("OUT_DIR")).join(format!("{folder}.rs")), code)
}

/// Generates the list of the glossary's names that have this field. The page's engine reads scenarios, and is too small for the
/// whole glossary.
fn synonyms(field: &str) -> io::Result<()> {
    let path = PathBuf::from(variable("CARGO_MANIFEST_DIR")).join("src/catalog/glossary/terms.ron");
    println!("cargo::rerun-if-changed={}", path.display());
    let mut code = String::from("&[\n");
    for line in fs::read_to_string(path)?.lines() {
        let Some((before, rest)) = line.split_once(&format!(" {field}: \"")) else { continue };
        let meaning = rest.split('"').next().unwrap_or_default();
        // A term's line begins with its name, and then its aliases.
        let names = before.split_once(']').or(before.split_once(',')).map_or(before, |(names, _)| names);
        for name in names.split('"').skip(1).step_by(2) {
            writeln!(code, "    ({name:?}, {meaning:?}),").map_err(io::Error::other)?;
        }
    }
    code.push(']');
    fs::write(PathBuf::from(variable("OUT_DIR")).join(format!("{field}_synonyms.rs")), code)
}

#[expect(
    clippy::disallowed_methods,
    reason = "cargo tells a build script where it is by the environment alone"
)]
fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}

fn collect(folder: &Path, ending: &str, files: &mut Vec<PathBuf>) -> io::Result<()> {
    println!("cargo::rerun-if-changed={}", folder.display());
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            collect(&path, ending, files)?;
        } else if path.extension().is_some_and(|extension| extension == ending) {
            println!("cargo::rerun-if-changed={}", path.display());
            files.push(path);
        }
    }
    Ok(())
}
