//! Prometheus metrics as series over all files. Several scrapes of one process are one series, and a counter counts
//! between the first and the last (`docs/concepts/metric_types.md` in <https://github.com/prometheus/docs/tree/c105550aad>).

mod facts;
mod rates;
mod reply;
mod scrape;

use std::collections::{BTreeMap, BTreeSet};

use sim_core::types::number::counted;

use crate::environments::{is_production, stages};
use crate::error::ImportError;
use crate::recording::Recording;
use crate::spans::Spans;
pub(crate) use facts::{Facts, Stated};
pub(crate) use reply::LOWER_BOUND;
use scrape::Sample;
pub(crate) use scrape::{Labels, Scrape};

/// Labels in which Istio names the callee. The other labels of such a series may describe the caller.
const CALLEE_LABELS: [&str; 4] =
    ["destination_service_name", "destination_canonical_service", "destination_app", "destination_workload"];
/// Labels that name a service, the most specific first.
const SERVICE_LABELS: [&str; 8] =
    ["service_name", "exported_job", "service", "app", "application", "deployment", "job", "container"];
const ENVIRONMENT_LABELS: [&str; 6] = [
    "deployment_environment_name",
    "deployment_environment",
    "environment",
    "env",
    "destination_service_namespace",
    "namespace",
];
const ROUTE_LABELS: [&str; 8] =
    ["span_name", "http_route", "route", "handler", "uri", "path", "operation", "exported_endpoint"];

/// Words of the routes that monitors call, and that are seldom traced.
const PROBES: [&str; 7] = ["metrics", "prometheus", "health", "healthz", "readyz", "livez", "ready"];

pub(crate) struct Metrics {
    pub(crate) series: Vec<Series>,
    pub(crate) notes: Vec<String>,
}

pub(crate) struct Series {
    pub(crate) name: String,
    pub(crate) labels: Labels,
    /// The service that a label or the file's name names.
    pub(crate) service: Option<String>,
    /// Index of the group of files that are scrapes of the same processes.
    pub(crate) target: usize,
    /// In the order of time.
    samples: Vec<Sample>,
    /// Whether the counter was zero before its first sample, as far as the files' period goes.
    starts_at_zero: bool,
}

impl Series {
    /// Returns what a counter has counted. As in Prometheus' `increase`, a smaller value means a restart.
    pub(crate) fn increase(&self) -> f64 {
        let steps = self
            .samples
            .windows(2)
            .map(|pair| if pair[1].1 < pair[0].1 { pair[1].1 } else { pair[1].1 - pair[0].1 });
        steps.sum::<f64>() + if self.starts_at_zero { self.samples[0].1 } else { 0.0 }
    }

    fn max(&self) -> f64 {
        self.samples.iter().map(|(_, value)| *value).fold(0.0, f64::max)
    }

    fn label(&self, name: &str) -> &str {
        self.labels.get(name).map_or("", String::as_str)
    }

    fn environment(&self) -> Option<&String> {
        ENVIRONMENT_LABELS.iter().find_map(|label| self.labels.get(*label))
    }

    /// Returns false for a series that counts health checks, scrapes, or the service's own calls.
    pub(crate) fn counts_requests(&self) -> bool {
        let is_probe = self.route().rsplit('/').take(2).any(|word| PROBES.contains(&word))
            || self.label("grpc_service").starts_with("grpc.health");
        let kind = self.label("span_kind").trim_start_matches("SPAN_KIND_").to_ascii_lowercase();
        !is_probe && matches!(kind.as_str(), "" | "server" | "consumer")
    }

    pub(crate) fn route(&self) -> &str {
        // The Prometheus Operator adds `namespace`, and the name of the scraped port as `endpoint`.
        let endpoint = self
            .labels
            .get("endpoint")
            .filter(|name| name.contains('/') || !self.labels.contains_key("namespace"));
        ROUTE_LABELS.iter().find_map(|label| self.labels.get(*label)).or(endpoint).map_or("", String::as_str)
    }
}

