//! The compatibility suite: checks today's crates and binary against the released commits, as recorded in
//! `tests/compat`.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use serde_json::Value;
use xshell::{Shell, cmd};

use crate::examples::{self, PlantedBug};
use crate::old_paths::probes::{CANARY, Probes};
use crate::project::{self, root};

#[derive(Args)]
pub struct Options {
    /// The binary to test [default: target/release/squall]
    pub squall: Option<PathBuf>,
    /// Run only this part
    #[arg(long, value_name = "PART")]
    pub only: Option<Part>,
    /// Skip the slow scenarios
    #[arg(long)]
    pub quick: bool,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
pub enum Part {
    /// Compile every public path of the released crates
    Paths,
    /// Build and run programs that were written against the released crates
    Programs,
    /// Check commands, exit codes, JSON keys, scenario files and stored data
    Commands,
}

/// The bugs in the examples of 5ae98df2. Today's examples may change; these do not.
const RELEASED_BUGS: [PlantedBug; 4] = [
    PlantedBug {
        example: "store",
        scenario: "failover.ron",
        setting: "model.Store.late_lease=true",
        seeds: "100",
    },
    PlantedBug {
        example: "commit",
        scenario: "crash.ron",
        setting: "model.Commit.early_announcement=true",
        seeds: "100",
    },
    PlantedBug { example: "lock", scenario: "pause.ron", setting: "model.Lock.unfenced=true", seeds: "20" },
    PlantedBug {
        example: "tickets",
        scenario: "pause.ron",
        setting: "model.Tickets.patience=50ms",
        seeds: "100",
    },
];

/// The errors that say only that the compiler cannot infer a type.
const INFERENCE_ERRORS: [&str; 4] = ["E0282", "E0283", "E0284", "E0790"];

pub fn run(sh: &Shell, options: &Options) -> Result<()> {
    if options.only.is_none_or(|only| only == Part::Commands) {
        check_commands(sh, &project::binary(sh, options.squall.as_deref())?, options.quick)?;
    }
    if options.only == Some(Part::Commands) { Ok(()) } else { check_crates(sh, options.only) }
}

/// Checks the paths and the programs, or only one of these parts.
pub fn check_crates(sh: &Shell, only: Option<Part>) -> Result<()> {
    let workspace = tempfile::tempdir()?;
    let target = examples::target_dir(sh);
    let _environment = examples::environment(sh);
    let _folder = sh.push_dir(workspace.path());
    write_workspace(sh)?;
    if only != Some(Part::Programs) {
        check_paths(sh)?;
    }
    if only != Some(Part::Paths) {
        check_programs(sh, &target)?;
    }
    Ok(())
}

pub fn check_commands(sh: &Shell, squall: &Path, quick: bool) -> Result<()> {
    let copy = tempfile::tempdir()?;
    let _folder = sh.push_dir(copy.path());
    let (root, quick) = (root(), quick.then_some("--quick"));
    cmd!(sh, "cp -r {root}/tests/compat/commands/. .").run()?;
    cmd!(sh, "tar -xJf today.tar.xz --no-same-owner").run()?;
    cmd!(sh, "python3 compat.py {squall} --corrected {root}/tests/corrected.tsv {quick...}").run()?;
    cmd!(sh, "python3 release.py check {squall} --corrected {root}/tests/corrected.tsv {quick...}").run()?;
    sh.read_dir("stored")?.iter().try_for_each(|release| check_stored(sh, squall, release))
}

/// Runs the lines of `commands.txt` in a release's folder. Each has an exit code and the arguments that gave it.
fn check_stored(sh: &Shell, squall: &Path, release: &Path) -> Result<()> {
    let _folder = sh.push_dir(release);
    for line in sh.read_file("commands.txt")?.lines() {
        let words = shlex::split(line).unwrap_or_default();
        let (code, arguments) = words.split_first().with_context(|| format!("cannot read `{line}`"))?;
        let output = cmd!(sh, "{squall} {arguments...}").quiet().ignore_status().output()?;
        let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        ensure!(output.status.code() == Some(code.parse()?), "{line}\n{}, not {code}\n{said}", output.status);
    }
    println!("the stored links and files of {} open", release.file_name().unwrap_or_default().display());
    Ok(())
}

/// Writes one workspace with all old crates into the current folder. It has the profile and the locked versions of
/// `examples/`, so that Cargo reuses their build of Squall.
fn write_workspace(sh: &Shell) -> Result<()> {
    let root = root();
    // Cargo identifies a member by its path in the workspace. At the path of today's example, an old one would take its
    // place in the shared target folder.
    cmd!(sh, "cp -r {root}/tests/compat/programs released").run()?;
    for manifest in project::files_below(&sh.current_dir(), "toml")? {
        let text =
            sh.read_file(&manifest)?.replace("path = \"../..", &format!("path = \"{}", root.display()));
        sh.write_file(manifest, text)?;
    }
    // The crates of 517531b6 are still today's examples and templates, which `examples` tests.
    sh.remove_path("released/517531b6")?;
    let members = "[workspace]\nmembers = [\"paths\", \"released/*/*\"]\nresolver = \"3\"\n";
    sh.write_file(
        "Cargo.toml",
        members.to_string() + &project::dev_profile(&root.join("examples/Cargo.toml"))?,
    )?;
    sh.copy_file(root.join("examples/Cargo.lock"), ".")?;

    let mut manifest = String::from(
        "[package]\nname = \"paths\"\nedition = \"2024\"\n\n[features]\ngeneric = []\n\n\
         [[bin]]\nname = \"generic\"\npath = \"generic.rs\"\nrequired-features = [\"generic\"]\n\n",
    );
    manifest += examples::DEPENDENCIES;
    for library in project::libraries(sh, root)? {
        let features: &[&str] = if library.package == "squall-tokio" { &["axum", "tonic"] } else { &[] };
        let (name, package, folder) = (library.package.replace('-', "_"), &library.package, &library.folder);
        manifest +=
            &format!("{name} = {{ package = {package:?}, path = {folder:?}, features = {features:?} }}\n");
    }
    let mut probes = Probes::default();
    for file in sh.read_dir(root.join("tests/compat/paths"))? {
        probes.add_list(&sh.read_file(file)?)?;
    }
    sh.write_file("paths/Cargo.toml", manifest)?;
    sh.write_file("paths/src/lib.rs", format!("#![allow(warnings)]\n{}", probes.concrete))?;
    Ok(sh
        .write_file("paths/generic.rs", format!("#![allow(warnings)]\nfn main() {{}}\n{}", probes.generic))?)
}

fn check_paths(sh: &Shell) -> Result<()> {
    cmd!(sh, "cargo build --quiet --workspace --lib").run()?;
    let build = cmd!(
        sh,
        "cargo build --quiet --workspace --features paths/generic --bin generic --message-format json"
    );
    let output = build.ignore_status().output()?;
    let mut errors = Vec::new();
    for line in String::from_utf8(output.stdout)?.lines() {
        let message = &serde_json::from_str::<Value>(line)?["message"];
        let code = message["code"]["code"].as_str().unwrap_or_default();
        if message["level"] == "error" && !INFERENCE_ERRORS.contains(&code) {
            errors.push(message["rendered"].as_str().unwrap_or_default().to_string());
        }
    }
    let (canary, broken): (Vec<_>, Vec<_>) = errors.into_iter().partition(|error| error.contains(CANARY));
    ensure!(broken.is_empty(), "released generic items no longer compile:\n{}", broken.concat());
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(!canary.is_empty(), "the compiler did not check the generic items:\n{said}");
    println!("every released path compiles");
    Ok(())
}

fn check_programs(sh: &Shell, target: &Path) -> Result<()> {
    cmd!(sh, "cargo test --quiet --workspace").run()?;
    cmd!(sh, "cargo build --quiet --workspace").run()?;
    for bug in &RELEASED_BUGS {
        bug.find(sh, &Path::new("released/5ae98df2").join(bug.example))?;
    }
    for (program, variant, seeds) in [
        ("bugs", "right", "300"),
        ("bugs", "buggy", "3000"),
        ("txn", "buggy", "1000"),
        ("lease-lock", "buggy", "300"),
    ] {
        let output = cmd!(sh, "{target}/debug/{program} {variant} explore {seeds}").read()?;
        let some_seed_fails = !output.lines().any(|line| line.starts_with("0 of"));
        let summary = format!("{program} {variant}: {}", output.lines().next().unwrap_or_default());
        ensure!(some_seed_fails == (variant == "buggy"), "{summary}");
        println!("{summary}");
    }
    println!("programs written against the released commits compile, run and find their bugs");
    Ok(())
}
