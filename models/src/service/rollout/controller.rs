//! The controller node of a service: it runs rollouts, and drains machines within a disruption budget.
//!
//! The platform stores its decisions (`pod/endpoints.rs`). The controller resends each command until the machine
//! complies, so a lost message only causes a delay.

use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::peer::Peer;
use sim_core::recording::Glance;
use sim_core::time::{Span, Time};

use super::config::Strategy;
use super::progress::Progress;
use super::rules::Counts;
use crate::service::caller::Ctx;
use crate::service::config::ServiceSpec;
use crate::service::message::Message;
use crate::service::pod::endpoints::{Endpoints, Machine};
use crate::service::timers::{Timers, Wake};

/// Interval at which start and stop commands are resent and refused evictions are retried, as `kubectl drain` does.
const AGAIN: Span = Span::secs(5);

/// State of the node that runs a service's rollouts and drains.
pub(in crate::service) struct Controller {
    /// Time of the next scheduled reconciliation.
    next: Time,
    /// Status last reported: idle, rollout or rollback.
    role: &'static str,
}

/// The service that a controller manages. Its nodes start at index `first`.
#[derive(Clone, Copy)]
pub(in crate::service) struct Ruled<'a> {
    pub(in crate::service) spec: &'a ServiceSpec,
    pub(in crate::service) endpoints: &'a Endpoints,
    pub(in crate::service) first: u32,
}

impl Ruled<'_> {
    /// Returns the start time of the next rollout.
    fn next_rollout(&self, progress: &Progress) -> Time {
        let Some(rollout) = &self.spec.rollout else { return Time::NEVER };
        match (progress.begun, rollout.every) {
            (0, _) => Time::ZERO + rollout.from,
            (_, None) => Time::NEVER,
            (begun, Some(every)) => {
                Time::ZERO + rollout.from + Span(every.0.saturating_mul(u64::from(begun)))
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
            _ => Span::ZERO,
        };
        machine.ready.map_or(Time::NEVER, |since| since + min_ready)
    }
}

impl Controller {
    pub(in crate::service) fn boot(of: Ruled<'_>, timers: &mut Timers, ctx: &mut Ctx<'_>) -> Controller {
        for (from, _) in &of.spec.drains {
            timers.at(ctx.now().max(Time::ZERO + *from), Wake::Drain);
        }
        let mut controller = Controller { next: Time::NEVER, role: "" };
        controller.look(of, timers, ctx);
        controller
    }

    /// Reconciles the service: starts, rolls back or finishes a rollout, and starts and stops instances.
    pub(in crate::service) fn look(&mut self, of: Ruled<'_>, timers: &mut Timers, ctx: &mut Ctx<'_>) {
        let (now, endpoints, strategy) = (ctx.now(), of.endpoints, of.strategy());
        let mut progress = endpoints.progress();
        if now >= of.next_rollout(&progress) {
            let version = of.spec.rollout.as_ref().and_then(|rollout| rollout.version.as_ref());
            let draw = ctx.rng().unit();
            let is_changed = version.is_some_and(|version| draw < version.chance.get());
            progress.begin(is_changed, &strategy, now);
            ctx.mark("rollout begins");
        }
        let mut counts = of.counts(&endpoints.machines(), &progress, now);
        let rollback = of.spec.rollout.as_ref().and_then(|rollout| rollout.rollback.as_ref());
        if rollback.is_some_and(|rollback| progress.has_failed(rollback, counts, now)) {
            progress.roll_back();
            ctx.mark("rolled back");
            counts = of.counts(&endpoints.machines(), &progress, now);
        }
        if progress.ends(of.spec.rollout.as_ref(), endpoints.instances(), counts, now) {
            ctx.mark("rollout ends");
        }
        if std::mem::replace(&mut self.role, progress.word()) != progress.word() {
            ctx.status(progress.word(), 0);
        }
        self.order(of, &mut progress, counts, now);
        tell(of, ctx);
        self.arm(of, &progress, timers, now);
    }

