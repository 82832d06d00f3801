//! The metrics that a node emits at the end of each window, and when its process or the run ends within one.

use sim_core::nodes::hooks::LastSamples;
use sim_core::records::series::{EXTRA_ATTEMPTS, Series};
use sim_core::{SimDuration, Time};

use super::{Role, ServiceNode};
use crate::services::messages::Ctx;
use crate::services::plan::{Part, PartKind, Plan};
use crate::services::runtime::metrics::Emit;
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
        part.topic.iter().for_each(|topic| topic.emit_lag(window, ctx));
        let end = Time(now.0 / window.0 * window.0);
        self.close_window(part, now, Some(end), &mut |name, value| ctx.measure(name, value));
        self.timers.at(now + window, Wake::Window);
    }

    /// Returns the metrics of the window that the end of the process or of the run cuts short.
    pub(super) fn last_samples(&mut self, now: Time, is_run_end: bool) -> Option<LastSamples> {
        let plan = self.plan.clone()?;
        let part = &plan.parts[usize::from(self.part)];
        let (mut values, mut due_in) = (Vec::new(), SimDuration::ZERO);
        if let Some(window) = plan.window {
            // A window without length has no levels, such as a utilisation. It may still have counted an event.
            let has_length = self.window_began < now;
            self.close_window(part, now, is_run_end.then_some(now), &mut |name, value| {
                if has_length || value > 0 && Series::is_count(name) {
                    values.push((name, value));
                }
            });
            due_in = Time(now.0.div_ceil(window.0).saturating_mul(window.0)).since(now);
        }
        if let Role::Users(users) = &self.role {
            let extra = users.extra_attempts + self.caller.extra_attempts();
            values.extend((extra != 0).then_some((EXTRA_ATTEMPTS, extra)));
        }
        Some(LastSamples { due_in, values })
    }

    /// Emits the node's counts and levels, and begins a new window. `shared_end` is the end of the window for all
    /// instances; there is none if only this process ends.
    fn close_window(&mut self, part: &Part, now: Time, shared_end: Option<Time>, emit: Emit<'_>) {
        self.window_began = now;
        match (&mut self.role, &part.kind) {
            (Role::Users(users), _) => {
                users.extra_attempts += self.caller.extra_attempts();
                users.red.emit(&mut *emit);
            }
            // An instance that the autoscaler has not started emits no metrics. One that it has stopped emits the rest.
            (Role::Server(server), _) if server.is_off() && server.red.is_empty() => {}
            (Role::Server(server), PartKind::Service(spec, _)) => {
                server.red.emit(&mut *emit);
                let waiting = server.queue.len();
                server.workers.emit_metrics(spec.workers, waiting, now, emit);
                server
                    .connections
                    .listener_mut()
                    .into_iter()
                    .for_each(|listener| listener.emit_metrics(emit));
                if let Some(session) = server.resources() {
                    session.emit_metrics(shared_end, &mut *emit);
                }
            }
            (Role::Store(database), _) => database.emit_metrics(now, emit),
            (Role::Proxy(relay), _) => return relay.emit_metrics(part, emit),
            _ => {}
        }
        self.caller.emit_metrics(part, now, emit);
    }
}
