//! Service discovery: updates a caller's balancer with the registered instances of the service that it calls.

use std::hint::cold_path;

use sim_core::{Peer, Rng, Time};

use super::balancer::Balancer;
use crate::services::plan::platform::fleet::{CallId, Fleet};
use crate::services::plan::platform::propagation::ENDPOINT_DELAY;
use crate::services::plan::{Part, PartKind};

/// A caller's service discovery state for one service that it calls.
#[derive(Default)]
pub(crate) struct Discovery {
    /// Version of the instance list last seen, for autoscaled or kubelet-managed services.
    version: u64,
}

impl Discovery {
    /// Looks up the instances of `to` and updates the balancer.
    #[inline]
    pub(crate) fn refresh(&mut self, to: &Part, balancer: &mut Balancer, now: Time) {
        if to.fleet.is_some() || to.endpoints.is_some() || !to.registered.is_empty() {
            cold_path();
            self.look_up(to, balancer, now);
        }
    }

    #[inline(never)]
    fn look_up(&mut self, to: &Part, balancer: &mut Balancer, now: Time) {
        if let Some(fleet) = &to.fleet {
            if let Some(ready) = fleet.discover_at(&mut self.version, now) {
                balancer.registered(&ready, now);
            }
        } else if let (Some(endpoints), PartKind::Service(spec, _)) = (&to.endpoints, &to.kind) {
            let delay = spec.endpoint_delay.unwrap_or(ENDPOINT_DELAY);
            if let Some(ready) = endpoints.discover_after(&mut self.version, delay, now) {
                balancer.registered(&ready, now);
            }
        } else {
            balancer.registered(registered(to, now), now);
        }
    }
}

/// Returns the instances that the `discovery` schedule lists at `now`.
fn registered(part: &Part, now: Time) -> &[u32] {
    let latest = part.registered.iter().take_while(|(from, _)| Time::ZERO + *from <= now).last();
    latest.or(part.registered.first()).map_or(&[], |(_, instances)| instances.as_slice())
}

/// Returns the service's fleet if it scales on demand, in which case the platform routes each call.
#[inline]
pub(crate) fn on_demand_fleet(to: &Part) -> Option<&Fleet> {
    to.fleet.as_ref().filter(|fleet| fleet.is_on_demand())
}

/// Returns the instance that the platform assigns to a call.
pub(crate) fn assigned(fleet: &Fleet, call: CallId, balancer: &mut Balancer, rng: &mut Rng) -> Option<u32> {
    balancer.assign(fleet.claim(call), rng)
}

/// Tells each service in `parts` that scales on demand to drop the calls in transit from `caller`, which has restarted.
pub(crate) fn forget<'a>(parts: impl Iterator<Item = &'a Part>, caller: Peer) {
    parts.filter_map(on_demand_fleet).for_each(|fleet| fleet.forget(caller));
}