    /// Decides which instances to start and stop, and records the decisions with the platform.
    fn order(&self, of: Ruled<'_>, progress: &mut Progress, counts: Counts, now: Time) {
        let machines = of.endpoints.machines();
        let is_old = |machine: &&Machine| machine.is_taken && machine.revision != progress.current;
        let leftovers = machines.iter().filter(is_old).count() as u32;
        let orders = progress.orders(&of.strategy(), of.endpoints.instances(), counts, leftovers, now);
        let mut old: Vec<(u32, &Machine)> = (0..).zip(&machines).collect_vec();
        old.retain(|(_, machine)| machine.runs && machine.revision != progress.current);
        // Stop unready instances first, then the most recently ready, as Kubernetes does.
        old.order_by_key(|(place, machine)| {
            std::cmp::Reverse((machine.ready.unwrap_or(Time::NEVER), *place))
        });
        old.iter().take(orders.stop as usize).for_each(|(place, _)| of.endpoints.stop(*place));
        of.endpoints.set_progress(progress.clone());
        of.endpoints.start(orders.start, progress.current, now);
    }

    /// Schedules the next reconciliation.
    fn arm(&mut self, of: Ruled<'_>, progress: &Progress, timers: &mut Timers, now: Time) {
        let rollback = of.spec.rollout.as_ref().and_then(|rollout| rollout.rollback.as_ref());
        let mut next = progress.due(&of.strategy(), rollback, now).min(of.next_rollout(progress));
        for machine in of.endpoints.machines() {
            if machine.runs != machine.is_taken {
                next = next.min(now + AGAIN);
            }
            let available = of.available_from(&machine);
            if machine.runs && available > now {
                next = next.min(available);
            }
        }
        if next != self.next {
            timers.at(next, Wake::Look { at: next });
        }
        self.next = next;
    }

    /// Handles the reconciliation timer for time `at`, unless it has been rescheduled.
    pub(in crate::service) fn due(
        &mut self,
        at: Time,
        of: Ruled<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) {
        if self.next == at {
            self.look(of, timers, ctx);
        }
    }

    /// Evicts the instances on drained machines, as far as the disruption budget allows.
    pub(in crate::service) fn drain(&mut self, of: Ruled<'_>, timers: &mut Timers, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        let least = of.spec.disruption_budget.map_or(0, |budget| budget.least(of.endpoints.instances()));
        let machines = of.endpoints.machines();
        let mut ready = machines.iter().filter(|own| own.runs && own.ready.is_some()).count() as u32;
        let (mut remain, mut evicted) = (false, false);
        for (from, drained) in of.spec.drains.iter().filter(|(from, _)| Time::ZERO + *from <= now) {
            for place in drained {
                let machine = of.endpoints.machine(*place);
                // An instance scheduled after the drain began is not on a drained machine.
                if !machine.runs || machine.since > Time::ZERO + *from {
                    continue;
                }
                let is_ready = machine.ready.is_some();
                if ready < least + u32::from(is_ready) {
                    remain = true;
                    continue;
                }
                ready -= u32::from(is_ready);
                of.endpoints.stop(*place);
                evicted = true;
            }
        }
        if evicted {
            ctx.mark("instances evicted");
        }
        if remain {
            ctx.mark("eviction refused");
            timers.at(now + AGAIN, Wake::Drain);
        }
        self.look(of, timers, ctx);
    }

    pub(in crate::service) fn glance(of: Ruled<'_>, glance: &mut Glance) {
        let progress = of.endpoints.progress();
        let counts = of.counts(&of.endpoints.machines(), &progress, Time::NEVER);
        glance.put("version", progress.current.number);
        glance.put("instances of it", counts.new);
        glance.put("other instances", counts.old);
    }
}

/// Sends a start or stop command to each machine whose observed state differs from its desired state.
fn tell(of: Ruled<'_>, ctx: &mut Ctx<'_>) {
    for (place, machine) in (0..).zip(of.endpoints.machines()) {
        if machine.runs != machine.is_taken {
            ctx.send(Peer::node(of.first + place), Message::Scale { runs: machine.runs });
        }
    }
}
