//! Generates random faults that are triggered by the system's own behavior: role changes, marks, messages and restarts.
//!
//! A correct system must tolerate all of them, so none loses or corrupts synced data.

use scenarios::format::schema::Scenario;
use sim_core::faults::{Fault, PlannedFault, Trigger, TriggerCondition};
use sim_core::{Crash, Distribution, PartitionShape, Ratio, Rng, SimDuration, Target};

use super::aims::Aims;
use super::server_faults::stall_or_hold;
use crate::hunt::draws::{duration, log_uniform, one_of, rounded};
use crate::hunt::permissions::Permissions;
use crate::hunt::system::{System, hop};

/// Maximum number of faults in a random plan.
const FAULTS_MAX: u64 = 3;
/// Number of injections of a fault that repeats for the whole run.
pub(in crate::hunt) const ALWAYS: u32 = 1000;

/// Generates faults for one scenario.
pub(in crate::hunt) struct Chaos<'a> {
    pub(in crate::hunt) aims: &'a Aims,
    /// Set if the nodes are real servers.
    pub(in crate::hunt) servers: Option<&'a Permissions>,
    /// Time before which no fault is injected.
    pub(in crate::hunt) from: SimDuration,
    /// End of the fault phase.
    pub(in crate::hunt) until: SimDuration,
    /// Usual time in which a message travels and its receiver syncs.
    pub(in crate::hunt) hop: SimDuration,
}

