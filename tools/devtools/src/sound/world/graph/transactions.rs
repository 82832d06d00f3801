//! Draws the operations that have effects or hold distributed locks: sagas, outboxes and leases.

use super::Graph;
use super::steps::{Scope, Service};

impl Graph<'_> {
    pub(super) fn add_transactions(&mut self) {
        if self.draw.chance(0.4) {
            self.add_saga();
        }
        if self.draw.chance(0.6) {
            self.add_orders();
        }
        if self.has_leases && self.draw.chance(0.6) {
            let scope = Scope::of(self.first_service(), true).within(1);
            let step = self.lease(scope);
            self.first_service().add_route("leased", &step);
            let call = self.service_edge("s0", "leased", "");
            self.add_fallible_entry("s0", "leased", call);
        }
    }

    /// Returns the step that applies the effect of a service.
    pub(super) fn apply(&mut self, service: &str) -> String {
        format!("Apply(effect: \"{service} done\", idempotent: {})", !self.dares(0.4))
    }

    /// Returns the step that undoes the effect of a service.
    pub(super) fn undo(&mut self, service: &str) -> String {
        format!("Undo(effect: \"{service} done\", tombstone: {})", !self.dares(0.4))
    }

    /// Draws a `Lease` step around steps of this scope.
    pub(super) fn lease(&mut self, scope: Scope) -> String {
        format!("Lease(lock: {}, steps: [{}])", self.store_edge("db0", "row"), self.steps(scope.leased()))
    }

    /// Draws the setting `lease` of a periodic job, or none.
    pub(super) fn job_lease(&mut self, lock: &str) -> String {
        let edge = self.store_edge("db0", lock);
        self.maybe(if self.has_leases { 0.6 } else { 0.0 }, &format!("lease: {edge}"))
    }

    /// Adds an orchestrator whose saga applies the effect of every service.
    fn add_saga(&mut self) {
        let names: Vec<String> = self.services.iter().map(|service| service.name.clone()).collect();
        let mut stage = |name: &String| {
            let (apply, undo) = (self.service_edge(name, "apply", ""), self.service_edge(name, "undo", ""));
            let attempts = self.choose(&["1000"], &["1", "3"]);
            format!("(steps: [Call({apply})], compensate: [Call({undo})], attempts: {attempts})")
        };
        let stages: Vec<String> = names.iter().map(&mut stage).collect();
        let mut service = Service::new("saga");
        let abandoned = self.draw.one(&["Continue", "DropQueued", "Abort"]);
        service.settings =
            format!("workers: 64, abandoned: {abandoned}, dedup: (ttl: \"1min\", capacity: 1000), ");
        service.add_route("run", &format!("Saga([{}, (steps: [Fail(\"20%\")])])", stages.join(", ")));
        self.services.push(service);
        if self.is_reckless {
            self.mortal.push("saga".into());
        }
        let (timeout, cancels) = (self.draw.one(&["50ms", "2s"]), self.draw.chance(0.5));
        let call =
            format!("(to: \"saga\", route: \"run\", cancels: {cancels}, policies: [Timeout(\"{timeout}\")])");
        self.add_fallible_entry("saga", "run", call);
    }

    /// Adds the topic `orders`, whose consumers apply effects. The first service publishes to it, through an outbox if
    /// there is a database.
    fn add_orders(&mut self) {
        let has_outbox = !self.databases.is_empty() && self.draw.chance(0.7);
        // A task queue may accept a message for only some of its subscriptions. Only a relay then tries again.
        let count = if has_outbox { self.draw.between(1, 2) } else { 1 };
        let names = self.services.iter().map(|service| service.name.clone()).filter(|name| name != "saga");
        let subscriptions: Vec<_> =
            names.take(count as usize).map(|name| (name, "apply", String::new())).collect();
        self.add_topic("orders", &subscriptions);
        let mut step = format!("Publish({})", self.store_edge("orders", ""));
        if has_outbox {
            let (lease, outbox) = (self.job_lease("relay"), self.store_edge("db0", ""));
            let (batch, delete_first) = (self.draw.between(8, 40), self.dares(0.4));
            self.first_service().jobs.push(format!(
                "\"relay\": (every: \"400ms\", batch: {batch}, delete_first: {delete_first}, {lease}outbox: {outbox}, steps: [{step}])"
            ));
            step = "Outbox((to: \"db0\", policies: [Timeout(\"400ms\")]))".into();
        }
        self.first_service().add_route("order", &step);
        // A retry would add a second row to the outbox.
        self.add_fallible_entry(
            "s0",
            "order",
            "(to: \"s0\", route: \"order\", policies: [Timeout(\"1s\")])".into(),
        );
    }
}
