//! How nginx chooses a server, counts its failures, and passes a request on to the next.

use std::cmp::{Ordering, Reverse};

use sim_core::{Rng, SimDuration, Time};

use super::rules::{BAD_GATEWAY, End, GATEWAY_TIMEOUT, Limits, Next, Progress, Rules, Upstream};
use crate::services::messages::Ctx;
use crate::services::settings::balancer::BalancerConfig;
use crate::services::settings::proxies::nginx::{NextUpstream, Nginx};

const SECOND: u64 = SimDuration::secs(1).0;

/// A worker process of nginx.
pub(super) struct Worker {
    config: Nginx,
    servers: Vec<Server>,
    /// nginx counts failures by the whole seconds of the wall clock, which begin at this offset in nanoseconds.
    phase_ns: u64,
}

struct Server {
    is_backup: bool,
    weight: i64,
    /// The weight, which failures reduce and each turn restores by 1.
    effective_weight: i64,
    /// Credit in the smooth weighted round robin.
    current_weight: i64,
    conns: u32,
    fails: u32,
    /// Second of the last failure.
    accessed: i64,
    /// Second of the last failure, or of the last attempt that began a new `fail_timeout`.
    checked: i64,
}

impl Worker {
    pub(super) fn new(config: &Nginx, servers: u32, rng: &mut Rng) -> Worker {
        let server = |index: u32| {
            let weight = config.weight.get(index as usize).map_or(1, |weight| i64::from(*weight));
            let (is_backup, long_ago) = (config.backup.contains(&index), i64::MIN / 2);
            Server {
                is_backup,
                weight,
                effective_weight: weight,
                current_weight: 0,
                conns: 0,
                fails: 0,
                accessed: long_ago,
                checked: long_ago,
            }
        };
        Worker {
            config: config.clone(),
            servers: (0..servers).map(server).collect(),
            phase_ns: rng.below(SECOND),
        }
    }

    fn second(&self, now: Time) -> i64 {
        (now.0.saturating_add(self.phase_ns) / SECOND) as i64
    }

    fn is_within_fail_timeout(&self, server: &Server, now: Time) -> bool {
        self.second(now) - server.checked <= (self.config.fail_timeout.0 / SECOND) as i64
    }

    /// Chooses among the primary or the backup servers.
    fn choose(&mut self, is_backup: bool, tried: &[u32], upstream: &Upstream, now: Time) -> Option<u32> {
        let is_usable = |index: &u32| {
            let server = &self.servers[*index as usize];
            let is_full = self.config.max_conns > 0 && server.conns >= self.config.max_conns;
            server.is_backup == is_backup
                && !(is_full || tried.contains(index) || self.is_left_out(*index, upstream, now))
        };
        let mut usable: Vec<u32> = upstream.listed().filter(is_usable).collect();
        if self.config.least_conn {
            let compare = |a: &u32, b: &u32| {
                let (a, b) = (&self.servers[*a as usize], &self.servers[*b as usize]);
                (i64::from(a.conns) * b.weight).cmp(&(i64::from(b.conns) * a.weight))
            };
            let least = usable.iter().copied().min_by(compare)?;
            usable.retain(|index| compare(index, &least) == Ordering::Equal);
            if usable.len() == 1 {
                return Some(least);
            }
        }
        let mut total = 0;
        for index in &usable {
            let server = &mut self.servers[*index as usize];
            server.current_weight += server.effective_weight;
            total += server.effective_weight;
            server.effective_weight = server.weight.min(server.effective_weight + 1);
        }
        let best =
            usable.into_iter().min_by_key(|index| Reverse(self.servers[*index as usize].current_weight))?;
        self.servers[best as usize].current_weight -= total;
        Some(best)
    }

