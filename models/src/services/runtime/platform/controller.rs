//! The controller of a Deployment: it starts and stops pods for rollouts and for the autoscaler, and drains machines
//! within a disruption budget.
//!
//! The platform stores the controller's decisions (`pod/endpoints.rs`). The controller resends each command until the
//! machine complies, so a lost message only causes a delay.

use std::cmp::Reverse;

use sim_core::observers::recording::StateSnapshot;
use sim_core::{Peer, SimDuration, Time};

use crate::services::messages::{Ctx, Message};
use crate::services::plan::platform::endpoints::{Endpoints, Machine};
use crate::services::plan::platform::rollout::Progress;
use crate::services::plan::platform::rollout_limits::{Counts, scale_proportionally};
use crate::services::plan::{Part, PartKind};
use crate::services::runtime::timers::{Timers, Wake};
use crate::services::settings::ServiceSpec;
use crate::services::settings::platform::rollout::Strategy;

/// Interval at which start and stop commands are resent and refused evictions are retried, as `kubectl drain` does.
pub(in crate::services) const RETRY_INTERVAL: SimDuration = SimDuration::secs(5);

/// State of the node that runs a service's rollouts and drains.
pub(in crate::services) struct Controller {
    /// Time of the next scheduled reconciliation.
    next: Time,
    /// Status last reported: idle, rollout or rollback.
    role: &'static str,
}

/// A service whose instances are pods.
#[derive(Clone, Copy)]
pub(in crate::services) struct Deployment<'a> {
    pub(in crate::services) spec: &'a ServiceSpec,
    pub(in crate::services) endpoints: &'a Endpoints,
    pub(in crate::services) part: &'a Part,
}

