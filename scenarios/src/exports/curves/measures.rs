//! Curves of the values that nodes record: the lag of replicas and of subscriptions, and the measures of any model.

use std::collections::BTreeMap;

use checks::metric::IDENTITIES;
use checks::metric::messaging::progress::{percentile, subscriptions};
use checks::metric::services::{measures_named, window};
use sim_core::records::Record;
use sim_core::{Peer, SimDuration, Time};

use super::{Curves, Grid, Values, max, mean};

/// The measures of sampled replicas.
const REPLICA_MEASURES: [&str; 2] = ["replica_behind", "replica_versions"];
/// Each replica has its own curve if there are at most this many.
const REPLICAS_MAX: usize = 16;

pub(super) fn add(record: &Record, grid: &Grid, curves: &mut Curves) {
    for name in REPLICA_MEASURES {
        add_replicas(record, grid, name, curves);
    }
    add_subscriptions(record, grid, curves);
    // The measures of a service graph are counts per window, which `services` converts.
    if window(record).is_none() {
        add_others(record, grid, curves);
    }
}

fn add_replicas(record: &Record, grid: &Grid, name: &str, curves: &mut Curves) {
    let mut nodes: BTreeMap<Peer, Vec<(Time, f64)>> = BTreeMap::new();
    for sample in measures_named(record, name) {
        nodes.entry(sample.node).or_default().push((sample.at, sample.value as f64));
    }
    let all = grid.group_samples(nodes.values().flatten().copied());
    let mut highest: Values = vec![None; grid.count()];
    for (node, samples) in &nodes {
        // A replica that is down has no sample in an interval in which the others have one.
        let mut peaks = grid.peaks(samples.iter().copied());
        let own = grid.group_samples(samples.iter().copied());
        for ((peak, own), all) in peaks.iter_mut().zip(&own).zip(&all) {
            peak.take_if(|_| own.is_empty() && !all.is_empty());
        }
        for (highest, peak) in highest.iter_mut().zip(&peaks) {
            if *peak > *highest {
                *highest = *peak;
            }
        }
        if nodes.len() <= REPLICAS_MAX {
            curves.add(&format!("{name} {}", record.name_of(*node)), peaks);
        }
    }
    curves.add_if_any(&format!("{name} max"), highest);
}

fn add_subscriptions(record: &Record, grid: &Grid, curves: &mut Curves) {
    for progress in subscriptions(record) {
        let name = &progress.name;
        curves
            .add(&format!("lag {name}"), grid.peaks(progress.lag.iter().map(|(at, lag)| (*at, *lag as f64))));
        let done = grid.group(progress.done.iter().map(|done| (done.0, *done)));
        curves.add(
            &format!("done {name} per s"),
            grid.per_second(&done.iter().map(Vec::len).collect::<Vec<_>>()),
        );
        for percent in [50, 99] {
            let ms =
                |done: &Vec<(Time, SimDuration)>| percentile(done, percent).map(|took| took.0 as f64 / 1e6);
            curves.add(&format!("done ms {name} p{percent}"), done.iter().map(ms).collect());
        }
    }
}

/// Adds the curves behind the metrics `measure_<name>_mean` and `measure_<name>_max`.
fn add_others(record: &Record, grid: &Grid, curves: &mut Curves) {
    for (name, samples) in &record.measures {
        let name = name.as_str();
        if IDENTITIES.contains(&name) || REPLICA_MEASURES.contains(&name) {
            continue;
        }
        let (name, unit) = match name.strip_suffix("_ns") {
            Some(stem) => (format!("{stem}_ms"), 1e6),
            None => (name.to_string(), 1.0),
        };
        let groups = grid.group_samples(samples.iter().map(|sample| (sample.at, sample.value as f64)));
        let reduced = |reduce: fn(&[f64]) -> Option<f64>| {
            groups.iter().map(|values| Some(reduce(values)? / unit)).collect()
        };
        curves.add_if_any(&format!("measure {name} mean"), reduced(mean));
        curves.add_if_any(&format!("measure {name} max"), reduced(max));
    }
}
