//! The endpoints as callers and proxies know them: each change reaches them after a delay.

use std::collections::VecDeque;

use sim_core::{SimDuration, Time};

/// The default of `endpoint_delay`. kube-proxy applies changes at most once in this time (kubernetes/kubernetes#92836).
pub(in crate::services) const ENDPOINT_DELAY: SimDuration = SimDuration::secs(1);

#[derive(Debug)]
pub(super) struct Propagation {
    /// The lists of ready instances that are on their way, each with the time of its change.
    pending: VecDeque<(Time, Vec<u32>)>,
    arrived: Vec<u32>,
    /// Number of lists that have arrived.
    version: u64,
}

impl Propagation {
    pub(super) fn new(ready: Vec<u32>) -> Propagation {
        Propagation { pending: VecDeque::new(), arrived: ready, version: 1 }
    }

    pub(super) fn publish(&mut self, ready: Vec<u32>, now: Time) {
        if *self.pending.back().map_or(&self.arrived, |(_, last)| last) != ready {
            self.pending.push_back((now, ready));
        }
    }

    /// Returns the latest list that has arrived, unless that is version `known`, and updates `known`.
    pub(super) fn look_up(&mut self, known: &mut u64, delay: SimDuration, now: Time) -> Option<Vec<u32>> {
        while let Some((_, ready)) = self.pending.pop_front_if(|(changed, _)| *changed + delay <= now) {
            self.arrived = ready;
            self.version += 1;
        }
        (std::mem::replace(known, self.version) != self.version).then(|| self.arrived.clone())
    }
}
