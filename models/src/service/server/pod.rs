//! The kubelet of an instance: probes, restarts and termination, by the rules in [`crate::service::pod`].
//!
//! The kubelet runs on the instance's machine, so its probes do not cross the network.

use sim_core::lists::CollectVec as _;
use sim_core::recording::Glance;
use sim_core::time::Span;

use super::life::Stage;
use super::{Env, Server};
use crate::policy::Outcome;
use crate::policy::cache::Cache;
use crate::policy::coalesce::Coalesce;
use crate::policy::dedup::Dedup;
use crate::policy::shed::Shed;
use crate::service::config::ServiceSpec;
use crate::service::figures::name;
use crate::service::job::{Origin, Tester};
use crate::service::message::{Baggage, Message, Route};
use crate::service::pod::config::{Check, ContainerProbe};
use crate::service::pod::endpoints::Endpoints;
use crate::service::pod::kubelet::{BackOff, Duty, Kind, Prober};
use crate::service::timers::Wake;

/// Extra grace period that a kubelet grants when a `preStop` hook has not finished.
const EXTENSION: Span = Span::secs(2);
/// A step index past the end of every program. A job that starts here finishes at once.
const NOTHING: u16 = u16::MAX;

/// The kubelet's state for one instance.
#[derive(Default)]
pub(super) struct Pod {
    instance: u32,
    /// Incarnation number of the process. Timers set for an earlier incarnation are ignored.
    life: u32,
    restarts: u32,
    back_off: BackOff,
    /// State of the startup, liveness and readiness probes, in that order.
    probers: [Prober; 3],
    is_started: bool,
    is_ready: bool,
    /// Whether termination of the process has begun.
    is_ending: bool,
    /// Whether the instance is being removed from this machine and will not restart.
    is_leaving: bool,
    /// Number of requests that the process has finished.
    served: u32,
    /// Whether the process was killed during a pause whose end timer is still pending.
    outlived_pause: bool,
}

impl Pod {
    pub(super) fn glance(&self, glance: &mut Glance) {
        glance.put("ready", if self.is_ready { "yes" } else { "no" });
        glance.put("restarts", self.restarts);
    }

    fn prober(&mut self, kind: Kind) -> &mut Prober {
        &mut self.probers[kind as usize]
    }
}

fn probe(spec: &ServiceSpec, kind: Kind) -> Option<&ContainerProbe> {
    match kind {
        Kind::Startup => spec.startup.as_ref(),
        Kind::Liveness => spec.liveness.as_ref(),
        Kind::Readiness => spec.readiness.as_ref(),
    }
}

/// Process lifecycle.
impl Server {
    /// Sets up the pod at boot. Instances are ready at the start of the run; a later boot follows a crash and restarts
    /// the process.
    pub(super) fn join_kubelet(&mut self, env: &mut Env<'_, '_>) {
        let Some(endpoints) = env.endpoints else { return };
        let mut pod = Pod { instance: env.instance, ..Pod::default() };
        let (is_first, runs) = (endpoints.boots(env.instance), endpoints.machine(env.instance).runs);
        if !is_first || !runs {
            self.pod = Some(Box::new(pod));
            return if runs { self.start_process(env) } else { self.has_left(env) };
        }
        is_now("serving", env);
        (pod.is_started, pod.is_ready) = (true, true);
        self.pod = Some(Box::new(pod));
        for kind in [Kind::Liveness, Kind::Readiness] {
            // Give each probe a random phase.
            let phase = env.ctx.rng().unit();
            if let Some(config) = probe(env.spec, kind) {
                self.plan(config.period.times(phase), Duty::Probe(kind), env);
            }
        }
    }

    /// Schedules a kubelet task for the current incarnation of the process.
    fn plan(&self, after: Span, duty: Duty, env: &mut Env<'_, '_>) {
        if let Some(pod) = &self.pod {
            env.timers.at(env.ctx.now() + after, Wake::Kubelet { life: pod.life, duty });
        }
    }

