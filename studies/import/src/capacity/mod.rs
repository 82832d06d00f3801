//! Separates waiting from work: estimates each service's concurrency, and notes the waits in its requests and calls.

mod replay;
mod sharing;
mod stated;

use std::collections::BTreeMap;

use crate::metrics::{Facts, Stated};
use crate::queueing::Queue;
use crate::recording::{NONE, Origin, Recording, Request, Role};
use crate::spans::Name;
use crate::statistics::{Moments, peak_overlap, quantile, sorted, thinned};
pub(crate) use replay::Evidence;
use replay::{Job, Jobs, Start};
use sharing::Shared;

/// What limits the concurrency of an instance, and how the traces show it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Limit {
    /// Workers that a request keeps during its calls.
    Threads(u32, Evidence),
    /// Workers that a request leaves during its calls.
    EventLoop(u32, Evidence),
    /// Cores that all requests share.
    Cores(u32),
    /// Workers with which Erlang's formula gives the mean length of the queue spans, in nanoseconds.
    Erlang(u32, f64),
    /// A peak that this many requests reached just as another request left.
    Plateau(u32, u64),
    /// The traces are a sample, so they do not show who waited for whom.
    Sampled,
    Unseen,
}

pub(crate) struct Capacity {
    pub(crate) instances: u32,
    /// Most requests in one instance at the same time.
    pub(crate) peak: u32,
    /// Fewest workers that the traces allow: with fewer, so many requests would have waited that they would show it.
    pub(crate) workers_min: u32,
    pub(crate) facts: Facts,
    pub(crate) limit: Limit,
    /// Sum of the waits before the service's own spans, in nanoseconds.
    pub(crate) waited_in_transit: f64,
    /// Connection pools, by the service that they lead to.
    pub(crate) pools: BTreeMap<Name, (u32, Evidence)>,
}

/// The requests of a service, for each of its processes.
pub(crate) type Instances = Vec<Vec<u32>>;

/// Returns the capacity of each service, and writes the waits into the recording. `facts` are those of the metrics.
pub(crate) fn estimate(
    recording: &mut Recording,
    facts: &BTreeMap<String, Facts>,
) -> BTreeMap<Name, Capacity> {
    let mut services: BTreeMap<Name, BTreeMap<u32, Vec<u32>>> = BTreeMap::new();
    for (index, request) in (0..).zip(&recording.requests) {
        let route = recording.route(request.route);
        if matches!(route.role, Role::Traced | Role::Untraced) {
            services.entry(route.service).or_default().entry(request.process).or_default().push(index);
        }
    }
    let period = facts.values().next().and_then(|_| recording.arrivals().period);
    let capacity = |(service, processes): (Name, BTreeMap<u32, Vec<u32>>)| {
        let facts = facts.get(recording.text(service)).cloned().unwrap_or_default();
        (service, of_service(recording, &processes.into_values().collect(), facts, period))
    };
    services.into_iter().map(capacity).collect()
}

fn of_service(
    recording: &mut Recording,
    instances: &Instances,
    mut facts: Facts,
    period: Option<f64>,
) -> Capacity {
    let all = instances.concat();
    let rate = period.map(|period| {
        requests(recording, &all).map(|request| f64::from(request.weight)).sum::<f64>() / period
    });
    let by_traces =
        facts.busy_cores.clone().zip(rate).map(|(cores, rate)| Stated { value: cores.value / rate, ..cores });
    facts.cpu_seconds_per_request = facts.cpu_seconds_per_request.or(by_traces);
    let is_sampled = any(recording, instances, |request| request.weight > 1.01);
    let as_called = |recording: &Recording| -> f64 {
        let all = instances.iter().flat_map(|own| requests(recording, own));
        all.map(|request| (request.transit + request.end - request.start) as f64).sum()
    };
    let (before, count) = (as_called(recording), count_instances(recording, instances));
    let (mut limit, mut pools) = (None, BTreeMap::new());
    if !is_sampled {
        limit = threads(recording, instances);
        // A wait for a connection would otherwise look like work in a single slot.
        pools = connection_pools(recording, instances);
        limit =
            limit.or_else(|| own_time_limit(recording, instances)).or_else(|| plateau(recording, instances));
    }
    if let Some(rate) = rate.filter(|_| limit.is_none()) {
        let rate = rate / f64::from(facts.instances.unwrap_or(1).max(count));
        stated::remove_sharing(recording, &all, rate, &facts);
        facts
            .workers
            .iter()
            .filter(|_| is_sampled)
            .for_each(|workers| stated::remove_waits(recording, &all, rate, workers.value));
    }
    let limit = limit.or_else(|| erlang(recording, instances)).unwrap_or(if is_sampled {
        Limit::Sampled
    } else {
        Limit::Unseen
    });
    let peak =
        instances.iter().map(|own| peak_overlap(requests(recording, own).map(|one| (one.start, one.end))));
    Capacity {
        instances: count,
        peak: peak.max().unwrap_or(1),
        workers_min: if matches!(limit, Limit::Unseen) { workers_min(recording, instances) } else { 1 },
        facts,
        limit,
        waited_in_transit: before - as_called(recording),
        pools,
    }
}

