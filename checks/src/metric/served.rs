//! The service that users get, in all and at each entry point. Studies judge their candidates by it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sim_core::records::Record;
use sim_core::records::terminology::MethodNames;
use sim_core::{Entry, SimDuration, Time};

use crate::metric::availability::in_flight::InFlight;
use crate::metric::declaration::{Kind, Quantity, Scope, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::unfinished::as_ms;
use crate::stats::summary::select_percentiles;

const FULL: Quantity = Quantity::new(Kind::Availability, Unit::Share).within(Scope::Study);
const WAIT: Quantity = Quantity::new(Kind::Wait, Unit::Milliseconds(Unended::AtAge)).within(Scope::Study);

pub(super) const METRICS: &[Declared] = &[
    FULL.more(
        "full_availability",
        "share of operations with a reply that is not degraded, in `compare`, `sweep` and `capacity`",
    ),
    FULL.of_entry_point().more("full_availability_of_<entry point>", "`full_availability` of one entry point"),
    WAIT.less(
        "wait_ms_p50",
        "median time of all operations, timeouts included, but at least that of the replies; in `compare`, `sweep` and `capacity`",
    ),
    WAIT.less("wait_ms_p90", "like `wait_ms_p50`, for the 90th percentile"),
    WAIT.less("wait_ms_p99", "like `wait_ms_p50`, for the 99th percentile"),
    WAIT.of_entry_point().less("wait_of_<entry point>_p50", "`wait_ms_p50` of one entry point"),
    WAIT.of_entry_point().less("wait_of_<entry point>_p90", "`wait_ms_p90` of one entry point"),
    WAIT.of_entry_point().less("wait_of_<entry point>_p99", "`wait_ms_p99` of one entry point"),
];

/// The percentiles of the waits that a study stores.
const RANKS: [u8; 9] = [50, 70, 80, 85, 90, 95, 97, 98, 99];

/// A percentile of the users' waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Percentile {
    P50,
    P90,
    P99,
}

/// One measure of a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Aspect {
    Replies,
    FullReplies,
    Wait(Percentile),
}

/// The service of one run at an entry point. Without named methods, each kind of operation is an entry point.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Served {
    /// `None` for all operations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub entry_point: Option<String>,
    replies: f64,
    full_replies: f64,
    waits_ms: [f64; RANKS.len()],
}

/// The times for which the clients of a run have waited.
pub struct Waits {
    given_up: BTreeMap<u64, Time>,
    now: Time,
}

#[derive(Default)]
struct Tally {
    replies: Vec<SimDuration>,
    failures: Vec<SimDuration>,
    degraded: usize,
}

impl Percentile {
    pub const ALL: [Percentile; 3] = [Percentile::P50, Percentile::P90, Percentile::P99];

    fn rank(self) -> u8 {
        match self {
            Percentile::P50 => 50,
            Percentile::P90 => 90,
            Percentile::P99 => 99,
        }
    }

    /// Returns the share of the operations above the percentile.
    #[must_use]
    pub fn tail(self) -> f64 {
        f64::from(100 - self.rank()) / 100.0
    }

    /// Returns the percentile that a metric takes of all replies' latencies, or of all waits.
    #[must_use]
    pub fn of_metric(name: &str) -> Option<Percentile> {
        let is_named = |own: &Percentile| {
            name == format!("latency_ms_p{}", own.rank()) || name == Aspect::Wait(*own).metric(None)
        };
        Percentile::ALL.into_iter().find(is_named)
    }
}

impl Aspect {
    pub fn all() -> impl Iterator<Item = Aspect> {
        [Aspect::Replies, Aspect::FullReplies].into_iter().chain(Percentile::ALL.map(Aspect::Wait))
    }

    /// Returns the name of the metric.
    #[must_use]
    pub fn metric(self, entry_point: Option<&str>) -> String {
        let stem = self.stem();
        match (self, entry_point) {
            (Aspect::Wait(percentile), None) => format!("{stem}_ms_p{}", percentile.rank()),
            (Aspect::Wait(percentile), Some(name)) => format!("{stem}_of_{name}_p{}", percentile.rank()),
            (_, None) => stem.into(),
            (_, Some(name)) => format!("{stem}_of_{name}"),
        }
    }

