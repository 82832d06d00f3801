//! Judges the run of a capsule whose failure is gone, and stores a nearby run that still has it.

use std::path::Path;

use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use scenarios::runner::replay::command;

use super::error::CliError;

pub fn settle(loaded: &ValidScenario, outcome: &mut Outcome) -> Result<(), CliError> {
    let Some(found) = bugs::regressions::settle(loaded, outcome) else { return Ok(()) };
    let path = format!("nearby-{}-{}.capsule", &found.loaded.hash[..8], found.seed);
    let path = output::write_numbered(Path::new(&path), &found.to_text())?.display().to_string();
    say!("squall: a nearby run still fails; replay it with: {}", command("replay", &path, &[], None));
    Ok(())
}
