//! Finds the decisions that led to a violation. A decision is a change to a state field that the model flags with
//! `headline`, such as a vote. Only decisions in the violation's causal past count.

use std::collections::BTreeSet;

use sim_core::Time;
use sim_core::records::recording::Recording;

/// Maximum number of decisions shown before a violation.
const DECISIONS_MAX: usize = 16;

/// A change to a field that the model marks with `headline`, such as a vote.
pub(super) struct Decision<'a> {
    pub(super) at: Time,
    pub(super) node: usize,
    pub(super) field: &'a (String, String),
    pub(super) before: &'a str,
    pub(super) after: &'a str,
}

/// A recording, with the absolute time of each event. The recording itself stores only the gaps between events.
pub(super) struct Timeline<'a> {
    pub(super) recording: &'a Recording,
    pub(super) times: Vec<Time>,
}

impl<'a> Timeline<'a> {
    pub(super) fn of(recording: &'a Recording) -> Timeline<'a> {
        let times = recording.events.at.iter().scan(0, |now, gap| {
            *now += gap;
            Some(Time(*now))
        });
        Timeline { recording, times: times.collect() }
    }

    pub(super) fn text(&self, index: u32) -> &'a str {
        self.recording.texts.get_index(index as usize).map_or("", String::as_str)
    }

    /// The events of one kind, such as `mark`.
    pub(super) fn events_of_kind(&self, kind: &str) -> impl Iterator<Item = usize> {
        let kind = self.recording.texts.get_index_of(kind);
        let kinds = self.recording.events.what.iter().enumerate();
        kinds.filter(move |(_, what)| Some(**what as usize) == kind).map(|(event, _)| event)
    }

    /// Takes the last event at or before `until`, and returns up to `DECISIONS_MAX` of the latest decisions in its
    /// causal past, newest first.
    pub(super) fn decisions(&self, until: Time) -> Vec<Decision<'a>> {
        let past = self.causal_past(self.times.partition_point(|at| *at <= until));
        let mut decisions = Vec::new();
        for (node, tracks) in self.recording.nodes.iter().enumerate() {
            for track in tracks {
                let field = self.recording.fields.get_index(track.field as usize);
                let Some(field) = field.filter(|(name, _)| self.recording.headlines.contains(name)) else {
                    continue;
                };
                let (mut event, mut before) = (0, "");
                for (gap, value) in track.at.iter().zip(&track.value) {
                    event += *gap as usize;
                    let after = self.text(*value);
                    if past.get(event) == Some(&true) && !before.is_empty() && !after.is_empty() {
                        decisions
                            .push((event, Decision { at: self.times[event], node, field, before, after }));
                    }
                    before = after;
                }
            }
        }
        decisions.sort_by_key(|(event, _)| std::cmp::Reverse(*event));
        decisions.into_iter().take(DECISIONS_MAX).map(|(_, decision)| decision).collect()
    }

    /// Returns, for each of the first `count` events, whether it is in the causal past of event `count - 1`. That event
    /// counts as part of its own past.
    fn causal_past(&self, count: usize) -> Vec<bool> {
        let events = &self.recording.events;
        let mut past = vec![false; count];
        // If an event is in the causal past, so are all earlier events at its node.
        let mut reached = BTreeSet::new();
        for event in (0..count).rev() {
            let who = events.who[event];
            let is_at_node = who > 0 && self.text(events.what[event]) != "drop";
            past[event] |= event + 1 == count || is_at_node && reached.contains(&who);
            if !past[event] {
                continue;
            }
            if is_at_node {
                reached.insert(who);
            }
            if let Some(cause) = event.checked_sub(events.cause[event] as usize) {
                past[cause] = true;
            }
        }
        past
    }
}
