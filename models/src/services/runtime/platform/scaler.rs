//! The autoscaler, which collects load reports and decides on the number of a service's instances.
//!
//! The platform stores every decision. A crash loses the reports and stabilisation windows, as in Kubernetes'
//! controller.

use std::collections::VecDeque;

use sim_core::{SimDuration, Time};

use super::desired_replicas::{InstanceMetric, Lag, Metrics, recommend};
use super::manager::ManagedService;
use super::scale_by::ScaleBy;
use super::stabilization::History;
use crate::services::messages::{Ctx, Load};
use crate::services::plan::platform::endpoints::Machine;
use crate::services::plan::platform::fleet::{Condition, Member};
use crate::services::runtime::timers::{Timers, Wake};
use crate::services::settings::platform::autoscaling::Autoscale;

/// Age up to which a pod's CPU use counts only while it is ready (`horizontal-pod-autoscaler-cpu-initialization-period`).
const CPU_INITIALIZATION_PERIOD: SimDuration = SimDuration::secs(300);

/// The autoscaler of one service.
pub(in crate::services) struct Scaler {
    instances: Vec<InstanceReports>,
    /// The lag at earlier decisions.
    lags: Delayed<Lag>,
    history: History,
    pub(super) policy: Option<ScaleBy>,
}

/// Values with the time at which each becomes visible to the autoscaler, oldest first.
struct Delayed<T>(VecDeque<(Time, T)>);

/// The load reports received from one instance.
struct InstanceReports {
    reports: Delayed<Load>,
    /// Incarnation number of the instance that sent the reports.
    incarnation: u32,
    since: Time,
}

impl Scaler {
    pub(in crate::services) fn boot(
        config: &Autoscale,
        service: ManagedService<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) -> Scaler {
        let now = ctx.now();
        // Use a random offset, so that decisions are not synchronized with load reports.
        timers.at(now + config.interval.times(ctx.rng().unit()), Wake::Decide);
        let empty = |_| InstanceReports { reports: Delayed(VecDeque::new()), incarnation: 0, since: now };
        let instances = (0..service.part.count).map(empty).collect();
        Scaler {
            instances,
            policy: config.rule.policy().map(|policy| ScaleBy::new(policy, service.spec)),
            lags: Delayed(VecDeque::new()),
            history: History::begun(now, service.replicas()),
        }
    }

    /// Stores a load report from an instance.
    pub(in crate::services) fn on_report(
        &mut self,
        config: &Autoscale,
        instance: u32,
        life: u32,
        load: Load,
        now: Time,
    ) {
        let Some(known) = self.instances.get_mut(instance as usize) else { return };
        known.set_incarnation(life, now);
        if known.incarnation == life {
            known.reports.0.push_back((now + config.delay, load));
        }
    }

    /// Returns the number of instances to run, and schedules the next decision.
    pub(in crate::services) fn decide(
        &mut self,
        config: &Autoscale,
        service: ManagedService<'_>,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) -> u32 {
        let (now, current) = (ctx.now(), service.replicas());
        timers.at(now + config.interval, Wake::Decide);
        let metrics = self.metrics(config, service, now);
        // Without metrics, keep the current number.
        let wanted = match &mut self.policy {
            Some(policy) => policy.recommend(current, &metrics, ctx),
            None => recommend(config, current, &metrics),
        };
        let next = wanted.map_or(current, |wanted| self.history.apply(config, current, wanted, now));
        if next != current {
            ctx.mark(if next > current { "scaled up" } else { "scaled down" });
        }
        let (loads, wanted) = (metrics.describe(&config.rule, current), wanted.unwrap_or(current));
        ctx.log(format!(
            "{loads}the rule asks for {wanted}; instances: {current} before, {next} now, {} at most",
            config.max
        ));
        ctx.measure("instances", i64::from(next));
        next
    }

