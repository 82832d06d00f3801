//! The controller node of a service: it runs rollouts, and drains machines within a disruption budget.
//!
//! The platform stores the controller's decisions (`pod/endpoints.rs`). The controller resends each command until the
//! machine complies, so a lost message only causes a delay.

use sim_core::records::recording::StateSnapshot;
use sim_core::{Peer, SimDuration, Time};

use super::config::Strategy;
use super::progress::Progress;
use super::rules::Counts;
use crate::services::caller::Ctx;
use crate::services::config::ServiceSpec;
use crate::services::message::Message;
use crate::services::platform::pod::endpoints::{Endpoints, Machine};
use crate::services::timers::{Timers, Wake};

/// Interval at which start and stop commands are resent and refused evictions are retried, as `kubectl drain` does.
const RETRY_INTERVAL: SimDuration = SimDuration::secs(5);

/// State of the node that runs a service's rollouts and drains.
pub(in crate::services) struct Controller {
    /// Time of the next scheduled reconciliation.
    next: Time,
    /// Status last reported: idle, rollout or rollback.
    role: &'static str,
}

/// The service that a controller manages. Its nodes start at index `first`.
#[derive(Clone, Copy)]
pub(in crate::services) struct ManagedService<'a> {
    pub(in crate::services) spec: &'a ServiceSpec,
    pub(in crate::services) endpoints: &'a Endpoints,
    pub(in crate::services) first: u32,
}

impl ManagedService<'_> {
    /// Returns the start time of the next rollout.
    fn next_rollout(&self, progress: &Progress) -> Time {
        let Some(rollout) = &self.spec.rollout else { return Time::NEVER };
        match (progress.begun, rollout.every) {
            (0, _) => Time::ZERO + rollout.from,
            (_, None) => Time::NEVER,
            (begun, Some(every)) => {
                Time::ZERO + rollout.from + SimDuration(every.0.saturating_mul(u64::from(begun)))
            }
        }
    }

    fn strategy(&self) -> Strategy {
        self.spec.rollout.as_ref().map(|rollout| rollout.strategy.clone()).unwrap_or_default()
    }

    fn counts(&self, machines: &[Machine], progress: &Progress, now: Time) -> Counts {
        let mut counts = Counts::default();
        for machine in machines.iter().filter(|machine| machine.runs) {
            let available = u32::from(self.available_from(machine) <= now);
            if machine.revision == progress.current {
                (counts.new, counts.new_available) = (counts.new + 1, counts.new_available + available);
            } else {
                (counts.old, counts.old_available) = (counts.old + 1, counts.old_available + available);
            }
        }
        counts
    }

    fn available_from(&self, machine: &Machine) -> Time {
        // Instances that are ready from the start of the run count as available immediately.
        let min_ready = match &self.spec.rollout {
            Some(rollout) if machine.ready != Some(Time::ZERO) => rollout.min_ready,
            _ => SimDuration::ZERO,
        };
        machine.ready.map_or(Time::NEVER, |since| since + min_ready)
    }
}

impl Controller {
    pub(in crate::services) fn boot(
        service: ManagedService<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) -> Controller {
        for (from, _) in &service.spec.drains {
            timers.at(ctx.now().max(Time::ZERO + *from), Wake::Drain);
        }
        let mut controller = Controller { next: Time::NEVER, role: "" };
        controller.reconcile(service, timers, ctx);
        controller
    }

    /// Reconciles the service: starts, rolls back or finishes a rollout, and starts and stops instances.
    pub(in crate::services) fn reconcile(
        &mut self,
        service: ManagedService<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) {
        let (now, endpoints, strategy) = (ctx.now(), service.endpoints, service.strategy());
        let mut progress = endpoints.progress();
        if now >= service.next_rollout(&progress) {
            let version = service.spec.rollout.as_ref().and_then(|rollout| rollout.version.as_ref());
            let draw = ctx.rng().unit();
            let is_changed = version.is_some_and(|version| draw < version.chance.get());
            progress.begin(is_changed, &strategy, now);
            ctx.mark("rollout begins");
        }
        let mut counts = service.counts(&endpoints.machines(), &progress, now);
        let rollback = service.spec.rollout.as_ref().and_then(|rollout| rollout.rollback.as_ref());
        if rollback.is_some_and(|rollback| progress.has_failed(rollback, counts, now)) {
            progress.roll_back();
            ctx.mark("rolled back");
            counts = service.counts(&endpoints.machines(), &progress, now);
        }
        if progress.try_finish(service.spec.rollout.as_ref(), endpoints.instances(), counts, now) {
            ctx.mark("rollout ends");
        }
        if std::mem::replace(&mut self.role, progress.status()) != progress.status() {
            ctx.status(progress.status(), 0);
        }
        self.scale_instances(service, &mut progress, counts, now);
        send_commands(service, ctx);
        self.arm(service, &progress, timers, now);
    }

