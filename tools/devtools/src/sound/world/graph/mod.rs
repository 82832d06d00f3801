//! Generates random service graphs. Most are sound by construction, so all of their checks must pass. The others are
//! reckless: they combine any steps and settings, and must only end without a panic or a false deadlock.
//!
//! A sound graph follows these rules:
//! - Calls and messages go only to later services, and each service takes its pools and locks in one order.
//! - Every call has a timeout, and the load is far below the capacity.
//! - Databases and brokers make a write durable before they acknowledge it.
//! - No process crashes if it holds promised work only in memory: a topic without a broker, or a saga's orchestrator.
//! - Effects are idempotent, compensations leave tombstones, and the relay deletes a row after it has published it.
//! - Work that may be dropped (`Async`, `WriteBack`, a subscription with `attempts`) writes nothing.

mod faults;
mod platform;
mod steps;
mod storage;
mod transactions;

use self::steps::{Scope, Service};
use super::Draw;

/// Length of the fault phase in seconds.
const DURATION_S: u64 = 4;
/// Length of a fault phase in which Kubernetes has the time to replace the pod of a dead machine.
const LONG_DURATION_S: u64 = 20;

/// A graph under construction. It grows from the last service to the first.
struct Graph<'d> {
    draw: &'d mut Draw,
    is_reckless: bool,
    /// Whether pools and locks are taken in any order, and calls may form a cycle. Only in a reckless graph.
    may_deadlock: bool,
    /// Whether sessions must read their own writes. Then no cache holds a version, and no consumer writes.
    has_sessions: bool,
    duration_s: u64,
    /// Time that the graph needs to recover, in seconds.
    recovery_s: u64,
    services: Vec<Service>,
    /// The services and proxies that the next service may call.
    callees: Vec<String>,
    /// The topics to which the next service may publish.
    outlets: Vec<String>,
    /// The entries of `proxies`, `topics`, `stores`, `users.calls` and `load`, in RON.
    proxies: Vec<String>,
    topics: Vec<String>,
    stores: Vec<String>,
    calls: Vec<String>,
    load: Vec<String>,
    /// The databases by name. The first one keeps the outbox and the distributed locks.
    databases: Vec<String>,
    has_leases: bool,
    /// The groups of nodes that may crash.
    mortal: Vec<String>,
    /// Roles within one database or topic, such as `db0/leader`.
    roles: Vec<String>,
    /// The services whose pods Kubernetes replaces if their machine dies.
    replaceable: Vec<String>,
}

/// Returns the text of a random graph.
pub(super) fn world(seed: u64, draw: &mut Draw) -> String {
    let mut graph = Graph::new(draw);
    graph.add_stores();
    for index in (0..graph.draw.between(2, 4)).rev() {
        graph.add_service(format!("s{index}"));
        if index > 0 {
            graph.offer_last_service();
        }
    }
    graph.add_entry_points();
    graph.add_transactions();
    graph.scale_on_lag();
    graph.text(seed)
}

