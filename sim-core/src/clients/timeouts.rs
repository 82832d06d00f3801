//! Timeouts of client attempts. Each client group keeps a FIFO list of timeouts, and only its head is on the event
//! queue.
//!
//! Most attempts complete long before they time out, so queueing every timeout would fill the event queue with stale
//! entries. Clients of a group mostly use the same timeout, so deadlines arrive in order, and stale ones are dropped
//! from the list. An out-of-order timeout gets a separate entry on the event queue. `World` handles expiry.

use std::collections::VecDeque;

use crate::types::time::Time;

/// A pending timeout of one attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PendingTimeout {
    pub(crate) at: Time,
    pub(crate) client: u32,
    /// Sequence number among the events that this client has scheduled. It orders timeouts that expire at the same
    /// time.
    pub(crate) seq: u32,
    /// The attempt that this timeout applies to.
    pub(crate) attempt: Attempt,
}

impl PendingTimeout {
    /// Returns the key by which the event queue orders entries.
    #[inline]
    fn order(&self) -> (Time, u32, u32) {
        (self.at, self.client, self.seq)
    }
}

/// Identifies one attempt of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Attempt {
    /// Id of the process that invoked the operation.
    pub(crate) process: u32,
    /// Serial number of the operation within its process.
    pub(crate) serial: u32,
    /// Number of the attempt, from 1.
    pub(crate) number: u32,
}

/// Where `TimeoutList::add` put a new timeout. This tells the caller whether to put the timeout on the event queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimeoutSlot {
    /// At the head of the list. The caller must put it on the event queue.
    Head,
    /// In the list, after other timeouts. Nothing needs scheduling yet.
    Appended,
    /// Not in the list, because it is out of order. It needs a separate event queue entry.
    OutOfOrder,
}

/// The timeouts of one client group, in expiry order. Only the first is on the event queue.
#[derive(Debug, Default)]
pub(crate) struct TimeoutList(VecDeque<PendingTimeout>);

/// Length from which a full list is purged before it grows.
const PURGE_LEN_MIN: usize = 256;

impl TimeoutList {
    /// Returns whether the list is long, and must grow to take another timeout.
    #[inline]
    pub(crate) fn is_full(&self) -> bool {
        self.0.len() == self.0.capacity() && self.0.len() >= PURGE_LEN_MIN
    }

    /// Drops the timeouts that no longer matter, so that a long timeout does not keep every attempt of a run. The head
    /// stays, because it is on the event queue, and so does the tail, which decides what is in order.
    pub(crate) fn purge(&mut self, mut matters: impl FnMut(Attempt) -> bool) {
        let (mut indexes, len) = (0.., self.0.len());
        self.0.retain(|wait| indexes.next().is_some_and(|i| i == 0 || i + 1 == len) || matters(wait.attempt));
        // Leave room for as many again, so that purging takes constant time per timeout.
        self.0.reserve(self.0.len());
    }

    /// Appends a timeout if it expires after all others in the list, and returns where it was stored.
    #[inline(always)]
    pub(crate) fn add(&mut self, wait: PendingTimeout) -> TimeoutSlot {
        let slot = match self.0.back() {
            None => TimeoutSlot::Head,
            Some(last) if last.order() < wait.order() => TimeoutSlot::Appended,
            Some(_) => return TimeoutSlot::OutOfOrder,
        };
        self.0.push_back(wait);
        slot
    }