/// Returns one more than the number of requests that a tenth of the arrivals, and at least 200, found in their instance.
fn workers_min(recording: &Recording, instances: &Instances) -> u32 {
    let mut found = Vec::new();
    for own in instances {
        let starts = sorted(requests(recording, own).map(|request| request.start));
        let mut ends = sorted(requests(recording, own).map(|request| request.end)).into_iter().peekable();
        let mut ended = 0;
        for (started, start) in (0..).zip(starts) {
            ended += std::iter::from_fn(|| ends.next_if(|end| *end <= start)).count() as i64;
            found.push((started - ended).max(0));
        }
    }
    let Some(rank) = found.len().checked_sub((found.len() / 10).max(200)) else { return 1 };
    *found.select_nth_unstable(rank).1 as u32 + 1
}

fn requests<'a>(recording: &'a Recording, indexes: &'a [u32]) -> impl Iterator<Item = &'a Request> + Clone {
    indexes.iter().map(|index| &recording.requests[*index as usize])
}

fn any(recording: &Recording, instances: &Instances, test: fn(&Request) -> bool) -> bool {
    instances.iter().any(|own| requests(recording, own).any(test))
}

/// Returns the usual number of processes that were alive. A restarted pod has a new name.
pub(crate) fn count_instances(recording: &Recording, instances: &Instances) -> u32 {
    // A few requests for each process do not show how long it lives.
    if instances.iter().map(Vec::len).sum::<usize>() < 10 * instances.len() {
        return instances.len() as u32;
    }
    let life = |own: &Vec<u32>| {
        let own = requests(recording, own);
        own.fold((i64::MAX, i64::MIN), |(first, last), request| {
            (first.min(request.start), last.max(request.end))
        })
    };
    let lives: Vec<(i64, i64)> = instances.iter().map(life).collect();
    let starts = instances
        .iter()
        .flat_map(|own| thinned(own, 1000))
        .map(|index| recording.requests[*index as usize].start);
    let starts = sorted(starts);
    let alive = |share: f64| {
        lives.iter().filter(|(first, last)| (first..=last).contains(&&quantile(&starts, share))).count()
            as i64
    };
    quantile(&sorted([0.3, 0.4, 0.5, 0.6, 0.7].map(alive)), 0.5).max(1) as u32
}

/// Builds the jobs of each instance with `add`, which gets a request and a job that spans it.
fn jobs(
    recording: &Recording,
    instances: &Instances,
    add: impl Fn(&Request, Job, &mut Vec<Job>),
) -> Vec<Vec<Job>> {
    let of = |own: &Vec<u32>| {
        let mut jobs = Vec::with_capacity(own.len());
        for (index, request) in own.iter().zip(requests(recording, own)) {
            let Request { start, end, failed, .. } = *request;
            add(
                request,
                Job { arrival: start, bound: start, end, failed, request: *index, call: NONE },
                &mut jobs,
            );
        }
        jobs
    };
    instances.iter().map(of).collect()
}

/// Looks for workers that requests keep. The wait can be in a queue span, within the request's span, or before it.
fn threads(recording: &mut Recording, instances: &Instances) -> Option<Limit> {
    if any(recording, instances, |request| request.queued > 0) {
        let queue_spans = jobs(recording, instances, |one, job, all| {
            all.push(Job { bound: one.start + one.queued, ..job })
        });
        if let Some((size, evidence)) = Jobs::new(queue_spans, Start::Known).size() {
            return Some(Limit::Threads(size, evidence));
        }
    } else {
        let within_span = jobs(recording, instances, |request, job, all| {
            let first = recording.calls_of(request).first().map_or(request.end, |call| call.start);
            all.push(Job { bound: first.clamp(request.start, request.end), ..job });
        });
        let within_span = Jobs::new(within_span, Start::Hidden);
        if let Some((size, evidence)) = within_span.size() {
            within_span.waits(size, |job, wait| recording.requests[job.request as usize].queued = wait);
            return Some(Limit::Threads(size, evidence));
        }
    }
    let before_span = jobs(recording, instances, |one, job, all| {
        all.push(Job { arrival: one.start - one.transit.max(0), ..job })
    });
    let before_span = Jobs::new(before_span, Start::Known);
    let (size, evidence) = before_span.size()?;
    before_span.waits(size, |job, wait| recording.requests[job.request as usize].transit -= wait);
    // The worker reads the request before the span begins, and writes the reply after it ends. That is work too.
    for index in instances.iter().flatten() {
        let request = &mut recording.requests[*index as usize];
        let outside = evidence.handover().min(request.transit).max(0);
        (request.end, request.transit) = (request.end + outside, request.transit - outside);
    }
    Some(Limit::Threads(size, evidence))
}