    fn may_go_on(&self, request: &Progress, end: End, upstream: &Upstream, now: Time) -> bool {
        let condition = match (end, end.status()) {
            (End::Refused | End::Reset, _) => NextUpstream::Error,
            (End::ConnectTimeout | End::ReplyTimeout, _) => NextUpstream::Timeout,
            (_, Some(500)) => NextUpstream::Http500,
            (_, Some(503)) => NextUpstream::Http503,
            (_, Some(504)) => NextUpstream::Http504,
            _ => return false,
        };
        let config = &self.config;
        let is_listed = |condition| config.proxy_next_upstream.contains(&condition);
        let is_unsent = matches!(end, End::Refused | End::ConnectTimeout);
        let (attempts, timeout) = (request.tried.len(), config.proxy_next_upstream_timeout);
        is_listed(condition)
            && !is_listed(NextUpstream::Off)
            && (is_unsent || request.is_idempotent || is_listed(NextUpstream::NonIdempotent))
            && attempts < upstream.listed().count()
            && attempts != config.proxy_next_upstream_tries as usize
            && (timeout == SimDuration::ZERO || now.since(request.began) < timeout)
    }
}

impl Rules for Worker {
    fn route(&mut self, request: &mut Progress, upstream: &mut Upstream, ctx: &mut Ctx<'_>) -> Next {
        let (now, tried) = (ctx.now(), &request.tried);
        // A request that has reached the backup servers stays with them.
        let is_on_backup = tried.last().is_some_and(|last| self.servers[*last as usize].is_backup);
        let primary = if is_on_backup { None } else { self.choose(false, tried, upstream, now) };
        let Some(index) = primary.or_else(|| self.choose(true, tried, upstream, now)) else {
            ctx.mark("no instance");
            return Next::Reply(BAD_GATEWAY);
        };
        if !self.is_within_fail_timeout(&self.servers[index as usize], now) {
            self.servers[index as usize].checked = self.second(now);
        }
        self.servers[index as usize].conns += 1;
        request.tried.push(index);
        request.server = Some(index);
        Next::Send(index)
    }

    fn ended(
        &mut self,
        request: &mut Progress,
        end: End,
        upstream: &mut Upstream,
        ctx: &mut Ctx<'_>,
    ) -> Next {
        let (goes_on, second) = (self.may_go_on(request, end, upstream, ctx.now()), self.second(ctx.now()));
        if let Some(index) = request.server.take() {
            let (server, max_fails) = (&mut self.servers[index as usize], self.config.max_fails);
            server.conns -= 1;
            let has_failed = goes_on || !matches!(end, End::Reply(_) | End::Abandoned);
            if has_failed && upstream.listed().count() > 1 {
                (server.fails, server.accessed, server.checked) =
                    (server.fails.saturating_add(1), second, second);
                let penalty = server.weight.checked_div(max_fails.into()).unwrap_or(0);
                server.effective_weight = (server.effective_weight - penalty).max(0);
                if server.fails == max_fails {
                    ctx.mark("instance left out");
                }
            } else if server.accessed < server.checked {
                if max_fails > 0 && server.fails >= max_fails {
                    ctx.mark("instance back");
                }
                server.fails = 0;
            }
        }
        match end {
            _ if goes_on => {
                request.retries += 1;
                Next::Retry(SimDuration::ZERO)
            }
            End::Reply(outcome) => Next::Reply(outcome),
            End::ConnectTimeout | End::ReplyTimeout => Next::Reply(GATEWAY_TIMEOUT),
            _ => Next::Reply(BAD_GATEWAY),
        }
    }

    fn is_left_out(&self, server: u32, _: &Upstream, now: Time) -> bool {
        let (server, max_fails) = (&self.servers[server as usize], self.config.max_fails);
        max_fails > 0 && server.fails >= max_fails && self.is_within_fail_timeout(server, now)
    }
}

impl Nginx {
    pub(super) fn start(&self, servers: u32, ctx: &mut Ctx<'_>) -> (Box<dyn Rules>, Limits) {
        let limits = Limits {
            connect: self.proxy_connect_timeout,
            reply: self.proxy_read_timeout,
            request: SimDuration::FOREVER,
            idle_max: self.keepalive,
            aborts_on_close: !self.proxy_ignore_client_abort,
            checks: None,
            balancer: BalancerConfig::default(),
        };
        (Box::new(Worker::new(self, servers, ctx.rng())), limits)
    }
}
