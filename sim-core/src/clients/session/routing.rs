//! Chooses the node for each attempt of a pending operation, with the client's router.

use super::{Client, Clients};
use crate::clients::operation::Op;
use crate::clients::route::{RouteDraws, Router};
use crate::types::peer::Peer;

impl Clients {
    /// Returns a client's router and the process's pending operation, if its serial number is `serial`.
    #[inline(always)]
    fn router(&mut self, client: usize, process: u32, serial: u32) -> Option<(&mut Router, &mut Op)> {
        let Client { router, processes, .. } = &mut self.list[client];
        let process = processes.get_mut(process as usize).filter(|state| state.serial == serial)?;
        Some((router, process.op.as_mut()?))
    }

    /// Chooses the node for the next attempt of an operation.
    #[inline(always)]
    pub(crate) fn route(
        &mut self,
        client: usize,
        process: u32,
        serial: u32,
        draws: RouteDraws,
    ) -> Option<Peer> {
        let (router, op) = self.router(client, process, serial)?;
        let to = router.route(op, draws);
        op.hedged_at.clear();
        Some(to)
    }

    /// Chooses the node for a hedged copy of an operation's latest attempt.
    pub(crate) fn route_copy(
        &mut self,
        client: usize,
        process: u32,
        serial: u32,
        draws: RouteDraws,
    ) -> Option<Peer> {
        let (router, op) = self.router(client, process, serial)?;
        let to = router.route_copy(op, draws);
        if op.hedged_at.is_empty() {
            op.hedged_at.push(op.target);
        }
        op.hedged_at.push(to);
        Some(to)
    }

    /// Tells the router that an operation ended without a reply, so a sticky client can switch nodes. Picks the node
    /// with the random draws that a retry would have used.
    #[inline(never)]
    pub(crate) fn fail_over(&mut self, client: usize, process: u32, serial: u32) {
        let Some(op) = self.op_of(client, process, serial).filter(|op| op.attempt > 0) else { return };
        let draws = RouteDraws::reserve(&mut self.policy_rng(client, op.number, op.attempt + 1));
        if let Some((router, op)) = self.router(client, process, serial) {
            router.fail_over(op, draws);
        }
    }

    /// Points the router at the node that replied or that a redirect named. Returns true if the client follows
    /// redirects.
    #[inline]
    pub(crate) fn follow(&mut self, client: usize, process: u32, serial: u32, node: Peer) -> bool {
        self.router(client, process, serial).is_some_and(|(router, op)| {
            router.follow(op, node);
            router.follows_redirects()
        })
    }
}
