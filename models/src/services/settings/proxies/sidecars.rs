//! Turns the `sidecar` of a call into an ordinary Envoy, with one process for each node of the caller.

use std::borrow::Cow;

use indexmap::IndexMap;
use sim_core::ConfigError;

use super::{Envoy, Proxy};
use crate::services::settings::balancer::BalancerConfig;
use crate::services::settings::connections::ConnectionsByCallee;
use crate::services::settings::{Edge, Service, Step};

impl Service {
    /// Returns the graph in which each call with a `sidecar` goes to a proxy named `CALLER-CALLEE-sidecar`.
    pub(in crate::services) fn with_sidecars_as_proxies(&self) -> Cow<'_, Service> {
        let mut is_meshed = self.users.calls.iter().any(|call| self.lacks_proxy(call));
        self.for_each_step(&mut |_, step| {
            is_meshed |= step.edges().iter().any(|call| self.lacks_proxy(call))
        });
        if !is_meshed {
            return Cow::Borrowed(self);
        }
        let mut graph = self.clone();
        let Service { users, services, proxies, .. } = &mut graph;
        let caller = ("users", users.nodes, &users.zones[..]);
        users.calls.iter_mut().for_each(|call| self.redirect(call, caller, proxies));
        for ((name, spec), written) in services.iter_mut().zip(self.services.values()) {
            let caller = (name.as_str(), written.nodes(), &written.zones[..]);
            let next = spec.rollout.iter_mut().flat_map(|rollout| &mut rollout.version);
            let next = next.flat_map(|version| version.steps.iter_mut().chain(version.routes.values_mut()));
            let jobs = spec.jobs.values_mut().map(|job| &mut job.steps);
            for steps in [&mut spec.steps].into_iter().chain(spec.routes.values_mut()).chain(jobs).chain(next)
            {
                for_each_call(steps, &mut |call| self.redirect(call, caller, proxies));
            }
        }
        Cow::Owned(graph)
    }

    /// Returns the names of the proxies that stand for the calls' sidecars.
    #[must_use]
    pub fn sidecars(&self) -> Vec<String> {
        let graph = self.with_sidecars_as_proxies();
        graph.proxies.iter().filter(|(_, proxy)| is_sidecar(proxy)).map(|(name, _)| name.clone()).collect()
    }

    fn lacks_proxy(&self, call: &Edge) -> bool {
        call.sidecar.is_some()
            && (self.stores.contains_key(&call.to)
                || self.services.get(&call.to).is_some_and(|to| to.proxy.is_none()))
    }

    /// Points a call at its sidecar, and adds that to `proxies` unless an earlier call has.
    fn redirect(
        &self,
        call: &mut Edge,
        (caller, instances, zones): (&str, u32, &[String]),
        proxies: &mut IndexMap<String, Proxy>,
    ) {
        let Some(settings) = call.sidecar.as_deref().filter(|_| self.lacks_proxy(call)) else { return };
        let envoy = Envoy {
            upstream: call.to.clone(),
            instances,
            zones: zones.into(),
            is_sidecar: true,
            ..settings.clone()
        };
        let has_same_cluster =
            |known: &Proxy| matches!(known, Proxy::Envoy(known) if known.with_route(&envoy) == envoy);
        // A node's name is that of its group and a number, so the group's name must not end in a digit.
        let name = |number: u32| match number {
            1 => format!("{caller}-{}-sidecar", call.to),
            _ => format!("{caller}-{}-{number}-sidecar", call.to),
        };
        let is_usable = |name: &String| {
            !self.has_part(name)
                && !self.proxies.contains_key(name)
                && proxies.get(name).is_none_or(has_same_cluster)
        };
        call.to = (1..).map(name).find(is_usable).unwrap_or_default();
        proxies.entry(call.to.clone()).or_insert(Proxy::Envoy(envoy));
    }

    /// Checks a call of a graph whose proxies are services. Returns the invalid field and the reason.
    pub(in crate::services) fn check_sidecar(
        &self,
        call: &Edge,
        kept: &ConnectionsByCallee,
    ) -> Result<(), ConfigError> {
        let Some(settings) = call.sidecar.as_deref().filter(|_| self.has_part(&call.to)) else {
            return Ok(());
        };
        let refuse = |field: &str, reason: &str| Err(ConfigError::new(field, reason));
        let proxy = self.services.get(&call.to).and_then(|to| to.proxy.as_deref());
        let Some(Proxy::Envoy(envoy)) = proxy.filter(|proxy| is_sidecar(proxy)) else {
            return refuse("sidecar", "only a call to a service or a database can have one");
        };
        if !(settings.upstream.is_empty() && settings.instances == 1 && settings.zones.is_empty()) {
            return refuse("sidecar", "the call decides `upstream`, `instances` and `zones`; remove them");
        }
        if call.balancer != BalancerConfig::default() || call.ttl.is_some() {
            return refuse("sidecar", "a sidecar chooses the instance; remove `balancer` and `ttl`");
        }
        if kept.contains_key(&envoy.upstream) {
            return refuse(
                "sidecar",
                "a sidecar keeps the connections; remove the caller's `connections` to this callee",
            );
        }
        self.check_proxy(&call.to, &Proxy::Envoy(envoy.with_route(settings)))
            .map_err(|error| error.within("sidecar"))
    }
}

fn is_sidecar(proxy: &Proxy) -> bool {
    matches!(proxy, Proxy::Envoy(envoy) if envoy.is_sidecar)
}

/// Calls `visit` with each call in `steps` that can have a sidecar, at any depth.
fn for_each_call(steps: &mut [Step], visit: &mut dyn FnMut(&mut Edge)) {
    for step in steps {
        match step {
            Step::Call(call) | Step::Spread { call, .. } => visit(call),
            Step::All { calls, .. } => calls.iter_mut().for_each(&mut *visit),
            Step::Refresh(steps)
            | Step::Async(steps)
            | Step::Maybe(_, steps)
            | Step::Lease { steps, .. }
            | Step::Repeat { steps, .. }
            | Step::ForKeys { steps, .. }
            | Step::Hold { steps, .. }
            | Step::Lock { steps, .. }
            | Step::Cached { on_miss: steps, .. }
            | Step::WriteBack { write: steps, .. } => for_each_call(steps, visit),
            Step::Try { steps: first, otherwise: second } | Step::Flag { on: first, off: second, .. } => {
                [first, second].into_iter().for_each(|steps| for_each_call(steps, visit));
            }
            Step::OneOf(choices) => choices.iter_mut().for_each(|(_, steps)| for_each_call(steps, visit)),
            Step::Parallel(branches) => branches.iter_mut().for_each(|steps| for_each_call(steps, visit)),
            Step::Saga(stages) => {
                let lists = stages.iter_mut().flat_map(|stage| [&mut stage.steps, &mut stage.compensate]);
                lists.for_each(|steps| for_each_call(steps, visit));
            }
            _ => {}
        }
    }
}