impl Metrics {
    /// Joins the files' series. `services` has the names that labels and file names may have, and `pods` those in the
    /// traces.
    pub(crate) fn of(scrapes: &[Scrape], services: &[String], pods: &BTreeSet<&str>) -> Metrics {
        let mut targets: Vec<Vec<&Scrape>> = Vec::new();
        for scrape in scrapes {
            match targets.iter_mut().find(|known| is_same_target(known[0], scrape, services)) {
                Some(known) => known.push(scrape),
                None => targets.push(vec![scrape]),
            }
        }
        let mut metrics = Metrics { series: Vec::new(), notes: Vec::new() };
        for (index, mut target) in targets.into_iter().enumerate() {
            target.sort_by(|a, b| age(a).partial_cmp(&age(b)).unwrap_or(std::cmp::Ordering::Equal));
            metrics.add_target(index, &target, services);
        }
        metrics.notes.extend(scrapes.iter().flat_map(|scrape| scrape.notes.iter().cloned()));
        let torn = scrapes.iter().filter_map(|scrape| Some((scrape, scrape.torn.first()?)));
        metrics.notes.extend(torn.map(|(scrape, line)| {
            format!(
                "dropped {} that cannot be read; the first is at {}:{line}",
                counted(scrape.torn.len() as u64, "line"),
                scrape.file
            )
        }));
        let cut = scrapes.iter().filter(|scrape| scrape.lacks_end && scrape.torn.is_empty());
        metrics.notes.extend(
            cut.map(|scrape| format!("{} ends within a line, so its last number may be cut", scrape.file)),
        );
        // Istio reports a request at both of its ends.
        let is_reported = |series: &Series, reporter: &str| series.label("reporter") == reporter;
        let key = |series: &Series| (series.name.clone(), series.service.clone());
        let at_callee: BTreeSet<_> =
            metrics.series.iter().filter(|series| is_reported(series, "destination")).map(key).collect();
        metrics.series.retain(|series| !is_reported(series, "source") || !at_callee.contains(&key(series)));
        metrics.drop_second_copies();
        metrics.drop_other_environments(pods);
        metrics
    }

    /// Keeps one copy of a metric that several servers or jobs have scraped from one process.
    fn drop_second_copies(&mut self) {
        let (mut first, before) = (BTreeMap::new(), self.series.len());
        self.series.retain(|series| {
            let own = |label: &str| series.label(label).to_owned();
            let process = ["instance", "namespace", "pod", "container"].map(own);
            if series.service.is_none() || series.label("instance").is_empty() {
                return true;
            }
            let scraper = ["prometheus_replica", "job", "metrics_path"].map(own);
            let key = (series.name.clone(), series.service.clone(), process);
            *first.entry(key).or_insert_with(|| scraper.clone()) == scraper
        });
        let copies = before - self.series.len();
        self.notes.extend((copies > 0).then(|| {
            format!("ignored {copies} series that a second job or server has scraped from the same process")
        }));
    }

    /// Keeps the likeliest environments of each service that has one metric in several: those with a pod of the
    /// traces, or else production.
    fn drop_other_environments(&mut self, pods: &BTreeSet<&str>) {
        let (mut found, mut traced) = (BTreeMap::<_, BTreeSet<String>>::new(), BTreeSet::new());
        for series in &self.series {
            if let Some((service, environment)) = series.service.clone().zip(series.environment()) {
                found.entry((service, series.name.clone())).or_default().insert(environment.clone());
                traced.extend(pods.contains(series.label("pod")).then(|| environment.clone()));
            }
        }
        let mut mixed: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for ((service, _), all) in found.into_iter().filter(|(_, all)| all.len() > 1) {
            mixed.entry(service).or_default().extend(all);
        }
        let rank = |name: &String| (traced.contains(name), is_production(name), stages(name).count() == 0);
        for (service, all) in mixed {
            let best = all.iter().map(rank).max();
            let (kept, others): (Vec<String>, Vec<String>) =
                all.into_iter().partition(|name| Some(rank(name)) == best);
            self.series.retain(|series| {
                series.service.as_ref() != Some(&service)
                    || series.environment().is_none_or(|own| !others.contains(own))
            });
            let [own, others] = [&kept, &others].map(|names| names.join(" and "));
            self.notes.extend(
                (!others.is_empty()).then(|| {
                    format!("{service}: ignored its metrics from {others}, and kept those from {own}")
                }),
            );
            self.notes.extend((kept.len() > 1).then(|| {
                format!("{service}: its metrics come from {own}, and are added up; export only one")
            }));
        }
    }

