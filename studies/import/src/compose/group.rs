//! The group of nodes for one service.

use std::collections::BTreeSet;
use std::path::PathBuf;

use indexmap::IndexMap;
use servers::config::recipes::{RECIPES, Recipe};

use super::command::{Line, Ready};
use super::dockerfile::Image;
use super::files::Layer;
use super::image::{self, short_name};
use super::mounts::Mounts;
use super::project::text_of;
use super::service::Service;
use super::{Context, Remarks, stand_in};
use crate::error::ImportError;

/// A cluster has at most 64 nodes, and one runs the load.
pub(super) const NODES_MAX: u32 = 63;
/// These lead to the image's programs. Squall sets them for the local ones.
const OWN_VARIABLES: [&str; 2] = ["PATH", "VIRTUAL_ENV"];
/// Parts of the names of services that usually run once.
const JOB_WORDS: [&str; 4] = ["migrat", "init", "setup", "seed"];

pub(super) struct Group<'a> {
    pub(super) service: &'a Service<'a>,
    /// The module `names` sets these three.
    pub(super) name: String,
    pub(super) hosts: Vec<String>,
    pub(super) after: Vec<String>,
    /// The image that it runs or builds on, with `${NAME}` for each variable that is set.
    pub(super) image: String,
    pub(super) recipe: Option<&'static Recipe>,
    pub(super) start: Start,
    /// Whether another service waits for its command to end.
    pub(super) is_job: bool,
    pub(super) count: u32,
    pub(super) ready: Option<Ready>,
    pub(super) restarts: bool,
    /// The values are templates.
    pub(super) env: IndexMap<String, String>,
    pub(super) env_files: Vec<PathBuf>,
    pub(super) mounts: Mounts,
    /// A command that gives the node's scripts the mode that they have in the image.
    pub(super) setup: Option<Line>,
}

pub(super) enum Start {
    /// The command of the recipe, with further arguments.
    Options(Line),
    Command(Line),
    /// Only the image knows the program. These are the service's arguments for it.
    Unknown(Line),
}

impl<'a> Group<'a> {
    pub(super) fn of(
        service: &'a Service<'a>,
        context: &Context<'a>,
        remarks: &mut Remarks,
    ) -> Result<Group<'a>, ImportError> {
        let variables = context.variables;
        let (image, shown) = image::of(service, context, remarks)?;
        let line = Line::of(service, &image, variables)?;
        if line.is_cut {
            remarks.notes.push(format!(
                "{}: as in Compose, its command ends at the first of `; & | < >`. Those need `sh -c`.",
                service.name
            ));
        }
        let (recipe, start) = start_of(&image, line);
        if recipe.is_none() && recipe_of(&image).is_some() {
            remarks.notes.push(format!(
                "{}: it has no recipe, because its command does not evidently start its image's server.",
                service.name
            ));
        }
        let is_job = recipe.is_none() && is_awaited_job(service, context);
        let mut group = Group {
            service,
            name: String::new(),
            hosts: Vec::new(),
            after: Vec::new(),
            image: shown,
            recipe,
            start,
            is_job,
            count: count_of(service, context)?,
            ready: None,
            restarts: restarts(service, context, is_job),
            env: IndexMap::new(),
            env_files: Vec::new(),
            mounts: Mounts::default(),
            setup: None,
        };
        group.add_variables(&image, context, remarks)?;
        group.mounts = Mounts::of(&group, &image, context, remarks)?;
        if let Start::Command(line) = &mut group.start {
            group.mounts.locate_program(line);
        }
        let scripts = group.mounts.scripts_without_mode(group.line(), &context.project.root);
        if image.has_chmod && recipe.is_none() && !scripts.is_empty() {
            let words =
                ["chmod".into(), "+x".into()].into_iter().chain(scripts.iter().map(|path| text_of(path)));
            group.setup = Some(Line::literal(&Vec::from_iter(words)));
        }
        if recipe.is_none() && !is_job {
            group.ready = Ready::of(service, &image, group.line(), variables)?;
        }
        group.note_guesses(remarks);
        stand_in::describe(&group, &image, context, remarks);
        Ok(group)
    }

    pub(super) fn line(&self) -> &Line {
        let (Start::Options(line) | Start::Command(line) | Start::Unknown(line)) = &self.start;
        line
    }

    /// Notes what Compose does not state about a command: when it is ready, and whether it ends.
    fn note_guesses(&self, remarks: &mut Remarks) {
        if self.recipe.is_some() || self.is_job {
            return;
        }
        let name = self.service.name;
        let has_ports = !self.service.items("ports").is_empty() || !self.service.items("expose").is_empty();
        let note = match self.ready {
            Some(Ready::Port(port)) => {
                format!("`ready` guesses that it listens on port {port}.")
            }
            None if has_ports => {
                "its port is not evident, so it counts as ready at once. Add `ready` to wait for it.".into()
            }
            None if JOB_WORDS.iter().any(|word| name.contains(word)) => {
                "if its command is meant to end, change `command` to `migrate`, and make it the last group."
                    .into()
            }
            _ => return,
        };
        remarks.notes.push(format!("{name}: {note}"));
    }

    /// The service's `environment` overrides its files of variables, which override the image.
    fn add_variables(
        &mut self,
        image: &Image,
        context: &Context<'a>,
        remarks: &mut Remarks,
    ) -> Result<(), ImportError> {
        let (name, variables) = (self.service.name, context.variables);
        let of_files = self.add_env_files(context, remarks)?;
        let of_image = image
            .env
            .iter()
            .filter(|(own, _)| !of_files.contains(*own) && !OWN_VARIABLES.contains(&own.as_str()));
        self.env
            .extend(of_image.map(|(own, value)| (own.clone(), variables.restored(value, &image.references))));
        let (mut unset, mut ignored) = (Vec::new(), Vec::new());
        for (own, (text, node)) in self.service.pairs("environment") {
            if node.children().next().is_some() {
                return Err(node.error(format!("{own}: expected a text or a number")));
            }
            node.apply();
            let is_ignored = match (self.recipe, &self.start) {
                (Some(recipe), Start::Options(_)) => !recipe.variables.iter().any(|known| known == own),
                _ => OWN_VARIABLES.contains(&own),
            };
            match text {
                _ if is_ignored => ignored.push(own),
                Some(text) => _ = self.env.insert(own.into(), variables.template(text, node)?),
                None if variables.is_set(own) => _ = self.env.insert(own.into(), variables.reference(own)),
                None => {
                    self.env.shift_remove(own);
                    unset.push(own);
                }
            }
        }
        if !unset.is_empty() {
            remarks.notes.push(format!(
                "{name}: `environment` passes on {}. None of them is set now, so the group lacks them.",
                unset.join(", ")
            ));
        }
        if !ignored.is_empty() {
            let reason = if self.recipe.is_some() {
                "its recipe does not read them"
            } else {
                "Squall finds the local programs"
            };
            remarks.notes.push(format!(
                "{name}: these variables of `environment` are left out, because {reason}: {}.",
                ignored.join(", ")
            ));
        }
        Ok(())
    }

    /// Returns the names of the files' variables.
    fn add_env_files(
        &mut self,
        context: &Context<'a>,
        remarks: &mut Remarks,
    ) -> Result<BTreeSet<String>, ImportError> {
        let mut names = BTreeSet::new();
        for item in self.service.items("env_file") {
            let (value, required) = (item.short_or("path").node, item.get("required").node);
            let path =
                match context.variables.constant(value).map(|text| context.project.within(item.folder, text))
                {
                    Some(Some(path)) if !item.get("format").node.exists() => Ok(path),
                    Some(Some(_)) => Err("Squall reads no other `format`"),
                    Some(None) => Err("it is outside the project"),
                    None => Err("its path has a variable"),
                };
            item.node.apply();
            let Ok(path) = path.inspect_err(|reason| remarks.omit("env_file", item.node, reason)) else {
                continue;
            };
            let (real, shown) =
                (context.project.root.join(&path), text_of(&context.project.name.join(&path)));
            if real.is_file() {
                names.extend(context.variables.in_file(&real, &shown)?.into_keys());
            } else if context.variables.peek(required) == "false" {
                remarks.notes.push(format!(
                    "{}: the optional `env_file` {shown} does not exist, and is left out.",
                    self.service.name
                ));
                continue;
            } else {
                let example = ["example", "sample", "template", "dist"]
                    .into_iter()
                    .find(|ending| real.with_added_extension(ending).is_file());
                let hint = example
                    .map(|ending| format!(", perhaps as a copy of {shown}.{ending}"))
                    .unwrap_or_default();
                remarks.todo(format!("Create {shown}{hint}."));
            }
            self.env_files.push(path);
        }
        Ok(names)
    }
}

