//! Builds a candidate's fault plan: each required failure in turn, followed by a quiet period.

use sim_core::faults::{Fault, PlannedFault, Trigger, TriggerCondition};
use sim_core::{Crash, SimDuration, Target};

use super::candidates::{Coordinator, Design, START};
use super::requirements_file::{COUNT_MAX, Disaster};
use crate::bad_days::faults;

/// The quiet period before the first failure and after each failure.
const QUIET_PERIOD: SimDuration = SimDuration::secs(20);
/// How long a node, zone or region is isolated before it crashes.
const ISOLATED_BEFORE_CRASH: SimDuration = SimDuration::secs(2);
/// Maximum simulated length of a failure. Every automatic failover completes well within this time.
const SIMULATED_MAX: SimDuration = SimDuration::secs(80);

/// Returns the length of a failure. It is longer than the tolerated downtime, so that a design cannot just wait it out.
/// It also outlasts a primary's lease.
pub(super) fn length(downtime: SimDuration) -> SimDuration {
    (downtime.times(1.25) + SimDuration::secs(5)).max(SimDuration::secs(30))
}

/// Returns the part of [`length`] that is simulated.
pub(super) fn simulated_length(downtime: SimDuration) -> SimDuration {
    length(downtime).min(SIMULATED_MAX)
}

/// Returns the shortest simulated outage that counts as lasting until the failure ends.
pub(super) fn full_outage_min(downtime: SimDuration) -> SimDuration {
    simulated_length(downtime).times(0.95)
}

/// The fault plan of a failure test.
pub(super) struct FailurePlan {
    pub(super) lines: Vec<PlannedFault>,
    /// Start time of the next failure to add. In a finished plan, the end of the plan.
    pub(super) at: SimDuration,
    duration: SimDuration,
}

impl FailurePlan {
    /// Builds the fault plan of a design. All designs for the same requirements fail at the same times.
    pub(super) fn of(design: &Design) -> FailurePlan {
        let Design { requirements, sites, .. } = design;
        let lasts = simulated_length(requirements.downtime);
        let mut plan = FailurePlan { lines: Vec::new(), at: START + QUIET_PERIOD, duration: lasts };
        for failure in &requirements.survives {
            match failure {
                Disaster::Node => plan.isolate_and_crash(
                    Fault::Crash(Crash::Wipe),
                    design.architecture.worst.as_ref(),
                    vec!["n0".into()],
                ),
                Disaster::Zone => {
                    // Skip the zones in which no design has a node.
                    for zone in 0..sites.zones().min(requirements.nodes.min(COUNT_MAX) + 1) {
                        plan.isolate_and_crash(faults::crash(), None, members(design, zone, sites.zones()));
                    }
                }
                Disaster::Region => {
                    for region in 0..sites.regions() {
                        plan.isolate_and_crash(
                            faults::crash(),
                            None,
                            members(design, region, sites.regions()),
                        );
                    }
                }
                // With two regions, isolating one also isolates the other, so one partition is enough.
                Disaster::Partition if sites.regions() == 2 => plan.add_partition(cut_off(design, 0)),
                Disaster::Partition => {
                    (0..sites.regions()).for_each(|own| plan.add_partition(cut_off(design, own)))
                }
            }
        }
        plan
    }

    /// Adds a failure that isolates nodes and then crashes them. If `event` is given, the target is the node at which
    /// it occurs; otherwise the targets are `nodes`.
    fn isolate_and_crash(&mut self, crash: Fault, event: Option<&TriggerCondition>, nodes: Vec<String>) {
        let from = self.at;
        self.at = from + ISOLATED_BEFORE_CRASH + self.duration + QUIET_PERIOD;
        if nodes.is_empty() {
            return;
        }
        let target = if event.is_some() { Target::Cause } else { Target::Nodes(nodes) };
        let when = |after: SimDuration| match event.cloned() {
            Some(event) => Trigger::On { event, after, skip: 0, times: 1, from },
            None => Trigger::At(from + after),
        };
        let cut_off = PlannedFault::new(when(SimDuration::ZERO), target.clone(), faults::isolation());
        let crash = PlannedFault::new(when(ISOLATED_BEFORE_CRASH), target, crash);
        self.lines.extend([cut_off.lasting(ISOLATED_BEFORE_CRASH), crash.lasting(self.duration)]);
    }

    /// Adds a network partition.
    fn add_partition(&mut self, partition: Fault) {
        self.lines
            .push(PlannedFault::new(Trigger::At(self.at), Target::All, partition).lasting(self.duration));
        self.at = self.at + self.duration + QUIET_PERIOD;
    }
}

/// Returns the nodes that fail with `location`, one of `count` zones or regions.
///
/// A lock service or master is one node that stands for a replicated service, so it fails only if there are fewer than
/// three locations. The operator's node never fails.
fn members(design: &Design, location: u32, count: u32) -> Vec<String> {
    let is_there = |slot: &u32| slot % count == location;
    let slot = |coordinator: &Coordinator| match coordinator {
        Coordinator::Locks if count < 3 && design.requirements.witness.is_none() => Some(design.nodes),
        Coordinator::Master if count < 3 => Some(0),
        _ => None,
    };
    let coordinator =
        design.architecture.coordinator.filter(|site| slot(site).is_some_and(|at| is_there(&at)));
    let with_data = (0..design.nodes).filter(is_there).map(|node| format!("n{node}"));
    with_data.chain(coordinator.map(Coordinator::node)).collect()
}

/// Returns the partition that separates `region` and its client from everything else.
fn cut_off(design: &Design, region: u32) -> Fault {
    let regions = design.sites.regions();
    let mut inside = members(design, region, regions);
    let with_data = (0..design.nodes).map(|node| format!("n{node}"));
    let all = with_data.chain(design.architecture.coordinator.map(Coordinator::node));
    let mut outside: Vec<String> = all.filter(|name| !inside.contains(name)).collect();
    inside.push(format!("c{region}"));
    outside.extend((0..regions).filter(|other| *other != region).map(|other| format!("c{other}")));
    faults::split(inside, outside)
}
