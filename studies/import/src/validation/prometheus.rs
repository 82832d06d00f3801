//! Finds a histogram of durations among Prometheus metrics, and the service and route of each of its series.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::types::number::counted;

use super::figures::{Estimate, Observed};
use super::samples::Key;
use crate::error::{ImportError, nearest};
use crate::grpc::Code;
use crate::metrics::{self, LOWER_BOUND, Labels, Metrics, Scrape};

/// The label `response_code` of a gRPC call is 200 whatever its outcome ("Istio Standard Metrics").
const GRPC_LABELS: [&str; 4] =
    ["grpc_response_status", "grpc_code", "rpc_grpc_status_code", "rpc_response_status_code"];
const STATUS_LABELS: [&str; 6] =
    ["http_response_status_code", "http_status_code", "response_code", "status_code", "status", "code"];

/// The user's choices, and the services that series may belong to.
pub struct HistogramChoice<'a> {
    pub metric: Option<&'a str>,
    /// The service of series without a label that names one.
    pub service: Option<&'a str>,
    pub services: &'a [String],
}

/// Upper bounds with their cumulative counts.
type Buckets = Vec<(f64, f64)>;

/// The series of a histogram by their process and their labels without `le`, each with one of its buckets' series.
type Family<'a> = BTreeMap<(usize, Labels), (&'a metrics::Series, Buckets)>;

pub(super) struct Series {
    pub(super) key: Key,
    /// Bounds in milliseconds.
    buckets: Buckets,
    /// `None` without a status label.
    failed: Option<bool>,
}

/// Returns the series of the chosen histogram, and notes on the choice.
pub(super) fn read(
    scrapes: &[Scrape],
    choice: &HistogramChoice<'_>,
) -> Result<(Vec<Series>, Vec<String>), ImportError> {
    let metrics = Metrics::of(scrapes, choice.services, &BTreeSet::new());
    let (families, file) = (families(&metrics), &scrapes[0].file);
    let (name, whole) = choose(&families, choice).map_err(|reason| ImportError::in_file(file, reason))?;
    let mut family = whole.clone();
    family.retain(|_, (series, _)| series.counts_requests());
    let mut notes = vec![format!(
        "read {name}, of {}; --metric selects another",
        counted(families.len() as u64, "histogram")
    )];
    notes.extend(metrics.notes.iter().cloned());
    notes.extend((family.len() < whole.len()).then(|| {
        format!(
            "ignored {} series that count health checks, scrapes or outgoing calls",
            whole.len() - family.len()
        )
    }));
    notes.extend(has_changed_resolution(&metrics, name).then(|| {
        "its buckets differ between the files, so some count from the start of their process; use one reply of `query_range`".into()
    }));
    let unit = unit_ms(name).unwrap_or_else(|| {
        notes.push("its name has no unit, so its bounds count as seconds".into());
        1e3
    });
    if family.values().flat_map(|(_, buckets)| buckets).all(|(_, count)| *count == 0.0) {
        return Err(ImportError::in_file(file, format!("{name} has counted no request")));
    }
    let has_services = family.values().any(|(series, _)| series.service.is_some());
    let mut all = Vec::new();
    for (series, buckets) in
        family.values().filter(|(_, buckets)| buckets.iter().any(|(_, count)| *count > 0.0))
    {
        let default = choice.service.filter(|_| !has_services).map(String::from);
        let Some(service) = series.service.clone().or(default) else { continue };
        let (operation, failed) = (String::from(series.route()), has_failed(&series.labels));
        let key = Key { service, is_loose: operation.is_empty(), operation, from_users: false };
        all.push(Series {
            key,
            buckets: buckets.iter().map(|(bound, count)| (bound * unit, *count)).collect(),
            failed,
        });
    }
    if all.is_empty() {
        let reason =
            format!("no series of {name} has a label that names a service of the scenario; use --service");
        return Err(ImportError::in_file(file, reason));
    }
    let others = family.values().filter(|(series, _)| series.service.is_none()).count();
    match choice.service.filter(|_| !has_services) {
        Some(service) => notes.push(format!("no label names a service of the scenario, so all series count as {service:?}; --service changes that")),
        None => notes.extend((others > 0).then(|| format!("ignored {others} series whose labels name no service of the scenario"))),
    }
    notes.push("histograms state no load, so the scenario's own load ran; --set changes it".into());
    Ok((all, notes))
}