/// Guesses the workers of a service whose queue no span shows, because nobody traces the calls to it.
fn plateau(recording: &Recording, instances: &Instances) -> Option<Limit> {
    if any(recording, instances, |request| request.queued > 0 || request.origin == Origin::Called) {
        return None;
    }
    let (size, handovers) =
        Jobs::new(jobs(recording, instances, |_, job, all| all.push(job)), Start::Known).plateau()?;
    Some(Limit::Plateau(size, handovers))
}

/// Looks for a limit that applies only between a request's calls.
fn own_time_limit(recording: &mut Recording, instances: &Instances) -> Option<Limit> {
    let stretches = jobs(recording, instances, |request, job, all| {
        let (mut from, mut call) = (request.start, NONE);
        let calls = request.calls.clone().zip(recording.calls_of(request)).filter(|(_, call)| !call.detached);
        for (index, start, end) in calls
            .map(|(index, call)| (index, call.start - call.waited_before, call.end))
            .chain([(NONE, request.end, 0)])
        {
            if start > from {
                all.push(Job { arrival: from, bound: start, end: start, call, ..job });
            }
            if end > from {
                (from, call) = (end, index);
            }
        }
    });
    let has_calls = any(recording, instances, |request| !request.calls.is_empty());
    if let Some(event_loop) = has_calls.then(|| Jobs::new(stretches.clone(), Start::Hidden))
        && let Some((size, evidence)) = event_loop.size()
    {
        event_loop.waits(size, |job, wait| match job.call {
            NONE => recording.requests[job.request as usize].queued = wait,
            call => recording.calls[call as usize].waited_after = wait,
        });
        return Some(Limit::EventLoop(size, evidence));
    }
    if any(recording, instances, |request| request.queued > 0) {
        return None;
    }
    let shared = Shared::new(&stretches);
    let cores = shared.cores()?;
    let mut times: BTreeMap<u32, (f64, f64)> = BTreeMap::new();
    shared.replay(cores, |job, _, work| {
        let (cpu, wall) = times.entry(job.request).or_default();
        (*cpu, *wall) = (*cpu + work, *wall + (job.end - job.arrival) as f64);
    });
    times
        .iter()
        .for_each(|(request, (cpu, wall))| recording.requests[*request as usize].speed = (cpu / wall) as f32);
    Some(Limit::Cores(cores))
}

/// Guesses the workers from the mean length of the queue spans.
fn erlang(recording: &Recording, instances: &Instances) -> Option<Limit> {
    let all = || instances.iter().flat_map(|own| requests(recording, own));
    let (mut waits, mut holds, mut weight) = (Moments::default(), Moments::default(), 0.0);
    for request in all() {
        let hold = (request.end - request.start - request.queued) as f64;
        waits.add(request.queued as f64);
        holds.add(hold);
        weight += f64::from(request.weight);
    }
    let period = all().map(|request| request.end).max()?
        - all().map(|request| request.start + request.queued).min()?;
    if waits.count < 20.0 || waits.mean() <= 0.01 * holds.mean() || holds.mean() <= 0.0 {
        return None;
    }
    let rate = 1e9 * weight / period.max(1) as f64 / f64::from(count_instances(recording, instances));
    let distance = |seconds: f64| libm::log(1e9 * seconds / waits.mean()).abs();
    let workers =
        Queue::of(rate, &holds).waits().min_by(|a, b| distance(a.mean).total_cmp(&distance(b.mean)))?.workers;
    let at_work =
        |own: &Vec<u32>| peak_overlap(requests(recording, own).map(|one| (one.start + one.queued, one.end)));
    Some(Limit::Erlang(instances.iter().map(at_work).fold(workers, u32::max), waits.mean()))
}

/// Finds the callees whose client spans never exceed a number, and begin late when that number is reached.
fn connection_pools(recording: &mut Recording, instances: &Instances) -> BTreeMap<Name, (u32, Evidence)> {
    let calls = jobs(recording, instances, |request, job, all| {
        let own = recording.calls_of(request);
        let mut ready = request.start + request.queued;
        for (index, call) in request.calls.clone().zip(own).filter(|(_, call)| call.has_span) {
            all.push(Job {
                arrival: ready.min(call.start),
                bound: call.start,
                end: call.end,
                failed: false,
                call: index,
                ..job
            });
            ready = ready.max(call.end);
        }
    });
    let mut by_callee: BTreeMap<Name, Vec<Vec<Job>>> = BTreeMap::new();
    for (instance, job) in
        calls.iter().enumerate().flat_map(|(at, jobs)| jobs.iter().map(move |job| (at, job)))
    {
        let callee = recording.route(recording.calls[job.call as usize].target);
        if callee.role != Role::Topic {
            by_callee.entry(callee.service).or_insert_with(|| vec![Vec::new(); calls.len()])[instance]
                .push(*job);
        }
    }
    let pool = |(callee, jobs): (Name, Vec<Vec<Job>>)| {
        let jobs = Jobs::new(jobs, Start::Known);
        let (size, evidence) = jobs.size()?;
        jobs.waits(size, |job, wait| recording.calls[job.call as usize].waited_before = wait);
        Some((callee, (size, evidence)))
    };
    by_callee.into_iter().filter_map(pool).collect()
}
