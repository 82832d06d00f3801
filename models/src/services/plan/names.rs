//! The names of an edge's metrics, and the interning of names.

use std::collections::BTreeMap;
use std::sync::Mutex;

use sim_core::records::series::Series;

/// Process-wide string interner. Metric names must be `&'static str`, but service names come from scenario files.
static NAMES: Mutex<BTreeMap<String, &'static str>> = Mutex::new(BTreeMap::new());

/// Interns a name. Each distinct name is leaked once.
#[must_use]
pub fn intern(text: &str) -> &'static str {
    let mut names = NAMES.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    if let Some(known) = names.get(text) {
        return known;
    }
    let leaked: &'static str = Box::leak(text.to_owned().into_boxed_str());
    names.insert(text.to_owned(), leaked);
    leaked
}

/// Interned names of an edge's metrics.
#[derive(Clone, Copy, Debug)]
pub struct EdgeNames {
    /// `calls a→b`: calls started.
    pub calls: &'static str,
    /// `attempts a→b`: attempts, including retries and hedged requests.
    pub attempts: &'static str,
    /// `failures a→b`: calls that failed.
    pub failures: &'static str,
    /// `breaker a→b`: circuit breaker state; 0 closed, 1 half-open, 2 open.
    pub breaker: &'static str,
    /// `lesser a→b`: calls that got a degraded response from a fallback, here or downstream.
    pub lesser: &'static str,
    /// `hosts open a→b`: instances whose per-instance circuit breaker is open.
    pub hosts_open: &'static str,
    /// `a→b`: the edge's name without a prefix.
    pub plain: &'static str,
}

impl EdgeNames {
    /// Builds the metric names of the edge between two services.
    #[must_use]
    pub fn new(from: &str, to: &str) -> EdgeNames {
        let edge = Series::edge(from, to);
        let of = |series: Series| intern(&series.of(&edge));
        EdgeNames {
            calls: of(Series::Calls),
            attempts: of(Series::Attempts),
            failures: of(Series::Failures),
            breaker: of(Series::Breaker),
            lesser: of(Series::Degraded),
            hosts_open: of(Series::OpenHosts),
            plain: intern(&edge),
        }
    }
}
