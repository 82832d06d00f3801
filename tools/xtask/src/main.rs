//! `cargo xtask`: the CI pipeline, and every task that needs more than one Cargo command. Each task has a file.

#![expect(clippy::disallowed_methods, reason = "tasks measure wall time; they are no part of a run")]

mod animation;
mod book;
mod browser;
mod ci;
mod cluster;
mod decisions;
mod editor;
mod engine;
mod hunts;
mod mutants;
mod nodes;
mod outside;
mod platforms;
mod project;
mod readers;
mod release;
mod scripts;
mod servers;
mod soak;
mod stored;
mod testbed;

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, Parser};
use xshell::Shell;

use platforms::target::Target;
use release::{site, wheel};

/// Builds and checks Squall.
#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
enum Task {
    /// Run the gate, or some of its steps
    Ci(ci::gate::Options),
    /// Run the checks that do not fit the gate, and record the parts that pass
    ///
    /// Requires Debian 12 on x86-64. Installs missing tools, which requires root, and for three of them micromamba.
    ReleaseCheck(ci::release_check::Options),
    /// Run one step in this process. `ci` and `release-check` start it
    #[command(hide = true)]
    Step { step: ci::steps::Step },
    /// Compile Squall to WebAssembly for the player; the next `cargo build` embeds it
    ///
    /// Requires node, xz and a compiler for wasm32-unknown-unknown. Without rustup's, the task unpacks Debian's.
    Engine,
    /// Build the Python wheel into target/wheels, with the `dist` profile and the player's engine
    ///
    /// Requires python3 with pip, and what `engine` requires.
    Wheel,
    /// Build the archive and the wheel of a release into target/distrib, and try both outside the checkout
    ///
    /// Requires git, and what `wheel` requires. Linux on x86-64 also builds for ARM Linux and Windows, with the tools of `emulate`.
    Dist(release::Options),
    /// Test the build for another platform in an emulator
    ///
    /// Requires Debian 12 on x86-64, and micromamba for Windows. The task names any missing package. SQUALL names this
    /// machine's binary of the same sources, to use instead of building one.
    Emulate(platforms::Options),
    /// Type-check and lint the code for other platforms
    Platforms {
        #[arg(value_enum, default_values_t = Target::OTHERS)]
        targets: Vec<Target>,
    },
    /// Build the book, with a page and charts for each scenario of the library
    ///
    /// SQUALL names a binary to use instead of building one. Without mdbook, the pages stay in book/pages.
    Book {
        /// Run only these scenarios, and keep the charts of the others
        scenarios: Vec<String>,
    },
    /// Build Squall with the page's engine, and write the course as static files
    ///
    /// Requires what `engine` requires. SQUALL names a binary to use, with its engine, instead of building them.
    Site(site::Options),
    /// Record the README's animation of the player
    ///
    /// Requires node, Chromium and `npm install --prefix reports/player`. SQUALL names a binary to use instead of building one.
    Animation,
    /// Build the book and test it in headless Chromium
    ///
    /// Requires mdbook, node, Chromium and `npm install --prefix reports/player`.
    BookSite(Binary),
    /// Test the player in headless Chromium
    ///
    /// Requires node, Chromium and `npm install --prefix reports/player`.
    Browser {
        #[command(flatten)]
        binary: Binary,
        /// Run only this file of reports/player/tests, such as stage.test.js
        #[arg(long)]
        file: Option<String>,
    },
    /// Parse the exports of a run with the tools that they are for
    ///
    /// Requires python3 with pip, node, npm, Chromium and `npm install --prefix reports/player`.
    Readers(Binary),
    /// Test the schemas, with the whole library as YAML and JSON, in yaml-language-server
    ///
    /// Requires node and npm.
    Editor(Binary),
    /// Test `squall cluster` on a real Slurm, and its Kubernetes job against the schema
    ///
    /// Requires root, python3 with pip, and Slurm. The daemons run in private namespaces and end with the task.
    Cluster {
        #[command(flatten)]
        binary: Binary,
        /// The folder of the daemons. The task passes it to itself inside the namespaces
        #[arg(long, hide = true)]
        inside: Option<PathBuf>,
    },
    /// Test `squall test` with programs in many languages: determinism, planted bugs and speed
    ///
    /// Requires Linux on x86-64, python3 with pip, node, go, cc and `npm install --prefix reports/player`. Started as root, it
    /// runs Squall as the user nobody.
    Nodes {
        #[command(flatten)]
        binary: Binary,
        #[command(flatten)]
        options: nodes::Options,
    },
    /// Test the scenarios of real servers: determinism, false alarms, known losses and speed
    ///
    /// Requires Linux on x86-64, python3 with pip, and the Debian packages that the scenarios name. Started as root, it
    /// runs Squall as the user nobody.
    Servers {
        #[command(flatten)]
        binary: Binary,
        #[command(flatten)]
        options: servers::Options,
    },
    /// Record what real ext4 and XFS keep in a power loss, for the tests of the disk's model
    ///
    /// Requires Linux, root, loop devices, python3, e2fsprogs and xfsprogs. Writes sim-core/disk/cases/results.txt.
    Disks,
    /// Test assertions and test templates with the real SDKs of Antithesis for Python and Rust
    ///
    /// Requires Linux on x86-64, python3 with pip, and Redis. Started as root, it runs Squall as the user nobody.
    Antithesis {
        #[command(flatten)]
        binary: Binary,
    },
    /// Measure how long an unaimed hunt takes for each public bug of a real server, and write book/src/server-bugs.md
    ///
    /// Requires Debian 12 on x86-64, and micromamba. Installing a missing Debian package requires root.
    ServerBugs(servers::bugs::Options),
    /// Measure the CPU time in which a hunt finds each bug of tools/hunts
    ///
    /// Requires Linux, and python3. SQUALL names a binary to use instead of building one.
    Hunts(hunts::Options),
    /// Check every claim in the stories of failing runs: repeat their trials, and compare their findings with the trace
    ///
    /// Requires Linux on x86-64, and python3 with pip.
    Stories {
        #[command(flatten)]
        binary: Binary,
        /// Number of failing runs
        #[arg(long, default_value_t = 500)]
        runs: u32,
    },
    /// Test the packages, the examples, new crates, and a dependency by git
    ///
    /// All share one build of Squall in target/outside. The git copy has only the files that git tracks.
    Outside,
    /// Pack the libraries for a registry, in target/package
    Crates,
    /// Check that the stored data of every release opens, and that the last release's command line works
    ///
    /// Requires Linux, python3 and go.
    Stored {
        #[command(flatten)]
        binary: Binary,
        /// Load the slow scenarios without running them
        #[arg(long)]
        quick: bool,
    },
    /// Record a release in tests/stored, from its binary
    RecordRelease {
        /// The short hash of the release
        commit: String,
        #[command(flatten)]
        binary: Binary,
    },
    /// Mutate Raft and the quorums, and report the mutants that no test catches
    ///
    /// Requires cargo-mutants and cargo-nextest. Fails if a survivor is not in tests/mutants.tsv. Each mutant takes a
    /// minute or more.
    Mutants(mutants::Options),
    /// Hunt every sound scenario with new seeds, and fail on any find
    ///
    /// First checks that each line of tests/known-limits.tsv still shows its failure. Capsules go to target/soak.
    Soak {
        #[command(flatten)]
        binary: Binary,
        #[command(flatten)]
        options: soak::Options,
    },
    /// Score `compare --bad-days` and `capacity` on the cases of tools/decisions
    Decisions {
        #[command(flatten)]
        binary: Binary,
        #[command(flatten)]
        options: decisions::Options,
    },
    /// Compare the CPU time that Squall and stateright need to find planted bugs in Raft
    ///
    /// SQUALL names the binary; the default is the release build.
    Bugs {
        /// The time limit of one search by stateright, in seconds
        #[arg(long, default_value_t = 600.0)]
        limit: f64,
    },
}

