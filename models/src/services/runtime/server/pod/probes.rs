//! The kubelet's probes of an instance. The kubelet runs on the instance's machine, so they do not cross the network.

use sim_core::{Peer, SimDuration};

use crate::services::messages::{Baggage, Route};
use crate::services::plan::names::intern;
use crate::services::runtime::platform::kubelet::{KubeletEvent, ProbeKind};
use crate::services::runtime::server::job::{JobSource, NewJob};
use crate::services::runtime::server::{Env, Server};
use crate::services::settings::ServiceSpec;
use crate::services::settings::platform::pod::{Check, ContainerProbe};

/// A step index past the end of every program. A job that starts here finishes at once.
const NO_OP_ENTRY: u16 = u16::MAX;

pub(super) fn probe(spec: &ServiceSpec, kind: ProbeKind) -> Option<&ContainerProbe> {
    match kind {
        ProbeKind::Startup => spec.startup.as_ref(),
        ProbeKind::Liveness => spec.liveness.as_ref(),
        ProbeKind::Readiness => spec.readiness.as_ref(),
    }
}

/// Returns the context of the n-th request of a probe, or of `init`. Its ID cannot collide with that of a user's request.
pub(super) fn own_request(me: Peer, probe: Option<ProbeKind>, n: u32) -> Baggage {
    let kind = probe.map_or(3, |kind| kind as u64);
    let request = (1 << 63) | ((me.index() as u64) << 34) | (kind << 32) | u64::from(n);
    Baggage { key: request, request, ..Baggage::default() }
}

impl Server {
    /// Schedules a process's first probe, at the first tick after its initial delay.
    pub(super) fn begin_probing(&mut self, kind: ProbeKind, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(config), now) = (&mut self.pod, probe(env.spec, kind), env.ctx.now()) else {
            return;
        };
        let mut earliest = pod.process_start + config.initial_delay;
        if kind == ProbeKind::Readiness {
            // The kubelet triggers this probe when it finds a started process that is not ready.
            pod.prober(kind).tick = now;
        } else {
            // The ticker is older than the process, so a tick at the very end of the delay is too early.
            earliest += SimDuration::ns(1);
        }
        let tick = pod.prober(kind).skip_to(earliest.max(now), config.period);
        self.restart_ticker(kind, tick.since(now), env);
    }

    /// Schedules the next probe, in place of any that is scheduled earlier.
    pub(super) fn restart_ticker(&mut self, kind: ProbeKind, after: SimDuration, env: &mut Env<'_, '_>) {
        self.pod.iter_mut().for_each(|pod| pod.prober(kind).tick = env.ctx.now() + after);
        self.schedule_task(after, KubeletEvent::Probe(kind), env);
    }

    pub(super) fn on_probe_timer(&mut self, kind: ProbeKind, env: &mut Env<'_, '_>) {
        let (Some(pod), Some(config)) = (&mut self.pod, probe(env.spec, kind)) else { return };
        // Skip the startup probe after a successful start. During termination, run only the readiness probe.
        if (kind == ProbeKind::Startup && pod.is_started)
            || (kind != ProbeKind::Readiness && pod.is_terminating)
            || env.ctx.now() < pod.prober(kind).tick
        {
            return;
        }
        let round = pod.prober(kind).begin();
        self.restart_ticker(kind, config.period, env);
        round.into_iter().for_each(|round| self.send_probe(kind, round, config, env));
    }

    fn send_probe(&mut self, kind: ProbeKind, round: u32, config: &ContainerProbe, env: &mut Env<'_, '_>) {
        if config.check == Check::TcpSocket {
            return self.on_probe_result(kind, round, self.accepts(), env);
        }
        self.schedule_task(config.timeout, KubeletEvent::Late(kind, round), env);
        self.schedule_task(SimDuration::ZERO, KubeletEvent::Reach(kind, round), env);
    }

    /// Handles a probe request inside the process.
    pub(super) fn on_probe_request(&mut self, kind: ProbeKind, round: u32, env: &mut Env<'_, '_>) {
        let Some(config) = probe(env.spec, kind) else { return };
        let entry = match &config.check {
            _ if env.ctx.fails() => None,
            Check::TcpSocket | Check::OwnThread => {
                return self.on_probe_result(kind, round, self.accepts(), env);
            }
            Check::Worker => Some(NO_OP_ENTRY),
            Check::Route(route) => env.program.entry(Route(Some(intern(route)))),
        };
        let is_full = env.spec.queue_capacity.is_some_and(|capacity| self.queue.len() >= capacity)
            && self.workers.busy() >= env.spec.workers;
        let Some(entry) = entry.filter(|_| self.accepts() && !is_full) else {
            return self.on_probe_result(kind, round, false, env);
        };
        let (now, me) = (env.ctx.now(), env.ctx.me());
        let origin = NewJob {
            baggage: own_request(me, Some(kind), round),
            deadline: now + config.timeout,
            entry,
            ..NewJob::internal(me, now, JobSource::Kubelet(kind, round))
        };
        let job = self.jobs.insert_internal(&origin);
        self.queue.push(job, 0, now);
        self.serve(env);
    }

    /// Records a probe result and acts on it. Ignores a round that already has a result.
    pub(in crate::services::runtime::server) fn on_probe_result(
        &mut self,
        kind: ProbeKind,
        round: u32,
        ok: bool,
        env: &mut Env<'_, '_>,
    ) {
        let (Some(pod), Some(config)) = (&mut self.pod, probe(env.spec, kind)) else { return };
        let prober = pod.prober(kind);
        if !prober.awaits(round) {
            return;
        }
        let counts = prober.ended(ok, config);
        if matches!((kind, counts), (ProbeKind::Startup, Some(_)) | (ProbeKind::Liveness, Some(false))) {
            prober.hold();
        }
        let next = if prober.take_deferred() { prober.begin() } else { None };
        match (kind, counts) {
            (_, None) | (ProbeKind::Liveness, Some(true)) => {}
            (ProbeKind::Startup, Some(true)) => self.on_started(env),
            (ProbeKind::Readiness, Some(ready)) => {
                // The status update of a pod that has become unready triggers another probe.
                if pod.is_ready && !ready {
                    self.restart_ticker(kind, SimDuration::ZERO, env);
                }
                self.publish_readiness(ready, env);
            }
            (ProbeKind::Startup | ProbeKind::Liveness, Some(false)) if pod.is_terminating => {}
            (ProbeKind::Startup | ProbeKind::Liveness, Some(false)) => {
                env.ctx.mark(if kind == ProbeKind::Startup { "startup failed" } else { "liveness failed" });
                self.terminate(config.termination_grace_period, env);
            }
        }
        if let Some(round) = next {
            self.send_probe(kind, round, config, env);
        }
    }
}
