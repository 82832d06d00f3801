//! Draws the steps of a service, nested at random, and the calls that they make.

use super::{Graph, pick};

/// Maximum depth of nested steps.
const DEPTH_MAX: u64 = 3;
/// The pools and locks of every service, in the order of their acquisition.
const RESOURCES: [&str; 4] = ["pool0", "lock0", "pool1", "lock1"];

/// A service under construction. Its parts are in RON.
pub(super) struct Service {
    pub(super) name: String,
    pub(super) settings: String,
    pub(super) jobs: Vec<String>,
    routes: Vec<String>,
    /// The number of `RESOURCES` that it has.
    resources: usize,
}

/// What a list of steps may do.
#[derive(Clone, Copy)]
pub(super) struct Scope {
    /// Whether the steps may use databases and topics, directly or through other services.
    uses_storage: bool,
    /// The range of `RESOURCES` that the steps may take.
    resources: (usize, usize),
    depth: u64,
    /// Whether the steps may run several times for one request. They then do not multiply their calls again.
    is_repeated: bool,
    is_leased: bool,
}

impl Service {
    pub(super) fn new(name: &str) -> Service {
        Service {
            name: name.into(),
            settings: String::new(),
            jobs: Vec::new(),
            routes: Vec::new(),
            resources: 0,
        }
    }

    pub(super) fn add_route(&mut self, name: &str, steps: &str) {
        self.routes.push(format!("\n                \"{name}\": [{steps}],"));
    }

    pub(super) fn text(&self) -> String {
        let Service { name, settings, jobs, routes, .. } = self;
        format!(
            "\"{name}\": ({settings}steps: [], routes: {{{}\n            }}, jobs: {{{}}})",
            routes.concat(),
            jobs.join(", ")
        )
    }
}

impl Scope {
    pub(super) fn of(service: &Service, uses_storage: bool) -> Scope {
        Scope {
            uses_storage,
            resources: (0, service.resources),
            depth: 0,
            is_repeated: false,
            is_leased: false,
        }
    }

    /// Returns the scope of steps that are nested `levels` deeper.
    pub(super) fn within(self, levels: u64) -> Scope {
        Scope { depth: self.depth + levels, ..self }
    }

    /// Returns the scope of the steps within a `Lease`.
    pub(super) fn leased(self) -> Scope {
        Scope { is_leased: true, ..self }
    }
}

