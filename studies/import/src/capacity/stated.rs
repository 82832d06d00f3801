//! Takes the waits out of a sample of traces, once a metric states the size of the pool. No trace shows who waited, but
//! Erlang's formula says how many did, and for how long.

use crate::metrics::Facts;
use crate::queueing::Queue;
use crate::recording::Recording;
use crate::statistics::{Moments, sorted};

/// Removes the waits for `workers` from the requests of a service. `rate` is that of one instance.
pub(super) fn remove_waits(recording: &mut Recording, indexes: &[u32], rate: f64, workers: u32) {
    let requests = || indexes.iter().map(|index| &recording.requests[*index as usize]);
    if requests().any(|request| request.queued > 0) {
        return;
    }
    let spans =
        Queue::of(rate, &Moments::of(&Vec::from_iter(requests().map(|request| request.end - request.start))));
    let transits = sorted(requests().map(|request| request.transit).filter(|transit| *transit >= 0));
    match spans.waits_for(workers) {
        // A web server's span begins when a thread takes the request. Nothing shows that wait at an entry point.
        Some(_) if transits.is_empty() => {}
        Some(waits) if Moments::of(&transits).mean() >= 0.5e9 * waits.mean => {
            let mut excess = 2e9 * waits.mean * transits.len() as f64;
            let median = transits[((1.0 - waits.share) * transits.len() as f64 / 2.0) as usize];
            let waited =
                transits.iter().rev().take((waits.share * transits.len() as f64) as usize).take_while(
                    |transit| {
                        excess -= (**transit - median) as f64;
                        excess >= 0.0
                    },
                );
            let unhindered = &transits[..(transits.len() - waited.count()).max(1)];
            let mut stand_ins =
                (0..).map(|draw: usize| unhindered[draw.wrapping_mul(7919) % unhindered.len()]);
            for index in indexes {
                let transit = &mut recording.requests[*index as usize].transit;
                if *transit > unhindered[unhindered.len() - 1] {
                    *transit = stand_ins.next().unwrap_or(0);
                }
            }
        }
        _ => {
            // The spans include the wait. Bisect for the work that takes as long as they do, together with its wait.
            let (mut least, mut most) = (0.0, spans.hold);
            for _ in 0..30 {
                let hold = f64::midpoint(least, most);
                let is_shorter = Queue { hold, ..spans }
                    .waits_for(workers)
                    .is_some_and(|waits| hold + waits.mean < spans.hold);
                *if is_shorter { &mut least } else { &mut most } = hold;
            }
            shorten(recording, indexes, spans.hold - most);
        }
    }
}

/// Removes the time in which requests shared a core. Processor sharing has the mean wait of exponential work.
pub(super) fn remove_sharing(recording: &mut Recording, indexes: &[u32], rate: f64, facts: &Facts) {
    let Some((cores, cpu)) = facts.cores.as_ref().zip(facts.cpu_seconds_per_request.as_ref()) else { return };
    if let Some(waits) = (Queue { rate, hold: cpu.value, variability: 1.0 }).waits_for(cores.value) {
        let (own, on_core) = (own_seconds(recording, indexes), cpu.value + waits.mean);
        let within = waits.mean * (own / on_core).min(1.0);
        shorten(recording, indexes, within);
        // The CPU time outside the spans, such as the web server's, has waited too. Callers saw that as transit.
        let transits = indexes.iter().map(|index| recording.requests[*index as usize].transit);
        let transit = Moments::of(&Vec::from_iter(transits.filter(|transit| *transit >= 0))).mean() / 1e9;
        let share = (1.0 - (waits.mean - within) / transit.max(1e-9)).max(cpu.value / on_core);
        for index in indexes {
            let transit = &mut recording.requests[*index as usize].transit;
            *transit = (*transit).min((*transit as f64 * share) as i64).max((*transit).min(0));
        }
    }
}

fn own_seconds(recording: &Recording, indexes: &[u32]) -> f64 {
    let own = |index: &u32| recording.work_and_wait(&recording.requests[*index as usize]).0;
    indexes.iter().map(own).sum::<f64>() / indexes.len() as f64 / 1e9
}

/// Shortens the requests' own time by `seconds` on average.
fn shorten(recording: &mut Recording, indexes: &[u32], seconds: f64) {
    let speed = (1.0 - seconds / own_seconds(recording, indexes).max(1e-9)).clamp(0.02, 1.0) as f32;
    indexes.iter().for_each(|index| recording.requests[*index as usize].speed *= speed);
}
