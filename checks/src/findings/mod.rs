//! Typed statements about a run. Key moments, the player's steps and diagnoses all word their events here.

mod faults;
mod kind;
mod operations;

use std::fmt::Display;

use sim_core::records::terminology::Roles;
use sim_core::records::{MarkSpan, Record};
use sim_core::types::number::{moment, whole};
use sim_core::{Peer, Time};

pub use faults::{fault, fault_on, heal};
pub use kind::Kind;
pub use operations::{invocation, operation};

/// One statement about a run, with its evidence.
#[derive(Clone, Debug, PartialEq)]
pub struct Finding {
    pub kind: Kind,
    pub at: Time,
    pub who: Vec<Peer>,
    pub text: String,
    /// Ids of trace lines. Empty if the record alone shows the finding.
    pub events: Vec<u64>,
    /// Indexes of the story's trials.
    pub trials: Vec<usize>,
}

impl Finding {
    /// Creates a finding that the record alone shows.
    #[must_use]
    pub fn new(kind: Kind, at: Time, who: &[Peer], text: String) -> Finding {
        Finding { kind, at, who: who.to_vec(), text, events: Vec::new(), trials: Vec::new() }
    }
}

/// Describes a change of role: `n1 becomes leader of term 3`.
#[must_use]
pub fn role(record: &Record, node: Peer, role: &str, epoch: u64) -> String {
    format!("{} becomes {role}{}", record.name_of(node), of_epoch(record, epoch))
}

/// Returns ` of term 3` in the protocol's own word, or nothing if the model reports no epochs.
#[must_use]
pub fn of_epoch(record: &Record, epoch: u64) -> String {
    let has_epochs = record.statuses.iter().any(|change| change.epoch > 0);
    if has_epochs { format!(" of {} {epoch}", Roles::of(record).epoch().word()) } else { String::new() }
}

/// Describes the first occurrence of each action of the platform, with its count and its last occurrence, in time order.
#[must_use]
pub fn actions(record: &Record) -> Vec<Finding> {
    let finding = |&MarkSpan { count, first: (at, node), last, ref action, .. }: &MarkSpan| {
        let mut text = format!("{} {}", record.name_of(node), action.as_ref()?);
        if count > 1 {
            let (when, who) = (moment(last.0.0, record.ended.0), record.name_of(last.1));
            text += &format!(" (first of {} in the run; last: {who} at {when})", whole(count));
        }
        Some(Finding::new(Kind::Action, at, &[node], text))
    };
    let mut all: Vec<Finding> = record.mark_spans.iter().filter_map(finding).collect();
    all.sort_by_key(|finding| finding.at);
    all
}

/// Maximum number of names in a list.
const NAMES_MAX: usize = 6;

/// Joins names as `n1, n2 and n4`. A long list ends in "and N more".
#[must_use]
pub fn names(names: &[impl Display]) -> String {
    join(names.iter().map(ToString::to_string))
}

fn join(mut names: impl ExactSizeIterator<Item = String>) -> String {
    let mut shown: Vec<String> = names.by_ref().take(NAMES_MAX).collect();
    let last =
        if names.len() > 0 { format!("{} more", names.len()) } else { shown.pop().unwrap_or_default() };
    if shown.is_empty() { last } else { format!("{} and {last}", shown.join(", ")) }
}
