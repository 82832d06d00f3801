//! An emulated ARM machine with Debian's kernel and packages. It has no network, and its files are in memory.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use xshell::{Shell, cmd};

use crate::project;

const PACKAGES: &str = "bash busybox coreutils dash gcc grep libc6-dev python3 redis-server sed";

/// Runs each line from the serial port, and then prints its status.
const INIT: &str = r#"
export PATH=/usr/bin:/bin HOME=/root
mkdir -p /proc /sys /root /run /tmp && chmod 1777 /tmp && ln -s gcc /usr/bin/cc
busybox mount -t proc proc /proc && busybox mount -t sysfs sys /sys && busybox mount -t devtmpfs dev /dev
mkdir -m 1777 /dev/shm && ln -s /proc/self/fd /dev/fd && busybox --install -s /bin
ln -s fd/0 /dev/stdin && ln -s fd/1 /dev/stdout && ln -s fd/2 /dev/stderr
stty -echo -onlcr && cd /guest
while printf '\n@status %s\n' $? && read -r line; do timeout 3600 sh -c "$line" < /dev/null; done
"#;

/// Dropping it ends the emulator.
pub struct Guest {
    qemu: Child,
    console: BufReader<ChildStdout>,
}

impl Guest {
    /// Boots a machine that also has the files below `overlay`. Commands run in its folder `/guest`.
    pub fn boot(sh: &Shell, kernel: &str, overlay: &Path) -> Result<Guest> {
        project::require("qemu-system-aarch64", "qemu-system-arm")?;
        project::require("cpio", "cpio")?;
        let folder = sh.create_dir(project::target_dir(sh, "target").join("emulated/debian"))?;
        let mut images = sh.read_dir(unpack(sh, &folder, kernel)?.join("boot"))?.into_iter();
        let image = images.find(|file| file.to_string_lossy().contains("/vmlinuz-")).context("no kernel")?;
        sh.write_file(overlay.join("start"), INIT)?;
        let initrd = tempfile::NamedTempFile::new()?.into_temp_path();
        for tree in [&unpack(sh, &folder, PACKAGES)?, overlay] {
            let _folder = sh.push_dir(tree);
            let pack = project::bash(sh, r#"find . -mindepth 1 | cpio --quiet -o -H newc -R 0:0 >> "$0""#);
            pack.arg(&initrd).quiet().run()?;
        }
        // This CPU has random numbers, signed pointers, guarded branches and SVE.
        let qemu = cmd!(
            sh,
            "qemu-system-aarch64 -machine virt -cpu max,pauth-impdef=on,sve-max-vq=2 -m 4G -nic none"
        )
        .args(["-display", "none", "-serial", "stdio", "-no-reboot"])
        .args(["-append", "console=ttyAMA0 loglevel=1 panic=-1 rdinit=/bin/sh -- /start"])
        .args(["-kernel".as_ref(), image.as_os_str(), "-initrd".as_ref(), initrd.as_os_str()]);
        let mut qemu = Command::from(qemu).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let mut guest = Guest { console: BufReader::new(qemu.stdout.take().context("no console")?), qemu };
        guest.finish(&mut |line| println!("{line}")).map(|()| guest)
    }

    pub fn run(&mut self, command: &str) -> Result<()> {
        self.send(command)?;
        self.finish(&mut |line| println!("{line}"))
    }

    /// Returns the standard output of a command.
    pub fn read(&mut self, command: &str) -> Result<String> {
        self.send(&format!("{command} 2> /tmp/errors || ! cat /tmp/errors"))?;
        let mut text = String::new();
        self.finish(&mut |line| text.extend([line, "\n"])).with_context(|| format!("{command}\n{text}"))?;
        Ok(text)
    }

    fn send(&mut self, command: &str) -> Result<()> {
        Ok(writeln!(self.qemu.stdin.as_mut().context("no console")?, "{command}")?)
    }

    fn finish(&mut self, on_line: &mut dyn FnMut(&str)) -> Result<()> {
        for line in (&mut self.console).lines() {
            let line = line?;
            if let Some(status) = line.strip_prefix("@status ") {
                ensure!(status == "0", "the command exited with status {status}");
                return Ok(());
            }
            on_line(&line);
        }
        bail!("the emulated machine has stopped")
    }
}

impl Drop for Guest {
    fn drop(&mut self) {
        let _ = self.qemu.kill().and_then(|()| self.qemu.wait());
    }
}

/// Unpacks packages for arm64 with their dependencies, once. This machine's own apt stays as it is.
fn unpack(sh: &Shell, folder: &Path, packages: &str) -> Result<PathBuf> {
    let tree = folder.join(packages.replace(' ', "_"));
    if tree.is_dir() {
        return Ok(tree);
    }
    let temporary = tempfile::tempdir_in(folder)?;
    let work = temporary.path();
    let apt =
        || {
            cmd!(sh, "apt-get -qq -oDir::State={work} -oDir::Cache={work} -oDir::State::status=/dev/null")
                .args(["-oAPT::Architecture=arm64", "-oAPT::Architectures=arm64", "-oDebug::NoLocking=1"])
        };
    apt().arg("update").run()?;
    apt().args(["install", "--download-only", "--no-install-recommends"]).args(packages.split(' ')).run()?;
    for package in project::files_below(&work.join("archives"), "deb")? {
        cmd!(sh, "dpkg -x {package} {work}/tree").quiet().run()?;
    }
    // Installing would do this. The bytecode of Debian's Python is the same on every CPU.
    cmd!(sh, "/usr/bin/python3 -m compileall -q {work}/tree/usr/lib").run()?;
    std::fs::rename(work.join("tree"), &tree)?;
    Ok(tree)
}
