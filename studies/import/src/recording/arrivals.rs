//! The requests that enter the system, and the period in which they arrive.

use super::{Origin, Recording, Request, Role};
use crate::spans::Kind;
use crate::statistics::{quantile, sorted};

/// Shortest pause that counts as a break between two recordings, in nanoseconds.
const BREAK_MIN: i64 = 60_000_000_000;

/// The requests from outside to one route.
pub(crate) struct Entry {
    /// The route that receives them.
    pub(crate) target: u32,
    /// The route of the load generator, if it is traced.
    pub(crate) users: Option<u32>,
    /// Each arrival in nanoseconds since the start of the period, with its weight.
    pub(crate) arrivals: Vec<(i64, f32)>,
    /// Whether the arrivals cover only a part of the period, and their weights make up for the rest.
    pub(crate) is_partial: bool,
}

/// All load of a recording.
pub(crate) struct Arrivals {
    pub(crate) entries: Vec<Entry>,
    /// Length of the recording without its breaks, in seconds. `None` if it has too few requests to tell.
    pub(crate) period: Option<f64>,
    pub(crate) breaks: usize,
}

impl Arrivals {
    /// Returns the rate per second of requests whose weights have this sum.
    pub(crate) fn rate(&self, weight: f64) -> Option<f64> {
        self.period.map(|period| weight / period)
    }
}

impl Entry {
    pub(crate) fn weight(&self) -> f64 {
        self.arrivals.iter().map(|(_, weight)| f64::from(*weight)).sum()
    }
}

impl Recording {
    /// Returns a route's name as `SERVICE` or `SERVICE/OPERATION`.
    pub(crate) fn entry_name(&self, route: u32) -> String {
        let route = self.route(route);
        match self.text(route.operation) {
            "" => self.text(route.service).into(),
            operation => format!("{}/{operation}", self.text(route.service)),
        }
    }

    pub(crate) fn arrivals(&self) -> Arrivals {
        let mut entries: Vec<Entry> =
            self.routes_by_name().into_iter().filter_map(|route| self.entry(route)).collect();
        let starts = sorted(entries.iter().flat_map(|entry| entry.arrivals.iter().map(|(at, _)| *at)));
        let stretches = stretches(&starts);
        for (at, _) in entries.iter_mut().flat_map(|entry| &mut entry.arrivals) {
            *at -= stretches[stretches.partition_point(|(first, _)| first <= at) - 1].1;
        }
        Arrivals { entries, period: period(&starts), breaks: stretches.len() - 1 }
    }

    /// Returns the load that a route receives or, for a load generator, sends. Requests with a missing parent count if
    /// the route has roots too, or if they are the majority: their caller is then not traced.
    fn entry(&self, route: u32) -> Option<Entry> {
        let requests = self.requests_of(route);
        let orphans = requests.clone().filter(|request| request.origin == Origin::Orphan).count();
        let service = self.route(route).service;
        let has_other_requests = || {
            let mut own = (0..self.routes.len() as u32).filter(|other| self.route(*other).service == service);
            own.any(|other| self.requests_of(other).any(|request| request.origin != Origin::Orphan))
        };
        let is_server = requests.clone().any(|request| request.kind != Kind::Unspecified);
        let counts_orphans = requests.clone().any(|request| request.origin == Origin::Root)
            || (2 * orphans > self.by_route[route as usize].len() && (is_server || !has_other_requests()));
        let enters = |request: &&Request| match request.origin {
            Origin::Root => true,
            Origin::Orphan => counts_orphans,
            Origin::Called => false,
        };
        let arrivals: Vec<(i64, f32)> = requests
            .clone()
            .filter(enters)
            .filter(|request| request.weight > 0.0)
            .map(|request| (request.start, request.weight))
            .collect();
        let is_partial = requests
            .clone()
            .find(enters)
            .is_some_and(|first| self.partial.contains(&self.process_of(first).service));
        let users = (self.route(route).role == Role::Users).then_some(route);
        let target = match users {
            Some(_) => requests.flat_map(|request| self.calls_of(request)).next()?.target,
            None => route,
        };
        (!arrivals.is_empty()).then_some(Entry { target, users, arrivals, is_partial })
    }
}

/// Divides sorted times at their long breaks. Returns the first time of each stretch, and the time that is removed up to it.
fn stretches(starts: &[i64]) -> Vec<(i64, i64)> {
    let gaps = sorted(starts.windows(2).map(|pair| pair[1] - pair[0]));
    let longest = quantile(&gaps, 0.75).saturating_mul(100).max(BREAK_MIN);
    let mut stretches = vec![(i64::MIN, starts.first().copied().unwrap_or(0))];
    for pair in starts.windows(2).filter(|pair| pair[1] - pair[0] > longest) {
        stretches.push((pair[1], stretches[stretches.len() - 1].1 + pair[1] - pair[0]));
    }
    stretches
}

/// Returns the seconds that sorted arrivals cover, without their breaks.
pub(super) fn period(starts: &[i64]) -> Option<f64> {
    let stretches = stretches(starts);
    let length = starts.last().map_or(0, |last| last - stretches[stretches.len() - 1].1) as f64 / 1e9;
    // n arrivals span n - 1 gaps.
    (length > 0.0).then(|| length * starts.len() as f64 / (starts.len() - stretches.len()) as f64)
}
