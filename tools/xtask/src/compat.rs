//! Checks today's binary against the commands and stored data of the released commits, as recorded in
//! `tests/compat/commands`.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::project::root;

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
