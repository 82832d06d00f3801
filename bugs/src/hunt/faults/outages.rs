//! Generates outages that follow one another for a whole run.

use sim_core::faults::{Fault, PlannedFault, Trigger, TriggerCondition};
use sim_core::{Distribution, PartitionShape, Ratio, Rng, SimDuration, Target};

use super::chaos::Chaos;
use super::server_faults::{HOLD, stall_or_hold};
use crate::hunt::draws::{duration, log_uniform, one_of, rounded};
use crate::hunt::permissions::{KILL, POWER_LOSS, Permissions};
use crate::hunt::survey::Survey;
use crate::hunt::system::System;

/// Maximum number of crashes at syncs in one run.
const CRASHES_MAX: u64 = 8;
/// Maximum number of kinds of message that one run blocks.
const KINDS_MAX: usize = 2;
/// Cuts a node off from its clients too. They move to another, and may come back to one that is out of date.
const DISCONNECT: Fault =
    Fault::Partition { shape: PartitionShape::Isolate, clients: true, share: Ratio::ONE, message_kind: None };

impl Chaos<'_> {
    /// Generates one to three kinds of outage that recur.
    pub(in crate::hunt) fn outages(
        &self,
        system: System,
        permissions: &Permissions,
        rng: &mut Rng,
    ) -> Vec<PlannedFault> {
        use PartitionShape::{Bridge, Halves, Isolate, Outbound};
        let mut faults = vec![KILL, POWER_LOSS, POWER_LOSS, Fault::Pause];
        faults.extend([Isolate, Isolate, Halves, Outbound].map(Fault::partition));
        faults.extend(permissions.nodes().nth(2).map(|_| Fault::partition(Bridge)));
        faults.extend((system == System::StateMachines).then_some(DISCONNECT));
        faults.extend((system == System::Programs).then_some(Fault::partition(Isolate)));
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
                Target::One if permissions.groups.len() > 1 && rng.chance(0.5) => {
                    let group = one_of(&permissions.groups, rng).expect("there are several groups");
                    Target::OneOf(vec![group.name.clone()])
                }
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

    /// Cuts one node after another off from its peers. At first it hears no client either, and so keeps what it knew.
    pub(in crate::hunt) fn exiles(&self, system: System, rng: &mut Rng) -> [PlannedFault; 2] {
        let cut = duration(self.span().times(1.0 / 24.0), self.span().times(1.0 / 3.0), rng);
        let alone = rounded(cut.times(0.2 + 0.6 * rng.unit()));
        let gap = Distribution::Fixed(rounded(cut.times(1.1 + 0.5 * rng.unit())));
        let when = Trigger::Every { gap, from: self.from, until: None };
        // Both faults must choose the same node.
        let target = self.aims.role(rng).filter(|_| rng.chance(0.7)).map_or(Target::InTurn, Target::Role);
        let silence = if system == System::StateMachines { DISCONNECT } else { Fault::Pause };
        [(Fault::partition(PartitionShape::Isolate), cut), (silence, alone)]
            .map(|(fault, lasts)| PlannedFault::new(when.clone(), target.clone(), fault).lasting(lasts))
    }

    /// Crashes a group at one sync after another, so that it must recover from what an earlier recovery has left.
    pub(in crate::hunt) fn crashes_at_syncs(
        &self,
        survey: &Survey,
        permissions: &Permissions,
        rng: &mut Rng,
    ) -> Vec<PlannedFault> {
        let groups =
            permissions.groups.iter().filter(|group| group.survives(&KILL) && survey.syncs(&group.name));
        let Some(group) = one_of(&Vec::from_iter(groups), rng).copied() else { return Vec::new() };
        let target = if permissions.groups.len() == 1 {
            Target::Cause
        } else {
            Target::OneOf(vec![group.name.clone()])
        };
        let period = duration(self.span().times(1.0 / 32.0), self.span().times(1.0 / 8.0), rng);
        let down = rounded(period.times(log_uniform(0.01, 0.3, rng)));
        let start = self.from + self.span().times(0.25 * rng.unit());
        let crash = |index: u64| {
            let from = rounded(start + period.times(index as f64 + rng.unit())).max(self.from);
            let (event, after) = (TriggerCondition::Syncs, SimDuration::ZERO);
            let when = Trigger::On { event, after, skip: 0, times: 1, from };
            let fault = if rng.chance(0.25) { KILL } else { POWER_LOSS };
            PlannedFault::new(when, target.clone(), fault).lasting(down)
        };
        (0..CRASHES_MAX).map(crash).collect()
    }

    /// Blocks a few kinds of message, each again and again. The others pass, so that no node seems to be down.
    pub(in crate::hunt) fn lost_kinds(&self, rng: &mut Rng) -> Vec<PlannedFault> {
        use PartitionShape::{Inbound, Isolate, Outbound, Shatter};
        let block = |_| {
            let only = Some(self.aims.message_kind(rng)?);
            let shape = one_of(&[Isolate, Inbound, Outbound, Shatter], rng)?.clone();
            let target = if shape == Shatter { Target::All } else { Target::One };
            let period = duration(self.span().times(1.0 / 12.0), self.span().times(0.5), rng);
            let when = Trigger::Every { gap: around(period), from: self.from, until: None };
            let fault = Fault::Partition { shape, clients: false, share: Ratio::ONE, message_kind: only };
            Some(PlannedFault {
                duration: Some(around(period.times(0.75))),
                ..PlannedFault::new(when, target, fault)
            })
        };
        (0..KINDS_MAX).filter_map(block).collect()
    }

    /// Restarts one node after another at once, about as often as `period`.
    pub(super) fn quick_restarts(&self, period: SimDuration, system: System, rng: &mut Rng) -> PlannedFault {
        let shortest = self.span().times(1.0 / if system.is_costly() { 16.0 } else { 256.0 });
        let gap = around(period.times(log_uniform(0.25, 1.5, rng)).max(shortest));
        let when = Trigger::Every { gap, from: self.from, until: None };
        PlannedFault::new(when, Target::One, POWER_LOSS).lasting(rounded(self.hop).max(SimDuration::ms(1)))
    }

    /// Draws the period of a fault: from a few messages to a third of the run.
    fn recurring(&self, fault: Fault, target: Target, system: System, rng: &mut Rng) -> PlannedFault {
        let span = self.span();
        let is_crash = matches!(fault, Fault::Crash(_));
        let most = match system {
            System::Programs if !is_crash => 32.0,
            System::Servers | System::Programs => 16.0,
            System::Async | System::StateMachines => 256.0,
        };
        let shortest = self.hop.times(if system.has_sockets() { 8.0 } else { 2.0 }).max(SimDuration::ms(1));
        let period = duration(span.times(1.0 / most).max(shortest), span.times(1.0 / 3.0).max(shortest), rng);
        let share = if is_crash { log_uniform(0.01, 1.0, rng) } else { log_uniform(0.3, 1.5, rng) };
        let when = Trigger::Every { gap: around(period), from: self.from, until: None };
        PlannedFault { duration: Some(around(period.times(share))), ..PlannedFault::new(when, target, fault) }
    }
}

