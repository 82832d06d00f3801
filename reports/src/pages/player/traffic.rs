//! The whole run in equal bins of time, for the player's charts of load, goodput and latency. Unlike the recording, the
//! bins cover a run of any length.

use std::collections::BTreeMap;

use checks::metric::services::{SERVICE_MEASURES, window, window_at};
use checks::stats::summary::select_percentile;
use serde::Serialize;
use sim_core::records::Record;
use sim_core::records::series::Series;
use sim_core::{Measure, Peer, Time};

/// Maximum number of bins, apart from a last one that the end of the run cuts short.
const BINS_MAX: u64 = 180;

#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Traffic<'a> {
    /// The length of a bin in nanoseconds: a multiple of `window`, if there is one.
    bin: u64,
    /// The interval at which nodes report measures, in nanoseconds.
    window: Option<u64>,
    /// The group of each node.
    groups: Vec<&'a str>,
    /// Operations by the time of their invocation.
    offered: Vec<u32>,
    /// Operations by the time of their completion. `succeeded` includes `degraded`.
    succeeded: Vec<u32>,
    degraded: Vec<u32>,
    failed: Vec<u32>,
    /// The median and the 99th percentile of the latency of `succeeded`, in nanoseconds.
    latency: Vec<Option<[u64; 2]>>,
    /// The measures of services, edges, pools, locks and subscriptions, by name and node.
    measures: BTreeMap<&'a str, BTreeMap<usize, Samples>>,
}

/// The sum and the number of the samples in each bin.
#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Samples {
    sums: Vec<i64>,
    counts: Vec<u32>,
}

impl<'a> Traffic<'a> {
    pub(super) fn of(record: &'a Record) -> Traffic<'a> {
        let window = window(record);
        let bin = bin_length(record, window);
        let bins = record.ended.0.div_ceil(bin).max(1) as usize;
        let index = |at: Time| ((at.0 / bin) as usize).min(bins - 1);
        let [mut offered, mut succeeded, mut degraded, mut failed] = [(); 4].map(|()| vec![0; bins]);
        let mut latencies = vec![Vec::new(); bins];
        for entry in &record.history.entries {
            offered[index(entry.invoked)] += 1;
            if entry.is_ok() {
                let index = index(entry.completed);
                succeeded[index] += 1;
                degraded[index] += u32::from(entry.is_degraded());
                latencies[index].push(entry.completed.since(entry.invoked).0);
            } else if entry.completed != Time::NEVER {
                failed[index(entry.completed)] += 1;
            }
        }
        // A sample describes the window before it, so it belongs to the bin of that window's middle.
        let length =
            |sample: &Measure| window.map_or(0, |window| window_at(sample.at, window, record.ended).1);
        let middle = |sample: &Measure| index(Time(sample.at.0.saturating_sub(length(sample) / 2)));
        let measures = record.measures.iter().filter(|(name, _)| is_of_services(name));
        let measures = measures.map(|(name, all)| (name.as_str(), by_node(all, bins, middle))).collect();
        let latency = latencies.into_iter().map(percentiles).collect();
        let groups = (0..record.node_count).map(|node| record.group_of(Peer::node(node))).collect();
        Traffic { bin, window, groups, offered, succeeded, degraded, failed, latency, measures }
    }
}

fn is_of_services(name: &str) -> bool {
    SERVICE_MEASURES.contains(&name) || name == "lag" || Series::is_of_graph(name)
}

/// Returns a multiple of the window or, without one, a round length that has several operations on average.
fn bin_length(record: &Record, window: Option<u64>) -> u64 {
    if let Some(window) = window {
        return window * (record.ended.0 / window).div_ceil(BINS_MAX).max(1);
    }
    let shortest = record.ended.0 / (record.history.entries.len() as u64 / 5).clamp(10, BINS_MAX);
    let mut round = (0..19).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)));
    round.find(|length| *length >= shortest).unwrap_or(shortest)
}

fn by_node(all: &[Measure], bins: usize, index: impl Fn(&Measure) -> usize) -> BTreeMap<usize, Samples> {
    let mut nodes = BTreeMap::new();
    for sample in all {
        let empty = || Samples { sums: vec![0; bins], counts: vec![0; bins] };
        let (own, index) = (nodes.entry(sample.node.index()).or_insert_with(empty), index(sample));
        own.sums[index] = own.sums[index].saturating_add(sample.value);
        own.counts[index] += 1;
    }
    nodes
}

/// Returns the median and the 99th percentile, by nearest rank.
fn percentiles(mut values: Vec<u64>) -> Option<[u64; 2]> {
    Some([select_percentile(&mut values, 0.5)?, select_percentile(&mut values, 0.99)?])
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{Measure, Peer, Time};

    use super::{Traffic, percentiles};

    #[test]
    fn a_sample_belongs_to_the_window_before_it() {
        let mut record = Record::default();
        record.ended = Time(3_600);
        let sample =
            |window: u64| Measure { at: Time(window * 10), node: Peer::node(1), value: window as i64 };
        record.measures.insert("requests".into(), (1..=360).map(sample).collect());
        record.measures.insert("term".into(), vec![sample(1)]);
        let traffic = Traffic::of(&record);
        assert_eq!((traffic.window, traffic.bin, traffic.measures.len()), (Some(10), 20, 1));
        let samples = &traffic.measures["requests"][&1];
        assert_eq!((&samples.sums[..2], samples.sums[179]), (&[1 + 2, 3 + 4][..], 359 + 360));
        assert_eq!(samples.counts, [2; 180]);
    }

    #[test]
    fn percentiles_are_by_nearest_rank() {
        assert_eq!(percentiles(Vec::new()), None);
        assert_eq!(percentiles((1..=100).rev().collect()), Some([50, 99]));
    }
}