    fn metrics(&mut self, config: &Autoscale, service: ManagedService<'_>, now: Time) -> Metrics {
        let mut metrics = Metrics::default();
        if config.rule.uses_lag() || self.policy.is_some() {
            self.lags.0.push_back((now + config.delay, service.lag()));
            metrics.lag = self.lags.latest(now).map(|(_, lag)| lag);
        }
        if let Some(fleet) = &service.part.fleet {
            for (known, member) in self.instances.iter_mut().zip(fleet.members()) {
                if member.runs {
                    metrics.push_plain(known.plain_metric(&member, config, now));
                }
            }
        }
        if let Some(endpoints) = &service.part.endpoints {
            let (machines, progress) = (endpoints.machines(), endpoints.progress());
            // Terminating pods do not count, nor does the idle side of a blue-green rollout.
            let pods = self
                .instances
                .iter_mut()
                .zip(&machines)
                .filter(|(_, machine)| machine.runs && progress.serves(machine.revision));
            (metrics.cpu, metrics.other) =
                pods.map(|(known, pod)| known.pod_metrics(pod, config, now)).unzip();
            // Pods without a machine are pending.
            let pods = metrics.cpu.len().max(endpoints.instances() as usize);
            metrics.cpu.resize(pods, InstanceMetric::Unready);
            metrics.other.resize(pods, InstanceMetric::Unready);
        }
        metrics
    }
}

impl<T: Copy> Delayed<T> {
    /// Returns the latest visible value, and drops those before it.
    fn latest(&mut self, now: Time) -> Option<(Time, T)> {
        while self.0.get(1).is_some_and(|(from, _)| *from <= now) {
            self.0.pop_front();
        }
        self.0.front().copied().filter(|(from, _)| *from <= now)
    }
}

impl InstanceReports {
    /// Discards the stored reports if the instance has a newer incarnation.
    fn set_incarnation(&mut self, life: u32, now: Time) {
        if life > self.incarnation {
            (self.incarnation, self.since) = (life, now);
            self.reports.0.clear();
        }
    }

    /// Classifies an instance without a kubelet.
    fn plain_metric(&mut self, member: &Member, config: &Autoscale, now: Time) -> InstanceMetric {
        if member.condition != Condition::Ready {
            return InstanceMetric::Unready;
        }
        self.set_incarnation(member.life, now);
        match self.reports.latest(now) {
            Some((from, load)) if now <= from + max_age(config) => InstanceMetric::Load(load),
            None if !self.reports.0.is_empty() || now <= self.since + config.delay + max_age(config) => {
                InstanceMetric::Unready
            }
            _ => InstanceMetric::Missing,
        }
    }

    /// Classifies a pod for CPU and for the other metrics, as `groupPods` in Kubernetes does.
    fn pod_metrics(
        &mut self,
        pod: &Machine,
        config: &Autoscale,
        now: Time,
    ) -> (InstanceMetric, InstanceMetric) {
        if pod.is_pending {
            return (InstanceMetric::Unready, InstanceMetric::Unready);
        }
        self.set_incarnation(pod.process, now);
        let Some((from, load)) = self.reports.latest(now).filter(|(from, _)| now <= *from + max_age(config))
        else {
            return (InstanceMetric::Missing, InstanceMetric::Missing);
        };
        // The pods at the start of the run are old.
        let is_young = pod.since > Time::ZERO && now < pod.since + CPU_INITIALIZATION_PERIOD;
        let counts = match pod.ready {
            // The report must cover only time in which the pod was ready.
            Some(ready) if is_young => from >= ready + config.report_interval + config.delay,
            None if is_young => false,
            _ => pod.was_ready,
        };
        (
            if counts { InstanceMetric::Load(load) } else { InstanceMetric::Unready },
            InstanceMetric::Load(load),
        )
    }
}

/// Returns the age beyond which a report counts as missing. It tolerates one lost or late report.
fn max_age(config: &Autoscale) -> SimDuration {
    config.report_interval.times(2.0)
}
