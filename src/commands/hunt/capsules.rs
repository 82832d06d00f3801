//! Writes each of a hunt's failures to the `--out` folder as a capsule (a file that reproduces the run), without
//! overwriting the files of other hunts, and then the report.

use std::collections::BTreeSet;
use std::path::Path;

use bugs::hunt::Bug;
use scenarios::runner::panics;

use super::output::Report;
use crate::cli::error::CliError;
use crate::out_dir::charts;

/// A hunt's `--out` folder and the capsule file of each failure.
pub struct HuntOutput<'a> {
    pub dir: &'a Path,
    files: Vec<String>,
    /// The files that this hunt created. It changes no others, even if one holds a run that it has found too.
    created: BTreeSet<String>,
}

impl<'a> HuntOutput<'a> {
    /// The caller holds the folder's lock.
    pub fn new(dir: &'a Path) -> HuntOutput<'a> {
        HuntOutput { dir, files: Vec::new(), created: BTreeSet::new() }
    }

    /// Writes or updates the capsule of each failure found so far.
    pub fn save(&mut self, bugs: &[Bug]) -> Result<(), CliError> {
        for (index, bug) in bugs.iter().enumerate() {
            let name = match bug.check.as_str() {
                panics::CHECK => {
                    format!("panic {}", bug.anomaly.rsplit(['/', '\\']).next().unwrap_or_default())
                }
                _ => bug.anomaly.clone(),
            };
            let name: String =
                name.to_lowercase().chars().map(|c| if c.is_alphanumeric() { c } else { '-' }).collect();
            let text = bug.capsule.to_text();
            let previous = self.files.get(index).filter(|path| self.created.contains(*path)).cloned();
            let path = self.write(previous, &name, &text)?;
            match self.files.get_mut(index) {
                Some(previous) => *previous = path,
                None => self.files.push(path),
            }
        }
        Ok(())
    }

    /// Writes the report, whose commands name the capsules as they are called in the folder.
    pub fn write_page(&self, report: &Report<'_>, replay: String) -> Result<(), CliError> {
        let answer = Report { files: &self.files, ..*report }.for_page(replay);
        let failures = Vec::from_iter(report.found.bugs.iter().zip(self.files.iter().map(String::as_str)));
        charts::write_hunt(report.name, &answer, &failures, self.dir)
    }

    /// Returns the paths of the capsule files.
    pub fn names(&self) -> Vec<String> {
        self.files.iter().map(|name| self.dir.join(name).display().to_string()).collect()
    }

    /// Writes a capsule to `previous` (this failure's earlier file) or to a new file, and returns its name. If a file
    /// with an identical capsule already exists, returns that file's name instead.
    fn write(&mut self, previous: Option<String>, name: &str, text: &str) -> Result<String, CliError> {
        let dir = self.dir;
        let holds = |file: &String| std::fs::read(dir.join(file)).is_ok_and(|found| found == text.as_bytes());
        let exists = |file: &String| dir.join(file).symlink_metadata().is_ok();
        let files = || {
            [format!("{name}.capsule")]
                .into_iter()
                .chain((2..).map(|number| format!("{name}-{number}.capsule")))
        };
        if let Some(known) = files().take_while(exists).find(holds) {
            if let Some(previous) = previous.filter(|previous| *previous != known) {
                output::folder::remove(dir, &previous)?;
                self.created.remove(&previous);
            }
            return Ok(known);
        }
        let file = previous.or_else(|| files().find(|file| !exists(file))).expect("a number is free");
        output::folder::write(dir, &file, text)?;
        self.created.insert(file.clone());
        Ok(file)
    }
}
