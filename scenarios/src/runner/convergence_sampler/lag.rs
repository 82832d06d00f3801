//! Samples how far each replica's log reaches, for the metrics of lag. A run that asks for none takes no sample.

use std::collections::{BTreeMap, VecDeque};

use checks::metric::on_request::{CATCH_UP, LAG_PEAKS, REPLICA_LAG};
use sim_core::records::Record;
use sim_core::{Measure, Peer, SimDuration, Time};

use super::SAMPLES_MAX;
use crate::format::schema::Scenario;

const INTERVAL: SimDuration = SimDuration::ms(1);

/// The samples of a run so far.
#[derive(Default)]
pub(super) struct LagWatch {
    pub(super) next: Time,
    interval: SimDuration,
    /// The latest position of each replica. One that is down keeps its last.
    positions: BTreeMap<Peer, u64>,
    /// Each position of the most advanced replica that another has yet to reach, with the time of its first sample.
    fronts: VecDeque<(u64, Time)>,
    /// For each time since which an entry was missing, the last sample that lacked it.
    peaks: Vec<(Time, Time)>,
}

impl LagWatch {
    /// Returns `None` if no metric needs samples.
    pub(super) fn of(scenario: &Scenario, end: Time) -> Option<LagWatch> {
        let interval = INTERVAL.max(SimDuration(end.0 / SAMPLES_MAX));
        let is_requested = scenario.requested_metrics().any(|name| name == REPLICA_LAG || name == CATCH_UP);
        is_requested.then(|| LagWatch { interval, ..LagWatch::default() })
    }

    /// Adds the positions of the nodes that are up. A node without one is no replica.
    pub(super) fn observe(&mut self, at: Time, live: &[(Peer, Option<u64>)]) {
        self.next = at + self.interval;
        for (node, position) in live {
            match position {
                Some(position) => self.positions.insert(*node, *position),
                None => self.positions.remove(node),
            };
        }
        let front = live.iter().filter_map(|(_, position)| *position).max();
        if let Some(front) = front {
            // The front moves back if a crash or a new leader drops entries.
            let mut since = at;
            while let Some((_, first)) = self.fronts.pop_back_if(|(position, _)| *position >= front) {
                since = first;
            }
            self.fronts.push_back((front, since));
        }
        let rear = self.positions.values().copied().min().unwrap_or(u64::MAX);
        while self.fronts.pop_front_if(|(position, _)| *position <= rear).is_some() {}
        if let Some((_, since)) = self.fronts.front() {
            self.peaks.pop_if(|(earlier, _)| earlier == since);
            self.peaks.push((*since, at));
        }
    }

    pub(super) fn write_to(self, record: &mut Record) {
        let measure = |(since, at): (Time, Time)| Measure {
            at,
            node: Peer::node(0),
            value: i64::try_from(at.since(since).0).unwrap_or(i64::MAX),
        };
        if !self.positions.is_empty() {
            record.measures.insert(LAG_PEAKS.into(), self.peaks.into_iter().map(measure).collect());
        }
    }
}
