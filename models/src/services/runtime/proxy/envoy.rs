//! How Envoy chooses a host, applies its circuit breakers, and retries.

use sim_core::policy::Outcome;
use sim_core::{SimDuration, Time};

use super::rules::{
    CheckPlan, Checked, End, GATEWAY_TIMEOUT, Limits, Next, Progress, Rules, UNAVAILABLE, Upstream,
};
use crate::services::messages::Ctx;
use crate::services::settings::proxies::envoy::{Envoy, EnvoyHealthCheck, LbPolicy};
use crate::services::settings::proxies::keywords;

pub(super) struct Router {
    config: Envoy,
    hosts: Vec<Health>,
    /// Number of each host's gateway failures in a row.
    gateway_failures: Vec<u32>,
    /// Number of requests whose back-off or attempt belongs to a retry.
    retrying: u32,
}

#[derive(Clone, Default)]
struct Health {
    is_unhealthy: bool,
    /// Number of checks in a row that contradict `is_unhealthy`.
    streak: u32,
}

impl Router {
    pub(super) fn new(config: &Envoy, hosts: u32) -> Router {
        Router {
            config: config.clone(),
            hosts: vec![Health::default(); hosts as usize],
            gateway_failures: vec![0; hosts as usize],
            retrying: 0,
        }
    }

    fn choose_once(&self, key: u64, upstream: &mut Upstream, ctx: &mut Ctx<'_>) -> Option<u32> {
        let (now, draws) = (ctx.now(), if self.config.lb_policy == LbPolicy::LeastRequest { 2 } else { 1 });
        let draw = |_| {
            let host = upstream.balancer.pick(key, None, now, ctx.rng())?;
            upstream.balancer.end_call(host, None, SimDuration::ZERO, now);
            Some(host)
        };
        (0..draws).filter_map(draw).min_by_key(|host| upstream.servers[*host as usize].active)
    }

    fn choose(&self, request: &Progress, upstream: &mut Upstream, ctx: &mut Ctx<'_>) -> Option<u32> {
        let mut host = self.choose_once(request.key, upstream, ctx)?;
        for _ in 0..request.sidecar.as_deref().unwrap_or(&self.config).host_selection_retry_max_attempts {
            if !request.tried.contains(&host) {
                break;
            }
            host = self.choose_once(request.key, upstream, ctx)?;
        }
        Some(host)
    }

    /// Ends a request that Envoy cannot send. It never retries these.
    fn turn_away(&mut self, request: &Progress, mark: &'static str, ctx: &mut Ctx<'_>) -> Next {
        self.retrying -= u32::from(request.retries > 0);
        ctx.mark(mark);
        Next::Reply(UNAVAILABLE)
    }

    /// `DetectorHostMonitorImpl::putHttpResponseCode`.
    fn count_gateway_failure(&mut self, host: u32, end: End, upstream: &mut Upstream, now: Time) {
        let Some(limit) = self.config.consecutive_gateway_failure else { return };
        let is_failure = end.status().is_none_or(|status| (502..=504).contains(&status));
        let streak = &mut self.gateway_failures[host as usize];
        *streak = if is_failure && !upstream.balancer.is_ejected(host, now) { *streak + 1 } else { 0 };
        if *streak >= limit {
            *streak = 0;
            upstream.balancer.eject(host, now);
        }
    }

    fn retrying_max(&self, upstream: &Upstream) -> u32 {
        let Some(budget) = self.config.retry_budget else { return self.config.max_retries };
        let requests = upstream.total.active + upstream.total.connecting + upstream.queued;
        ((budget.budget_percent.get() * f64::from(requests)) as u32).max(budget.min_retry_concurrency)
    }
}

impl Rules for Router {
    fn route(&mut self, request: &mut Progress, upstream: &mut Upstream, ctx: &mut Ctx<'_>) -> Next {
        let Some(host) = request.server.or_else(|| self.choose(request, upstream, ctx)) else {
            return self.turn_away(request, "no instance", ctx);
        };
        request.server = Some(host);
        let (own, total) = (upstream.servers[host as usize], upstream.total);
        if own.idle == 0 {
            if !request.is_queued && total.connecting + upstream.queued >= self.config.max_pending_requests {
                return self.turn_away(request, "turned away", ctx);
            }
            if total.open() >= self.config.max_connections && own.open() > 0 {
                return Next::Queue(SimDuration::FOREVER);
            }
        }
        if total.active >= self.config.max_requests {
            return self.turn_away(request, "turned away", ctx);
        }
        Next::Send(host)
    }

