//! The recipes: groups for well-known servers, as data.

use ron::extensions::Extensions;

use super::ServerGroup;
use crate::template;

const RECIPES: [(&str, &str); 5] = [
    ("etcd", include_str!("etcd.ron")),
    ("mysql", include_str!("mysql.ron")),
    ("postgres", include_str!("postgres.ron")),
    ("rabbitmq", include_str!("rabbitmq.ron")),
    ("redis", include_str!("redis.ron")),
];

/// Returns the group of a recipe, or the reason why there is none.
pub(super) fn named(name: &str) -> Result<ServerGroup, String> {
    let missing = || template::unknown("recipe", name, &RECIPES.map(|(name, _)| name));
    let (_, text) = RECIPES.iter().find(|(own, _)| *own == name).ok_or_else(missing)?;
    let reader = ron::Options::default().with_default_extension(Extensions::IMPLICIT_SOME);
    Ok(reader.from_str(text).expect("the tests read each recipe"))
}

impl ServerGroup {
    /// Adds the settings of a recipe to this group's own, which take precedence.
    pub(super) fn follow(&mut self, recipe: ServerGroup) {
        let ServerGroup { command, ready, env, files, roles, setup, path, packages, .. } = recipe;
        let command = command.map(|start| format!("{} {}", start.trim_end(), self.options));
        self.command = self.command.take().or(command);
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
    use super::{RECIPES, named};
    use crate::config::ServerGroup;

    #[test]
    fn a_group_gets_every_setting_of_its_recipe() {
        for (name, _) in RECIPES {
            let (recipe, mut group) = (named(name).unwrap(), ServerGroup::empty("n"));
            group.follow(recipe.clone());
            assert_eq!(group.command.as_deref().map(str::trim), recipe.command.as_deref().map(str::trim));
            assert_eq!(ServerGroup { command: recipe.command.clone(), ..group }, recipe);
        }
        assert_eq!(
            named("postgress").unwrap_err(),
            "there is no recipe `postgress`; did you mean `postgres`?"
        );
    }
}
