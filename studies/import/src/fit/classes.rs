//! Finds requests that are slow in several services at once, as when they ask for more items.
//!
//! Independent draws would make such traces too alike: the median too high and the tail too short. The heavier half of
//! the traces therefore gets its own times, and the request's key selects the half in all services.

use crate::recording::{NONE, Origin, Recording};
use crate::statistics::{Moments, quantile, sorted};

/// Least mean rank correlation between the own times within a trace.
const CORRELATION_MIN: f64 = 0.2;
const TRACES_MIN: usize = 200;

#[derive(Default)]
pub(super) struct Classes {
    /// For each request, whether its trace is in the heavier half. `None` if its entry point has no classes.
    pub(super) is_heavy: Vec<Option<bool>>,
    /// Least difference between the halves' means, in nanoseconds, for which a step tells them apart.
    pub(super) difference_min: f64,
}

pub(super) fn classify(recording: &Recording) -> Classes {
    let ranks = ranks(recording);
    let mut classes = Classes { is_heavy: vec![None; ranks.len()], difference_min: f64::MAX };
    let mut members = Vec::new();
    for requests in &recording.by_route {
        let roots: Vec<u32> = requests
            .iter()
            .copied()
            .filter(|index| recording.requests[*index as usize].origin == Origin::Root)
            .collect();
        if roots.len() < TRACES_MIN {
            continue;
        }
        // The sums of the products of two ranks, and of the squares, each weighted so that they compare.
        let (mut products, mut squares, mut scores) = (0.0, 0.0, Vec::new());
        for root in &roots {
            trace_of(recording, *root, &mut members);
            let mut own = Moments::default();
            members
                .iter()
                .map(|index| ranks[*index as usize])
                .filter(|rank| *rank != 0.0)
                .for_each(|rank| own.add(rank.into()));
            let square = own.variance() + own.mean() * own.mean();
            if own.count > 1.0 {
                products += (own.count * own.mean() * own.mean() - square) / (own.count - 1.0);
                squares += square;
            }
            scores.push((own.mean() * 1e6) as i64);
        }
        if products <= CORRELATION_MIN * squares {
            continue;
        }
        let median = quantile(&sorted(scores.iter().copied()), 0.5);
        for (root, score) in roots.iter().zip(scores) {
            trace_of(recording, *root, &mut members);
            members.iter().for_each(|index| classes.is_heavy[*index as usize] = Some(score > median));
        }
        let lengths =
            roots.iter().map(|root| &recording.requests[*root as usize]).map(|root| root.end - root.start);
        classes.difference_min = classes.difference_min.min(0.05 * quantile(&sorted(lengths), 0.5) as f64);
    }
    classes
}

/// Returns the rank of each request's own time within its route, from -0.5 to 0.5. Equal times share a rank.
fn ranks(recording: &Recording) -> Vec<f32> {
    let mut ranks = vec![0.0; recording.requests.len()];
    for requests in &recording.by_route {
        let own =
            |index: &u32| (recording.work_and_wait(&recording.requests[*index as usize]).0 as i64, *index);
        let mut times: Vec<(i64, u32)> = requests.iter().map(own).collect();
        times.sort_unstable();
        let mut before = 0;
        for equal in times.chunk_by(|a, b| a.0 == b.0) {
            let rank = (before as f64 + equal.len() as f64 / 2.0) / times.len() as f64 - 0.5;
            equal.iter().for_each(|(_, index)| ranks[*index as usize] = rank as f32);
            before += equal.len();
        }
    }
    ranks
}

/// Collects a request and all that it causes.
fn trace_of(recording: &Recording, root: u32, members: &mut Vec<u32>) {
    members.clear();
    members.push(root);
    let mut next = 0;
    while let Some(index) = members.get(next) {
        let calls = recording.calls_of(&recording.requests[*index as usize]);
        members.extend(calls.iter().map(|call| call.request).filter(|callee| *callee != NONE));
        next += 1;
    }
}