    fn stem(self) -> &'static str {
        match self {
            Aspect::Replies => "availability",
            Aspect::FullReplies => "full_availability",
            Aspect::Wait(_) => "wait",
        }
    }
}

impl Served {
    /// Returns the service of all operations, and then that of each entry point if there are several.
    #[must_use]
    pub fn of(record: &Record) -> Vec<Served> {
        let waits = Waits::of(record, record.ended);
        let mut by_name: BTreeMap<&str, Tally> = BTreeMap::new();
        for entry in InFlight::of(record).others(record) {
            let tally = by_name.entry(entry_point(&record.methods, entry)).or_default();
            let list = if entry.is_ok() { &mut tally.replies } else { &mut tally.failures };
            list.push(waits.get(entry));
            tally.degraded += usize::from(entry.is_degraded());
        }
        if by_name.len() < 2 {
            return by_name.into_values().map(|tally| tally.served(None)).collect();
        }
        let mut total = Tally::default();
        for tally in by_name.values() {
            total.replies.extend(&tally.replies);
            total.failures.extend(&tally.failures);
            total.degraded += tally.degraded;
        }
        let each = by_name.into_iter().map(|(name, tally)| tally.served(Some(name)));
        [total.served(None)].into_iter().chain(each).collect()
    }

    #[must_use]
    pub fn get(&self, aspect: Aspect) -> f64 {
        match aspect {
            Aspect::Replies => self.replies,
            Aspect::FullReplies => self.full_replies,
            Aspect::Wait(percentile) => self.wait_below(percentile.tail()),
        }
    }

    /// Returns the highest stored percentile of the waits that leaves out the slowest share `tail`, or else zero.
    #[must_use]
    pub fn wait_below(&self, tail: f64) -> f64 {
        RANKS
            .iter()
            .rposition(|rank| f64::from(100 - rank) / 100.0 >= tail)
            .map_or(0.0, |index| self.waits_ms[index])
    }

    pub fn metric_names(&self) -> impl Iterator<Item = String> {
        Aspect::all().map(|aspect| aspect.metric(self.entry_point.as_deref()))
    }

    /// Returns the value of a metric, if that is one of this service's.
    #[must_use]
    pub fn value(&self, metric: &str) -> Option<f64> {
        let is_named = |aspect: &Aspect| {
            metric.starts_with(aspect.stem()) && aspect.metric(self.entry_point.as_deref()) == metric
        };
        Aspect::all().find(is_named).map(|aspect| self.get(aspect))
    }
}

impl Tally {
    fn served(self, entry_point: Option<&str>) -> Served {
        let Tally { replies: mut waits, failures, degraded } = self;
        let replies = waits.len();
        let of_replies = percentiles_ms(&mut waits);
        waits.extend(&failures);
        let of_all = if failures.is_empty() { of_replies } else { percentiles_ms(&mut waits) };
        let count = waits.len() as f64;
        Served {
            entry_point: entry_point.map(String::from),
            replies: replies as f64 / count,
            full_replies: (replies - degraded) as f64 / count,
            waits_ms: std::array::from_fn(|index| of_all[index].max(of_replies[index])),
        }
    }
}

/// Returns the percentiles of [`RANKS`], which are zero without times.
fn percentiles_ms(times: &mut [SimDuration]) -> [f64; RANKS.len()] {
    let mut values = select_percentiles(times, RANKS.map(|rank| f64::from(rank) / 100.0));
    std::array::from_fn(|_| values.next().map_or(0.0, as_ms))
}

impl Waits {
    /// Reads a run that has reached the time `now`.
    #[must_use]
    pub fn of(record: &Record, now: Time) -> Waits {
        Waits { given_up: record.given_up.iter().copied().collect(), now }
    }

    /// Returns the time until an operation ended in any way, or else its age.
    #[must_use]
    pub fn get(&self, entry: &Entry) -> SimDuration {
        let end = match entry.completed {
            Time::NEVER => self.given_up.get(&entry.invoked_index).copied().unwrap_or(self.now),
            completed => completed,
        };
        end.since(entry.invoked)
    }
}

/// Returns the name of an operation's entry point.
#[must_use]
pub fn entry_point<'m>(methods: &'m MethodNames, entry: &Entry) -> &'m str {
    methods.name_of(&entry.operation.call).unwrap_or(entry.operation.call.name())
}
