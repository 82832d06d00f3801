//! Frozen copies of the settings of an autoscaler, and the released functions that take them.

use sim_core::{Distribution, Rate, Ratio, SimDuration, Time};

use super::frozen::{Frozen, frozen_enum, frozen_settings, like_living};
use super::messages::Load;
use crate::services::plan::cost::usage::PriceSchedule;
use crate::services::plan::platform::fleet::Fleet;
use crate::services::runtime::platform::desired_replicas;
use crate::services::runtime::platform::stabilization::History;
use crate::services::settings::platform::autoscaling as config;
use crate::services::settings::platform::autoscaling::ScalingBehavior;

frozen_settings! {
    config::Autoscale {
        same {
            min: u32, max: u32, start: Distribution, every: SimDuration, reports: SimDuration, delay: SimDuration,
            up: ScalingBehavior, down: ScalingBehavior, linger: SimDuration, grace: SimDuration,
        }
        frozen { rule: ScaleRule }
    }
}

frozen_enum! {
    #[derive(Clone, Debug, PartialEq)]
    ScaleRule = config::ScaleRule {
        Target(levels: Vec<Level> as frozen),
        Steps { up: Vec<(Level, u32)> as frozen, down: Vec<(Level, u32)> as frozen },
        OnDemand { idle: SimDuration },
    } else ScaleRule::Target(Vec::new())
}

frozen_enum! {
    #[derive(Clone, Copy, Debug, PartialEq)]
    Level = config::Level {
        Cpu(share: Ratio as utilization),
        Workers(share: Ratio),
        Requests(rate: Rate),
        Queue(length: u32),
    } else Level::Queue(0)
}

like_living!(ScaleRule, Level);

/// Converts a CPU target. One above 100% does not survive the round trip, so `freeze_whole` rejects it.
mod utilization {
    use sim_core::Ratio;

    use crate::services::settings::platform::utilization::Utilization;

    pub(super) fn thaw(share: &Ratio) -> Utilization {
        Utilization(share.get())
    }

    pub(super) fn freeze(share: &Utilization) -> Ratio {
        Ratio::new(share.0).unwrap_or(Ratio::ONE)
    }
}

frozen_enum! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    InstanceMetric = desired_replicas::InstanceMetric {
        Load(load: Load as frozen),
        Missing,
        Unready,
    }
}

impl Autoscale {
    #[must_use]
    pub fn new(max: u32, start: Distribution, rule: ScaleRule) -> Autoscale {
        Frozen::freeze(&config::Autoscale::new(max, start, rule.thaw()))
    }
    #[must_use]
    pub fn is_on_demand(&self) -> bool {
        self.thaw().is_on_demand()
    }
    pub fn validate(&self) -> Result<(), (&'static str, String)> {
        self.thaw().validate()
    }
}

impl Level {
    #[must_use]
    pub fn get(&self) -> f64 {
        self.thaw().get()
    }
}

impl Fleet {
    #[doc(hidden)]
    #[must_use]
    pub fn new(config: &Autoscale, workers: u32, first: u32, tariff: PriceSchedule) -> Fleet {
        Fleet::from_config(&config.thaw(), workers, first, tariff)
    }
}

impl History {
    #[doc(hidden)]
    pub fn next(&mut self, config: &Autoscale, current: u32, wanted: u32, now: Time) -> u32 {
        self.apply(&config.thaw(), current, wanted, now)
    }
}

#[must_use]
pub fn wanted(config: &Autoscale, current: u32, metrics: &[InstanceMetric]) -> Option<u32> {
    let metrics: Vec<_> = metrics.iter().map(Frozen::thaw).collect();
    desired_replicas::desired_replicas(&config.thaw(), current, &metrics)
}
