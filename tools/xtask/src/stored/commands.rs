//! Runs the `commands.txt` of the current folder. Each line has an exit code, and the arguments that must give it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

use crate::{nodes, project};

/// A line that has run.
pub struct Ran {
    pub arguments: String,
    pub stdout: Vec<u8>,
    /// A report of the exit code, if it is not the line's.
    pub failure: Option<String>,
}

/// Returns each wrong exit code, and each log that lost a finished run.
pub fn check(sh: &Shell, squall: &Path) -> Result<Vec<String>> {
    if sh.path_exists("go") {
        let _environment = nodes::build::compiler_environment(sh);
        let _module = sh.push_dir("go");
        cmd!(sh, "go build -trimpath -o bin/ ./...").quiet().run()?;
    }
    let before = finished_runs(sh)?;
    let mut differences: Vec<String> = run(sh, squall)?.into_iter().filter_map(|ran| ran.failure).collect();
    let after = finished_runs(sh)?;
    let shortened: BTreeSet<&PathBuf> = before.difference(&after).map(|(log, _)| log).collect();
    differences.extend(shortened.iter().map(|log| format!("{} lost finished runs", log.display())));
    Ok(differences)
}

pub fn run(sh: &Shell, squall: &Path) -> Result<Vec<Ran>> {
    let mut lines = Vec::new();
    for line in sh.read_file("commands.txt")?.lines() {
        let unreadable = || format!("cannot read `{line}`");
        let (code, arguments) = line.split_once(' ').with_context(unreadable)?;
        let code: i32 = code.parse().with_context(unreadable)?;
        let words = shlex::split(arguments).with_context(unreadable)?;
        let output = cmd!(sh, "{squall} {words...}").quiet().ignore_status().output()?;
        let failure = (output.status.code() != Some(code)).then(|| {
            let [stdout, stderr] =
                [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
            format!("squall {arguments}: {}, not {code}\n{stdout}{stderr}", output.status)
        });
        lines.push(Ran { arguments: arguments.into(), stdout: output.stdout, failure });
    }
    Ok(lines)
}

/// Returns each whole line of the run logs below the current folder, with the path of its log.
fn finished_runs(sh: &Shell) -> Result<BTreeSet<(PathBuf, String)>> {
    let folder = sh.current_dir();
    let mut runs = BTreeSet::new();
    for file in project::files_below(&folder, "jsonl")? {
        if file.ends_with("runs.jsonl") || file.ends_with("worlds.jsonl") {
            let log = file.strip_prefix(&folder)?;
            let text = sh.read_file(&file)?;
            let whole = text.split_inclusive('\n').filter(|line| line.ends_with("}\n"));
            runs.extend(whole.map(|line| (log.to_path_buf(), line.to_string())));
        }
    }
    Ok(runs)
}
