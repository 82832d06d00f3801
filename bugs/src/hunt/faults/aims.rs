//! Remembers what the system did in earlier runs, so that random faults fit its events and its time scales.

use std::collections::BTreeMap;

use sim_core::faults::TriggerCondition;
use sim_core::{Rng, SimDuration};

use crate::hunt::draws::{Weighted, duration, one_of};
use crate::hunt::states::{Event, Watcher};

/// The events and timers of all runs so far.
#[derive(Debug, Default)]
pub(in crate::hunt) struct Aims {
    events: BTreeMap<Event, Frequency>,
    /// For each role, the number of runs that ended with a node in it.
    final_roles: BTreeMap<&'static str, u64>,
    /// See [`Watcher::timers`].
    timers: u64,
    /// See [`Watcher::templates`].
    templates: BTreeMap<u64, String>,
}

#[derive(Debug, Default)]
struct Frequency {
    /// Number of runs with the event.
    runs: u64,
    /// Sum of the binary logarithms of its counts in those runs.
    doublings: u64,
}

impl Aims {
    pub(in crate::hunt) fn observe(&mut self, run: &Watcher) {
        self.timers |= run.timers;
        run.final_roles().into_iter().for_each(|role| *self.final_roles.entry(role).or_default() += 1);
        for (hash, template) in &run.templates {
            self.templates.entry(*hash).or_insert_with(|| template.clone());
        }
        for tally in run.events.iter().filter(|tally| tally.in_phase > 0) {
            let frequency = self.events.entry(tally.event).or_default();
            frequency.runs += 1;
            frequency.doublings += u64::from(tally.in_phase.ilog2());
        }
    }

    /// Draws an event. The fewer times a run has it, the likelier it is. An event that few runs have at all is less
    /// likely, because a fault that waits for it is seldom injected.
    ///
    /// Also returns a number of occurrences to skip, which is below the event's usual count.
    pub(in crate::hunt) fn event(&self, rng: &mut Rng) -> (TriggerCondition, u32) {
        let weigh = |(event, Frequency { runs, doublings }): (&Event, &Frequency)| {
            let count = libm::exp2(*doublings as f64 / *runs as f64);
            ((*event, count as u64), libm::sqrt(*runs as f64 / count))
        };
        // A server has hundreds of templates, which would crowd out its few other events.
        let is_of_log = !self.templates.is_empty() && rng.chance(0.5);
        let events = self.events.iter().filter(|(event, _)| matches!(event, Event::Logs(_)) == is_of_log);
        let events = Weighted::new(events.map(weigh));
        let (event, count) = events.draw(rng).copied().unwrap_or((Event::Boots, 1));
        let condition = match event {
            Event::Becomes(role) => TriggerCondition::Becomes(role.into()),
            Event::Mark(name) => TriggerCondition::Mark(name.into()),
            Event::Sends(kind) => TriggerCondition::Sends(kind.into()),
            Event::Receives(kind) => TriggerCondition::Receives(kind.into()),
            Event::Boots => TriggerCondition::Boots,
            Event::Crashes => TriggerCondition::Crashes,
            Event::Syncs => TriggerCondition::Syncs,
            Event::Logs(hash) => TriggerCondition::Logs(self.templates[&hash].clone()),
            Event::Answers => TriggerCondition::Replies,
        };
        (condition, rng.below(count.clamp(1, 3)) as u32)
    }

    /// Returns the templates of the lines that a fault could follow, from the rarest.
    pub(super) fn lines(&self) -> impl Iterator<Item = &String> {
        let mut events = Vec::from_iter(&self.events);
        events.sort_by_key(|(_, frequency)| frequency.doublings / frequency.runs);
        events.into_iter().filter_map(|(event, _)| {
            if let Event::Logs(hash) = event { self.templates.get(hash) } else { None }
        })
    }

    /// Returns the usual number of steps with an event, in the runs that have it.
    pub(in crate::hunt) fn usual_count(&self, event: Event) -> u64 {
        self.events.get(&event).map_or(1, |Frequency { runs, doublings }| 2 << (doublings / runs).min(20))
    }

    /// Draws a role that nodes keep. A fault would seldom find a node in a passing role.
    pub(in crate::hunt) fn role(&self, rng: &mut Rng) -> Option<String> {
        let roles = Weighted::new(self.final_roles.iter().map(|(role, runs)| (*role, *runs as f64)));
        roles.draw(rng).map(|role| (*role).to_string())
    }

    pub(in crate::hunt) fn message_kind(&self, rng: &mut Rng) -> Option<String> {
        let sent = |event: &Event| if let Event::Sends(kind) = *event { Some(kind) } else { None };
        let kinds: Vec<&'static str> = self.events.keys().filter_map(sent).collect();
        one_of(&kinds, rng).map(|kind| (*kind).to_string())
    }

    /// Draws the length of a timer, rounded down to a power of two, from 1 ms to `max`.
    pub(in crate::hunt) fn timer(&self, max: SimDuration, rng: &mut Rng) -> Option<SimDuration> {
        one_of(&self.timers_up_to(max), rng).copied()
    }

    /// Returns the longest timer up to `max`, rounded down to a power of two.
    pub(in crate::hunt) fn longest_timer(&self, max: SimDuration) -> SimDuration {
        self.timers_up_to(max).pop().unwrap_or_default()
    }

    /// Draws a duration that outlasts one of the two longest timers, such as a lease, and is at most about `max`.
    pub(in crate::hunt) fn beyond_long_timer(&self, max: SimDuration, rng: &mut Rng) -> Option<SimDuration> {
        // The timer itself is up to twice as long as its rounded length.
        let lengths = self.timers_up_to(max.times(0.5));
        let timer = *one_of(&lengths[lengths.len().saturating_sub(2)..], rng)?;
        Some(duration(timer.times(2.0), timer.times(3.0), rng))
    }

    fn timers_up_to(&self, max: SimDuration) -> Vec<SimDuration> {
        let armed = (0..u64::BITS).map(|bit| SimDuration(self.timers & 1 << bit));
        armed.filter(|length| (SimDuration::ms(1)..=max).contains(length)).collect()
    }
}
