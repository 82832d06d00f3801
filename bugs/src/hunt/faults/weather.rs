//! Generates faults that last for a whole run, and aim at nothing: a rough network, and slow disks.

use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::{Distribution, Ratio, Rng, SimDuration, Target};

use super::chaos::Chaos;
use crate::hunt::draws::{duration, log_uniform, one_of};
use crate::hunt::permissions::Permissions;
use crate::hunt::survey::Survey;
use crate::hunt::system::System;

/// The spread of a rough latency. One message in sixteen takes ten times the median.
const SIGMA: f64 = 1.5;

impl Chaos<'_> {
    /// Makes the links delay, lose and duplicate messages.
    pub(in crate::hunt) fn rough_network(
        &self,
        system: System,
        may_kill: bool,
        rng: &mut Rng,
    ) -> Vec<PlannedFault> {
        let mut share = |shares: &[f64]| {
            one_of(shares, rng).filter(|share| **share > 0.0).and_then(|share| Ratio::new(*share))
        };
        let loss = share(&[0.0, 0.05, 0.1, 0.2, 0.2, 0.3]).map(Fault::Loss);
        let copies = share(&[0.1, 0.1, 0.3]).map(Fault::Duplicate);
        if rng.chance(0.5) {
            let faults = [Some(Fault::Delay(self.rough_latency(system, rng))), loss, copies];
            return faults.into_iter().flatten().map(|fault| self.throughout(Target::All, fault)).collect();
        }
        // Some messages are late while the others are on time. They can then outlive a timeout, or a restart.
        let shortest = self.hop.times(8.0).max(scale(system).times(20.0));
        let by = duration(shortest, self.timeout(rng).times(4.0).max(shortest.times(25.0)), rng);
        let share = Ratio::new(log_uniform(5.0, 50.0, rng).round() / 100.0).unwrap_or(Ratio::ONE);
        let target = if rng.chance(0.6) { Target::All } else { Target::One };
        let faults = [Some(Fault::Reorder { share, by }), loss.filter(|_| rng.chance(0.25)), copies];
        let mut plan =
            Vec::from_iter(faults.into_iter().flatten().map(|fault| self.throughout(target.clone(), fault)));
        // A restart ends a stream, and with it its late packets.
        if !system.has_sockets() && may_kill && rng.chance(0.5) {
            plan.push(self.quick_restarts(by, system, rng));
        }
        plan
    }

    /// Draws a latency whose tail reaches the system's timeouts.
    fn rough_latency(&self, system: System, rng: &mut Rng) -> Distribution {
        let shortest = self.hop.max(scale(system));
        let longest = self.timeout(rng).times(0.25).max(shortest.times(4.0)).max(scale(system).times(30.0));
        Distribution::LogNormal { median: duration(shortest, longest, rng), sigma: SIGMA }
    }

    /// Makes the syncs of one group so slow that retries and crashes fall into them. `sync` is their usual time.
    pub(in crate::hunt) fn slow_disks(
        &self,
        (system, sync): (System, SimDuration),
        survey: &Survey,
        permissions: &Permissions,
        rng: &mut Rng,
    ) -> Option<PlannedFault> {
        let groups = Vec::from_iter(permissions.groups.iter().filter(|group| survey.syncs(&group.name)));
        let name = one_of(&groups, rng).filter(|_| sync > SimDuration::ZERO)?.name.clone();
        let target = if rng.chance(0.5) { Target::Group(name) } else { Target::OneOf(vec![name]) };
        let slow = duration(scale(system).times(10.0), scale(system).times(200.0), rng);
        Some(self.throughout(target, Fault::SlowDisk { factor: (slow.0 / sync.0).max(2) as f64 }))
    }

    fn timeout(&self, rng: &mut Rng) -> SimDuration {
        self.aims.timer(self.until, rng).unwrap_or_default().min(SimDuration::secs(1))
    }

    fn throughout(&self, target: Target, fault: Fault) -> PlannedFault {
        PlannedFault::new(Trigger::At(self.from), target, fault)
    }
}

/// The timeouts of an application are longer than those of a protocol.
fn scale(system: System) -> SimDuration {
    SimDuration::ms(if system.has_sockets() { 10 } else { 1 })
}
