//! What the metrics say about each service: its rate of requests, its CPU time, and the sizes of its pools.
//!
//! The names are those in the sources of Micrometer (22207bf9cc), HikariCP's `MicrometerMetricsTracker`, client_golang's
//! `dbstats_collector.go`, yabeda-puma-plugin (f9c457ad56), uwsgi_exporter (8e50e1b7a7), go-grpc-prometheus (a5446fa248),
//! cAdvisor (6a0c4f2539), kube-state-metrics (c92fe0c5ce), Istio's `istio_stats.cc`, and OpenTelemetry's conventions.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::types::number::counted;

use super::{Metrics, Series};
use crate::sidecars::is_sidecar;

/// Counters of requests, the best first. After them comes an application's own.
const REQUESTS: [&str; 9] = [
    "http_server_request_duration_seconds_count",
    "http_server_duration_milliseconds_count",
    "http_server_requests_seconds_count",
    "grpc_server_handled_total",
    "istio_requests_total",
    "traces_span_metrics_calls_total",
    "flask_http_request_total",
    "http_request_duration_seconds_count",
    "http_requests_total",
];
const CPU: [&str; 2] = ["container_cpu_usage_seconds_total", "process_cpu_seconds_total"];
const WORKERS: [&str; 5] = [
    "tomcat_threads_config_max_threads",
    "jetty_threads_config_max",
    "puma_max_threads",
    "uwsgi_workers",
    "gunicorn_workers",
];
const BUSY_WORKERS: [&str; 4] =
    ["tomcat_threads_busy_threads", "jetty_threads_busy", "puma_busy_threads", "phpfpm_active_processes"];
const CONNECTIONS: [&str; 4] = [
    "hikaricp_connections_max",
    "db_client_connection_max",
    "db_client_connections_max",
    "go_sql_max_open_connections",
];
const CORES: [&str; 2] = ["go_sched_gomaxprocs_threads", "system_cpu_count"];

/// A number, and the name of the metric that states it.
#[derive(Clone, Debug)]
pub(crate) struct Stated<T> {
    pub(crate) value: T,
    pub(crate) metric: String,
}

/// The facts of one service. Sizes are those of one instance.
#[derive(Clone, Debug, Default)]
pub(crate) struct Facts {
    /// Number of instances that report the size of their pool at the same time.
    pub(crate) instances: Option<u32>,
    /// Requests per second of all instances.
    pub(crate) rate: Option<Stated<f64>>,
    /// The pods and the period, in seconds since 1970, that `rate` covers, as far as the counter states them.
    pub(super) pods: BTreeSet<String>,
    pub(super) period: Option<(f64, f64)>,
    counts_requests: bool,
    pub(crate) cpu_seconds_per_request: Option<Stated<f64>>,
    /// Busy cores of all instances.
    pub(crate) busy_cores: Option<Stated<f64>>,
    pub(crate) workers: Option<Stated<u32>>,
    /// The most workers that were busy.
    pub(crate) busy_workers: Option<Stated<u32>>,
    pub(crate) connections: Option<Stated<u32>>,
    pub(crate) cores: Option<Stated<u32>>,
    pub(crate) cpu_limit: Option<Stated<f64>>,
}

impl Facts {
    /// Takes the manifests' `replicas` for the number of instances, if fewer were scraped.
    pub(crate) fn expect_replicas(&mut self, service: &str, replicas: u32, notes: &mut Vec<String>) {
        let Some(scraped) = self.instances.filter(|scraped| *scraped < replicas) else { return };
        notes.push(format!("{service}: the metrics cover {scraped} of {replicas} replicas, so their counters may miss requests"));
        // The CPU time of some instances says nothing about the requests of all.
        (self.instances, self.busy_cores) = (Some(replicas), None);
    }
}

/// The series of one metric and one service.
type Family<'a> = [&'a Series];

