//! The recipes: groups for well-known servers, as data.

use std::path::PathBuf;
use std::sync::LazyLock;

use ron::extensions::Extensions;
use serde::Deserialize;

use super::ServerGroup;
use crate::{lookup, template};

const FILES: [&str; 5] = [
    include_str!("etcd.ron"),
    include_str!("mysql.ron"),
    include_str!("postgres.ron"),
    include_str!("rabbitmq.ron"),
    include_str!("redis.ron"),
];

/// All recipes.
pub static RECIPES: LazyLock<[Recipe; 5]> = LazyLock::new(|| {
    let reader = ron::Options::default().with_default_extension(Extensions::IMPLICIT_SOME);
    FILES.map(|text| reader.from_str(text).expect("the tests read each recipe"))
});

/// The settings of a server, and the container images that it stands in for.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recipe {
    /// The value of a group's `recipe`.
    pub name: String,
    /// The names of the images, without a registry, an owner or a tag.
    pub images: Vec<String>,
    /// The commands with which those images start the server. The first is the recipe's own.
    pub programs: Vec<String>,
    /// The images' variables that the recipe applies, or that need no effect.
    #[serde(default)]
    pub variables: Vec<String>,
    /// If the images take a configuration file as their first argument: the option that reads a further one, and the
    /// folder from which its path counts.
    #[serde(default)]
    pub include: Option<(String, String)>,
    /// Whether an application must create tables in it.
    #[serde(default)]
    pub has_tables: bool,
    pub(crate) group: ServerGroup,
}

/// Returns a recipe, or the reason why there is none.
pub(super) fn named(name: &str) -> Result<&'static Recipe, String> {
    let missing =
        || template::unknown("recipe", name, &RECIPES.each_ref().map(|recipe| recipe.name.as_str()));
    RECIPES.iter().find(|recipe| recipe.name == name).ok_or_else(missing)
}

impl Recipe {
    /// Returns the template of the server's command.
    #[must_use]
    pub fn command(&self) -> &str {
        self.group.command.as_deref().unwrap_or_default().trim()
    }

    /// Returns the file of the server on this machine, without starting a program.
    ///
    /// # Errors
    /// A sentence that names its package.
    pub fn server(&self) -> Result<PathBuf, String> {
        lookup::file(&self.programs[0], &self.group)
    }
}

impl ServerGroup {
    /// Adds the settings of a recipe to this group's own, which take precedence. `options` remains only if it has no effect.
    pub(super) fn follow(&mut self, recipe: ServerGroup) {
        let ServerGroup { command, ready, env, files, roles, setup, path, packages, .. } = recipe;
        if self.command.is_none() {
            let options = std::mem::take(&mut self.options);
            self.command = command.map(|start| format!("{} {options}", start.trim_end()));
        }
        if self.setup.is_empty() {
            self.setup = setup;
        }
        self.ready = self.ready.take().or(ready);
        for (own, given) in [(&mut self.env, env), (&mut self.files, files), (&mut self.roles, roles)] {
            *own = given.into_iter().chain(std::mem::take(own)).collect();
        }
        for (own, given) in [(&mut self.path, path), (&mut self.packages, packages)] {
            own.splice(..0, given);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{RECIPES, Recipe, named};
    use crate::config::ServerGroup;

    #[test]
    fn a_group_gets_every_setting_of_its_recipe() {
        for Recipe { group: recipe, programs, .. } in RECIPES.iter() {
            let mut group = ServerGroup::empty("n");
            assert!(recipe.command.as_ref().is_some_and(|own| own.trim().starts_with(&programs[0])));
            group.follow(recipe.clone());
            assert_eq!(group.command.as_deref().map(str::trim), recipe.command.as_deref().map(str::trim));
            assert_eq!(ServerGroup { command: recipe.command.clone(), ..group }, *recipe);
        }
        assert_eq!(
            named("postgress").unwrap_err(),
            "there is no recipe `postgress`; did you mean `postgres`?"
        );
    }
}
