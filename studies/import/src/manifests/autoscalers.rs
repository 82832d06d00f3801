//! A HorizontalPodAutoscaler or KEDA's ScaledObject, as the setting `autoscale`.
//!
//! Sources: `calculatePodRequests` in Kubernetes' `replica_calculator.go`; `reference/scaledobject-spec.md` and `scalers/`
//! in <https://github.com/kedacore/keda-docs/tree/a55c5d345e/content/docs/2.21>; `proxy.resources` in the `values.yaml` of
//! Istio's chart `istio-discovery`.

use super::cluster::Cluster;
use super::containers::{containers, cpu_request};
use crate::document::Node;
use crate::error::ImportError;
use crate::scenario::yaml::Yaml;
use crate::scenario::{Service, set};

/// The kinds of autoscalers. KEDA comes first, because it creates a HorizontalPodAutoscaler of its own.
pub(super) const KINDS: [&str; 2] = ["ScaledObject", "HorizontalPodAutoscaler"];

/// The CPU request of Istio's sidecar, in cores.
const PROXY_REQUEST: f64 = 0.1;

/// KEDA's triggers that count waiting messages: the type, the fields for the number per pod, and its default.
const LAG_TRIGGERS: [(&str, &[&str], Option<u32>); 11] = [
    ("apache-kafka", &["lagThreshold"], Some(10)),
    ("aws-sqs-queue", &["queueLength"], Some(5)),
    ("azure-eventhub", &["unprocessedEventThreshold"], Some(64)),
    ("azure-queue", &["queueLength"], Some(5)),
    ("azure-servicebus", &["messageCount"], None),
    ("kafka", &["lagThreshold"], Some(10)),
    ("nats-jetstream", &["lagThreshold"], None),
    ("pulsar", &["msgBacklogThreshold"], Some(10)),
    ("rabbitmq", &["value", "queueLength"], None),
    ("redis", &["listLength"], None),
    ("redis-streams", &["lagCount"], None),
];

#[derive(Clone, Copy)]
pub(super) struct Autoscaler<'a>(Node<'a>);

/// The pods that an autoscaler measures.
pub(super) struct Pods<'a, 'c> {
    pub(super) cluster: &'c Cluster<'a>,
    pub(super) workload: Node<'a>,
    /// Whether a topic of the scenario delivers to them.
    pub(super) consume: bool,
}

/// A target of CPU use, as a manifest states it.
#[derive(Clone, Copy)]
enum CpuTarget {
    /// Percent of the requests of all containers, or of the application's.
    OfPod(f64),
    OfContainer(f64),
    Cores(f64),
}

/// The targets of an autoscaler that a scenario can have.
#[derive(Default)]
struct Targets {
    cpu: Vec<CpuTarget>,
    lags: Vec<u32>,
}

impl<'a> Cluster<'a> {
    /// Returns the autoscaler of one of the workloads.
    pub(super) fn autoscaler(&self, workloads: &[Node<'a>]) -> Option<Autoscaler<'a>> {
        let scales = |object: &Node<'a>, workload: &Node<'a>| {
            let namespaces = [object.namespace(), workload.namespace()];
            object.get("spec.scaleTargetRef.name").text() == workload.name()
                && (namespaces[0] == namespaces[1] || namespaces.contains(&""))
        };
        let mut all = KINDS.into_iter().flat_map(|kind| self.all(kind));
        all.find(|object| workloads.iter().any(|workload| scales(object, workload))).map(Autoscaler)
    }
}

impl<'a> Autoscaler<'a> {
    fn is_keda(self) -> bool {
        self.0.kind() == KINDS[0]
    }

    pub(super) fn min(self) -> Node<'a> {
        self.0.get(if self.is_keda() { "spec.minReplicaCount" } else { "spec.minReplicas" })
    }

    pub(super) fn max(self) -> Node<'a> {
        self.0.get(if self.is_keda() { "spec.maxReplicaCount" } else { "spec.maxReplicas" })
    }

