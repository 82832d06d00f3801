//! Parses a reply of the `query` or `query_range` of Prometheus' API (`docs/querying/api.md` in Prometheus).

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::scrape::{Labels, Scrape};
use crate::error::ImportError;

/// The label for the lower bound of a native histogram's bucket. Such a bucket does not count those below it.
pub(crate) const LOWER_BOUND: &str = "__gt__";

#[derive(Deserialize)]
struct Reply {
    data: Data,
    #[serde(default)]
    warnings: Vec<String>,
}

#[derive(Deserialize)]
struct Data {
    result: Vec<Series>,
}

#[derive(Deserialize)]
struct Series {
    metric: Labels,
    value: Option<(f64, String)>,
    #[serde(default)]
    values: Vec<(f64, String)>,
    histogram: Option<(f64, Histogram)>,
    #[serde(default)]
    histograms: Vec<(f64, Histogram)>,
    #[serde(flatten)]
    unknown: BTreeMap<String, IgnoredAny>,
}

/// A native histogram.
#[derive(Deserialize)]
struct Histogram {
    count: String,
    /// The buckets that are not empty: which bounds they include, their two bounds, and their count.
    #[serde(default)]
    buckets: Vec<(u8, String, String, String)>,
}

fn number(text: &str) -> f64 {
    text.parse().unwrap_or(f64::NAN)
}

/// The lower and the upper bound of a bucket.
type Bounds<'a> = (&'a String, &'a String);

fn widest<'a>(own: Bounds<'a>, all: &BTreeSet<Bounds<'a>>) -> Bounds<'a> {
    let (lower, upper) = (number(own.0), number(own.1));
    let width = |bounds: &Bounds<'a>| number(bounds.1) - number(bounds.0);
    let enclosing = all.iter().copied().filter(|other| number(other.0) <= lower && upper <= number(other.1));
    enclosing.max_by(|a, b| width(a).total_cmp(&width(b))).unwrap_or(own)
}

impl Scrape {
    pub(crate) fn of_reply(file: &str, text: &str) -> Result<Scrape, ImportError> {
        let unreadable = |error: serde_json::Error| {
            ImportError::at(file, error.line(), format!("expected a list of series: {error}"))
        };
        let reply: Reply = serde_json::from_str(text).map_err(unreadable)?;
        let mut scrape = Scrape::new(file);
        let (mut unknown, mut empty) = (BTreeSet::new(), BTreeSet::new());
        for mut series in reply.data.result {
            let reason =
                "this series has no name; query the metric itself, without a function such as `rate`";
            let name = series.metric.remove("__name__").ok_or_else(|| ImportError::in_file(file, reason))?;
            series.values.extend(series.value);
            series.histograms.extend(series.histogram);
            unknown.extend(series.unknown.into_keys().map(|field| format!("`{field}`")));
            if series.histograms.is_empty()
                && series.values.iter().all(|(_, value)| value.parse::<f64>().is_err())
            {
                empty.insert(name.clone());
            }
            for (time, value) in series.values {
                scrape.add(&name, series.metric.clone(), (Some(time), number(&value)));
            }
            scrape.add_native(&name, &series.metric, &series.histograms);
        }
        for (what, names) in [("the fields", unknown), ("the series without a number of", empty)] {
            let names = Vec::from_iter(names).join(", ");
            scrape.notes.extend((!names.is_empty()).then(|| format!("{file}: ignored {what} {names}")));
        }
        scrape
            .notes
            .extend(reply.warnings.iter().map(|warning| format!("{file}: Prometheus warns: {warning}")));
        Ok(scrape)
    }

    /// Adds a native histogram under the names of a classic one.
    fn add_native(&mut self, name: &str, labels: &Labels, samples: &[(f64, Histogram)]) {
        let all = samples.iter().flat_map(|(_, histogram)| &histogram.buckets);
        let ranges: BTreeSet<Bounds<'_>> = all.map(|(_, lower, upper, _)| (lower, upper)).collect();
        // A client lowers its resolution when it has too many buckets, so each count goes to the widest that holds it.
        let widest: BTreeMap<Bounds<'_>, Bounds<'_>> =
            ranges.iter().map(|own| (*own, widest(*own, &ranges))).collect();
        let mut buckets: BTreeMap<Bounds<'_>, Vec<f64>> = BTreeMap::new();
        for (index, (time, histogram)) in samples.iter().enumerate() {
            self.add(&format!("{name}_count"), labels.clone(), (Some(*time), number(&histogram.count)));
            for (_, lower, upper, count) in &histogram.buckets {
                let counts =
                    buckets.entry(widest[&(lower, upper)]).or_insert_with(|| vec![0.0; samples.len()]);
                counts[index] += number(count);
            }
        }
        for ((lower, upper), counts) in buckets {
            let mut labels = labels.clone();
            labels.extend([(LOWER_BOUND.into(), lower.clone()), ("le".into(), upper.clone())]);
            for ((time, _), count) in samples.iter().zip(counts) {
                self.add(&format!("{name}_bucket"), labels.clone(), (Some(*time), count));
            }
        }
    }
}