    /// Removes the expired head of the list, and drops the following timeouts for which `matters` is false. Returns the
    /// expired attempt, and the new head for the caller to schedule.
    pub(crate) fn pop_expired(
        &mut self,
        mut matters: impl FnMut(Attempt) -> bool,
    ) -> (Option<Attempt>, Option<PendingTimeout>) {
        let first = self.0.pop_front();
        while let Some(next) = self.0.front()
            && !matters(next.attempt)
        {
            self.0.pop_front();
        }
        (first.map(|wait| wait.attempt), self.0.front().copied())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::{Attempt, PendingTimeout, TimeoutList, TimeoutSlot};
    use crate::types::time::Time;

    /// Builds a timeout at `at` for one of three clients.
    fn wait(at: u64, seq: u32) -> PendingTimeout {
        PendingTimeout {
            at: Time(at),
            client: seq * 7 % 3,
            seq,
            attempt: Attempt { process: 0, serial: seq, number: 1 },
        }
    }

    /// Simulates timeouts on an event queue, and returns those that fire while their attempt is still pending. `asked`
    /// gives each attempt's start and timeout. Even-numbered attempts complete after `over_after`, and the others never
    /// do. With `all`, every timeout gets its own queue entry.
    fn heard(asked: &[(u64, u64)], over_after: u64, all: bool) -> Vec<(Time, u32)> {
        let (mut patience, mut queue, mut heard) = (TimeoutList::default(), BTreeMap::new(), Vec::new());
        let mut asked = asked.to_vec();
        asked.sort_unstable();
        let asked: Vec<(u64, u32, u64)> =
            asked.iter().zip(1..).map(|((at, takes), seq)| (*at, seq, *takes)).collect();
        let matters = |seq: u32, now: Time| {
            let begun = asked[seq as usize - 1].0;
            seq % 2 == 1 || now.0 < begun + over_after
        };
        let mut next = asked.iter();
        let mut coming = next.next();
        loop {
            let first = queue.first_key_value().map(|((Time(at), _, seq), apart)| (*at, *seq, *apart));
            match (coming, first) {
                (Some(&(at, seq, takes)), first) if first.is_none_or(|(due, ..)| at <= due) => {
                    let wait = wait(at + takes, seq);
                    if seq % 4 == 0 {
                        patience.purge(|attempt| matters(attempt.serial, Time(at)));
                    }
                    match if all { TimeoutSlot::OutOfOrder } else { patience.add(wait) } {
                        TimeoutSlot::Appended => {}
                        slot => queue.extend([(wait.order(), slot == TimeoutSlot::OutOfOrder)]),
                    }
                    coming = next.next();
                }
                (_, Some((at, seq, apart))) => {
                    queue.pop_first();
                    let mut given_up = Some(seq);
                    if !apart {
                        let (first, next) = patience.pop_expired(|attempt| matters(attempt.serial, Time(at)));
                        given_up = first.map(|attempt| attempt.serial);
                        queue.extend(next.map(|wait| (wait.order(), false)));
                    }
                    let given_up = given_up.filter(|seq| matters(*seq, Time(at)));
                    heard.extend(given_up.map(|seq| (Time(at), seq)));
                }
                _ => return heard,
            }
        }
    }

    proptest::proptest! {
        /// Compares with a simple implementation that puts every timeout on the event queue.
        #[test]
        fn what_matters_is_heard_as_if_all_were_on_the_queue(
            asked in proptest::collection::vec((0u64..60, proptest::sample::select(vec![20u64, 20, 20, 5, 30])), 0..40),
            over_after in 0u64..40,
        ) {
            assert_eq!(heard(&asked, over_after, false), heard(&asked, over_after, true));
        }
    }

    #[test]
    fn at_one_instant_clients_come_in_their_order() {
        let mut patience = TimeoutList::default();
        // These timeouts belong to clients 0, 1 and 0.
        let [first, last, between] = [3, 1, 6].map(|seq| wait(5, seq));
        assert_eq!(patience.add(first), TimeoutSlot::Head);
        assert_eq!(patience.add(last), TimeoutSlot::Appended);
        assert_eq!(patience.add(between), TimeoutSlot::OutOfOrder);
    }

    #[test]
    fn only_the_first_of_those_in_order_is_on_the_queue() {
        let mut patience = TimeoutList::default();
        assert_eq!(patience.add(wait(5, 1)), TimeoutSlot::Head);
        assert_eq!(patience.add(wait(6, 2)), TimeoutSlot::Appended);
        assert_eq!(patience.add(wait(4, 3)), TimeoutSlot::OutOfOrder);
        assert_eq!(patience.add(wait(9, 4)), TimeoutSlot::Appended);
        assert_eq!(
            patience.pop_expired(|attempt| attempt.serial == 4),
            (Some(wait(5, 1).attempt), Some(wait(9, 4)))
        );
        assert_eq!(patience.pop_expired(|_| true), (Some(wait(9, 4).attempt), None));
        assert_eq!(patience.pop_expired(|_| true), (None, None));
        assert_eq!(patience.add(wait(1, 5)), TimeoutSlot::Head);
    }
}
