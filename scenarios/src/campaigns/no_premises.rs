//! Replaces `premises.rs` in a build without programs. The runs of models read no files.

use super::folder::Folder;
use crate::format::error::ScenarioError;

pub struct PremiseFile;

impl PremiseFile {
    pub fn read(_: &Folder, _: &str) -> Result<PremiseFile, ScenarioError> {
        Ok(PremiseFile)
    }

    pub(crate) fn failure(&self) -> Option<String> {
        None
    }

    pub fn failure_of_shard(&self) -> Option<String> {
        None
    }

    pub(crate) fn clear(&mut self) {}

    pub(crate) fn admit_foreign_runs(&mut self) {}

    pub(crate) fn save(&mut self, _: &Folder) -> Result<(), ScenarioError> {
        Ok(())
    }
}
