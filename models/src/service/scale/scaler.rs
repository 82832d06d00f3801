//! The autoscaler node, which collects load reports and starts and stops a service's instances.
//!
//! The platform stores every decision ([`super::fleet`]). Each round resends the commands that have not taken effect,
//! so a lost message only causes a delay. A crash loses the reports and stabilisation windows, as in Kubernetes'
//! controller.

use std::collections::VecDeque;

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::recording::Glance;
use sim_core::time::Time;

use super::config::Autoscale;
use super::fleet::{Condition, Fleet, Member};
use super::formula::{Load, Seen, wanted};
use super::pace::History;
use crate::service::caller::Ctx;
use crate::service::message::Message;
use crate::service::timers::{Timers, Wake};

/// The autoscaler of one service.
pub(in crate::service) struct Scaler {
    known: Vec<Known>,
    history: History,
}

/// The load reports received from one instance.
#[derive(Default)]
struct Known {
    /// Reports with the time at which each becomes visible to the autoscaler, oldest first.
    reports: VecDeque<(Time, Load)>,
    /// The incarnation of the instance that sent the reports. `since` is when the autoscaler first saw it.
    life: u32,
    since: Time,
}

/// The service being scaled. Its instances run on consecutive nodes starting at `first`.
#[derive(Clone, Copy)]
pub(in crate::service) struct Scaled<'a> {
    pub(in crate::service) config: &'a Autoscale,
    pub(in crate::service) fleet: &'a Fleet,
    pub(in crate::service) first: u32,
}

impl Scaler {
    pub(in crate::service) fn boot(of: Scaled<'_>, timers: &mut Timers, ctx: &mut Ctx<'_>) -> Scaler {
        let now = ctx.now();
        // Use a random offset, so that decisions are not synchronized with load reports.
        timers.at(now + of.config.every.times(ctx.rng().unit()), Wake::Decide);
        let known = (0..of.config.max).map(|_| Known { since: now, ..Known::default() }).collect_vec();
        Scaler { known, history: History::begun(now, of.fleet.wanted()) }
    }

    /// Stores a load report from an instance.
    pub(in crate::service) fn hear(&mut self, of: Scaled<'_>, from: Peer, life: u32, load: Load, now: Time) {
        let Some(known) = self.known.get_mut((from.index() as u32).wrapping_sub(of.first) as usize) else {
            return;
        };
        known.is_of(life, now);
        if known.life == life {
            known.reports.push_back((now + of.config.delay, load));
        }
    }

    /// Makes a scaling decision, and sends a command to each instance that must start or stop.
    pub(in crate::service) fn decide(&mut self, of: Scaled<'_>, timers: &mut Timers, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        timers.at(now + of.config.every, Wake::Decide);
        let members = of.fleet.members();
        let mut seen = Vec::new();
        for (known, member) in self.known.iter_mut().zip(&members) {
            if member.runs {
                seen.push(known.seen(member, of.config, now));
            }
        }
        let current = seen.len() as u32;
        // Without metrics, keep the current number.
        let next = wanted(of.config, current, &seen)
            .map_or(current, |wanted| self.history.next(of.config, current, wanted, now));
        if next != current {
            ctx.mark(if next > current { "scaled up" } else { "scaled down" });
            of.fleet.scale(next);
        }
        ctx.measure("instances", i64::from(next));
        for (place, member) in of.fleet.members().iter().enumerate() {
            let is_on = matches!(member.condition, Condition::Starting | Condition::Ready);
            if member.runs != is_on {
                ctx.send(Peer::node(of.first + place as u32), Message::Scale { runs: member.runs });
            }
        }
    }

    pub(in crate::service) fn glance(fleet: &Fleet, glance: &mut Glance) {
        glance.put("instances", fleet.wanted());
        glance.put("ready", fleet.ready());
    }
}

impl Known {
    /// Discards the stored reports if the instance has a newer incarnation.
    fn is_of(&mut self, life: u32, now: Time) {
        if life > self.life {
            (self.life, self.since) = (life, now);
            self.reports.clear();
        }
    }

    fn seen(&mut self, member: &Member, config: &Autoscale, now: Time) -> Seen {
        if member.condition != Condition::Ready {
            return Seen::Unready;
        }
        self.is_of(member.life, now);
        while self.reports.get(1).is_some_and(|(from, _)| *from <= now) {
            self.reports.pop_front();
        }
        // Tolerate one lost or late report. After that, the metric counts as missing.
        let late = config.reports.times(2.0);
        match self.reports.front() {
            Some((from, load)) if *from <= now && now <= *from + late => Seen::Load(*load),
            None if now <= self.since + config.delay + late => Seen::Unready,
            Some((from, _)) if *from > now => Seen::Unready,
            _ => Seen::Missing,
        }
    }
}
