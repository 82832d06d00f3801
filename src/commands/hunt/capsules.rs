//! Writes each of a hunt's failures to the `--out` folder as a capsule (a file that reproduces the run), without
//! overwriting the files of other hunts.

use std::fs::OpenOptions;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use scenarios::Bug;
use scenarios::runner::panics;

use crate::cli::error::{CliError, cli_error};
use crate::out_dir::atomic_write;

/// A hunt's `--out` folder and the capsule file of each failure.
pub struct HuntOutput<'a> {
    dir: &'a Path,
    files: Vec<PathBuf>,
}

impl<'a> HuntOutput<'a> {
    /// Creates the folder if needed.
    pub fn open(dir: &'a Path) -> Result<HuntOutput<'a>, CliError> {
        atomic_write::make_dir(dir)?;
        Ok(HuntOutput { dir, files: Vec::new() })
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
            let path = self.write(self.files.get(index).cloned(), &name, &text)?;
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
    fn write(&self, previous: Option<PathBuf>, name: &str, text: &str) -> Result<PathBuf, CliError> {
        let holds = |path: &PathBuf| std::fs::read(path).is_ok_and(|found| found == text.as_bytes());
        let file = |number: usize| match number {
            1 => self.dir.join(format!("{name}.capsule")),
            _ => self.dir.join(format!("{name}-{number}.capsule")),
        };
        if let Some(known) = (1..).map(file).take_while(|path| path.exists()).find(holds) {
            if let Some(previous) = previous.filter(|previous| *previous != known) {
                std::fs::remove_file(&previous)
                    .map_err(|error| cli_error(format!("{}: {error}", previous.display())))?;
            }
            return Ok(known);
        }
        let path = match previous {
            Some(previous) => previous,
            None => create_unique((1..).map(file))?,
        };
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
            Err(error) => return Err(cli_error(format!("{}: {error}", path.display()))),
        }
    }
}
