//! Stores the premises of a log's runs of programs or servers: the files that they have read. A run counts only while
//! all hold. They are written before the runs that need them.

use programs::consent::identity;
use programs::inputs::{Premise, Premises};
use serde::{Deserialize, Serialize};

use super::folder::{Folder, io_error};
use crate::format::build_id::build;
use crate::format::error::ScenarioError;

/// A line of the file. Each build has premises of its own.
#[derive(Serialize, Deserialize)]
struct Line {
    version: String,
    #[serde(flatten)]
    premise: Premise,
}

/// The premises of one log.
pub struct PremiseFile {
    name: String,
    source: Premises,
    /// The premises that the file has, in order.
    stored: Vec<Premise>,
    /// Its other lines.
    others: Vec<u8>,
    is_dirty: bool,
}

impl PremiseFile {
    /// Reads the premises of the log `log`. A model has none.
    pub fn read(folder: &Folder, log: &str) -> Result<PremiseFile, ScenarioError> {
        let name = log.replace(".jsonl", "-inputs.jsonl");
        let text = if identity().is_some() { folder.read(&name)?.unwrap_or_default() } else { Vec::new() };
        let (mut stored, mut others) = (Vec::new(), Vec::new());
        for line in text.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
            match serde_json::from_slice::<Line>(line) {
                Ok(Line { version, premise }) if version == build() => stored.push(premise),
                Ok(_) => others.extend([line, b"\n"].concat()),
                Err(_) => return Err(io_error(&folder.path().join(name), output::Reason::Foreign.into())),
            }
        }
        stored.sort();
        Ok(PremiseFile { name, source: Premises::default(), stored, others, is_dirty: false })
    }

    /// Returns why the log's runs of this build do not count on this machine, if they do not.
    pub(crate) fn failure(&self) -> Option<String> {
        identity()?;
        if self.stored.is_empty() {
            return Some(Premise::Unknown.failure());
        }
        self.stored.iter().find(|premise| !premise.holds()).map(Premise::failure)
    }

    /// The same for the runs of a shard, which another machine may have made.
    pub fn failure_of_shard(&self) -> Option<String> {
        self.stored.iter().find(|premise| premise.is_of_user() && !premise.holds()).map(Premise::failure)
    }

    /// Forgets the premises, after their runs have left the log.
    pub(crate) fn clear(&mut self) {
        self.is_dirty |= !self.stored.is_empty();
        self.stored.clear();
    }

    /// Declares that the log gets runs of other processes, so that none of its runs is reused.
    pub(crate) fn admit_foreign_runs(&mut self) {
        if identity().is_some() {
            self.insert(Premise::Unknown);
        }
    }

    /// Stores the premises of all runs that have ended.
    pub(crate) fn save(&mut self, folder: &Folder) -> Result<(), ScenarioError> {
        self.source.take_new().into_iter().for_each(|premise| self.insert(premise));
        if !self.is_dirty {
            return Ok(());
        }
        let (version, mut text) = (build(), self.others.clone());
        for premise in &self.stored {
            let line = Line { version: version.into(), premise: premise.clone() };
            text.extend(serde_json::to_vec(&line).expect("a premise has only paths that are text"));
            text.push(b'\n');
        }
        folder.update(&self.name, &text)?;
        self.is_dirty = false;
        Ok(())
    }

    fn insert(&mut self, premise: Premise) {
        if let Err(index) = self.stored.binary_search(&premise) {
            self.stored.insert(index, premise);
            self.is_dirty = true;
        }
    }
}