    /// Runs a scheduled kubelet task, unless it belongs to an earlier incarnation.
    pub(in crate::service) fn on_duty(&mut self, life: u32, duty: Duty, env: &mut Env<'_, '_>) {
        if self.pod.as_ref().is_none_or(|pod| pod.life != life) {
            return;
        }
        match duty {
            Duty::Listen => self.listen(env),
            Duty::Probe(kind) => self.probe_is_due(kind, env),
            Duty::Reach(kind, round) => self.reached(kind, round, env),
            Duty::Late(kind, round) => self.probed(kind, round, false, env),
            Duty::Term if self.stage == Stage::Up => {
                self.begin_draining(env);
                env.ctx.mark("instance leaves");
                self.may_exit(env);
            }
            // A process that is not listening yet has no calls to drain.
            Duty::Term | Duty::Kill => self.end(env),
            Duty::Restart => self.start_process(env),
        }
    }

    fn start_process(&mut self, env: &mut Env<'_, '_>) {
        env.ctx.mark("instance starts");
        self.stage = Stage::Starting;
        self.be_ready(false, env);
        is_now("starting", env);
        if let Some(endpoints) = env.endpoints {
            endpoints.set_taken(env.instance, true, env.ctx.now());
            self.is_changed = endpoints.machine(env.instance).revision.is_changed;
            self.pod.iter_mut().for_each(|pod| pod.served = 0);
        }
        let start = env.spec.lifecycle.as_ref().map(|lifecycle| lifecycle.start.sample(env.ctx.rng()));
        match start.unwrap_or_default() {
            // A rollout's new version has a different program, which is only loaded at the next event. So rollouts
            // always use a timer.
            Span::ZERO if env.spec.rollout.is_none() => self.listen(env),
            start => self.plan(start, Duty::Listen, env),
        }
        match &env.spec.startup {
            Some(config) => self.plan(config.initial_delay, Duty::Probe(Kind::Startup), env),
            None => self.has_started(env),
        }
    }

    /// Starts accepting connections, with empty caches and fresh deduplication and shedding state.
    fn listen(&mut self, env: &mut Env<'_, '_>) {
        self.stage = Stage::Up;
        self.caches = env.program.caches.iter().map(|(config, _)| Cache::new(*config)).collect_vec();
        self.flights = env.program.caches.iter().map(|_| Coalesce::default()).collect_vec();
        (self.dedup, self.shed) = (env.spec.dedup.map(Dedup::new), Shed::new(&env.spec.shed));
    }

    /// Schedules the liveness and readiness probes. Called when the startup probe succeeds, or at once if there is
    /// none.
    fn has_started(&mut self, env: &mut Env<'_, '_>) {
        self.pod.iter_mut().for_each(|pod| pod.is_started = true);
        for kind in [Kind::Liveness, Kind::Readiness] {
            if let Some(config) = probe(env.spec, kind) {
                self.plan(config.initial_delay, Duty::Probe(kind), env);
            }
        }
        if env.spec.readiness.is_none() {
            self.be_ready(true, env);
        }
    }

