//! Overrides for individual messages (drop, delay, duplicate), applied after the link's own decision. Also logs the
//! messages that links lost or duplicated.

use indexmap::IndexMap;

use super::{Drop, Fate, Network};
use crate::peer::Peer;
use crate::time::{Span, Time};

/// Numbers each message by link and kind. Exists only in runs that override or list individual messages.
#[derive(Debug, Default)]
pub(crate) struct Singles {
    counts: IndexMap<(Peer, Peer, &'static str), u64>,
    pub(crate) touches: Vec<Touch>,
    /// The messages that links lost or duplicated, if the run records them.
    pub(crate) noted: Option<Vec<Noted>>,
}

/// An override of one message's delivery.
#[derive(Debug)]
pub(crate) struct Touch {
    pub(crate) message: Single,
    pub(crate) act: Act,
    /// Time at which the override applied, which is when the message was sent. `None` until then.
    pub(crate) applied: Option<Time>,
    /// Index of the intervention in the run record.
    pub(crate) line: usize,
}

/// Identifies one message of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Single {
    pub(crate) from: Peer,
    pub(crate) to: Peer,
    pub(crate) kind: String,
    /// Sequence number among the messages of this kind on this link, from 1.
    pub(crate) number: u64,
}

/// A message that its link lost or duplicated, with the override that would reproduce this.
pub(crate) type Noted = (Single, Act);

/// The action that an override applies to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Act {
    Drop,
    Delay(Span),
    Deliver(Span),
    Duplicate(Span),
}

impl Act {
    /// Returns the name used in scenario files.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Act::Drop => "Drop",
            Act::Delay(_) => "Delay",
            Act::Deliver(_) => "Deliver",
            Act::Duplicate(_) => "Duplicate",
        }
    }
}

impl Network {
    /// Returns the message tracker, enabling it if needed. Enable it before the first message is sent.
    pub(crate) fn singles(&mut self) -> &mut Singles {
        // Disable the fast path, which bypasses per-message tracking.
        self.plain = None;
        self.singles.get_or_insert_default()
    }

    /// Numbers a message, logs its loss or duplication, and applies any overrides to its delivery.
    #[cold]
    #[inline(never)]
    pub(super) fn single_out(
        &mut self,
        (from, to): (Peer, Peer),
        kind: &'static str,
        mut fate: Fate,
        now: Time,
    ) -> Fate {
        let Some(mut singles) = self.singles.take() else { return fate };
        let number = singles.counts.entry((from, to, kind)).or_insert(0);
        *number += 1;
        if let Some(noted) = &mut singles.noted
            && let Some(act) = done_by_link(&fate)
        {
            noted.push((Single { from, to, kind: kind.to_string(), number: *number }, act));
        }
        let is_it =
            |own: &Single| own.number == *number && (own.from, own.to) == (from, to) && own.kind == kind;
        for touch in singles.touches.iter_mut().filter(|touch| is_it(&touch.message)) {
            touch.applied = Some(now);
            fate = self.changed(fate, touch.act);
        }
        self.singles = Some(singles);
        fate
    }

    /// Applies one override to a delivery. A message that the link dropped stays dropped.
    fn changed(&mut self, fate: Fate, act: Act) -> Fate {
        let (after, again) = match fate {
            Fate::Drop(_) => return fate,
            Fate::Deliver(after) => (after, None),
            Fate::Twice(after, again) => (after, Some(again)),
            Fate::Late(after, again) => {
                // Stop tracking the message, so the end of the delaying fault does not undo the override.
                self.late.pop();
                (after, again)
            }
        };
        match act {
            Act::Drop => {
                self.counts.lost += 1;
                self.counts.duplicated -= u64::from(again.is_some());
                Fate::Drop(Drop::ByChange)
            }
            Act::Delay(by) => {
                let after = after.saturating_add(by);
                again.map_or(Fate::Deliver(after), |again| Fate::Twice(after, again.saturating_add(by)))
            }
            Act::Deliver(after) => {
                again.map_or(Fate::Deliver(after), |again| Fate::Twice(after, again.max(after)))
            }
            Act::Duplicate(by) => {
                self.counts.duplicated += u64::from(again.is_none());
                Fate::Twice(after, after.saturating_add(by))
            }
        }
    }
}

/// Returns the override that reproduces a link's loss or duplication. `None` for a blocked message, which the partition
/// fault reproduces.
fn done_by_link(fate: &Fate) -> Option<Act> {
    match fate {
        Fate::Drop(Drop::Lost | Drop::Overflow | Drop::Corrupted) => Some(Act::Drop),
        Fate::Twice(after, again) | Fate::Late(after, Some(again)) => {
            Some(Act::Duplicate(Span(again.0.saturating_sub(after.0))))
        }
        _ => None,
    }
}
