//! A client's attempts at one write, told apart by the replicas, so that a write that is tried again through another
//! coordinator takes effect once. Only under [`super::versions::Versions::Numbered`], whose registers are linearizable.
//!
//! A replica remembers of each process its latest write of a key, the latest attempt at it, and whether one arrived. A later
//! attempt asks all replicas first, and each promises to take in no earlier attempt from then on. If one has arrived
//! anywhere, what was read holds the write or something newer, and is written back; nothing new is written. If it has
//! arrived nowhere it never will, and the attempt writes. Where a silent replica may have it, nobody can tell without
//! consensus, and the attempt fails. An attempt whose predecessors were all refused needs none of this, for they did nothing.
//! Not modelled: attempts that only a node which was removed for good has seen.

use sim_core::sorted::SortedMap;

use super::versions::Object;

/// One attempt of a client at a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Attempt {
    /// The client's process, which has one operation at a time.
    pub process: u32,
    /// The operation's number there.
    pub serial: u32,
    /// Which attempt at it, from 1.
    pub number: u32,
}

/// What a replica remembers of a process's latest write of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Latest {
    /// The latest attempt that it heard of.
    pub(super) attempt: Attempt,
    /// Whether this or an earlier one arrived.
    pub(super) arrived: bool,
}

/// What a replica remembers of all.
#[derive(Clone, Debug, Default)]
pub(super) struct Attempts(SortedMap<(Object, u32), Latest>);

impl Attempts {
    /// Goes on from what is on the disk.
    pub(super) fn restore(&mut self, object: Object, latest: Latest) {
        self.0.insert((object, latest.attempt.process), latest);
    }

    /// An attempt arrives, or a later one asks for those before it. What is remembered from now on; `None` if a later one
    /// was here before, so that this one comes too late.
    pub(super) fn hear(&mut self, object: Object, attempt: Attempt, arrives: bool) -> Option<Latest> {
        let place = (object, attempt.process);
        let known = self.0.get(&place).copied();
        let order = |attempt: Attempt| (attempt.serial, attempt.number);
        if known.is_some_and(|known| order(known.attempt) > order(attempt)) {
            return None;
        }
        let before = known.is_some_and(|known| known.attempt.serial == attempt.serial && known.arrived);
        let latest = Latest { attempt, arrived: arrives || before };
        self.0.insert(place, latest);
        Some(latest)
    }
}

#[cfg(test)]
mod tests {
    use super::{Attempt, Attempts};

    #[test]
    fn a_later_attempt_learns_of_earlier_ones_and_keeps_them_out() {
        let mut attempts = Attempts::default();
        let attempt = |serial, number| Attempt { process: 7, serial, number };
        let mut hear = |serial, number, arrives| {
            attempts.hear(None, attempt(serial, number), arrives).map(|latest| latest.arrived)
        };
        assert_eq!(hear(1, 2, false), Some(false), "no trace of the first");
        assert_eq!(hear(1, 1, true), None, "which comes too late");
        assert_eq!(hear(1, 2, true), Some(true));
        assert_eq!(hear(1, 3, false), Some(true), "the second arrived");
        assert_eq!(hear(2, 1, true), Some(true));
        assert_eq!(hear(3, 2, false), Some(false), "of this operation nothing did");
        assert_eq!(hear(2, 1, true), None);
    }
}
