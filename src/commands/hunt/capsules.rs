//! Writes each of a hunt's failures to the `--out` folder as a capsule (a file that reproduces the run), without
//! overwriting the files of other hunts.

use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use scenarios::__private::{Bug, panics};

use crate::cli::error::{CliError, file_error};
use crate::out_dir::atomic_write;

/// A hunt's `--out` folder and the capsule file of each failure.
pub struct HuntOutput<'a> {
    pub dir: &'a Path,
    files: Vec<PathBuf>,
    /// The files that this hunt created. It changes no others, even if one holds a run that it has found too.
    created: BTreeSet<PathBuf>,
}

impl<'a> HuntOutput<'a> {
    /// Creates the folder if needed.
    pub fn open(dir: &'a Path) -> Result<HuntOutput<'a>, CliError> {
        atomic_write::make_dir(dir)?;
        Ok(HuntOutput { dir, files: Vec::new(), created: BTreeSet::new() })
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

    /// Returns the paths of the capsule files.
    pub fn names(&self) -> Vec<String> {
        self.files.iter().map(|path| path.display().to_string()).collect()
    }

    /// Writes a capsule to `previous` (this failure's earlier file) or to a new file, and returns the path. If a file
    /// with an identical capsule already exists, returns that file's path instead.
    fn write(&mut self, previous: Option<PathBuf>, name: &str, text: &str) -> Result<PathBuf, CliError> {
        let holds = |path: &PathBuf| std::fs::read(path).is_ok_and(|found| found == text.as_bytes());
        let dir = self.dir;
        let file = |number: usize| match number {
            1 => dir.join(format!("{name}.capsule")),
            _ => dir.join(format!("{name}-{number}.capsule")),
        };
        if let Some(known) = (1..).map(file).take_while(|path| path.exists()).find(holds) {
            if let Some(previous) = previous.filter(|previous| *previous != known) {
                std::fs::remove_file(&previous).map_err(|error| file_error(&previous, error))?;
                self.created.remove(&previous);
            }
            return Ok(known);
        }
        let path = match previous {
            Some(previous) => previous,
            None => create_unique((1..).map(file))?,
        };
        self.created.insert(path.clone());
        atomic_write::write_atomic(&path, text.as_bytes())?;
        Ok(path)
    }
}

/// Creates the first of `paths` that does not exist yet, and returns it.
fn create_unique(mut paths: impl Iterator<Item = PathBuf>) -> Result<PathBuf, CliError> {
    loop {
        let path = paths.next().unwrap_or_default();
        match OpenOptions::new().write(true).create_new(true).open(&path) {
            Ok(_) => return Ok(path),
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            Err(error) => return Err(file_error(&path, error)),
        }
    }
}
