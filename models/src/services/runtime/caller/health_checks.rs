//! Active health checks of the instances behind an edge.

use sim_core::{Peer, SimDuration};

use super::Caller;
use crate::services::messages::{Ctx, Message};
use crate::services::plan::{Part, Plan};
use crate::services::runtime::timers::{Timers, Wake};

impl Caller {
    /// Sends a health check to every instance of an edge.
    pub(in crate::services) fn probe(
        &mut self,
        plan: &Plan,
        part: &Part,
        edge: u16,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) {
        let out = &mut self.edges[usize::from(edge)];
        let Some(check) = self.balancers[out.balancer].health() else { return };
        out.probes += 1;
        let round = out.probes;
        let to = &plan.parts[usize::from(part.edges[usize::from(edge)].to)];
        for instance in 0..to.count {
            // Instances that an autoscaler has not started have no address.
            let there = to.fleet.is_none() || self.balancers[out.balancer].is_registered(instance);
            out.unanswered[instance as usize] = there;
            if there {
                ctx.send(Peer::node(to.first + instance), Message::Probe { edge, round });
            }
        }
        timers.at(
            ctx.now() + SimDuration(check.timeout.0.min(check.interval.0)),
            Wake::ProbeLate { edge, round },
        );
        timers.at(ctx.now() + check.interval, Wake::Probe { edge });
    }

    /// Returns whether `round` is the latest round of an edge's health checks.
    pub(in crate::services) fn is_probing(&self, edge: u16, round: u32) -> bool {
        self.edges.get(usize::from(edge)).is_some_and(|out| out.probes == round)
    }

    /// Records the result of a health check.
    pub(in crate::services) fn probed(
        &mut self,
        edge: u16,
        instance: u32,
        round: u32,
        ok: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let out = &mut self.edges[usize::from(edge)];
        let waits =
            out.probes == round && out.unanswered.get_mut(instance as usize).is_some_and(std::mem::take);
        if waits && self.balancers[out.balancer].probed(instance, ok, ctx.now()) {
            ctx.mark(if ok { "instance back" } else { "instance left out" });
        }
    }

    /// Fails the health checks of `round` that are still unanswered.
    pub(in crate::services) fn on_probe_timeout(&mut self, edge: u16, round: u32, ctx: &mut Ctx<'_>) {
        if self.edges[usize::from(edge)].probes == round {
            for instance in 0..self.edges[usize::from(edge)].unanswered.len() as u32 {
                self.probed(edge, instance, round, false, ctx);
            }
        }
    }
}
