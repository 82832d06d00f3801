//! The writes that callers have sent to a database, and the acknowledgements that reached them.

use sim_core::Peer;
use sim_core::collections::FxIndexMap;

use crate::interface::surviving_writes::Acknowledged;

/// An attempt as (caller, edge, number).
type AttemptId = (Peer, u16, u64);

/// The writes to one database in a run.
#[derive(Default)]
pub(crate) struct Writes {
    /// The request of each write that has reached the database's model.
    submitted: Vec<u64>,
    /// The same for each of those that the model has definitely refused.
    refused: Vec<u64>,
    /// Each acknowledgement that the database has sent, and whether its caller still waited for it when it arrived.
    acknowledgements: Vec<(Acknowledged, bool)>,
    /// The index of each acknowledgement that no caller has received.
    unreceived: FxIndexMap<AttemptId, usize>,
}

impl Writes {
    pub(crate) fn submit(&mut self, request: u64) {
        self.submitted.push(request);
    }

    pub(crate) fn refuse(&mut self, request: u64) {
        self.refused.push(request);
    }

    pub(crate) fn acknowledge(&mut self, attempt: AttemptId, write: Acknowledged) {
        self.unreceived.insert(attempt, self.acknowledgements.len());
        self.acknowledgements.push((write, false));
    }

    /// Notes that an attempt has succeeded at its caller. It may have been a read.
    pub(crate) fn receive(&mut self, attempt: AttemptId) {
        if let Some(index) = self.unreceived.swap_remove(&attempt) {
            self.acknowledgements[index].1 = true;
        }
    }

    /// Iterates over the acknowledgements that the database has sent.
    pub(crate) fn sent(&self) -> impl Iterator<Item = &Acknowledged> {
        self.acknowledgements.iter().map(|(write, _)| write)
    }

    /// Returns the acknowledgements that callers have received.
    pub(crate) fn received(&self) -> Vec<Acknowledged> {
        let received = self.acknowledgements.iter().filter(|(_, is_received)| *is_received);
        received.map(|(write, _)| write.clone()).collect()
    }

    /// Iterates over the requests with a write that may have taken effect.
    pub(crate) fn applied(&self) -> impl Iterator<Item = u64> {
        let mut refusals: FxIndexMap<u64, u32> = FxIndexMap::default();
        for request in &self.refused {
            *refusals.entry(*request).or_default() += 1;
        }
        self.submitted.iter().copied().filter(move |request| {
            let unmatched = refusals.get_mut(request).filter(|count| **count > 0);
            unmatched.map(|count| *count -= 1).is_none()
        })
    }
}
