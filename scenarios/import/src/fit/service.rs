//! The settings and figures of a service, from its capacity and its requests.

use std::collections::BTreeMap;

use sim_core::__private::{counted, duration, whole};

use super::Fitter;
use crate::capacity::{Capacity, Evidence, Limit};
use crate::recording::{Recording, Request, Role};
use crate::scenario::yaml::{Yaml, item};
use crate::scenario::{Basis, Service, WORKERS_UNKNOWN};
use crate::statistics::sorted;

impl Fitter<'_> {
    /// Returns a service without its routes.
    pub(super) fn service(&self, routes: &[u32], capacity: &Capacity) -> Service {
        let mut service = Service::new(&self.recording.service_of(routes[0]));
        let requests = || routes.iter().flat_map(|route| self.recording.requests_of(*route));
        let weight: f64 = requests().map(|request| f64::from(request.weight)).sum();
        let (work, wait) = requests()
            .map(|request| work_and_wait(self.recording, request))
            .fold((0.0, 0.0), |a, b| (a.0 + b.0, a.1 + b.1));
        let count = requests().count() as f64;
        service.summary.instances = capacity.instances;
        service.summary.rate = self.arrivals.rate(weight);
        service.summary.work_ms = Some(work / count / 1e6);
        service.summary.wait_ms = Some((wait + capacity.waited_in_transit) / count / 1e6);
        let mut by_process: BTreeMap<u32, f64> = BTreeMap::new();
        requests()
            .for_each(|request| *by_process.entry(request.process).or_default() += f64::from(request.weight));
        let busiest =
            by_process.values().fold(weight / f64::from(capacity.instances), |most, own| own.max(most));
        service.peak_rate =
            self.arrivals.rate(busiest * peak_factor(&sorted(requests().map(|one| one.start))));
        service.names_instances =
            by_process.keys().any(|index| self.recording.spans.processes[*index as usize].instance != 0);
        service.instances_source = if service.names_instances {
            "processes in the traces"
        } else {
            "guessed: the spans name no instance"
        }
        .into();
        if self.recording.route(routes[0]).role == Role::Untraced {
            service.comment =
                "not traced: its times are those of its callers' spans, with the network".into();
        }
        describe_limit(&mut service, capacity);
        let pools = capacity.pools.iter().map(|(callee, (size, evidence))| {
            let name = crate::recording::service_name(self.recording.text(*callee));
            (name, *size, format!("measured: {}", waits(evidence, "call")))
        });
        service.pools = pools.collect();
        service
    }
}

/// Returns a request's own time without waits, and the waits within its span.
pub(super) fn work_and_wait(recording: &Recording, request: &Request) -> (f64, f64) {
    let (mut own, mut waited, mut from) = (0, request.queued, request.start + request.queued);
    for call in recording.calls_of(request).iter().filter(|call| !call.detached) {
        own += ((call.start - call.waited_before).min(request.end) - from).max(0);
        waited += call.waited_before + call.waited_after;
        from = from.max(call.end + call.waited_after);
    }
    let own = (own + (request.end - from).max(0)) as f64;
    (own * f64::from(request.speed), waited as f64 + own * f64::from(1.0 - request.speed))
}

/// Returns the rate in the busiest part of the period, as a multiple of the mean. A part has 500 requests on average.
fn peak_factor(starts: &[i64]) -> f64 {
    let size = starts.len().div_ceil((starts.len() / 500).clamp(1, 20));
    let length = |part: &[i64]| (part[part.len() - 1] - part[0]).max(1) as f64 / part.len() as f64;
    starts.chunks_exact(size).map(|part| length(starts) / length(part)).fold(1.0, f64::max)
}

fn waits(evidence: &Evidence, noun: &str) -> String {
    let (waited, all, mean) = evidence.waits();
    format!("{} of {} waited, {} on average", whole(waited), counted(all, noun), duration(mean))
}

fn describe_limit(service: &mut Service, capacity: &Capacity) {
    let (basis, size, source) = match capacity.limit {
        Limit::Threads(size, evidence) => (Basis::Measured, Some(size), waits(&evidence, "request")),
        Limit::EventLoop(size, evidence) => (Basis::Measured, Some(size), waits(&evidence, "step")),
        Limit::Cores(size) => {
            (Basis::Guessed, Some(size), "work slows down as if requests shared the cores".into())
        }
        Limit::Erlang(size, wait) => (
            Basis::Guessed,
            Some(size),
            format!("Erlang's formula for the mean wait of {} in queue spans", duration(wait)),
        ),
        Limit::Plateau(size, count) => {
            let source = format!(
                "{} began just as another ended; the limit may be the callers'",
                counted(count, "request")
            );
            (Basis::Guessed, Some(size), source)
        }
        Limit::Sampled => {
            (Basis::Unknown, None, "a sample of traces does not show who waited for whom".into())
        }
        Limit::Unseen => (Basis::Unknown, None, "the traces show no queue; record a busier period".into()),
    };
    (service.summary.capacity, service.summary.concurrency, service.capacity_source) = (basis, size, source);
    let unlimited = WORKERS_UNKNOWN.max(capacity.peak.saturating_mul(4));
    let unknown = format!(
        "unknown, so nobody waits; at most {} seen at once",
        counted(capacity.peak.into(), "request")
    );
    let word = if basis == Basis::Measured { "measured" } else { "guessed" };
    match (capacity.limit, size) {
        (Limit::Cores(cores), _) => {
            service.settings.push(item("workers", Yaml::word(unlimited), unknown));
            service.settings.push(item("cores", Yaml::variant("count", Yaml::word(cores)), word));
        }
        (_, Some(workers)) => service.settings.push(item("workers", Yaml::word(workers), word)),
        (_, None) => service.settings.push(item("workers", Yaml::word(unlimited), unknown)),
    }
    if matches!(capacity.limit, Limit::EventLoop(..)) {
        service.settings.push(item(
            "threads",
            Yaml::word("Released"),
            "measured: no worker is busy during calls",
        ));
    }
}
