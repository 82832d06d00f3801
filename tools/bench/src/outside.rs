//! Builds the simulators that run as separate programs. A simulator whose dependencies are missing is skipped and
//! reported.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Serialize;

use crate::plan::{ALL, Engine, Program, Workloads};

/// A simulator that could not be built.
#[derive(Clone, Debug, Serialize)]
pub struct LeftOut {
    /// The simulator's name.
    pub engine: &'static str,
    /// The build error.
    pub why: String,
}

/// A simulator's name, its workloads, and a function that builds it and returns its start command.
type Build<'a> = (&'static str, Workloads, &'a dyn Fn() -> Result<Vec<PathBuf>, String>);

/// Builds the selected simulators. Returns them and the build failures.
#[must_use]
pub fn build(home: &Path, wanted: impl Fn(&str, Workloads) -> bool) -> (Vec<Engine>, Vec<LeftOut>) {
    const JOBS: Workloads = &[("Q", ALL, ALL), ("storm", ALL, ALL)];
    let out = home.join("target/peers");
    let folder = std::fs::create_dir_all(&out).map_err(|error| format!("{}: {error}", out.display()));
    let source = |file: &str| home.join("peers").join(file);
    let peers: [Build<'_>; 6] = [
        ("madsim", &[("H", ALL, ALL), ("P", 1_000, ALL), ("S", ALL, ALL)], &|| madsim(home)),
        ("simpy", &[("H", 10_000, ALL), ("P", 10_000, ALL), ("S", ALL, ALL)], &|| {
            python("simpy", source("simpy_worker.py"), &out)
        }),
        ("simpy", JOBS, &|| python("simpy", source("jobs/on_simpy.py"), &out)),
        ("ciw", JOBS, &|| python("ciw", source("jobs/on_ciw.py"), &out)),
        ("ns-3", &[("H", ALL, ALL)], &|| compile(&source("ns3.cc"), &out.join("ns3"), &ns3_flags())),
        // SimGrid needs an explicit route for every pair of nodes, which limits the size.
        ("SimGrid", &[("H", ALL, ALL), ("P", 1_000, 1_000)], &|| {
            compile(&source("simgrid.cc"), &out.join("simgrid"), &["-lsimgrid".into()])
        }),
    ];
    let (mut built, mut left_out) = (Vec::new(), Vec::new());
    for (name, workloads, build) in peers.into_iter().filter(|(name, workloads, _)| wanted(name, workloads)) {
        match folder.clone().and_then(|()| build()) {
            Ok(command) => {
                built.push(Engine { name, program: Program::Worker(command), workloads, bare: false })
            }
            Err(why) => {
                eprintln!("{name} is left out: {why}");
                left_out.push(LeftOut { engine: name, why });
            }
        }
    }
    left_out.dedup_by_key(|one| one.engine);
    (built, left_out)
}

fn run(command: &mut Command) -> Result<(), String> {
    let output = command.output().map_err(|error| format!("{:?}: {error}", command.get_program()))?;
    if output.status.success() {
        return Ok(());
    }
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    // The linker prints the real error before the final `collect2` line.
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let before = text.lines().take_while(|line| !line.starts_with("collect2")).last();
    let said = lines.find(|line| line.contains("rror") && !line.starts_with("collect2")).or(before);
    Err(said.unwrap_or("it does not build").trim().to_string())
}

/// Builds the madsim worker. It is a separate program because madsim replaces the system clock in any binary that links
/// it.
fn madsim(home: &Path) -> Result<Vec<PathBuf>, String> {
    let folder = home.join("peers/madsim");
    eprintln!("building madsim …");
    run(Command::new("cargo")
        .args(["build", "--release", "--quiet"])
        .env("RUSTFLAGS", "--cfg madsim")
        .current_dir(&folder))?;
    Ok(vec![folder.join("target/release/madsim-worker")])
}

/// Installs `package` from PyPI into a virtual environment, and returns the command that runs `script` there.
fn python(package: &str, script: PathBuf, out: &Path) -> Result<Vec<PathBuf>, String> {
    let python = out.join("venv/bin/python");
    let import = || run(Command::new(&python).args(["-c", &format!("import {package}")]));
    if import().is_err() {
        run(Command::new("python3").args(["-m", "venv"]).arg(out.join("venv")))?;
        run(Command::new(&python).args(["-m", "pip", "install", "--quiet", package]))?;
        import()?;
    }
    // `-B` keeps Python's caches out of the repository.
    Ok(vec![python, "-B".into(), script])
}

/// Returns the compiler flags for ns-3. Debian puts the version in the library's name.
fn ns3_flags() -> Vec<String> {
    let folders = ["/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu", "/usr/lib"];
    let names = folders.iter().filter_map(|folder| std::fs::read_dir(folder).ok()).flatten();
    let mut names = names.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
    let library = names.find_map(|name| {
        Some(name.strip_prefix("lib")?.strip_suffix(".so")?.to_string()).filter(|name| is_core(name))
    });
    let library = library.unwrap_or_else(|| "ns3-core".into());
    let version = library.split('-').next().unwrap_or("ns3").to_string();
    let mut flags = vec![format!("-l{library}")];
    // Keep the `ns3` directory itself off the include path: it contains a `string.h`.
    if Path::new("/usr/include").join(&version).join("ns3").is_dir() {
        flags.push(format!("-I/usr/include/{version}"));
    }
    flags
}

fn is_core(name: &str) -> bool {
    name.starts_with("ns3") && name.contains("-core")
}

fn compile(source: &Path, program: &Path, flags: &[String]) -> Result<Vec<PathBuf>, String> {
    let mut command = Command::new("g++");
    run(command.args(["-O3", "-std=c++17", "-o"]).arg(program).arg(source).args(flags))?;
    Ok(vec![program.to_path_buf()])
}
