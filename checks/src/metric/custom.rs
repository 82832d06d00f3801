//! The registry of custom metrics that other crates define. Registered metrics are computed for every run and looked up
//! by name like built-in ones.

use std::any::type_name;
use std::sync::{PoisonError, RwLock};

use sim_core::records::Record;

use super::declaration::Scope;
use super::{METRICS, MetricDescriptor, Metrics, Phases};

/// A group of custom metrics, implemented on a marker type.
pub trait MetricSet: 'static {
    /// The name, description and preferred direction of each metric.
    const METRICS: &'static [MetricDescriptor];

    /// Computes the metrics of a finished run. Omit a metric that does not apply to the run.
    fn measure(record: &Record, phases: &Phases, metrics: &mut Metrics);
}

/// A registered `MetricSet`, with its type erased.
#[derive(Clone, Copy)]
struct RegisteredSet {
    name: &'static str,
    metrics: &'static [MetricDescriptor],
    measure: fn(&Record, &Phases, &mut Metrics),
}

static ADDED: RwLock<Vec<RegisteredSet>> = RwLock::new(Vec::new());

/// Registers custom metrics for all runs. Registering the same set again has no effect.
///
/// # Panics
/// If a name collides with an existing metric.
pub fn add<S: MetricSet>() {
    let mut added = ADDED.write().unwrap_or_else(PoisonError::into_inner);
    let name = type_name::<S>();
    if added.iter().any(|set| set.name == name) {
        return;
    }
    for metric in S::METRICS {
        let others =
            METRICS.iter().filter(|own| !yields(own)).chain(added.iter().flat_map(|set| set.metrics));
        let taken = others.into_iter().any(|other| other.name == metric.name || other.matches(metric.name));
        assert!(!taken, "two metrics are called {}; the second is in {name}", metric.name);
    }
    added.push(RegisteredSet { name, metrics: S::METRICS, measure: S::measure });
}

/// Returns the descriptors of all built-in and custom metrics.
pub fn all() -> impl Iterator<Item = &'static MetricDescriptor> {
    let custom = || added().into_iter().flat_map(|set| set.metrics);
    let is_replaced =
        move |own: &MetricDescriptor| yields(own) && custom().any(|other| other.matches(own.name));
    METRICS.iter().filter(move |own| !is_replaced(own)).chain(custom())
}

/// Returns whether a custom metric may take this one's name. No run has a study's metrics, so they cannot collide.
fn yields(metric: &MetricDescriptor) -> bool {
    metric.quantity.is_some_and(|quantity| quantity.scope == Scope::Study)
}

/// Returns true if any custom metrics are registered.
#[must_use]
pub fn is_extended() -> bool {
    !ADDED.read().unwrap_or_else(PoisonError::into_inner).is_empty()
}

/// Computes all custom metrics of a run.
pub(super) fn measure(record: &Record, phases: &Phases, metrics: &mut Metrics) {
    for set in added() {
        let mut custom = Metrics::new();
        (set.measure)(record, phases, &mut custom);
        for (name, value) in custom {
            let is_declared = set.metrics.iter().any(|metric| metric.matches(&name));
            assert!(is_declared, "{} measures \"{name}\", which its METRICS do not declare", set.name);
            assert!(value.is_finite(), "{}: \"{name}\" is {value}; leave it out instead", set.name);
            metrics.insert(name, value);
        }
    }
}

fn added() -> Vec<RegisteredSet> {
    ADDED.read().unwrap_or_else(PoisonError::into_inner).clone()
}
