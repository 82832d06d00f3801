//! A node's figures, told window by window: RED of its service (rate, errors, duration), USE of its workers
//! (utilisation, saturation), and what each of its edges carries.
//!
//! The names are the interface to whatever reads the record: `requests`, `errors`, `latency p50 us`, `latency p99 us`,
//! `utilisation %`, `queue`, `turned away`, `taken back`, and for an edge `a→b` each of `calls`, `attempts`, `failures`,
//! `lesser`, `breaker` and `hosts open` before it.

use std::sync::Mutex;

use sim_core::sorted::SortedMap;
use sim_core::time::{Span, Time};

/// One name for one text, for the whole program: measures are named by static strings, services by scenario files.
static NAMES: Mutex<SortedMap<String, &'static str>> = Mutex::new(SortedMap::new());

/// The static form of a name. As many are kept as there are different names.
#[must_use]
pub fn name(text: &str) -> &'static str {
    let mut names = NAMES.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    if let Some(known) = names.get(text) {
        return known;
    }
    let leaked: &'static str = Box::leak(text.to_owned().into_boxed_str());
    names.insert(text.to_owned(), leaked);
    leaked
}

/// What a window has seen of a service.
#[derive(Clone, Debug, Default)]
pub(super) struct Red {
    pub(super) requests: u64,
    pub(super) errors: u64,
    pub(super) turned_away: u64,
    /// Called off by their callers, or by twins that began first: neither answered nor failed.
    pub(super) taken_back: u64,
    /// Whether nobody will ask for figures, so that none need to be remembered.
    pub(super) silent: bool,
    latencies_us: Vec<u64>,
}

impl Red {
    pub(super) fn ended(&mut self, ok: bool, took: Span) {
        self.requests += 1;
        self.errors += u64::from(!ok);
        if self.silent {
            return;
        }
        self.latencies_us.push(took.0 / 1_000);
    }

    /// Tells the window's figures and begins anew.
    pub(super) fn tell(&mut self, mut measure: impl FnMut(&'static str, i64)) {
        measure("requests", self.requests as i64);
        measure("errors", self.errors as i64);
        if self.turned_away > 0 {
            measure("turned away", self.turned_away as i64);
        }
        if self.taken_back > 0 {
            measure("taken back", self.taken_back as i64);
        }
        if !self.latencies_us.is_empty() {
            self.latencies_us.sort_unstable();
            // The nearest rank: of a hundred the 99th, not the last.
            let at = |percent: usize| {
                let rank = (self.latencies_us.len() * percent).div_ceil(100).max(1);
                i64::try_from(self.latencies_us[rank - 1]).unwrap_or(i64::MAX)
            };
            measure("latency p50 us", at(50));
            measure("latency p99 us", at(99));
        }
        (self.requests, self.errors) = (0, 0);
        (self.turned_away, self.taken_back) = (0, 0);
        self.latencies_us.clear();
    }
}

/// What a window has seen of workers.
#[derive(Clone, Debug, Default)]
pub(super) struct Use {
    busy: u32,
    since: Time,
    told: Time,
    /// Wide enough for a million workers over years.
    busy_ns: u128,
    queue_max: u32,
}

impl Use {
    /// An instance that starts now.
    pub(super) fn begun(now: Time) -> Use {
        Use { since: now, told: now, ..Use::default() }
    }
    /// So many workers are busy from now on.
    pub(super) fn busy(&mut self, workers: u32, now: Time) {
        self.busy_ns += u128::from(self.busy) * u128::from(now.since(self.since).0);
        (self.busy, self.since) = (workers, now);
    }
    /// So many wait now.
    pub(super) fn waits(&mut self, waiting: u32) {
        self.queue_max = self.queue_max.max(waiting);
    }
    /// Tells the figures since it last did, which is longer than a window if the process stood still, and begins anew.
    pub(super) fn tell(
        &mut self,
        workers: u32,
        waiting: u32,
        now: Time,
        mut measure: impl FnMut(&'static str, i64),
    ) {
        self.busy(self.busy, now);
        let whole = (f64::from(workers) * now.since(self.told).0 as f64).max(1.0);
        measure("utilisation %", (self.busy_ns as f64 * 100.0 / whole + 0.5) as i64);
        measure("queue", i64::from(self.queue_max));
        (self.busy_ns, self.queue_max, self.told) = (0, waiting, now);
    }
}

/// What a window has seen of an edge.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Carried {
    pub(super) calls: u64,
    pub(super) attempts: u64,
    pub(super) failures: u64,
    /// Calls that a fallback, here or further down, gave a lesser answer to.
    pub(super) lesser: u64,
}

/// The static names of an edge's figures.
#[derive(Clone, Copy, Debug)]
pub struct EdgeNames {
    /// `calls a→b`.
    pub calls: &'static str,
    /// `attempts a→b`.
    pub attempts: &'static str,
    /// `failures a→b`.
    pub failures: &'static str,
    /// `breaker a→b`: 0 closed, 1 half-open, 2 open.
    pub breaker: &'static str,
    /// `lesser a→b`: calls that got a lesser answer, from a fallback here or further down.
    pub lesser: &'static str,
    /// `hosts open a→b`: instances that a breaker of their own keeps calls from.
    pub hosts_open: &'static str,
    /// `a→b`.
    pub plain: &'static str,
}

impl EdgeNames {
    /// The names of the edge between two services.
    #[must_use]
    pub fn new(from: &str, to: &str) -> EdgeNames {
        let of = |what: &str| name(&format!("{what} {from}→{to}"));
        EdgeNames {
            calls: of("calls"),
            attempts: of("attempts"),
            failures: of("failures"),
            breaker: of("breaker"),
            lesser: of("lesser"),
            hosts_open: of("hosts open"),
            plain: name(&format!("{from}→{to}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::{Red, Use};
    use sim_core::time::{Span, Time};

    fn told(red: &mut Red) -> BTreeMap<&'static str, i64> {
        let mut told = BTreeMap::new();
        red.tell(|name, value| {
            told.insert(name, value);
        });
        told
    }

    #[test]
    fn percentiles_are_nearest_ranks_of_whole_latencies() {
        let mut red = Red::default();
        (1..=100).for_each(|ms| red.ended(true, Span::ms(ms)));
        let found = told(&mut red);
        assert_eq!((found["latency p50 us"], found["latency p99 us"]), (50_000, 99_000));
        // Two hours do not fit into 32 bits of microseconds.
        red.ended(true, Span::secs(7_200));
        assert_eq!(told(&mut red)["latency p50 us"], 7_200_000_000);
    }

    #[test]
    fn many_workers_over_years_have_a_utilisation() {
        let mut usage = Use::begun(Time::ZERO);
        usage.busy(500_000, Time::ZERO);
        let mut told = Vec::new();
        let year = Time::ZERO + Span::secs(365 * 86_400);
        usage.tell(1_000_000, 0, year, |name, value| told.push((name, value)));
        assert_eq!(told[0], ("utilisation %", 50));
    }
}
