//! Request IDs that stay unique across a node's restarts, and detection of duplicate messages.
//!
//! A reply to a request from before a restart must not match a new request. The clock cannot supply such IDs, because
//! it may not advance during a restart.

use std::collections::VecDeque;

use sim_core::Rng;

/// An offset in a node's random stream beyond anything that the node will ever draw.
const PEEK_OFFSET: u64 = 1 << 48;

/// Returns the first ID for this boot. The ID is random in 0..2⁶², so the ranges of two boots almost certainly do not
/// overlap. Call this function once per boot. It does not advance `rng`, so the node must also draw a random value;
/// otherwise its next boot gets the same ID.
#[must_use]
pub(crate) fn initial_id(rng: &Rng) -> u64 {
    rng.peek(PEEK_OFFSET) >> 2
}

/// Number of recent IDs to remember. A short window suffices, because duplicates arrive close together.
const DEDUP_WINDOW: usize = 128;

/// The IDs of recently received messages, for dropping duplicates. In a multi-step exchange, replying to a duplicate
/// would start a second exchange.
#[derive(Clone, Debug, Default)]
pub(crate) struct DuplicateFilter(VecDeque<u64>);

impl DuplicateFilter {
    /// Records `number`, and returns whether it was new.
    pub(crate) fn is_new(&mut self, number: u64) -> bool {
        if self.0.contains(&number) {
            return false;
        }
        if self.0.len() == DEDUP_WINDOW {
            self.0.pop_front();
        }
        self.0.push_back(number);
        true
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Rng;

    use super::{DEDUP_WINDOW, DuplicateFilter, initial_id};

    #[test]
    fn each_boot_that_draws_begins_elsewhere_and_moves_no_draw() {
        let (mut rng, mut twin) = (Rng::from_key(1), Rng::from_key(1));
        let mut firsts: Vec<u64> = (0..1_000)
            .map(|_| {
                let first = initial_id(&rng);
                assert_eq!(rng.bits(), twin.bits());
                first
            })
            .collect();
        firsts.sort_unstable();
        assert!(firsts.windows(2).all(|pair| pair[1] - pair[0] > 1 << 32), "ranges of two lives meet");
        assert!(firsts.last().is_some_and(|last| *last < 1 << 62));
    }

    #[test]
    fn a_copy_is_told_from_its_message_until_many_others_came() {
        let mut heard = DuplicateFilter::default();
        assert!(heard.is_new(7) && !heard.is_new(7));
        assert!((100..100 + DEDUP_WINDOW as u64).all(|number| heard.is_new(number)));
        assert!(heard.is_new(7));
    }
}
