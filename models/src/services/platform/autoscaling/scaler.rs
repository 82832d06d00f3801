//! The autoscaler node, which collects load reports and starts and stops a service's instances.
//!
//! The platform stores every decision ([`super::fleet`]). At each decision, the autoscaler resends the commands that
//! have not taken effect, so a lost message only causes a delay. A crash loses the reports and stabilisation windows,
//! as in Kubernetes' controller.

use std::collections::VecDeque;

use sim_core::records::recording::StateSnapshot;
use sim_core::{Peer, Time};

use super::config::Autoscale;
use super::desired_replicas::{InstanceMetric, Load, desired_replicas};
use super::fleet::{Condition, Fleet, Member};
use super::stabilization::History;
use crate::services::caller::Ctx;
use crate::services::message::Message;
use crate::services::timers::{Timers, Wake};

/// The autoscaler of one service.
pub(in crate::services) struct Scaler {
    instances: Vec<InstanceReports>,
    history: History,
}

/// The load reports received from one instance.
#[derive(Default)]
struct InstanceReports {
    /// Reports with the time at which each becomes visible to the autoscaler, oldest first.
    reports: VecDeque<(Time, Load)>,
    /// Incarnation number of the instance that sent the reports.
    incarnation: u32,
    since: Time,
}

/// The service being scaled. Its instances run on consecutive nodes starting at `first`.
#[derive(Clone, Copy)]
pub(in crate::services) struct ScaleTarget<'a> {
    pub(in crate::services) config: &'a Autoscale,
    pub(in crate::services) fleet: &'a Fleet,
    pub(in crate::services) first: u32,
}

impl Scaler {
    pub(in crate::services) fn boot(
        target: ScaleTarget<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) -> Scaler {
        let now = ctx.now();
        // Use a random offset, so that decisions are not synchronized with load reports.
        timers.at(now + target.config.every.times(ctx.rng().unit()), Wake::Decide);
        let known: Vec<_> = (0..target.config.max)
            .map(|_| InstanceReports { since: now, ..InstanceReports::default() })
            .collect();
        Scaler { instances: known, history: History::begun(now, target.fleet.wanted()) }
    }

    /// Stores a load report from an instance.
    pub(in crate::services) fn on_report(
        &mut self,
        target: ScaleTarget<'_>,
        from: Peer,
        life: u32,
        load: Load,
        now: Time,
    ) {
        let Some(known) = self.instances.get_mut((from.index() as u32).wrapping_sub(target.first) as usize)
        else {
            return;
        };
        known.set_incarnation(life, now);
        if known.incarnation == life {
            known.reports.push_back((now + target.config.delay, load));
        }
    }

    /// Makes a scaling decision, and sends a command to each instance that must start or stop.
    pub(in crate::services) fn decide(
        &mut self,
        target: ScaleTarget<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) {
        let now = ctx.now();
        timers.at(now + target.config.every, Wake::Decide);
        let members = target.fleet.members();
        let mut metrics = Vec::new();
        for (known, member) in self.instances.iter_mut().zip(&members) {
            if member.runs {
                metrics.push(known.metric(member, target.config, now));
            }
        }
        let current = metrics.len() as u32;
        // Without metrics, keep the current number.
        let next = desired_replicas(target.config, current, &metrics)
            .map_or(current, |wanted| self.history.next(target.config, current, wanted, now));
        if next != current {
            ctx.mark(if next > current { "scaled up" } else { "scaled down" });
            target.fleet.scale(next);
        }
        ctx.measure("instances", i64::from(next));
        for (index, member) in target.fleet.members().iter().enumerate() {
            let is_on = matches!(member.condition, Condition::Starting | Condition::Ready);
            if member.runs != is_on {
                ctx.send(Peer::node(target.first + index as u32), Message::Scale { runs: member.runs });
            }
        }
    }

    pub(in crate::services) fn glance(fleet: &Fleet, snapshot: &mut StateSnapshot) {
        snapshot.put("instances", fleet.wanted());
        snapshot.put("ready", fleet.ready());
    }
}

impl InstanceReports {
    /// Discards the stored reports if the instance has a newer incarnation.
    fn set_incarnation(&mut self, life: u32, now: Time) {
        if life > self.incarnation {
            (self.incarnation, self.since) = (life, now);
            self.reports.clear();
        }
    }

    fn metric(&mut self, member: &Member, config: &Autoscale, now: Time) -> InstanceMetric {
        if member.condition != Condition::Ready {
            return InstanceMetric::Unready;
        }
        self.set_incarnation(member.life, now);
        while self.reports.get(1).is_some_and(|(from, _)| *from <= now) {
            self.reports.pop_front();
        }
        // Tolerate one lost or late report. After that, the metric counts as missing.
        let late = config.reports.times(2.0);
        match self.reports.front() {
            Some((from, load)) if *from <= now && now <= *from + late => InstanceMetric::Load(*load),
            None if now <= self.since + config.delay + late => InstanceMetric::Unready,
            Some((from, _)) if *from > now => InstanceMetric::Unready,
            _ => InstanceMetric::Missing,
        }
    }
}
