//! The fault plan of a run: the configured faults, their trigger state, and the active injections.

use crate::fault::target::Names;
use crate::fault::{Event as Awaited, FaultSpec, Trigger};
use crate::peer::Peer;
use crate::random::distribution::Distribution;
use crate::random::{Purpose, Streams};
use crate::time::{Span, Time};
use crate::world::change::{Reseed, Timeout};
use crate::world::copies::Harm;
use crate::world::no_effect::Unnoticed;

/// A run's configured faults and their active injections.
pub(super) struct Plan {
    pub(super) lines: Vec<Line>,
    pub(super) names: Names,
    heal_at: Span,
    pub(super) healed: bool,
    pub(super) listens: bool,
    /// Whether an enabled fault waits for a send, a receive or a reply. This is separate from `listens` because these
    /// are the most frequent events.
    pub(super) hears: bool,
    pub(super) active: Vec<Active>,
    /// When the last fault ended.
    pub(super) ended: Option<Time>,
    pub(super) ids: u32,
    /// Scheduled switches of random streams to another seed.
    pub(super) reseeds: Vec<Reseed>,
    /// Overridden end times of faults, as (index in `lines`, time).
    pub(super) ends: Vec<(usize, Time)>,
    /// Interventions that fire a node's next timer early.
    pub(super) timeouts: Vec<Timeout>,
    /// Nodes whose disks lost data.
    pub(super) harms: Vec<Harm>,
    pub(super) unnoticed: Unnoticed,
}

pub(super) struct Line {
    pub(super) spec: FaultSpec,
    /// Index in the plan.
    index: u32,
    /// Whether swarm testing enabled this fault for this run.
    pub(super) enabled: bool,
    pub(super) strikes: u64,
    /// Number of injection attempts that found a target.
    pub(super) injected: u32,
    /// Number of matching events that an `On` trigger has seen.
    pub(super) seen: u32,
    /// Number of injection attempts that an `On` trigger has caused.
    pub(super) caused: u32,
}

impl Line {
    /// Key of the fault's random stream.
    pub(super) fn id(&self) -> u32 {
        self.spec.id.unwrap_or(self.index)
    }
}

/// An active fault injection.
pub(super) struct Active {
    pub(super) id: u32,
    pub(super) line: usize,
    pub(super) targets: Vec<Peer>,
    /// Index in the record's list of injections.
    pub(super) injection: usize,
}

/// An event that a fault trigger can wait for.
#[derive(Clone, Copy)]
pub(super) enum Occurrence<'a> {
    Becomes(&'a str),
    Mark(&'a str),
    Boots,
    Crashes,
    Asks(Peer),
    Sends(&'a str),
    Receives(&'a str),
    Answers,
}

impl Occurrence<'_> {
    pub(super) fn is(self, awaited: &Awaited) -> bool {
        match (self, awaited) {
            (Occurrence::Becomes(role), Awaited::Becomes(wanted)) => role == wanted,
            (Occurrence::Mark(name), Awaited::Mark(wanted)) => name == wanted,
            (Occurrence::Asks(client), Awaited::Asks(wanted)) => client.to_string() == *wanted,
            (Occurrence::Sends(kind), Awaited::Sends(wanted))
            | (Occurrence::Receives(kind), Awaited::Receives(wanted)) => kind == wanted,
            (Occurrence::Boots, Awaited::Boots)
            | (Occurrence::Crashes, Awaited::Crashes)
            | (Occurrence::Answers, Awaited::Answers) => true,
            _ => false,
        }
    }
}

impl Plan {
    pub(super) fn new(lines: Vec<FaultSpec>, names: Names, heal_at: Span) -> Plan {
        let line = |(place, spec)| Line {
            spec,
            index: place as u32,
            enabled: false,
            strikes: 0,
            injected: 0,
            seen: 0,
            caused: 0,
        };
        let lines = lines.into_iter().enumerate().map(line).collect();
        Plan {
            lines,
            names,
            heal_at,
            healed: false,
            listens: false,
            hears: false,
            active: Vec::new(),
            ended: None,
            ids: 0,
            reseeds: Vec::new(),
            ends: Vec::new(),
            timeouts: Vec::new(),
            harms: Vec::new(),
            unnoticed: Unnoticed::default(),
        }
    }

    /// Randomly chooses which faults are enabled in this run (swarm testing), and notes whether their triggers wait for
    /// events.
    pub(super) fn begin(&mut self, streams: &Streams) {
        for line in &mut self.lines {
            let mut rng = streams.block(Purpose::Fault, u64::from(line.id()), u64::MAX);
            line.enabled = rng.chance(line.spec.probability.get());
            let awaited = line.spec.when.events().iter().chain(&line.spec.until);
            self.listens |= line.enabled && awaited.clone().next().is_some();
            let is_frequent =
                |event| matches!(event, &Awaited::Sends(_) | &Awaited::Receives(_) | &Awaited::Answers);
            self.hears |= line.enabled && awaited.clone().any(is_frequent);
        }
    }

    pub(super) fn heal_at(&self) -> Span {
        self.heal_at
    }

    /// Returns the IDs of the active injections of the fault at index `line`.
    pub(super) fn active_of(&self, line: usize) -> Vec<u32> {
        self.active.iter().filter(|active| active.line == line).map(|active| active.id).collect()
    }

    /// Returns whether the quiet period that this fault requires has passed with no fault active.
    pub(super) fn is_calm(&self, line: usize, now: Time) -> bool {
        let calm = self.lines[line].spec.quiet_period;
        let is_over = self.ended.is_none_or(|ended| now >= ended + calm);
        calm == Span::ZERO || (self.active.is_empty() && is_over)
    }

    /// Returns whether any enabled fault waits for an event.
    #[inline]
    pub(super) fn listens(&self) -> bool {
        self.listens
    }

    /// Returns the time of a fault's next injection attempt, or `None` if its trigger is event-based or has expired.
    pub(super) fn next(&self, line: usize, now: Time, streams: &Streams) -> Option<Time> {
        let state = &self.lines[line];
        let mut rng = streams.block(Purpose::Fault, u64::from(state.id()), 2 * state.strikes);
        let after = |gap: Span, from: Span, until: Option<Span>| {
            let at = now.max(Time::ZERO + from) + gap;
            until.is_none_or(|until| at < Time::ZERO + until).then_some(at)
        };
        match &state.spec.when {
            Trigger::At(at) => (state.strikes == 0).then_some(Time::ZERO + *at),
            Trigger::Every { gap, from, until } => {
                let gap = gap.sample(&mut rng).max(Span(1));
                after(gap, *from, *until)
            }
            Trigger::Randomly { rate, from, until } => {
                let gap = Distribution::Exponential { mean: rate.interval() }.sample(&mut rng).max(Span(1));
                after(gap, *from, *until)
            }
            Trigger::Chance { step, from, until, .. } => after(*step, *from, *until),
            Trigger::On { .. } | Trigger::InOrder { .. } => None,
        }
    }
}