    /// Publishes the instance's readiness to service discovery.
    fn be_ready(&mut self, ready: bool, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(endpoints)) = (&mut self.pod, env.endpoints) else { return };
        // An instance that is being removed never becomes ready again, even if its probe succeeds.
        let ready = ready && !pod.is_leaving;
        endpoints.set_ready(env.instance, ready.then(|| env.ctx.now()));
        if std::mem::replace(&mut pod.is_ready, ready) != ready {
            env.ctx.mark(if ready { "instance ready" } else { "instance unready" });
            is_now(if ready { "serving" } else { "unready" }, env);
            tell_controller(env);
        }
    }

    /// Begins graceful termination: schedules SIGTERM after the `preStop` hook and SIGKILL after the grace period.
    fn terminate(&mut self, grace: Option<Span>, env: &mut Env<'_, '_>) {
        self.pod.iter_mut().for_each(|pod| pod.is_ending = true);
        let lifecycle = env.spec.lifecycle.clone().unwrap_or_default();
        let grace = grace.unwrap_or(lifecycle.termination_grace_period);
        if grace > Span::ZERO {
            self.plan(lifecycle.pre_stop.min(grace), Duty::Term, env);
        }
        let extension = if grace > Span::ZERO && lifecycle.pre_stop > grace { EXTENSION } else { Span::ZERO };
        self.plan(grace + extension, Duty::Kill, env);
    }

    /// Schedules the exit of a draining process if it has no jobs left.
    pub(super) fn may_exit(&mut self, env: &mut Env<'_, '_>) {
        if self.pod.is_some() && self.stage == Stage::Draining && self.jobs.inside() == 0 {
            self.plan(Span::ZERO, Duty::Kill, env);
        }
    }

    /// Kills the process and its jobs. Schedules a restart with backoff, unless the instance is being removed.
    fn end(&mut self, env: &mut Env<'_, '_>) {
        let (Some(pod), now) = (&mut self.pod, env.ctx.now()) else { return };
        let (mut back_off, paused) = (pod.back_off, self.paused);
        let delay = back_off.delay(now);
        **pod = Pod {
            instance: pod.instance,
            life: pod.life + 1,
            restarts: pod.restarts + 1,
            back_off,
            outlived_pause: pod.outlived_pause || paused,
            ..Pod::default()
        };
        self.paused = false;
        env.endpoints.iter().for_each(|endpoints| endpoints.set_ready(env.instance, None));
        self.end_process(env);
        env.ctx.mark("instance stops");
        if env.endpoints.is_some_and(|endpoints| !endpoints.machine(env.instance).runs) {
            return self.has_left(env);
        }
        tell_controller(env);
        if delay > Span::ZERO {
            env.ctx.mark("restart delayed");
        }
        self.plan(delay, Duty::Restart, env);
    }

    /// Returns and clears the flag that says that the previous process was killed during a pause.
    pub(super) fn outlived_pause(&mut self) -> bool {
        self.pod.as_mut().is_some_and(|pod| std::mem::take(&mut pod.outlived_pause))
    }

    /// Removes the instance from service discovery when a fault kills the process. The kubelet notices without delay.
    pub(in crate::service) fn is_killed(&self, endpoints: Option<&Endpoints>) {
        if let (Some(pod), Some(endpoints)) = (&self.pod, endpoints) {
            endpoints.set_ready(pod.instance, None);
        }
    }
}

/// Interaction with the rollout controller.
impl Server {
    /// Starts or stops the instance to match the desired state that the controller stored on the platform.
    pub(super) fn obey(&mut self, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(endpoints)) = (&mut self.pod, env.endpoints) else { return };
        let machine = endpoints.machine(env.instance);
        match (machine.runs, self.stage) {
            (true, _) if !machine.is_taken => self.start_process(env),
            // The process is waiting for a restart that is not wanted any more.
            (false, Stage::Down) => self.has_left(env),
            (false, _) if !std::mem::replace(&mut pod.is_leaving, true) => {
                let is_ending = pod.is_ending;
                self.be_ready(false, env);
                is_now("leaving", env);
                if !is_ending {
                    self.terminate(None, env);
                }
            }
            _ => {}
        }
    }

    /// Removes the instance from the machine and resets its pod state.
    fn has_left(&mut self, env: &mut Env<'_, '_>) {
        self.stage = Stage::Down;
        is_now("empty", env);
        let Some(pod) = &mut self.pod else { return };
        **pod = Pod {
            instance: pod.instance,
            life: pod.life + 1,
            outlived_pause: pod.outlived_pause,
            ..Pod::default()
        };
        if let Some(endpoints) = env.endpoints.filter(|own| own.machine(env.instance).is_taken) {
            endpoints.set_taken(env.instance, false, env.ctx.now());
            tell_controller(env);
        }
    }

    /// Returns whether this machine hosts no instance.
    pub(super) fn has_no_pod(&self) -> bool {
        self.stage == Stage::Down && self.pod.as_ref().is_some_and(|pod| pod.restarts == 0)
    }

    /// Counts a finished request for the rollout's rollback rule. Kills the process if a memory leak has reached its
    /// limit.
    pub(super) fn is_judged(&mut self, outcome: Outcome, took: Span, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(rollout)) = (&mut self.pod, &env.spec.rollout) else { return };
        if let (Some(endpoints), Some(rollback)) = (env.endpoints, &rollout.rollback)
            && outcome != Outcome::TakenBack
        {
            let is_in_time = rollback.within.is_none_or(|within| took <= within);
            endpoints.count(env.instance, outcome.is_ok() && is_in_time);
        }
        pod.served += 1;
        let leak = rollout.version.as_ref().filter(|_| self.is_changed).and_then(|version| version.leak);
        if leak == Some(pod.served) {
            env.ctx.mark("out of memory");
            self.plan(Span::ZERO, Duty::Kill, env);
        }
    }
}

