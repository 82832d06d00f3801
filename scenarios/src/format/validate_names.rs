//! Checks that the roles, marks and message kinds named in a scenario exist in its model. Otherwise a misspelled name
//! would silently match no node or wait forever.
//!
//! The engine checks the names of nodes, zones and groups. Metric names are known only after a run.

use sim_core::__private::UndefinedName;
use sim_core::{ConfigError, Target, Vocabulary};

use crate::format::schema::{CheckSpec, Scenario, Stop};

/// Checks the names used in faults, the stop condition and checks against the model's vocabulary.
pub(crate) fn validate(scenario: &Scenario, words: &Vocabulary) -> Result<(), UndefinedName> {
    words.check_plan(&scenario.fault_specs())?;
    check_groups_of_roles(scenario, words)?;
    match &scenario.run.stop {
        Some(Stop::Mark(name) | Stop::Times(name, _) | Stop::All(name)) => {
            words.check_mark("run.stop", name)?;
        }
        Some(Stop::Becomes(name)) => words.check_role("run.stop", name)?,
        None => {}
    }
    for (path, check) in scenario.checks_with_paths() {
        if let CheckSpec::Reaches(name) | CheckSpec::Sometimes(name) | CheckSpec::Count(name, ..) = check {
            words.check_mark(&path, name)?;
        }
    }
    Ok(())
}

/// Checks the group in each target of the form `Role("group/role")`.
fn check_groups_of_roles(scenario: &Scenario, words: &Vocabulary) -> Result<(), UndefinedName> {
    for (i, fault) in scenario.fault_specs().iter().enumerate() {
        let (Target::Role(target) | Target::NotRole(target)) = &fault.target else { continue };
        let Some((group, _)) = words.split_role(target) else { continue };
        let groups = scenario.model.get().runnable().erased_groups(&scenario.cluster.machines());
        let names: Vec<String> = groups.into_iter().map(|group| group.name).collect();
        if !names.iter().any(|name| name == group) {
            let message = format!("there is no group \"{group}\"; there are {}", names.join(", "));
            let path = format!("faults[{i}].target");
            return Err(UndefinedName { error: ConfigError { path, message }, names });
        }
    }
    Ok(())
}
