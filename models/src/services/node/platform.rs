//! A node's duties for the platform: a service's manager, and the node monitor.

use sim_core::{Peer, Time};

use super::{Role, ServiceNode};
use crate::services::messages::Ctx;
use crate::services::plan::{Part, Plan};
use crate::services::runtime::platform::controller::Deployment;
use crate::services::runtime::platform::manager::{ManagedService, Manager};
use crate::services::runtime::platform::node_monitor::record_silent_instances;
use crate::services::runtime::timers::{Timers, Wake};

impl ServiceNode {
    /// Runs `handler` on the manager if this node is one.
    pub(super) fn with_manager(
        &mut self,
        plan: &Plan,
        part: &Part,
        handler: impl FnOnce(&mut Manager, ManagedService<'_>, &mut Timers),
    ) {
        if let (Role::Manager(manager), Some(service)) = (&mut self.role, ManagedService::of(plan, part)) {
            handler(manager, service, &mut self.timers);
        }
    }

    /// Takes over the node monitor of each service for which this node is the first candidate that works: the
    /// service's manager, its machines, then any node. Returns the time to set the engine's timer to.
    pub(super) fn watch_machines(
        &mut self,
        me: Peer,
        now: Time,
        silent: &[Peer],
        stopped: &[Peer],
    ) -> Option<Time> {
        let plan = self.plan.as_ref()?;
        self.timers.cancel(|wake| matches!(wake, Wake::Machines { .. }));
        let works = |node: &Peer| silent.binary_search(node).is_err() && stopped.binary_search(node).is_err();
        let nodes = |part: &Part| (part.first..part.first + part.count).map(Peer::node);
        let mut earliest = Time::NEVER;
        for (service, part) in (0..).zip(&plan.parts) {
            if part.fleet.is_some() && plan.parts.iter().flat_map(nodes).find(works) == Some(me) {
                record_silent_instances(part, silent, now);
            }
            let Some(pods) = Deployment::of(part) else { continue };
            let others = nodes(part).chain(plan.parts.iter().flat_map(nodes));
            if pods.endpoints.controller.into_iter().chain(others).find(works) == Some(me) {
                let next = pods.record_silence(silent, now);
                self.timers.at(next, Wake::Machines { service });
                earliest = earliest.min(next);
            }
        }
        self.timers.arm_earlier(earliest)
    }

    /// Runs the node monitor of the service at this index in `Plan::parts`.
    pub(super) fn monitor_machines(&mut self, plan: &Plan, service: u16, ctx: &mut Ctx<'_>) {
        if let Some(pods) = Deployment::of(&plan.parts[usize::from(service)]) {
            self.timers.at(pods.monitor_machines(ctx), Wake::Machines { service });
        }
    }
}
