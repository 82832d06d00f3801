//! An instance's life: pauses, and the stages of a deployment.

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::time::Time;

use super::{Env, Server};
use crate::policy::Outcome;
use crate::policy::cache::Cache;
use crate::service::figures::Use;
use crate::service::job::Tester;
use crate::service::message::{HEADER, Message};
use crate::service::timers::Wake;

/// Where an instance is in its life.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Its process starts. Where calls start it, they wait for that.
    Starting,
    /// It takes work.
    Up,
    /// It takes work, but tells health checks that it is leaving.
    Lingering,
    /// It takes no more, and ends what is inside.
    Draining,
    /// Its process is gone.
    Down,
}

impl Server {
    /// Sets deployments, pauses and autoscaling going.
    pub(in crate::service) fn start(&mut self, env: &mut Env<'_, '_>) {
        let now = env.ctx.now();
        self.usage = Use::begun(now);
        self.tell_lost(env);
        self.join(env);
        self.join_kubelet(env);
        if let Some(deploy) = env.spec.deploy {
            let at = Time::ZERO + deploy.from + deploy.gap.times(f64::from(env.instance));
            if at >= now {
                env.timers.at(at, Wake::Deploy { stage: 0 });
            }
        }
        if let Some(pauses) = &env.spec.pauses {
            let at = now + pauses.every.sample(env.ctx.rng());
            env.timers.at(at, Wake::Pause);
        }
    }

    /// What callers get when the process is killed with their calls inside.
    pub(in crate::service) fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        for job in self.jobs.live().into_iter().map(|slot| self.jobs.get(slot)).filter(|job| !job.left) {
            let (edge, attempt) = (job.edge, job.attempt);
            let reset = match job.probe {
                Some(Tester::Caller(round)) => Message::Health { edge, round, ok: false },
                Some(Tester::Kubelet(..) | Tester::Nobody(_)) => continue,
                None => Message::Return { attempt, edge, outcome: Outcome::Refused, bytes: HEADER },
            };
            send(job.from, reset);
        }
    }

    /// Whether connections are accepted.
    pub(super) fn accepts(&self) -> bool {
        matches!(self.stage, Stage::Up | Stage::Lingering)
    }

    /// A pause begins or ends.
    pub(in crate::service) fn pause(&mut self, env: &mut Env<'_, '_>) {
        let Some(pauses) = &env.spec.pauses else { return };
        self.paused = !(self.paused || self.outlived_pause());
        let next = if self.paused { &pauses.lasts } else { &pauses.every };
        let at = env.ctx.now() + next.sample(env.ctx.rng());
        env.timers.at(at, Wake::Pause);
        if self.paused {
            env.ctx.mark("pause");
        }
    }

    /// The process ends. What is inside goes with it.
    pub(super) fn end_process(&mut self, env: &mut Env<'_, '_>) {
        self.stage = Stage::Down;
        self.disconnect();
        for slot in self.jobs.live() {
            // One that waited for another's finding may have gone with it.
            if self.jobs.get(slot).live {
                env.ctx.mark("cut off");
                self.queue.remove(slot);
                self.finish(slot, Outcome::Refused, env);
            }
        }
        self.lose_unwritten(env);
    }

    /// The process takes no more work, and ends what is inside.
    pub(super) fn begin_draining(&mut self, env: &mut Env<'_, '_>) {
        self.stage = Stage::Draining;
        self.write_all(env);
    }

    /// A deployment goes on.
    pub(in crate::service) fn deploy(&mut self, stage: u8, env: &mut Env<'_, '_>) {
        let Some(deploy) = env.spec.deploy else { return };
        let now = env.ctx.now();
        let next = match stage {
            0 => {
                self.stage = Stage::Lingering;
                Some(deploy.linger)
            }
            1 => {
                self.begin_draining(env);
                Some(deploy.grace)
            }
            2 => {
                self.end_process(env);
                Some(deploy.down)
            }
            _ => {
                self.stage = Stage::Up;
                let configs = env.program.caches.iter();
                self.caches = configs.map(|(config, _)| Cache::new(*config)).collect_vec();
                None
            }
        };
        env.ctx.mark(
            ["deploy: lingers", "deploy: drains", "deploy: down", "deploy: up"][usize::from(stage.min(3))],
        );
        if let Some(after) = next {
            env.timers.at(now + after, Wake::Deploy { stage: stage + 1 });
        }
    }
}
