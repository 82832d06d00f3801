//! The use of each pool and lock of a service graph over time, for charts and tables.
//!
//! Instances report the measures `held NAME`, `waiting NAME` and `wait timeouts NAME` per window. A pool also has
//! `size NAME`. The measure `deadlocked NAME` has samples during a deadlock.

use std::collections::BTreeMap;

use indexmap::IndexSet;
use sim_core::records::Record;
use sim_core::records::series::Series;
use sim_core::{Peer, Time};

use super::{measures_named, service_of, window, window_at};

/// The use of one pool or lock. Each series adds up the peaks of the service's instances in each window.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResourceUse {
    /// `SERVICE/NAME`.
    pub name: String,
    /// The highest total size of a pool; `None` for a lock.
    pub size: Option<u64>,
    /// The highest number of holders.
    pub held_max: u64,
    /// The number of waiting requests in each window, in time order.
    pub waiting: Vec<(Time, u64)>,
    /// The number of requests that gave up waiting.
    pub timeouts: u64,
    /// The time at which a request that waits for the resource was first found in a deadlock.
    pub deadlocked_at: Option<Time>,
}

impl ResourceUse {
    /// The highest number of waiting requests.
    #[must_use]
    pub fn waiting_max(&self) -> u64 {
        highest(&self.waiting)
    }
}

/// Returns the use of every pool and lock of a run.
#[must_use]
pub fn resources(record: &Record) -> Vec<ResourceUse> {
    let mut all: IndexSet<(&str, &str)> = IndexSet::new();
    for (measure, samples) in &record.measures {
        let Some(name) = Series::Held.subject_in(measure) else { continue };
        all.extend(samples.iter().map(|sample| (service_of(record, sample.node), name)));
    }
    let window = window(record).unwrap_or(1);
    let of_resource = |(service, name): (&str, &str)| {
        let series = |what: Series| totals(record, service, &what.of(name), window);
        let own = |what: Series| {
            let all = measures_named(record, &what.of(name)).iter();
            all.filter(|sample| service_of(record, sample.node) == service)
        };
        ResourceUse {
            name: format!("{service}/{name}"),
            size: Some(highest(&series(Series::Size))).filter(|size| *size > 0),
            held_max: highest(&series(Series::Held)),
            waiting: series(Series::Waiting),
            timeouts: own(Series::WaitTimeouts).map(|sample| sample.value.unsigned_abs()).sum(),
            deadlocked_at: own(Series::Deadlocked).map(|sample| sample.at).min(),
        }
    };
    all.into_iter().map(of_resource).collect()
}

/// Adds up a measure over the instances of a service, in each window. An instance that has restarted reports at other
/// instants than the rest, so a report counts for the nearest end of a window.
fn totals(record: &Record, service: &str, measure: &str, window: u64) -> Vec<(Time, u64)> {
    let mut peaks: BTreeMap<(Time, Peer), u64> = BTreeMap::new();
    for sample in measures_named(record, measure).iter().filter(|own| service_of(record, own.node) == service)
    {
        let (end, _) = window_at(sample.at, window, record.ended);
        let peak = peaks.entry((end, sample.node)).or_default();
        *peak = sample.value.unsigned_abs().max(*peak);
    }
    let mut totals: BTreeMap<Time, u64> = BTreeMap::new();
    peaks.into_iter().for_each(|((end, _), peak)| *totals.entry(end).or_default() += peak);
    totals.into_iter().collect()
}

fn highest(series: &[(Time, u64)]) -> u64 {
    series.iter().map(|(_, value)| *value).max().unwrap_or(0)
}
