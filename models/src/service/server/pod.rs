//! An instance under a kubelet: its probes, its restarts and its end, by the rules in [`crate::service::pod`].
//!
//! The kubelet is a part of the instance's machine, so its probes cross no network.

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

/// The time by which a kubelet extends the grace period for a `preStop` hook that is not over.
const EXTENSION: Span = Span::secs(2);
/// Behind the last step of any program: what begins there has nothing to do.
const NOTHING: u16 = u16::MAX;

/// What the kubelet keeps of an instance.
#[derive(Default)]
pub(super) struct Pod {
    instance: u32,
    /// Number of the process: what was planned for an earlier one means nothing.
    life: u32,
    restarts: u32,
    back_off: BackOff,
    /// Startup, liveness and readiness.
    probers: [Prober; 3],
    is_started: bool,
    is_ready: bool,
    /// Whether the process has been told to stop, or will be.
    is_ending: bool,
    /// Whether the instance leaves this machine for good.
    is_leaving: bool,
    /// How many requests the process has ended.
    served: u32,
    /// Whether the process was killed in a pause that has not ended for the timers.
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

/// The life of the process.
impl Server {
    /// The instance boots. All are ready at the start of the run; one that boots again has crashed.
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
            // Each at a phase of its own.
            let phase = env.ctx.rng().unit();
            if let Some(config) = probe(env.spec, kind) {
                self.plan(config.period.times(phase), Duty::Probe(kind), env);
            }
        }
    }

    /// Plans something about the present process.
    fn plan(&self, after: Span, duty: Duty, env: &mut Env<'_, '_>) {
        if let Some(pod) = &self.pod {
            env.timers.at(env.ctx.now() + after, Wake::Kubelet { life: pod.life, duty });
        }
    }

    /// Something that was planned is due, unless its process has gone.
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
            // It does not listen yet, so it has no work.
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
            // Another version has another program, which it gets with the next event.
            Span::ZERO if env.spec.rollout.is_none() => self.listen(env),
            start => self.plan(start, Duty::Listen, env),
        }
        match &env.spec.startup {
            Some(config) => self.plan(config.initial_delay, Duty::Probe(Kind::Startup), env),
            None => self.has_started(env),
        }
    }

    /// The process accepts connections. It remembers nothing of an earlier one.
    fn listen(&mut self, env: &mut Env<'_, '_>) {
        self.stage = Stage::Up;
        self.caches = env.program.caches.iter().map(|(config, _)| Cache::new(*config)).collect_vec();
        self.flights = env.program.caches.iter().map(|_| Coalesce::default()).collect_vec();
        (self.dedup, self.shed) = (env.spec.dedup.map(Dedup::new), Shed::new(&env.spec.shed));
    }

    /// The startup probe has succeeded, or there is none: the delays of the others begin.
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

    /// Tells service discovery whether the instance takes calls.
    fn be_ready(&mut self, ready: bool, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(endpoints)) = (&mut self.pod, env.endpoints) else { return };
        // What leaves is not ready again, whatever its probe says.
        let ready = ready && !pod.is_leaving;
        endpoints.set_ready(env.instance, ready.then(|| env.ctx.now()));
        if std::mem::replace(&mut pod.is_ready, ready) != ready {
            env.ctx.mark(if ready { "instance ready" } else { "instance unready" });
            is_now(if ready { "serving" } else { "unready" }, env);
            tell_controller(env);
        }
    }

    /// Stops the process because of a probe.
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

    /// A process that is to stop does so once it has completed its work.
    pub(super) fn may_exit(&mut self, env: &mut Env<'_, '_>) {
        if self.pod.is_some() && self.stage == Stage::Draining && self.jobs.inside() == 0 {
            self.plan(Span::ZERO, Duty::Kill, env);
        }
    }

    /// The process ends, and what is inside with it. The kubelet starts it again.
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

    /// Whether a pause ends for the timers whose process has gone.
    pub(super) fn outlived_pause(&mut self) -> bool {
        self.pod.as_mut().is_some_and(|pod| std::mem::take(&mut pod.outlived_pause))
    }

    /// A fault kills the process: the kubelet notices at once.
    pub(in crate::service) fn is_killed(&self, endpoints: Option<&Endpoints>) {
        if let (Some(pod), Some(endpoints)) = (&self.pod, endpoints) {
            endpoints.set_ready(pod.instance, None);
        }
    }
}

/// What a controller of instances does with the machine.
impl Server {
    /// The controller has decided something about this machine; what holds is what the platform stored.
    pub(super) fn obey(&mut self, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(endpoints)) = (&mut self.pod, env.endpoints) else { return };
        let machine = endpoints.machine(env.instance);
        match (machine.runs, self.stage) {
            (true, _) if !machine.is_taken => self.start_process(env),
            // It waits for its next start, which will not come.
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

    /// The machine has no instance any more, and remembers nothing of it.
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

    /// Whether no instance is on this machine.
    pub(super) fn has_no_pod(&self) -> bool {
        self.stage == Stage::Down && self.pod.as_ref().is_some_and(|pod| pod.restarts == 0)
    }

    /// A request has ended: it counts for the rollout, and may have taken the last memory.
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

/// Says what a machine is, if somebody starts and stops instances.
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
        // One that has started needs no startup probe, and one that will be stopped no liveness probe.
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

    /// A probe's request reaches the process.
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
        // A request of its own, which none of a user has the number of.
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

    /// A probe has ended, unless it had before.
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