impl<'d> Graph<'d> {
    fn new(draw: &'d mut Draw) -> Graph<'d> {
        let is_reckless = draw.chance(0.3);
        Graph {
            is_reckless,
            may_deadlock: draw.chance(0.4) && is_reckless,
            has_sessions: draw.chance(0.4),
            duration_s: if draw.chance(0.1) { LONG_DURATION_S } else { DURATION_S },
            recovery_s: 8,
            draw,
            services: Vec::new(),
            callees: Vec::new(),
            outlets: Vec::new(),
            proxies: Vec::new(),
            topics: Vec::new(),
            stores: Vec::new(),
            calls: Vec::new(),
            load: Vec::new(),
            databases: Vec::new(),
            has_leases: false,
            mortal: Vec::new(),
            roles: Vec::new(),
            replaceable: Vec::new(),
        }
    }

    /// Returns one of the `sound` choices or, in a reckless graph, possibly one of the `reckless` ones.
    fn choose<'a>(&mut self, sound: &[&'a str], reckless: &[&'a str]) -> &'a str {
        let choices = if self.dares(0.4) { reckless } else { sound };
        self.draw.one(choices)
    }

    /// Returns true with this probability in a reckless graph, and never in a sound one.
    fn dares(&mut self, share: f64) -> bool {
        self.is_reckless && self.draw.chance(share)
    }

    /// Returns `setting` and a comma with this probability.
    fn maybe(&mut self, share: f64, setting: &str) -> String {
        if self.draw.chance(share) { format!("{setting}, ") } else { String::new() }
    }

    /// Like `maybe`, for a setting that only a reckless graph has.
    fn risk(&mut self, share: f64, setting: &str) -> String {
        self.maybe(if self.is_reckless { share } else { 0.0 }, setting)
    }

    fn add_service(&mut self, name: String) {
        let mut service = Service::new(&name);
        service.settings = self.capacity() + &self.resources(&mut service);
        let stores = Scope::of(&service, true);
        let pure = Scope::of(&service, false);
        let flaky = format!("{}, Fail(\"30%\")", self.steps(pure));
        let routes = [("main", self.steps(stores)), ("pure", self.steps(pure)), ("flaky", flaky)];
        let apply = format!("{}, {}", self.steps(pure.within(1)), self.apply(&name));
        let next_version = self.steps(stores);
        if self.draw.chance(0.25) {
            let (every, batch) = (self.draw.one(&["700ms", "2s"]), self.draw.between(1, 3));
            let (lease, steps) = (self.job_lease("sweep"), self.steps(stores.within(2)));
            service
                .jobs
                .push(format!("\"sweep\": (every: \"{every}\", batch: {batch}, {lease}steps: [{steps}])"));
        }
        routes.into_iter().for_each(|(route, steps)| service.add_route(route, &steps));
        service.add_route("apply", &apply);
        service.add_route("undo", &self.undo(&name));
        service.settings += &self.platform(&name, &next_version);
        self.services.push(service);
        self.mortal.push(name);
    }

    /// Lets the earlier services call the latest one, possibly through a proxy or a topic.
    fn offer_last_service(&mut self) {
        let upstream = self.services.last().expect("a service").name.clone();
        self.callees.push(upstream.clone());
        if self.draw.chance(0.15) {
            let proxy = self.draw.one(&["Envoy(", "Nginx(fail_timeout: \"1s\", "]);
            self.proxies.push(format!("\"{upstream}-proxy\": {proxy}upstream: \"{upstream}\")"));
            self.callees.push(format!("{upstream}-proxy"));
            self.mortal.push(format!("{upstream}-proxy"));
        }
        if self.outlets.is_empty() && self.draw.chance(0.5) {
            self.add_events();
        }
    }

    fn add_entry_points(&mut self) {
        let (rate, keys) = (self.choose(&["3", "6"], &["15", "40"]), self.draw.one(&["2", "10", "1000"]));
        let call = self.service_edge("s0", "main", "");
        self.calls.push(call);
        let burst = format!("(rate: \"15/s\", keys: {keys}, stop: \"{DURATION_S}s\")");
        self.load.push(format!("\"s0/main\": [(rate: \"{rate}/s\", keys: {keys}), {burst}]"));
        if let Some(topic) = self.outlets.first().filter(|_| self.draw.chance(0.2)) {
            self.calls.push(format!("(to: \"{topic}\", policies: [Timeout(\"1s\")])"));
            self.load.push(format!("\"{topic}\": \"2/s\""));
        }
        if self.has_sessions && !self.databases.is_empty() {
            let database = pick(self.draw, &self.databases);
            let (read, write) = (self.store_edge(&database, "read"), self.store_edge(&database, "write"));
            self.first_service().add_route("session", &format!("Call({read}), Call({write})"));
            let call = self.service_edge("s0", "session", "");
            self.calls.push(call);
            self.load.push(
                "\"s0/session\": (pattern: Closed(think: \"200ms\"), count: 2, keys: 2, timeout: \"4s\")"
                    .into(),
            );
        }
    }

    /// Adds an entry point whose requests may fail without a fault. Its load ends with the fault phase.
    fn add_fallible_entry(&mut self, service: &str, route: &str, call: String) {
        let rate = self.draw.between(16, 48) / self.duration_s + 1;
        self.calls.push(call);
        self.load.push(format!(
            "\"{service}/{route}\": (rate: \"{rate}/s\", keys: 4, stop: \"{}s\")",
            self.duration_s
        ));
    }

    fn first_service(&mut self) -> &mut Service {
        self.services.iter_mut().find(|service| service.name == "s0").expect("the first service")
    }

    fn text(&mut self, seed: u64) -> String {
        let (kind, tags) = if self.is_reckless { ("Reckless", "\"no-promise\"") } else { ("Sound", "") };
        let mut checks =
            vec!["Durable(\"2s\")", "Effects(after: \"9s\")", "Consumed(after: \"9s\", may_repeat: true)"];
        checks.extend((self.has_sessions || self.is_reckless).then_some("ReadYourWrites"));
        checks.push("Live(\"99%\")");
        checks.extend(self.may_deadlock.then_some("Sometimes(\"deadlock\")"));
        let services: Vec<String> = self.services.iter().rev().map(Service::text).collect();
        let observers = self.maybe(0.3, "window: \"1s\"") + &self.maybe(0.3, "trace_every: 3");
        let (latency, in_order) = (self.draw.one(&["200us", "1ms"]), self.draw.chance(0.5));
        let faults = self.faults();
        format!(
            "(\n    description: \"{kind} world {seed} of graph\",\n    tags: [{tags}],\n    seed: {seed},\n    model: Service({observers}\n        \
             users: (calls: [{}]),\n        services: {{{}}},\n        proxies: {{{}}},\n        topics: {{{}}},\n        \
             stores: {{{}}},\n    ),\n    \
             cluster: (disk: (sync: Uniform(min: \"100us\", max: \"1ms\")), clock: (drift_ppm: 200, offset: \"50ms\")),\n    \
             network: (link: (latency: Exponential(mean: \"{latency}\"), in_order: {in_order})),\n    \
             load: {{{}}},\n    faults: [{}],\n    \
             run: (duration: \"{}s\", recovery: \"{}s\", quiet_period: \"2s\", drain: \"2300ms\", limits: (events: 3000000)),\n    \
             checks: [{}],\n)\n",
            lines(&self.calls),
            lines(&services),
            lines(&self.proxies),
            lines(&self.topics),
            lines(&self.stores),
            lines(&self.load),
            lines(&faults),
            self.duration_s,
            self.recovery_s,
            checks.join(", ")
        )
    }
}

fn pick(draw: &mut Draw, names: &[String]) -> String {
    names[draw.between(0, names.len() as u64 - 1) as usize].clone()
}

/// Joins the entries of a list or map, each on a line of its own.
fn lines(entries: &[String]) -> String {
    entries.iter().flat_map(|entry| ["\n            ", entry, ","]).collect()
}
