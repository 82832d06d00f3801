//! Installs the tools that steps need, on Debian and its relatives.

use std::collections::BTreeSet;
use std::env;
use std::path::Path;

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

use crate::engine::WASM;
use crate::project::{self, root, which};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tool {
    Cc,
    Chromium,
    Erlang,
    Etcd,
    Firefox,
    Gdb,
    Git,
    Go,
    Haskell,
    Java,
    Kill,
    Node,
    Postgres,
    Python,
    Redis,
    Ruby,
    Slurm,
    Strace,
    Valgrind,
    Xz,
    Actionlint,
    Dotnet,
    Mdbook,
    Edn,
    PlayerPackages,
    WasmCompiler,
    Corpora,
    Engine,
    Peers,
    VirtualTime,
    Wheel,
}

enum Source {
    /// Packages, separated by spaces.
    Debian(&'static str),
    /// A package that Debian lacks or has only in an old version, and the folder of its programs.
    CondaForge { package: &'static str, programs: &'static str },
    /// A package for a folder of its own, which keeps it out of the steps' Python environments.
    Pip(&'static str),
    /// A folder with a `package.json`.
    Npm(&'static str),
    /// A target of rustup.
    Rustup(&'static str),
    /// A step builds or installs it, or the machine must have it.
    Elsewhere,
}

impl Tool {
    /// Returns the names under which tests ask for the tool, separated by spaces, and its source. The names of a tool
    /// from Debian or conda-forge are its programs.
    fn names_and_source(self) -> (&'static str, Source) {
        use Source::{CondaForge, Debian, Elsewhere, Npm, Pip, Rustup};
        match self {
            Tool::Cc => ("cc", Debian("gcc libc6-dev")),
            Tool::Chromium => ("chromium-headless-shell", Debian("chromium-headless-shell fonts-liberation")),
            Tool::Erlang => ("erlc", Debian("erlang-base")),
            Tool::Etcd => ("etcd", Debian("etcd-server")),
            Tool::Firefox => ("firefox-esr", Debian("firefox-esr")),
            Tool::Gdb => ("gdb", Debian("gdb")),
            Tool::Git => ("git", Debian("git")),
            Tool::Go => ("go gofmt", Debian("golang-go")),
            Tool::Haskell => ("ghc", Debian("ghc")),
            Tool::Java => ("javac", Debian("default-jdk-headless")),
            Tool::Kill => ("kill", Debian("procps")),
            Tool::Node => ("node npm", CondaForge { package: "nodejs=26", programs: "bin" }),
            Tool::Postgres => ("postgres", Debian("postgresql")),
            Tool::Python => ("python3", Debian("python3 python3-pip python3-venv")),
            Tool::Redis => ("redis-server", Debian("redis-server")),
            Tool::Ruby => ("ruby", Debian("ruby")),
            Tool::Slurm => {
                ("ip munged sbatch slurmctld slurmd", Debian("iproute2 munge slurm-client slurmctld slurmd"))
            }
            Tool::Strace => ("strace", Debian("strace")),
            Tool::Valgrind => ("valgrind", Debian("valgrind")),
            Tool::Xz => ("xz", Debian("xz-utils")),
            Tool::Actionlint => ("actionlint", CondaForge { package: "actionlint", programs: "bin" }),
            Tool::Dotnet => ("dotnet", CondaForge { package: "dotnet-sdk=8", programs: "lib/dotnet" }),
            Tool::Mdbook => ("mdbook", CondaForge { package: "mdbook=0.5", programs: "bin" }),
            Tool::Edn => ("edn_format", Pip("edn_format==0.8.0")),
            Tool::PlayerPackages => ("playwright-core", Npm("reports/player")),
            Tool::WasmCompiler => (WASM, Rustup(WASM)),
            Tool::Corpora => ("corpora", Elsewhere),
            Tool::Engine => ("engine", Elsewhere),
            Tool::Peers => ("ciw simpy", Elsewhere),
            Tool::VirtualTime => ("virtual-time", Elsewhere),
            Tool::Wheel => ("wheel", Elsewhere),
        }
    }

    fn has_programs(self, sh: &Shell) -> bool {
        let is_on_path = self.names_and_source().0.split(' ').all(|program| which(program).is_some());
        match self {
            Tool::Python => cmd!(sh, "python3 -c 'import ensurepip, pip'").output().is_ok(),
            Tool::Node => {
                let is_current = "process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)";
                is_on_path && cmd!(sh, "node --eval {is_current}").output().is_ok()
            }
            Tool::Postgres => {
                let versions = sh.read_dir("/usr/lib/postgresql").unwrap_or_default();
                is_on_path || versions.iter().any(|version| version.join("bin/postgres").is_file())
            }
            _ => is_on_path,
        }
    }
}

/// Installs the tools that are missing, and lists all in `SQUALL_TEST_TOOLS`. A test then fails if it would skip for
/// one of them; see tests/common/skip.rs.
pub fn provide(sh: &Shell, mut tools: BTreeSet<Tool>) -> Result<()> {
    // Git lists the files of the release check's parts.
    tools.insert(Tool::Git);
    if !root().join("../shared/corpora").is_dir() {
        tools.remove(&Tool::Corpora);
    }
    let mut packages = Vec::new();
    for tool in &tools {
        if let (_, Source::Debian(own)) = tool.names_and_source()
            && !tool.has_programs(sh)
        {
            packages.extend(own.split(' '));
        }
    }
    if !packages.is_empty() {
        install_from_debian(sh, &packages)?;
    }
    for tool in &tools {
        match tool.names_and_source() {
            (names, Source::CondaForge { package, programs }) if !tool.has_programs(sh) => {
                let name = names.split_once(' ').map_or(names, |(first, _)| first);
                install_from_conda_forge(sh, name, package, programs)?;
            }
            (name, Source::Pip(package)) if !sh.path_exists(format!("target/{name}/{name}")) => {
                cmd!(sh, "python3 -m pip install --quiet --disable-pip-version-check --target target/{name} {package}").run()?;
            }
            (_, Source::Npm(folder)) => {
                cmd!(sh, "npm install --prefix {folder} --no-audit --no-fund").run()?
            }
            (_, Source::Rustup(target)) => project::add_target(sh, target)?,
            _ => {}
        }
    }
    let names = Vec::from_iter(tools.iter().map(|tool| tool.names_and_source().0)).join(" ");
    println!("== tools: {names}");
    sh.set_var("SQUALL_TEST_TOOLS", names);
    Ok(())
}

fn install_from_debian(sh: &Shell, packages: &[&str]) -> Result<()> {
    let script = project::script("install-packages.sh");
    let installed = cmd!(sh, "bash {script} {packages...}").run();
    installed.with_context(|| {
        format!("cannot install packages; as root, run: apt-get install {}", packages.join(" "))
    })
}

/// Installs below `/opt`, where the user `nobody` can run the program, and extends the shell's `PATH`.
fn install_from_conda_forge(sh: &Shell, program: &str, package: &str, programs: &str) -> Result<()> {
    let prefix = Path::new("/opt").join(program);
    let programs = prefix.join(programs);
    if !programs.join(program).is_file() {
        cmd!(sh, "micromamba create --quiet --yes --prefix {prefix} --channel conda-forge {package}")
            .run()
            .with_context(|| {
            format!("{program} is missing; put it on the PATH, or run this as root with micromamba")
        })?;
    }
    let path = sh.var_os("PATH").unwrap_or_default();
    sh.set_var("PATH", env::join_paths([programs].into_iter().chain(env::split_paths(&path)))?);
    Ok(())
}