/// Returns the facts by service, and notes on the metrics that gave none.
pub(crate) fn facts(metrics: &Metrics, notes: &mut Vec<String>) -> BTreeMap<String, Facts> {
    let mut services: BTreeMap<&str, BTreeMap<&str, Vec<&Series>>> = BTreeMap::new();
    let is_namesake = |series: &&Series| {
        series.service.is_some() && series.labels.get("container") == series.service.as_ref()
    };
    let with_namesake: BTreeSet<_> =
        metrics.series.iter().filter(is_namesake).map(|series| &series.service).collect();
    let is_other = |name: &String| name.is_empty() || name == "POD" || is_sidecar(name);
    let (own, others): (Vec<&Series>, Vec<&Series>) = metrics.series.iter().partition(|series| {
        // A mesh's counters describe the service, whichever container reports them.
        is_namesake(series)
            || series.name.starts_with("istio_")
            || series
                .labels
                .get("container")
                .is_none_or(|name| !is_other(name) && !with_namesake.contains(&series.service))
    });
    let others: BTreeSet<&str> =
        others.iter().map(|series| series.label("container")).filter(|name| !name.is_empty()).collect();
    notes.extend(
        (!others.is_empty())
            .then(|| format!("ignored the metrics of the containers {}", Vec::from_iter(others).join(", "))),
    );
    for series in own {
        if let Some(service) = &series.service {
            services.entry(service).or_default().entry(&series.name).or_default().push(series);
        }
    }
    services.values_mut().flat_map(BTreeMap::values_mut).for_each(drop_totals_of_pods);
    let mut used = BTreeSet::new();
    let all: BTreeMap<String, Facts> = services
        .iter()
        .map(|(service, families)| ((*service).into(), of_service(service, families, &mut used)))
        .collect();
    let without_service = metrics.series.iter().filter(|series| series.service.is_none()).count();
    notes.extend(metrics.notes.iter().cloned());
    notes.extend((without_service > 0).then(|| {
        format!("ignored {without_service} series of metrics, because neither a label such as `job` nor the file's name names a service")
    }));
    let lacks_rate = all.iter().filter(|(_, facts)| facts.rate.is_none() && facts.counts_requests);
    let lacks_rate: Vec<&str> = lacks_rate.map(|(service, _)| service.as_str()).collect();
    notes.extend((!lacks_rate.is_empty()).then(|| {
        format!(
            "the metrics give no rate for {}, because that takes two samples with timestamps",
            lacks_rate.join(", ")
        )
    }));
    let probes =
        services.values().flatten().filter(|(name, _)| used.contains(*name)).flat_map(|(_, family)| family);
    let probes = probes.filter(|series| !series.counts_requests()).count();
    notes.extend(
        (probes > 0)
            .then(|| format!("ignored {probes} series that count health checks, scrapes or outgoing calls")),
    );
    let unused: BTreeSet<&str> =
        services.values().flat_map(BTreeMap::keys).copied().filter(|name| !used.contains(*name)).collect();
    notes.extend((!unused.is_empty()).then(|| {
        let names = Vec::from_iter(unused.iter().copied().take(20)).join(", ");
        format!(
            "ignored {}: {names}{}",
            counted(unused.len() as u64, "metric"),
            if unused.len() > 20 { ", …" } else { "" }
        )
    }));
    all
}

/// cAdvisor also reports each pod as a whole, with an empty `container`. Prometheus stores no empty label.
fn drop_totals_of_pods(family: &mut Vec<&Series>) {
    let has_container = |series: &&Series| series.labels.contains_key("container");
    if family[0].name.starts_with("container_") && family.iter().any(has_container) {
        family.retain(has_container);
    }
}

