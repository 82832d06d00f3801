//! The state that all users of a topic share: the lag of each subscription, and the names of its series.
//!
//! The series `lag topic/subscription` has a sample for each metrics window. `done topic/subscription_ns` has a sample
//! for each message: the time from its publication until the subscription first handled it with success.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Mutex, MutexGuard, PoisonError};

use sim_core::records::series::Series;
use sim_core::{SimDuration, Time};

use super::cluster::HostedCluster;
use crate::services::messages::Ctx;
use crate::services::plan::names::intern;
use crate::services::settings::TopicSpec;

/// The shared state of a topic, with or without a broker.
#[derive(Debug)]
pub(crate) struct TopicState {
    gauges: Vec<Gauge>,
    /// Number of the latest metrics window whose lag a node has emitted.
    window: AtomicU64,
    publishers: Mutex<Vec<u64>>,
    pub(in crate::services) cluster: Option<HostedCluster>,
}

#[derive(Debug)]
struct Gauge {
    lag: AtomicU64,
    /// The messages that consumers have reported as held in the current metrics window.
    held: AtomicU64,
    /// The latest time at which a topic without a broker has counted its messages, in nanoseconds.
    counted_at: AtomicU64,
    /// The messages that such a topic has lost in crashes, as in [`TopicState::last_counted`].
    lost: Mutex<Vec<Time>>,
    dead_letters: AtomicU64,
    lag_series: &'static str,
    done_series: &'static str,
}

impl TopicState {
    pub(in crate::services) fn new(
        name: &str,
        spec: &TopicSpec,
        cluster: Option<HostedCluster>,
    ) -> TopicState {
        let gauges = spec.subscriptions.iter().map(|subscription| Gauge {
            lag: AtomicU64::new(0),
            held: AtomicU64::new(0),
            counted_at: AtomicU64::new(0),
            lost: Mutex::default(),
            dead_letters: AtomicU64::new(0),
            lag_series: intern(&Series::Lag.of(&format!("{name}/{}", subscription.name()))),
            done_series: intern(&Series::Done.of(&format!("{name}/{}", subscription.name()))),
        });
        TopicState {
            gauges: gauges.collect(),
            window: AtomicU64::new(0),
            publishers: Mutex::default(),
            cluster,
        }
    }

    /// Returns the number of subscriptions.
    pub(in crate::services) fn subscriptions(&self) -> u16 {
        self.gauges.len() as u16
    }

    /// Returns the number of messages that a subscription has yet to handle, or in a log to commit.
    pub(in crate::services) fn lag(&self, subscription: u16) -> u64 {
        self.gauges[usize::from(subscription)].lag.load(Relaxed)
    }

    /// Returns the lag of all subscriptions together.
    pub(in crate::services) fn total_lag(&self) -> u64 {
        self.gauges.iter().map(|gauge| gauge.lag.load(Relaxed)).sum()
    }

    pub(in crate::services) fn set_lag(&self, subscription: u16, lag: u64) {
        self.gauges[usize::from(subscription)].lag.store(lag, Relaxed);
    }

    /// Like `set_lag`, for a topic without a broker.
    pub(in crate::services) fn set_lag_at(&self, subscription: u16, lag: u64, now: Time) {
        self.set_lag(subscription, lag);
        self.gauges[usize::from(subscription)].counted_at.store(now.0, Relaxed);
    }

    /// Returns for each message of the last count a time at which it was already published.
    pub(in crate::services) fn last_counted(&self, subscription: u16) -> Vec<Time> {
        vec![
            Time(self.gauges[usize::from(subscription)].counted_at.load(Relaxed));
            self.lag(subscription) as usize
        ]
    }

    /// Returns the requests from which the topic may have taken a message.
    pub(in crate::services) fn publishers(&self) -> MutexGuard<'_, Vec<u64>> {
        self.publishers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the messages that a topic without a broker has lost so far.
    pub(in crate::services) fn lost(&self, subscription: u16) -> MutexGuard<'_, Vec<Time>> {
        self.gauges[usize::from(subscription)].lost.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a consumer's [`HeldMessages`](crate::services::runtime::broker::host::HeldMessages) to the next sample of the lag. An autoscaler does not
    /// see them, because it asks the broker.
    pub(in crate::services) fn add_held(&self, subscription: u16, count: u64) {
        self.gauges[usize::from(subscription)].held.fetch_add(count, Relaxed);
    }

    /// Returns the number of messages that a subscription has given up so far.
    pub(in crate::services) fn dead_letters(&self, subscription: u16) -> u64 {
        self.gauges[usize::from(subscription)].dead_letters.load(Relaxed)
    }

    pub(in crate::services) fn count_dead_letter(&self, subscription: u16) {
        self.gauges[usize::from(subscription)].dead_letters.fetch_add(1, Relaxed);
    }

    /// Records that a subscription has handled a message for the first time.
    pub(in crate::services) fn record_done(&self, subscription: u16, published: Time, ctx: &mut Ctx<'_>) {
        let took = i64::try_from(ctx.now().since(published).0).unwrap_or(i64::MAX);
        ctx.measure(self.gauges[usize::from(subscription)].done_series, took);
    }

    /// Emits the lag at the end of a metrics window, unless another node of the topic has already done so.
    pub(in crate::services) fn emit_lag(&self, window: SimDuration, ctx: &mut Ctx<'_>) {
        let number = ctx.now().0 / window.0;
        if self.window.fetch_max(number, Relaxed) >= number {
            return;
        }
        let lag = |gauge: &Gauge| (gauge.lag.load(Relaxed) + gauge.held.swap(0, Relaxed)) as i64;
        let lags: Vec<i64> = self.gauges.iter().map(lag).collect();
        ctx.measure("lag", lags.iter().sum());
        self.gauges.iter().zip(lags).for_each(|(gauge, lag)| ctx.measure(gauge.lag_series, lag));
    }
}