    /// Sets `autoscale`, or says why it cannot. Returns whether the service scales by the lag of its messages.
    pub(super) fn apply(self, service: &mut Service, pods: &Pods<'a, '_>) -> Result<bool, ImportError> {
        let source = self.0.source();
        self.0.get("spec.scaleTargetRef").apply();
        if let Some(count) =
            self.annotation("autoscaling.keda.sh/paused-replicas").map_or(Ok(None), Node::count)?
        {
            service.summary.instances = count.max(1);
            service
                .remarks
                .push(format!("ignored the triggers of {source}, because it is paused at {count}"));
            service.instances_source = source;
            return Ok(false);
        }
        let stated_min = self.min().count()?.unwrap_or(u32::from(!self.is_keda()));
        let least = stated_min.max(1);
        let max = self.max().count()?.or(self.is_keda().then_some(100)).filter(|max| *max >= least);
        let max =
            max.ok_or_else(|| self.max().invalid(format!("at least {} ({least})", self.min().key())))?;
        service.summary.instances = service.summary.instances.clamp(least, max);
        if let Some(reason) = self.obstacle() {
            service.remarks.push(format!("ignored {source}, because {reason}"));
            return Ok(false);
        }
        let targets =
            if self.is_keda() { self.triggers(service, pods)? } else { self.metrics(service, pods)? };
        let mut comment = format!("{source}; missing: `start`");
        let cpu = self.cpu_share(&targets.cpu, service, pods, &mut comment)?;
        // With several targets, the one that asks for the most pods wins.
        let lag = targets.lags.into_iter().min();
        let cpu_level = cpu.map(|share| Yaml::variant("Cpu", Yaml::share(share)));
        let levels: Vec<Yaml> =
            cpu_level.into_iter().chain(lag.map(|lag| Yaml::variant("Lag", Yaml::word(lag)))).collect();
        if levels.is_empty() {
            let or_lag = if self.is_keda() { ", or a trigger on waiting messages" } else { "" };
            service.remarks.push(format!(
                "ignored {source}, because it needs a CPU target and the pods a CPU request{or_lag}"
            ));
            return Ok(false);
        }
        if let Some(target) = cpu.filter(|_| service.summary.instances < max) {
            warn_of_guessed_cpu(service, target, pods, &source)?;
        }
        let min = if lag.is_some() { stated_min } else { least };
        let rule = Yaml::variant("Target", Yaml::list(levels));
        let mut fields = vec![("min", Yaml::word(min)), ("max", Yaml::word(max)), ("rule", rule)];
        let behavior =
            self.0.get(if self.is_keda() { "spec.advanced.horizontalPodAutoscalerConfig" } else { "spec" });
        for (path, name) in [("behavior.scaleUp", "up"), ("behavior.scaleDown", "down")] {
            let pace = pace(behavior.get(path))?;
            fields.extend((!pace.is_empty()).then(|| (name, Yaml::map(pace))));
        }
        set(&mut service.settings, "autoscale", Yaml::map(fields), comment);
        Ok(lag.is_some())
    }

