//! Builds the simulators that run as separate programs. A simulator whose dependencies are missing is skipped and
//! reported.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Serialize;

/// A simulator's name and the command that starts it.
pub type Built = (&'static str, Vec<PathBuf>);

/// A simulator that could not be built.
#[derive(Clone, Debug, Serialize)]
pub struct LeftOut {
    /// The simulator's name.
    pub engine: &'static str,
    /// The build error.
    pub why: String,
}

/// A simulator's name and a function that builds it and returns its start command.
type Build<'a> = (&'static str, &'a dyn Fn() -> Result<Vec<PathBuf>, String>);

/// Builds the selected simulators. Returns their start commands and the build failures.
#[must_use]
pub fn build(home: &Path, wanted: impl Fn(&str) -> bool) -> (Vec<Built>, Vec<LeftOut>) {
    let out = home.join("target/peers");
    let folder = std::fs::create_dir_all(&out).map_err(|error| format!("{}: {error}", out.display()));
    let peers: [Build<'_>; 4] = [
        ("madsim", &|| madsim(home)),
        ("simpy", &|| simpy(home, &out)),
        ("ns-3", &|| compile(&home.join("peers/ns3.cc"), &out.join("ns3"), &ns3_flags())),
        ("SimGrid", &|| compile(&home.join("peers/simgrid.cc"), &out.join("simgrid"), &["-lsimgrid".into()])),
    ];
    let (mut built, mut left_out) = (Vec::new(), Vec::new());
    for (engine, build) in peers.into_iter().filter(|(name, _)| wanted(name)) {
        match folder.clone().and_then(|()| build()) {
            Ok(command) => built.push((engine, command)),
            Err(why) => {
                eprintln!("{engine} is left out: {why}");
                left_out.push(LeftOut { engine, why });
            }
        }
    }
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

/// Installs simpy from PyPI into a virtual environment.
fn simpy(home: &Path, out: &Path) -> Result<Vec<PathBuf>, String> {
    let python = out.join("venv/bin/python");
    let import = |python: &Path| run(Command::new(python).args(["-c", "import simpy"]));
    if import(&python).is_err() {
        run(Command::new("python3").args(["-m", "venv"]).arg(out.join("venv")))?;
        run(Command::new(&python).args(["-m", "pip", "install", "--quiet", "simpy"]))?;
        import(&python)?;
    }
    Ok(vec![python, home.join("peers/simpy_worker.py")])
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
