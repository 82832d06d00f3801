//! The kubelet of an instance: restarts and termination, by the rules in [`crate::services::runtime::platform::pod`].

mod probes;
mod resources;

use std::hint::cold_path;

use sim_core::observers::recording::StateSnapshot;
use sim_core::policy::Outcome;
use sim_core::{SimDuration, Time};

use super::lifecycle::Stage;
use super::local_jobs::{LocalJob, Starter};
use super::{Env, Server};
use crate::services::messages::Route;
use crate::services::plan::names::intern;
use crate::services::plan::platform::endpoints::Endpoints;
use crate::services::runtime::platform::kubelet::{BackOff, KubeletEvent, ProbeKind, Prober};
use crate::services::runtime::timers::Wake;
use probes::{own_request, probe};

/// Minimum time from SIGTERM to SIGKILL (`minimumGracePeriodInSeconds` in the kubelet's `killContainer`).
const GRACE_MIN: SimDuration = SimDuration::secs(2);

/// The kubelet's state for one instance.
#[derive(Default)]
pub(super) struct Pod {
    instance: u32,
    /// Incarnation number of the process. Timers set for an earlier incarnation are ignored.
    incarnation: u32,
    restarts: u32,
    /// Start of the process, from which `initial_delay` counts.
    process_start: Time,
    back_off: BackOff,
    /// State of the startup, liveness and readiness probes, in that order.
    probers: [Prober; 3],
    is_started: bool,
    is_ready: bool,
    /// Whether termination of the process has begun.
    is_terminating: bool,
    /// Whether the instance is being removed from this machine and will not restart.
    is_leaving: bool,
    /// Number of requests that the process has finished.
    pub(super) served: u32,
    /// Whether the process is about to be killed for its memory use.
    is_out_of_memory: bool,
    /// Whether the process was killed during a pause, and the timer that ends that pause has not fired yet.
    outlived_pause: bool,
}

impl Pod {
    pub(super) fn glance(&self, snapshot: &mut StateSnapshot) {
        snapshot.put("ready", if self.is_ready { "yes" } else { "no" });
        snapshot.put("restarts", self.restarts);
    }

    /// Returns whether the machine has no pod, or a pending one, given that no process runs.
    pub(super) fn is_absent(&self) -> bool {
        self.restarts == 0
    }

    fn prober(&mut self, kind: ProbeKind) -> &mut Prober {
        &mut self.probers[kind as usize]
    }
}

/// Process lifecycle.
impl Server {
    /// Sets up the pod at boot. Instances are ready at the start of the run; a later boot follows a crash and restarts
    /// the process.
    pub(super) fn join_kubelet(&mut self, env: &mut Env<'_, '_>) {
        let Some(endpoints) = env.endpoints else { return };
        let mut pod = Pod { instance: env.instance, ..Pod::default() };
        let (is_first, runs) = (endpoints.record_boot(env.instance), endpoints.machine(env.instance).runs);
        if !is_first || !runs {
            self.pod = Some(Box::new(pod));
            return if runs { self.start_process(env) } else { self.remove_pod(env) };
        }
        report_role("serving", env);
        (pod.is_started, pod.is_ready) = (true, true);
        self.pod = Some(Box::new(pod));
        self.begin_reporting(0, env);
        for kind in [ProbeKind::Liveness, ProbeKind::Readiness] {
            // Give each probe a random phase.
            let phase = env.ctx.rng().unit();
            if let Some(config) = probe(env.spec, kind) {
                self.restart_ticker(kind, config.period.times(phase), env);
            }
        }
    }

    /// Schedules a kubelet task for the current incarnation of the process.
    #[inline(never)]
    fn schedule_task(&self, after: SimDuration, duty: KubeletEvent, env: &mut Env<'_, '_>) {
        if let Some(pod) = &self.pod {
            env.timers.at(env.ctx.now() + after, Wake::Kubelet { life: pod.incarnation, duty });
        }
    }