/// Returns the histogram that the user names, or else the one that looks most like the duration of requests.
fn choose<'a>(
    families: &'a BTreeMap<String, Family<'a>>,
    choice: &HistogramChoice<'a>,
) -> Result<(&'a str, &'a Family<'a>), String> {
    let fitness = |name: &&String| {
        let words = ["request", "server", "operation", "duration", "latency"]
            .iter()
            .filter(|word| name.contains(**word))
            .count();
        (
            unit_ms(name).is_some(),
            families[*name].values().any(|(series, _)| series.service.is_some()),
            !name.contains("client"),
            words,
        )
    };
    let wanted = choice.metric.map(|metric| metric.trim_end_matches("_bucket"));
    let name = wanted.or(families.keys().rev().max_by_key(fitness).map(String::as_str));
    let name = name.ok_or_else(|| String::from("there is no histogram here: no series ends in _bucket"))?;
    let family = families.get(name).ok_or_else(|| {
        let near =
            nearest(name, families.keys().map(String::as_str)).map(|near| format!("; nearest: {near}"));
        format!("there is no histogram {name}{}", near.unwrap_or_default())
    })?;

    Ok((name, family))
}

fn families(metrics: &Metrics) -> BTreeMap<String, Family<'_>> {
    let mut families: BTreeMap<String, Family<'_>> = BTreeMap::new();
    for series in metrics.series.iter().filter(|series| !series.labels.contains_key(LOWER_BOUND)) {
        let mut labels = series.labels.clone();
        let bound = labels.remove("le").and_then(|bound| bound.parse::<f64>().ok());
        if let Some((name, bound)) = series.name.strip_suffix("_bucket").zip(bound) {
            let family = families.entry(name.into()).or_default();
            family
                .entry((series.target, labels))
                .or_insert((series, Vec::new()))
                .1
                .push((bound, series.increase()));
        }
    }
    // A server can store a histogram in both forms. The native one is finer.
    families.extend(native_families(metrics));
    families
}

/// Returns whether a series of a native histogram has two buckets with a bound in common, of which one holds the other.
fn has_changed_resolution(metrics: &Metrics, name: &str) -> bool {
    let mut seen = BTreeSet::new();
    let is_own = |series: &&metrics::Series| {
        series.name.strip_suffix("_bucket") == Some(name) && series.labels.contains_key(LOWER_BOUND)
    };
    !metrics.series.iter().filter(is_own).all(|series| {
        [LOWER_BOUND, "le"].into_iter().all(|bound| {
            let mut labels = series.labels.clone();
            labels.remove(bound);
            seen.insert((series.target, labels))
        })
    })
}

