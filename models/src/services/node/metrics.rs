//! The metrics that a node emits at the end of each window.

use sim_core::Time;

use super::{Role, ServiceNode};
use crate::services::messages::Ctx;
use crate::services::plan::{Part, PartKind, Plan};
use crate::services::runtime::timers::Wake;

impl ServiceNode {
    /// Emits the metrics of the current window and schedules the next window.
    #[inline(never)]
    pub(super) fn emit_metrics(&mut self, plan: &Plan, part: &Part, ctx: &mut Ctx<'_>) {
        let Some(window) = plan.window else { return };
        let now = ctx.now();
        if cfg!(debug_assertions) && !self.caller.has_actions() {
            self.assert_conserved();
        }
        for held in self.guests.iter().flat_map(|guests| guests.host.held_messages()) {
            let topic = plan.parts[usize::from(held.part)].topic.as_ref();
            topic.inspect(|topic| topic.add_held(held.subscription, held.count));
        }
        match (&mut self.role, &part.kind) {
            (Role::Users(users), _) => users.red.emit(|name, value| ctx.measure(name, value)),
            // An instance that the autoscaler has not started emits no metrics.
            (Role::Server(server), _) if server.is_off() => {}
            (Role::Server(server), PartKind::Service(spec, _)) => {
                if let Some(known) = spec.capacity.and_then(|capacity| capacity.known_load()) {
                    server.load_watch.add(server.red.requests + server.red.rejected, known, part.name, ctx);
                }
                server.red.emit(|name, value| ctx.measure(name, value));
                let waiting = server.queue.len();
                server.workers.emit_metrics(spec.workers, waiting, ctx);
                server.connections.listener_mut().into_iter().for_each(|listener| listener.emit_metrics(ctx));
                if let Some(session) = server.resources() {
                    session.emit_metrics(Time(now.0 / window.0 * window.0), |name, value| {
                        ctx.measure(name, value)
                    });
                }
            }
            (Role::Store(database), _) => database.emit_metrics(ctx),
            (Role::Proxy(relay), _) => relay.emit_metrics(part, ctx),
            _ => part.topic.iter().for_each(|topic| topic.emit_lag(window, ctx)),
        }
        if !matches!(self.role, Role::Proxy(_)) {
            self.caller.emit_metrics(part, ctx);
        }
        self.timers.at(now + window, Wake::Window);
    }
}
