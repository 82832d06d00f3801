//! Kubernetes and Istio manifests, laid over a graph.

mod cluster;
mod document;
mod istio;
mod pods;
mod split;

use std::collections::BTreeSet;

use serde::Serialize;

use crate::error::{ImportError, nearest};
use crate::scenario::Graph;
use cluster::App;
pub(crate) use cluster::Cluster;
use document::File;

/// What the manifests contain.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ManifestCounts {
    pub workloads: usize,
    pub services: usize,
    pub replicas: u64,
    /// Workloads with a CPU limit.
    pub cpu_limits: usize,
    pub liveness: usize,
    pub readiness: usize,
    pub hpa: usize,
    /// Services that an environment variable of a workload names.
    pub env_edges: usize,
    pub virtual_services: usize,
    pub destination_rules: usize,
}

/// Parsed manifest files.
pub(crate) struct Manifests(Vec<File>);

impl Manifests {
    /// Parses files, given as name and text.
    pub(crate) fn parse(files: &[(String, String)]) -> Result<Manifests, ImportError> {
        files.iter().map(|(name, text)| File::parse(name, text)).collect::<Result<_, _>>().map(Manifests)
    }
}

impl Cluster<'_> {
    /// Applies the manifests to the services of the same names, and notes the names that do not match.
    pub(crate) fn lay_over(&self, graph: &mut Graph, notes: &mut Vec<String>) -> Result<(), ImportError> {
        let names: Vec<String> = graph.services.iter().map(|service| service.summary.name.clone()).collect();
        let apps: Vec<Option<&App<'_>>> = names.iter().map(|name| self.app(name)).collect();
        let mut ignored = BTreeSet::new();
        for (name, app) in names.iter().zip(&apps) {
            let Some(app) = app else { continue };
            let rules = istio::Rules::of(self, app);
            let is_alias =
                |(_, other): &(&String, &Option<&App<'_>>)| other.is_some_and(|other| other.name == app.name);
            let aliases: Vec<&String> =
                names.iter().zip(&apps).filter(is_alias).map(|(name, _)| name).collect();
            if aliases.len() > 1 {
                ignored.insert(format!(
                    "{aliases:?} all match {}; calls between them get no policies",
                    app.source
                ));
            }
            let versions = split::apply(graph, name, app, &rules, notes)?;
            for version in &versions {
                let service = graph.services.iter_mut().find(|service| service.summary.name == version.name);
                service.map(|service| pods::apply(service, &version.workloads, self, notes)).transpose()?;
                rules.apply(graph, version, &aliases, &mut ignored)?;
            }
        }
        notes.extend(ignored);
        self.note_unused(&names, &apps, notes);
        Ok(())
    }

    /// Notes the objects that had no effect, and the services without an application. `apps` has an item for each name.
    fn note_unused(&self, names: &[String], apps: &[Option<&App<'_>>], notes: &mut Vec<String>) {
        let others = Vec::from_iter(self.other_kinds());
        if others.contains(&"Kustomization") {
            notes
                .push("Kustomize's patches are not applied; import the output of `kubectl kustomize`".into());
        }
        notes.extend(
            (!others.is_empty()).then(|| format!("ignored the manifests of the kinds {}", others.join(", "))),
        );
        for pair in self.apps.windows(2).filter(|pair| pair[0].name == pair[1].name) {
            notes.push(format!("ignored {}, because {} has the same name", pair[1].source, pair[0].source));
        }
        let is_used = |app: &&App<'_>| apps.iter().flatten().any(|used| used.name == app.name);
        let unused: Vec<&App<'_>> = self.apps.iter().filter(|app| !is_used(app)).collect();
        let unmatched =
            || names.iter().zip(apps).filter(|(_, app)| app.is_none()).map(|(name, _)| name.as_str());
        let hint =
            |nearest: Option<&str>| nearest.map_or(String::new(), |name| format!("; nearest: {name:?}"));
        if self.apps.iter().any(|app| !app.workloads.is_empty()) {
            for name in unmatched() {
                let near = nearest(name, unused.iter().map(|app| app.name))
                    .or(nearest(name, self.apps.iter().map(|app| app.name)));
                notes.push(format!("no manifest matches the service {name:?}{}", hint(near)));
            }
        }
        for app in unused {
            let near = nearest(app.name, names.iter().map(String::as_str));
            notes.push(format!(
                "no service in the traces matches {:?} of {}{}",
                app.name,
                app.source,
                hint(near)
            ));
        }
    }
}
