//! Writes the core file of a process that a signal has ended.

use std::path::{Path, PathBuf};
use std::sync::{Arc, mpsc};

use programs::diagnosis::CRASH;
use programs::inspection::{self, Plan};
use programs::secrets;
use scenarios::format::escape::file_argument;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, determinism, replay};

use super::CORE;
use crate::cli::error::CliError;

/// Repeats a run that has ended in a crash. Returns the path of the file, if there is one.
pub fn write(loaded: &ValidScenario, outcome: &Outcome, dir: &Path) -> Result<Option<PathBuf>, CliError> {
    let path = dir.join(CORE);
    // That of an earlier run would mislead.
    output::folder::remove(dir, CORE)?;
    // A process' memory has its secrets.
    let can_repeat = secrets::shows_logs()
        && loaded.scenario.model.external().is_some()
        && determinism::is_repeatable(&loaded.scenario);
    let crash =
        outcome.record.violation.as_ref().filter(|violation| can_repeat && violation.property == CRASH);
    let Some(crashed) = crash.map(|violation| violation.node) else { return Ok(None) };
    let (sender, results) = mpsc::channel();
    let folder = dir.to_owned();
    let plan = Plan::Crashes(Arc::new(move |node, stopped, write_core| {
        if node == crashed {
            let result = output::folder::write_with(&folder, CORE, |out| write_core(out))
                .map(|_| stopped.executable.clone());
            sender.send(result).expect("the receiver outlives the run");
        }
    }));
    inspection::with_plan(plan, || replay::follow(loaded, outcome.record.seed, &mut |_| ()));
    let Some(executable) = results.try_iter().last().transpose()? else { return Ok(None) };
    let [executable, core] =
        [&executable, &path].map(|path| file_argument(&path.to_string_lossy()).to_string());
    say!("squall: for the stack of the crash, run: gdb {executable} {core} -ex backtrace");
    Ok(Some(path))
}
