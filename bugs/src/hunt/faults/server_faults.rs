//! Generates the faults that only real servers have: stalls, held connections, crashes at syncs and at replies, and
//! the scenario's own faults of disks and commands at other moments. Nothing here knows a particular server.

use sim_core::faults::{Fault, PlannedFault, StallScope, Trigger, TriggerCondition};
use sim_core::{Distribution, PartitionShape, Rng, SimDuration, Target};

use super::chaos::{ALWAYS, Chaos};
use crate::hunt::draws::{duration, log_uniform, one_of, rounded};
use crate::hunt::permissions::{POWER_LOSS, Permissions, RESTARTS_MAX};
use crate::hunt::states::Event;

pub(super) const HOLD: Fault = Fault::Hold { from: None, port: None };

pub(in crate::hunt) fn stall_or_hold(rng: &mut Rng) -> Fault {
    match rng.below(6) {
        0 | 1 => Fault::Stall(StallScope::Server),
        2 => Fault::Stall(StallScope::Process),
        3 => Fault::Stall(StallScope::Thread),
        _ => HOLD,
    }
}

impl Chaos<'_> {
    pub(in crate::hunt) fn server_fault(&self, permissions: &Permissions, rng: &mut Rng) -> PlannedFault {
        let has_kills = permissions.has_kills();
        match rng.below(10) {
            0 | 1 if has_kills => self.crash_at_sync(rng),
            2..=4 if let Some(line) = self.own_fault(permissions, rng) => line,
            0 | 2 | 5 | 6 => self.short_stalls(rng),
            _ => self.long_stalls(rng),
        }
    }

    /// Sometimes adds a freeze, or a crash at an acknowledgement. Damage to a disk gets a later crash, which shows it.
    pub(in crate::hunt) fn complete_for_servers(
        &self,
        permissions: &Permissions,
        plan: &mut Vec<PlannedFault>,
        rng: &mut Rng,
    ) {
        let has_kills = permissions.has_kills();
        if permissions.nodes().count() > 1 && rng.chance(0.3) {
            plan.truncate(rng.below(2) as usize);
            plan.extend(self.freezes(rng));
        }
        if has_kills
            && plan.iter().any(|line| line.fault.destroys_data() || matches!(line.fault, Fault::SyncFails(_)))
        {
            let at = self.sometime(rng).max(self.sometime(rng));
            plan.push(PlannedFault::new(Trigger::At(at), Target::All, POWER_LOSS).lasting(downtime(rng)));
        } else if has_kills && rng.chance(0.5) {
            let times = 1 + rng.below(RESTARTS_MAX.into()) as u32;
            let (event, after) = (TriggerCondition::Replies, SimDuration::ZERO);
            let when = Trigger::On { event, after, skip: 0, times, from: self.sometime(rng) };
            let target = if rng.chance(0.6) { Target::Cause } else { Target::All };
            plan.push(PlannedFault::new(when, target, POWER_LOSS).lasting(downtime(rng)));
        }
    }

    /// Cuts the power at the n-th sync, or just after it. Some of these interrupt the first start.
    fn crash_at_sync(&self, rng: &mut Rng) -> PlannedFault {
        let (from, skip) = match rng.below(3) {
            0 => (SimDuration::ZERO, log_uniform(1.0, 32.0, rng) as u32 - 1),
            _ => (self.from, rng.below(self.aims.usual_count(Event::Syncs)) as u32),
        };
        let when =
            Trigger::On { event: TriggerCondition::Syncs, after: self.soon(rng), skip, times: 1, from };
        let target = if rng.chance(0.8) { Target::Cause } else { Target::All };
        PlannedFault::new(when, target, POWER_LOSS).lasting(downtime(rng))
    }

    /// Delays one thread, process or connection after another, so that the others overtake it.
    fn short_stalls(&self, rng: &mut Rng) -> PlannedFault {
        let lasts = duration(SimDuration::ms(5), SimDuration::ms(500), rng);
        let kinds = [Fault::Stall(StallScope::Thread), Fault::Stall(StallScope::Process), HOLD];
        let fault = one_of(&kinds, rng).cloned().unwrap_or(HOLD);
        let (when, target) = match rng.below(3) {
            0 => (self.every(lasts), self.target(rng)),
            choice => {
                let event = if choice == 1 { TriggerCondition::Syncs } else { self.aims.event(rng).0 };
                (
                    Trigger::On { event, after: self.soon(rng), skip: 0, times: ALWAYS, from: self.from },
                    Target::Cause,
                )
            }
        };
        // Without a pause between them, the stalls would add up to one of the whole server.
        PlannedFault {
            quiet_period: rounded(lasts.times(0.25)),
            ..PlannedFault::new(when, target, fault).lasting(lasts)
        }
    }

    /// Stalls a server or a connection for longer than usual timeouts, again and again.
    fn long_stalls(&self, rng: &mut Rng) -> PlannedFault {
        let lasts = duration(SimDuration::ms(500), SimDuration::secs(5), rng);
        let target = self.aims.role(rng).filter(|_| rng.chance(0.7)).map_or(Target::One, Target::Role);
        let when = if rng.chance(0.6) {
            self.every(lasts)
        } else {
            let ((event, skip), times) = (self.aims.event(rng), 1 + rng.below(3) as u32);
            Trigger::On { event, after: self.soon(rng), skip, times, from: self.from }
        };
        PlannedFault::new(when, target, stall_or_hold(rng)).lasting(lasts)
    }

    /// Stops a node and cuts its links at the same moment. It resumes first, with what it knew, and old packets follow.
    fn freezes(&self, rng: &mut Rng) -> [PlannedFault; 2] {
        let stopped = duration(SimDuration::secs(1), SimDuration::secs(5), rng);
        let cut = stopped + duration(SimDuration::ms(10), SimDuration::secs(1), rng);
        let (when, target) = match self.aims.role(rng) {
            Some(role) => {
                let gap = Distribution::Fixed(rounded(cut.times(1.2 + 0.8 * rng.unit())));
                (Trigger::Every { gap, from: self.from, until: None }, Target::Role(role))
            }
            None => {
                let ((event, skip), from) = (self.aims.event(rng), self.sometime(rng));
                (Trigger::On { event, after: self.soon(rng), skip, times: 1, from }, Target::Cause)
            }
        };
        let stop = if rng.chance(0.5) { Fault::Pause } else { Fault::Stall(StallScope::Server) };
        let shape = if rng.chance(0.5) { PartitionShape::Isolate } else { PartitionShape::Inbound };
        [(Fault::partition(shape), cut), (stop, stopped)]
            .map(|(fault, lasts)| PlannedFault::new(when.clone(), target.clone(), fault).lasting(lasts))
    }

    /// Generates a fault that a server need not survive unless its user says so.
    fn own_fault(&self, permissions: &Permissions, rng: &mut Rng) -> Option<PlannedFault> {
        let line = *one_of(&Vec::from_iter(permissions.groups.iter().flat_map(|group| &group.others)), rng)?;
        let (event, skip) = self.aims.event(rng);
        let when = Trigger::On {
            event,
            after: self.soon(rng),
            skip,
            times: 1,
            from: self.sometime(rng).min(self.sometime(rng)),
        };
        let copy = PlannedFault {
            min_running: line.min_running,
            ..PlannedFault::new(when, line.target.clone(), line.fault.clone())
        };
        // A short fault hits one sync, and spares those that would stop the server.
        let longest = if rng.chance(0.5) { self.hop.times(4.0) } else { SimDuration::secs(3) };
        let lasts = duration(self.hop.max(SimDuration::us(100)), longest.max(SimDuration::ms(1)), rng);
        Some(if line.fault.is_momentary() { copy } else { copy.lasting(lasts) })
    }

    /// Returns a trigger that leaves gaps between injections of this length.
    fn every(&self, lasts: SimDuration) -> Trigger {
        let gap = Distribution::Uniform { min: rounded(lasts.times(1.1)), max: rounded(lasts.times(2.0)) };
        Trigger::Every { gap, from: self.from, until: None }
    }
}

fn downtime(rng: &mut Rng) -> SimDuration {
    duration(SimDuration::ms(10), SimDuration::secs(1), rng)
}