impl Deployment<'_> {
    /// Returns the Deployment of `part`, if it is a service with a kubelet.
    pub(in crate::services) fn of(part: &Part) -> Option<Deployment<'_>> {
        let PartKind::Service(spec, _) = &part.kind else { return None };
        Some(Deployment { spec, endpoints: part.endpoints.as_ref()?, part })
    }

    /// Returns the number of pods that have a machine and are not terminating.
    pub(in crate::services) fn scheduled(&self) -> u32 {
        self.endpoints.machines().iter().filter(|machine| machine.runs).count() as u32
    }

    /// Sends a start or stop command to each reachable machine whose observed state differs from its desired state.
    /// Returns whether there was any.
    pub(in crate::services) fn send_commands(&self, ctx: &mut Ctx<'_>) -> bool {
        let mut has_sent = false;
        for (node, machine) in (self.part.first..).zip(self.endpoints.machines()) {
            if awaits_command(&machine) {
                ctx.send(Peer::node(node), Message::Scale { runs: machine.runs });
                has_sent = true;
            }
        }
        has_sent
    }

    pub(in crate::services) fn glance(&self, snapshot: &mut StateSnapshot) {
        let progress = self.endpoints.progress();
        let counts = self.counts(&self.endpoints.machines(), &progress, Time::NEVER);
        snapshot.put("version", progress.current.number);
        snapshot.put("instances of it", counts.new);
        snapshot.put("other instances", counts.old);
    }

    /// Stops `count` pods of the current version or of the others. As in a ReplicaSet (`ActivePodsWithRanks`), pending
    /// pods go first, then unready ones, then the most recently ready.
    fn stop_pods(&self, count: u32, progress: &Progress, is_current: bool) {
        let mut pods: Vec<(u32, Machine)> = (0..).zip(self.endpoints.machines()).collect();
        pods.retain(|(_, pod)| pod.runs && (pod.revision == progress.current) == is_current);
        pods.sort_by_key(|(index, pod)| Reverse((pod.is_pending, pod.ready.unwrap_or(Time::NEVER), *index)));
        pods.iter().take(count as usize).for_each(|(index, _)| self.endpoints.stop(*index));
    }

    /// Starts or stops pods until the current version has `new` of them, and the others `old`.
    fn resize(&self, (new, old): (u32, u32), counts: Counts, progress: &Progress, now: Time) {
        self.stop_pods(counts.new.saturating_sub(new), progress, true);
        self.stop_pods(counts.old.saturating_sub(old), progress, false);
        self.endpoints.start(old.saturating_sub(counts.old), progress.previous, now);
        self.endpoints.start(new.saturating_sub(counts.new), progress.current, now);
    }

    /// Returns the start time of the next rollout.
    fn next_rollout(&self, progress: &Progress) -> Time {
        let Some(rollout) = &self.spec.rollout else { return Time::NEVER };
        match (progress.begun, rollout.interval) {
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

fn awaits_command(machine: &Machine) -> bool {
    machine.runs != machine.is_taken && !machine.is_unreachable
}

impl Controller {
    pub(in crate::services) fn boot(
        service: Deployment<'_>,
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
        service: Deployment<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) {
        let (now, endpoints, strategy) = (ctx.now(), service.endpoints, service.strategy());
        let mut progress = endpoints.progress();
        endpoints.clear_news();
        if now >= service.next_rollout(&progress) {
            let version = service.spec.rollout.as_ref().and_then(|rollout| rollout.version.as_ref());
            let draw = ctx.rng().unit();
            let is_changed = version.is_some_and(|version| draw < version.probability.get());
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
        let before = endpoints.machines();
        self.scale_instances(service, &mut progress, counts, now);
        // A pod that no machine has taken ends without a notice, so fill its place now.
        let after = endpoints.machines();
        if before.iter().zip(&after).any(|(before, after)| before.runs && !before.is_taken && !after.runs) {
            let counts = service.counts(&after, &progress, now);
            self.scale_instances(service, &mut progress, counts, now);
        }
        endpoints.publish(now);
        service.send_commands(ctx);
        self.arm(service, &progress, timers, now);
    }

    /// Decides which instances to start and stop, and records the decisions with the platform.
    fn scale_instances(&self, service: Deployment<'_>, progress: &mut Progress, counts: Counts, now: Time) {
        let machines = service.endpoints.machines();
        let is_old = |machine: &&Machine| machine.is_taken && machine.revision != progress.current;
        let leftovers = machines.iter().filter(is_old).count() as u32;
        let orders =
            progress.orders(&service.strategy(), service.endpoints.instances(), counts, leftovers, now);
        service.endpoints.set_progress(progress.clone());
        let (new_max, old_min) = progress.bounds(&service.strategy(), service.endpoints.instances());
        let sizes =
            ((counts.new + orders.start).min(new_max), counts.old.saturating_sub(orders.stop).max(old_min));
        service.resize(sizes, counts, progress, now);
    }

    /// Sets the number of pods. During a rolling update, both versions grow or shrink in proportion to their sizes.
    pub(in crate::services) fn scale(
        &mut self,
        to: u32,
        service: Deployment<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) {
        let (endpoints, from) = (service.endpoints, service.endpoints.instances());
        if to == from && !endpoints.has_news() {
            return;
        }
        endpoints.set_instances(to);
        let progress = endpoints.progress();
        let counts = service.counts(&endpoints.machines(), &progress, ctx.now());
        if let Strategy::Rolling { max_surge, .. } = service.strategy()
            && to != from
        {
            service.resize(scale_proportionally(counts, from, to, max_surge), counts, &progress, ctx.now());
        }
        self.reconcile(service, timers, ctx);
    }

    /// Schedules the next reconciliation.
    fn arm(&mut self, service: Deployment<'_>, progress: &Progress, timers: &mut Timers, now: Time) {
        let rollback = service.spec.rollout.as_ref().and_then(|rollout| rollout.rollback.as_ref());
        let mut next =
            progress.next_deadline(&service.strategy(), rollback, now).min(service.next_rollout(progress));
        for machine in service.endpoints.machines() {
            if awaits_command(&machine) {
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
        service: Deployment<'_>,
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
        service: Deployment<'_>,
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
                // The budget does not protect a pending pod.
                if !machine.is_pending && ready < min_available + u32::from(is_ready) {
                    remain = true;
                    continue;
                }
                ready -= u32::from(is_ready);
                service.endpoints.evict(*index, now);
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
}
