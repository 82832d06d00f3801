//! The lifecycle and load reporting of an instance that is started and stopped by an autoscaler or on demand.

use sim_core::lists::CollectVec as _;
use sim_core::time::{Span, Time};

use super::life::Stage;
use super::pod::is_now;
use super::{Env, Server};
use crate::policy::cache::Cache;
use crate::service::figures::Use;
use crate::service::message::Message;
use crate::service::scale::config::ScaleRule;
use crate::service::scale::fleet::{CallName, Condition};
use crate::service::scale::formula::Load;
use crate::service::timers::Wake;

/// The lifecycle state and load meter of an autoscaled instance.
#[derive(Default)]
pub(in crate::service) struct Scaled {
    /// Sequence number of the current stage. Timers set for an earlier stage are ignored.
    round: u32,
    life: u32,
    /// Time at which the instance last had work.
    idle_since: Time,
    is_watched: bool,
    meter: Meter,
}

/// Resource usage since the last load report.
#[derive(Default)]
struct Meter {
    since: Time,
    at: Time,
    cores: u32,
    computing: u32,
    busy: u32,
    /// Busy cores integrated over time, in core-nanoseconds. `workers_ns` is the same for workers.
    cores_ns: f64,
    workers_ns: f64,
    requests: u64,
}

impl Meter {
    fn advance(&mut self, now: Time) {
        let passed = now.since(self.at).0 as f64;
        self.cores_ns += passed * f64::from(self.computing.min(self.cores));
        self.workers_ns += passed * f64::from(self.busy);
        self.at = now;
    }

    /// Returns the load since the last report and resets the meter.
    fn take(&mut self, workers: u32, queue: u32, now: Time) -> Load {
        self.advance(now);
        let passed = (now.since(self.since).0 as f64).max(1.0);
        let ppm = |used: f64, all: u32| (used / passed / f64::from(all) * 1e6 + 0.5) as u32;
        let load = Load {
            cpu_ppm: ppm(self.cores_ns, self.cores),
            workers_ppm: ppm(self.workers_ns, workers),
            requests: (self.requests as f64 * 1e3 / (passed / 1e9) + 0.5) as u64,
            queue,
        };
        (self.since, self.cores_ns, self.workers_ns, self.requests) = (now, 0.0, 0.0, 0);
        load
    }
}

impl Scaled {
    /// Counts a finished request.
    pub(super) fn served(&mut self) {
        self.meter.requests += 1;
    }
}

impl Server {
    /// Sets up an autoscaled instance at boot. It is ready at once, starts up, or stays off, depending on the fleet's
    /// state.
    pub(super) fn join(&mut self, env: &mut Env<'_, '_>) {
        let Some(fleet) = env.fleet else { return };
        let cores = env.spec.cores.map_or(env.spec.workers, |cores| cores.count);
        self.scaled =
            Some(Box::new(Scaled { meter: Meter { cores, ..Meter::default() }, ..Scaled::default() }));
        if fleet.boots(env.instance, env.ctx.now()) {
            self.is_ready(env);
        } else if fleet.runs(env.instance) {
            self.begin("instance starts", env);
        } else {
            self.stage = Stage::Down;
            is_now("empty", env);
        }
    }

    /// Starts the process, with a start-up time drawn from the settings.
    pub(super) fn begin(&mut self, mark: &'static str, env: &mut Env<'_, '_>) {
        let (Some(fleet), Some(config)) = (env.fleet, &env.spec.autoscale) else { return };
        self.stage = Stage::Starting;
        fleet.is_now(env.instance, Condition::Starting, env.ctx.now());
        env.ctx.mark(mark);
        is_now("starting", env);
        let takes = config.start.sample(env.ctx.rng());
        self.next_stage(takes, env);
    }

    /// Schedules the end of the current stage.
    fn next_stage(&mut self, after: Span, env: &mut Env<'_, '_>) {
        if let Some(scaled) = &mut self.scaled {
            scaled.round += 1;
            env.timers.at(env.ctx.now() + after, Wake::Stage { round: scaled.round });
        }
    }

    /// Advances to the next lifecycle stage, unless the timer is stale.
    pub(in crate::service) fn stage_ends(&mut self, round: u32, env: &mut Env<'_, '_>) {
        let Some(config) = &env.spec.autoscale else { return };
        if self.scaled.as_ref().is_none_or(|scaled| scaled.round != round) {
            return;
        }
        match self.stage {
            Stage::Starting => {
                env.ctx.mark("instance ready");
                self.caches = env.program.caches.iter().map(|(config, _)| Cache::new(*config)).collect_vec();
                self.is_ready(env);
                self.serve(env);
            }
            Stage::Lingering if self.jobs.inside() > 0 || self.owes_writes() => {
                self.begin_draining(env);
                self.next_stage(config.grace, env);
            }
            Stage::Lingering | Stage::Draining => self.stop(env),
            Stage::Up | Stage::Down => {}
        }
    }

    /// Returns whether the instance is off because it is not needed.
    pub(in crate::service) fn is_off(&self) -> bool {
        self.stage == Stage::Down && (self.scaled.is_some() || self.has_no_pod())
    }

    fn is_ready(&mut self, env: &mut Env<'_, '_>) {
        (self.stage, self.usage) = (Stage::Up, Use::begun(env.ctx.now()));
        let (Some(fleet), Some(scaled), Some(config)) = (env.fleet, &mut self.scaled, &env.spec.autoscale)
        else {
            return;
        };
        let now = env.ctx.now();
        scaled.life = fleet.is_now(env.instance, Condition::Ready, env.ctx.now());
        (scaled.meter.since, scaled.meter.at, scaled.idle_since) = (now, now, now);
        if fleet.scaler.is_some() {
            env.timers.at(now + config.reports, Wake::Report { life: scaled.life });
        }
        is_now("serving", env);
        self.watch_idle(env);
    }