fn around(mean: SimDuration) -> Distribution {
    Distribution::Uniform { min: rounded(mean.times(0.25)), max: rounded(mean.times(1.75)) }
}

#[cfg(test)]
mod tests {
    use sim_core::{Rng, SimDuration};

    use super::{Chaos, Fault, System};
    use crate::hunt::faults::aims::Aims;
    use crate::hunt::trial::Trial;

    #[test]
    fn a_lost_kind_is_one_that_the_system_sends() {
        let loaded = scenarios::resolve::load("raft/two-operations", &[]).expect("a scenario");
        let (_, watcher) = Trial::new(loaded.scenario.clone(), 1).run_watched(&[]).expect("a valid scenario");
        let mut aims = Aims::default();
        aims.observe(&watcher);
        let (from, until) = (SimDuration::ZERO, loaded.scenario.run.duration);
        let chaos = Chaos { aims: &aims, servers: None, from, until, hop: SimDuration::ms(1) };
        let plans = (0..16).flat_map(|seed| chaos.lost_kinds(&mut Rng::from_key(seed)));
        let kinds = Vec::from_iter(plans.map(|line| match line.fault {
            Fault::Partition { message_kind: Some(kind), .. } => kind,
            other => panic!("{other:?} blocks every kind"),
        }));
        assert!(
            ["append", "vote reply"].iter().all(|kind| kinds.iter().any(|lost| lost == kind)),
            "{kinds:?}"
        );
    }

    #[test]
    fn an_exiled_node_hears_its_clients_again_before_its_peers() {
        let scenario = scenarios::resolve::load("raft/two-operations", &[]).expect("a scenario").scenario;
        let (from, until) = (SimDuration::ZERO, scenario.run.duration);
        let chaos = Chaos { aims: &Aims::default(), servers: None, from, until, hop: SimDuration::ms(1) };
        for seed in 0..8 {
            let mut trial = Trial::new(scenario.clone(), seed);
            let plan = chaos.exiles(System::StateMachines, &mut Rng::from_key(seed));
            plan.into_iter().for_each(|fault| trial.add_fault(fault));
            let faults = trial.run().expect("a valid scenario").record.faults;
            let of_line = |line| faults.iter().filter(move |fault| fault.line == line);
            let pairs = Vec::from_iter(of_line(0).zip(of_line(1)));
            assert!(!pairs.is_empty() && pairs[0].1.end() < pairs[0].0.end());
            assert!(pairs.iter().all(|(cut, alone)| (cut.at, &cut.targets) == (alone.at, &alone.targets)));
        }
    }
}
