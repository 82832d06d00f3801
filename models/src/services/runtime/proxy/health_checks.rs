//! A proxy's active health checks. A server has one at a time, and the interval counts from its end.

use sim_core::{SimDuration, Time};

use super::connections::State;
use super::deadlines::Deadline;
use super::relay::{Env, Relay};
use super::rules::Checked;
use crate::services::messages::{Ctx, Message};

impl Relay {
    pub(super) fn schedule_first_checks(&mut self, ctx: &mut Ctx<'_>) {
        let Some(plan) = self.limits.checks else { return };
        let servers = self.check_ports.len() as u32;
        // The first process has run since long before the simulation began.
        let phase = ctx.rng().unit() * f64::from(ctx.life() == 1);
        for server in 0..servers {
            let share = if plan.is_spread { f64::from(server) / f64::from(servers) } else { 0.0 };
            self.deadlines
                .set(Deadline::Check(server), ctx.now() + plan.interval.times((phase + share) % 1.0));
        }
    }

    /// Fails the server's running check, or else starts one.
    pub(super) fn on_check_deadline(&mut self, server: u32, env: &mut Env<'_, '_>) {
        let Some(plan) = self.limits.checks else { return };
        if self.check_ports[server as usize].is_some() {
            return self.end_check(server, Checked::NoReply, env);
        }
        // A server that service discovery does not list has no address.
        if self.upstream.balancer.is_registered(server) {
            self.check_ports[server as usize] = self.connect(server, State::CheckConnecting, env);
        }
        self.deadlines.set(Deadline::Check(server), env.ctx.now() + plan.timeout);
    }

    pub(super) fn on_check_connected(&mut self, server: u32, port: u16, env: &mut Env<'_, '_>) {
        let Some(plan) = self.limits.checks.filter(|plan| plan.is_http) else {
            return self.end_check(server, Checked::Passed, env);
        };
        self.set_state(port, State::CheckSent);
        env.send(server, Message::Probe { edge: port, round: 1 });
        if let Some(timeout) = plan.reply {
            self.deadlines.set(Deadline::Check(server), env.ctx.now() + timeout);
        }
    }

    pub(super) fn end_check(&mut self, server: u32, result: Checked, env: &mut Env<'_, '_>) {
        if let Some(port) = self.check_ports[server as usize].take() {
            self.close(port);
        }
        let interval = self.rules.checked(server, result, &mut self.upstream, env.ctx);
        self.deadlines.set(Deadline::Check(server), env.ctx.now() + interval);
    }

    pub(super) fn check_within(&mut self, server: u32, time: SimDuration, now: Time) {
        if self.check_ports[server as usize].is_none() {
            let planned = self.deadlines.cancel(Deadline::Check(server));
            self.deadlines.set(Deadline::Check(server), planned.min(now + time));
        }
    }
}
