//! The fault plan of a run: the configured faults, their trigger state, and the active injections.

use crate::engine::apply_intervention::{EarlyTimeout, Reseed};
use crate::engine::injection::intact_replicas::DataLoss;
use crate::engine::injection::no_effect::Unnoticed;
use crate::engine::injection::stop::PlannedStop;
use crate::env::random::distribution::Distribution;
use crate::env::random::{Purpose, Streams};
use crate::faults::target::Names;
use crate::faults::{PlannedFault, Trigger, TriggerCondition as Awaited};
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

/// A run's configured faults and their active injections.
pub(in crate::engine) struct Plan {
    pub(in crate::engine) lines: Vec<FaultState>,
    pub(in crate::engine) names: Names,
    heal_at: SimDuration,
    pub(in crate::engine) healed: bool,
    pub(in crate::engine) listens: bool,
    /// Whether an enabled fault is triggered by a send, a receive, a reply or a sync. These events are so frequent that
    /// they get their own flag instead of using `listens`.
    pub(in crate::engine) watches_messages: bool,
    pub(in crate::engine) active: Vec<ActiveFault>,
    /// When the last fault ended.
    pub(in crate::engine) ended: Option<Time>,
    pub(in crate::engine) ids: u32,
    /// Scheduled switches of random streams to another seed.
    pub(in crate::engine) reseeds: Vec<Reseed>,
    /// Overridden end times of faults, as (index in `lines`, time).
    pub(in crate::engine) ends: Vec<(usize, Time)>,
    /// Interventions that fire a node's next timer early.
    pub(in crate::engine) timeouts: Vec<EarlyTimeout>,
    /// Nodes whose disks lost data.
    pub(in crate::engine) harms: Vec<DataLoss>,
    pub(in crate::engine) unnoticed: Unnoticed,
    pub(in crate::engine) stops: Vec<PlannedStop>,
    /// The node whose answer the next reply passes on.
    pub(in crate::engine) answerer: Option<Peer>,
    /// The first error of a node's custom policy.
    pub(in crate::engine) policy_error: Option<String>,
}

pub(in crate::engine) struct FaultState {
    pub(in crate::engine) spec: PlannedFault,
    /// Index in the plan.
    index: u32,
    /// Whether swarm testing enabled this fault for this run.
    pub(in crate::engine) enabled: bool,
    pub(in crate::engine) attempts: u64,
    /// Number of injection attempts that found a target.
    pub(in crate::engine) injected: u32,
    /// Number of matching events that an `On` trigger has seen.
    pub(in crate::engine) seen: u32,
    /// Number of injection attempts that an `On` trigger has caused.
    pub(in crate::engine) caused: u32,
}

impl FaultState {
    /// Key of the fault's random stream.
    pub(in crate::engine) fn id(&self) -> u32 {
        self.spec.id.unwrap_or(self.index)
    }
}

/// An active fault injection.
pub(in crate::engine) struct ActiveFault {
    pub(in crate::engine) id: u32,
    pub(in crate::engine) line: usize,
    pub(in crate::engine) targets: Vec<Peer>,
    /// Index in the record's list of injections.
    pub(in crate::engine) injection: usize,
}

