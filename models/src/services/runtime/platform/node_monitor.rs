//! The handling of silent machines: their pods become unready, and are later evicted and replaced.
//!
//! The rules are those of `pkg/controller/nodelifecycle` and `pkg/controller/tainteviction` in Kubernetes. That control
//! plane is replicated, so its state is outside all nodes, and any running node may act for it. The engine reports
//! which machines are silent, so heartbeats are computed, not sent. Not modelled: the lower eviction rates of a
//! partly failed zone, which depend on the machines of the whole cluster.

use sim_core::{Peer, SimDuration, Time};

use super::controller::{Deployment, RETRY_INTERVAL};
use crate::services::messages::Ctx;
use crate::services::plan::Part;
use crate::services::plan::platform::silence::{NodeMonitor, Silence};
use crate::services::settings::platform::resources::{HEARTBEAT_INTERVAL, Machines};

/// Interval at which the controller examines the leases (`node-monitor-period`).
const MONITOR_PERIOD: SimDuration = SimDuration::secs(5);
/// Minimum time between the taints of two machines in a zone (`node-eviction-rate`).
const TAINT_INTERVAL: SimDuration = SimDuration::secs(10);

/// Returns the first examination after the lease of a machine has expired, if the machine is silent from `since` on.
fn noticed(since: Time, grace_period: SimDuration) -> Time {
    let renewal = Time(since.0.saturating_sub(1) / HEARTBEAT_INTERVAL.0 * HEARTBEAT_INTERVAL.0);
    Time((renewal + grace_period).0 / MONITOR_PERIOD.0 * MONITOR_PERIOD.0) + MONITOR_PERIOD
}

/// Takes the silent instances of an autoscaled service without pods out of service discovery, as late as pods.
pub(in crate::services) fn record_silent_instances(part: &Part, silent: &[Peer], now: Time) {
    let Some(fleet) = &part.fleet else { return };
    let is_silent = |instance: &u32| silent.binary_search(&Peer::node(part.first + instance)).is_ok();
    fleet.record_silence((0..part.count).filter(is_silent), noticed(now, Machines::default().grace_period));
}

impl Deployment<'_> {
    fn machine_settings(&self) -> Machines {
        self.spec.machines.unwrap_or_default()
    }

    /// Records which nodes of the cluster are silent. Returns the time for `monitor_machines`.
    pub(in crate::services) fn record_silence(&self, silent: &[Peer], now: Time) -> Time {
        // The fault may have killed a process.
        self.endpoints.publish(now);
        let mut monitor = self.endpoints.monitor();
        let mut next = if monitor.is_replacing || self.endpoints.has_news() { now } else { Time::NEVER };
        for (instance, machine) in (0..).zip(self.endpoints.machines()) {
            if silent.binary_search(&Peer::node(self.part.first + instance)).is_ok() {
                let silence =
                    Silence { noticed: noticed(now, self.machine_settings().grace_period), eviction: None };
                next = next.min(monitor.silent.entry(instance).or_insert(silence).noticed);
            } else {
                monitor.silent.remove(&instance);
            }
            if machine.is_unreachable {
                next = now;
            }
        }
        next.max(now)
    }

    /// Applies the rules that are due, and returns the time of the next one.
    pub(in crate::services) fn monitor_machines(&self, ctx: &mut Ctx<'_>) -> Time {
        let (mut monitor, now) = (self.endpoints.monitor(), ctx.now());
        let mut is_changed = false;
        for (instance, machine) in (0..).zip(self.endpoints.machines()) {
            let is_unreachable = monitor.silent.get(&instance).is_some_and(|silence| silence.noticed <= now);
            if is_unreachable != machine.is_unreachable {
                self.endpoints.set_unreachable(instance, is_unreachable, now);
                ctx.mark(if is_unreachable { "machine unreachable" } else { "machine back" });
                is_changed = true;
            }
        }
        is_changed |= self.evict_from_silent_machines(&mut monitor, ctx);
        // A fault may have blocked an earlier notice.
        if is_changed || self.endpoints.has_news() {
            self.endpoints.notify_controller(ctx);
        }
        let retry = if monitor.is_replacing { self.replace_pods(&mut monitor, ctx) } else { Time::NEVER };
        let times =
            monitor.silent.values().flat_map(|silence| silence.eviction.into_iter().chain([silence.noticed]));
        times.filter(|at| *at > now).fold(retry, Time::min)
    }

    /// Taints the unreachable machines, and evicts the pods whose toleration is over. Returns whether there were any.
    fn evict_from_silent_machines(&self, monitor: &mut NodeMonitor, ctx: &mut Ctx<'_>) -> bool {
        let (now, machines) = (ctx.now(), self.endpoints.machines());
        // If all machines are unreachable, Kubernetes suspects its own network and removes the taints.
        if machines.iter().all(|machine| machine.is_unreachable) {
            monitor.silent.values_mut().for_each(|silence| silence.eviction = None);
            return false;
        }
        let mut has_evicted = false;
        for (&instance, silence) in &mut monitor.silent {
            let machine = machines[instance as usize];
            if !(machine.is_unreachable && machine.runs) {
                continue;
            }
            let eviction = *silence.eviction.get_or_insert_with(|| {
                let next_taint = monitor.next_taint.entry(self.part.zones[instance as usize]).or_default();
                let taint = now.max(*next_taint);
                *next_taint = taint + TAINT_INTERVAL;
                taint + self.machine_settings().toleration
            });
            if eviction <= now {
                let pods = self.scheduled();
                self.endpoints.evict(instance, now);
                ctx.mark("instances evicted");
                if self.scheduled() < pods {
                    ctx.mark("no spare machine");
                }
                (has_evicted, monitor.is_replacing) = (true, true);
            }
        }
        has_evicted
    }

    /// Schedules the missing pods and sends the commands that are outstanding. Returns the time to try again.
    fn replace_pods(&self, monitor: &mut NodeMonitor, ctx: &mut Ctx<'_>) -> Time {
        // A controller schedules them itself, by the rules of its rollout.
        if self.endpoints.controller.is_none() {
            let missing = self.endpoints.instances().saturating_sub(self.scheduled());
            self.endpoints.start(missing, self.endpoints.progress().current, ctx.now());
        }
        let is_waiting = self.send_commands(ctx);
        monitor.is_replacing = is_waiting || !monitor.silent.is_empty();
        if is_waiting { ctx.now() + RETRY_INTERVAL } else { Time::NEVER }
    }
}