fn recipe_of(image: &Image) -> Option<&'static Recipe> {
    RECIPES.iter().find(|recipe| recipe.images.iter().any(|own| own == short_name(&image.base)))
}

/// Returns the recipe of a known image, unless the service only uses that image's client.
fn start_of(image: &Image, line: Line) -> (Option<&'static Recipe>, Start) {
    match recipe_of(image).map(|recipe| (recipe, line.options_for(recipe))) {
        Some((recipe, Some(options))) => (Some(recipe), Start::Options(options)),
        Some((recipe, None)) if let Some(line) = line.around(recipe) => (Some(recipe), Start::Command(line)),
        _ if line.words.first().is_none_or(|first| first.starts_with('-')) => (None, Start::Unknown(line)),
        _ => (None, Start::Command(line)),
    }
}

fn is_awaited_job(service: &Service<'_>, context: &Context<'_>) -> bool {
    let mut all = context.services.iter().flat_map(|other| other.each("depends_on")).flat_map(Layer::fields);
    all.any(|own| {
        own.node.key() == service.name && own.node.get("condition").text() == "service_completed_successfully"
    })
}

fn count_of(service: &Service<'_>, context: &Context<'_>) -> Result<u32, ImportError> {
    let node = service.replicas();
    let Some(text) = context.variables.constant(node) else { return Ok(1) };
    node.apply();
    let count = text.parse().ok().filter(|count| (1..=NODES_MAX).contains(count));
    count.ok_or_else(|| node.invalid(format!("a number from 0 to {NODES_MAX}")))
}

/// A job cannot restart, so such a policy remains for a note.
fn restarts(service: &Service<'_>, context: &Context<'_>, is_job: bool) -> bool {
    let policies = ["restart", "deploy.restart_policy.condition"].map(|path| service.last(path).node);
    let policy = policies.into_iter().rfind(|node| node.exists());
    let is_wanted = policy
        .is_some_and(|node| !["", "no", "none", "false"].contains(&context.variables.peek(node).as_str()));
    if !(is_wanted && is_job) {
        policies.iter().for_each(|node| node.apply());
    }
    is_wanted && !is_job
}
