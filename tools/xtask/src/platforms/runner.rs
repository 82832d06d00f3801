//! Starts the programs of a target on this machine: directly, in QEMU or in Wine.

use std::path::{Path, PathBuf};

use anyhow::{Result, bail, ensure};
use xshell::{Cmd, Shell, cmd};

use super::target::Target;
use crate::project;

pub struct Runner {
    pub target: Target,
    pub sh: Shell,
    /// A Python that runs on the target.
    pub python: Option<PathBuf>,
    emulator: Option<&'static str>,
}

impl Runner {
    pub fn new(sh: &Shell, target: Target) -> Result<Runner> {
        let sh = sh.clone();
        let (emulator, python) = match (Target::host()?, target) {
            (host, _) if host == target => (None, Some("python3".into())),
            (Target::Linux, Target::Windows) => (Some("wine"), Some(set_up_wine(&sh)?)),
            (Target::Linux, Target::LinuxArm) => {
                project::require("qemu-aarch64", "qemu-user libc6-arm64-cross")?;
                sh.set_var("QEMU_LD_PREFIX", "/usr/aarch64-linux-gnu");
                (Some("qemu-aarch64"), None)
            }
            _ => bail!("this machine cannot run programs for {}; use a machine of that kind", target.tuple()),
        };
        Ok(Runner { target, sh, python, emulator })
    }

    pub fn command(&self, program: &Path) -> Cmd<'_> {
        self.emulator.map_or_else(|| self.sh.cmd(program), |emulator| self.sh.cmd(emulator).arg(program))
    }
}

/// Runs a command through pipes, because Python in Wine cannot write to a file that it inherits.
pub fn relay(command: Cmd) -> Result<()> {
    println!("$ {command}");
    let output = command.stdin("").ignore_status().output()?;
    print!("{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
    ensure!(output.status.success(), "the command failed: {}", output.status);
    Ok(())
}

/// Gives Wine a folder of its own, and returns the Python in it.
fn set_up_wine(sh: &Shell) -> Result<PathBuf> {
    project::require("wine", "wine wine64")?;
    project::require("x86_64-w64-mingw32-gcc", "gcc-mingw-w64-x86-64")?;
    let prefix = sh.create_dir(project::target_dir(sh, "target").join("emulated/wine"))?;
    sh.set_var("WINEPREFIX", &prefix);
    sh.set_var("WINEDEBUG", "-all");
    // Wine would offer to download these.
    sh.set_var("WINEDLLOVERRIDES", "mscoree,mshtml=");
    sh.set_var("WINEPATH", r"C:\python;C:\python\Library\bin");
    sh.set_var("LC_ALL", "C.UTF-8");
    let (python, library) =
        (prefix.join("drive_c/python"), prefix.join("drive_c/windows/system32/bcryptprimitives.dll"));
    if !python.join("python.exe").is_file() {
        ensure!(
            project::which("micromamba").is_some(),
            "Python for Wine comes from conda-forge; install micromamba"
        );
        cmd!(sh, "wine winecfg /v win10").run()?;
        cmd!(
            sh,
            "micromamba create -qy --no-pyc --platform win-64 --prefix {python} -c conda-forge python=3.11"
        )
        .run()?;
    }
    if !library.is_file() {
        let source = project::script("bcryptprimitives.c");
        cmd!(sh, "x86_64-w64-mingw32-gcc -Wall -Wextra -Werror -shared {source} -lbcrypt -o {library}")
            .run()?;
    }
    Ok(python.join("python.exe"))
}
