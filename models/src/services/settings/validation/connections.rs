//! Validation of the connections that callers keep, and of what they cost their callees.

use sim_core::{ConfigError, Distribution};

use super::{MIN_INTERVAL, refuse};
use crate::services::settings::connections::{Connections, ConnectionsByCallee};
use crate::services::settings::proxies::Proxy;
use crate::services::settings::store::{StoreSpec, base_route};
use crate::services::settings::{Edge, Service, ServiceSpec, Step};

/// Maximum number of callees in one `connections`.
const CALLEES_MAX: usize = 255;
/// Maximum number of instances of a callee in `connections`, and of workers with `recycle`.
const COUNT_MAX: u32 = 10_000;

impl Service {
    /// Checks the `connections` of the users and of every service.
    pub(super) fn check_connections(&self) -> Result<(), ConfigError> {
        let callees: Vec<String> = self.users.calls.iter().map(|call| call.to.clone()).collect();
        self.check_callees("users", &self.users.connections, &callees)?;
        for (name, spec) in self.services.iter().filter(|(_, spec)| !spec.connections.is_empty()) {
            let of_jobs = spec.jobs.values().flat_map(|job| job.outbox.iter().chain(&job.lease));
            let mut callees: Vec<String> = of_jobs.map(|call| call.to.clone()).collect();
            spec.for_each_step(&mut |step| {
                let calls = match step {
                    Step::Outbox(call) | Step::Lease { lock: call, .. } => std::slice::from_ref(call),
                    _ => step.edges(),
                };
                callees.extend(calls.iter().map(|call| call.to.clone()));
            });
            self.check_callees(&format!("services[\"{name}\"]"), &spec.connections, &callees)?;
        }
        for (name, spec) in &self.services {
            self.check_has_kept("services", name, "connect_work", spec.connect_work.is_some())?;
            self.check_has_kept("services", name, "max_connection_age", spec.max_connection_age.is_some())?;
        }
        let mut stores = self.stores.iter();
        stores.try_for_each(|(name, spec)| {
            self.check_has_kept("stores", name, "connect_work", spec.connect_work.is_some())
        })
    }

    /// Checks that some caller keeps connections to the part `name`, if a `field` that concerns only those `is_set`.
    fn check_has_kept(&self, map: &str, name: &str, field: &str, is_set: bool) -> Result<(), ConfigError> {
        if !is_set {
            return Ok(());
        }
        let mut proxies =
            self.proxies.values().chain(self.services.values().filter_map(|spec| spec.proxy.as_deref()));
        let is_kept = self.users.connections.contains_key(name)
            || self.services.values().any(|spec| spec.connections.contains_key(name))
            || proxies.any(|proxy| matches!(proxy, Proxy::PgBouncer(bouncer) if bouncer.upstream == name));
        if is_kept {
            return Ok(());
        }
        let example = format!("`connections: {{\"{name}\": Pool(lifetime: \"0s\")}}`");
        let reason = format!(
            "has no effect, because no caller has `connections` to it; {example} opens one for each call"
        );
        refuse(format!("{map}[\"{name}\"].{field}"), reason)
    }

    fn check_callees(
        &self,
        caller: &str,
        all: &ConnectionsByCallee,
        callees: &[String],
    ) -> Result<(), ConfigError> {
        if all.len() > CALLEES_MAX {
            return refuse(format!("{caller}.connections"), format!("at most {CALLEES_MAX} callees"));
        }
        for (name, connections) in all {
            let path = format!("{caller}.connections[\"{name}\"]");
            let service = self.services.get(name);
            if !callees.contains(name) {
                let mut known = callees.to_vec();
                known.sort();
                known.dedup();
                let known = if known.is_empty() { "nothing".into() } else { known.join(", ") };
                return refuse(path, format!("no call goes to \"{name}\"; the calls go to {known}"));
            } else if self.topics.contains_key(name) {
                return refuse(path, "a topic's broker manages its own connections; remove this entry");
            } else if service
                .and_then(|spec| spec.autoscale.as_ref())
                .is_some_and(|scale| scale.is_on_demand())
            {
                return refuse(
                    path,
                    format!("\"{name}\" scales on demand, so its platform routes each call"),
                );
            } else if service.is_some_and(|spec| spec.nodes() > COUNT_MAX) {
                return refuse(path, format!("only for a service of at most {COUNT_MAX} instances"));
            }
            connections
                .validate()
                .map_err(|error| error.within(&format!("{path}.{}", connections.name())))?;
        }
        Ok(())
    }
}