impl<'a> Chaos<'a> {
    pub(in crate::hunt) fn new(
        aims: &'a Aims,
        permissions: &'a Permissions,
        scenario: &Scenario,
        from: SimDuration,
    ) -> Chaos<'a> {
        let servers = (System::of(scenario) == System::Servers).then_some(permissions);
        Chaos { aims, servers, from, until: scenario.run.duration, hop: hop(scenario) }
    }

    /// Returns the length of the time for faults.
    pub(super) fn span(&self) -> SimDuration {
        SimDuration(self.until.0.saturating_sub(self.from.0)).max(SimDuration::ms(1))
    }

    pub(super) fn sometime(&self, rng: &mut Rng) -> SimDuration {
        let span = self.until.0.saturating_sub(self.from.0).max(1);
        rounded(self.from + SimDuration(rng.below(span))).max(self.from)
    }

    /// Generates a few faults. Few at a time, so that one kind does not mask another (swarm testing).
    pub(in crate::hunt) fn plan(&self, rng: &mut Rng) -> Vec<PlannedFault> {
        let mut plan: Vec<_> = (0..=rng.below(FAULTS_MAX)).map(|_| self.fault(rng)).collect();
        if let Some(permissions) = self.servers {
            self.complete_for_servers(permissions, &mut plan, rng);
        } else if rng.chance(0.1) {
            plan.push(PlannedFault::new(Trigger::At(self.from), Target::All, Fault::Buggify(share(rng))));
        }
        plan
    }

    /// Generates one fault with its trigger, target and duration.
    pub(in crate::hunt) fn fault(&self, rng: &mut Rng) -> PlannedFault {
        if let Some(permissions) = self.servers.filter(|_| rng.chance(0.6)) {
            return self.server_fault(permissions, rng);
        }
        match rng.below(20) {
            0..=2 => self.restart_after_send(rng),
            3..=8 => self.outage(rng),
            _ => self.triggered(rng),
        }
    }

    fn triggered(&self, rng: &mut Rng) -> PlannedFault {
        let when = self.trigger(rng);
        let target = if when.has_cause() && rng.chance(0.5) { Target::Cause } else { self.target(rng) };
        let longest = self.length(rng);
        let lasts = Distribution::Uniform { min: rounded(longest.times(0.3)), max: longest };
        PlannedFault { duration: Some(lasts), ..PlannedFault::new(when, target, self.kind(rng)) }
    }

    /// Generates one injection shortly after the step of `node` with which the generator's time begins.
    pub(in crate::hunt) fn follow_up(&self, node: Option<&str>, rng: &mut Rng) -> PlannedFault {
        let when = Trigger::At(self.from.saturating_add(self.soon(rng)).min(self.until));
        let target = match node.filter(|_| rng.chance(0.5)) {
            Some(node) => Target::Nodes(vec![node.into()]),
            None => self.target(rng),
        };
        PlannedFault::new(when, target, self.kind(rng)).lasting(self.length(rng))
    }

    /// Generates a few long outages of one node or role. They follow an event, or leave the system time to settle.
    fn outage(&self, rng: &mut Rng) -> PlannedFault {
        let lasts = rounded(self.span().times(log_uniform(0.1, 0.4, rng))).max(SimDuration::ms(1));
        let when = if rng.chance(0.6) {
            let (event, skip) = self.aims.event(rng);
            Trigger::On {
                event,
                after: self.soon(rng),
                skip,
                times: 1 + rng.below(3) as u32,
                from: self.from,
            }
        } else {
            let gap = Distribution::Uniform { min: lasts, max: lasts.times(2.0) };
            Trigger::Every { gap, from: self.from, until: None }
        };
        let target = self.aims.role(rng).filter(|_| rng.chance(0.7)).map_or(Target::One, Target::Role);
        let fault = match rng.below(4) {
            0 => Fault::Crash(Crash::LoseUnsynced),
            1 => Fault::Pause,
            _ => Fault::partition(PartitionShape::Isolate),
        };
        PlannedFault::new(when, target, fault).lasting(lasts)
    }

    /// Generates a fault that stops a node in the middle of its work, to catch what it does on stale knowledge.
    pub(in crate::hunt) fn stall(&self, lasts: SimDuration, rng: &mut Rng) -> PlannedFault {
        let sends = self.aims.message_kind(rng).filter(|_| rng.chance(0.6)).map(TriggerCondition::Sends);
        let (event, skip) = self.aims.event(rng);
        let from = rounded(self.until.times(0.25 * rng.unit())).max(self.from);
        let when = match sends {
            Some(event) => Trigger::On { event, after: SimDuration::ZERO, skip: 0, times: 1, from },
            None => Trigger::On { event, after: SimDuration::ZERO, skip, times: 1, from: self.from },
        };
        let fault = if rng.chance(0.6) { Fault::Pause } else { Fault::partition(PartitionShape::Isolate) };
        PlannedFault::new(when, Target::Cause, fault).lasting(lasts)
    }

    /// Generates a fault that restarts a node right after it sends a message or reply, to catch state that was
    /// announced but not persisted.
    pub(in crate::hunt) fn restart_after_send(&self, rng: &mut Rng) -> PlannedFault {
        let kind = self.aims.message_kind(rng).filter(|_| rng.chance(0.9));
        let event = kind.map_or(TriggerCondition::Replies, TriggerCondition::Sends);
        let skip = rng.below(3) as u32;
        let when = Trigger::On { event, after: SimDuration::ZERO, skip, times: ALWAYS, from: self.from };
        let restarts = [Fault::Restart, Fault::Crash(Crash::LoseUnsynced), Fault::Crash(Crash::KeepAll)];
        let fault = one_of(&restarts, rng).cloned().unwrap_or(Fault::Restart);
        let down = duration(SimDuration::ms(1), SimDuration::ms(100), rng);
        PlannedFault::new(when, Target::Cause, fault).lasting(down)
    }

    fn trigger(&self, rng: &mut Rng) -> Trigger {
        let sometime = self.sometime(rng);
        match rng.below(20) {
            0 => Trigger::At(sometime),
            1 | 2 => {
                let mean = self.length(rng).max(SimDuration::ms(50));
                Trigger::Every { gap: Distribution::Exponential { mean }, from: self.from, until: None }
            }
            _ => {
                let after = match rng.below(10) {
                    0..=2 => SimDuration::ZERO,
                    3..=6 => self.hops(6.0, rng),
                    _ => duration(SimDuration::ms(1), SimDuration::ms(300), rng),
                };
                // Usually repeat, since each injection is another chance to hit a bug.
                let times = if rng.chance(0.6) { ALWAYS } else { log_uniform(1.0, 16.0, rng) as u32 };
                let from = if rng.chance(0.25) { sometime } else { self.from };
                let (event, skip) = self.aims.event(rng);
                Trigger::On { event, after, skip, times, from }
            }
        }
    }

    /// Draws the delay of a fault that must come before the consequences of a step have spread.
    pub(in crate::hunt) fn soon(&self, rng: &mut Rng) -> SimDuration {
        if rng.chance(0.5) { SimDuration::ZERO } else { self.hops(3.0, rng) }
    }

    /// Draws a delay of up to `max` hops, to interrupt an exchange of messages.
    fn hops(&self, max: f64, rng: &mut Rng) -> SimDuration {
        rounded(self.hop.times(max * rng.unit()))
    }

    /// Draws the duration of a fault. Half of them are about as long as one of the system's timers, or outlast it.
    fn length(&self, rng: &mut Rng) -> SimDuration {
        match self.aims.timer(self.until, rng).filter(|_| rng.chance(0.5)) {
            Some(timer) => duration(timer, timer.times(16.0), rng),
            None => duration(SimDuration::ms(1), SimDuration::secs(4), rng),
        }
    }

    pub(in crate::hunt) fn target(&self, rng: &mut Rng) -> Target {
        match rng.below(14) {
            0 | 1 => self.aims.role(rng).map_or(Target::One, Target::NotRole),
            2..=5 => self.aims.role(rng).map_or(Target::One, Target::Role),
            6 | 7 => Target::Minority,
            8 | 9 => Target::All,
            _ => Target::One,
        }
    }

    fn kind(&self, rng: &mut Rng) -> Fault {
        if self.servers.is_some() && rng.chance(0.3) {
            return stall_or_hold(rng);
        }
        match rng.below(20) {
            0..=4 => Fault::Crash(Crash::LoseUnsynced),
            5 | 6 => Fault::Crash(Crash::KeepAll),
            7 | 8 => Fault::Restart,
            9 => Fault::Pause,
            10 => Fault::Delay(Distribution::Fixed(duration(SimDuration::ms(1), SimDuration::secs(1), rng))),
            11 => Fault::Duplicate(share(rng)),
            12 | 13 => Fault::Loss(share(rng)),
            _ => {
                let shapes = [
                    PartitionShape::Isolate,
                    PartitionShape::Halves,
                    PartitionShape::Minority,
                    PartitionShape::Outbound,
                    PartitionShape::Inbound,
                    PartitionShape::MajoritiesRing,
                ];
                let shape = one_of(&shapes, rng).cloned().unwrap_or(PartitionShape::Isolate);
                let share = if rng.chance(0.7) { Ratio::ONE } else { share(rng) };
                let only = self.aims.message_kind(rng).filter(|_| rng.chance(0.2));
                Fault::Partition { shape, clients: false, share, message_kind: only }
            }
        }
    }
}

/// Draws a share from 10% to 100%.
fn share(rng: &mut Rng) -> Ratio {
    Ratio::new((1 + rng.below(10)) as f64 / 10.0).unwrap_or(Ratio::ONE)
}
