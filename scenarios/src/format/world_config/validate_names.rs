//! Checks that the roles, marks and message kinds named in a scenario exist in its model. Otherwise a misspelled name
//! would silently match no node or wait forever.
//!
//! The engine checks the names of nodes, zones and groups. Metric names are known only after a run.

use indexmap::IndexSet;
use sim_core::faults::{Trigger, TriggerCondition};
use sim_core::types::config_error::InvalidSetting;
use sim_core::{ConfigError, Target, Vocabulary};

use crate::format::schema::{CheckSpec, Scenario, Stop};

/// Checks the names used in faults, the stop condition and checks against the model's vocabulary.
pub(crate) fn validate(scenario: &Scenario, words: &Vocabulary) -> Result<(), InvalidSetting> {
    check_groups_of_roles(scenario, words)?;
    check_roles_of_parts(scenario, words)?;
    words.check_plan(&scenario.fault_plan())?;
    match &scenario.run.stop {
        Some(Stop::Mark(name) | Stop::Times(name, _) | Stop::All(name)) => {
            words.check_mark("run.stop", name)?;
        }
        Some(Stop::Becomes(name)) => {
            words.check_role("run.stop", scenario.role_named(None, name).unwrap_or(name))?
        }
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
fn check_groups_of_roles(scenario: &Scenario, words: &Vocabulary) -> Result<(), InvalidSetting> {
    for (i, fault) in scenario.fault_plan().iter().enumerate() {
        let (Target::Role(target) | Target::NotRole(target)) = fault.target.pool() else { continue };
        let Some((group, _)) = words.split_role(target) else { continue };
        let groups = scenario.model.get().runnable().erased_groups(&scenario.cluster.machines());
        let names: Vec<String> = groups.into_iter().map(|group| group.name).collect();
        if !names.iter().any(|name| name == group) {
            let message = format!("there is no group \"{group}\"; there are {}", names.join(", "));
            let path = format!("faults[{i}].target");
            return Err(InvalidSetting { error: ConfigError { path, message }, names });
        }
    }
    Ok(())
}

/// Checks roles against the parts that this scenario has. A vocabulary lists those of all parts that a model can have.
fn check_roles_of_parts(scenario: &Scenario, words: &Vocabulary) -> Result<(), InvalidSetting> {
    let Some(roles) = scenario.model.get().capabilities().roles else { return Ok(()) };
    let check = |path: String, group: Option<&str>, role: &str| {
        let known = roles.role_words(group);
        if known.iter().any(|(word, _)| *word == role) {
            return Ok(());
        }
        let own: IndexSet<&str> = known.into_iter().map(|(_, role)| role).collect();
        let names: Vec<String> = own.into_iter().map(String::from).collect();
        let list = if names.is_empty() { "none".into() } else { names.join(", ") };
        let owner = group.map_or("this model".into(), |group| format!("\"{group}\""));
        let message = format!("no node of {owner} has the role \"{role}\"; there are: {list}");
        Err(InvalidSetting { error: ConfigError { path, message }, names })
    };
    for (i, fault) in scenario.fault_plan().iter().enumerate() {
        if let Target::Role(target) | Target::NotRole(target) = fault.target.pool() {
            let (group, role) =
                words.split_role(target).map_or((None, target.as_str()), |(group, role)| (Some(group), role));
            check(format!("faults[{i}].target"), group, role)?;
        }
        let triggers = match &fault.when {
            Trigger::On { event, .. } => std::slice::from_ref(event),
            Trigger::InOrder { events, .. } => events,
            _ => &[],
        };
        let events = triggers.iter().map(|event| ("when", event));
        for (field, event) in events.chain(fault.until.iter().map(|event| ("until", event))) {
            if let TriggerCondition::Becomes(role) = event {
                check(format!("faults[{i}].{field}"), None, role)?;
            }
        }
    }
    match &scenario.run.stop {
        Some(Stop::Becomes(role)) => check("run.stop".into(), None, role),
        _ => Ok(()),
    }
}
