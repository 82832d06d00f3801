//! Installs Squall as its users do, into empty folders, and runs the README's first scenario with each installation.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::examples;
use crate::project::{self, RUN_COMMAND, root};

/// The features of the installation from git. The one from packages has all, and this one tests a choice.
const GIT_FEATURES: [&str; 2] = ["reports", "consensus"];

pub fn install_from_sources(sh: &Shell) -> Result<()> {
    let temporary = tempfile::tempdir()?;
    let work = temporary.path();
    // Each installation compiles Squall again and runs it only briefly, so optimising would cost more time than it
    // saves. In the target folder of the examples, Cargo compiles the crates from registries once for all.
    let _profile =
        [sh.push_env("CARGO_PROFILE_DEV_DEBUG", "0"), sh.push_env("CARGO_PROFILE_DEV_OPT_LEVEL", "0")];
    let _environment = examples::environment(sh);
    let target = examples::target_dir(sh);
    install_from_packages(sh, work, &target)?;
    let address = install_from_git(sh, work, &target)?;
    test_crate_that_depends_on_git(sh, work, &target, &address)
}

fn install_from_packages(sh: &Shell, work: &Path, target: &Path) -> Result<()> {
    cmd!(
        sh,
        "cargo package --workspace --exclude xtask --no-verify --allow-dirty --quiet --target-dir {target}"
    )
    .run()?;
    let packages = sh.create_dir(work.join("packages"))?;
    for archive in sh.read_dir(target.join("package"))? {
        if archive.extension().is_some_and(|extension| extension == "crate") {
            cmd!(sh, "tar -xzf {archive} -C {packages}").run()?;
        }
    }
    // Registries do not have these versions yet, so the unpacked folders stand in.
    let (mut squall, mut patches) = (None, Vec::new());
    for folder in sh.read_dir(&packages)? {
        let name_and_version = folder.strip_prefix(&packages)?.display().to_string();
        match name_and_version.rsplit_once('-').context("a package has no version")?.0 {
            "squall" => squall = Some(folder),
            name => patches.extend(["--config".into(), format!("patch.crates-io.{name}.path={folder:?}")]),
        }
    }
    let squall = squall.context("Cargo wrote no package of squall")?;
    cmd!(sh, "cargo install --quiet --debug --path {squall} --root {work}/by-package --target-dir {target} {patches...}")
        .run()?;
    run_first_scenario(sh, &work.join("by-package/bin/squall"), work, "package")
}

/// Commits the tracked files to a new repository, installs from it, and returns its address.
fn install_from_git(sh: &Shell, work: &Path, target: &Path) -> Result<String> {
    let repository = sh.create_dir(work.join("repository"))?;
    sh.write_file(work.join("files"), cmd!(sh, "git -c safe.directory=* ls-files -z").output()?.stdout)?;
    cmd!(sh, "tar --null --files-from={work}/files -cf {work}/files.tar").run()?;
    cmd!(sh, "tar -xf {work}/files.tar -C {repository}").run()?;
    cmd!(sh, "git -C {repository} init --quiet").run()?;
    cmd!(sh, "git -C {repository} add --all").run()?;
    cmd!(sh, "git -C {repository} -c user.name=squall -c user.email=squall@localhost commit --quiet --message squall")
        .run()?;
    let address = format!("file://{}", repository.display());
    cmd!(
        sh,
        "cargo install --quiet --debug --git {address} squall --root {work}/by-git --target-dir {target}"
    )
    .args(["--no-default-features", "--features", &GIT_FEATURES.join(",")])
    .run()?;
    run_first_scenario(sh, &work.join("by-git/bin/squall"), work, "git")?;
    Ok(address)
}

fn test_crate_that_depends_on_git(sh: &Shell, work: &Path, target: &Path, address: &str) -> Result<()> {
    let tickets = work.join("tickets");
    cmd!(sh, "cp -r examples/tickets {tickets}").run()?;
    sh.copy_file("Cargo.lock", &tickets)?;
    let _folder = sh.push_dir(&tickets);
    let dependency =
        format!("squall = {{ git = {address:?}, default-features = false, features = {GIT_FEATURES:?} }}");
    let manifest = sh.read_file("Cargo.toml")?;
    let by_path = manifest.lines().find(|line| line.starts_with("squall = "));
    let manifest =
        manifest.replace(by_path.context("examples/tickets does not depend on squall")?, &dependency);
    // With the profile of the installation, the crate finds Squall compiled.
    sh.write_file("Cargo.toml", manifest + &project::dev_profile(&root().join("Cargo.toml"))?)?;
    Ok(cmd!(sh, "cargo test --quiet --target-dir {target}").run()?)
}

/// Runs the README's first scenario in a new folder of `work`.
pub fn run_first_scenario(sh: &Shell, squall: &Path, work: &Path, name: &str) -> Result<()> {
    let command = project::readme_command(RUN_COMMAND)?;
    let (_, arguments) = command.split_once("-- ").context("the README's command has no arguments")?;
    let _folder = sh.push_dir(sh.create_dir(work.join(name))?);
    let line = format!("'{}' {arguments} 2>&1", squall.display());
    let output = project::bash(sh, &line).ignore_status().output()?;
    ensure!(
        output.status.success(),
        "{line}: {}\n{}",
        output.status,
        String::from_utf8_lossy(&output.stdout)
    );
    project::ensure_written(&sh.current_dir().join("out/report.html"))?;
    println!("{name}: {}", cmd!(sh, "{squall} --version").read()?);
    Ok(())
}