    fn ended(
        &mut self,
        request: &mut Progress,
        end: End,
        upstream: &mut Upstream,
        ctx: &mut Ctx<'_>,
    ) -> Next {
        let now = ctx.now();
        if let Some(host) = request.server.take().filter(|_| end != End::Abandoned) {
            let is_failure = end.status().is_none_or(|status| status >= 500);
            let (was_ejected, outcome) = (
                upstream.balancer.is_ejected(host, now),
                if is_failure { Outcome::Failed } else { Outcome::Ok },
            );
            upstream.balancer.end_call(host, Some(outcome), SimDuration::ZERO, now);
            self.count_gateway_failure(host, end, upstream, now);
            if !was_ejected && upstream.balancer.is_ejected(host, now) {
                ctx.mark("instance left out");
            }
            if request.sidecar.as_deref().unwrap_or(&self.config).previous_hosts
                && !request.tried.contains(&host)
            {
                request.tried.push(host);
            }
        }
        self.retrying -= u32::from(request.retries > 0);
        let route = request.sidecar.as_deref().unwrap_or(&self.config);
        if route.is_retriable(end) && request.retries < route.num_retries {
            if self.retrying < self.retrying_max(upstream) {
                let base = route.base_interval;
                let bound = base.times((1_u64 << request.retries.min(62)) as f64);
                let bound = bound.min(route.max_interval.unwrap_or(base.times(10.0)));
                (self.retrying, request.retries) = (self.retrying + 1, request.retries + 1);
                return Next::Retry(SimDuration::ms(ctx.rng().below(bound.0 / SimDuration::ms(1).0)));
            }
            ctx.mark("retry budget empty");
        }
        Next::Reply(match end {
            End::Reply(outcome) => outcome,
            End::ReplyTimeout | End::Expired => GATEWAY_TIMEOUT,
            End::Refused | End::ConnectTimeout | End::Reset | End::Abandoned => UNAVAILABLE,
        })
    }

    fn checked(
        &mut self,
        host: u32,
        result: Checked,
        upstream: &mut Upstream,
        ctx: &mut Ctx<'_>,
    ) -> SimDuration {
        let Some(check) = self.config.health_checks else { return SimDuration::FOREVER };
        let (health, has_passed) = (&mut self.hosts[host as usize], result == Checked::Passed);
        health.streak = if has_passed == health.is_unhealthy { health.streak + 1 } else { 0 };
        let threshold = match result {
            Checked::Passed => check.healthy_threshold,
            Checked::NoReply => check.unhealthy_threshold,
            Checked::ErrorReply => 1,
        };
        if health.streak >= threshold {
            *health = Health { is_unhealthy: !has_passed, streak: 0 };
            ctx.mark(if has_passed { "instance back" } else { "instance left out" });
        }
        // The balancer also hears of a healthy host's passed check, which can end its ejection.
        if has_passed != health.is_unhealthy {
            upstream.balancer.probed(host, has_passed, ctx.now());
        }
        check.interval
    }

    fn is_left_out(&self, host: u32, upstream: &Upstream, now: Time) -> bool {
        self.hosts[host as usize].is_unhealthy || upstream.balancer.is_ejected(host, now)
    }
}

impl Envoy {
    fn is_retriable(&self, end: End) -> bool {
        let is_unconnected = matches!(end, End::Refused | End::ConnectTimeout);
        let is_reset = is_unconnected || matches!(end, End::Reset | End::ReplyTimeout);
        let status = end.status().unwrap_or(0);
        keywords(&self.retry_on).any(|condition| match condition {
            "5xx" => is_reset || status >= 500,
            "gateway-error" => is_reset || (502..=504).contains(&status),
            "reset" => is_reset,
            "connect-failure" => is_unconnected,
            "retriable-status-codes" => status > 0 && self.retriable_status_codes.contains(&status),
            // No simulated service causes the other conditions.
            _ => false,
        })
    }

    pub(super) fn request_limit(&self) -> SimDuration {
        limit(self.timeout)
    }

    pub(super) fn reply_limit(&self) -> SimDuration {
        limit(self.per_try_timeout)
    }

    pub(super) fn start(&self, servers: u32, _: &mut Ctx<'_>) -> (Box<dyn Rules>, Limits) {
        let plan = |check: EnvoyHealthCheck| CheckPlan {
            interval: check.interval,
            is_spread: false,
            timeout: check.timeout,
            reply: None,
            is_http: !check.tcp_health_check,
        };
        let limits = Limits {
            connect: self.connect_timeout,
            reply: self.reply_limit(),
            request: self.request_limit(),
            idle_max: u32::MAX,
            aborts_on_close: true,
            checks: self.health_checks.map(plan),
            balancer: self.balancer(),
        };
        (Box::new(Router::new(self, servers)), limits)
    }
}

fn limit(timeout: SimDuration) -> SimDuration {
    if timeout == SimDuration::ZERO { SimDuration::FOREVER } else { timeout }
}
