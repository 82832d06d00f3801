//! Scales the traces to the rates of requests that the metrics count.

use std::collections::BTreeMap;

use sim_core::types::number::{duration, percent_trimmed, short};

use super::Facts;
use crate::recording::{Origin, Recording, Role};
use crate::spans::Name;

/// The requests of one service in the traces.
#[derive(Default)]
struct Traced {
    count: f64,
    weight: f64,
    is_entry: bool,
}

fn traced(recording: &Recording) -> BTreeMap<Name, Traced> {
    let mut services: BTreeMap<Name, Traced> = BTreeMap::new();
    for request in
        recording.requests.iter().filter(|request| recording.route(request.route).role == Role::Traced)
    {
        let own = services.entry(recording.route(request.route).service).or_default();
        (own.count, own.weight) = (own.count + 1.0, own.weight + f64::from(request.weight));
        own.is_entry |= request.origin == Origin::Root;
    }
    services
}

/// Corrects the counters that cover only some of the traces' pods, and names those that cover another period.
pub(super) fn compare_coverage(
    recording: &Recording,
    facts: &mut BTreeMap<String, Facts>,
    notes: &mut Vec<String>,
) {
    if facts.values().all(|facts| facts.rate.is_none()) {
        return;
    }
    let (mut weights, mut first, mut last) = (vec![0.0; recording.spans.processes.len()], i64::MAX, i64::MIN);
    for request in
        recording.requests.iter().filter(|request| recording.route(request.route).role == Role::Traced)
    {
        weights[request.process as usize] += f64::from(request.weight);
        (first, last) = (first.min(request.start), last.max(request.end));
    }
    let (mut apart, mut longest_gap) = (Vec::new(), 0.0);
    for (name, facts) in facts {
        let Some(rate) = &mut facts.rate else { continue };
        let gap = facts
            .period
            .map_or(0.0, |(from, until)| (1e9 * from - last as f64).max(first as f64 - 1e9 * until));
        if gap > 0.0 {
            apart.push(name.as_str());
            longest_gap = gap.max(longest_gap);
        }
        let own = recording
            .spans
            .processes
            .iter()
            .zip(&weights)
            .filter(|(process, _)| recording.text(process.service) == name);
        let scraped = own.clone().filter(|(process, _)| facts.pods.contains(recording.text(process.pod)));
        let share =
            scraped.map(|(_, weight)| weight).sum::<f64>() / own.map(|(_, weight)| weight).sum::<f64>();
        if gap <= 0.0 && share > 0.0 && share < 0.99 {
            rate.value /= share;
            notes.push(format!(
                "{name}: the scraped pods handled {} of its traces, so {} is scaled up to all pods",
                percent_trimmed(share, 1),
                rate.metric
            ));
        }
    }
    notes.extend((!apart.is_empty()).then(|| {
        format!(
            "the counters of {} cover another period, {} from the traces, so the load and the share of the sample may be \
             wrong; import scrapes from around the traces, or state --sampling",
            apart.join(", "),
            duration(longest_gap)
        )
    }));
}

/// A counter knows the rate better than a sample does. Traces that are all there, or that show more, keep their rate.
pub(crate) fn apply_rates(
    recording: &mut Recording,
    facts: &BTreeMap<String, Facts>,
    notes: &mut Vec<String>,
) {
    let Some(period) =
        recording.arrivals().period.filter(|_| facts.values().any(|facts| facts.rate.is_some()))
    else {
        return;
    };
    let services = traced(recording);
    let counted = |service: &Name| facts.get(recording.text(*service))?.rate.as_ref();
    let factor = |service: &Name, own: &Traced| {
        Some(counted(service)?.value * period / own.weight).filter(|factor| factor.is_finite())
    };
    // Without a counter at an entry point, the one with the most traces stands for all.
    let with_counter = services.iter().filter(|(service, own)| factor(service, own).is_some());
    let best = with_counter.max_by(|a, b| {
        (a.1.is_entry, a.1.count).partial_cmp(&(b.1.is_entry, b.1.count)).unwrap_or(std::cmp::Ordering::Equal)
    });
    let mut factors = BTreeMap::new();
    for (service, own) in
        services.iter().filter(|(service, own)| own.is_entry || Some(*service) == best.map(|best| best.0))
    {
        let Some((factor, rate)) = factor(service, own).zip(counted(service)) else { continue };
        let kept = own.count / (factor * own.weight);
        // A counter that finds much less than the traces has missed instances or routes.
        if kept < 0.85 && factor > 0.85 && (own.weight > 1.01 * own.count || factor > 1.0) {
            factors.insert(*service, factor);
            notes.push(format!(
                "{}: {} counts {}/s, of which the traces have {}; the load follows the metric",
                recording.text(*service),
                rate.metric,
                short(rate.value),
                percent_trimmed(kept, 1)
            ));
        }
    }
    let usual = best.and_then(|(service, _)| factors.get(service)).copied().unwrap_or(1.0);
    let has_counter: Vec<Name> =
        services.keys().copied().filter(|service| counted(service).is_some()).collect();
    recording.reweigh(|recording, first| {
        let service = recording.process_of(first).service;
        factors.get(&service).copied().unwrap_or(if has_counter.contains(&service) { 1.0 } else { usual })
    });
    if !factors.is_empty() {
        let all = traced(recording);
        let sum = |part: fn(&Traced) -> f64| all.values().map(part).sum::<f64>();
        recording.counts.sampling = Some((1e6 * sum(|own| own.count) / sum(|own| own.weight)).round() / 1e6);
    }
    for (service, own) in traced(recording) {
        let (name, seen) = (recording.text(service), own.weight / period);
        let differs = |rate: f64| (rate / seen - 1.0).abs() > (4.0 / own.count.sqrt()).max(0.2);
        if let Some(rate) =
            facts.get(name).and_then(|facts| facts.rate.as_ref()).filter(|rate| differs(rate.value))
        {
            notes.push(format!(
                "{name}: {} counts {}/s, but the scenario has {}/s; the metrics cover another period, or untraced callers",
                rate.metric,
                short(rate.value),
                short(seen)
            ));
        }
    }
}
