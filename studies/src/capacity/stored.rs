//! Keeps the result of each trial in the study's log, so that a study resumes.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sim_core::env::fingerprint::content_hash;

use super::trial::Case;
use super::{End, Runner};

#[derive(Serialize, Deserialize)]
struct Entry<T> {
    result: T,
}

impl Case<'_> {
    /// Returns the stored answer to a question about the trial at a rate, or else runs that. A trial that reaches a limit
    /// is not stored, because the limit may be this machine's.
    pub(super) fn stored<T: Serialize + DeserializeOwned>(
        &self,
        (question, rate): (&str, f64),
        seed: u64,
        run: impl FnOnce() -> Result<T, End>,
    ) -> Result<T, End> {
        let Runner { study, control } = self.testbed.runner;
        let Some(log) = control.log else { return run() };
        // The scenario, the bounds and the first seed determine the objective.
        let objective = (
            &study.loaded.hash,
            Vec::from_iter(study.bounds.iter().map(|bound| &bound.text)),
            study.seeds.start,
        );
        let timeline = self.timeline(rate);
        let trial = self.testbed.load.trial(&self.loaded, &timeline).scenario.hash();
        let key = format!(
            "{:016x}",
            content_hash(&(objective, question, trial, timeline.warm_up.0, rate.to_bits()))
        );
        if let Some(Entry { result }) = log.found().get(&key, seed) {
            return Ok(result);
        }
        let entry = Entry { result: run()? };
        log.add(&key, seed, &entry);
        Ok(entry.result)
    }
}