    fn add_target(&mut self, target: usize, scrapes: &[&Scrape], services: &[String]) {
        let mut all: BTreeMap<&(String, Labels), Vec<Sample>> = BTreeMap::new();
        for (key, samples) in scrapes.iter().flat_map(|scrape| &scrape.series) {
            all.entry(key).or_default().extend(samples);
        }
        let is_single = all.values().all(|samples| samples.len() == 1);
        let files = scrapes.iter().map(|scrape| scrape.file.as_str()).collect::<Vec<_>>();
        match files[..] {
            [_] if !scrapes[0].series.keys().any(|(name, _)| is_counter(name)) => {}
            [file] if is_single => self.notes.push(format!(
                "{file} is one scrape, which counts from the start of its process; add a scrape from before the period"
            )),
            [_] => {}
            _ => self.notes.push(format!("{} are scrapes of the same processes, so their difference counts", files.join(" and "))),
        }
        let late =
            all.keys().filter(|key| is_counter(&key.0) && !scrapes[0].series.contains_key(key)).count();
        self.notes.extend((late > 0).then(|| {
            format!("{} lacks {late} series of later scrapes, which therefore count from zero", files[0])
        }));
        // A file's name can only stand for one workload.
        let is_mixed =
            |label: &&str| all.keys().filter_map(|key| key.1.get(*label)).collect::<BTreeSet<_>>().len() > 1;
        let of_file = named_in(files[0], services).filter(|_| !["job", "pod"].iter().any(is_mixed));
        for (key, mut samples) in all {
            if samples.iter().all(|(time, _)| time.is_some()) {
                samples.sort_by(|a, b| a.0.unwrap_or(0.0).total_cmp(&b.0.unwrap_or(0.0)));
            }
            let (name, labels) = key.clone();
            let service = service_of(&labels, services, of_file).cloned();
            let starts_at_zero = is_single || !scrapes[0].series.contains_key(key);
            self.series.push(Series { name, labels, service, target, samples, starts_at_zero });
        }
    }
}

type FactsByService = BTreeMap<String, Facts>;

/// Assembles the spans at the rates that the metrics count. Returns them with the metrics' facts by service, and notes.
pub(crate) fn record(
    spans: Spans,
    scrapes: &[Scrape],
    sampling: Option<f64>,
) -> Result<(Recording, FactsByService, Vec<String>), ImportError> {
    let (mut recording, mut notes) = (Recording::of(spans, sampling)?, Vec::new());
    let services: BTreeSet<String> =
        recording.routes.iter().map(|route| recording.text(route.service).into()).collect();
    let pods = recording.spans.processes.iter().filter(|process| process.pod != 0);
    let pods = pods.map(|process| recording.text(process.pod)).collect();
    let mut facts = facts::facts(&Metrics::of(scrapes, &Vec::from_iter(services), &pods), &mut notes);
    rates::compare_coverage(&recording, &mut facts, &mut notes);
    rates::apply_rates(&mut recording, &facts, &mut notes);
    let notes = [recording.notes(), notes].concat();
    Ok((recording, facts, notes))
}

fn is_counter(name: &str) -> bool {
    ["_total", "_count", "_bucket"].iter().any(|ending| name.ends_with(ending))
        && !name.ends_with("cpu_count")
}

