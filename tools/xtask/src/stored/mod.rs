//! Checks today's binary against the commands and stored data of the released commits, as recorded in
//! `tests/compat/commands`.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::nodes;
use crate::project::root;

pub fn check_commands(sh: &Shell, squall: &Path, quick: bool) -> Result<()> {
    let copy = tempfile::tempdir()?;
    let _folder = sh.push_dir(copy.path());
    let (root, quick) = (root(), quick.then_some("--quick"));
    cmd!(sh, "cp -r {root}/tests/compat/commands/. .").run()?;
    cmd!(sh, "tar -xJf today.tar.xz --no-same-owner").run()?;
    let (table, mut printed) = (root.join("tests/corrected.tsv"), String::new());
    for script in [&["compat.py"][..], &["release.py", "check"]] {
        let output = cmd!(sh, "python3 {script...} {squall} --corrected {table} {quick...}")
            .ignore_status()
            .output()?;
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        print!("{text}");
        ensure!(output.status.success(), "{} ended with {}", script[0], output.status);
        printed += &text;
    }
    check_corrections(&sh.read_file(table)?, &printed, quick.is_none())?;
    sh.read_dir("stored")?.iter().try_for_each(|release| check_stored(sh, squall, release))
}

/// Checks that each correction of a scenario names one whole finding of the scripts, which match only its start. A quick
/// run skips scenarios, so only a full one shows that a line is unused.
fn check_corrections(table: &str, printed: &str, is_full: bool) -> Result<()> {
    let findings: Vec<&str> = printed
        .lines()
        .filter_map(|line| Some(line.strip_prefix("NOTE ")?.split_once(" (corrected: ")?.0))
        .collect();
    let starts = table.lines().filter_map(|line| Some(line.split_once('\t')?.0));
    for start in
        starts.filter(|start| start.split_once(':').is_some_and(|(subject, _)| subject.contains('/')))
    {
        let excused: Vec<&&str> = findings.iter().filter(|finding| finding.starts_with(start)).collect();
        ensure!(
            excused.iter().all(|finding| **finding == start),
            "tests/corrected.tsv: \"{start}\" is only the start of {excused:?}"
        );
        ensure!(
            !is_full || !excused.is_empty(),
            "tests/corrected.tsv: \"{start}\" excuses nothing; remove it"
        );
    }
    Ok(())
}

/// Runs the lines of `commands.txt` in a release's folder. Each has an exit code and the arguments that gave it.
fn check_stored(sh: &Shell, squall: &Path, release: &Path) -> Result<()> {
    let _folder = sh.push_dir(release);
    if sh.path_exists("go") {
        let _environment = nodes::build::compiler_environment(sh);
        let _module = sh.push_dir("go");
        cmd!(sh, "go build -trimpath -o bin/ ./...").run()?;
    }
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
