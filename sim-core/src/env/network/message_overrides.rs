//! Interventions that drop, delay or duplicate one specific message. They override what the link decided for that
//! message. This module also logs the messages that links lost or duplicated.

use indexmap::IndexMap;

use super::{DropReason, MessageDelivery, Network};
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

/// Numbers each message by link and kind. Exists only in runs that override individual messages or log lost and
/// duplicated ones.
#[derive(Debug, Default)]
pub(crate) struct MessageTracker {
    counts: IndexMap<(Peer, Peer, &'static str), u64>,
    pub(crate) overrides: Vec<MessageOverride>,
    /// The messages that links lost or duplicated, if the run records them.
    pub(crate) anomalies: Option<Vec<LinkAnomaly>>,
}

/// An override of one message's delivery.
#[derive(Debug)]
pub(crate) struct MessageOverride {
    pub(crate) message: MessageKey,
    pub(crate) act: OverrideAction,
    /// Time at which the override applied, which is when the message was sent. `None` until then.
    pub(crate) applied: Option<Time>,
    /// Index of the intervention in the run record.
    pub(crate) line: usize,
}

/// Identifies one message of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MessageKey {
    pub(crate) from: Peer,
    pub(crate) to: Peer,
    pub(crate) kind: String,
    /// Sequence number among the messages of this kind on this link, from 1.
    pub(crate) number: u64,
}

/// A message that its link lost or duplicated, with the override that would reproduce this.
pub(crate) type LinkAnomaly = (MessageKey, OverrideAction);

/// The action that an override applies to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OverrideAction {
    Drop,
    Delay(SimDuration),
    Deliver(SimDuration),
    Duplicate(SimDuration),
}

impl Network {
    /// Returns the message tracker, enabling it if needed. Enable it before the first message is sent.
    pub(crate) fn message_tracker(&mut self) -> &mut MessageTracker {
        // Disable the fast paths, which bypass per-message tracking.
        (self.fast_path, self.reliable_latency) = (None, None);
        self.tracked.get_or_insert_default()
    }

    /// Numbers a message that waits behind a lost one, so that later messages keep their numbers.
    pub(crate) fn number_message(&mut self, (from, to): (Peer, Peer), kind: &'static str) {
        if let Some(tracker) = &mut self.tracked {
            *tracker.counts.entry((from, to, kind)).or_insert(0) += 1;
        }
    }

    /// Numbers a message, logs its loss or duplication, and applies any overrides to its delivery.
    #[cold]
    #[inline(never)]
    pub(super) fn track_message(
        &mut self,
        (from, to): (Peer, Peer),
        kind: &'static str,
        mut delivery: MessageDelivery,
        now: Time,
    ) -> MessageDelivery {
        let Some(mut singles) = self.tracked.take() else { return delivery };
        let number = singles.counts.entry((from, to, kind)).or_insert(0);
        *number += 1;
        if let Some(noted) = &mut singles.anomalies
            && let Some(act) = equivalent_override(&delivery)
        {
            noted.push((MessageKey { from, to, kind: kind.to_string(), number: *number }, act));
        }
        let is_target =
            |key: &MessageKey| key.number == *number && (key.from, key.to) == (from, to) && key.kind == kind;
        for entry in singles.overrides.iter_mut().filter(|entry| is_target(&entry.message)) {
            entry.applied = Some(now);
            delivery = self.apply_override(delivery, entry.act);
        }
        self.tracked = Some(singles);
        delivery
    }

    /// Applies one override to a delivery. A message that the link dropped stays dropped.
    fn apply_override(&mut self, delivery: MessageDelivery, act: OverrideAction) -> MessageDelivery {
        let (after, again) = match delivery {
            MessageDelivery::Drop(_) => return delivery,
            MessageDelivery::Deliver(after) => (after, None),
            MessageDelivery::Twice(after, again) => (after, Some(again)),
            MessageDelivery::Late(after, again) => {
                // Remove the message from `delayed`. Otherwise the end of the fault that delays it would undo the
                // override.
                self.delayed.pop();
                (after, again)
            }
        };
        match act {
            OverrideAction::Drop => {
                self.counts.lost += 1;
                self.counts.duplicated -= u64::from(again.is_some());
                MessageDelivery::Drop(DropReason::ByChange)
            }
            OverrideAction::Delay(by) => {
                let after = after.saturating_add(by);
                again.map_or(MessageDelivery::Deliver(after), |again| {
                    MessageDelivery::Twice(after, again.saturating_add(by))
                })
            }
            OverrideAction::Deliver(after) => again.map_or(MessageDelivery::Deliver(after), |again| {
                MessageDelivery::Twice(after, again.max(after))
            }),
            OverrideAction::Duplicate(by) => {
                self.counts.duplicated += u64::from(again.is_none());
                MessageDelivery::Twice(after, after.saturating_add(by))
            }
        }
    }
}

/// Returns the override that reproduces a link's loss or duplication of a message. A message blocked by a partition
/// gives `None`, because replaying the partition blocks it again.
fn equivalent_override(delivery: &MessageDelivery) -> Option<OverrideAction> {
    match delivery {
        MessageDelivery::Drop(DropReason::Lost | DropReason::Overflow | DropReason::Corrupted) => {
            Some(OverrideAction::Drop)
        }
        MessageDelivery::Twice(after, again) | MessageDelivery::Late(after, Some(again)) => {
            Some(OverrideAction::Duplicate(SimDuration(again.0.saturating_sub(after.0))))
        }
        _ => None,
    }
}
