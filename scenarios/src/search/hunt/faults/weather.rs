//! Generates faults that last for a whole run, and aim at nothing: a rough network, and outages one after another.

use sim_core::__private::{Fault, PlannedFault, Trigger};
use sim_core::{Distribution, PartitionShape, Ratio, Rng, SimDuration, Target};

use super::chaos::Chaos;
use super::server_faults::{HOLD, stall_or_hold};
use crate::search::hunt::draws::{duration, log_uniform, one_of, rounded};
use crate::search::hunt::permissions::{KILL, POWER_LOSS, Permissions};
use crate::search::hunt::system::System;

/// The spread of a rough latency. One message in sixteen takes ten times the median.
const SIGMA: f64 = 1.5;

impl Chaos<'_> {
    /// Draws a latency whose tail reaches the system's timeouts.
    fn rough_latency(&self, system: System, rng: &mut Rng) -> Distribution {
        // The timeouts of an application are longer than those of a protocol.
        let scale = SimDuration::ms(if system.has_sockets() { 10 } else { 1 });
        let shortest = self.hop.max(scale);
        let timer = self.aims.timer(self.until, rng).unwrap_or_default().min(SimDuration::secs(1));
        let longest = timer.times(0.25).max(shortest.times(4.0)).max(scale.times(30.0));
        Distribution::LogNormal { median: duration(shortest, longest, rng), sigma: SIGMA }
    }

    /// Makes all links delay, lose and duplicate messages.
    pub(in crate::search::hunt) fn rough_network(&self, system: System, rng: &mut Rng) -> Vec<PlannedFault> {
        let mut share = |shares: &[f64]| {
            one_of(shares, rng).filter(|share| **share > 0.0).and_then(|share| Ratio::new(*share))
        };
        let loss = share(&[0.0, 0.05, 0.1, 0.2, 0.2, 0.3]).map(Fault::Loss);
        let copies = share(&[0.1, 0.1, 0.3]).map(Fault::Duplicate);
        let faults =
            [Some(Fault::Delay(self.rough_latency(system, rng))), loss, copies].into_iter().flatten();
        faults.map(|fault| PlannedFault::new(Trigger::At(self.from), Target::All, fault)).collect()
    }

    /// Generates one to three kinds of outage that recur.
    pub(in crate::search::hunt) fn outages(
        &self,
        system: System,
        permissions: &Permissions,
        rng: &mut Rng,
    ) -> Vec<PlannedFault> {
        use PartitionShape::{Bridge, Halves, Isolate, Outbound};
        let mut faults = vec![KILL, POWER_LOSS, POWER_LOSS, Fault::Pause];
        faults.extend([Isolate, Isolate, Halves, Outbound].map(Fault::partition));
        faults.extend(permissions.nodes().nth(2).map(|_| Fault::partition(Bridge)));
        // Clients that lose their node move to another, and may come back to one that is out of date.
        let with_clients = Fault::Partition { shape: Isolate, clients: true, share: Ratio::ONE, only: None };
        faults.extend((system == System::StateMachines).then_some(with_clients));
        let hosts =
            permissions.groups.iter().filter(|group| system == System::Servers || group.survives(&KILL));
        let hosts = Vec::from_iter(hosts.map(|group| group.name.clone()));
        faults.extend((system.has_sockets() && !hosts.is_empty()).then_some(Fault::Reset { from: None }));
        if system == System::Servers {
            faults.extend([HOLD, HOLD, stall_or_hold(rng)]);
        }
        rng.shuffle(&mut faults);
        let mut plan = Vec::new();
        for fault in faults.into_iter().take(1 + rng.below(3) as usize) {
            let target = match self.target(rng) {
                _ if matches!(fault, Fault::Reset { .. }) => Target::OneOf(hosts.clone()),
                Target::All if matches!(fault, Fault::Crash(_)) => Target::All,
                Target::Minority if matches!(fault, Fault::Crash(_)) => Target::Majority,
                Target::All | Target::Minority => Target::One,
                other => other,
            };
            plan.push(self.recurring(fault, target, system, rng));
        }
        if permissions.has_kills() && rng.chance(0.2) {
            plan.push(self.restart_after_send(rng));
        }
        plan
    }

    /// Draws the period of a fault: from a few messages to a third of the run.
    fn recurring(&self, fault: Fault, target: Target, system: System, rng: &mut Rng) -> PlannedFault {
        let span = SimDuration(self.until.0.saturating_sub(self.from.0));
        let is_crash = matches!(fault, Fault::Crash(_));
        let most = match system {
            System::Programs if !is_crash => 32.0,
            System::Servers | System::Programs => 16.0,
            System::Async | System::StateMachines => 256.0,
        };
        let shortest = self.hop.times(if system.has_sockets() { 8.0 } else { 2.0 }).max(SimDuration::ms(1));
        let period = duration(span.times(1.0 / most).max(shortest), span.times(1.0 / 3.0).max(shortest), rng);
        let around = |mean: SimDuration| Distribution::Uniform {
            min: rounded(mean.times(0.25)),
            max: rounded(mean.times(1.75)),
        };
        let share = if is_crash { log_uniform(0.01, 1.0, rng) } else { log_uniform(0.3, 1.5, rng) };
        let when = Trigger::Every { gap: around(period), from: self.from, until: None };
        PlannedFault { lasts: Some(around(period.times(share))), ..PlannedFault::new(when, target, fault) }
    }
}
