//! Service discovery: updates a caller's balancer with the registered instances of the service that it calls.

use sim_core::peer::Peer;
use sim_core::random::Rng;
use sim_core::time::Time;

use super::balance::Balancer;
use super::plan::Part;
use super::scale::fleet::{CallName, Fleet};

/// A caller's service discovery state for one edge.
#[derive(Default)]
pub(super) struct Discovery {
    /// Version of the instance list last seen, for autoscaled or kubelet-managed services.
    known: u64,
}

impl Discovery {
    /// Looks up the instances of `to` and updates the balancer.
    pub(super) fn ask(&mut self, to: &Part, balancer: &mut Balancer, now: Time) {
        if let Some(fleet) = &to.fleet {
            if let Some(ready) = fleet.discover(&mut self.known) {
                balancer.registered(&ready, now);
            }
        } else if let Some(endpoints) = &to.endpoints {
            if let Some(ready) = endpoints.discover(&mut self.known) {
                balancer.registered(&ready, now);
            }
        } else if !to.registered.is_empty() {
            balancer.registered(registered(to, now), now);
        }
    }
}

/// Returns the instances that the `registered` schedule lists at `now`.
fn registered(part: &Part, now: Time) -> &[u32] {
    let latest = part.registered.iter().take_while(|(from, _)| Time::ZERO + *from <= now).last();
    latest.or(part.registered.first()).map_or(&[], |(_, instances)| instances.as_slice())
}

/// Returns the service's fleet if it scales on demand, in which case the platform routes each call.
pub(super) fn platform(to: &Part) -> Option<&Fleet> {
    to.fleet.as_ref().filter(|fleet| fleet.is_on_demand())
}

/// Returns the instance that the platform assigns to a call.
pub(super) fn assigned(fleet: &Fleet, call: CallName, balancer: &mut Balancer, rng: &mut Rng) -> Option<u32> {
    balancer.assign(fleet.claim(call), rng)
}

/// Makes on-demand platforms drop the calls of a restarted caller's previous incarnation.
pub(super) fn forget<'a>(parts: impl Iterator<Item = &'a Part>, caller: Peer) {
    parts.filter_map(platform).for_each(|fleet| fleet.forget(caller));
}
