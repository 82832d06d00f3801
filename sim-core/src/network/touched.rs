//! Single messages: changes to them on top of the fate that their link gives them, and a list of those that links lost
//! or duplicated.

use indexmap::IndexMap;

use super::{Drop, Fate, Network};
use crate::peer::Peer;
use crate::time::{Span, Time};

/// The messages of a run, counted by link and kind. Only runs that change or list single messages have this.
#[derive(Debug, Default)]
pub(crate) struct Singles {
    counts: IndexMap<(Peer, Peer, &'static str), u64>,
    pub(crate) touches: Vec<Touch>,
    /// Messages that links lost or duplicated, if the run lists them.
    pub(crate) noted: Option<Vec<Noted>>,
}

/// A change to one message.
#[derive(Debug)]
pub(crate) struct Touch {
    pub(crate) message: Single,
    pub(crate) act: Act,
    /// Time at which the message was sent.
    pub(crate) applied: Option<Time>,
    /// Number of the change in the record.
    pub(crate) line: usize,
}

/// One message of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Single {
    pub(crate) from: Peer,
    pub(crate) to: Peer,
    pub(crate) kind: String,
    /// Its number among those of its kind on its link, from 1.
    pub(crate) number: u64,
}

/// A message that its link lost or duplicated.
pub(crate) type Noted = (Single, Act);

/// What happens to the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Act {
    Drop,
    Delay(Span),
    Deliver(Span),
    Duplicate(Span),
}

impl Act {
    /// Name of the change, as in scenario files.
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
    /// Counts single messages from the start of the run.
    pub(crate) fn singles(&mut self) -> &mut Singles {
        // The fast way for equal links does not look at messages one by one.
        self.plain = None;
        self.singles.get_or_insert_default()
    }

    /// The fate of a message in a run that changes or lists single messages.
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

    /// The fate of a message with one change to it. What the link itself loses stays lost.
    fn changed(&mut self, fate: Fate, act: Act) -> Fate {
        let (after, again) = match fate {
            Fate::Drop(_) => return fate,
            Fate::Deliver(after) => (after, None),
            Fate::Twice(after, again) => (after, Some(again)),
            Fate::Late(after, again) => {
                // The change outlives the fault that delays the message.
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

/// The change that does the same as the link did. Messages that a partition blocks are the fault's.
fn done_by_link(fate: &Fate) -> Option<Act> {
    match fate {
        Fate::Drop(Drop::Lost | Drop::Overflow | Drop::Corrupted) => Some(Act::Drop),
        Fate::Twice(after, again) | Fate::Late(after, Some(again)) => {
            Some(Act::Duplicate(Span(again.0.saturating_sub(after.0))))
        }
        _ => None,
    }
}
