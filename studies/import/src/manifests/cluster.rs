//! The objects of all manifests, grouped into applications by their selectors.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::ManifestCounts;
use super::autoscalers::Autoscaler;
use super::containers::{containers, variables};
use super::hosts::{Host, resolves_to};
use crate::document::{File, Node};
use crate::environments;
use crate::error::ImportError;
use crate::scenario::skeleton::Hint;

pub(super) const WORKLOADS: [&str; 6] =
    ["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController", "Rollout"];

pub(crate) struct Cluster<'a> {
    pub(super) files: &'a [File],
    /// The objects that count.
    pub(super) objects: Vec<Node<'a>>,
    /// The objects that repeat one of those exactly.
    pub(super) copies: Vec<Node<'a>>,
    /// The other objects, each with the reason why it does not count.
    pub(super) superseded: Vec<(Node<'a>, String)>,
    pub(super) apps: Vec<App<'a>>,
}

/// A Service with its workloads, a workload that no Service selects, or a host that only Istio's rules name.
pub(super) struct App<'a> {
    pub(super) name: &'a str,
    pub(super) namespace: &'a str,
    pub(super) source: String,
    pub(super) service: Option<Node<'a>>,
    pub(super) workloads: Vec<Node<'a>>,
}

impl<'a> App<'a> {
    pub(super) fn objects(&self) -> impl Iterator<Item = Node<'a>> {
        self.service.into_iter().chain(self.workloads.iter().copied())
    }

    /// Counts the fields that make the objects one application as applied.
    pub(super) fn apply(&self) {
        for object in self.objects() {
            ["kind", "spec.selector", "spec.workloadRef", "spec.template.metadata.labels"]
                .into_iter()
                .for_each(|field| object.get(field).apply());
        }
    }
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
    pub(crate) fn of(files: &'a [File]) -> Cluster<'a> {
        let mut cluster = Cluster {
            files,
            objects: Vec::new(),
            copies: Vec::new(),
            superseded: Vec::new(),
            apps: Vec::new(),
        };
        files.iter().flat_map(File::objects).for_each(|object| cluster.add(object));
        cluster.drop_other_environments();
        cluster.apps = cluster.find_apps();
        cluster
    }

    /// As with `kubectl apply`, the last of several definitions counts, unless an earlier one is closer to production.
    fn add(&mut self, object: Node<'a>) {
        if object.kind() == "ReplicaSet" && object.get("metadata.ownerReferences").exists() {
            return self.superseded.push((object, "because it repeats its owner".into()));
        }
        let identity = |object: &Node<'a>| (object.kind(), object.namespace(), object.name());
        let Some(known) = self.objects.iter_mut().find(|known| identity(known) == identity(&object)) else {
            return self.objects.push(object);
        };
        if known.has_same_value(object) {
            let copy = if stages(object).count() < stages(*known).count() || is_production(object) {
                std::mem::replace(known, object)
            } else {
                object
            };
            return self.copies.push(copy);
        }
        let rank = |object: Node<'_>| {
            (object.get("spec.selector").exists(), is_production(object), Reverse(stages(object).count()))
        };
        let dropped = if rank(object) >= rank(*known) { std::mem::replace(known, object) } else { object };
        let reason = match rank(dropped).0 == rank(*known).0 {
            true => format!("because {} has the same name; import one environment at a time", known.source()),
            false => format!("which is a patch of {}", known.source()),
        };
        self.superseded.push((dropped, reason));
    }

    /// Once production has replaced an object of `staging/`, the objects that only `staging/` has do not count either.
    fn drop_other_environments(&mut self) {
        let production = || self.objects.iter().copied().filter(|object| is_production(*object));
        if production().next().is_none() {
            return;
        }
        let shared: BTreeSet<&str> = production().flat_map(stages).collect();
        let replaced = self.superseded.iter().map(|(object, _)| *object).chain(self.copies.iter().copied());
        let others: BTreeSet<&str> =
            replaced.flat_map(stages).filter(|stage| !shared.contains(stage)).collect();
        self.objects.retain(|object| {
            let Some(stage) = stages(*object).find(|stage| others.contains(stage)) else { return true };
            self.superseded
                .push((*object, format!("because it is for {stage}; import one environment at a time")));
            false
        });
    }

    fn find_apps(&self) -> Vec<App<'a>> {
        let mut apps: Vec<App<'a>> = Vec::new();
        let mut services: Vec<Node<'a>> = self.all("Service").collect();
        // Of several Services for the same pods, the one with the shortest name stands for them.
        services.sort_by_key(|service| service.name().len());
        let is_taken = |apps: &[App<'a>], workload: &Node<'a>| {
            apps.iter().flat_map(|app| &app.workloads).any(|other| other.is(*workload))
        };
        let app = |object: Node<'a>, service, workloads| App {
            name: object.name(),
            namespace: object.namespace(),
            source: object.source(),
            service,
            workloads,
        };
        for service in services {
            let (selector, namespace) = (service.get("spec.selector"), service.namespace());
            let is_selected = |workload: &Node<'a>| {
                let own = workload.namespace();
                selector.fields().next().is_some()
                    && workload.get("spec.template.metadata.labels").has_labels(selector)
                    && (own == namespace || own.is_empty() || namespace.is_empty())
            };
            let mut workloads: Vec<_> = self.workloads().filter(is_selected).collect();
            // The first gives the settings, and must not be a canary.
            workloads.sort_by_key(|one| Reverse(self.size(*one)));
            let workloads = self.with_rollouts(workloads);
            if workloads.is_empty() || !workloads.iter().all(|workload| is_taken(&apps, workload)) {
                apps.push(app(service, Some(service), workloads));
            }
        }
        let (referring, own): (Vec<_>, Vec<_>) =
            self.workloads().partition(|one| one.get("spec.workloadRef").exists());
        for workload in own.into_iter().chain(referring) {
            if !is_taken(&apps, &workload) {
                apps.retain(|app| app.name != workload.name() || !app.workloads.is_empty());
                apps.push(app(workload, None, self.with_rollouts(vec![workload])));
            }
        }
        let routes = self.all("VirtualService").flat_map(|rule| {
            let targets = rule.get("spec.http").items().flat_map(|http| http.get("route").items());
            targets.map(move |target| (rule, target.get("destination.host")))
        });
        for (rule, host) in
            routes.chain(self.all("DestinationRule").map(|rule| (rule, rule.get("spec.host"))))
        {
            let host = Host::in_rule(host.text(), rule.namespace());
            let (name, namespace) = match host {
                Host::Service { name, namespace } => (name, namespace),
                Host::Outside(name) => (name, ""),
                Host::Wildcard(_) => continue,
            };
            if apps.iter().all(|app| host.fit(app).is_none()) {
                apps.push(App { name, namespace, ..app(rule, None, Vec::new()) });
            }
        }
        apps.retain(|app| !app.name.is_empty());
        apps.sort_by_key(|app| (app.name, app.workloads.is_empty(), !app.objects().any(is_production)));
        apps
    }

    /// Returns the most replicas that a workload or its autoscaler states.
    fn size(&self, workload: Node<'a>) -> u32 {
        self.autoscaler(&[workload])
            .map_or(workload.get("spec.replicas"), Autoscaler::max)
            .text()
            .parse()
            .unwrap_or(1)
    }

    /// Appends the Rollouts of Argo that take their pod template from one of the workloads.
    fn with_rollouts(&self, mut workloads: Vec<Node<'a>>) -> Vec<Node<'a>> {
        for rollout in self.all("Rollout") {
            let target = rollout.get("spec.workloadRef");
            let identity = (target.get("kind").text(), rollout.namespace(), target.get("name").text());
            if workloads.iter().any(|one| (one.kind(), one.namespace(), one.name()) == identity) {
                workloads.push(rollout);
            }
        }
        workloads
    }

    pub(super) fn all(&self, kind: &'static str) -> impl Iterator<Item = Node<'a>> {
        self.objects.iter().copied().filter(move |object| object.kind() == kind)
    }

    pub(super) fn workloads(&self) -> impl Iterator<Item = Node<'a>> {
        self.objects.iter().copied().filter(|object| WORKLOADS.contains(&object.kind()))
    }

    /// Finds the application of a service: by its name, by a name that a workload gives itself, by its address, or by a
    /// similar spelling.
    pub(super) fn app(&self, service: &str, is_traced: bool) -> Option<&App<'a>> {
        let is_own_name = |workload: &Node<'a>| {
            let labels = workload.get("spec.template.metadata.labels").fields();
            let labels = labels.filter(|label| matches!(label.key(), "app" | "app.kubernetes.io/name"));
            let stated = variables(*workload).filter(|variable| {
                matches!(variable.get("name").text(), "OTEL_SERVICE_NAME" | "JAEGER_SERVICE_NAME")
            });
            stated
                .map(|variable| variable.get("value"))
                .chain(labels)
                .map(Node::text)
                .chain([workload.name()])
                .any(|name| name == service)
        };
        let find = |test: &dyn Fn(&App<'a>) -> bool| self.apps.iter().find(|app| test(app));
        find(&|app| app.name == service)
            .or_else(|| find(&|app| app.workloads.iter().any(is_own_name)))
            .or_else(|| find(&|app| resolves_to(service, app, is_traced)))
            .or_else(|| find(&|app| simplified(app.name) == simplified(service)))
    }

    /// Returns the replicas that the workloads of a traced service state.
    pub(crate) fn replicas(&self, service: &str) -> u32 {
        let workloads = self.app(service, true).into_iter().flat_map(|app| &app.workloads);
        workloads.filter_map(|one| one.get("spec.replicas").text().parse().ok()).fold(0, u32::saturating_add)
    }

    pub(crate) fn service_names(&self) -> Vec<String> {
        self.apps.iter().map(|app| app.name.into()).collect()
    }

    /// Returns the calls that environment variables suggest, such as `CART_ADDR=cart:7070`, each with its variable.
    pub(crate) fn edges(&self) -> Vec<(Hint, Node<'a>)> {
        let (mut seen, mut hints) = (BTreeSet::new(), Vec::new());
        for (app, workload) in
            self.apps.iter().flat_map(|app| app.workloads.iter().map(move |workload| (app, *workload)))
        {
            for variable in variables(workload) {
                let (name, value) = (variable.get("name").text(), variable.get("value").text());
                let address = value.split_once("://").map_or(value, |(_, rest)| rest);
                let address = address.rsplit('@').next().unwrap_or(address);
                let Some(callee) = self.apps.iter().find(|other| resolves_to(address, other, false)) else {
                    continue;
                };
                let is_address = value != callee.name
                    || ["ADDR", "HOST", "URL", "URI", "ENDPOINT"].iter().any(|word| name.contains(word));
                if is_address
                    && callee.name != app.name
                    && !name.starts_with("OTEL_")
                    && seen.insert((app.name, callee.name))
                {
                    let source = format!("{name} of {}", workload.source());
                    hints.push((
                        Hint { caller: app.name.into(), callee: callee.name.into(), source },
                        variable,
                    ));
                }
            }
        }
        hints
    }

    pub(super) fn counts(&self) -> Result<ManifestCounts, ImportError> {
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
            ..ManifestCounts::default()
        })
    }
}

fn is_production(object: Node<'_>) -> bool {
    [object.file(), object.namespace()].into_iter().any(environments::is_production)
}

fn stages(object: Node<'_>) -> impl Iterator<Item = &str> {
    environments::stages(object.file())
}