fn of_service<'a>(
    service: &str,
    families: &BTreeMap<&'a str, Vec<&'a Series>>,
    used: &mut BTreeSet<&'a str>,
) -> Facts {
    let mut find = |known: &[&str], is_similar: fn(&str, &str) -> bool| {
        let listed = known.iter().filter_map(|name| families.get_key_value(*name));
        let similar = families.iter().filter(|(name, _)| is_similar(name, service));
        // A server of gRPC often has a counter of HTTP that sees only probes.
        let (name, family) = listed
            .chain(similar)
            .find(|(_, family)| family.iter().any(|series| series.counts_requests()) || known != REQUESTS)?;
        used.insert(*name);
        Some(&family[..])
    };
    let stated = |family: &Family<'_>, value: f64| {
        (value > 0.0).then(|| Stated { value, metric: family[0].name.clone() })
    };
    let mut size = |known: &[&str], is_similar: fn(&str, &str) -> bool| {
        let family = find(known, is_similar)?;
        // Libraries write 0 or the largest integer for "unlimited".
        let Stated { value, metric } =
            stated(family, per_instance(family)).filter(|size| (1.0..1e6).contains(&size.value))?;
        Some(Stated { value: value as u32, metric })
    };
    let mut facts = Facts {
        workers: size(&WORKERS, is_size_of_workers),
        busy_workers: size(&BUSY_WORKERS, |_, _| false),
        connections: size(&CONNECTIONS, |_, _| false),
        cores: size(&CORES, |_, _| false),
        ..Facts::default()
    };
    facts.instances = facts.workers.as_ref().map(|workers| instances(&families[workers.metric.as_str()]));
    let quota = find(&["container_spec_cpu_quota"], |_, _| false)
        .zip(find(&["container_spec_cpu_period"], |_, _| false));
    let limits = find(&["kube_pod_container_resource_limits"], |_, _| false).unwrap_or_default();
    let limits: Vec<&Series> =
        limits.iter().copied().filter(|series| series.label("resource") == "cpu").collect();
    facts.cpu_limit = match quota {
        Some((quota, period)) => stated(quota, per_instance(quota) / per_instance(period).max(1.0)),
        None => limits.first().and_then(|_| stated(&limits, per_instance(&limits))),
    };
    let requests = find(&REQUESTS, is_count_of_requests);
    let requests: Vec<&Series> =
        requests.unwrap_or_default().iter().copied().filter(|series| series.counts_requests()).collect();
    let (cpu, uptime) = (
        find(&CPU, |_, _| false).unwrap_or_default(),
        find(&["process_uptime_seconds"], |_, _| false).unwrap_or_default(),
    );
    let sum = |family: &Family<'_>| family.iter().map(|series| series.increase()).sum::<f64>();
    facts.pods = requests.iter().filter_map(|series| series.labels.get("pod").cloned()).collect();
    facts.period = period(&requests);
    facts.counts_requests = sum(&requests) > 0.0;
    facts.rate = per_second(&requests, uptime).and_then(|rate| stated(&requests, rate));
    facts.busy_cores = per_second(cpu, uptime).and_then(|cores| stated(cpu, cores));
    let targets =
        |family: &Family<'_>| family.iter().map(|series| series.target).collect::<BTreeSet<usize>>();
    facts.cpu_seconds_per_request = match (&facts.rate, &facts.busy_cores) {
        (Some(rate), Some(cores)) => stated(cpu, cores.value / rate.value),
        _ if sum(&requests) > 0.0 && targets(cpu) == targets(&requests) => {
            stated(cpu, sum(cpu) / sum(&requests))
        }
        _ => None,
    };
    facts
}

/// Recognises an application's own counter, such as `shop_requests_total`, and not that of its calls or its cache.
fn is_count_of_requests(name: &str, service: &str) -> bool {
    let others =
        "promhttp cache db database redis upstream downstream outgoing outbound external failed rejected";
    let is_other = |word: &str| word.contains("client") || others.split(' ').any(|other| other == word);
    name.ends_with("requests_total") && !without_service(name, service).split('_').any(is_other)
}

fn without_service<'a>(name: &'a str, service: &str) -> &'a str {
    name.strip_prefix(&format!("{}_", service.replace('-', "_"))).unwrap_or(name)
}