/// Returns the native histograms, with cumulative counts at each bound that divides no bucket.
fn native_families(metrics: &Metrics) -> BTreeMap<String, Family<'_>> {
    let mut families: BTreeMap<String, (Family<'_>, Vec<(f64, f64)>)> = BTreeMap::new();
    for series in &metrics.series {
        let mut labels = series.labels.clone();
        let [lower, upper] = [LOWER_BOUND, "le"].map(|label| labels.remove(label)?.parse::<f64>().ok());
        let (Some(name), Some(lower), Some(upper)) = (series.name.strip_suffix("_bucket"), lower, upper)
        else {
            continue;
        };
        let (family, ranges) = families.entry(name.into()).or_default();
        family
            .entry((series.target, labels))
            .or_insert((series, Vec::new()))
            .1
            .push((upper, series.increase()));
        ranges.push((lower, upper));
    }
    for (family, ranges) in families.values_mut() {
        ranges.sort_by(|a, b| a.0.total_cmp(&b.0).then(a.1.total_cmp(&b.1)));
        ranges.dedup();
        let mut bounds: Vec<f64> = ranges.iter().flat_map(|(lower, upper)| [*lower, *upper]).collect();
        bounds.retain(|bound| !ranges.iter().any(|(lower, upper)| lower < bound && bound < upper));
        bounds.push(f64::INFINITY);
        bounds.sort_by(f64::total_cmp);
        bounds.dedup();
        for (_, buckets) in family.values_mut() {
            let up_to = |bound: f64| {
                buckets.iter().filter(|(upper, _)| *upper <= bound).map(|(_, count)| count).sum()
            };
            *buckets = bounds.iter().map(|bound| (*bound, up_to(*bound))).collect();
        }
    }
    families.into_iter().map(|(name, (family, _))| (name, family)).collect()
}

/// Returns whether the requests of a series failed, or `None` if no label says.
fn has_failed(labels: &Labels) -> Option<bool> {
    let first = |names: &[&str]| names.iter().find_map(|name| labels.get(*name));
    let by_grpc = first(&GRPC_LABELS)
        .and_then(|code| Code::of(code))
        .map(|code| matches!(code, Code::ServerError | Code::Unavailable));
    let is_error = |code: &String| code.len() == 3 && code.starts_with('5') || code.contains("ERROR");
    by_grpc.max(first(&STATUS_LABELS).map(is_error))
}

fn unit_ms(name: &str) -> Option<f64> {
    let units = [("_seconds", 1e3), ("_milliseconds", 1.0), ("_ms", 1.0), ("_microseconds", 1e-3)];
    units.iter().find(|(unit, _)| name.ends_with(unit)).map(|(_, factor)| *factor)
}

/// Adds series up. Quantiles are interpolated as by `histogram_quantile`, and their interval is their bucket.
pub(super) fn observed(series: &[&Series]) -> Observed {
    let up_to = |one: &Series, bound: f64| {
        one.buckets.iter().filter(|(other, _)| *other <= bound).fold(0.0, |most, (_, count)| count.max(most))
    };
    // Only a bound that all series have is exact for their sum.
    let is_shared =
        |bound: &f64| series.iter().all(|one| one.buckets.iter().any(|(other, _)| other == bound));
    let mut bounds: Vec<f64> = series[0]
        .buckets
        .iter()
        .map(|(bound, _)| *bound)
        .filter(|bound| bound.is_finite() && *bound > 0.0)
        .filter(is_shared)
        .collect();
    bounds.sort_by(f64::total_cmp);
    let count = |bound: f64| series.iter().map(|one| up_to(one, bound)).sum::<f64>();
    let total = count(f64::INFINITY);
    let time = |share: f64| {
        let index = bounds.partition_point(|bound| count(*bound) < share * total);
        let (low, below) =
            index.checked_sub(1).map_or((0.0, 0.0), |before| (bounds[before], count(bounds[before])));
        let high = bounds.get(index).copied().unwrap_or(f64::INFINITY);
        let within = if high.is_finite() {
            (high - low) * (share * total - below) / (count(high) - below)
        } else {
            0.0
        };
        Estimate { value: low + within, low, high, is_bucket: true }
    };
    let failures = series
        .iter()
        .map(|one| Some(if one.failed? { up_to(one, f64::INFINITY) } else { 0.0 }))
        .sum::<Option<f64>>();
    Observed {
        requests: total as u64,
        by_caller: false,
        rate: None,
        longest: None,
        errors: failures.map(|failures| Estimate::share(failures / total, total)),
        p50: time(0.5),
        p99: time(0.99),
        curve: bounds
            .iter()
            .map(|bound| (bound * 1e6, count(*bound) / total))
            .filter(|(_, share)| *share > 0.0)
            .collect(),
    }
}
