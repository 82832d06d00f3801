//! Corrects the rates of exports that cover different periods, such as the newest 500 traces of each service.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::types::number::{counted, short};

use super::arrivals::period;
use super::{Origin, Recording, Request};
use crate::spans::{Export, Name};
use crate::statistics::sorted;

/// Nanoseconds by which clocks, and the ends of exports that were made together, may differ.
const SLACK: i64 = 2_000_000_000;

/// Fewest traces that show a rate of their own.
const TRACES_MIN: usize = 20;

pub(super) fn align(recording: &mut Recording) {
    if recording.spans.exports.is_empty() {
        return;
    }
    drop_uncovered_orphans(recording);
    stretch_short_exports(recording);
    note_nested_exports(recording);
}

/// The time that the files of an entry point cover.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Coverage {
    service: Name,
    length_ns: i64,
    /// Whether other routes of the service have files of a much longer period.
    is_of_routes: bool,
}

impl Coverage {
    /// `services` caches the nanoseconds that the files of each service cover.
    fn of(
        exports: &[Export],
        route @ (service, _): (Name, Name),
        services: &mut BTreeMap<Name, i64>,
    ) -> Coverage {
        let of_service = *services
            .entry(service)
            .or_insert_with(|| length(covering(exports, |export| export.services.contains(&service))));
        // Only a longer file can hide a route's period. This spares the search among the many files of a rotation.
        let has_route = |export: &Export| export.routes.contains(&route);
        let own = length(exports.iter().filter(|export| has_route(export)));
        let has_longer = exports.iter().any(|export| duration(export) > own);
        let of_route = if has_longer { length(covering(exports, has_route)) } else { of_service };
        let is_of_routes = (1..of_service / 2).contains(&of_route);
        Coverage { service, length_ns: if is_of_routes { of_route } else { of_service }, is_of_routes }
    }
}

/// A callee's file can cover more time than those of its callers. Its requests in that time are no load from outside.
fn drop_uncovered_orphans(recording: &mut Recording) {
    let exports = &recording.spans.exports;
    let first = exports.iter().map(|export| export.period.0).min().unwrap_or(0) - SLACK;
    let last = exports.iter().map(|export| export.period.1).max().unwrap_or(0) + SLACK;
    let is_outside =
        |request: &Request| request.origin == Origin::Orphan && !(first..=last).contains(&request.start);
    let is_usually_called = |route: u32| {
        let within = recording.requests_of(route).filter(|request| !is_outside(request));
        within.map(|request| if request.origin == Origin::Called { 1 } else { -1 }).sum::<i64>() > 0
    };
    let called: Vec<bool> = (0..recording.routes.len() as u32).map(is_usually_called).collect();
    let is_dropped = |request: &Request| is_outside(request) && called[request.route as usize];
    let count = recording.requests.iter().filter(|request| is_dropped(request)).count() as u64;
    if count > 0 {
        recording.reweigh(|_, request| if is_dropped(request) { 0.0 } else { 1.0 });
        recording.remarks.push(format!(
            "{} outside the period of their callers' files: used for times, but not for rates",
            counted(count, "request")
        ));
    }
}

