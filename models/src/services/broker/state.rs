//! The state that all users of a topic share: the lag of each subscription, and the names of its series.
//!
//! The series `lag topic/subscription` has a sample for each metrics window. `done topic/subscription_ns` has a sample
//! for each message: the time from its publication until the subscription first handled it with success.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use sim_core::__private::Series;
use sim_core::{SimDuration, Time};

use super::cluster::HostedCluster;
use crate::services::caller::Ctx;
use crate::services::config::TopicSpec;
use crate::services::metrics::intern;

/// The shared state of a topic, with or without a broker.
#[derive(Debug)]
pub(crate) struct TopicState {
    gauges: Vec<Gauge>,
    /// Number of the latest metrics window whose lag a node has emitted.
    window: AtomicU64,
    pub(in crate::services) cluster: Option<HostedCluster>,
}

#[derive(Debug)]
struct Gauge {
    lag: AtomicU64,
    dead_letters: AtomicU64,
    lag_series: &'static str,
    done_series: &'static str,
}

impl TopicState {
    pub(super) fn new(name: &str, spec: &TopicSpec, cluster: Option<HostedCluster>) -> TopicState {
        let gauges = spec.subscriptions.iter().map(|subscription| Gauge {
            lag: AtomicU64::new(0),
            dead_letters: AtomicU64::new(0),
            lag_series: intern(&Series::Lag.of(&format!("{name}/{}", subscription.name()))),
            done_series: intern(&Series::Done.of(&format!("{name}/{}", subscription.name()))),
        });
        TopicState { gauges: gauges.collect(), window: AtomicU64::new(0), cluster }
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
        ctx.measure("lag", self.total_lag() as i64);
        self.gauges.iter().for_each(|gauge| ctx.measure(gauge.lag_series, gauge.lag.load(Relaxed) as i64));
    }
}
