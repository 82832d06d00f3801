//! The parts of a graph that can fail, and the times in which the graph reacts.

use sim_core::policy::Layer;
use sim_core::{SimDuration, Terminology};

use crate::interface::planning::{Autoscaler, Component, Replacement};
use crate::services::settings::platform::rollout::Strategy;
use crate::services::settings::{Edge, Service, ServiceSpec, Step, path_of};

const HEALTH_CHECKS: &str = "(interval: 1s, timeout: 1s, unhealthy_threshold: 3, healthy_threshold: 1)";
/// A rolling update replaces a quarter of the pods at a time, unless it says otherwise.
const WAVES: u32 = 4;

pub(super) fn of(settings: &Service) -> Vec<Component> {
    let graph = &*settings.with_proxies_as_services();
    let services = settings.services.iter().map(|(name, spec)| service(graph, name, spec));
    let proxies = settings.proxies.keys().map(|name| Component {
        instances_path: Some(path_of("proxies", name, "instances")),
        is_dependency: false,
        ..plain(graph, name, graph.services[name].instances)
    });
    let stores = settings.stores.iter().map(|(name, store)| Component {
        leader: leader(&store.model.terminology(), store.model.role_words()),
        is_dependency: true,
        is_replicated: true,
        ..plain(graph, name, store.nodes)
    });
    let topics = settings.topics.iter().map(|(name, topic)| Component {
        is_dependency: false,
        is_replicated: true,
        is_hosted: topic.broker.is_none(),
        ..plain(graph, name, topic.node_count())
    });
    services.chain(proxies).chain(stores).chain(topics).collect()
}

/// Returns a component with the facts that follow from its steps and its callers.
fn plain(graph: &Service, name: &str, running: u32) -> Component {
    let mut calls: Vec<Edge> = graph.topics.values().flat_map(|topic| topic.edges()).cloned().collect();
    let mut has_cache = false;
    let mut fixed_wait = SimDuration::ZERO;
    graph.for_each_step(&mut |owner, step| {
        calls.extend(step.edges().iter().filter(|edge| edge.to == name).cloned());
        match step {
            Step::Cached { .. } if owner == name => has_cache = true,
            Step::Wait(time) if owner == name => fixed_wait = fixed_wait.max(time.mean().unwrap_or_default()),
            _ => {}
        }
    });
    let incoming = calls.iter().chain(&graph.users.calls).filter(|edge| edge.to == name);
    Component {
        group: name.into(),
        running,
        leader: None,
        instances_path: None,
        health_checks: format!("*->{name}.balancer.health={HEALTH_CHECKS}"),
        autoscaler: None,
        is_dependency: calls.iter().any(|edge| edge.to == name),
        is_replicated: false,
        is_hosted: false,
        has_cache,
        detection: incoming.map(detection_by_caller).max().unwrap_or_default(),
        warm_up: SimDuration::ZERO,
        fixed_wait,
        replacement: None,
    }
}

fn service(graph: &Service, name: &str, spec: &ServiceSpec) -> Component {
    let plain = plain(graph, name, spec.initial_instances());
    let probes = [&spec.liveness, &spec.readiness].into_iter().flatten();
    let probes = probes.map(|probe| probe.period.times(f64::from(probe.failure_threshold) + 1.0));
    let is_pod = spec.has_kubelet() || spec.has_scaler();
    let machine = is_pod.then(|| spec.machines.unwrap_or_default().grace_period);
    Component {
        instances_path: spec.autoscale.is_none().then(|| path_of("services", name, "instances")),
        autoscaler: autoscaler(name, spec),
        detection: probes.chain(machine).fold(plain.detection, SimDuration::max),
        warm_up: spec.warm_up.as_ref().map_or(SimDuration::ZERO, |warm_up| warm_up.duration),
        replacement: spec.deploy.is_none().then(|| replacement(name, spec)),
        ..plain
    }
}

fn detection_by_caller(edge: &Edge) -> SimDuration {
    let timeouts = edge.policies.iter().filter_map(|layer| match layer {
        Layer::Timeout(timeout) => Some(*timeout),
        _ => None,
    });
    let health = edge
        .balancer
        .health
        .iter()
        .map(|check| check.interval.times(f64::from(check.unhealthy_threshold) + 1.0));
    timeouts.chain(health).max().unwrap_or_default()
}

fn autoscaler(name: &str, spec: &ServiceSpec) -> Option<Autoscaler> {
    let range = spec.autoscale.as_ref()?;
    let at_maximum = |field| format!("{}={}", path_of("services", name, field), range.max);
    let decision = [
        range.report_interval,
        range.delay,
        range.interval,
        range.up.window.unwrap_or_default(),
        range.up.cooldown,
    ];
    let start = [range.start.mean().unwrap_or_default(), time_until_ready(spec)];
    Some(Autoscaler {
        at_maximum: ["instances", "autoscale.min"].map(at_maximum).into(),
        growth: f64::from(range.max) / f64::from(range.min.max(1)),
        reaction: sum(decision.into_iter().chain(start)),
    })
}

fn replacement(name: &str, spec: &ServiceSpec) -> Replacement {
    let min_ready = spec.rollout.as_ref().map(|rollout| rollout.min_ready);
    let wave = sum(min_ready.into_iter().chain([time_until_ready(spec)]));
    let pauses = match spec.rollout.as_ref().map(|rollout| &rollout.strategy) {
        Some(Strategy::Canary { steps, .. }) => sum(steps.iter().map(|(_, pause)| *pause)),
        _ => SimDuration::ZERO,
    };
    let stop = spec.lifecycle.as_ref().map_or(SimDuration::ZERO, |lifecycle| lifecycle.pre_stop);
    Replacement {
        start_path: path_of("services", name, "rollout.from"),
        duration: sum([wave.times(spec.initial_instances().min(WAVES).into()), pauses, stop]),
        is_described: spec.has_kubelet() || spec.rollout.is_some() || spec.warm_up.is_some(),
    }
}

fn time_until_ready(spec: &ServiceSpec) -> SimDuration {
    let process = spec.lifecycle.as_ref().and_then(|lifecycle| lifecycle.start.mean());
    let probes = [&spec.startup, &spec.readiness].into_iter().flatten();
    sum(probes.flat_map(|probe| [probe.initial_delay, probe.period]).chain(process))
}

fn sum(times: impl IntoIterator<Item = SimDuration>) -> SimDuration {
    times.into_iter().fold(SimDuration::ZERO, SimDuration::saturating_add)
}

fn leader(terminology: &Terminology, words: Vec<(&'static str, &'static str)>) -> Option<&'static str> {
    words
        .into_iter()
        .map(|(_, role)| role)
        .find(|role| terminology.class_of(role) == sim_core::RoleClass::Leader)
}
