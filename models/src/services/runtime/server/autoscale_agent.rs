//! The lifecycle of an instance without a kubelet, which an autoscaler or a call starts and stops.

use std::hint::cold_path;

use sim_core::{SimDuration, Time};

use super::lifecycle::Stage;
use super::load_meter::Meter;
use super::pod::report_role;
use super::{Env, Server};
use crate::services::plan::platform::fleet::{CallId, Condition, Fleet};
use crate::services::runtime::timers::Wake;
use crate::services::settings::platform::autoscaling::ScaleRule;

/// The lifecycle state and load meter of an autoscaled instance. A pod uses only the meter.
#[derive(Default)]
pub(in crate::services) struct AutoscaleAgent {
    /// Sequence number of the current stage. Timers set for an earlier stage are ignored.
    round: u32,
    incarnation: u32,
    /// Time at which the instance last had work.
    idle_since: Time,
    has_idle_timer: bool,
    pub(super) meter: Meter,
}

impl Server {
    /// Sets up an autoscaled instance at boot. Depending on the fleet's state, the instance is ready at once, starts
    /// up, or stays off.
    pub(super) fn join_fleet(&mut self, env: &mut Env<'_, '_>) {
        let meter = Meter::new(env.spec.core_count());
        self.scaled = env
            .spec
            .autoscale
            .as_ref()
            .map(|_| Box::new(AutoscaleAgent { meter, ..AutoscaleAgent::default() }));
        let Some(fleet) = env.fleet else { return };
        if fleet.record_boot(env.instance, env.ctx.now()) {
            self.become_ready(env);
        } else if fleet.runs(env.instance) {
            self.launch("instance starts", env);
        } else {
            self.lifecycle.enter(Stage::Down);
            report_role("empty", env);
        }
    }

    /// Starts the process, with a start-up time drawn from the settings.
    #[inline(never)]
    pub(super) fn launch(&mut self, mark: &'static str, env: &mut Env<'_, '_>) {
        let (Some(fleet), Some(config)) = (env.fleet, &env.spec.autoscale) else { return };
        self.lifecycle.enter(Stage::Starting);
        fleet.set_condition(env.instance, Condition::Starting, env.ctx.now());
        env.ctx.mark(mark);
        report_role("starting", env);
        let takes = config.start.sample(env.ctx.rng());
        self.schedule_stage_end(takes, env);
    }

    /// Schedules the end of the current stage.
    fn schedule_stage_end(&mut self, after: SimDuration, env: &mut Env<'_, '_>) {
        if let Some(scaled) = &mut self.scaled {
            scaled.round += 1;
            env.timers.at(env.ctx.now() + after, Wake::Stage { round: scaled.round });
        }
    }

    /// Advances to the next lifecycle stage, unless the timer is stale.
    pub(in crate::services) fn on_stage_timer(&mut self, round: u32, env: &mut Env<'_, '_>) {
        let Some(config) = &env.spec.autoscale else { return };
        if self.scaled.as_ref().is_none_or(|scaled| scaled.round != round) {
            return;
        }
        match self.lifecycle.stage() {
            Stage::Starting => {
                env.ctx.mark("instance ready");
                self.caches.empty(env.program);
                self.begin_warm_up(env);
                self.become_ready(env);
                self.serve(env);
            }
            Stage::Lingering if self.has_work() || self.has_dirty_keys() => {
                self.begin_draining(env);
                self.schedule_stage_end(config.grace, env);
            }
            Stage::Lingering | Stage::Draining => self.stop(env),
            Stage::Initializing | Stage::Up | Stage::Down => {}
        }
    }

    /// Returns whether the instance is off because it is not needed.
    pub(in crate::services) fn is_off(&self) -> bool {
        self.lifecycle.stage() == Stage::Down
            && self.pod.as_ref().map_or(self.scaled.is_some(), |pod| pod.is_absent())
    }

    fn become_ready(&mut self, env: &mut Env<'_, '_>) {
        self.lifecycle.enter(Stage::Up);
        self.workers.restart_metrics(env.ctx.now());
        let (Some(fleet), Some(scaled), Some(config)) = (env.fleet, &mut self.scaled, &env.spec.autoscale)
        else {
            return;
        };
        let now = env.ctx.now();
        scaled.incarnation = fleet.set_condition(env.instance, Condition::Ready, env.ctx.now());
        scaled.meter.begin(now);
        scaled.idle_since = now;
        if fleet.scaler.is_some() {
            env.timers.at(now + config.report_interval, Wake::Report { life: scaled.incarnation });
        }
        report_role("serving", env);
        self.arm_idle_timer(env);
    }

    /// Stops the process and its jobs. Starts it again if the fleet wants it running.
    fn stop(&mut self, env: &mut Env<'_, '_>) {
        let Some(fleet) = env.fleet else { return };
        self.end_process(env);
        fleet.set_condition(env.instance, Condition::Off, env.ctx.now());
        env.ctx.mark("instance stops");
        report_role("empty", env);
        if fleet.runs(env.instance) {
            self.launch("instance starts", env);
        }
    }