#[derive(Args)]
struct Binary {
    /// The binary to test [default: target/release/squall]
    squall: Option<PathBuf>,
}

impl Binary {
    fn path(&self, sh: &Shell) -> Result<PathBuf> {
        project::binary(sh, self.squall.as_deref())
    }
}

fn main() -> Result<()> {
    let task = Task::parse();
    let sh = &Shell::new()?;
    sh.change_dir(project::root());
    match task {
        Task::Ci(options) => ci::gate::run(sh, &options),
        Task::ReleaseCheck(options) => ci::release_check::run(sh, &options),
        Task::Step { step } => step.run(sh),
        Task::Engine => engine::run(sh),
        Task::Wheel => wheel::run(sh),
        Task::Dist(options) => release::run(sh, &options),
        Task::Emulate(options) => platforms::emulate(sh, &options),
        Task::Platforms { targets } => platforms::lint(sh, &targets),
        Task::Book { scenarios } => book::run(sh, &scenarios),
        Task::Site(options) => site::run(sh, &options),
        Task::Animation => animation::run(sh),
        Task::BookSite(binary) => book::site::run(sh, &binary.path(sh)?),
        Task::Browser { binary, file } => browser::run(sh, &binary.path(sh)?, file.as_deref()),
        Task::Readers(binary) => readers::run(sh, &binary.path(sh)?),
        Task::Editor(binary) => editor::run(sh, &binary.path(sh)?),
        Task::Cluster { binary, inside: None } => cluster::run(sh, &binary.path(sh)?),
        Task::Cluster { binary, inside: Some(folder) } => cluster::run_inside(sh, &binary.path(sh)?, &folder),
        Task::Nodes { binary, options } => nodes::run(sh, &binary.path(sh)?, &options),
        Task::Antithesis { binary } => servers::antithesis::run(sh, &binary.path(sh)?),
        Task::Servers { binary, options } => servers::run(sh, &binary.path(sh)?, &options),
        Task::Disks => testbed::disks::run(sh),
        Task::Hunts(options) => hunts::run(sh, &options),
        Task::ServerBugs(options) => servers::bugs::run(sh, &options),
        Task::Stories { binary, runs } => nodes::stories::run(sh, &binary.path(sh)?, runs),
        Task::Outside => outside::run(sh),
        Task::Crates => release::crates::pack(sh, &project::target_dir(sh, "target")),
        Task::Stored { binary, quick } => stored::check(sh, &binary.path(sh)?, quick),
        Task::RecordRelease { commit, binary } => stored::record(sh, &binary.path(sh)?, &commit),
        Task::Mutants(options) => mutants::run(sh, &options),
        Task::Soak { binary, options } => soak::run(sh, &binary.path(sh)?, &options),
        Task::Decisions { binary, options } => decisions::run(sh, &binary.path(sh)?, &options),
        Task::Bugs { limit } => hunts::stateright::run(sh, limit),
    }
}
