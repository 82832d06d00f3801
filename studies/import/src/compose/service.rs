//! A service as the layers that define it, merged by the specification's "Merge and override" and "extends".

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use indexmap::IndexMap;

use super::Remarks;
use super::files::{Files, Layer};
use super::project::normalized;
use super::variables::Variables;
use crate::document::Node;
use crate::error::{ImportError, nearest};

const EXTENDS_MAX: usize = 32;

pub(super) struct Service<'a> {
    pub(super) name: &'a str,
    /// The first is the base, and the last overrides all others.
    pub(super) layers: Vec<Layer<'a>>,
}

impl<'a> Service<'a> {
    /// Returns the services that `docker compose up` starts.
    pub(super) fn all(
        files: &'a Files,
        variables: &Variables,
        remarks: &mut Remarks,
    ) -> Result<Vec<Service<'a>>, ImportError> {
        let mut all: IndexMap<&str, Vec<Layer<'_>>> = IndexMap::new();
        for document in files.members() {
            let services = document.get("services");
            if services.node.exists() && !services.node.is_map() {
                return Err(services.node.error("`services` must map each name to its settings"));
            }
            for layer in services.fields() {
                if layer.node.tag().is_some() {
                    all.shift_remove(layer.node.key());
                }
                if layer.node.tag() != Some("!reset") {
                    all.entry(layer.node.key()).or_default().extend(with_bases(layer, files, variables, 0)?);
                }
            }
        }
        let mut services = Vec::from_iter(all.into_iter().map(|(name, layers)| Service { name, layers }));
        if services.is_empty() {
            let is_old = files
                .members()
                .flat_map(Layer::fields)
                .any(|own| own.get("image").node.exists() || own.get("build").node.exists());
            let hint = if is_old {
                "; it has the format of version 1, so indent its services below `services:`"
            } else {
                ""
            };
            return Err(ImportError::in_file(
                files.main_name(),
                format!("this file has no `services`{hint}"),
            ));
        }
        let profiles = variables.profiles();
        let all_profiles = services.iter().flat_map(|service| service.items("profiles"));
        let known =
            Vec::from_iter(BTreeSet::from_iter(all_profiles.map(|own| variables.shown(own.node)))).join(", ");
        services.retain(|service| {
            let obstacle = service.obstacle(&profiles, variables);
            remarks.notes.extend(
                obstacle.map(|reason| {
                    format!("{} is left out with all its keys, because {reason}.", service.name)
                }),
            );
            obstacle.is_none()
        });
        if services.is_empty() {
            let reason = format!(
                "no service starts by default; set COMPOSE_PROFILES to some of its profiles: {known}"
            );
            return Err(ImportError::in_file(files.main_name(), reason));
        }
        Ok(services)
    }

    /// Returns the value at a path in each layer that counts. `!override` discards the layers before it, and `!reset`
    /// its own too.
    pub(super) fn each(&self, path: &'a str) -> Vec<Layer<'a>> {
        let mut found: Vec<Layer<'_>> = Vec::new();
        for layer in &self.layers {
            let ends = path.match_indices('.').map(|(end, _)| end).chain([path.len()]);
            let tag = ends.into_iter().find_map(|end| layer.node.get(&path[..end]).tag());
            let value = layer.get(path);
            if matches!(tag, Some("!reset" | "!override")) {
                found.drain(..).for_each(|earlier| earlier.node.apply());
            }
            if tag == Some("!reset") || !value.node.exists() {
                value.node.apply();
            } else {
                found.push(value);
            }
        }
        found
    }

    /// Returns the value that overrides all others.
    pub(super) fn last(&self, path: &'a str) -> Layer<'a> {
        let mut all = self.each(path);
        let last = all.pop().unwrap_or(Layer { node: Node::ABSENT, folder: Path::new("") });
        all.iter().for_each(|earlier| earlier.node.apply());
        last
    }

    /// Returns the items of a list in all layers.
    pub(super) fn items(&self, path: &'a str) -> Vec<Layer<'a>> {
        self.each(path).into_iter().flat_map(Layer::items).collect()
    }

    /// Returns the entries of a map, or of a list of `NAME=VALUE`. Each has its text unless it is a bare name.
    pub(super) fn pairs(&self, path: &'a str) -> IndexMap<&'a str, (Option<&'a str>, Node<'a>)> {
        let mut pairs = IndexMap::new();
        for layer in self.each(path) {
            let fields =
                layer.node.fields().map(|node| (node.key(), node.exists().then(|| node.text()), node));
            let items = layer.node.items().map(|node| match node.text().split_once('=') {
                Some((name, text)) => (name, Some(text), node),
                None => (node.text(), None, node),
            });
            for (name, text, node) in
                fields.chain(items).filter(|(name, ..)| !name.is_empty() && !name.contains(['$', '=']))
            {
                let earlier = if node.tag() == Some("!reset") {
                    node.apply();
                    pairs.shift_remove(name)
                } else {
                    pairs.insert(name, (text, node))
                };
                earlier.into_iter().for_each(|(_, node): (_, Node<'_>)| node.apply());
            }
        }
        pairs
    }

    /// Returns the value that names the folder of its build.
    pub(super) fn context_value(&self) -> Option<Layer<'a>> {
        let builds = self.each("build");
        let mut named = builds.iter().map(|build| build.short_or("context")).filter(|own| own.node.exists());
        named.next_back().or_else(|| Some(builds.first()?.get("context")))
    }

    /// Returns the real folder of its build, if that is local.
    pub(super) fn build_context(&self, variables: &Variables) -> Option<PathBuf> {
        let context = self.context_value()?;
        let text = if context.node.exists() { variables.constant(context.node)? } else { ".".into() };
        Some(normalized(&context.folder.join(text))).filter(|folder| folder.is_dir())
    }

    /// Returns the value with its number of replicas.
    pub(super) fn replicas(&self) -> Node<'a> {
        [self.last("scale"), self.last("deploy.replicas")]
            .iter()
            .map(|own| own.node)
            .find(|node| node.exists())
            .unwrap_or(Node::ABSENT)
    }

    pub(super) fn error(&self, reason: impl std::fmt::Display) -> ImportError {
        self.layers.last().map_or(Node::ABSENT, |layer| layer.node).error(format!("{}: {reason}", self.name))
    }

    /// Returns the reason why Compose does not start it.
    fn obstacle(&self, profiles: &[String], variables: &Variables) -> Option<&'static str> {
        let own = self.items("profiles");
        own.iter().for_each(|profile| profile.node.apply());
        let is_active = |profile: &Layer<'_>| {
            profiles.iter().any(|active| active == "*" || *active == variables.peek(profile.node))
        };
        if !own.is_empty() && !own.iter().any(is_active) {
            return Some("COMPOSE_PROFILES has none of its `profiles`");
        }
        (variables.peek(self.replicas()) == "0").then_some("it has 0 replicas")
    }
}

/// Returns the layers that a definition extends, and then itself.
fn with_bases<'a>(
    layer: Layer<'a>,
    files: &'a Files,
    variables: &Variables,
    depth: usize,
) -> Result<Vec<Layer<'a>>, ImportError> {
    if !layer.node.is_map() {
        return Err(layer
            .node
            .error(format!("{}: expected the settings of a service, such as `image`", layer.node.key())));
    }
    let extends = layer.get("extends");
    if !extends.node.exists() {
        return Ok(vec![layer]);
    }
    if depth == EXTENDS_MAX {
        return Err(extends.node.error(format!("{}: `extends` leads in a circle", layer.node.key())));
    }
    extends.node.apply();
    let name = variables.shown(extends.short_or("service").node);
    let file = extends.get("file").node;
    let path = match file.exists().then(|| variables.peek(file)) {
        Some(path) => files.known(&normalized(&layer.folder.join(path))),
        None => files.path_of(layer.node),
    };
    let known = Vec::from_iter(
        path.into_iter().flat_map(|path| files.at(path)).flat_map(|own| own.get("services").fields()),
    );
    let Some(base) = known.iter().rfind(|base| base.node.key() == name) else {
        return Err(unknown_service(extends.node, &name, known.iter().map(|base| base.node.key())));
    };
    let mut layers = with_bases(*base, files, variables, depth + 1)?;
    layers.push(layer);
    Ok(layers)
}

pub(super) fn unknown_service<'k>(
    at: Node<'_>,
    name: &str,
    known: impl Iterator<Item = &'k str>,
) -> ImportError {
    let hint = nearest(name, known).map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
    at.error(format!("there is no service `{name}`{hint}"))
}
