//! The released methods of the frozen settings of a service graph. Each converts to the living type, and asks that.

use indexmap::IndexMap;

use super::frozen::Frozen;
use super::settings::{Edge, Rollout, Service, ServiceSpec, Step, Subscription, TopicSpec, Users};
use crate::services::settings as config;
use crate::services::settings::Service as Living;

impl Service {
    #[must_use]
    pub fn new(calls: Vec<Edge>, services: IndexMap<String, ServiceSpec>) -> Service {
        Service {
            users: Users::new(calls),
            services,
            ..Frozen::freeze(&Living::new(Vec::new(), IndexMap::new()))
        }
    }
    #[must_use]
    pub fn takes_time(&self) -> bool {
        self.thaw().takes_time()
    }
    #[must_use]
    pub fn nodes(&self) -> u32 {
        self.thaw().nodes()
    }
}

impl Users {
    #[must_use]
    pub fn new(calls: Vec<Edge>) -> Users {
        Users { calls, ..Frozen::freeze(&config::Users::new(Vec::new())) }
    }
}

impl ServiceSpec {
    #[must_use]
    pub fn new(workers: u32, steps: Vec<Step>) -> ServiceSpec {
        ServiceSpec { steps, ..Frozen::freeze(&config::ServiceSpec::new(workers, Vec::new())) }
    }
    #[must_use]
    pub fn nodes(&self) -> u32 {
        self.thaw().nodes()
    }
    #[must_use]
    pub fn has_controller(&self) -> bool {
        self.thaw().has_controller()
    }
    #[must_use]
    pub fn has_kubelet(&self) -> bool {
        self.thaw().has_kubelet()
    }
    #[must_use]
    pub fn has_scaler(&self) -> bool {
        self.thaw().has_scaler()
    }
}

impl Edge {
    #[must_use]
    pub fn new(to: impl Into<String>) -> Edge {
        Frozen::freeze(&config::Edge::new(to))
    }
}

impl TopicSpec {
    #[must_use]
    pub fn new(subscriptions: Vec<Subscription>) -> TopicSpec {
        TopicSpec { subscriptions, ..Frozen::freeze(&config::TopicSpec::new(Vec::new())) }
    }
}

impl Subscription {
    #[must_use]
    pub fn new(deliver: Edge, at_once: u32) -> Subscription {
        let defaults = Frozen::freeze(&config::Subscription::new(deliver.thaw(), at_once));
        Subscription { deliver, ..defaults }
    }
}

impl Rollout {
    pub fn validate(&self) -> Result<(), (&'static str, String)> {
        self.thaw().validate()
    }
}