/// Gives each entry point whose files cover only a part of the period the rate of that part.
fn stretch_short_exports(recording: &mut Recording) {
    let exports = &recording.spans.exports;
    let all = length(exports.iter());
    if all == 0 || exports.iter().all(|export| export.routes == exports[0].routes) {
        return;
    }
    let (mut coverages, mut services) = (BTreeMap::new(), BTreeMap::new());
    let mut roots: BTreeMap<Coverage, Vec<i64>> = BTreeMap::new();
    for request in recording.requests.iter().filter(|request| request.origin == Origin::Root) {
        let route = route_of(recording, request);
        let coverage = *coverages.entry(route).or_insert_with(|| Coverage::of(exports, route, &mut services));
        roots.entry(coverage).or_default().push(request.start);
    }
    roots.retain(|coverage, starts| starts.len() >= TRACES_MIN && all - coverage.length_ns > all / 10);
    let Some(whole) = roots.keys().next().and_then(|_| recording.arrivals().period) else { return };
    let (mut factors, mut remarks) = (BTreeMap::new(), Vec::new());
    for (coverage, starts) in roots {
        let Some(own) = period(&sorted(starts.iter().copied())).filter(|own| *own < whole) else { continue };
        if (all - coverage.length_ns) as f64 / 1e9 > 10.0 * own / starts.len() as f64 {
            factors.insert(coverage, whole / own);
            let files = if coverage.is_of_routes { "the files of some routes" } else { "its files" };
            remarks.push(format!(
                "{}: {files} cover a period of {} s, and all files {} s; the rate in its own period counts \
                 for the whole",
                recording.text(coverage.service),
                short(own),
                short(whole)
            ));
        }
    }
    remarks.sort();
    recording.reweigh(|recording, first| {
        let route = route_of(recording, first);
        let of_service = || factors.keys().find(|other| other.service == route.0 && !other.is_of_routes);
        *coverages.get(&route).or_else(of_service).and_then(|coverage| factors.get(coverage)).unwrap_or(&1.0)
    });
    recording.partial = factors.into_keys().map(|coverage| coverage.service).collect();
    recording.remarks.extend(remarks);
}

fn route_of(recording: &Recording, request: &Request) -> (Name, Name) {
    (recording.process_of(request).service, recording.route(request.route).operation)
}

/// Notes each service with a route in a short file and in a much longer one around it. No correction is safe, because
/// the short file can be a second query, or all that a short-lived pod has written.
fn note_nested_exports(recording: &mut Recording) {
    let exports = &recording.spans.exports;
    let mut services = BTreeSet::new();
    let least = (length(exports.iter()) / 10).max(SLACK);
    for outer in exports.iter().filter(|export| duration(export) > least) {
        let is_inner = |inner: &&Export| {
            duration(inner) < duration(outer) / 2
                && overlap(inner, outer)
                && !inner.routes.is_disjoint(&outer.routes)
        };
        let inner = exports.iter().filter(is_inner);
        // Short files that fill the period are a rotation.
        if length(inner.clone()) < duration(outer) / 2 {
            let shared = inner.flat_map(|inner| inner.routes.intersection(&outer.routes));
            services.extend(shared.map(|(service, _)| recording.spans.text(*service)));
        }
    }
    let doubt =
        "files of different periods have the same route, so its rate may be too low; export one period";
    recording.remarks.extend(services.into_iter().map(|service| format!("{service}: {doubt}")));
}

/// Returns the files that would show some traces: those that have them, and other parts of the same rotation. Such a
/// part has a service in common with them, and covers another time.
fn covering(exports: &[Export], has_traces: impl Fn(&Export) -> bool) -> impl Iterator<Item = &Export> {
    let (own, mut others): (Vec<_>, Vec<_>) = exports.iter().partition(|export| has_traces(export));
    others.retain(|other| {
        own.iter().any(|export| !export.services.is_disjoint(&other.services))
            && !own.iter().any(|export| overlap(export, other))
    });
    own.into_iter().chain(others)
}

fn duration(export: &Export) -> i64 {
    export.period.1 - export.period.0
}

/// Returns whether most of the shorter file's period lies within that of the other.
fn overlap(a: &Export, b: &Export) -> bool {
    a.period.1.min(b.period.1) - a.period.0.max(b.period.0) > duration(a).min(duration(b)) / 2
}

/// Returns the nanoseconds that at least one of the files covers.
fn length<'a>(exports: impl Iterator<Item = &'a Export>) -> i64 {
    let mut periods: Vec<(i64, i64)> = exports.map(|export| export.period).collect();
    periods.sort_unstable();
    let add = |(sum, reached): (i64, i64), (first, last): (i64, i64)| {
        (sum + (last - first.max(reached)).max(0), reached.max(last))
    };
    periods.into_iter().fold((0, 0), add).0
}