/// Checks that a call has no setting which its caller's `connections` override.
pub(super) fn check_pooled_call(
    path: &str,
    call: &Edge,
    connections: &Connections,
) -> Result<(), ConfigError> {
    if call.connect_timeout.is_some() || call.idle_timeout.is_some() {
        let field = if call.connect_timeout.is_some() { "connect_timeout" } else { "idle_timeout" };
        return refuse(format!("{path}.{field}"), format!("set it in the `connections` to \"{}\"", call.to));
    }
    let balancer = &call.balancer;
    let per_call = [
        ("algorithm", balancer.algorithm.is_by_key()),
        ("outliers", balancer.outliers.is_some()),
        ("outlier_detection", balancer.outlier_detection.is_some()),
        ("breaker", balancer.breaker.is_some()),
    ];
    match per_call.iter().find(|(_, is_set)| *is_set && !connections.balances_calls()) {
        Some((field, _)) => refuse(
            format!("{path}.balancer.{field}"),
            "needs a choice of instance for each call; use `Pool(per_instance: true)` in `connections`",
        ),
        None => Ok(()),
    }
}

/// Checks a service's limits on connections and on the requests of a worker.
pub(super) fn check_server(path: &str, spec: &ServiceSpec) -> Result<(), ConfigError> {
    check_accepting(path, spec.max_connections, spec.connect_work.as_ref())?;
    if spec.max_connection_age.is_some_and(|age| age < MIN_INTERVAL) {
        return refuse(format!("{path}.max_connection_age"), format!("at least {MIN_INTERVAL}"));
    }
    let Some(recycle) = &spec.recycle else { return Ok(()) };
    if recycle.max_requests == 0 {
        return refuse(format!("{path}.recycle.max_requests"), "at least 1; for no limit, remove `recycle`");
    }
    if spec.workers > COUNT_MAX {
        return refuse(format!("{path}.workers"), format!("at most {COUNT_MAX} with `recycle`"));
    }
    recycle.boot_time.validate().map_err(|error| error.within(&format!("{path}.recycle.boot_time")))
}

/// Checks what a database's queries and connections cost.
pub(super) fn check_store(path: &str, spec: &StoreSpec) -> Result<(), ConfigError> {
    for (route, time) in &spec.query_time {
        let path = format!("{path}.query_time[\"{route}\"]");
        if base_route(route).is_none() {
            return refuse(
                path,
                format!("read, write, or one of them with a name, such as \"read/{route}\""),
            );
        }
        time.validate().map_err(|error| error.within(&path))?;
    }
    if spec.cores.is_some() && spec.query_time.is_empty() && spec.connect_work.is_none() {
        let reason = "has no effect without work; add `query_time: {\"read\": \"1ms\", \"write\": \"2ms\"}`";
        return refuse(format!("{path}.cores"), reason);
    }
    if let Some(timeout) = spec.read_timeout() {
        let path = format!("{path}.statement_timeout");
        if timeout < MIN_INTERVAL {
            return refuse(path, format!("0 or at least {MIN_INTERVAL}"));
        } else if !spec.query_time.keys().any(|route| base_route(route) == Some("read")) {
            return refuse(path, "has no effect without slow reads; add `query_time: {\"read\": \"1ms\"}`");
        }
    }
    super::check_cores(path, spec.cores)?;
    check_accepting(path, spec.max_connections, spec.connect_work.as_ref())
}

fn check_accepting(path: &str, max: Option<u32>, work: Option<&Distribution>) -> Result<(), ConfigError> {
    if max == Some(0) {
        return refuse(format!("{path}.max_connections"), "at least 1");
    }
    work.map_or(Ok(()), Distribution::validate).map_err(|error| error.within(&format!("{path}.connect_work")))
}