impl Graph<'_> {
    /// Draws the pools and locks of a service, and returns their settings.
    pub(super) fn resources(&mut self, service: &mut Service) -> String {
        service.resources = self.draw.between(0, 4) as usize;
        let (mut pools, mut locks) = (Vec::new(), Vec::new());
        for name in &RESOURCES[..service.resources] {
            let mut settings = self.maybe(0.4, "timeout: \"1s\"") + &self.maybe(0.4, "scope: Service");
            settings += &self.risk(0.2, "queue_capacity: 1");
            if name.starts_with("pool") {
                let (size, order) = (self.draw.between(1, 4), self.draw.one(&["Fifo", "Lifo", "Priority"]));
                pools.push(format!("\"{name}\": ({settings}size: {size}, order: {order})"));
            } else {
                let order = self.draw.one(&["Fifo", "Fifo", "Lifo", "Priority", "SharedFirst"]);
                locks.push(format!(
                    "\"{name}\": ({settings}per_key: {}, order: {order})",
                    self.draw.chance(0.5)
                ));
            }
        }
        format!("pools: {{{}}}, locks: {{{}}}, ", pools.join(", "), locks.join(", "))
    }

    /// Draws a list of steps, without its brackets.
    pub(super) fn steps(&mut self, scope: Scope) -> String {
        let count =
            if scope.depth == 0 { self.draw.between(1, 3) } else { 1 + u64::from(self.draw.chance(0.3)) };
        let mut step = |_| {
            if self.dares(0.12) {
                self.reckless_step(scope)
            } else if scope.depth < DEPTH_MAX && self.draw.chance(0.5) {
                self.compound_step(scope.within(1))
            } else {
                self.simple_step(scope)
            }
        };
        (0..count).map(&mut step).collect::<Vec<_>>().join(", ")
    }

    fn simple_step(&mut self, scope: Scope) -> String {
        let uses_storage = scope.uses_storage || self.dares(0.5);
        match self.draw.between(0, 9) {
            0 | 1 if uses_storage && !self.databases.is_empty() => {
                let (database, route) = (pick(self.draw, &self.databases), self.draw.one(&["read", "write"]));
                format!("Call({})", self.store_edge(&database, route))
            }
            2 | 3 if uses_storage && !self.outlets.is_empty() => {
                let topic = pick(self.draw, &self.outlets);
                format!("Publish({})", self.store_edge(&topic, ""))
            }
            4 | 5 if !self.callees.is_empty() => format!("Call({})", self.call(uses_storage)),
            6 if !self.callees.is_empty() && !scope.is_repeated => {
                let (need, call) = (self.maybe(0.5, "need: 1"), self.call(uses_storage));
                // A half-open breaker with one probe left rejects the second copy, which cancels the first, for ever.
                if self.draw.chance(0.5) || call.contains("Breaker") && !self.is_reckless {
                    format!("All({need}calls: [{call}, {}])", self.call(uses_storage))
                } else {
                    format!("Spread({need}copies: 2, call: {call})")
                }
            }
            7 => self.draw.one(&["Wait(\"0\")", "Wait(Exponential(mean: \"3ms\"))", "Invalidate"]).into(),
            _ => format!(
                "Work({})",
                self.choose(&["\"1ms\"", "Exponential(mean: \"1ms\")"], &["\"0\"", "\"40ms\""])
            ),
        }
    }

    /// Draws a step that contains steps of the scope `inner`.
    fn compound_step(&mut self, inner: Scope) -> String {
        let pure = Scope { uses_storage: false, ..inner };
        match self.draw.between(0, 15) {
            0 => format!("Maybe(\"50%\", [{}])", self.steps(inner)),
            1 => format!("OneOf([(1, [{}]), (2, [{}]), (0.5, [])])", self.steps(inner), self.steps(inner)),
            2 if !inner.is_repeated => {
                let times = self.draw.one(&[
                    "0",
                    "2",
                    "Uniform(min: 0, max: 2)",
                    "Poisson(mean: 1)",
                    "Geometric(mean: 1.2)",
                ]);
                format!(
                    "Repeat(times: {times}, steps: [{}])",
                    self.steps(Scope { is_repeated: true, ..inner })
                )
            }
            3 | 4 => format!("Parallel([[{}], [{}]])", self.steps(inner), self.steps(inner)),
            5 => format!("Async([{}])", self.steps(pure)),
            6 => {
                let (first, undo, second) = (self.steps(inner), self.steps(pure), self.steps(inner));
                format!("Saga([(steps: [{first}], compensate: [{undo}]), (steps: [{second}])])")
            }
            7 => {
                let miss = self.steps(if self.has_sessions { pure } else { inner });
                let (ttl, coalesce) = (self.maybe(0.7, "ttl: \"500ms\""), self.draw.chance(0.5));
                format!("Cached(cache: ({ttl}capacity: 5), coalesce: {coalesce}, on_miss: [{miss}])")
            }
            8 => match self.draw.between(0, 2) {
                0 if !self.has_sessions => format!("Refresh([{}])", self.steps(inner)),
                1 => format!("WriteBack(after: \"200ms\", write: [{}])", self.steps(pure)),
                _ => format!(
                    "Flag(shares: [(\"1s\", \"50%\")], on: [{}], off: [{}])",
                    self.steps(inner),
                    self.steps(inner)
                ),
            },
            9 => format!("Try(steps: [{}], otherwise: [{}])", self.steps(inner), self.steps(inner)),
            10 if !inner.is_repeated => {
                let sample = self.maybe(0.5, "sample: 1");
                format!(
                    "ForKeys({sample}keys: 2, steps: [{}])",
                    self.steps(Scope { is_repeated: true, ..pure })
                )
            }
            _ => self.holding_step(inner),
        }
    }

    fn holding_step(&mut self, inner: Scope) -> String {
        let (first, end) = inner.resources;
        if first == end {
            return self.simple_step(inner);
        }
        let index = self.draw.between(first as u64, end as u64 - 1) as usize;
        let next = if self.may_deadlock { 0 } else { index + 1 };
        let (name, steps) = (RESOURCES[index], self.steps(Scope { resources: (next, end), ..inner }));
        let timeout = self.risk(0.2, "timeout: \"5ms\"");
        if name.starts_with("pool") {
            format!("Hold(pool: \"{name}\", {timeout}steps: [{steps}])")
        } else {
            format!(
                "Lock(name: \"{name}\", mode: {}, {timeout}steps: [{steps}])",
                self.draw.one(&["Shared", "Exclusive"])
            )
        }
    }

    fn reckless_step(&mut self, scope: Scope) -> String {
        match self.draw.between(0, 7) {
            0 => self.apply("s0"),
            1 => self.undo("s0"),
            2 => "Effect".into(),
            3 => "Maybe(\"5%\", [Crash(restart_after: \"200ms\")])".into(),
            4 if self.has_leases && !scope.is_leased => self.lease(scope.within(1)),
            5 if self.may_deadlock && scope.uses_storage => {
                "Maybe(\"5%\", [Call((to: \"s0\", route: \"pure\"))])".into()
            }
            _ => "Fail(\"20%\")".into(),
        }
    }

    /// Draws a call to a later service.
    fn call(&mut self, uses_storage: bool) -> String {
        let callee = pick(self.draw, &self.callees);
        if self.draw.chance(0.1) {
            return self.service_edge(&callee, "flaky", "optional: true, ");
        }
        let chance = self.maybe(0.1, "probability: \"50%\"");
        self.service_edge(&callee, if uses_storage { "main" } else { "pure" }, &chance)
    }

    /// Draws the policies and the other settings of a call to a service.
    pub(super) fn service_edge(&mut self, to: &str, route: &str, more: &str) -> String {
        let mut policies = self.risk(0.1, "Fallback") + &self.risk(0.1, "Coalesce");
        policies += &self.maybe(0.3, "Retry((attempts: 2, backoff: Fixed(\"20ms\")))");
        policies += &self.maybe(0.1, "Hedge((after: Fixed(\"100ms\")))");
        policies += &self.maybe(0.1, "Breaker((opens_when: Rate(share: \"90%\", window: 20, minimum_calls: 20), open_for: \"300ms\", probes: 5))");
        policies += self.choose(&["Timeout(\"1500ms\"), "], &["", "Timeout(\"10ms\"), "]);
        policies += &self.maybe(0.1, "Bulkhead((concurrency: 16, max_queued: 16))");
        policies += &self.maybe(0.3, "Deadline(margin: \"1ms\")");
        let mut settings =
            self.maybe(0.4, "cancels: true") + &self.maybe(0.15, "delay: Exponential(mean: \"2ms\")");
        settings += &self.maybe(0.15, "connect_timeout: \"300ms\"");
        settings += &self.maybe(0.15, "priority: 1");
        let algorithm =
            self.draw.one(&["RoundRobin", "Random", "LeastConnections", "ConsistentHash(virtual_nodes: 8)"]);
        format!(
            "(to: \"{to}\", route: \"{route}\", {more}{settings}balancer: (algorithm: {algorithm}), policies: [{policies}])"
        )
    }

    /// Draws a call to a database or topic. An empty route stands for none.
    pub(super) fn store_edge(&mut self, to: &str, route: &str) -> String {
        let route = if route.is_empty() { String::new() } else { format!("route: \"{route}\", ") };
        let retry = self.maybe(0.4, "Retry((attempts: 3, backoff: Fixed(\"20ms\")))");
        let timeout = self.choose(&["Timeout(\"400ms\")"], &["", "Timeout(\"5ms\")", "Timeout(\"2s\")"]);
        format!("(to: \"{to}\", {route}policies: [{retry}{timeout}])")
    }
}
