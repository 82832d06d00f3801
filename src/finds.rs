//! Writes a hunt's failures as capsules to the `--out` folder, without overwriting the files of other hunts.

use std::fs::OpenOptions;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use scenarios::hunt::Bug;
use scenarios::panics;
use scenarios::sim_core::lists::CollectVec as _;

use crate::atomic_write;
use crate::trouble::{Trouble, cannot};

/// A hunt's `--out` folder and the capsule file of each failure.
pub struct Finds<'a> {
    dir: &'a Path,
    files: Vec<PathBuf>,
}

impl<'a> Finds<'a> {
    /// Creates the folder if needed.
    pub fn open(dir: &'a Path) -> Result<Finds<'a>, Trouble> {
        atomic_write::make_dir(dir)?;
        Ok(Finds { dir, files: Vec::new() })
    }

    /// Writes or updates the capsule of each failure found so far.
    pub fn keep(&mut self, bugs: &[Bug]) -> Result<(), Trouble> {
        for (place, bug) in bugs.iter().enumerate() {
            let name = match bug.check.as_str() {
                panics::CHECK => {
                    format!("panic {}", bug.anomaly.rsplit(['/', '\\']).next().unwrap_or_default())
                }
                _ => bug.anomaly.clone(),
            };
            let name: String =
                name.to_lowercase().chars().map(|c| if c.is_alphanumeric() { c } else { '-' }).collect();
            let text = bug.capsule.to_text();
            let path = self.write(self.files.get(place).cloned(), &name, &text)?;
            match self.files.get_mut(place) {
                Some(own) => *own = path,
                None => self.files.push(path),
            }
        }
        Ok(())
    }

    /// Returns the paths of the capsule files.
    pub fn names(&self) -> Vec<String> {
        self.files.iter().map(|path| path.display().to_string()).collect_vec()
    }

    /// Writes a capsule to `previous` (this failure's earlier file) or to a new file. If an identical capsule already
    /// exists, returns its path instead.
    fn write(&self, own: Option<PathBuf>, name: &str, text: &str) -> Result<PathBuf, Trouble> {
        let holds = |path: &PathBuf| std::fs::read(path).is_ok_and(|found| found == text.as_bytes());
        let file = |number: usize| match number {
            1 => self.dir.join(format!("{name}.capsule")),
            _ => self.dir.join(format!("{name}-{number}.capsule")),
        };
        if let Some(known) = (1..).map(file).take_while(|path| path.exists()).find(holds) {
            if let Some(own) = own.filter(|own| *own != known) {
                std::fs::remove_file(&own).map_err(|why| cannot(format!("{}: {why}", own.display())))?;
            }
            return Ok(known);
        }
        let path = match own {
            Some(own) => own,
            None => claim((1..).map(file))?,
        };
        atomic_write::write_whole(&path, text.as_bytes())?;
        Ok(path)
    }
}

/// Creates the first of `paths` that does not exist yet, and returns it.
fn claim(mut paths: impl Iterator<Item = PathBuf>) -> Result<PathBuf, Trouble> {
    loop {
        let path = paths.next().unwrap_or_default();
        match OpenOptions::new().write(true).create_new(true).open(&path) {
            Ok(_) => return Ok(path),
            Err(why) if why.kind() == ErrorKind::AlreadyExists => {}
            Err(why) => return Err(cannot(format!("{}: {why}", path.display()))),
        }
    }
}