    /// Stops the process and its jobs. Starts it again if the fleet wants it running.
    fn stop(&mut self, env: &mut Env<'_, '_>) {
        let Some(fleet) = env.fleet else { return };
        self.end_process(env);
        fleet.is_now(env.instance, Condition::Off, env.ctx.now());
        env.ctx.mark("instance stops");
        is_now("empty", env);
        if fleet.runs(env.instance) {
            self.begin("instance starts", env);
        }
    }

    /// Starts or stops the instance to match the desired state stored on the platform.
    pub(in crate::service) fn heed(&mut self, env: &mut Env<'_, '_>) {
        let (Some(fleet), Some(config)) = (env.fleet, &env.spec.autoscale) else { return self.obey(env) };
        match (fleet.runs(env.instance), self.stage) {
            (true, Stage::Down) => self.begin("instance starts", env),
            (false, Stage::Starting) => self.stop(env),
            (false, Stage::Up) => {
                self.stage = Stage::Lingering;
                fleet.is_now(env.instance, Condition::Leaving, env.ctx.now());
                env.ctx.mark("instance leaves");
                is_now("leaving", env);
                self.next_stage(config.linger, env);
            }
            _ => {}
        }
    }

    /// Registers an incoming call under on-demand scaling, and cold-starts the instance if it is down.
    pub(super) fn wake_up(&mut self, call: CallName, env: &mut Env<'_, '_>) {
        let Some(fleet) = env.fleet.filter(|fleet| fleet.is_on_demand()) else { return };
        if self.stage == Stage::Down {
            self.begin("cold start", env);
        }
        let is_up = self.stage == Stage::Up;
        fleet.came(env.instance, call, if is_up { Condition::Ready } else { Condition::Starting });
    }

    /// Reacts to a change in the number of jobs: stops a drained instance, or restarts the idle timeout.
    pub(super) fn holds(&mut self, env: &mut Env<'_, '_>) {
        let Some(fleet) = env.fleet else { return self.may_exit(env) };
        let inside = self.jobs.inside();
        if fleet.is_on_demand() {
            fleet.holds(env.instance, inside, env.ctx.now());
        }
        if inside == 0 && self.stage == Stage::Draining {
            return self.stop(env);
        }
        if let Some(scaled) = &mut self.scaled {
            scaled.idle_since = env.ctx.now();
        }
        self.watch_idle(env);
    }

    /// Sets the idle timer if the instance has no jobs and scales on demand.
    fn watch_idle(&mut self, env: &mut Env<'_, '_>) {
        let rule = env.spec.autoscale.as_ref().map(|config| &config.rule);
        let (Some(ScaleRule::OnDemand { idle }), Some(scaled)) = (rule, &mut self.scaled) else { return };
        if self.jobs.inside() == 0 && !std::mem::replace(&mut scaled.is_watched, true) {
            env.timers.at(scaled.idle_since + *idle, Wake::Unused);
        }
    }

    /// Stops an on-demand instance if it has been idle for long enough.
    pub(in crate::service) fn unused(&mut self, env: &mut Env<'_, '_>) {
        let rule = env.spec.autoscale.as_ref().map(|config| &config.rule);
        let (Some(ScaleRule::OnDemand { idle }), Some(fleet)) = (rule, env.fleet) else { return };
        let (Some(scaled), now) = (&mut self.scaled, env.ctx.now()) else { return };
        scaled.is_watched = false;
        if self.stage != Stage::Up || self.jobs.inside() > 0 {
            return;
        }
        if now >= scaled.idle_since + *idle {
            if fleet.may_stop(env.instance) {
                return self.stop(env);
            }
            scaled.idle_since = now;
        }
        self.watch_idle(env);
    }

    /// Reports the load to the autoscaler.
    pub(in crate::service) fn report(&mut self, life: u32, env: &mut Env<'_, '_>) {
        let (queue, now) = (self.queue.len(), env.ctx.now());
        let (Some(scaled), Some(config)) = (&mut self.scaled, &env.spec.autoscale) else { return };
        let scaler = env.fleet.and_then(|fleet| fleet.scaler);
        if let Some(scaler) = scaler.filter(|_| life == scaled.life && self.stage == Stage::Up) {
            let load = scaled.meter.take(env.spec.workers, queue, now);
            env.ctx.send(scaler, Message::Report { life, load });
            env.timers.at(now + config.reports, Wake::Report { life });
        }
    }

    /// Updates the CPU meter when a job starts or ends a step that uses the CPU.
    pub(in crate::service) fn computes(&mut self, slot: u32, does: bool, now: Time) {
        let Some(scaled) = &mut self.scaled else { return };
        let job = self.jobs.get_mut(slot);
        if std::mem::replace(&mut job.computes, does) != does {
            scaled.meter.advance(now);
            scaled.meter.computing = scaled.meter.computing.saturating_add_signed(if does { 1 } else { -1 });
        }
    }

    /// Updates the meter with the current number of busy workers.
    pub(super) fn meter_busy(&mut self, now: Time) {
        if let Some(scaled) = &mut self.scaled {
            scaled.meter.advance(now);
            scaled.meter.busy = self.busy;
        }
    }
}
