//! Measures how long a hunt takes for each public bug of a real server. `catalog` lists the bugs, `hunt` runs Squall,
//! and `page` stores the results.

mod catalog;
mod hunt;
mod page;

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use xshell::{Shell, cmd};

use crate::project;
use catalog::{BUGS, Package};
use hunt::Bench;

#[derive(Args)]
pub struct Options {
    /// Run only these parts, separated by commas
    #[arg(long, value_name = "PART", value_delimiter = ',')]
    only: Vec<Part>,
    /// Run only the bugs whose scenario's name contains this text, such as postgres
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    bug: String,
    /// The binary to test [default: target/release/squall]
    #[arg(long, value_name = "FILE")]
    squall: Option<PathBuf>,
    /// The folder in which Squall runs, and whose `servers` has the packages of conda, pip and npm [default: target]
    #[arg(long, value_name = "DIR")]
    folder: Option<PathBuf>,
    /// CPU seconds after which a hunt is a miss [default: 600; 300 for a library, 3600 for etcd's stale read]
    #[arg(long, value_name = "SECONDS")]
    budget: Option<u32>,
    /// The only strategy of the hunts, such as chaos
    #[arg(long, value_name = "STRATEGY")]
    by: Option<String>,
    /// Seed of the measurement. Two seeds share no run, and the page lists the result of each
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    seed: u32,
    /// The page's column for the results. They replace those with the same seed [default: that of --by]
    #[arg(long, value_name = "TEXT")]
    column: Option<String>,
    /// Number of parallel runs
    #[arg(long, value_name = "N", default_value_t = 1)]
    jobs: u32,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Part {
    /// Install the affected and the fixed versions
    Install,
    /// Each scenario shows its bug, and the fix passes the same seed
    Aimed,
    /// Hunt each bug without aim, and store the result
    Hunt,
    /// Write the page from the stored results
    Page,
}

pub fn run(sh: &Shell, options: &Options) -> Result<()> {
    let includes = |part| options.only.is_empty() || options.only.contains(&part);
    let bugs: Vec<_> = BUGS.iter().filter(|bug| bug.scenario.contains(&options.bug)).collect();
    let names = BUGS.each_ref().map(|bug| bug.scenario).join(", ");
    ensure!(!bugs.is_empty(), "--bug {} matches none of {names}", options.bug);
    let folder =
        sh.create_dir(options.folder.clone().unwrap_or_else(|| project::target_dir(sh, "target")))?;
    for bug in bugs {
        let bench = || Bench::new(bug, project::binary(sh, options.squall.as_deref())?, &folder);
        if includes(Part::Install) {
            bug.packages.iter().try_for_each(|package| install(sh, package, &folder))?;
        }
        if includes(Part::Aimed) {
            println!("{}: seed {} shows the bug", bug.scenario, bench()?.first_aimed_seed()?);
        }
        if includes(Part::Hunt) {
            let row = bench()?.hunt(options)?;
            println!("{}: {}", bug.scenario, page::outcome(&row));
            page::store(row)?;
        }
    }
    if includes(Part::Page) { page::write() } else { Ok(()) }
}

fn install(sh: &Shell, package: &Package, folder: &Path) -> Result<()> {
    match *package {
        Package::Conda(name, version) => {
            let prefix = folder.join(format!("servers/{name}-{version}"));
            if !prefix.join("bin").is_dir() {
                cmd!(sh, "micromamba create --yes --quiet -p {prefix} -c conda-forge {name}={version}")
                    .run()?;
            }
        }
        Package::Debian(name, version) => {
            let format = "${db:Status-Status} ${source:Upstream-Version}";
            let installed = || {
                let state = cmd!(sh, "dpkg-query --show --showformat {format} {name}").ignore_stderr().read();
                state.ok()?.strip_prefix("installed ").map(String::from)
            };
            if installed().is_none() {
                cmd!(sh, "apt-get install --yes --no-install-recommends {name}").run()?;
            }
            let found = installed().with_context(|| format!("{name} is not installed"))?;
            ensure!(found.starts_with(version), "{name} is {found}, but the bug needs Debian 12's {version}");
        }
        Package::Pip(name, version, others) => {
            let environment = folder.join(format!("servers/{name}-{version}/.venv"));
            cmd!(sh, "/usr/bin/python3 -m venv {environment}").run()?;
            cmd!(sh, "{environment}/bin/pip install --quiet {name}=={version} {others...}").run()?;
        }
        Package::Npm(name, version, others) => {
            let prefix = folder.join(format!("servers/{name}-{version}"));
            cmd!(sh, "npm install --ignore-scripts --prefix {prefix} {name}@{version} {others...}")
                .run()
                .with_context(|| format!("cannot install {name}, which requires Node.js and npm"))?;
        }
    }
    Ok(())
}
