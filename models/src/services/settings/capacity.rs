//! What is known of a service's capacity, in a graph that was imported from traces.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, Rate, Ratio};

use super::{Service, ServiceSpec, path_of};
use crate::interface::planning::{Ranged, Unknown};

/// Basis of a service's `workers` and `cores`. Unless they are measured, a run warns when an instance gets clearly more
/// requests than were recorded.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Capacity {
    /// The traces show a queue that this capacity explains, or you know the capacity.
    Measured,
    /// The traces suggest this capacity.
    Guessed {
        /// Highest recorded rate of one instance. Default: none, so any load causes the warning.
        #[serde(default)]
        recorded_load: Option<Rate>,
    },
    /// The traces do not show the capacity, so the service never makes a request wait.
    Unknown {
        /// Highest recorded rate of one instance. Default: none, so any load causes the warning.
        #[serde(default)]
        recorded_load: Option<Rate>,
    },
}

/// Settings of which only a range is known, each as (least, most). A run takes the service's own value. `compare` and
/// `capacity` try the range, unless an override sets the value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Ranges {
    /// Range of `workers`. `capacity: Measured` cancels it. Default: none.
    pub workers: Option<(u32, u32)>,
    /// Range of `cores.count`. `capacity: Measured` cancels it. Default: none.
    pub cores: Option<(u32, u32)>,
    /// Range of `cpu_share`. Default: none.
    pub cpu_share: Option<(Ratio, Ratio)>,
}

const WORKERS: &str = "read the size of one instance's pool of threads or processes from its configuration, import a \
                       scrape with that gauge, or import all traces of a load test";
const CORES: &str = "read the cores that one instance can use from its machine or its CPU limit, import a scrape with \
                     that gauge, or import all traces of a load test";
const CPU_SHARE: &str = "import two scrapes with the service's CPU time and its count of requests";

impl Ranges {
    pub(super) fn is_empty(&self) -> bool {
        *self == Ranges::default()
    }

    pub(super) fn validate(&self) -> Result<(), ConfigError> {
        for (field, range) in [("workers", self.workers), ("cores", self.cores)] {
            if let Some((least, most)) = range.filter(|(least, most)| !(1..=*most).contains(least)) {
                return Err(ConfigError::new(
                    field,
                    format!("expected two counts from 1, the smaller first; found {least} and {most}"),
                ));
            }
        }
        match self.cpu_share.filter(|(least, most)| least > most) {
            Some((least, most)) => Err(ConfigError::new(
                "cpu_share",
                format!("the smaller share comes first; found {least} and {most}"),
            )),
            None => Ok(()),
        }
    }
}

impl Ranged for Service {
    fn unknowns(&self) -> Vec<Unknown> {
        self.services.iter().flat_map(|(name, spec)| unknowns(name, spec)).collect()
    }
}

fn unknowns(service: &str, spec: &ServiceSpec) -> Vec<Unknown> {
    let unknown = |name: &str, field: &str, value: f64, (tight, loose): (f64, f64), measurement| Unknown {
        name: format!("{service}.{name}"),
        path: path_of("services", service, field),
        value,
        tight,
        loose,
        is_count: name != "cpu_share",
        measurement,
    };
    let counts = |range: Option<(u32, u32)>| {
        let range = range.filter(|_| spec.capacity != Some(Capacity::Measured));
        range.map(|(least, most)| (f64::from(least), f64::from(most)))
    };
    let Ranges { workers, cores, cpu_share } = spec.ranges;
    let share = spec.cpu_share.map_or(1.0, Ratio::get);
    let all = [
        counts(workers).map(|range| unknown("workers", "workers", spec.workers.into(), range, WORKERS)),
        // Cores beyond the workers stay idle.
        counts(cores)
            .filter(|(least, _)| *least < f64::from(spec.workers))
            .map(|range| unknown("cores", "cores.count", spec.core_count().into(), range, CORES)),
        cpu_share.map(|(least, most)| {
            unknown("cpu_share", "cpu_share", share, (most.get(), least.get()), CPU_SHARE)
        }),
    ];
    all.into_iter().flatten().collect()
}

impl Capacity {
    /// Returns the rate per second up to which the model of an instance is known to hold, if there is such a limit.
    pub(in crate::services) fn known_load(self) -> Option<f64> {
        match self {
            Capacity::Measured => None,
            Capacity::Guessed { recorded_load } | Capacity::Unknown { recorded_load } => {
                Some(recorded_load.map_or(0.0, Rate::get))
            }
        }
    }
}