    /// Runs a scheduled kubelet task, unless it belongs to an earlier incarnation.
    pub(in crate::services) fn on_kubelet_timer(
        &mut self,
        life: u32,
        duty: KubeletEvent,
        env: &mut Env<'_, '_>,
    ) {
        if self.pod.as_ref().is_none_or(|pod| pod.incarnation != life) {
            return;
        }
        match duty {
            KubeletEvent::Listen => self.listen(env),
            KubeletEvent::Probe(kind) => self.on_probe_timer(kind, env),
            KubeletEvent::Reach(kind, round) => self.on_probe_request(kind, round, env),
            KubeletEvent::Late(kind, round) => self.on_probe_result(kind, round, false, env),
            KubeletEvent::Term if self.lifecycle.stage() == Stage::Up => {
                self.begin_draining(env);
                env.ctx.mark("instance leaves");
                self.exit_if_drained(env);
            }
            // A process that is not listening yet has no calls to drain.
            KubeletEvent::Term | KubeletEvent::Kill => self.kill_container(env),
            KubeletEvent::Restart => self.start_process(env),
            KubeletEvent::Report(process) => self.report_pod_load(process, env),
        }
    }

    fn start_process(&mut self, env: &mut Env<'_, '_>) {
        env.ctx.mark("instance starts");
        self.lifecycle.enter(Stage::Starting);
        self.publish_readiness(false, env);
        report_role("starting", env);
        if let Some(endpoints) = env.endpoints {
            endpoints.set_taken(env.instance, true, env.ctx.now());
            self.lifecycle.load_version(endpoints.machine(env.instance).revision.is_changed);
            self.pod.iter_mut().for_each(|pod| pod.served = 0);
            self.begin_reporting(endpoints.record_process(env.instance), env);
        }
        let start = env.spec.lifecycle.as_ref().map(|lifecycle| lifecycle.start.sample(env.ctx.rng()));
        match start.unwrap_or_default() {
            // A rollout's new version has a different program, which is only loaded at the next event. So a service
            // with a rollout always starts through a timer, even if startup takes no time.
            SimDuration::ZERO if env.spec.rollout.is_none() => self.listen(env),
            start => self.schedule_task(start, KubeletEvent::Listen, env),
        }
        if let Some(pod) = &mut self.pod {
            let now = env.ctx.now();
            pod.process_start = now;
            if pod.restarts == 0 && env.spec.autoscale.is_none() {
                pod.probers.iter_mut().for_each(|prober| prober.tick = now);
            }
        }
        match &env.spec.startup {
            Some(_) => self.begin_probing(ProbeKind::Startup, env),
            None => self.on_started(env),
        }
    }

    /// Runs `init`, if there is one, and starts accepting connections. Caches, deduplication and shedding start afresh.
    fn listen(&mut self, env: &mut Env<'_, '_>) {
        self.open_process(env);
        let route = env.spec.init.as_deref().map(|route| Route(Some(intern(route))));
        if let Some(entry) = route.and_then(|route| env.program.entry(route)) {
            self.lifecycle.enter(Stage::Initializing);
            let baggage = own_request(env.ctx.me(), None, self.pod.as_ref().map_or(0, |pod| pod.incarnation));
            let job = LocalJob { starter: Starter::Init, ticket: 0, entry, baggage, deadline: Time::NEVER };
            self.queue_local_job(job, env);
            self.serve(env);
        }
    }

    /// Starts accepting connections if the steps of `init` have succeeded. Otherwise the process exits.
    pub(super) fn on_init_end(&mut self, outcome: Outcome, env: &mut Env<'_, '_>) {
        match self.lifecycle.stage() {
            Stage::Initializing if outcome.is_ok() => self.lifecycle.enter(Stage::Up),
            Stage::Initializing => {
                env.ctx.mark("init failed");
                self.schedule_task(SimDuration::ZERO, KubeletEvent::Kill, env);
            }
            _ => {}
        }
    }