/// Reports the node's role, if an autoscaler or a controller manages the instances.
pub(super) fn is_now(role: &'static str, env: &mut Env<'_, '_>) {
    if env.fleet.is_some() || env.endpoints.is_some_and(|endpoints| endpoints.controller.is_some()) {
        env.ctx.status(role, 0);
    }
}

fn tell_controller(env: &mut Env<'_, '_>) {
    if let Some(controller) = env.endpoints.and_then(|endpoints| endpoints.controller) {
        env.ctx.send(controller, Message::Status);
    }
}

/// Probes.
impl Server {
    fn probe_is_due(&mut self, kind: Kind, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(config)) = (&mut self.pod, probe(env.spec, kind)) else { return };
        // Skip the startup probe after a successful start. During termination, run only the readiness probe.
        if (kind == Kind::Startup && pod.is_started) || (kind != Kind::Readiness && pod.is_ending) {
            return;
        }
        let round = pod.prober(kind).begin();
        self.plan(config.period, Duty::Probe(kind), env);
        round.into_iter().for_each(|round| self.test(kind, round, config, env));
    }

    fn test(&mut self, kind: Kind, round: u32, config: &ContainerProbe, env: &mut Env<'_, '_>) {
        if config.check == Check::TcpSocket {
            return self.probed(kind, round, self.accepts(), env);
        }
        self.plan(config.timeout, Duty::Late(kind, round), env);
        self.plan(Span::ZERO, Duty::Reach(kind, round), env);
    }

    /// Handles a probe request inside the process.
    fn reached(&mut self, kind: Kind, round: u32, env: &mut Env<'_, '_>) {
        let Some(config) = probe(env.spec, kind) else { return };
        let entry = match &config.check {
            Check::TcpSocket | Check::OwnThread => return self.probed(kind, round, self.accepts(), env),
            Check::Worker => Some(NOTHING),
            Check::Route(route) => env.program.entry(Route(Some(name(route)))),
        };
        let is_full =
            env.spec.room.is_some_and(|room| self.queue.len() >= room) && self.busy >= env.spec.workers;
        let Some(entry) = entry.filter(|_| self.accepts() && !is_full) else {
            return self.probed(kind, round, false, env);
        };
        let (now, me) = (env.ctx.now(), env.ctx.me());
        // Build a request id that cannot collide with that of a user request.
        let request = (1 << 63) | ((me.index() as u64) << 34) | ((kind as u64) << 32) | u64::from(round);
        let origin = Origin {
            baggage: Baggage { key: request, request, ..Baggage::default() },
            deadline: now + config.timeout,
            entry,
            ..Origin::uncalled(me, now, Tester::Kubelet(kind, round))
        };
        let job = self.jobs.insert(&origin);
        self.queue.push(job, 0, now);
        self.serve(env);
    }

    /// Records a probe result and acts on it. Ignores a round that already has a result.
    pub(super) fn probed(&mut self, kind: Kind, round: u32, ok: bool, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(config)) = (&mut self.pod, probe(env.spec, kind)) else { return };
        let prober = pod.prober(kind);
        if !prober.awaits(round) {
            return;
        }
        let counts = prober.ended(ok, config);
        let next = if prober.catches_up() { prober.begin() } else { None };
        match (kind, counts) {
            (_, None) | (Kind::Liveness, Some(true)) => {}
            (Kind::Startup, Some(true)) => self.has_started(env),
            (Kind::Readiness, Some(ready)) => self.be_ready(ready, env),
            (Kind::Startup | Kind::Liveness, Some(false)) if pod.is_ending => {}
            (Kind::Startup | Kind::Liveness, Some(false)) => {
                env.ctx.mark(if kind == Kind::Startup { "startup failed" } else { "liveness failed" });
                self.terminate(config.termination_grace_period, env);
            }
        }
        if let Some(round) = next {
            self.test(kind, round, config, env);
        }
    }
}