    /// Decides which instances to start and stop, and records the decisions with the platform.
    fn scale_instances(
        &self,
        service: ManagedService<'_>,
        progress: &mut Progress,
        counts: Counts,
        now: Time,
    ) {
        let machines = service.endpoints.machines();
        let is_old = |machine: &&Machine| machine.is_taken && machine.revision != progress.current;
        let leftovers = machines.iter().filter(is_old).count() as u32;
        let orders =
            progress.orders(&service.strategy(), service.endpoints.instances(), counts, leftovers, now);
        let mut old: Vec<(u32, &Machine)> = (0..).zip(&machines).collect();
        old.retain(|(_, machine)| machine.runs && machine.revision != progress.current);
        // Stop unready instances first, then the most recently ready, as Kubernetes does.
        old.sort_by_key(|(index, machine)| std::cmp::Reverse((machine.ready.unwrap_or(Time::NEVER), *index)));
        old.iter().take(orders.stop as usize).for_each(|(index, _)| service.endpoints.stop(*index));
        service.endpoints.set_progress(progress.clone());
        service.endpoints.start(orders.start, progress.current, now);
    }

    /// Schedules the next reconciliation.
    fn arm(&mut self, service: ManagedService<'_>, progress: &Progress, timers: &mut Timers, now: Time) {
        let rollback = service.spec.rollout.as_ref().and_then(|rollout| rollout.rollback.as_ref());
        let mut next =
            progress.next_deadline(&service.strategy(), rollback, now).min(service.next_rollout(progress));
        for machine in service.endpoints.machines() {
            if machine.runs != machine.is_taken {
                next = next.min(now + RETRY_INTERVAL);
            }
            let available = service.available_from(&machine);
            if machine.runs && available > now {
                next = next.min(available);
            }
        }
        if next != self.next {
            timers.at(next, Wake::Look { at: next });
        }
        self.next = next;
    }

    /// Handles the reconciliation timer for time `at`. Ignores the timer if the reconciliation has been rescheduled.
    pub(in crate::services) fn on_reconcile_timer(
        &mut self,
        at: Time,
        service: ManagedService<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) {
        if self.next == at {
            self.reconcile(service, timers, ctx);
        }
    }

    /// Evicts the instances on drained machines, as far as the disruption budget allows.
    pub(in crate::services) fn drain(
        &mut self,
        service: ManagedService<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) {
        let now = ctx.now();
        let min_available = service
            .spec
            .disruption_budget
            .map_or(0, |budget| budget.min_ready(service.endpoints.instances()));
        let machines = service.endpoints.machines();
        let mut ready = machines.iter().filter(|own| own.runs && own.ready.is_some()).count() as u32;
        let (mut remain, mut evicted) = (false, false);
        for (from, drained) in service.spec.drains.iter().filter(|(from, _)| Time::ZERO + *from <= now) {
            for index in drained {
                let machine = service.endpoints.machine(*index);
                // An instance scheduled after the drain began is not on a drained machine.
                if !machine.runs || machine.since > Time::ZERO + *from {
                    continue;
                }
                let is_ready = machine.ready.is_some();
                if ready < min_available + u32::from(is_ready) {
                    remain = true;
                    continue;
                }
                ready -= u32::from(is_ready);
                service.endpoints.stop(*index);
                evicted = true;
            }
        }
        if evicted {
            ctx.mark("instances evicted");
        }
        if remain {
            ctx.mark("eviction refused");
            timers.at(now + RETRY_INTERVAL, Wake::Drain);
        }
        self.reconcile(service, timers, ctx);
    }

    pub(in crate::services) fn glance(service: ManagedService<'_>, snapshot: &mut StateSnapshot) {
        let progress = service.endpoints.progress();
        let counts = service.counts(&service.endpoints.machines(), &progress, Time::NEVER);
        snapshot.put("version", progress.current.number);
        snapshot.put("instances of it", counts.new);
        snapshot.put("other instances", counts.old);
    }
}

/// Sends a start or stop command to each machine whose observed state differs from its desired state.
fn send_commands(service: ManagedService<'_>, ctx: &mut Ctx<'_>) {
    for (index, machine) in (0..).zip(service.endpoints.machines()) {
        if machine.runs != machine.is_taken {
            ctx.send(Peer::node(service.first + index), Message::Scale { runs: machine.runs });
        }
    }
}