fn service_of<'a>(
    labels: &Labels,
    services: &'a [String],
    of_file: Option<&'a String>,
) -> Option<&'a String> {
    let exact = |name: &str| services.iter().find(|service| *service == name);
    // OpenTelemetry's `job` is `NAMESPACE/NAME`.
    let named = |label: &&str| {
        let name = labels.get(*label)?;
        exact(name).or_else(|| exact(name.split_once('/')?.1))
    };
    // A pod's name is that of its workload and a suffix.
    let of_pod = || {
        let pod = labels.get("pod")?;
        // A word before the hash or the ordinal belongs to another workload's name, as in `shop-db-0`.
        let is_word = |(part, _): (&str, &str)| {
            part.chars().all(char::is_alphabetic)
                && (part.len() < 6 || part.contains(['a', 'e', 'i', 'o', 'u']))
        };
        let is_prefix = |service: &&String| {
            let suffix = pod.strip_prefix(service.as_str()).and_then(|rest| rest.strip_prefix('-'));
            suffix.is_some_and(|suffix| !suffix.split_once('-').is_some_and(is_word))
        };
        services.iter().filter(is_prefix).max_by_key(|service| service.len())
    };
    let callee = CALLEE_LABELS.iter().find_map(named);
    if labels.get("reporter").is_some_and(|reporter| reporter == "source") {
        return callee;
    }
    callee.or_else(|| SERVICE_LABELS.iter().find_map(named)).or_else(of_pod).or(of_file)
}

/// Returns the service whose name is a word of a file's name, as in `stock-before.prom`, or the name of its folder.
fn named_in<'a>(file: &str, services: &'a [String]) -> Option<&'a String> {
    let is_in = |part: &str, service: &str| {
        let is_border = |letter: Option<char>| letter.is_none_or(|letter| !letter.is_alphabetic());
        let is_word = |(at, _): (usize, &str)| {
            is_border(part[..at].chars().next_back()) && is_border(part[at + service.len()..].chars().next())
        };
        part.match_indices(service).any(is_word)
    };
    let mut parts = file.rsplit(['/', '\\']);
    let (name, folder) = (parts.next()?, parts.next());
    let in_name = services.iter().filter(|service| is_in(name, service)).max_by_key(|service| service.len());
    in_name.or_else(|| services.iter().find(|service| Some(service.as_str()) == folder))
}

/// Returns the start of the only process that a file describes.
fn start_of(scrape: &Scrape) -> Option<f64> {
    let mut starts = scrape.series.iter().filter(|((name, _), _)| name == "process_start_time_seconds");
    starts.next().filter(|_| starts.next().is_none()).map(|(_, samples)| samples[0].1)
}

/// Returns a key that sorts the scrapes of one process by time.
fn age(scrape: &Scrape) -> (Option<f64>, Option<f64>, f64) {
    let counters = scrape.series.iter().filter(|((name, _), _)| is_counter(name));
    (
        scrape.series.values().find_map(|samples| samples[0].0),
        start_of(scrape),
        counters.map(|(_, samples)| samples[0].1).sum(),
    )
}

/// Returns whether two files are scrapes of the same processes. Their labels or start times can tell. Otherwise they are
/// if no counter is smaller in the later one.
fn is_same_target(a: &Scrape, b: &Scrape, services: &[String]) -> bool {
    let counters = a.series.iter().filter(|((name, _), _)| is_counter(name));
    let shared: Vec<(f64, f64)> =
        counters.filter_map(|(key, own)| Some((own[0].1, b.series.get(key)?[0].1))).collect();
    let names_process = |labels: &Labels| labels.contains_key("instance") || labels.contains_key("pod");
    match (start_of(a), start_of(b)) {
        _ if a.series.keys().any(|key| names_process(&key.1) && b.series.contains_key(key)) => true,
        _ if shared.is_empty() => false,
        _ if named_in(&a.file, services) != named_in(&b.file, services) => false,
        (Some(a), Some(b)) => a == b,
        _ => shared.iter().all(|(a, b)| a <= b) || shared.iter().all(|(a, b)| a >= b),
    }
}
