//! The short form of an application, and the groups that it stands for.

use sim_core::{ConfigError, SimDuration};

use super::{ServerGroup, ServerMount, Servers, invalid, recipes};
use crate::template;

/// The group of the node that runs `load` and `check`.
const TEST_GROUP: &str = "test";
const DEADLINE: SimDuration = SimDuration::secs(30);

impl Servers {
    /// Returns the same system without short forms: the recipes are filled in, and `load` has its group. All other code
    /// reads this form. An unknown recipe stays as it is, for `check` to reject.
    pub(crate) fn expanded(&self) -> Servers {
        let mut full = self.clone();
        if self.load.is_some() {
            full.groups.push(ServerGroup { runs_load: true, ..ServerGroup::empty(TEST_GROUP) });
            full.groups.iter_mut().for_each(|group| _ = group.count.get_or_insert(1));
        }
        for group in &mut full.groups {
            match group.recipe.as_deref().map(recipes::named) {
                Some(recipe) => recipe.into_iter().for_each(|recipe| group.follow(recipe.group.clone())),
                None => group.env = self.env.clone().into_iter().chain(group.env.clone()).collect(),
            }
        }
        full
    }

    /// Returns the folder whose files a group's nodes get.
    pub(crate) fn project_of(&self, group: &ServerGroup) -> Option<&str> {
        self.project.as_deref().or(self.load.as_ref().map(|_| ".")).filter(|_| group.recipe.is_none())
    }

    pub(crate) fn deadline(&self) -> SimDuration {
        self.deadline.unwrap_or(DEADLINE)
    }

    pub(super) fn check_application(&self) -> Result<(), ConfigError> {
        if self.check.is_some() && self.load.is_none() {
            return Err(invalid("check", "`check` requires `load`"));
        }
        if self.deadline.is_some() && self.check.is_none() {
            return Err(invalid("deadline", "`deadline` requires `check`"));
        }
        for (index, group) in self.groups.iter().enumerate() {
            let checked = self.check_member(group);
            checked.map_err(|error| error.within(&format!("groups[{index}]")))?;
        }
        Ok(())
    }

    fn check_member(&self, group: &ServerGroup) -> Result<(), ConfigError> {
        match &group.recipe {
            Some(name) => _ = recipes::named(name).map_err(|reason| invalid("recipe", reason))?,
            None if !group.options.is_empty() => {
                return Err(invalid("options", "`options` requires `recipe`; add them to `command`"));
            }
            None => {}
        }
        if group.recipe.is_some() && !group.options.is_empty() {
            return Err(invalid("options", "`command` replaces that of the recipe; add the options to it"));
        }
        let has_link = group.mounts.values().any(|mount| matches!(mount, ServerMount::Project(_)));
        if has_link && self.project_of(group).is_none() {
            return Err(invalid(
                "mounts",
                "`Project` requires the model's `project` or `load`, and a group without a `recipe`",
            ));
        }
        if self.load.is_some() && group.template.is_some() {
            return Err(invalid("template", "use either a `template` or the model's `load`"));
        }
        if self.load.is_some() && group.name == TEST_GROUP && !group.runs_load {
            return Err(invalid(
                "name",
                format!("the node that runs `load` is in the group {TEST_GROUP}; choose another name"),
            ));
        }
        let names =
            Vec::from_iter(self.groups.iter().filter(|own| !own.runs_load).map(|own| own.name.as_str()));
        if let Some(name) = group.after.iter().find(|name| !names.contains(&name.as_str())) {
            return Err(invalid("after", template::unknown("group", name, &names)));
        }
        if self.awaited_by(group).contains(&group.name.as_str()) {
            return Err(invalid("after", format!("{} would wait for itself", group.name)));
        }
        Ok(())
    }

    /// Returns the groups that a group waits for, directly or through others.
    fn awaited_by<'s>(&'s self, group: &'s ServerGroup) -> Vec<&'s str> {
        let mut found = Vec::new();
        let mut open = Vec::from_iter(&group.after);
        while let Some(name) = open.pop() {
            if !found.contains(&name.as_str()) {
                found.push(name);
                open.extend(self.groups.iter().filter(|own| own.name == *name).flat_map(|own| &own.after));
            }
        }
        found
    }
}

impl ServerGroup {
    /// Returns a group with the default of each setting.
    pub(crate) fn empty(name: &str) -> ServerGroup {
        serde_json::from_value(serde_json::json!({ "name": name })).expect("each setting has a default")
    }
}
