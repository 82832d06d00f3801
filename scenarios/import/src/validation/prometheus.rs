//! Reads histograms of durations from Prometheus' text format, and finds the service and route of each series.
//!
//! Format: <https://prometheus.io/docs/instrumenting/exposition_formats/>.

use std::collections::BTreeMap;

use sim_core::__private::counted;

use super::figures::{Estimate, Observed};
use super::samples::Key;
use crate::error::{ImportError, nearest};

/// Labels that name a service, the most specific first.
const SERVICE_LABELS: [&str; 7] = [
    "destination_service_name",
    "destination_canonical_service",
    "service_name",
    "service",
    "app",
    "deployment",
    "job",
];
const ROUTE_LABELS: [&str; 8] =
    ["span_name", "http_route", "route", "handler", "uri", "path", "operation", "endpoint"];
const STATUS_LABELS: [&str; 6] =
    ["http_response_status_code", "http_status_code", "response_code", "status_code", "status", "code"];

/// The user's choices, and the services that series may belong to.
pub struct HistogramChoice<'a> {
    pub metric: Option<&'a str>,
    /// The service of series without a label that names one.
    pub service: Option<&'a str>,
    pub services: &'a [String],
}

impl HistogramChoice<'_> {
    fn service_in(&self, labels: &Labels) -> Option<String> {
        SERVICE_LABELS
            .iter()
            .filter_map(|label| labels.get(*label))
            .find(|name| self.services.contains(name))
            .cloned()
    }
}

type Labels = BTreeMap<String, String>;

/// Upper bounds with their cumulative counts.
type Buckets = Vec<(f64, f64)>;

/// The series of a histogram, by the index of their file and their labels.
type Family = BTreeMap<(usize, Labels), Buckets>;

pub(super) struct Series {
    pub(super) key: Key,
    /// Bounds in milliseconds.
    buckets: Buckets,
    /// `None` without a status label.
    failed: Option<bool>,
}

/// Returns the series of the chosen histogram, and notes on the choice.
pub(super) fn read(
    files: &[(String, String)],
    choice: &HistogramChoice<'_>,
) -> Result<(Vec<Series>, Vec<String>), ImportError> {
    let (families, file) = (parse(files)?, &files[0].0);
    let (name, family) = choose(&families, choice).map_err(|reason| ImportError::in_file(file, reason))?;
    let service = |labels: &Labels| choice.service_in(labels);
    let mut notes = vec![format!(
        "read {name}, of {}; --metric selects another",
        counted(families.len() as u64, "histogram")
    )];
    let unit = unit_ms(name).unwrap_or_else(|| {
        notes.push("its name has no unit, so its bounds count as seconds".into());
        1e3
    });
    if family.values().flatten().all(|(_, count)| *count == 0.0) {
        return Err(ImportError::in_file(file, format!("{name} has counted no request")));
    }
    let has_services = family.keys().any(|(_, labels)| service(labels).is_some());
    let mut all = Vec::new();
    for ((_, labels), buckets) in
        family.iter().filter(|(_, buckets)| buckets.iter().any(|(_, count)| *count > 0.0))
    {
        let default = choice.service.filter(|_| !has_services).map(String::from);
        let Some(service) = service(labels).or(default) else { continue };
        let first = |names: &[&str]| names.iter().find_map(|name| labels.get(*name));
        let operation = first(&ROUTE_LABELS).cloned().unwrap_or_default();
        let failed = first(&STATUS_LABELS)
            .map(|code| code.len() == 3 && code.starts_with('5') || code.contains("ERROR"));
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
    let others = family.keys().filter(|(_, labels)| service(labels).is_none()).count();
    match choice.service.filter(|_| !has_services) {
        Some(service) => notes.push(format!("no label names a service of the scenario, so all series count as {service:?}; --service changes that")),
        None => notes.extend((others > 0).then(|| format!("ignored {others} series whose labels name no service of the scenario"))),
    }
    notes.push("histograms state no load, so the scenario's own load ran; --set changes it".into());
    Ok((all, notes))
}

/// Returns the histogram that the user names, or else the one that looks most like the duration of requests.
fn choose<'a>(
    families: &'a BTreeMap<String, Family>,
    choice: &HistogramChoice<'a>,
) -> Result<(&'a str, &'a Family), String> {
    let fitness = |name: &&String| {
        let words = ["request", "server", "operation", "duration", "latency"]
            .iter()
            .filter(|word| name.contains(**word))
            .count();
        (
            unit_ms(name).is_some(),
            families[*name].keys().any(|(_, labels)| choice.service_in(labels).is_some()),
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

fn parse(files: &[(String, String)]) -> Result<BTreeMap<String, Family>, ImportError> {
    let mut families: BTreeMap<String, Family> = BTreeMap::new();
    for (index, (file, text)) in files.iter().enumerate() {
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            let Some((name, rest)) = line.split_once("_bucket{").filter(|_| !line.starts_with('#')) else {
                continue;
            };
            let expected = "expected a bucket such as `name_bucket{route=\"/\",le=\"0.5\"} 12`";
            let (labels, bound, count) =
                bucket(rest).ok_or_else(|| ImportError::at(file, number, expected))?;
            let buckets = families.entry(name.into()).or_default().entry((index, labels)).or_default();
            // Of several samples of one bucket, the last counts.
            buckets.retain(|(other, _)| *other != bound);
            buckets.push((bound, count));
        }
    }
    Ok(families)
}

fn unit_ms(name: &str) -> Option<f64> {
    let units = [("_seconds", 1e3), ("_milliseconds", 1.0), ("_ms", 1.0), ("_microseconds", 1e-3)];
    units.iter().find(|(unit, _)| name.ends_with(unit)).map(|(_, factor)| *factor)
}

/// Parses the rest of a line after `{`, as the labels without `le`, the bound and the count.
fn bucket(mut rest: &str) -> Option<(Labels, f64, f64)> {
    let mut labels = Labels::new();
    while !rest.starts_with('}') {
        let (name, value) = rest.split_once('=')?;
        let (mut text, mut characters) = (String::new(), value.trim_start().strip_prefix('"')?.chars());
        loop {
            match characters.next()? {
                '"' => break,
                '\\' => {
                    text.push(characters.next().map(|escaped| if escaped == 'n' { '\n' } else { escaped })?)
                }
                other => text.push(other),
            }
        }
        labels.insert(name.trim().into(), text);
        rest = characters.as_str().trim_start_matches([',', ' ']);
    }
    let bound = labels.remove("le")?.parse::<f64>().ok().filter(|bound| !bound.is_nan())?;
    let count = rest[1..]
        .split_whitespace()
        .next()?
        .parse::<f64>()
        .ok()
        .filter(|count| count.is_finite() && *count >= 0.0)?;
    Some((labels, bound, count))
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