    /// Starts or stops the instance to match the desired state stored on the platform.
    pub(in crate::services) fn reconcile(&mut self, env: &mut Env<'_, '_>) {
        let (Some(fleet), Some(config)) = (env.fleet, &env.spec.autoscale) else {
            return self.reconcile_pod(env);
        };
        match (fleet.runs(env.instance), self.lifecycle.stage()) {
            (true, Stage::Down) => self.launch("instance starts", env),
            (false, Stage::Starting) => self.stop(env),
            (false, Stage::Up) => {
                self.lifecycle.enter(Stage::Lingering);
                fleet.set_condition(env.instance, Condition::Leaving, env.ctx.now());
                env.ctx.mark("instance leaves");
                report_role("leaving", env);
                self.schedule_stage_end(config.linger, env);
            }
            _ => {}
        }
    }

    /// Registers an incoming call under on-demand scaling, and cold-starts the instance if it is down.
    #[inline]
    pub(super) fn start_on_demand(&mut self, call: CallId, env: &mut Env<'_, '_>) {
        let Some(fleet) = env.fleet.filter(|fleet| fleet.is_on_demand()) else { return };
        cold_path();
        if self.lifecycle.stage() == Stage::Down {
            self.launch("cold start", env);
        }
        let is_up = self.lifecycle.stage() == Stage::Up;
        fleet.on_call_arrived(env.instance, call, if is_up { Condition::Ready } else { Condition::Starting });
    }

    /// Reacts to a change in the number of jobs. Stops a draining instance that has no jobs left, or restarts the idle
    /// timeout of an on-demand instance.
    #[inline(always)]
    pub(super) fn on_jobs_changed(&mut self, env: &mut Env<'_, '_>) {
        if env.spec.memory.is_some() {
            self.enforce_memory_limit(env);
        }
        match env.fleet {
            Some(fleet) if !self.lifecycle.is_stopping() => self.on_scaled_jobs_changed(fleet, env),
            _ if self.lifecycle.stage() == Stage::Draining => self.exit_if_drained(env),
            _ => {}
        }
    }

    #[inline(never)]
    fn on_scaled_jobs_changed(&mut self, fleet: &Fleet, env: &mut Env<'_, '_>) {
        let inside = self.jobs.live_count();
        if fleet.is_on_demand() {
            fleet.set_active_calls(env.instance, inside, env.ctx.now());
        }
        if self.lifecycle.stage() == Stage::Draining && !self.has_work() {
            return self.stop(env);
        }
        if let Some(scaled) = &mut self.scaled {
            scaled.idle_since = env.ctx.now();
        }
        self.arm_idle_timer(env);
    }

    /// Sets the idle timer if the instance has no jobs and scales on demand.
    fn arm_idle_timer(&mut self, env: &mut Env<'_, '_>) {
        let rule = env.spec.autoscale.as_ref().map(|config| &config.rule);
        let (Some(ScaleRule::OnDemand { idle }), Some(scaled)) = (rule, &mut self.scaled) else { return };
        if self.jobs.live_count() == 0 && !std::mem::replace(&mut scaled.has_idle_timer, true) {
            env.timers.at(scaled.idle_since + *idle, Wake::Unused);
        }
    }

    /// Stops an on-demand instance if it has been idle for long enough.
    pub(in crate::services) fn stop_if_idle(&mut self, env: &mut Env<'_, '_>) {
        let rule = env.spec.autoscale.as_ref().map(|config| &config.rule);
        let (Some(ScaleRule::OnDemand { idle }), Some(fleet)) = (rule, env.fleet) else { return };
        let (Some(scaled), now) = (&mut self.scaled, env.ctx.now()) else { return };
        scaled.has_idle_timer = false;
        if self.lifecycle.stage() != Stage::Up || self.jobs.live_count() > 0 {
            return;
        }
        if now >= scaled.idle_since + *idle {
            if fleet.may_stop(env.instance) {
                return self.stop(env);
            }
            scaled.idle_since = now;
        }
        self.arm_idle_timer(env);
    }

    /// Reports the load to the autoscaler, and schedules the next report.
    pub(in crate::services) fn report(&mut self, life: u32, env: &mut Env<'_, '_>) {
        let (Some(scaled), Some(config)) = (&self.scaled, &env.spec.autoscale) else { return };
        let scaler = env.fleet.and_then(|fleet| fleet.scaler);
        if let Some(scaler) =
            scaler.filter(|_| life == scaled.incarnation && self.lifecycle.stage() == Stage::Up)
        {
            self.send_load(scaler, life, env);
            env.timers.at(env.ctx.now() + config.report_interval, Wake::Report { life });
        }
    }
}
