//! Whether the free words of a scenario are words that its model uses: roles, marks, kinds of messages. A word that no
//! node ever says would strike nobody, or wait for ever, and nothing would tell.
//!
//! Not covered: names of nodes, zones and groups, which the engine checks, and of metrics, which are known
//! only after a run.

use models::model::Words;
use sim_core::fault::words::UnknownWord;

use crate::schema::{CheckSpec, Scenario, Stop};

/// Whether all of them are known to the model.
pub(crate) fn validate(scenario: &Scenario, words: &Words) -> Result<(), UnknownWord> {
    words.check_fault_specs(&scenario.fault_specs())?;
    match &scenario.run.stop {
        Some(Stop::Mark(name) | Stop::Times(name, _) | Stop::All(name)) => {
            words.check_mark("run.stop", name)?;
        }
        Some(Stop::Becomes(name)) => words.check_role("run.stop", name)?,
        None => {}
    }
    for (path, check) in scenario.placed_checks() {
        if let CheckSpec::Reaches(name) | CheckSpec::Sometimes(name) | CheckSpec::Count(name, ..) = check {
            words.check_mark(&path, name)?;
        }
    }
    Ok(())
}
