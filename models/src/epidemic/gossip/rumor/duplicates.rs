//! Detects the calls, rejections and feedback that the network has duplicated, so that each counts once.

use sim_core::Peer;

use super::node::CallNumber;

/// Number of recent calls that a node remembers. A few suffice, because duplicates arrive close together.
const DEDUP_WINDOW: usize = 4;

/// What a node remembers of its recent contacts.
pub(super) struct Duplicates {
    /// The callers of the most recently received calls, newest first. Unused entries hold this node's own ID.
    callers: [Peer; DEDUP_WINDOW],
    /// The numbers of those calls.
    numbers: [CallNumber; DEDUP_WINDOW],
    /// Bit set of this node's calls that have not been rejected, by call number modulo 64.
    open: u64,
    /// Number of times that this node has sent the rumor and not yet received feedback.
    awaited: u8,
}

impl Duplicates {
    pub(super) fn new(me: Peer) -> Duplicates {
        Duplicates {
            callers: [me; DEDUP_WINDOW],
            numbers: [CallNumber(0); DEDUP_WINDOW],
            open: 0,
            awaited: 0,
        }
    }

    /// Records a call that this node makes.
    pub(super) fn call_sent(&mut self, number: CallNumber) {
        self.open |= bit(number);
    }

    /// Records that this node sends the rumor, in a call or a reply.
    pub(super) fn rumor_sent(&mut self) {
        self.awaited = self.awaited.saturating_add(1);
    }

    /// Records a received call, and returns whether it is new.
    pub(super) fn is_new_call(&mut self, from: Peer, number: CallNumber) -> bool {
        if self.callers.iter().zip(&self.numbers).any(|call| call == (&from, &number)) {
            return false;
        }
        self.callers.copy_within(..DEDUP_WINDOW - 1, 1);
        self.numbers.copy_within(..DEDUP_WINDOW - 1, 1);
        (self.callers[0], self.numbers[0]) = (from, number);
        true
    }

    /// Records the rejection of a call, and returns whether it is new.
    pub(super) fn is_new_rejection(&mut self, number: CallNumber) -> bool {
        let was_open = self.open & bit(number) != 0;
        self.open &= !bit(number);
        was_open
    }

    /// Records feedback, and returns whether any was outstanding.
    pub(super) fn is_new_feedback(&mut self) -> bool {
        let was_awaited = self.awaited > 0;
        self.awaited -= u8::from(was_awaited);
        was_awaited
    }
}

/// Returns the bit for a call in the `open` bit set.
fn bit(number: CallNumber) -> u64 {
    1 << (number.0 % 64)
}

#[cfg(test)]
mod tests {
    use sim_core::Peer;

    use super::{CallNumber, Duplicates};

    #[test]
    fn each_message_counts_once() {
        let mut duplicates = Duplicates::new(Peer::node(0));
        let mut call = |from, number| duplicates.is_new_call(Peer::node(from), CallNumber(number));
        assert!(call(1, 7) && call(2, 7) && call(1, 8) && call(2, 8));
        assert!(!call(1, 7) && !call(2, 8));
        assert!(call(3, 7) && call(1, 7), "the oldest call has left the window");
        duplicates.call_sent(CallNumber(5));
        assert!(duplicates.is_new_rejection(CallNumber(5)) && !duplicates.is_new_rejection(CallNumber(5)));
        duplicates.rumor_sent();
        assert!(duplicates.is_new_feedback() && !duplicates.is_new_feedback());
    }
}