    fn annotation(self, key: &str) -> Option<Node<'a>> {
        self.0.get("metadata.annotations").fields().find(|annotation| annotation.key() == key)
    }

    /// Returns the reason why KEDA does not scale by the triggers as they stand.
    fn obstacle(self) -> Option<&'static str> {
        if self.annotation("autoscaling.keda.sh/paused").is_some_and(|paused| paused.applied() != "false") {
            return Some("it is paused");
        }
        self.0
            .get("spec.advanced.scalingModifiers.formula")
            .exists()
            .then_some("a formula combines its triggers")
    }

    /// Reads the metrics of a HorizontalPodAutoscaler.
    fn metrics(self, service: &mut Service, pods: &Pods<'a, '_>) -> Result<Targets, ImportError> {
        let (spec, source) = (self.0.get("spec"), self.0.source());
        let default = spec.get("metrics").items().next().is_none().then_some(80);
        let released = spec.get("targetCPUUtilizationPercentage").count()?.or(default);
        let mut cpu = Vec::from_iter(released.map(|percent| CpuTarget::OfPod(percent.into())));
        for metric in spec.get("metrics").items() {
            let resource =
                metric.get(if metric.get("resource").exists() { "resource" } else { "containerResource" });
            if resource.get("name").text() != "cpu" {
                service.remarks.push(format!("ignored a metric other than CPU in {source}"));
                continue;
            }
            let Some(of_requests) = self.scope(resource.get("container"), service, pods) else { continue };
            [metric.get("type"), resource.get("name"), resource.get("target.type")]
                .into_iter()
                .for_each(Node::apply);
            let percent = resource.get("target.averageUtilization").count()?;
            let percent = percent.or(resource.get("targetAverageUtilization").count()?);
            let cores = resource.get("target.averageValue").cores()?;
            cpu.extend(percent.map(|percent| of_requests(percent.into())).or(cores.map(CpuTarget::Cores)));
        }
        Ok(Targets { cpu, lags: Vec::new() })
    }

    /// Reads the triggers of a ScaledObject.
    fn triggers(self, service: &mut Service, pods: &Pods<'a, '_>) -> Result<Targets, ImportError> {
        let mut targets = Targets::default();
        for trigger in self.0.get("spec.triggers").items() {
            let (kind, metadata) = (trigger.get("type").text(), trigger.get("metadata"));
            let reason = if kind == "cpu" {
                let Some(of_requests) = self.scope(metadata.get("containerName"), service, pods) else {
                    continue;
                };
                let is_absolute = [trigger.get("metricType"), metadata.get("type")]
                    .map(Node::applied)
                    .contains(&"AverageValue");
                targets.cpu.extend(match is_absolute {
                    true => metadata.get("value").cores()?.map(CpuTarget::Cores),
                    false => metadata.get("value").count()?.map(|percent| of_requests(percent.into())),
                });
                None
            } else {
                match lag_per_pod(trigger)? {
                    Some(lag) if pods.consume => {
                        targets.lags.push(lag);
                        None
                    }
                    Some(_) => Some("the traces show no topic that delivers to it"),
                    None => Some("it states neither CPU use nor waiting messages for each pod"),
                }
            };
            match reason {
                Some(reason) => service
                    .remarks
                    .push(format!("ignored the trigger {kind:?} of {}, because {reason}", self.0.source())),
                None => trigger.get("type").apply(),
            }
        }
        Ok(targets)
    }

    /// Returns the meaning of a percentage for the container that a target names, unless that is not the application's.
    fn scope(
        self,
        container: Node<'_>,
        service: &mut Service,
        pods: &Pods<'a, '_>,
    ) -> Option<fn(f64) -> CpuTarget> {
        if container.text().is_empty() {
            return Some(CpuTarget::OfPod);
        }
        if containers(pods.workload).first().is_some_and(|own| own.get("name").text() == container.text()) {
            container.apply();
            return Some(CpuTarget::OfContainer);
        }
        service.remarks.push(format!("ignored the CPU target of another container in {}", self.0.source()));
        None
    }

    /// Returns the lowest target as a share of the application's request, which is what the scenario divides by.
    fn cpu_share(
        self,
        targets: &[CpuTarget],
        service: &mut Service,
        pods: &Pods<'a, '_>,
        comment: &mut String,
    ) -> Result<Option<f64>, ImportError> {
        let Some(own) = pods.own_request()? else { return Ok(None) };
        let counts_all = targets.iter().any(|target| matches!(target, CpuTarget::OfPod(_)));
        let (all, lacking) = if counts_all { pods.request()? } else { (own, Vec::new()) };
        if all > own {
            comment.push_str(
                "; the target is scaled to the requests of all containers, of which only this one uses CPU",
            );
        }
        service.remarks.extend((!lacking.is_empty()).then(|| {
            format!(
                "{} has no CPU request, so {} scales by CPU only if a LimitRange adds one",
                lacking.join(", "),
                self.0.source()
            )
        }));
        let cores = |target: &CpuTarget| match *target {
            CpuTarget::OfPod(percent) => all * percent / 100.0,
            CpuTarget::OfContainer(percent) => own * percent / 100.0,
            CpuTarget::Cores(cores) => cores,
        };
        Ok(targets.iter().map(cores).filter(|cores| *cores > 0.0).reduce(f64::min).map(|cores| cores / own))
    }
}