/// An event that a fault trigger can wait for.
#[derive(Clone, Copy)]
pub(in crate::engine) enum TriggerEvent<'a> {
    Becomes(&'a str),
    Mark(&'a str),
    Boots,
    Crashes,
    Invokes(Peer),
    Sends(&'a str),
    Receives(&'a str),
    Replies,
    Syncs,
    Logs(&'a str),
}

impl TriggerEvent<'_> {
    pub(in crate::engine) fn matches(self, awaited: &Awaited) -> bool {
        match (self, awaited) {
            (TriggerEvent::Becomes(role), Awaited::Becomes(wanted)) => role == wanted,
            (TriggerEvent::Mark(name), Awaited::Mark(wanted)) => name == wanted,
            (TriggerEvent::Invokes(client), Awaited::Invokes(wanted)) => client.to_string() == *wanted,
            (TriggerEvent::Sends(kind), Awaited::Sends(wanted))
            | (TriggerEvent::Receives(kind), Awaited::Receives(wanted)) => kind == wanted,
            (TriggerEvent::Logs(line), Awaited::Logs(pattern)) => crate::faults::log_matches(line, pattern),
            (TriggerEvent::Boots, Awaited::Boots)
            | (TriggerEvent::Syncs, Awaited::Syncs)
            | (TriggerEvent::Crashes, Awaited::Crashes)
            | (TriggerEvent::Replies, Awaited::Replies) => true,
            _ => false,
        }
    }
}

impl Plan {
    pub(in crate::engine) fn new(lines: Vec<PlannedFault>, names: Names, heal_at: SimDuration) -> Plan {
        let line = |(index, spec)| FaultState {
            spec,
            index: index as u32,
            enabled: false,
            attempts: 0,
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
            watches_messages: false,
            active: Vec::new(),
            ended: None,
            ids: 0,
            reseeds: Vec::new(),
            ends: Vec::new(),
            timeouts: Vec::new(),
            harms: Vec::new(),
            unnoticed: Unnoticed::default(),
            stops: Vec::new(),
            answerer: None,
            policy_error: None,
        }
    }

    /// Randomly chooses which faults are enabled in this run (swarm testing), and notes whether their triggers wait for
    /// events.
    pub(in crate::engine) fn begin(&mut self, streams: &Streams) {
        for line in &mut self.lines {
            let mut rng = streams.block(Purpose::Fault, u64::from(line.id()), u64::MAX);
            line.enabled = rng.chance(line.spec.probability.get());
            let awaited = line.spec.when.events().iter().chain(&line.spec.until);
            self.listens |= line.enabled && awaited.clone().next().is_some();
            let is_frequent = |event| {
                matches!(
                    event,
                    &Awaited::Sends(_) | &Awaited::Receives(_) | &Awaited::Replies | &Awaited::Syncs
                )
            };
            self.watches_messages |= line.enabled && awaited.clone().any(is_frequent);
        }
    }

    pub(in crate::engine) fn heal_at(&self) -> SimDuration {
        self.heal_at
    }

    /// Returns the IDs of the active injections of the fault at index `line`.
    pub(in crate::engine) fn active_of(&self, line: usize) -> Vec<u32> {
        self.active.iter().filter(|active| active.line == line).map(|active| active.id).collect()
    }

    /// Returns whether no fault has been active for the quiet period that the fault at index `line` requires. Always
    /// true if it requires none.
    pub(in crate::engine) fn is_quiet(&self, line: usize, now: Time) -> bool {
        let calm = self.lines[line].spec.quiet_period;
        let is_over = self.ended.is_none_or(|ended| now >= ended + calm);
        calm == SimDuration::ZERO || (self.active.is_empty() && is_over)
    }

    /// Returns whether any enabled fault waits for an event.
    #[inline]
    pub(in crate::engine) fn listens(&self) -> bool {
        self.listens
    }

    /// Returns the time of a fault's next injection attempt, or `None` if its trigger is event-based or has expired.
    pub(in crate::engine) fn next_attempt(&self, line: usize, now: Time, streams: &Streams) -> Option<Time> {
        let state = &self.lines[line];
        let mut rng = streams.block(Purpose::Fault, u64::from(state.id()), 2 * state.attempts);
        let after = |gap: SimDuration, from: SimDuration, until: Option<SimDuration>| {
            let at = now.max(Time::ZERO + from) + gap;
            until.is_none_or(|until| at < Time::ZERO + until).then_some(at)
        };
        match &state.spec.when {
            Trigger::At(at) => (state.attempts == 0).then_some(Time::ZERO + *at),
            Trigger::Every { gap, from, until } => {
                let gap = gap.sample(&mut rng).max(SimDuration(1));
                after(gap, *from, *until)
            }
            Trigger::Randomly { rate, from, until } => {
                let gap =
                    Distribution::Exponential { mean: rate.interval() }.sample(&mut rng).max(SimDuration(1));
                after(gap, *from, *until)
            }
            Trigger::Chance { step, from, until, .. } => after(*step, *from, *until),
            Trigger::On { .. } | Trigger::InOrder { .. } => None,
        }
    }
}
