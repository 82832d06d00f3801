//! Facts for the rows on a service's card in the diagram of services: pools, locks, subscriptions and jobs.

use serde::Serialize;
use sim_core::SimDuration;
use sim_core::env::fingerprint::content_hash;

use super::Fact;

/// A pool or a lock that requests hold.
///
/// The diagram adds up the use at a service's instances. Without [`HeldResource::used`], and outside the recorded part
/// of a run, it takes the use from the measures `held NAME` and `waiting NAME`. The measure `deadlocked NAME` marks a
/// deadlock.
///
/// ```
/// use models::interface::StateView;
/// use models::interface::facts::HeldResource;
///
/// fn inspect(view: &mut StateView<'_>) {
///     // All ten connections are in use, and three requests wait for one.
///     view.show(&HeldResource::pool("db", 10).used(10, 3));
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct HeldResource<'a> {
    name: &'a str,
    /// `None` for a lock.
    size: Option<u32>,
    /// The numbers of holders and of waiting requests; `None` if the instances share the resource.
    used: Option<(u32, u32)>,
}

impl<'a> HeldResource<'a> {
    /// A pool of `size` units.
    #[must_use]
    pub fn pool(name: &'a str, size: u32) -> HeldResource<'a> {
        HeldResource { name, size: Some(size), used: None }
    }

    /// A lock, which is held either by one request or shared by several.
    #[must_use]
    pub fn lock(name: &'a str) -> HeldResource<'a> {
        HeldResource { name, size: None, used: None }
    }

    /// Sets the numbers of holders and of waiting requests at this instance. Omit them if instances share the resource.
    #[must_use]
    pub fn used(self, held: u32, waiting: u32) -> HeldResource<'a> {
        HeldResource { used: Some((held, waiting)), ..self }
    }
}

impl Fact for HeldResource<'_> {
    const KIND: &'static str = "held resource";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.name.into()
    }
}

/// A subscription of the topic that a node belongs to. The diagram draws an edge to the consuming service, and takes the
/// lag from the measure `lag TOPIC/SUBSCRIPTION`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TopicSubscription<'a> {
    name: &'a str,
    to: &'a str,
    dead_letters: u64,
}

impl<'a> TopicSubscription<'a> {
    /// A subscription whose messages the service `to` handles.
    #[must_use]
    pub fn new(name: &'a str, to: &'a str) -> TopicSubscription<'a> {
        TopicSubscription { name, to, dead_letters: 0 }
    }

    /// Sets the number of messages that the subscription has given up so far.
    #[must_use]
    pub fn dead_letters(self, dead_letters: u64) -> TopicSubscription<'a> {
        TopicSubscription { dead_letters, ..self }
    }
}

impl Fact for TopicSubscription<'_> {
    const KIND: &'static str = "subscription";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.name.into()
    }
}

/// A job that an instance runs at an interval.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PeriodicJob<'a> {
    name: &'a str,
    every: u64,
    is_running: bool,
}

impl<'a> PeriodicJob<'a> {
    /// A job that starts once in each interval `every`.
    #[must_use]
    pub fn new(name: &'a str, every: SimDuration, is_running: bool) -> PeriodicJob<'a> {
        PeriodicJob { name, every: every.0, is_running }
    }
}

impl Fact for PeriodicJob<'_> {
    const KIND: &'static str = "periodic job";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.name.into()
    }
}
