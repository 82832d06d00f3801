//! Replicas, CPU, probes and autoscalers of Kubernetes, as settings of a service.
//!
//! Omitted fields stay omitted, because Squall has Kubernetes' defaults.

use sim_core::__private::counted;

use super::cluster::{Cluster, containers};
use super::document::Node;
use crate::error::ImportError;
use crate::scenario::yaml::Yaml;
use crate::scenario::{Service, Step, set};

type Fields = Vec<(&'static str, Yaml)>;

/// Applies the workloads of a service. All give replicas, and the first gives the other settings.
pub(super) fn apply(
    service: &mut Service,
    workloads: &[Node<'_>],
    cluster: &Cluster<'_>,
    notes: &mut Vec<String>,
) -> Result<(), ImportError> {
    let Some(&workload) = workloads.first() else { return Ok(()) };
    let (name, source, traced) = (service.summary.name.clone(), workload.source(), service.summary.instances);
    let is_traced = service.summary.work_ms.is_some();
    let stated: Vec<Option<u32>> =
        workloads.iter().map(|one| one.get("spec.replicas").count()).collect::<Result<_, _>>()?;
    let targets =
        |hpa: &Node<'_>| workloads.iter().any(|one| hpa.get("spec.scaleTargetRef.name").text() == one.name());
    let hpa = cluster.all("HorizontalPodAutoscaler").find(targets);
    // A DaemonSet has no number of replicas, and an autoscaler overrides it. The traces know better.
    if !is_traced || !service.names_instances || (hpa.is_none() && workload.get("kind").text() != "DaemonSet")
    {
        let least = hpa.map(|hpa| hpa.get("spec.minReplicas").count()).transpose()?.flatten().unwrap_or(0);
        let replicas =
            stated.iter().fold(0u32, |sum, replicas| sum.saturating_add(replicas.unwrap_or(1))).max(least);
        service.summary.instances = replicas.max(1);
        service.instances_source = workloads.iter().map(|one| one.source()).collect::<Vec<_>>().join(", ");
        if replicas == 0 {
            notes.push(format!("{source} has no replicas; the scenario has 1"));
        } else if is_traced && service.names_instances && replicas != traced {
            let replicas = counted(replicas.into(), "replica");
            notes.push(format!("{name}: the manifests have {replicas} and the traces show {traced}; the scenario follows the manifests"));
        }
    }
    let traced = if service.names_instances { traced } else { service.summary.instances };
    if !service.names_instances && traced > 1 {
        service.divide(traced);
    }
    let Some(&container) = containers(workload).first() else { return Ok(()) };
    let request = cpu(service, container, &source, traced, notes)?;
    for (field, key) in
        [("livenessProbe", "liveness"), ("readinessProbe", "readiness"), ("startupProbe", "startup")]
    {
        if container.get(field).exists() {
            set(&mut service.settings, key, probe(container.get(field))?, &source);
        }
    }
    let mut lifecycle = seconds(
        workload,
        &[("spec.template.spec.terminationGracePeriodSeconds", "termination_grace_period")],
    )?;
    lifecycle.extend(seconds(container, &[("lifecycle.preStop.sleep.seconds", "pre_stop")])?);
    if !lifecycle.is_empty() {
        set(&mut service.settings, "lifecycle", Yaml::map(lifecycle), format!("{source}; missing: `start`"));
    }
    hpa.map_or(Ok(()), |hpa| autoscaler(service, hpa, request, notes))
}

/// Converts fields in whole seconds, given as (Kubernetes' path, Squall's name).
fn seconds(node: Node<'_>, names: &[(&'static str, &'static str)]) -> Result<Fields, ImportError> {
    let one = |(path, name): &(&'static str, &'static str)| {
        node.get(path)
            .count()
            .map(|count| count.map(|count| (*name, Yaml::word(format!("{count}s")))))
            .transpose()
    };
    names.iter().filter_map(one).collect()
}

/// Sets the CPU request and limit, and returns the request. `traced` is the number of instances in the traces.
fn cpu(
    service: &mut Service,
    container: Node<'_>,
    source: &str,
    traced: u32,
    notes: &mut Vec<String>,
) -> Result<Option<f64>, ImportError> {
    let cores =
        |path| Ok(container.get(path).cores()?.filter(|cores| *cores > 0.0).map(|cores| cores.max(0.001)));
    let (request, limit): (Option<f64>, Option<f64>) =
        (cores("resources.requests.cpu")?, cores("resources.limits.cpu")?);
    if let Some(limit) = limit.filter(|limit| request.is_some_and(|request| request > *limit)) {
        return Err(container
            .get("resources.requests.cpu")
            .invalid(format!("at most the limit of {limit} cores")));
    }
    for (key, cores) in [("requests", request), ("limits", limit)] {
        cores.inspect(|cores| {
            set(&mut service.settings, key, Yaml::variant("cpu", Yaml::word(cores)), source)
        });
    }
    if request.or(limit).is_some() {
        // The manifest is better evidence than a guess from the traces, and the two may contradict each other.
        let is_smaller = |cores: u32| request.is_some_and(|request| request > f64::from(cores));
        if service.summary.concurrency.is_some_and(is_smaller) {
            service.settings.retain(|setting| setting.key != "cores");
        }
    }
    let work_seconds = service.summary.work_ms.unwrap_or(0.0) / 1e3;
    let busy = service.summary.rate.unwrap_or(0.0) * work_seconds / f64::from(traced);
    // Traces cannot tell CPU time from untraced I/O. The limit is a quota for each 100 ms.
    if let Some(limit) =
        limit.filter(|limit| busy > 0.7 * limit || work_seconds > 0.1 * limit && *limit < 1.0)
    {
        notes.push(format!(
            "{}: its own time does not fit its CPU limit of {limit}, so it is taken for untraced I/O and written as `Wait`",
            service.summary.name
        ));
        service.for_each_step(&mut |line| {
            if let Step::Work(time) = &line.step {
                line.step = Step::Wait(time.clone());
            }
        });
    }
    Ok(request.or(limit))
}

fn probe(node: Node<'_>) -> Result<Yaml, ImportError> {
    // A handler of HTTP or gRPC shares the workers of the requests, and a command has a process of its own.
    let check = match () {
        () if node.get("tcpSocket").exists() => "TcpSocket",
        () if node.get("exec").exists() => "OwnThread",
        () => "Worker",
    };
    let mut fields = vec![("check", Yaml::word(check))];
    let times = [
        ("initialDelaySeconds", "initial_delay"),
        ("periodSeconds", "period"),
        ("timeoutSeconds", "timeout"),
        ("terminationGracePeriodSeconds", "termination_grace_period"),
    ];
    // Kubernetes reads 0 as the default.
    fields.extend(seconds(node, &times)?.into_iter().filter(|(_, time)| *time != Yaml::word("0s")));
    for (field, name) in
        [("failureThreshold", "failure_threshold"), ("successThreshold", "success_threshold")]
    {
        fields.extend(
            node.get(field).count()?.filter(|count| *count > 0).map(|count| (name, Yaml::word(count))),
        );
    }
    Ok(Yaml::map(fields))
}

fn autoscaler(
    service: &mut Service,
    hpa: Node<'_>,
    request: Option<f64>,
    notes: &mut Vec<String>,
) -> Result<(), ImportError> {
    let (spec, source) = (hpa.get("spec"), hpa.source());
    let min = spec.get("minReplicas").count()?.unwrap_or(1).max(1);
    let max = spec.get("maxReplicas").count()?.filter(|max| *max >= min);
    let max = max.ok_or_else(|| spec.get("maxReplicas").invalid(format!("at least minReplicas ({min})")))?;
    let mut target = spec.get("targetCPUUtilizationPercentage").count()?.map(f64::from);
    for metric in spec.get("metrics").items() {
        let resource = if metric.get("resource").exists() {
            metric.get("resource")
        } else {
            metric.get("containerResource")
        };
        if resource.get("name").text() != "cpu" {
            notes.push(format!("{source}: ignored a metric other than CPU"));
            continue;
        }
        let share = resource
            .get("target.averageUtilization")
            .count()?
            .or(resource.get("targetAverageUtilization").count()?);
        let absolute = resource
            .get("target.averageValue")
            .cores()?
            .zip(request)
            .map(|(cores, request)| 100.0 * cores / request);
        target = share.map(f64::from).or(absolute);
    }
    service.summary.instances = service.summary.instances.clamp(min, max);
    let default = spec.get("metrics").items().next().is_none().then_some(80.0);
    let Some(target) = target.or(default).filter(|target| *target > 0.0 && request.is_some()) else {
        notes.push(format!("{source}: left out, because it needs a CPU target and the pods a CPU request"));
        return Ok(());
    };
    if target > 100.0 {
        notes.push(format!("{source}: its CPU target of {target}% became 100%, Squall's maximum"));
    }
    let cores = service.summary.rate.zip(service.summary.work_ms).map_or(0.0, |(rate, ms)| rate * ms / 1e3);
    let share = 100.0 * cores / f64::from(service.summary.instances) / request.unwrap_or(1.0);
    if share > 1.1 * target && service.summary.instances < max {
        notes.push(format!(
            "{source}: as CPU time, the recorded work is {share:.0}% of the request, so the model may scale up where the \
             real service did not; change `Work` that is I/O to `Wait`"
        ));
    }
    let rule =
        Yaml::variant("Target", Yaml::list([Yaml::variant("Cpu", Yaml::share(target.min(100.0) / 100.0))]));
    let mut fields = vec![("min", Yaml::word(min)), ("max", Yaml::word(max)), ("rule", rule)];
    for (path, name) in [("behavior.scaleUp", "up"), ("behavior.scaleDown", "down")] {
        let behavior = behavior(spec.get(path))?;
        fields.extend((!behavior.is_empty()).then(|| (name, Yaml::map(behavior))));
        if matches!(spec.get(path).get("selectPolicy").text(), "Min" | "Disabled") {
            notes.push(format!("{source}: ignored `selectPolicy`; the most permissive policy applies"));
        }
    }
    set(&mut service.settings, "autoscale", Yaml::map(fields), format!("{source}; missing: `start`"));
    Ok(())
}

fn behavior(node: Node<'_>) -> Result<Fields, ImportError> {
    let mut fields = seconds(node, &[("stabilizationWindowSeconds", "window")])?;
    let limit = |policy: Node<'_>| {
        let name = match policy.get("type").text() {
            "Pods" => "Instances",
            "Percent" => "Percent",
            _ => return Err(policy.get("type").invalid("Pods or Percent")),
        };
        let (value, period) =
            (policy.get("value").count()?.unwrap_or(1), policy.get("periodSeconds").count()?.unwrap_or(15));
        Ok(Yaml::variant(name, Yaml::list([Yaml::word(value), Yaml::word(format!("{period}s"))])))
    };
    let limits: Vec<Yaml> = node.get("policies").items().map(limit).collect::<Result<_, _>>()?;
    fields.extend((!limits.is_empty()).then(|| ("limits", Yaml::list(limits))));
    Ok(fields)
}