/// Recognises an application's own gauge, such as `worker_pool_size` or `app_max_threads`.
fn is_size_of_workers(name: &str, service: &str) -> bool {
    let name = without_service(name, service);
    let has = |words: &[&str]| name.split('_').any(|word| words.contains(&word));
    let others = [
        "connection",
        "connections",
        "conn",
        "conns",
        "db",
        "sql",
        "jdbc",
        "redis",
        "client",
        "queue",
        "bytes",
        "memory",
        "buffer",
        "seconds",
        "jvm",
        "go",
        "dotnet",
        "executor",
        "requests",
        "idle",
        "min",
        "core",
        "cache",
        "batch",
        "stack",
        "bucket",
        "count",
        "sum",
        "total",
    ];
    // The pool of a library, as in `mongodb_driver_pool_size`, holds connections.
    let is_own_pool =
        ["pool_", "max_pool_", "app_pool_", "server_pool_"].iter().any(|start| name.starts_with(start));
    // The kernel has limits too, as in cAdvisor's `container_threads_max`.
    let is_of_kernel = ["container_", "node_", "process_"].iter().any(|start| name.starts_with(start));
    (is_own_pool || has(&["threads", "thread", "threadpool", "workers", "worker"]))
        && has(&["max", "size", "limit", "capacity"])
        && !has(&others)
        && !is_of_kernel
}

/// Returns the median over the instances of a gauge's highest value. Puma has a series for each process of an instance.
fn per_instance(family: &Family<'_>) -> f64 {
    let mut instances: BTreeMap<(usize, &str, &str), f64> = BTreeMap::new();
    for series in family {
        let value =
            instances.entry((series.target, series.label("instance"), series.label("pod"))).or_default();
        *value =
            if series.labels.contains_key("index") { *value + series.max() } else { value.max(series.max()) };
    }
    let mut values: Vec<f64> = instances.into_values().collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Returns the times of the first and the last sample.
fn period(family: &Family<'_>) -> Option<(f64, f64)> {
    let times = || family.iter().flat_map(|series| &series.samples).filter_map(|(time, _)| *time);
    times().reduce(f64::min).zip(times().reduce(f64::max))
}

/// Returns the number of instances that have a gauge in the middle of its period. A restarted pod has a new name.
fn instances(family: &Family<'_>) -> u32 {
    let middle = period(family).map(|(first, last)| first.midpoint(last));
    let is_alive = |series: &&&Series| {
        let (first, last) = (series.samples[0].0, series.samples[series.samples.len() - 1].0);
        series.samples.len() == 1 || (first <= middle && middle <= last)
    };
    let alive = family
        .iter()
        .filter(is_alive)
        .map(|series| (series.target, series.label("instance"), series.label("pod")));
    alive.collect::<BTreeSet<_>>().len().max(1) as u32
}

/// Returns the rate of a counter, if timestamps or the process's `uptime` give the length of each target's period.
fn per_second(family: &Family<'_>, uptime: &Family<'_>) -> Option<f64> {
    let targets: BTreeSet<usize> = family.iter().map(|series| series.target).collect();
    let of_target = |target: &usize| {
        let own = || family.iter().filter(|series| series.target == *target);
        let timed = own().filter(|series| series.samples.len() > 1).flat_map(|series| &series.samples);
        let times = timed.filter_map(|(time, _)| *time);
        let seconds =
            times.clone().reduce(f64::max).zip(times.reduce(f64::min)).map(|(last, first)| last - first);
        let running = || {
            uptime
                .iter()
                .find(|series| series.target == *target && !series.starts_at_zero)
                .map(|series| series.increase())
        };
        Some(
            own().map(|series| series.increase()).sum::<f64>()
                / seconds.or_else(running).filter(|seconds| *seconds > 0.0)?,
        )
    };
    targets.first().and(targets.iter().map(of_target).sum())
}
