//! The words for capacities and resources, in sentences and in tables.

use sim_core::types::number::short;

use super::{DayCapacity, Demand};

pub fn rate(rate: f64) -> String {
    format!("{}/s", short(rate))
}

pub fn resource(demand: &Demand) -> String {
    format!("{} of {}", demand.resource, demand.of)
}

/// Formats a capacity, with the lowest one that the unknown numbers allow.
pub fn amount(day: &DayCapacity) -> String {
    match (day.capacity, day.doubt()) {
        (None, None) => "none".into(),
        (Some(most), None) if day.high.is_none() => format!("over {}", rate(most)),
        (Some(most), None) => rate(most),
        (_, Some((least, _))) if day.high.is_none() => format!("{} or more", rate(least)),
        (_, Some((least, most))) => format!("{} to {}", short(least), rate(most)),
    }
}

/// Returns the bottleneck, or the busiest resource at the lower end of a range.
pub fn busiest(day: &DayCapacity) -> Option<&Demand> {
    match day.doubt() {
        Some(_) => day.tightest.as_ref().or(day.by_hand.as_ref()),
        None => day.capacity.and(day.bottleneck.as_ref().or(day.by_hand.as_ref())),
    }
}
