//! The detectors of a safety failure: contradictory replies, a violated invariant or a panic. `roles`, `stored` and
//! `entries` need the model's hooks.

pub(crate) mod disturbances;
pub(crate) mod elements;
pub(crate) mod entries;
pub(crate) mod forgetting;
pub(crate) mod handover;
pub(crate) mod messages;
pub(crate) mod missed_write;
pub(crate) mod operations;
pub(crate) mod passes;
pub(crate) mod roles;
pub(crate) mod stored;
mod takeovers;
pub(crate) mod unsynced;
pub(crate) mod violation;

use crate::explain::index::{Event, Index, Line};

/// Returns the message or request that `line` answers, if it goes only to the sender of that.
fn question_of<'a>(run: &'a Index<'_>, line: &'a Line) -> Option<&'a Line> {
    if let Event::Reply { is_done: true, .. } = line.event {
        let mut own = run.of_operation(line.operation? as usize).into_iter();
        return own.rfind(|other| other.is_request() && other.who == line.who && *other < line);
    }
    let step = run.cause(line).filter(|_| line.is_send())?;
    let is_broadcast =
        run.effects(step).any(|other| other.is_send() && other.name == line.name && other.peer != line.peer);
    // The answer may wait for a sync, or for a timer that its question set.
    let mut own = run.causes(step).take(4).take_while(|cause| cause.who == line.who && !is_broadcast);
    own.find(|cause| cause.is_arrival() && cause.peer == line.peer)
}