    /// Schedules the liveness and readiness probes. Called when the startup probe succeeds, or at once if there is
    /// none.
    fn on_started(&mut self, env: &mut Env<'_, '_>) {
        self.pod.iter_mut().for_each(|pod| pod.is_started = true);
        self.begin_probing(ProbeKind::Liveness, env);
        self.begin_probing(ProbeKind::Readiness, env);
        if env.spec.readiness.is_none() {
            self.publish_readiness(true, env);
        }
    }

    /// Publishes the instance's readiness to service discovery.
    fn publish_readiness(&mut self, ready: bool, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(endpoints)) = (&mut self.pod, env.endpoints) else { return };
        // An instance that is being removed never becomes ready again, even if its probe succeeds.
        let ready = ready && !pod.is_leaving;
        endpoints.set_ready(env.instance, ready.then(|| env.ctx.now()));
        endpoints.publish(env.ctx.now());
        if std::mem::replace(&mut pod.is_ready, ready) != ready {
            env.ctx.mark(if ready { "instance ready" } else { "instance unready" });
            report_role(if ready { "serving" } else { "unready" }, env);
            notify_controller(env);
        }
    }

    /// Begins graceful termination: schedules SIGTERM after the `preStop` hook and SIGKILL after the grace period.
    fn terminate(&mut self, grace: Option<SimDuration>, env: &mut Env<'_, '_>) {
        self.pod.iter_mut().for_each(|pod| pod.is_terminating = true);
        let lifecycle = env.spec.lifecycle.clone().unwrap_or_default();
        let grace = grace.unwrap_or(lifecycle.termination_grace_period);
        if grace == SimDuration::ZERO {
            return self.schedule_task(grace, KubeletEvent::Kill, env);
        }
        let term = lifecycle.pre_stop.min(grace);
        self.schedule_task(term, KubeletEvent::Term, env);
        self.schedule_task(grace.max(term.saturating_add(GRACE_MIN)), KubeletEvent::Kill, env);
    }

    /// Schedules the exit of a draining process if it has no jobs left.
    #[cold]
    pub(super) fn exit_if_drained(&mut self, env: &mut Env<'_, '_>) {
        if self.lifecycle.stage() != Stage::Draining || self.has_work() {
            return;
        }
        if self.lifecycle.is_stopping() {
            env.timers.at(env.ctx.now(), Wake::Exit);
        } else if self.pod.is_some() {
            self.schedule_task(SimDuration::ZERO, KubeletEvent::Kill, env);
        }
    }

    /// Kills the process and its jobs. Schedules a restart with backoff, unless the instance is being removed.
    pub(super) fn kill_container(&mut self, env: &mut Env<'_, '_>) {
        let (Some(pod), now) = (&mut self.pod, env.ctx.now()) else { return };
        let (mut back_off, paused) = (pod.back_off, self.lifecycle.is_paused());
        let delay = back_off.delay(now);
        **pod = Pod {
            instance: pod.instance,
            incarnation: pod.incarnation + 1,
            restarts: pod.restarts + 1,
            back_off,
            probers: pod.probers.map(Prober::abandon),
            outlived_pause: pod.outlived_pause || paused,
            ..Pod::default()
        };
        self.lifecycle.end_pause();
        env.endpoints.iter().for_each(|endpoints| endpoints.set_ready(env.instance, None));
        self.end_process(env);
        env.ctx.mark("instance stops");
        if env.endpoints.is_some_and(|endpoints| !endpoints.machine(env.instance).runs) {
            return self.remove_pod(env);
        }
        notify_controller(env);
        if delay > SimDuration::ZERO {
            env.ctx.mark("restart delayed");
        }
        self.schedule_task(delay, KubeletEvent::Restart, env);
    }

    /// Returns and clears the flag that says that the previous process was killed during a pause.
    pub(super) fn outlived_pause(&mut self) -> bool {
        self.pod.as_mut().is_some_and(|pod| std::mem::take(&mut pod.outlived_pause))
    }

    /// Removes the instance from service discovery when a fault kills the process. The kubelet notices without delay.
    pub(in crate::services) fn on_killed(&self, endpoints: Option<&Endpoints>) {
        if let (Some(pod), Some(endpoints)) = (&self.pod, endpoints) {
            endpoints.set_ready(pod.instance, None);
        }
    }
}

