//! The objects of all manifests, grouped into applications by their selectors.

use std::collections::BTreeSet;

use super::document::Node;
use super::{ManifestCounts, Manifests};
use crate::error::ImportError;
use crate::scenario::skeleton::Hint;

const WORKLOADS: [&str; 6] =
    ["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController", "Rollout"];

pub(crate) struct Cluster<'a> {
    objects: Vec<Node<'a>>,
    pub(super) apps: Vec<App<'a>>,
}

/// A Service with its workloads, a workload that no Service selects, or a host that only Istio's rules name.
pub(super) struct App<'a> {
    pub(super) name: &'a str,
    pub(super) source: String,
    pub(super) workloads: Vec<Node<'a>>,
}

/// Returns a workload's containers, the application's first.
pub(super) fn containers(workload: Node<'_>) -> Vec<Node<'_>> {
    let mut all: Vec<Node<'_>> = workload.get("spec.template.spec.containers").items().collect();
    all.sort_by_key(|container| {
        matches!(container.get("name").text(), "istio-proxy" | "linkerd-proxy" | "envoy")
    });
    all
}

fn variables(workload: Node<'_>) -> impl Iterator<Item = (&str, &str)> {
    let all = containers(workload).into_iter().flat_map(|container| container.get("env").items());
    all.map(|variable| (variable.get("name").text(), variable.get("value").text()))
}

/// Returns the first label of a host name: `reviews` for `reviews.default.svc.cluster.local`.
pub(super) fn short_host(host: &str) -> &str {
    host.split(['.', ':', '/']).next().unwrap_or(host)
}

/// Returns a name without case, separators and the ending `service`.
fn simplified(name: &str) -> String {
    let letters: String =
        name.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect();
    letters
        .strip_suffix("service")
        .or(letters.strip_suffix("svc"))
        .filter(|rest| !rest.is_empty())
        .unwrap_or(&letters)
        .into()
}

impl<'a> Cluster<'a> {
    pub(crate) fn of(manifests: &'a Manifests) -> Cluster<'a> {
        let mut cluster = Cluster { objects: Vec::new(), apps: Vec::new() };
        let identity = |object: &Node<'a>| {
            (object.get("kind").text(), object.get("metadata.namespace").text(), object.name())
        };
        // As with `kubectl apply`, the last of several definitions counts. A ReplicaSet with an owner repeats that owner.
        for object in manifests.0.iter().flat_map(|file| file.objects()) {
            let is_whole = |earlier: &Node<'a>| {
                identity(earlier) == identity(&object) && earlier.get("spec.selector").exists()
            };
            let is_patch = !object.get("spec.selector").exists() && cluster.objects.iter().any(is_whole);
            let is_owned =
                object.get("kind").text() == "ReplicaSet" && object.get("metadata.ownerReferences").exists();
            if !is_patch && !is_owned {
                cluster.objects.retain(|earlier| identity(earlier) != identity(&object));
                cluster.objects.push(object);
            }
        }
        let mut apps: Vec<App<'a>> = Vec::new();
        let mut services: Vec<Node<'a>> = cluster.all("Service").collect();
        // Of several Services for the same pods, the one with the shortest name stands for them.
        services.sort_by_key(|service| service.name().len());
        let is_taken = |apps: &[App<'a>], workload: &Node<'a>| {
            apps.iter().flat_map(|app| &app.workloads).any(|other| identity(other) == identity(workload))
        };
        for service in services {
            let (selector, namespace) =
                (service.get("spec.selector"), service.get("metadata.namespace").text());
            let is_selected = |workload: &Node<'a>| {
                let own = workload.get("metadata.namespace").text();
                selector.fields().next().is_some()
                    && workload.get("spec.template.metadata.labels").has_labels(selector)
                    && (own == namespace || own.is_empty() || namespace.is_empty())
            };
            let workloads: Vec<_> = cluster.workloads().filter(is_selected).collect();
            if workloads.is_empty() || !workloads.iter().all(|workload| is_taken(&apps, workload)) {
                apps.push(App { name: service.name(), source: service.source(), workloads });
            }
        }
        for workload in cluster.workloads() {
            if !is_taken(&apps, &workload) {
                apps.retain(|app| app.name != workload.name() || !app.workloads.is_empty());
                apps.push(App {
                    name: workload.name(),
                    source: workload.source(),
                    workloads: vec![workload],
                });
            }
        }
        let routes = cluster.all("VirtualService").flat_map(|rule| {
            let targets = rule.get("spec.http").items().flat_map(|http| http.get("route").items());
            targets.map(move |target| (rule, target.get("destination.host")))
        });
        for (rule, host) in
            routes.chain(cluster.all("DestinationRule").map(|rule| (rule, rule.get("spec.host"))))
        {
            let name = short_host(host.text());
            if !matches!(name, "" | "*") && apps.iter().all(|app| app.name != name) {
                apps.push(App { name, source: rule.source(), workloads: Vec::new() });
            }
        }
        apps.retain(|app| !app.name.is_empty());
        apps.sort_by_key(|app| app.name);
        cluster.apps = apps;
        cluster
    }

    pub(super) fn all(&self, kind: &'static str) -> impl Iterator<Item = Node<'a>> {
        self.objects.iter().copied().filter(move |object| object.get("kind").text() == kind)
    }

    fn workloads(&self) -> impl Iterator<Item = Node<'a>> {
        self.objects.iter().copied().filter(|object| WORKLOADS.contains(&object.get("kind").text()))
    }

    /// Finds the application of a service: by its name, by a name that a workload gives itself, or by a similar spelling.
    pub(super) fn app(&self, service: &str) -> Option<&App<'a>> {
        let is_own_name = |workload: &Node<'a>| {
            let labels = workload.get("spec.template.metadata.labels").fields();
            let labels = labels
                .filter(|label| matches!(label.key(), "app" | "app.kubernetes.io/name"))
                .map(Node::text);
            let stated = variables(*workload)
                .filter(|(name, _)| matches!(*name, "OTEL_SERVICE_NAME" | "JAEGER_SERVICE_NAME"));
            stated.map(|(_, value)| value).chain(labels).chain([workload.name()]).any(|name| name == service)
        };
        let find = |test: &dyn Fn(&App<'a>) -> bool| self.apps.iter().find(|app| test(app));
        find(&|app| app.name == service)
            .or_else(|| find(&|app| app.workloads.iter().any(is_own_name)))
            .or_else(|| find(&|app| app.name == short_host(service)))
            .or_else(|| find(&|app| simplified(app.name) == simplified(service)))
    }

    /// Returns the kinds of the objects that the import does not read.
    pub(super) fn other_kinds(&self) -> BTreeSet<&'a str> {
        let read = ["Service", "HorizontalPodAutoscaler", "VirtualService", "DestinationRule"];
        let kinds = self.objects.iter().map(|object| object.get("kind").text());
        kinds.filter(|kind| !read.contains(kind) && !WORKLOADS.contains(kind)).collect()
    }

    pub(crate) fn service_names(&self) -> Vec<String> {
        self.apps.iter().map(|app| app.name.into()).collect()
    }

    /// Returns the calls that environment variables suggest, such as `CART_ADDR=cart:7070`.
    pub(crate) fn edges(&self) -> Vec<Hint> {
        let mut seen = BTreeSet::new();
        let mut hints = Vec::new();
        for (app, workload) in
            self.apps.iter().flat_map(|app| app.workloads.iter().map(move |workload| (app, *workload)))
        {
            for (name, value) in variables(workload) {
                let address = value.split_once("://").map_or(value, |(_, rest)| rest);
                let host = short_host(address.rsplit('@').next().unwrap_or(address));
                let is_address = value != host
                    || ["ADDR", "HOST", "URL", "URI", "ENDPOINT"].iter().any(|word| name.contains(word));
                let is_known = self.apps.iter().any(|other| other.name == host);
                if is_address
                    && is_known
                    && host != app.name
                    && !name.starts_with("OTEL_")
                    && seen.insert((app.name, host))
                {
                    let source = format!("{name} of {}", workload.source());
                    hints.push(Hint { caller: app.name.into(), callee: host.into(), source });
                }
            }
        }
        hints
    }

    pub(crate) fn counts(&self) -> Result<ManifestCounts, ImportError> {
        let with = |path: &'static str| {
            self.workloads()
                .filter(|workload| containers(*workload).iter().any(|one| one.get(path).exists()))
                .count()
        };
        let replicas = self
            .workloads()
            .map(|workload| Ok(u64::from(workload.get("spec.replicas").count()?.unwrap_or(1))));
        Ok(ManifestCounts {
            workloads: self.workloads().count(),
            services: self.all("Service").count(),
            replicas: replicas.sum::<Result<u64, ImportError>>()?,
            cpu_limits: with("resources.limits.cpu"),
            liveness: with("livenessProbe"),
            readiness: with("readinessProbe"),
            hpa: self.all("HorizontalPodAutoscaler").count(),
            env_edges: self.edges().len(),
            virtual_services: self.all("VirtualService").count(),
            destination_rules: self.all("DestinationRule").count(),
        })
    }
}