impl<'a> Pods<'a, '_> {
    fn own_request(&self) -> Result<Option<f64>, ImportError> {
        containers(self.workload).first().map_or(Ok(None), |own| cpu_request(*own))
    }

    /// Returns the CPU request of a whole pod, and the names of the containers that have none.
    fn request(&self) -> Result<(f64, Vec<&'a str>), ImportError> {
        let pod = self.workload.get("spec.template");
        if let Some(cores) = pod.get("spec.resources.requests.cpu").cores()? {
            return Ok((cores, Vec::new()));
        }
        let lasting = pod
            .get("spec.initContainers")
            .items()
            .filter(|init| init.get("restartPolicy").text() == "Always");
        let all: Vec<Node<'a>> = containers(self.workload).into_iter().chain(lasting).collect();
        let (mut sum, mut lacking) = (0.0, Vec::new());
        for container in &all {
            match cpu_request(*container)? {
                Some(cores) => sum += cores,
                None => lacking.push(container.get("name").text()),
            }
        }
        let lists_proxy = all.iter().any(|container| container.get("name").text() == "istio-proxy");
        if !lists_proxy && self.cluster.has_mesh() && self.cluster.is_injected(self.workload) {
            let stated =
                pod.get("metadata.annotations").fields().find(|one| one.key() == "sidecar.istio.io/proxyCPU");
            sum += stated.map_or(Ok(None), Node::cores)?.unwrap_or(PROXY_REQUEST);
        }
        Ok((sum, lacking))
    }
}

/// Returns the number of waiting messages for which a trigger asks for one pod.
fn lag_per_pod(trigger: Node<'_>) -> Result<Option<u32>, ImportError> {
    let metadata = trigger.get("metadata");
    let known = LAG_TRIGGERS.iter().find(|(kind, ..)| *kind == trigger.get("type").text());
    let counts_per_pod = matches!(trigger.get("metricType").text(), "" | "AverageValue")
        && matches!(metadata.get("mode").text(), "" | "QueueLength");
    let Some((_, fields, default)) = known.filter(|_| counts_per_pod) else { return Ok(None) };
    [trigger.get("metricType"), metadata.get("mode")].into_iter().for_each(Node::apply);
    let Some(stated) = fields.iter().map(|field| metadata.get(field)).find(|field| field.exists()) else {
        return Ok(*default);
    };
    let messages = stated.applied().parse::<f64>().ok().filter(|messages| (1e-9..1e9).contains(messages));
    messages.map(|messages| Some(messages.ceil() as u32)).ok_or_else(|| stated.invalid("a number above 0"))
}

/// Says so if the service's own time, taken for CPU time, is already above the target.
fn warn_of_guessed_cpu(
    service: &mut Service,
    target: f64,
    pods: &Pods<'_, '_>,
    source: &str,
) -> Result<(), ImportError> {
    let cores = service.summary.rate.zip(service.summary.work_ms).map_or(0.0, |(rate, ms)| rate * ms / 1e3);
    let share = cores / f64::from(service.summary.instances) / pods.own_request()?.unwrap_or(1.0);
    if share > 1.1 * target && service.cpu_seconds.is_none() {
        service.remarks.push(format!(
            "as CPU time, its work is {:.0}% of the request, so {source} may scale up where the real one did not; \
             import its CPU metrics, or set `cpu_share`",
            100.0 * share
        ));
    }
    Ok(())
}

/// Reads the rules for one direction.
fn pace(rules: Node<'_>) -> Result<Vec<(&'static str, Yaml)>, ImportError> {
    let window = rules.get("stabilizationWindowSeconds").count()?;
    let mut fields = Vec::from_iter(window.map(|seconds| ("window", Yaml::word(format!("{seconds}s")))));
    let limit = |policy: Node<'_>| {
        let name = match policy.get("type").applied() {
            "Pods" => "Instances",
            "Percent" => "Percent",
            _ => return Err(policy.get("type").invalid("Pods or Percent")),
        };
        let (value, period) =
            (policy.get("value").count()?.unwrap_or(1), policy.get("periodSeconds").count()?.unwrap_or(15));
        Ok(Yaml::variant(name, Yaml::list([Yaml::word(value), Yaml::word(format!("{period}s"))])))
    };
    let limits: Vec<Yaml> = rules.get("policies").items().map(limit).collect::<Result<_, _>>()?;
    fields.extend((!limits.is_empty()).then(|| ("limits", Yaml::list(limits))));
    if rules.get("selectPolicy").text() == "Max" {
        rules.get("selectPolicy").apply();
    }
    Ok(fields)
}