/// Interaction with the rollout controller.
impl Server {
    /// Starts or stops the instance to match the desired state that the controller stored on the platform.
    pub(super) fn reconcile_pod(&mut self, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(endpoints)) = (&mut self.pod, env.endpoints) else { return };
        let machine = endpoints.machine(env.instance);
        match (machine.runs, self.lifecycle.stage()) {
            (true, _) if !machine.is_taken => self.admit_pod(endpoints, env),
            // The process is waiting for a restart that is not wanted any more.
            (false, Stage::Down) => self.remove_pod(env),
            (false, _) if !std::mem::replace(&mut pod.is_leaving, true) => {
                let is_ending = pod.is_terminating;
                self.publish_readiness(false, env);
                report_role("leaving", env);
                if !is_ending {
                    self.terminate(None, env);
                }
            }
            _ => {}
        }
    }

    /// Accepts a new pod. That of an autoscaled service is pending for `autoscale.start`.
    fn admit_pod(&mut self, endpoints: &Endpoints, env: &mut Env<'_, '_>) {
        let Some(autoscale) = &env.spec.autoscale else { return self.start_process(env) };
        let now = env.ctx.now();
        endpoints.set_taken(env.instance, true, now);
        // The probes' tickers start with the pod, before its image is pulled.
        self.pod.iter_mut().flat_map(|pod| &mut pod.probers).for_each(|prober| prober.tick = now);
        report_role("starting", env);
        self.schedule_task(autoscale.start.sample(env.ctx.rng()), KubeletEvent::Restart, env);
    }

    /// Removes the instance from the machine and resets its pod state.
    fn remove_pod(&mut self, env: &mut Env<'_, '_>) {
        self.lifecycle.enter(Stage::Down);
        report_role("empty", env);
        let Some(pod) = &mut self.pod else { return };
        **pod = Pod {
            instance: pod.instance,
            incarnation: pod.incarnation + 1,
            outlived_pause: pod.outlived_pause,
            ..Pod::default()
        };
        if let Some(endpoints) = env.endpoints.filter(|shared| shared.machine(env.instance).is_taken) {
            endpoints.set_taken(env.instance, false, env.ctx.now());
            notify_controller(env);
        }
    }

    /// Counts a finished request towards the decision whether to roll back. Kills the process if its version leaks
    /// memory and has served `requests_until_oom` requests.
    #[inline]
    pub(super) fn count_for_rollout(&mut self, outcome: Outcome, took: SimDuration, env: &mut Env<'_, '_>) {
        let Some(pod) = &mut self.pod else { return };
        cold_path();
        pod.served = pod.served.saturating_add(1);
        let Some(rollout) = &env.spec.rollout else { return };
        if let (Some(endpoints), Some(rollback)) = (env.endpoints, &rollout.rollback)
            && outcome != Outcome::TakenBack
        {
            let is_in_time = rollback.within.is_none_or(|within| took <= within);
            endpoints.count(env.instance, outcome.is_ok() && is_in_time);
        }
        let leak = rollout
            .version
            .as_ref()
            .filter(|_| self.lifecycle.runs_new_version())
            .and_then(|version| version.requests_until_oom);
        if leak == Some(pod.served) {
            env.ctx.mark("out of memory");
            self.schedule_task(SimDuration::ZERO, KubeletEvent::Kill, env);
        }
    }
}

/// Reports the node's role, if the service can have machines without an instance.
pub(super) fn report_role(role: &'static str, env: &mut Env<'_, '_>) {
    if env.spec.autoscale.is_some() || env.spec.has_controller() || env.spec.machines.is_some() {
        env.ctx.status(role, 0);
    }
}

fn notify_controller(env: &mut Env<'_, '_>) {
    env.endpoints.iter().for_each(|endpoints| endpoints.notify_controller(env.ctx));
}
