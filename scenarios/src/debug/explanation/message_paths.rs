//! Groups the messages of one operation for an explanation, showing where its value went and what happened to its
//! attempts.

use std::collections::BTreeSet;

use sim_core::Time;
use sim_core::records::trace::TraceLine;

use super::index::RunIndex;
use super::steps;

/// A group of same-kind messages that share a sender or a receiver and were all delivered, or all dropped for one
/// reason.
pub(super) struct MessageGroup<'a> {
    /// The first send in the group.
    pub(super) first: &'a TraceLine,
    senders: Vec<&'a str>,
    /// Names of the receivers.
    receivers: Vec<&'a str>,
    /// Reason that the messages were dropped, or `None` if they were not.
    lost: Option<String>,
    count: usize,
    last: Time,
    /// Ids of the lines at which the messages were delivered or dropped.
    pub(super) evidence: Vec<u64>,
}

impl MessageGroup<'_> {
    /// Describes the group in a sentence. `what` replaces the message's text if given.
    pub(super) fn describe(&self, what: Option<&str>) -> String {
        let text = what.map_or_else(|| steps::quoted(&self.first.text), steps::quoted);
        let times = if self.count > self.receivers.len().max(self.senders.len()) {
            format!(", {} times until {}", self.count, steps::at(self.last))
        } else {
            String::new()
        };
        let lost = self.lost.as_ref().map_or(String::new(), |reason| format!(", and it is lost: {reason}"));
        let s = if self.senders.len() == 1 { "s" } else { "" };
        format!(
            "{} send{s} {text} to {}{times}{lost}",
            steps::names(&self.senders),
            steps::names(&self.receivers)
        )
    }
}

/// Groups the sends in `sent` by message kind, shared endpoint and drop reason.
pub(super) fn group_messages<'a>(
    seen: &'a RunIndex,
    sent: impl Iterator<Item = &'a TraceLine>,
) -> Vec<MessageGroup<'a>> {
    let mut ways: Vec<MessageGroup<'a>> = Vec::new();
    for line in sent {
        let delivery = seen.delivery(line.id);
        let lost = delivery.and_then(|delivery| seen.facts.drop_reason(delivery.id));
        let is_same = |other: &&mut MessageGroup<'_>| {
            let from_one = other.senders == [line.who.as_str()];
            let to_one = other.receivers == [line.peer.as_str()];
            (from_one || to_one)
                && seen.facts.kind(other.first.id) == seen.facts.kind(line.id)
                && other.lost == lost
        };
        let behind = delivery.map(|delivery| delivery.id);
        match ways.iter_mut().rev().find(is_same) {
            Some(group) => {
                (group.count, group.last) = (group.count + 1, line.at);
                let is_new = |known: &[&str], name: &String| !known.contains(&name.as_str());
                if is_new(&group.receivers, &line.peer) || is_new(&group.senders, &line.who) {
                    group.evidence.extend(behind);
                }
                if is_new(&group.receivers, &line.peer) {
                    group.receivers.push(&line.peer);
                }
                if is_new(&group.senders, &line.who) {
                    group.senders.push(&line.who);
                }
            }
            None => ways.push(MessageGroup {
                first: line,
                senders: vec![&line.who],
                receivers: vec![&line.peer],
                lost,
                count: 1,
                last: line.at,
                evidence: behind.into_iter().collect(),
            }),
        }
    }
    ways
}

/// Returns the lines up to `until` that `line` caused, directly or transitively. Excludes `line` itself.
pub(super) fn descendants(seen: &RunIndex, line: u64, until: u64) -> Vec<&TraceLine> {
    let mut found = BTreeSet::from([line]);
    let later = seen.lines.iter().skip(line as usize).take_while(|item| item.id <= until);
    let item = later.filter(|item| {
        // Do not follow timers, whose later effects are unrelated.
        let follows = item.what != "arm" && item.cause.is_some_and(|cause| found.contains(&cause));
        follows && found.insert(item.id)
    });
    item.collect()
}
